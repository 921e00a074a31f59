#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include <partita/faults/plan.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/run.hpp>
#include <partita/workers/cli_names.hpp>

/// Runs trials in worker processes, so that an application that crashes, aborts, hangs or corrupts
/// memory ends only one worker, not the search. A trial that the real computer hinders is repeated.
/// If that does not help, the functions here throw; see interruptions::stop_for().
namespace partita::engine {

struct isolation_options {
    /// Worker processes, 1 to 256.
    std::size_t jobs = 1;
    /// Processor time that one handler may take before its worker is killed and the trial counts as
    /// violated with kind "hang". A trial that sleeps for this long has no result.
    std::chrono::milliseconds watchdog{10'000};
    /// Every Nth trial of a search runs twice with different heap layouts, and the trace hashes are
    /// compared. 0 disables this.
    std::uint32_t sentinel_every = 64;
    /// Where trials are slow, the first one is otherwise left to
    /// process_runner::compare_with_twin().
    bool repeats_first = false;
    /// From this time on, trials are abandoned, and the functions below throw interrupted.
    std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::time_point::max();
};

/// A schedule whose two runs differed, and where their traces diverge.
struct nondeterminism {
    partita::schedule schedule;
    divergence where;
};

/// The trial that a runner was waiting for when its deadline came.
struct cut_trial {
    partita::schedule schedule;
    std::chrono::nanoseconds real_time{0};  ///< for which the runner had waited
    /// The longest such wait for an earlier trial, and the longest virtual time of one. Surveys are
    /// compared only with each other. 0 if there was none.
    std::chrono::nanoseconds earlier_real_time{0};
    std::chrono::nanoseconds earlier_virtual_time{0};
};

/// While this exists, all workers of this process share what their programs have booted, also those
/// of different runners; see application::share_machines. A command has one, because no file of a
/// program changes during it. Otherwise only the workers of one runner do.
class warm_scope {
   public:
    warm_scope();
    ~warm_scope();
    warm_scope(const warm_scope&) = delete;
    warm_scope& operator=(const warm_scope&) = delete;

    /// Begins that sharing now, so that it includes the tasks that this process starts next. It
    /// lasts as long as the result or the scope.
    static std::shared_ptr<void> include(const application&, std::size_t jobs);

   private:
    warm_scope* outer_;
    std::shared_ptr<void> machines_;
};

/// Distributes trials over forked worker processes, which share the application, and survives the
/// death of any of them. Reports arrive in index order and do not depend on the number of jobs.
class process_runner final : public runner {
   public:
    /// The plan bounds the offers. The application must outlive the runner.
    process_runner(const application&, fault_plan, const isolation_options&);
    ~process_runner() override;

    /// Does nothing once leak() is set. Throws interrupted after a signal (see interruptions).
    void run(std::span<const trial_request>, const sink& done) override;
    void run_ahead(std::span<const trial_request>, std::size_t window, const sink& done) override;
    [[nodiscard]] schedule describe(const trial_request&) const override;
    [[nodiscard]] decision renamed(const decision&, const name_map&) const override;
    [[nodiscard]] std::size_t batch_size() const override;

    [[nodiscard]] trial_lookahead* ahead() override;

    /// As run_isolated(), but the trial of programs shares their start with other trials. The
    /// time of set_deadline() does not apply to it.
    [[nodiscard]] outcome run_traced(const schedule&);

    /// From this time on, run() abandons its trials and throws interrupted.
    void set_deadline(std::chrono::steady_clock::time_point);

    /// Set once run() has thrown because of that time, unless no trial was under way.
    [[nodiscard]] const std::optional<cut_trial>& cut() const;

    /// The first nondeterministic trial detected, if any.
    [[nodiscard]] const std::optional<nondeterminism>& leak() const;
    /// Announces compare_with_twin(), which a long search with several jobs then begins early.
    void expect_twin();
    /// Repeats a sample of the trials in a twin process (see twin.hpp). A difference sets leak().
    /// Returns false if the check could not be made.
    bool compare_with_twin(std::size_t trials_max = SIZE_MAX);
    /// How many trials ended their worker.
    [[nodiscard]] std::uint64_t casualties() const;
    /// The vocabulary of all sites reached so far. Its fresh() has all labels.
    [[nodiscard]] vocabulary& words();

   private:
    struct pool;
    std::unique_ptr<pool> pool_;
};

/// One trial in a worker process of its own. When the worker dies or hangs, the outcome is violated
/// ("no failures" / "signal SIGSEGV", "signal SIGABRT", "hang", "exit 3") and its trace holds all
/// events up to the end (the worker streams them). Throws interrupted soon after a signal. Programs
/// run from their beginning, as a check of determinism needs it.
[[nodiscard]] outcome run_isolated(const application&, const schedule&, const isolation_options&);

/// The same through process_runner::run_traced().
[[nodiscard]] outcome run_warm(const application&, const schedule&, const isolation_options&);

/// Calls `done` with the outcome of each schedule, as from run_warm(), until it returns false. The
/// trials of programs use all jobs.
void run_each_isolated(const application&, std::span<const schedule>, const isolation_options&,
                       const std::function<bool(std::size_t index, const outcome&)>& done);

/// Appends the event's source line to `first`, if debug information is available.
[[nodiscard]] divergence with_source(divergence, const application&, const schedule&,
                                     const isolation_options&);

/// Runs check_determinism in a worker process. Returns nullopt if the worker dies.
[[nodiscard]] std::optional<divergence> isolated_determinism(const application&, const schedule&,
                                                             const isolation_options&);

}  // namespace partita::engine
