#pragma once

#include <sys/types.h>

#include <chrono>
#include <list>
#include <optional>
#include <string>

#include <partita/trials/run.hpp>
#include <partita/workers/pipe.hpp>

#include "queue_server.hpp"

namespace partita::engine {

/// The snapshots of the simulator in one worker. Machines need not run again in a set-up that is
/// shared, but the simulator repeats each of its packets and disk operations. Where that takes
/// long, the worker forks at the end of the set-up. The copy stays there with all its disks, and
/// forks again for each later trial that has this set-up.
class paused_setups final : private setup_pause {
   public:
    /// The runner must outlive this.
    explicit paused_setups(local_runner& trials) : trials_(trials) {}

    /// Runs the trial for which the runner has been prepared. Real time decides only where.
    [[nodiscard]] trial_report run(const single_order&, observer* listener);
    [[nodiscard]] bool empty() const { return copies_.empty(); }

   private:
    /// Ends its process when it is destroyed.
    struct paused_copy {
        paused_copy() = default;
        paused_copy(const paused_copy&) = delete;
        paused_copy& operator=(const paused_copy&) = delete;
        ~paused_copy();

        std::string identity;
        bool uses_late_seed = false;
        std::chrono::nanoseconds saving{0};  ///< for each trial
        pid_t process = -1;
        pipe_end pipe;
    };

    bool on_pause(bool has_used_late_seed) override;
    [[noreturn]] void on_end(const trial_report&) override;

    /// Nothing if no copy has its set-up, or if the copy or its fork has died.
    [[nodiscard]] std::optional<trial_report> run_in_copy(const single_order&);
    /// All that a copy does. Returns only in its forks, with the runner prepared for their trial.
    void serve_forks();

    local_runner& trials_;
    std::list<paused_copy> copies_;  // the most recently used first
    // Of the current trial.
    wanted contents_ = wanted::verdict;
    std::chrono::steady_clock::time_point start_;
    std::optional<pipe_end> to_worker_;  // only in a copy and its forks
};

}  // namespace partita::engine
