#include "node_losses.hpp"

#include <algorithm>
#include <chrono>

#include "decoded.hpp"
#include "delivery/layer.hpp"
#include "live_node.hpp"
#include "node_messages.hpp"

namespace partita::detail {

void node_losses::notify(actor_id sender, const undelivered& notice) {
    const bool is_local = sender.node == home_.id;
    if (is_local && notice.tries != 0) return notify_here(sender, notice, 1);
    // Beyond that many, the senders' nodes have long been away. The counter and the log remain.
    constexpr std::size_t subjects_max = 100'000;
    const subject key{sender, notice.destination, notice.type, notice.reason};
    if (is_local || unreported_.size() < subjects_max || unreported_.contains(key))
        ++unreported_.try_emplace(key, tally{0, home_.current_event}).first->second.count;
    report_later();
}

void node_losses::notify_here(actor_id sender, const undelivered& notice, std::uint64_t count) {
    if (actor_cell* const cell = home_.find(sender)) return cell->notify(home_, notice, count);
    if (home_.ports.tasks->threads() == 1) return;
    if (!sender.is_named() && sender.thread() == home_.options.thread) return;
    home_.send_own({sender}, loss_report{notice, count});
}

void node_losses::report_later() {
    constexpr duration batch = std::chrono::milliseconds(10);
    if (timer_.id != timer_id{}) return;
    const bool is_recent = home_.now() - timer_.due < batch;
    // Continuing losses are reported less often.
    home_.set_deadline(timer_, later(home_.now(), is_recent ? 10 * batch : batch),
                       [this] { return home_.encoded(losses_due{}); });
}

void node_losses::send_reports() {
    const event_id before = home_.current_event;
    for (const auto& [key, lost] : std::exchange(unreported_, {})) {
        const auto& [sender, destination, type, reason] = key;
        const send_options options{.reliable = true};
        home_.current_event = lost.cause;
        if (sender.node == home_.id) {
            notify_here(sender, {destination, type, 0, reason}, lost.count);
        } else if (home_.must_wait(home_.address(), sender, options)) {
            unreported_.try_emplace(key, tally{0, lost.cause}).first->second.count += lost.count;
        } else {
            envelope_ptr report =
                home_.encoded(loss_report{{destination, type, 1, reason}, lost.count});
            report->is_paced = true;
            home_.send(home_.address(), sender, std::move(report), options);
        }
    }
    home_.current_event = before;
    if (!unreported_.empty()) report_later();
}

bool node_losses::handle(live_node& home, const envelope& message) {
    if (message.is_timer) {
        if (*message.type != message_type_of<losses_due>) return false;
        home.losses->timer_.id = {};
        home.losses->send_reports();
        return true;
    }
    const auto report = decoded<loss_report>(message);
    actor_cell* const cell = home.find(message.destination);
    // A damaged count must not occupy the node indefinitely.
    constexpr std::uint64_t count_max = 10'000'000;
    if (report && cell != nullptr && report->count <= count_max) {
        const event_id before = home.current_event;
        home.record_delivery(message, message.destination, event_kind::deliver);
        cell->notify(home, report->notice, report->count);
        home.current_event = before;
    }
    return *message.type == message_type_of<loss_report>;
}

}  // namespace partita::detail
