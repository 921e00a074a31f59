#include "waiting_lines.hpp"

#include "live_node.hpp"

namespace partita::detail {

bool waiting_lines::stand_in(std::uint64_t queue, fiber_cell& waiter) {
    const auto own = places_.find(waiter.id);
    if (own == places_.end() || own->second.queue != queue) {
        leave(waiter.id);
        line& others = lines_[queue];
        places_[waiter.id] = {queue, others.insert(others.end(), &waiter)};
    }
    return lines_.at(queue).front() == &waiter;
}

void waiting_lines::leave(actor_id actor) {
    const auto own = places_.extract(actor);
    if (own.empty()) return;
    const auto& [queue, position] = own.mapped();
    line& others = lines_.at(queue);
    const bool was_first = position == others.begin();
    others.erase(position);
    if (others.empty()) return void(lines_.erase(queue));
    // A node that stops has already destroyed some of the others.
    if (was_first && !home_.stopping) others.front()->end_pause(home_);
}

}  // namespace partita::detail
