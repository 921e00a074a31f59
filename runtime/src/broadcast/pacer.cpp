#include "broadcast/pacer.hpp"

#include <algorithm>
#include <chrono>
#include <memory>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include <partita/runtime/membership.hpp>

#include "broadcast/plumtree_stream.hpp"
#include "live_node.hpp"

namespace partita::detail {
namespace {

/// Of streams; above that, idle ones are forgotten.
constexpr std::size_t streams_usual = 10'000;

}  // namespace

// ---- the root ----------------------------------------------------------------------------------

broadcast_pacer::own_stream& broadcast_pacer::stream_for(const stream_key& key) {
    if (const auto it = stream_ids_.find(key); it != stream_ids_.end()) {
        own_stream& current = own_.at(it->second);
        const bool is_used_up = position_of(current.first) > positions_max / 2;
        if (!is_used_up || !current.waiting.empty()) return current;
    }
    if (own_.size() >= std::max(streams_usual, 2 * sweep_size_)) {
        for (auto& [id, each] : own_) confirm_old(each);
        std::erase_if(own_, [&](const auto& each) {
            return !each.second.due && each.second.open.empty() && !each.second.awaits_turn;
        });
        std::erase_if(unasked_, [&](const broadcast_id& each) { return !own_.contains(each); });
        std::erase_if(stream_ids_, [&](const auto& each) { return !own_.contains(each.second); });
        sweep_size_ = own_.size();
    }
    // An earlier incarnation must not have used the number for this topic.
    const std::uint64_t epoch = mix_bits(home_.options.incarnation) + ++last_stream_;
    const broadcast_id id{home_.id, epoch << 32, key.first};
    stream_ids_[key] = id;
    return own_.emplace(id, own_stream{.first = at_position(id, 1)}).first->second;
}

bool broadcast_pacer::fits_window(const own_stream& stream, const envelope& message) const {
    const std::uint64_t bytes = stream.open_bytes + stream.unread_bytes;
    return bytes <= home_.options.limits.window / 2 ||
           bytes + weight_of(message) <= home_.options.limits.window;
}

std::uint64_t broadcast_pacer::open_bytes_max() const {
    return std::max(home_.options.limits.cache, home_.options.limits.window);
}

bool broadcast_pacer::has_room(actor_id address) const {
    if (!address.is_named()) return turns_.empty();
    const queue_limits& limits = home_.options.limits;
    const auto it = waiting_by_topic_.find(address.local);
    return it == waiting_by_topic_.end() ||
           it->second <= std::min(limits.window, limits.unacknowledged) / 2;
}

std::uint64_t broadcast_pacer::messages_pending() const {
    std::uint64_t count = 0;
    for (const auto& [id, each] : own_) count += each.waiting.size();
    return count;
}

void broadcast_pacer::count_waiting(const own_stream& stream, std::uint64_t weight, bool is_added) {
    const std::uint64_t key = topic_address(home_.id, stream.first.topic).local;
    std::uint64_t& bytes = waiting_by_topic_[key];
    bytes = is_added ? bytes + weight : bytes - weight;
    waiting_bytes_ = is_added ? waiting_bytes_ + weight : waiting_bytes_ - weight;
    if (bytes == 0) waiting_by_topic_.erase(key);
}

void broadcast_pacer::start(envelope_ptr&& message, std::uint64_t topic) {
    message->cause = home_.current_event;
    if (message->payload.size() > home_.options.delivery.message_bytes_max)
        return home_.lose(*message, too_long);
    own_stream& stream = stream_for({topic, message->channel.hash});
    const std::uint64_t weight = weight_of(*message);
    const bool is_free =
        stream.waiting.empty() && fits_window(stream, *message) && open_bytes_ <= open_bytes_max();
    if (is_free) {
        launch(stream, std::move(message));
    } else if (!message->is_paced && waiting_bytes_ != 0 &&
               waiting_bytes_ + weight > home_.options.limits.unacknowledged) {
        return home_.lose(*message, "too many unconfirmed broadcasts");
    } else {
        count_waiting(stream, weight, true);
        stream.waiting.push_back(std::move(message));
    }
    advance(stream);
    advance_others();
}

void broadcast_pacer::launch(own_stream& stream, envelope_ptr&& message) {
    const time_point now = home_.now();
    confirm_old(stream);
    broadcast_id id = stream.first;
    id.number += stream.open.size();
    stream.open.push_back({weight_of(*message), now});
    stream.open_bytes += weight_of(*message);
    open_bytes_ += weight_of(*message);
    tree_.start(id,
                std::make_shared<const broadcast_content>(
                    broadcast_content{message->source, message->destination.local, message->type,
                                      message->channel, message->payload}),
                now);
    message->is_paced = true;
    launched_.emplace_back(std::move(message), id.topic);
}

void broadcast_pacer::confirm(own_stream& stream, std::size_t count) {
    for (; count > 0 && !stream.open.empty(); --count) {
        const std::uint64_t weight = stream.open.front().weight;
        stream.open_bytes -= weight;
        open_bytes_ -= weight;
        stream.unread_bytes += weight;
        stream.open.pop_front();
        ++stream.first.number;
    }
}

/// A wave could not pin what is about to expire. It is too little to need one.
void broadcast_pacer::confirm_old(own_stream& stream) {
    const duration age_max = broadcast_options{}.kept_for / 2;
    while (!stream.due && !stream.open.empty() && home_.now() - stream.open.front().time > age_max)
        confirm(stream, 1);
}

/// Starts what the limits allow.
void broadcast_pacer::advance(own_stream& stream) {
    while (!stream.waiting.empty() && fits_window(stream, *stream.waiting.front())) {
        if (open_bytes_ > open_bytes_max()) {
            if (!std::exchange(stream.awaits_turn, true))
                turns_.push_back(at_position(stream.first, 0));
            break;
        }
        count_waiting(stream, weight_of(*stream.waiting.front()), false);
        launch(stream, std::move(stream.waiting.front()));
        stream.waiting.pop_front();
    }
    update_due(stream);
}

/// Call after the sum of the open messages has changed.
void broadcast_pacer::advance_others() {
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        while (open_bytes_ > open_bytes_max() / 2 && !unasked_.empty()) {
            own_stream& stream = own_.at(*unasked_.begin());
            confirm_old(stream);
            update_due(stream);
        }
        while (open_bytes_ <= open_bytes_max() && !turns_.empty()) {
            own_stream& stream = own_.at(turns_.front());
            turns_.pop_front();
            stream.awaits_turn = false;
            advance(stream);
            has_changed = true;
        }
    }
}

/// Asks for as long as the stream, or all streams together, use more than half of their limit.
void broadcast_pacer::update_due(own_stream& stream) {
    const bool is_due = stream.open_bytes + stream.unread_bytes > home_.options.limits.window / 2 ||
                        (!stream.open.empty() && open_bytes_ > open_bytes_max() / 2);
    if (is_due || stream.open.empty()) {
        unasked_.erase(at_position(stream.first, 0));
    } else {
        unasked_.insert(at_position(stream.first, 0));
    }
    if (!is_due) return set_due(stream, std::nullopt);
    if (stream.due) return;
    stream.answered = stream.advanced = stream.confirmed = home_.now();
    set_due(stream, home_.now());
}

void broadcast_pacer::set_due(own_stream& stream, std::optional<time_point> due) {
    const broadcast_id id = at_position(stream.first, 0);
    if (stream.due) deadlines_.erase({*stream.due, id});
    stream.due = due;
    if (due) deadlines_.emplace(*due, id);
}

std::optional<time_point> broadcast_pacer::next_due() const {
    if (deadlines_.empty()) return std::nullopt;
    return deadlines_.begin()->first;
}

void broadcast_pacer::tick() {
    const time_point now = home_.now();
    while (!home_.stopping && !deadlines_.empty() && deadlines_.begin()->first <= now)
        ask(own_.at(deadlines_.begin()->second));
}

void broadcast_pacer::ask(own_stream& stream) {
    const time_point now = home_.now();
    if (now - stream.answered >= silence_max ||
        now - stream.advanced >= home_.options.limits.absence) {
        confirm(stream, stream.open.size());
        stream.unread_bytes = 0;
        set_due(stream, std::nullopt);
        advance(stream);
        return advance_others();
    }
    // If the wave does not end, the next one gets twice the time.
    const duration timeout = std::max<duration>(std::chrono::seconds(1), now - stream.answered);
    set_due(stream, std::min(later(now, timeout), later(stream.answered, silence_max)));
    spread({}, checked(backlog_question{
                   {stream.first, static_cast<std::uint32_t>(stream.open.size())}, ++last_wave_}));
}

void broadcast_pacer::conclude(const backlog_answer& answer) {
    const auto it = own_.find(at_position(answer.first, 0));
    if (it == own_.end() || !it->second.due || it->second.first != answer.first) return;
    own_stream& stream = it->second;
    const time_point now = home_.now();
    stream.answered = now;
    if (answer.is_busy || answer.arrived != 0) stream.advanced = now;
    confirm(stream, answer.arrived);
    if (!answer.is_busy && std::exchange(stream.unread_bytes, 0) != 0) stream.confirmed = now;
    // A wave costs two messages for each link, so they become rare sooner than other polls.
    set_due(stream, later(now, pause_after(8 * (now - stream.confirmed))));
    advance(stream);
    advance_others();
}

// ---- waves -------------------------------------------------------------------------------------

void broadcast_pacer::spread(node_id parent, const backlog_question& question) {
    const broadcast_id& first = question.open.first;
    const broadcast_id stream = at_position(first, 0);
    if (waves_.size() >= streams_usual + 2 * unanswered_.size())
        std::erase_if(waves_, [](const auto& each) { return each.second.awaited.empty(); });
    wave& state = waves_[stream];
    state.answer = {.first = first,
                    .wave = question.wave,
                    .arrived = tree_.pin(parent, question.open, home_.now()),
                    .is_busy = !subscribers_.has_room(topic_address(home_.id, first.topic))};
    state.parent = parent;
    state.awaited = {tree_.neighbours().begin(), tree_.neighbours().end()};
    state.awaited.erase(parent);
    unanswered_.insert(stream);
    for (const node_id each : state.awaited)
        home_.send_own({{each, 0}, broadcast_channel}, question);
    end_if_answered(stream);
}

void broadcast_pacer::hear(node_id sender, const backlog_question& question) {
    const broadcast_id stream = at_position(question.open.first, 0);
    const auto it = waves_.find(stream);
    if (it == waves_.end() || it->second.answer.wave < question.wave)
        return spread(sender, question);
    if (it->second.answer.wave != question.wave || it->second.parent == sender) return;
    // Two questions that cross answer each other.
    if (it->second.awaited.erase(sender) != 0) return end_if_answered(stream);
    home_.send_own({{sender, 0}, broadcast_channel},
                   backlog_answer{question.open.first, question.wave, question.open.count});
}

void broadcast_pacer::hear(node_id sender, const backlog_answer& answer) {
    const broadcast_id stream = at_position(answer.first, 0);
    const auto it = waves_.find(stream);
    if (it == waves_.end() || it->second.answer.wave != answer.wave) return;
    if (it->second.awaited.erase(sender) == 0) return;
    backlog_answer& sum = it->second.answer;
    sum.arrived = std::min(sum.arrived, answer.arrived);
    sum.is_busy = sum.is_busy || answer.is_busy;
    end_if_answered(stream);
}

/// The nodes beyond that neighbour may not have answered, so the wave confirms nothing.
void broadcast_pacer::lost(node_id neighbour) {
    for (const broadcast_id& each : std::set(unanswered_)) {
        wave& state = waves_.at(each);
        if (state.awaited.erase(neighbour) == 0) continue;
        state.answer.arrived = 0;
        state.answer.is_busy = true;
        end_if_answered(each);
    }
}

void broadcast_pacer::end_if_answered(const broadcast_id& stream) {
    const wave& state = waves_.at(stream);
    if (!state.awaited.empty()) return;
    unanswered_.erase(stream);
    if (state.parent == node_id{}) return conclude(state.answer);
    home_.send_own({{state.parent, 0}, broadcast_channel}, state.answer);
}

}  // namespace partita::detail
