#include "broadcast/pacer.hpp"

#include <algorithm>
#include <chrono>
#include <memory>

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
        std::erase_if(own_, [&](const auto& each) { return !each.second.due; });
        std::erase_if(stream_ids_, [&](const auto& each) { return !own_.contains(each.second); });
        sweep_size_ = own_.size();
    }
    // An earlier incarnation must not have used the number for this topic.
    const std::uint64_t epoch = mix_bits(home_.options.incarnation) + ++last_stream_;
    const broadcast_id id{home_.id, epoch << 32, key.first};
    stream_ids_[key] = id;
    return own_.emplace(id, own_stream{.first = at_position(id, 1)}).first->second;
}

bool broadcast_pacer::has_room(const own_stream& stream, const envelope& message) const {
    return stream.open_bytes <= home_.options.limits.window / 2 ||
           stream.open_bytes + weight_of(message) <= home_.options.limits.window;
}

void broadcast_pacer::start(envelope_ptr&& message, std::uint64_t topic) {
    own_stream& stream = stream_for({topic, message->channel.hash});
    message->cause = home_.current_event;
    if (stream.waiting.empty() && has_room(stream, *message)) {
        launch(stream, std::move(message));
        return advance(stream);
    }
    const std::uint64_t weight = weight_of(*message);
    if (!message->is_paced && waiting_bytes_ != 0 &&
        waiting_bytes_ + weight > home_.options.limits.unacknowledged)
        return home_.lose(*message, "too many unconfirmed broadcasts");
    waiting_bytes_ += weight;
    stream.waiting.push_back(std::move(message));
}

void broadcast_pacer::launch(own_stream& stream, envelope_ptr&& message) {
    const time_point now = home_.now();
    // A wave could not pin what is about to expire. It is too little to need one.
    const duration kept_for = broadcast_options{}.kept_for;
    while (!stream.due && !stream.open.empty() && now - stream.open.front().time > kept_for / 2)
        confirm(stream, 1);
    broadcast_id id = stream.first;
    id.number += stream.open.size();
    stream.open.push_back({weight_of(*message), now});
    stream.open_bytes += weight_of(*message);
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
        stream.open_bytes -= stream.open.front().weight;
        stream.open.pop_front();
        ++stream.first.number;
    }
}

/// Starts what the window allows, and asks for as long as more than half of it is open.
void broadcast_pacer::advance(own_stream& stream) {
    while (!stream.waiting.empty() && has_room(stream, *stream.waiting.front())) {
        waiting_bytes_ -= weight_of(*stream.waiting.front());
        launch(stream, std::move(stream.waiting.front()));
        stream.waiting.pop_front();
    }
    if (stream.open_bytes <= home_.options.limits.window / 2) return set_due(stream, std::nullopt);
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
        set_due(stream, std::nullopt);
        return advance(stream);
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
    if (!answer.is_busy && answer.arrived != 0) {
        stream.confirmed = now;
        confirm(stream, answer.arrived);
    }
    // A wave costs two messages for each link, so they become rare sooner than other polls.
    set_due(stream, later(now, pause_after(8 * (now - stream.confirmed))));
    advance(stream);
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
