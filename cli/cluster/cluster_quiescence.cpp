// Quiescence detection for a cluster.

#include <algorithm>

#include <cli/cluster/cluster_venue.hpp>
#include <partita/text/duration.hpp>

namespace partita::cli {
namespace {

/// Number of unchanged polls required if all sent messages are accounted for, and if some were lost
/// in a crash, so that others may still be in flight.
constexpr std::size_t polls_balanced = 1;
constexpr std::size_t polls_unbalanced = 30;

}  // namespace

/// Returns an empty list unless all running nodes answer.
std::vector<node_pending> cluster_venue::poll_nodes() {
    std::vector<node_pending> all;
    for (const auto& each : members_) {
        each->pending.reset();
        if (each->is_stalled()) return all;
    }
    send_to_all(frame_of(node_order::ask));
    const bool has_answers = pump(timeout_, [this] {
        return std::all_of(members_.begin(), members_.end(),
                           [](const auto& each) { return !each->is_up() || each->pending; });
    });
    for (const auto& each : members_) {
        if (each->is_up() && each->pending) all.push_back(*each->pending);
        if (!has_answers && !end_ && each->is_up() && !each->pending) {
            fail(each->id(), "hang", "it did not answer within " + to_text(timeout_));
        }
    }
    if (!has_answers) all.clear();
    return all;
}

bool cluster_venue::release_one() {
    if (!actions_.names_events()) return false;
    return std::ranges::any_of(members_, [this](const auto& each) {
        if (!each->is_up() || !each->started || each->is_stalled()) return false;
        ++each->undone;
        each->send(frame_of(node_order::release));
        await_done();
        return std::exchange(released_, false);
    });
}

bool cluster_venue::idle_now() {
    if (!is_quiet() || release_one()) return false;
    if (!nemesis_.when_quiet()) return true;
    await_connected();  // with the restarted node
    return false;
}

bool cluster_venue::is_quiet() {
    if (!timed_.empty() || !all_done()) return false;
    const bool any_up = std::any_of(members_.begin(), members_.end(),
                                    [](const auto& each) { return each->is_up(); });
    if (!any_up) return true;
    std::vector<node_pending> now = poll_nodes();
    const bool equal = !now.empty() && now == last_poll_;
    equal_polls_ = equal ? equal_polls_ + 1 : 0;
    last_poll_ = std::move(now);
    std::uint64_t sent = 0;
    std::uint64_t arrived = 0;
    for (const node_pending& each : last_poll_) {
        if (each.timers != 0 || each.local != 0) return false;
        sent += each.sent;
        arrived += each.received + each.lost;
    }
    return equal_polls_ >= (sent == arrived ? polls_balanced : polls_unbalanced);
}

}  // namespace partita::cli
