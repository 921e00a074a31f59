#include "flow_control.hpp"

#include "decoded.hpp"
#include "delivery/layer.hpp"
#include "live_node.hpp"
#include "node_messages.hpp"

namespace partita::detail {

bool flow_control::count(const flow& path, std::uint64_t bytes) {
    // Most destinations of that many have ended. The others get one window more.
    constexpr std::size_t accounts_max = 100'000;
    if (accounts_.size() >= accounts_max) accounts_.clear();
    account& state = accounts_.insert(key_of(path.target)).value;
    state.sent += bytes;
    const std::uint64_t open = state.sent - state.confirmed;
    if (open > home_.options.limits.window / 2) ask_if_due(path, state);
    return open <= home_.options.limits.window;
}

room flow_control::room_in(const flow& path) {
    account* const state = accounts_.find(key_of(path.target));
    if (state == nullptr || state->sent - state->confirmed <= home_.options.limits.window)
        return room::free;
    // The question may still be in the queue of a slow connection.
    if (const node_id peer = path.target.node; peer != home_.id && home_.next_hop(peer) == peer) {
        const std::uint64_t queued =
            home_.ports.transport->fill_of(peer, path.channel, path.partition_key).waiting;
        if (std::exchange(state->queued, queued) > queued && state->unanswered_since)
            state->unanswered_since = home_.now();
    }
    const bool is_silent =
        state->unanswered_since && home_.now() - *state->unanswered_since >= silence_max;
    ask_if_due(path, *state);
    return is_silent ? room::unknown : room::none;
}

void flow_control::ask_if_due(const flow& path, account& state) {
    constexpr duration answer_time = std::chrono::seconds(1);
    const time_point now = home_.now();
    if (now < state.next_question) return;
    state.next_question = later(now, answer_time);
    if (!state.unanswered_since) state.unanswered_since = now;
    home_.send_own(path, room_question{state.sent});
}

bool flow_control::handle(live_node& home, const envelope& message) {
    const bool is_question = *message.type == message_type_of<room_question>;
    if (!is_question && *message.type != message_type_of<room_answer>) return false;
    const event_id before = home.current_event;
    home.record_delivery(message, message.destination, event_kind::deliver);
    if (home.delivery) home.delivery->heard_from(message.source.node, !is_question);
    if (const auto question = decoded<room_question>(message)) {
        const actor_id target = message.destination;
        home.send_own({message.source, message.channel},
                      room_answer{target, question->sent, home.has_room(target)});
    }
    home.current_event = before;
    const auto answer = decoded<room_answer>(message);
    account* const state =
        answer && home.flows ? home.flows->accounts_.find(key_of(answer->target)) : nullptr;
    if (state == nullptr) return true;
    const time_point now = home.now();
    state->unanswered_since.reset();
    if (answer->has_room) {
        state->confirmed = std::clamp(answer->sent, state->confirmed, state->sent);
        state->busy_since.reset();
        state->next_question = now;
    } else {
        state->busy_since = state->busy_since.value_or(now);
        state->next_question = later(now, pause_after(now - *state->busy_since));
    }
    return true;
}

}  // namespace partita::detail
