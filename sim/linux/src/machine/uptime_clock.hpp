#pragma once

#include <cstdint>

#include <partita/runtime/machine_port.hpp>
#include <partita/runtime/ports.hpp>

namespace partita::detail {

/// The machine's monotonic clock. It counts from the boot, and drifts with a clock fault.
class uptime_clock {
   public:
    uptime_clock(clock_port& real, duration uptime)
        : real_(real), since_(real.now()), base_(uptime) {}

    [[nodiscard]] std::int64_t read() const {
        constexpr std::int64_t unit = machine_port::right_rate;
        const std::int64_t elapsed = (real_.now() - since_).count();
        return base_.count() + elapsed / unit * rate_ + elapsed % unit * rate_ / unit;
    }
    void set_rate(std::int64_t rate) {
        base_ = duration(read());
        since_ = real_.now();
        rate_ = rate;
    }

   private:
    clock_port& real_;
    time_point since_;
    duration base_;
    std::int64_t rate_ = machine_port::right_rate;
};

}  // namespace partita::detail
