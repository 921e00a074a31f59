#include <partita/faults/node_faults.hpp>

#include <algorithm>

#include <partita/faults/nemesis.hpp>

namespace partita {

bool node_faults::is_crashed(node_id id) const { return std::ranges::count(crashed_, id) != 0; }

void node_faults::crash(node_id id) {
    if (!is_crashed(id)) crashed_.push_back(id);
    std::erase(returning_, id);
    count_crash(id);
    waits_.lose(id);
    environment_.control->crash(id);
}

void node_faults::restart_at_once(node_id id) {
    if (environment_.recorded) return crash(id);  // the recording has the restart
    std::erase(crashed_, id);
    std::erase(returning_, id);
    count_crash(id);
    waits_.lose(id);
    environment_.control->restart_at_once(id);
}

bool node_faults::returns_when_quiet(node_id id) const {
    return std::find(returning_.begin(), returning_.end(), id) != returning_.end();
}

void node_faults::restart(node_id id) {
    std::erase(crashed_, id);
    std::erase(returning_, id);
    environment_.control->restart(id);
}

void node_faults::pause(node_id id) { environment_.control->pause(id); }

void node_faults::resume(node_id id) {
    std::erase_if(stalls_, [id](const auto& each) { return each.first == id; });
    environment_.control->resume(id);
}

void node_faults::stall(node_id id, duration time) {
    pause(id);
    stalls_.emplace_back(id, later(environment_.now(), time));
}

duration node_faults::stalled_for(node_id here) const {
    const time_point now = environment_.now();
    for (const auto& [node, until] : stalls_) {
        if (node == here && until > now) return until - now;
    }
    return duration{0};
}

void node_faults::restart_oldest() {
    const node_id next = returning_.front();
    returning_.erase(returning_.begin());
    if (!environment_.control->is_up(next)) restart(next);
}

void node_faults::restart_all() {
    returning_.clear();
    for (const node_id id : std::exchange(crashed_, {})) {
        if (!environment_.control->is_up(id)) environment_.control->restart(id);
    }
}

}  // namespace partita
