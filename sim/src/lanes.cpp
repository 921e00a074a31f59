#include "lanes.hpp"

#include <algorithm>

namespace partita::detail {
namespace {

constexpr int fraction_bits = 32;
constexpr std::uint64_t nanoseconds_per_second = 1'000'000'000;

}  // namespace

// ---- the line ----------------------------------------------------------------------------------

line::moment line::moment_of(std::int64_t nanoseconds) {
    return static_cast<moment>(nanoseconds) << fraction_bits;
}

/// Saturates at the maximum time, so that sums of a few moments cannot overflow.
line::moment line::line_time(const link_model& model, std::uint64_t bytes) {
    if (model.bandwidth == link_model::unlimited) return 0;
    const moment time =
        (static_cast<moment>(bytes) * nanoseconds_per_second << fraction_bits) / model.bandwidth;
    return std::min(time, moment_of(INT64_MAX));
}

/// Forgets the bursts that are acknowledged by `limit`. This only saves memory.
void line::acknowledge(const link_model& model, moment limit) {
    while (!unacknowledged_.empty()) {
        const burst& oldest = unacknowledged_.front();
        if (oldest.acknowledged + line_time(model, oldest.bytes) > limit) return;
        unacknowledged_bytes_ -= oldest.bytes;
        unacknowledged_.pop();
    }
}

/// Returns the size of the next burst, and advances `start` until the window allows it.
std::uint64_t line::open_window(const link_model& model, std::uint64_t bytes, moment& start) {
    if (unacknowledged_bytes_ < model.window)
        return std::min(bytes, model.window - unacknowledged_bytes_);
    burst& oldest = unacknowledged_.front();
    start = std::max(start, oldest.acknowledged);
    const std::uint64_t count = std::min(bytes, oldest.bytes);
    oldest.bytes -= count;
    oldest.acknowledged += line_time(model, count);
    unacknowledged_bytes_ -= count;
    if (oldest.bytes == 0) unacknowledged_.pop();
    return count;
}

void line::send_burst(const link_model& model, std::uint64_t bytes, moment start,
                      moment round_trip) {
    idle_from_ = std::min(start + line_time(model, bytes), moment_of(INT64_MAX));
    unacknowledged_bytes_ += bytes;
    const moment ack_time = std::min(start + round_trip, moment_of(INT64_MAX));
    if (!unacknowledged_.empty()) {
        burst& last = unacknowledged_.back();
        const moment end = last.acknowledged + line_time(model, last.bytes);
        // Acknowledgements are cumulative. A gap below 1 ns is a rounding error.
        if (ack_time < end + moment_of(1)) {
            last.bytes += bytes;
            return;
        }
    }
    unacknowledged_.push({bytes, ack_time});
}

time_point line::carry(const link_model& model, std::uint64_t bytes, time_point earliest,
                       duration round_trip) {
    moment start = std::max(idle_from_, moment_of(earliest.time_since_epoch().count()));
    if (model.window == link_model::unlimited) {
        idle_from_ = std::min(start + line_time(model, bytes), moment_of(INT64_MAX));
    } else {
        acknowledge(model, start);
        while (bytes != 0) {
            const std::uint64_t count = open_window(model, bytes, start);
            send_burst(model, count, start, moment_of(round_trip.count()));
            start = idle_from_;
            bytes -= count;
        }
    }
    const moment whole = (idle_from_ + moment_of(1) - 1) >> fraction_bits;
    return time_point(duration(static_cast<std::int64_t>(whole)));
}

// ---- all lanes ---------------------------------------------------------------------------------

bool lane_table::needed(const link_model& model, const channel_table& channels) {
    return model.limited() || std::ranges::any_of(channels.declared(), &channel_options::monotonic);
}

lane_table::key lane_table::key_of(const link& route, const channel& traffic,
                                   std::uint64_t partition_key) const {
    return {route.from, route.to, traffic.hash,
            lane_of(partition_key, channels_->of(traffic).parallelism)};
}

/// Removes the messages that have left by `now`, and returns how full the queue is. A restart of
/// the destination closes the connection, which resets the lane.
queue_fill lane_table::update(lane& target, std::uint64_t incarnation, time_point now) const {
    if (target.incarnation != incarnation) {
        target = {};
        target.incarnation = incarnation;
    }
    for (; !target.queue.empty() && target.queue.front().departure <= now; target.queue.pop())
        target.queued_bytes -= target.queue.front().bytes;
    return {target.queued_bytes, model_.queue_bytes_max};
}

/// Drops the last message as obsolete, unless its transmission has begun.
void lane_table::withdraw_last(lane& target) {
    if (target.queue.size() < 2 || !target.timing_before_last) return;
    unsent_.emplace(target.queue.back().number, queue_gate::obsolete);
    target.queued_bytes -= target.queue.back().bytes;
    target.queue.drop_back();
    target.timing = *target.timing_before_last;
}

lane_table::passage lane_table::send(const envelope& message, const link& route,
                                     const link_delay& travel, time_point now) {
    const channel_options& options = channels_->of(message.channel);
    const std::uint64_t bytes = message.payload.size() + link_model::frame_overhead_bytes;
    lane& target = lanes_[key_of(route, message.channel, message.partition_key)];
    const auto admission =
        target.gate.offer(options, update(target, route.incarnation, now), message, bytes, now);
    if (admission == queue_gate::answer::is_full) return {.refusal = queue_gate::full};
    if (admission == queue_gate::answer::replaces) withdraw_last(target);
    if (options.monotonic) target.timing_before_last = target.timing;

    const time_point earliest = travel.overtakable ? now : later(now, travel.delay);
    const time_point departure =
        target.timing.sender.carry(model_, bytes, earliest, 2 * travel.latency);
    const std::uint64_t number = ++message_count_;
    if (departure > now) {
        target.queue.push({number, bytes, departure});
        target.queued_bytes += bytes;
    }
    const time_point arrival = later(departure, travel.latency);
    if (travel.overtakable) return {.arrives = later(arrival, travel.delay), .number = number};
    target.timing.last_arrival = std::max(target.timing.last_arrival, arrival);
    return {.arrives = target.timing.last_arrival, .number = number};
}

queue_fill lane_table::fill_of(const link& route, const channel& traffic,
                               std::uint64_t partition_key, time_point now) {
    const auto match = lanes_.find(key_of(route, traffic, partition_key));
    if (match == lanes_.end()) return {.most = model_.queue_bytes_max};
    return update(match->second, route.incarnation, now);
}

void lane_table::forget(std::uint32_t sender, time_point now) {
    auto entry = lanes_.lower_bound({.from = sender});
    for (; entry != lanes_.end() && entry->first.from == sender; entry = lanes_.erase(entry)) {
        for (auto& queue = entry->second.queue; !queue.empty(); queue.pop()) {
            if (queue.front().departure > now)
                unsent_.emplace(queue.front().number, "connection lost");
        }
    }
}

}  // namespace partita::detail
