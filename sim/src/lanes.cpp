#include "lanes.hpp"

#include <algorithm>

namespace partita::detail {
namespace {

constexpr int fraction_bits = 32;
constexpr std::uint64_t nanoseconds_a_second = 1'000'000'000;

}  // namespace

// ---- the line ----------------------------------------------------------------------------------

line::moment line::at(std::int64_t nanoseconds) {
    return static_cast<moment>(nanoseconds) << fraction_bits;
}

/// Saturates at the maximum time, so that sums of a few moments cannot overflow.
line::moment line::line_time(const link_model& model, std::uint64_t bytes) {
    if (model.bandwidth == link_model::unlimited) return 0;
    const moment time =
        (static_cast<moment>(bytes) * nanoseconds_a_second << fraction_bits) / model.bandwidth;
    return std::min(time, at(INT64_MAX));
}

/// Only keeps flying_ short: make_room() also accounts for acknowledged bursts.
void line::acknowledge(const link_model& model, moment limit) {
    while (!flying_.empty()) {
        const burst& oldest = flying_.front();
        if (oldest.acknowledged + line_time(model, oldest.bytes) > limit) return;
        flying_bytes_ -= oldest.bytes;
        flying_.pop();
    }
}

/// Returns the size of the next burst, and advances `start` until the window allows it.
std::uint64_t line::make_room(const link_model& model, std::uint64_t bytes, moment& start) {
    if (flying_bytes_ < model.window) return std::min(bytes, model.window - flying_bytes_);
    burst& oldest = flying_.front();
    start = std::max(start, oldest.acknowledged);
    const std::uint64_t count = std::min(bytes, oldest.bytes);
    oldest.bytes -= count;
    oldest.acknowledged += line_time(model, count);
    flying_bytes_ -= count;
    if (oldest.bytes == 0) flying_.pop();
    return count;
}

void line::leave(const link_model& model, std::uint64_t bytes, moment start, moment round_trip) {
    free_ = std::min(start + line_time(model, bytes), at(INT64_MAX));
    flying_bytes_ += bytes;
    const moment ack_time = std::min(start + round_trip, at(INT64_MAX));
    if (!flying_.empty()) {
        burst& last = flying_.back();
        const moment end = last.acknowledged + line_time(model, last.bytes);
        // Acknowledgements are cumulative. A gap below 1 ns is a rounding error.
        if (ack_time < end + at(1)) {
            last.bytes += bytes;
            return;
        }
    }
    flying_.push({bytes, ack_time});
}

time_point line::carry(const link_model& model, std::uint64_t bytes, time_point earliest,
                       duration round_trip) {
    moment start = std::max(free_, at(earliest.time_since_epoch().count()));
    if (model.window == link_model::unlimited) {
        free_ = std::min(start + line_time(model, bytes), at(INT64_MAX));
    } else {
        acknowledge(model, start);
        while (bytes != 0) {
            const std::uint64_t count = make_room(model, bytes, start);
            leave(model, count, start, at(round_trip.count()));
            start = free_;
            bytes -= count;
        }
    }
    const moment whole = (free_ + at(1) - 1) >> fraction_bits;
    return time_point(duration(static_cast<std::int64_t>(whole)));
}

// ---- one lane ----------------------------------------------------------------------------------

void lane::renew(std::uint64_t incarnation) {
    if (incarnation_ == incarnation) return;
    *this = {};
    incarnation_ = incarnation;
}

void lane::depart(time_point now) {
    while (!waiting_.empty() && waiting_.front().leaves <= now) {
        waiting_bytes_ -= waiting_.front().what.bytes;
        waiting_.pop();
    }
}

queue_fill lane::fill(const link_model& model, time_point now) {
    depart(now);
    return {waiting_bytes_, model.queue_bytes_max};
}

queue_gate::answer lane::offer(const link_model& model, const channel_options& options,
                               std::uint64_t bytes, time_point now) {
    return gate_.offer(options, fill(model, now), bytes, now);
}

time_point lane::enter(const link_model& model, const cargo& item, const journey& timing,
                       time_point now) {
    const time_point earliest = timing.overtakable ? now : later(now, timing.delay);
    const time_point departure = line_.carry(model, item.bytes, earliest, 2 * timing.latency);
    time_point arrival = later(departure, timing.latency);
    if (timing.overtakable) {
        arrival = later(arrival, timing.delay);
    } else {
        arrival = end_ = std::max(end_, arrival);
    }
    if (departure > now) {
        waiting_.push({item, departure, arrival});
        waiting_bytes_ += item.bytes;
    }
    return arrival;
}

std::optional<std::uint64_t> lane::withdraw() {
    if (waiting_.size() < 2 || !before_last_) return std::nullopt;  // the first is leaving
    const cargo last = waiting_.back().what;
    waiting_.drop_back();
    waiting_bytes_ -= last.bytes;
    line_ = before_last_->line_so_far;
    end_ = before_last_->end;
    return last.number;
}

void lane::left_behind(time_point now, std::map<std::uint64_t, std::string_view>& losses) {
    depart(now);
    for (; !waiting_.empty(); waiting_.pop())
        losses.emplace(waiting_.front().what.number, "connection lost");
}

// ---- all lanes ---------------------------------------------------------------------------------

bool lane_table::needed(const link_model& model, const channel_table& channels) {
    return model.limited() ||
           std::any_of(channels.declared().begin(), channels.declared().end(),
                       [](const channel_options& each) { return each.monotonic; });
}

lane_table::key lane_table::key_of(const way& route, const channel& traffic,
                                   std::uint64_t partition_key) const {
    return {route.from, route.to, traffic.hash,
            lane_of(partition_key, channels_->of(traffic).parallelism)};
}

lane_table::passage lane_table::send(const envelope& message, const way& route,
                                     const journey& timing, time_point now) {
    lane& target = lanes_[key_of(route, message.channel, message.partition_key)];
    target.renew(route.incarnation);
    const std::uint64_t bytes = message.payload.size() + link_model::frame_overhead_bytes;
    passage answer;
    const auto admission = target.offer(model_, channels_->of(message.channel), bytes, now);
    if (admission == queue_gate::answer::is_full) {
        answer.refusal = queue_gate::full;
        return answer;
    }
    answer.number = ++messages_;
    if (admission == queue_gate::answer::replaces) {
        if (const auto obsolete = target.withdraw())
            never_left_.emplace(*obsolete, queue_gate::obsolete);
    }
    if (channels_->of(message.channel).monotonic) target.remember();
    answer.arrives = target.enter(model_, {answer.number, bytes}, timing, now);
    return answer;
}

bool lane_table::congested(const way& route, const channel& traffic, std::uint64_t partition_key,
                           time_point now) {
    const auto match = lanes_.find(key_of(route, traffic, partition_key));
    if (match == lanes_.end()) return false;
    match->second.renew(route.incarnation);
    return match->second.fill(model_, now).congested();
}

void lane_table::forget(place sender, time_point now) {
    const auto first = lanes_.lower_bound({sender, 0, 0, 0});
    auto last = first;
    for (; last != lanes_.end() && last->first.from == sender; ++last) {
        last->second.left_behind(now, never_left_);
    }
    lanes_.erase(first, last);
}

}  // namespace partita::detail
