#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <engine/searching/verdict.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/schedules/search.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/assertion_counts.hpp>

namespace partita::cli {

/// The context of a certificate's numbers.
struct certificate_frame {
    std::string space = "dynamic";       ///< as `--space` names it
    std::string searched;                ///< `lampson-2pc, 4 nodes, 1 command`
    std::vector<std::string> faults;     ///< all bounds, one per line: `crashes <= 2 (permanent)`
    std::vector<std::string> not_tried;  ///< see gap_lines()
    std::string bound;                   ///< searched and faults in one line, for JSON
    std::string decision_name = "omissions";  ///< heading for the number of decisions
    std::string counted = "executions";       ///< heading for the counts
    bool limited = false;                     ///< the plan excludes schedules that its kinds allow
    bool is_part = false;                     ///< covers one part of a search
    bool expects_faults = false;              ///< the user has asked for faults; see has_no_fault()
    double trials_per_second = 0;             ///< 0: not known
    std::vector<std::string> never_crashed;   ///< kinds of events: `receive commit`
    std::vector<std::string> settings;        ///< that all trials share
    std::string limits;                       ///< of each trial
    std::vector<std::string> assumptions;     ///< on which the reductions rely
    std::optional<verdict> verdict_with_base;  ///< `--base` knows more than the certificate

    /// Whether the search tries schedules in order of their number of deviations.
    [[nodiscard]] bool is_by_deviations() const { return space == "dynamic" || space == "static"; }
};

[[nodiscard]] verdict verdict_of(const certificate&, const certificate_frame&);

/// The schedules whose verdict is known. A static search that has stopped early has more in its
/// space: certificate::schedules.
[[nodiscard]] std::uint64_t schedules_covered(const certificate&, const certificate_frame&);

/// A static search computes its counts, and they saturate near 2^64. Such a count is null.
[[nodiscard]] nullable<std::uint64_t> exact_count(std::uint64_t);
[[nodiscard]] std::vector<nullable<std::uint64_t>> exact_counts(const std::vector<std::uint64_t>&);

struct certificate_report : certificate {
    const certificate_frame& frame;
    nullable<std::uint64_t> schedules = exact_count(schedules_covered(*this, frame));
    /// The size of a static space, which is known once the undisturbed trial has ended.
    std::optional<nullable<std::uint64_t>> schedules_total =
        only_if(frame.space == "static" && trials != 0, exact_count(certificate::schedules));
    nullable<std::uint64_t> failing = exact_count(certificate::failing);
    nullable<std::uint64_t> inconclusive = exact_count(certificate::inconclusive);
    nullable<std::uint64_t> pruned = exact_count(certificate::pruned);
    bool nothing_to_explore = has_no_fault(*this);
    std::string not_tried = joined(frame.not_tried);
    std::vector<std::string> not_tried_lines = frame.not_tried;
    bool complete = certificate::complete && !frame.limited;
    std::string bound = frame.bound + (certificate::bound.empty() ? "" : "; ") + certificate::bound;
    std::optional<std::uint32_t> deviations_completed =
        only_if(frame.is_by_deviations(), certificate::deviations_completed);
    std::optional<nullable<std::uint64_t>> deviations_next =
        only_if(frame.is_by_deviations(), exact_count(certificate::deviations_next));
    duration virtual_time_max_ns = virtual_time_max;
    std::vector<std::string> never_crashed = frame.never_crashed;
    std::vector<std::string> assumptions = frame.assumptions;
    std::vector<nullable<std::uint64_t>> by_omissions = exact_counts(by_decisions);
    std::vector<nullable<std::uint64_t>> failing_by_omissions = exact_counts(failing_by_decisions);
    std::vector<std::uint64_t> minimal_by_omissions = minimal_by_decisions;
};
PARTITA_PARTIAL_MESSAGE(certificate_report, schedules, executions, failing, minimal, passed, failed,
                        pruned, inconclusive, symmetric, commuting, unobservable, vain, uncontested,
                        not_tried, not_tried_lines, trials, complete, bound, deviations_completed,
                        deviations_next, virtual_time_max_ns, overlapping_max, never_crashed,
                        by_omissions, failing_by_omissions, minimal_by_omissions, assumptions,
                        schedules_total, nothing_to_explore)

/// `violated: 4,096 schedules, 53 executions, 56 failing, 3 minimal`.
[[nodiscard]] std::string headline(const certificate&, const certificate_frame&);
/// Formats the scope and coverage of a search in 80 columns, then a table of the counts by number
/// of decisions.
[[nodiscard]] std::string format_certificate(const certificate&, const certificate_frame&);
/// `35s`, rounded up, or `about 7 days`.
[[nodiscard]] std::string rounded_time(std::chrono::nanoseconds);
/// `6 passed, 1 failed`.
[[nodiscard]] std::string passed_and_failed(const certificate&);

/// In how many trials a `sometimes` condition occurred.
struct occurrence_report : occurrence {
    std::uint64_t trials = 0;
};
PARTITA_PARTIAL_MESSAGE(occurrence_report, name, about, trials)

/// The conditions of the application; the `sometimes` assertions of its programs; and their other
/// assertions that no trial has evaluated.
[[nodiscard]] std::vector<occurrence_report> occurrences_of(
    const application&, const std::vector<std::uint64_t>& counts, const assertion_counts&);
/// One line per condition: `sometimes read-repaired: in 1,204 of 10,000 trials`.
[[nodiscard]] std::string format_occurrences(const std::vector<occurrence_report>&,
                                             std::uint64_t trials);

/// In how many trials an assertion in a program was evaluated.
struct assertion_report {
    std::string name;
    std::string_view kind;  ///< `always` or `sometimes`
    std::string location;
    std::uint64_t trials = 0;
};
PARTITA_MESSAGE(assertion_report, name, kind, location, trials)
/// Nothing if the programs have no assertion.
[[nodiscard]] std::optional<std::vector<assertion_report>> assertion_reports(
    const assertion_counts&);
[[nodiscard]] std::string format_assertions(const std::optional<std::vector<assertion_report>>&);

}  // namespace partita::cli
