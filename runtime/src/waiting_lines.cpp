#include "waiting_lines.hpp"

#include <chrono>

#include "live_node.hpp"

namespace partita::detail {

bool waiting_lines::stand_in(std::uint64_t queue, fiber_cell& waiter) {
    const auto own = places_.find(waiter.id);
    if (own == places_.end() || own->second.queue != queue) {
        leave(waiter.id);
        line& others = lines_[queue];
        places_[waiter.id] = {queue, others.insert(others.end(), &waiter), home_.now()};
    }
    return lines_.at(queue).front() == &waiter;
}

bool waiting_lines::lets_pass(std::uint64_t queue, const fiber_cell& sender) {
    constexpr duration patience = std::chrono::milliseconds(100);
    const auto others = lines_.find(queue);
    if (others == lines_.end()) return true;
    fiber_cell& first = *others->second.front();
    if (&first == &sender || home_.now() - places_.at(first.id).since < patience) return true;
    first.end_pause(home_);
    return false;
}

void waiting_lines::leave(actor_id actor) {
    const auto own = places_.extract(actor);
    if (own.empty()) return;
    const auto& [queue, position, since] = own.mapped();
    line& others = lines_.at(queue);
    const bool was_first = position == others.begin();
    others.erase(position);
    if (others.empty()) return void(lines_.erase(queue));
    // A node that stops has already destroyed some of the others.
    if (was_first && !home_.stopping) others.front()->end_pause(home_);
}

}  // namespace partita::detail
