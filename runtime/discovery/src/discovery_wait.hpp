#pragma once

#include <algorithm>
#include <chrono>

#include <partita/runtime/ids.hpp>

namespace partita::detail {

/// A time on the steady clock, `delay` from now. Saturates on overflow.
class deadline {
   public:
    explicit deadline(duration delay) {
        const auto now = clock::now();
        end_ = delay > clock::time_point::max() - now ? clock::time_point::max() : now + delay;
    }
    [[nodiscard]] bool passed() const { return clock::now() >= end_; }
    /// For poll(): rounded up and capped at one hour, so the caller must loop.
    [[nodiscard]] int milliseconds_left() const {
        using std::chrono::milliseconds;
        const auto left = std::chrono::ceil<milliseconds>(end_ - clock::now());
        return static_cast<int>(
            std::clamp(left, milliseconds(0), milliseconds(std::chrono::hours(1))).count());
    }

   private:
    using clock = std::chrono::steady_clock;
    clock::time_point end_;
};

/// Set once, from any thread. Wakes threads that poll() its descriptor.
class stop_signal {
   public:
    stop_signal();  ///< Throws std::system_error.
    ~stop_signal();
    stop_signal(const stop_signal&) = delete;
    stop_signal& operator=(const stop_signal&) = delete;

    void set() const;
    /// Returns true once set, or false on timeout.
    [[nodiscard]] bool wait_for(duration) const;
    [[nodiscard]] int descriptor() const { return descriptor_; }

   private:
    int descriptor_;
};

}  // namespace partita::detail
