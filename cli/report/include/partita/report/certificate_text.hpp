#pragma once

#include <string>
#include <vector>

#include <partita/schedules/search.hpp>

#include <partita/text/json.hpp>

namespace partita::cli {

/// What a certificate is about besides its numbers.
struct certificate_frame {
    std::string space = "dynamic";    ///< as `--space` names it
    std::string searched;             ///< `lampson-2pc, 4 nodes, 1 command`
    std::vector<std::string> faults;  ///< `crashes <= 2 (permanent)`: all bounds, a line each
    std::string not_tried;            ///< usual kinds of faults: `pauses, delays`
    std::string bound;                ///< searched and faults in one line, for JSON
    std::string decision_name = "omissions";  ///< what one decision is
    std::string counted = "executions";       ///< what the counts by decisions are counts of
    bool limited = false;          ///< the plan keeps schedules out that its kinds would let in
    bool is_part = false;          ///< of a search
    double trials_per_second = 0;  ///< 0: not known
    std::vector<std::string> never_crashed;  ///< kinds of events: `receive commit`
    std::chrono::nanoseconds settle_max{0};
};

/// `name  text`, with the text in lines of at most 80 columns that begin below each other.
[[nodiscard]] std::string hanging(std::string name, const std::string& text, std::size_t indent);

/// `violated: 4,096 schedules, 53 executions, 56 failing, 3 minimal`.
[[nodiscard]] std::string headline(const certificate&);
/// What was searched and how far, as a block of lines of at most 80 columns; then the counts by
/// number of decisions as a table.
[[nodiscard]] std::string in_words(const certificate&, const certificate_frame&);
/// `6 passed, 1 failed`.
[[nodiscard]] std::string passed_and_failed(const certificate&);

/// Its counts, as members of an object.
void add_counts(json_object&, const certificate&, const certificate_frame&);
/// The short form: passed, failed, pruned, schedules.
[[nodiscard]] std::string json_of_counts(const certificate&);
/// Lines of a certificate, the first with this name. Empty ones are left out.
[[nodiscard]] std::string fields(const std::string& name, const std::vector<std::string>& lines);

}  // namespace partita::cli
