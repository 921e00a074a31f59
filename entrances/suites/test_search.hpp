#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <engine/replaying/known_bugs.hpp>
#include <engine/searching/verdict.hpp>
#include <entrances/suites/lists/runner_report.hpp>
#include <entrances/suites/test_company.hpp>
#include <entrances/suites/test_suite.hpp>
#include <partita/corpus/counterexample.hpp>
#include <partita/schedules/replay.hpp>
#include <partita/workers/messages.hpp>

namespace partita {

/// The worst first.
enum class test_status : std::uint8_t {
    failing,
    flaky,
    leaking,
    unsupported,
    sensitive,
    order_dependent,
    not_run,
    not_searched,
    stable,
    skipped
};
/// `always failing`, `sensitive to time`.
[[nodiscard]] std::string_view to_text(test_status);
/// Whether a test with this status fails the run. Its failure is then saved.
[[nodiscard]] constexpr bool fails_run(test_status status) {
    return status <= test_status::leaking;
}

}  // namespace partita

/// What is done with one test: its first run, the replays of its stored failures, and searches.
namespace partita::engine {

/// Its schedule names its test, which need not be the one that was searched.
struct test_failure {
    test_status status = test_status::flaky;
    partita::schedule schedule{};
    trial_report report{};  ///< has a violation
    duration delay_min{0};
    std::optional<duration> sleep{};  ///< see sleep_relied_on()
    std::string stored_id{};          ///< of the counterexample whose replay it is
    bool is_nondeterministic = false;
    bool holds_on_base = false;  ///< so the change has made the trial inconclusive
};
PARTITA_MESSAGE(test_failure, status, schedule, report, delay_min, sleep, stored_id,
                is_nondeterministic, holds_on_base)

/// Keeps of the report only what a record of the test needs.
[[nodiscard]] test_failure failure_with(test_status, const schedule&, const trial_report&);
[[nodiscard]] test_failure unsupported(const schedule&, const std::string& reason);

/// What the first run of a test has shown, for its searches.
struct test_traits {
    std::uint64_t wakeups = 0;  ///< see trial_tally
    bool uses_chance = false;   ///< the same
    duration virtual_time{0};
    std::vector<std::string> defaults{};   ///< see suite_context::subject_of
    std::optional<test_company> needed{};  ///< without which it fails
};
PARTITA_MESSAGE(test_traits, wakeups, uses_chance, virtual_time, defaults, needed)

/// What it means for the verdict.
[[nodiscard]] search_facts facts_of(const test_failure&);

/// The result of any of the functions below.
struct test_findings {
    std::vector<test_failure> failures{};
    std::uint64_t trials = 0;
    std::uint64_t inconclusive = 0;
    std::uint64_t digest = 0;
    bool is_skipped = false;
    test_traits traits{};
    /// Each place that it reaches has had a stall, and further trials seldom show more.
    bool is_saturated = false;
    /// Also, it has no threads and does not depend on chance, so nothing is left to vary.
    bool is_exhausted = false;
    duration delay_reached{0};
    std::vector<std::string> kinds{};       ///< of which a fault has acted
    std::vector<std::string> shortfalls{};  ///< see explore_outcome
    /// The stored failures that no longer occur, and those that could not be replayed.
    std::vector<std::string> fixed_ids{};
    std::vector<violation> fixed_failures{};
    std::vector<std::string> stale_ids{};
    runner_report reported{};  ///< of the first run
    excuse_counts excuses{};
};
PARTITA_MESSAGE(test_findings, failures, trials, inconclusive, digest, is_skipped, traits,
                is_saturated, is_exhausted, delay_reached, kinds, shortfalls, fixed_ids,
                fixed_failures, stale_ids, reported, excuses)

struct test_search_limits {
    std::uint64_t seed = 0;
    std::uint64_t trials_max = 0;
    std::optional<std::chrono::nanoseconds> budget{};
    bool keeps_going = false;
    test_traits traits{};
    bool ignores_body = false;  ///< see listed_test::is_body_guessed
    bool is_first = true;       ///< only the first search of a test runs its first trial twice
    bool lists_leak = true;     ///< false if the test has such a row already
};

/// A trial without faults.
struct undisturbed_run {
    subject target;
    outcome result;
    std::vector<std::string> defaults;  ///< with which it has run
};

/// All functions throw `interrupted` after a signal, unless they have partial results.
class test_search {
   public:
    /// `stored` are the counterexamples of the test. All arguments must outlive this.
    test_search(const suite_context&, const listed_test&, const isolation_options&,
                std::span<const counterexample> stored = {});

    /// Throws failure if the test cannot run.
    [[nodiscard]] undisturbed_run run(std::vector<std::string> defaults = {}) const;
    /// Runs and judges it. `tries_other_seeds`: after a failure, to tell a flaky test from one that
    /// always fails.
    [[nodiscard]] test_findings run_once(bool tries_other_seeds) const;
    /// Excuses a failure that the base has too, or that `--skip-known` passes over.
    [[nodiscard]] bool count_if_known(const schedule&, const trial_report&, excuse_counts&) const;
    /// Whether the trial holds with one of this many other seeds.
    [[nodiscard]] bool can_pass(const subject&, int seeds, test_findings&) const;
    /// Replays the stored failures with the command that the test has now.
    void replay(test_findings&) const;
    /// Requires: run_once() has found no failure.
    [[nodiscard]] test_findings search(const test_search_limits&) const;

    /// For the corpus. Runs the trial again. Requires: fails_run().
    [[nodiscard]] counterexample counterexample_for(const test_failure&, std::uint64_t seed) const;

   private:
    [[nodiscard]] test_failure measured_again(const subject&, const replay_outcome&) const;
    /// For a trial with the excuse goroutine_leak, which the search has granted in order to find
    /// the test's other failures too. Adds a failure and returns true, unless the leak is known.
    bool add_leak(const subject&, schedule, test_findings&) const;

    [[nodiscard]] std::vector<stored_schedule> present_entries(const subject&) const;
    [[nodiscard]] bool count_if_old(const schedule&, const trial_report&, excuse_counts&) const;
    [[nodiscard]] std::optional<known_bugs> skipped_bugs(const subject&) const;

    const suite_context& context_;
    const listed_test& test_;
    const isolation_options& isolation_;
    std::span<const counterexample> stored_;
};

}  // namespace partita::engine
