#include <partita/workers/memory_gate.hpp>

#include <algorithm>

namespace partita::engine {

// The first trial of a search runs alone and boots all machines, so it shows the most that one
// trial needs. A later trial takes its memory gradually, so the readings must not follow each other
// quickly: each admits as many new trials as fit into what is free then.
void memory_gate::observe(std::size_t running, clock::time_point now) {
    constexpr std::chrono::milliseconds first_period(20);
    constexpr std::chrono::milliseconds period(500);
    constexpr std::uint64_t parts_per_reserve = 10;
    constexpr std::uint64_t trial_bytes_min = 16 << 20;
    has_run_several_ = has_run_several_ || running > 1;
    if (now < next_reading_) return;
    next_reading_ = now + (has_run_several_ ? period : first_period);
    const auto [limit, available] = read_();
    if (idle_bytes_ == 0) idle_bytes_ = available;
    if (!has_run_several_)
        trial_bytes_ = std::max(trial_bytes_, idle_bytes_ - std::min(idle_bytes_, available));
    const std::uint64_t reserve = limit / parts_per_reserve;
    if (available < reserve) {
        running_max_ = std::max<std::size_t>(running / 2, 1);
        return;
    }
    const std::uint64_t each = std::max(trial_bytes_, trial_bytes_min);
    const std::uint64_t room = (available - reserve) / each;
    // The trials that run may not have taken their memory yet, and snapshots get the other half.
    const std::uint64_t share = (std::max(idle_bytes_, available) - reserve) / 2 / each;
    running_max_ = std::max<std::size_t>(std::min(running + room, share), 1);
}

}  // namespace partita::engine
