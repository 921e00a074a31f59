#pragma once

#include <optional>

#include <models/wording/json_report.hpp>
#include <partita/faults/plan.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/causes.hpp>
#include <partita/trials/explore.hpp>

#include <cli/report/progress_bar.hpp>
#include <cli/searches/code_counter.hpp>
#include <cli/searches/known_causes.hpp>
#include <cli/searches/power_loss.hpp>
#include <cli/searches/sensitivity.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// The failures of one cause.
struct bug_group {
    schedule generated;  ///< the first of them
    shrink_outcome shrunk;
    flattened<power_loss_report> power_loss{};
    failure_cause cause{};
    std::uint64_t failures = 1;
    std::optional<duration> delay_min{};  ///< that it needs; only for a single program
};

/// The outcome of a random search and the smallest schedule found.
struct exploration {
    explore_outcome outcome;
    std::optional<shrink_outcome> smallest;
    double seconds = 0;  ///< search time, up to the first failure
    double shrink_seconds = 0;
    std::optional<nondeterminism> leak{};
    flattened<power_loss_report> power_loss{};  ///< of `smallest`
    /// With `keeps_going` or `known`: each new cause, of which `smallest` is the first.
    std::vector<bug_group> groups{};
    std::uint64_t known_failures = 0;  ///< had one of the `known` causes
    bool is_out_of_time = false;
    code_counts code{};                   ///< only after start_coverage()
    std::optional<duration> delay_min{};  ///< of `smallest`
    std::vector<sensitive_failure> sensitive_to_time{};
    duration delay_max{};  ///< the threshold at the end of the search
    /// A failure whose least delay is not known, because a signal has ended its measure.
    std::optional<std::pair<schedule, trial_report>> unmeasured{};
};

struct exploration_request {
    const application& app;
    const application_reference& reference;
    const fault_plan& plan;
    explore_options options{};
    bool shrinks = true;
    std::string progress = progress_line_form;
    bool compares = true;  ///< check a sample in a twin (twin.hpp); takes up to a second
    /// Real time after which the search ends; shrinking is not limited.
    std::optional<std::chrono::nanoseconds> budget{};
    /// How long after the budget a running trial is abandoned, which then interrupts the search.
    /// Nothing: after a short time, and the search has only used up its budget.
    std::optional<std::chrono::nanoseconds> overrun{};
    bool keeps_going = false;                   ///< after a failure
    std::vector<known_cause> skipped_causes{};  ///< their failures are only counted
    /// With one of the two above, follows each call of explore_options::found. Null: the failure
    /// has an earlier cause, or is nondeterministic.
    std::function<void(const shrink_outcome*)> on_shrunk{};
    /// If set, counts the assertions of each trial as it ends, also while shrinking.
    assertion_counts* assertions = nullptr;
    /// A failure of a single program that needs more is only listed. Nothing: the default.
    std::optional<duration> delay_max{};
};

/// Declares `--first-start`; see explore_options::judges_first_start.
void declare_first_start(declaration&, bool& is_judged);
/// Throws failure if the option was given, but no fault can reach the first start of a server.
void check_first_start(const application&, const schedule& base, bool is_judged);

/// Searches and shrinks in worker processes, with a progress bar. Returns a partial result if
/// interrupted.
[[nodiscard]] exploration explore_isolated(const exploration_request&, const isolation_options&);

/// Runs the finding twice more to detect nondeterminism, which would invalidate it.
[[nodiscard]] std::optional<nondeterminism> leak_in(const application&, const exploration&,
                                                    const isolation_options&);

}  // namespace partita::cli
