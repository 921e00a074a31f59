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

/// Trials in worker processes, so that an application that crashes, aborts, runs for ever inside
/// one handler or corrupts memory ends one worker and never the search.
namespace partita::cli {

struct isolation_options {
    /// Worker processes, 1 to 256.
    std::size_t jobs = 1;
    /// Real time that one handler may take before its worker is killed and the trial counts as
    /// violated with kind "hang".
    std::chrono::milliseconds watchdog{10'000};
    /// One trial of a search in so many is run twice, with the heap laid out differently, and its
    /// trace hashes compared; 0 = none.
    std::uint32_t sentinel_every = 64;
};

/// A trial whose two runs differed, by what schedule, and where the traces part.
struct nondeterminism {
    partita::schedule schedule;
    divergence where;
};

/// A runner that spreads trials over worker processes (forked, so that they share the application
/// and its code) and survives the end of any of them. Reports come in index order whatever the
/// number of jobs, and do not depend on it.
class process_runner final : public runner {
   public:
    /// The plan bounds what is offered. The application outlives the runner.
    process_runner(const application&, fault_plan, const isolation_options&);
    ~process_runner() override;

    /// Runs nothing any more, and calls nobody, once there is a leak(). Throws interrupted once a
    /// signal came (interruptions).
    void run(std::span<const trial_request>, const sink& done) override;
    [[nodiscard]] schedule describe(const trial_request&) const override;
    [[nodiscard]] decision renamed(const decision&, const name_map&) const override;
    [[nodiscard]] std::size_t batch_size() const override;

    /// The first trial that was not deterministic, if the sentinel met one.
    [[nodiscard]] const std::optional<nondeterminism>& leak() const;
    /// Runs a sample of the trials so far again in a twin process; see twin.hpp. What comes out
    /// otherwise is a leak().
    void compare_with_twin();
    /// How many trials ended their worker.
    [[nodiscard]] std::uint64_t casualties() const;
    /// The words of all sites that trials were asked about; fresh() has the labels of all.
    [[nodiscard]] vocabulary& words();

   private:
    struct pool;
    std::unique_ptr<pool> pool_;
};

/// One trial in a worker process of its own. When the worker dies or hangs, the outcome is violated
/// ("no failures" / "signal SIGSEGV", "signal SIGABRT", "hang", "exit 3") and its trace holds all
/// events up to the end (the worker streams them).
[[nodiscard]] outcome run_isolated(const application&, const schedule&, const isolation_options&);

/// The same, and behind its first line the source line that the event came from, where there is
/// debug information.
[[nodiscard]] divergence with_source(divergence, const application&, const schedule&,
                                     const isolation_options&);

/// check_determinism in a worker process; nothing when the worker did not survive it.
[[nodiscard]] std::optional<divergence> isolated_determinism(const application&, const schedule&,
                                                             const isolation_options&);

}  // namespace partita::cli
