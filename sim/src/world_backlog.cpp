// A real node queues its messages while it reconnects, so they can reach the next incarnation of
// their destination.

#include <algorithm>
#include <utility>

#include <partita/sim/world.hpp>

#include "world_host.hpp"

namespace partita {

bool world::can_carry_over(const host& machine, const detail::pending& event) const {
    if (!machine.past || (event.kind != detail::pending_kind::delivery &&
                          event.kind != detail::pending_kind::lane_delivery))
        return false;
    const envelope& message = *event.message;
    // Lanes begin again at a restart, so a later message may have overtaken this one.
    if (message.is_letter || machine.past->new_lanes.contains(message.link_from)) return false;
    // The queue is in the memory of the sender, until its destination is back.
    const host& sender = host_of(message.link_from);
    const std::uint64_t end = machine.running ? machine.past->last_boot : UINT64_MAX;
    return !sender.past || std::ranges::none_of(sender.past->crashes, [&](event_id it) {
        return message.cause.value < it.value && it.value <= end;
    });
}

bool world::carries_over(host& machine, detail::pending& event) {
    const auto is_kept = [&] {
        const auto [entry, is_new] = machine.past->answers.try_emplace(event.incarnation);
        if (is_new) entry->second = options_.keeps_backlog(machine.id, event.incarnation);
        return entry->second;
    };
    if (!options_.keeps_backlog || !can_carry_over(machine, event) || !is_kept()) {
        lose(event, machine.running ? "connection lost" : "node down");
        return false;
    }
    if (machine.running && machine.past->release_time != now_) return true;
    if (machine.running) {  // it must follow the backlog
        event.incarnation = machine.incarnation;
        push(now_, std::move(event));
        return false;
    }
    const envelope& message = *event.message;
    record({event_kind::delay, now_, machine.id, message.destination, &message, message.cause,
            "node down"});
    machine.past->backlog.emplace_back(now_, std::move(event));
    return false;
}

void world::release_backlog(host& machine) {
    constexpr duration queue_time_max = std::chrono::seconds(10);  // the default of real nodes
    for (auto& [arrival, event] : std::exchange(machine.past->backlog, {})) {
        if (now_ - arrival > queue_time_max || !can_carry_over(machine, event)) {
            lose(event, "node down");
            continue;
        }
        machine.past->release_time = now_;
        event.incarnation = machine.incarnation;
        push(now_, std::move(event));
    }
}

}  // namespace partita
