#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <entrances/suites/budget_shares.hpp>

namespace partita::engine {

/// In real time. A run that is stopped has no result.
struct run_limits {
    duration time_max{0};  ///< a test that needs more is not supported
    duration share{0};     ///< that the budget leaves for it now
    /// For its first trial. A test that fails needs further ones, and must not lose its result.
    duration trial_share = share;
};

/// Runs the tasks of a first_round. When `done` is called, the test's record has the results.
class round_tasks {
   public:
    virtual ~round_tasks() = default;
    /// Of the budget. Without one, it is constant and very long.
    [[nodiscard]] virtual duration time_left() const = 0;
    /// Waits for a free job. Returns whether a task may still start.
    virtual bool await_job() = 0;
    /// Waits for a moment, or until a task ends.
    virtual void wait() = 0;
    virtual void start_run(std::size_t test, const run_limits&, std::function<void()> done) = 0;
    virtual void start_opening(const test_turn&, std::function<void()> done) = 0;
};

/// All that precedes budget_shares. Each group and each test runs once, and each quick test gets
/// its *opening*, a search of opening_trials, the quickest first. What is slow is put off until
/// these are done.
class first_round {
   public:
    struct settings {
        std::size_t jobs = 1;
        std::optional<duration> budget{};
        bool runs_once = false;
        std::uint64_t trials_max = UINT64_MAX;  ///< of each test
        duration run_time_max{0};               ///< of one test
        std::set<std::size_t> stored{};         ///< the tests that have stored failures
        std::set<std::size_t> unreached{};      ///< by the previous command; they come first
    };

    /// All arguments but the last must outlive this.
    first_round(round_tasks&, const std::vector<listed_test>&, const std::vector<test_record>&,
                settings);

    /// Both return when their tasks have ended.
    void run_groups();
    void run();

    /// The tests with which the next command should begin. Call after all searches.
    [[nodiscard]] std::set<std::size_t> unreached() const;
    [[nodiscard]] bool has_openings() const;

   private:
    using test_list = std::vector<std::size_t>;
    /// Each lets a run take longer than the one before.
    enum class pass : std::uint8_t { quick, usual, slow };

    [[nodiscard]] bool needs_run(std::size_t test, bool is_group) const;
    [[nodiscard]] bool needs_opening(std::size_t test) const;
    [[nodiscard]] duration median_time() const;
    void await_runs(bool includes_groups);
    void start_run(std::size_t test, const run_limits&, pass);
    void note_time(std::size_t test);
    void start_groups(const test_list&, pass);
    void start_stored();
    /// `time_at_start` is what was left of the budget when the runs began.
    [[nodiscard]] bool are_openings_due(duration time_at_start) const;
    void start_tests(const test_list&, pass);
    /// It does not take the last `reserve` of the budget.
    void start_opening(std::size_t test, duration reserve);
    void start_openings(const test_list&, duration reserve);
    [[nodiscard]] duration usual_reserve() const;
    void run_part(const test_list&);

    round_tasks& tasks_;
    const std::vector<listed_test>& tests_;
    const std::vector<test_record>& records_;
    settings settings_;
    std::set<std::size_t> running_;      // their first runs
    std::set<std::size_t> opening_;      // that have not ended
    std::set<std::size_t> out_of_time_;  // have had all the time that they can get
    // These have run, and wait for their opening. By the time of that run.
    std::set<std::pair<duration, std::size_t>> concurrent_;
    std::deque<duration> recent_times_;  // of the tests that have ended in the quick pass
    duration run_time_{0};               // of the same tests
    duration opening_time_{0};           // of all jobs
};

}  // namespace partita::engine
