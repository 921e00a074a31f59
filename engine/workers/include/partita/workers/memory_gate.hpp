#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include <partita/runtime/computer.hpp>
#include <partita/workers/cli_names.hpp>

namespace partita::engine {

/// Lets fewer trials run at once than there are jobs, if the memory of the computer or container
/// would not suffice for all. One trial can always run.
class memory_gate {
   public:
    using clock = std::chrono::steady_clock;
    using reader = std::function<partita::detail::memory_figures()>;

    explicit memory_gate(reader read) : read_(std::move(read)) {}

    /// Call often while trials run. Reads the figures at most a few times in a second.
    void observe(std::size_t running, clock::time_point now);
    /// Whether one more trial may start. Requires: observe() has been called.
    [[nodiscard]] bool admits(std::size_t running) const { return running < running_max_; }

   private:
    reader read_;
    clock::time_point next_reading_{};
    std::uint64_t idle_bytes_ = 0;   // available when no trial had run yet
    std::uint64_t trial_bytes_ = 0;  // an estimate of what one trial needs
    bool has_run_several_ = false;
    std::size_t running_max_ = 1;
};

}  // namespace partita::engine
