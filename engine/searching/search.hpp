#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <engine/replaying/base_build.hpp>
#include <engine/replaying/known_bugs.hpp>
#include <engine/replaying/subject.hpp>
#include <engine/searching/earlier_bugs.hpp>
#include <engine/searching/findings.hpp>
#include <engine/searching/grouping.hpp>
#include <engine/searching/judged_runner.hpp>
#include <engine/searching/triage.hpp>
#include <engine/searching/verdict.hpp>
#include <partita/faults/plan.hpp>
#include <partita/workers/isolation.hpp>

/// The one search. A *source* decides which trials run. The loop has all the rest: the workers, the
/// budget, what happens to a failure, the check of determinism and the facts for the verdict.
namespace partita::engine {

using real_clock = std::chrono::steady_clock;

struct search_request {
    const subject& target;
    fault_plan plan{};
    isolation_options isolation{};
    /// Real time after which the search ends. Shrinking a new failure does not count.
    std::optional<std::chrono::nanoseconds> budget{};
    /// How long after the budget a running trial is abandoned, which then interrupts the search.
    /// Nothing: after a short time, and the search has only used up its budget.
    std::optional<std::chrono::nanoseconds> overrun{};
    bool keeps_going = false;  ///< after a failure
    bool shrinks = true;
    bool judges_first_start = false;  ///< see explore_options
    /// Whether a sample of the trials runs again in a twin, which takes up to a second more.
    /// Otherwise see isolation_options::repeats_first.
    bool uses_twin = true;
    known_bugs* skipped = nullptr;     ///< their failures are only counted
    const base_build* base = nullptr;  ///< the same for those that it has too
    findings* store = nullptr;         ///< gets each bug as soon as it is found
    progress_function on_progress{};
    /// Called before a new failure is stored and shrunk, and then with the trials of its shrink.
    std::function<void(const schedule&, const trial_report&)> on_failure{};
    std::function<void(std::uint64_t)> on_shrink_trial{};

    [[nodiscard]] bool skips_failures() const { return skipped != nullptr || base != nullptr; }
};

struct search_result {
    /// facts_of() adds the members below to these.
    search_facts facts{};
    std::uint64_t trials = 0;
    std::uint64_t digest = 0;  ///< of their traces
    std::optional<failed_trial> first_inconclusive{};
    std::vector<bug_group> bugs{};  ///< a last one may have failed only once
    std::optional<nondeterminism> leak{};
    excuse_counts excuses{};
    std::vector<sensitive_failure> sensitive_to_time{};
    std::optional<duration> delay_max{};  ///< the threshold at the end of the search
    /// A failure that triage could not finish, because a signal came or the time ended.
    std::optional<failed_trial> unmeasured{};
    /// What makes a search without a failure less than the user expects.
    std::vector<std::string> shortfalls{};
    std::vector<failed_trial> other_inconclusive{};  ///< see explore_outcome
    bool holds_on_base = false;  ///< the first inconclusive trial does, so the change is to blame
    bool is_out_of_time = false;
    double seconds = 0;  ///< without the next
    double shrink_seconds = 0;
};

[[nodiscard]] search_facts facts_of(const search_result&);
[[nodiscard]] inline conclusion conclude(const search_result& result) {
    return conclude(facts_of(result));
}

/// What a source sees of its search.
class search_loop {
   public:
    /// The request must outlive this. `offered` bounds the offers of its trials.
    search_loop(const search_request&, fault_plan offered);

    const search_request& request;
    /// A source counts its trials here, and says what it has lacked.
    search_result result;

    [[nodiscard]] process_runner& workers() { return workers_; }
    /// The same through a judged_runner, which counts no excuses.
    [[nodiscard]] runner& trials() { return trials_; }
    /// Of all trials of a judged_runner, also those of a shrink.
    [[nodiscard]] assertion_counts& assertions() { return assertions_; }

    // ---- time ----

    /// time_point::max() without a budget.
    [[nodiscard]] real_clock::time_point end_of_budget() const;
    /// Lets short trials end by themselves after the budget, and abandons long ones.
    [[nodiscard]] real_clock::time_point deadline_of_trials() const;
    /// For the trials that examine a failure or check determinism. They have a deadline only if the
    /// user wants no shrink, and so expects the command to end with its budget.
    [[nodiscard]] real_clock::time_point deadline_of_checks() const;
    /// Ends the budget at this time, if that is earlier.
    void shorten_budget(real_clock::time_point);
    /// The time so far does not count.
    void restart_budget() { budget_start_ = real_clock::now(); }
    /// Whether the budget has ended. Notes that in the result.
    [[nodiscard]] bool is_out_of_time();
    /// A runner reports both its deadline and a signal by throwing interrupted.
    void note_interruption();
    [[nodiscard]] double seconds() const;

    // ---- failures ----

    /// Counts the failure if it is one of a bug that was found or stored earlier, or repeats an
    /// excused one. Does not use the workers.
    [[nodiscard]] bool count_if_known(const schedule& failing, const trial_report&);
    /// The same for a source that does not call take_failure().
    [[nodiscard]] bool count_if_skipped(const schedule& failing, const trial_report& report) {
        return earlier_.count_listed(failing, report);
    }
    /// Stores a new failure at once, because the rest of its batch may be interrupted.
    void announce(const schedule& failing, const trial_report&);
    /// Examines, reduces, groups and confirms the announced failure. Returns whether the search
    /// continues. Requires: the workers are idle.
    [[nodiscard]] bool take_failure(const schedule& failing, const trial_report&);
    /// For a source that has found and confirmed the simplest form of a failure itself.
    void take_simplest(bug_group);

    /// The next failures are only confirmed.
    void stop_shrinking() { shrinks_ = false; }

    /// Checks determinism, and returns the result.
    [[nodiscard]] search_result finish() &&;

   private:
    [[nodiscard]] const application& app() const { return request.target.app; }
    void publish(const schedule& failing, const trial_report&);
    [[nodiscard]] bug_group reduced(const schedule& failing, shrink_outcome, runner&);
    [[nodiscard]] bool is_new(const failed_trial&, bug_group&, comparing_runner*);
    [[nodiscard]] bool add_bug(const failed_trial&, shrink_outcome);
    void try_inconclusive_on_base();
    void check_determinism();

    process_runner workers_;
    assertion_counts own_assertions_;
    assertion_counts& assertions_;
    judged_runner trials_;
    triage triage_;
    bool shrinks_;
    real_clock::time_point start_ = real_clock::now();
    real_clock::time_point budget_start_ = start_;
    real_clock::time_point early_end_ = real_clock::time_point::max();
    earlier_bugs earlier_{request, result};
    bool is_published_ = false;  // the failure that is being taken
};

/// Decides which trials run: at random, all within a bound, or one for each state of a disk.
class trial_source {
   public:
    virtual ~trial_source() = default;

    /// Runs trials until it has no more or the budget has ended, and hands their failures to the
    /// loop. May throw interrupted.
    virtual void run(search_loop&) = 0;

    /// The faults that its trials must offer.
    [[nodiscard]] virtual fault_plan offered_faults() const { return {}; }
};

/// Returns a partial result after a signal. Throws failure for bad input that only trials show.
[[nodiscard]] search_result search(const search_request&, trial_source&);

}  // namespace partita::engine
