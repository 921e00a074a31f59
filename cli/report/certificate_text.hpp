#pragma once

#include <string>
#include <vector>

#include <partita/schedules/search.hpp>

#include <partita/text/json.hpp>

namespace partita::cli {

/// The context of a certificate's numbers.
struct certificate_frame {
    std::string space = "dynamic";    ///< as `--space` names it
    std::string searched;             ///< `lampson-2pc, 4 nodes, 1 command`
    std::vector<std::string> faults;  ///< all bounds, one per line: `crashes <= 2 (permanent)`
    std::string not_tried;            ///< usual kinds of faults: `pauses, delays`
    std::string bound;                ///< searched and faults in one line, for JSON
    std::string decision_name = "omissions";  ///< heading for the number of decisions
    std::string counted = "executions";       ///< heading for the counts
    bool limited = false;                     ///< the plan excludes schedules that its kinds allow
    bool is_part = false;                     ///< covers one part of a search
    double trials_per_second = 0;             ///< 0: not known
    std::vector<std::string> never_crashed;   ///< kinds of events: `receive commit`
    std::chrono::nanoseconds settle_max{0};
};

/// Formats `name  text`, wrapped at 80 columns with a hanging indent.
[[nodiscard]] std::string hanging(std::string name, const std::string& text, std::size_t indent);

/// `violated: 4,096 schedules, 53 executions, 56 failing, 3 minimal`.
[[nodiscard]] std::string headline(const certificate&);
/// Formats the scope and coverage of a search in 80 columns, then a table of the counts by number
/// of decisions.
[[nodiscard]] std::string in_words(const certificate&, const certificate_frame&);
/// `6 passed, 1 failed`.
[[nodiscard]] std::string passed_and_failed(const certificate&);

/// Adds the counts as members of the object.
void add_counts(json_object&, const certificate&, const certificate_frame&);
/// The short form: passed, failed, pruned, schedules.
[[nodiscard]] std::string json_of_counts(const certificate&);
/// Formats certificate lines and labels the first with `name`. Skips empty lines.
[[nodiscard]] std::string fields(const std::string& name, const std::vector<std::string>& lines);

}  // namespace partita::cli
