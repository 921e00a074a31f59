#include "network.hpp"

#include <algorithm>

#include "world_host.hpp"

namespace partita {

using detail::any_incarnation;
using detail::pending_kind;

/// A per-node transport, so that fill_of() knows the sender.
class world::network::node_transport final : public transport_port {
   public:
    node_transport(network& owner, std::uint32_t index) : network_(owner), index_(index) {}
    void send(envelope_ptr message, const passage_options& passage) override {
        network_.send(std::move(message), passage);
    }
    std::uint64_t next_ordinal(const envelope& message) override {
        return network_.next_ordinal(message);
    }
    queue_fill fill_of(node_id target, const channel& traffic,
                       std::uint64_t partition_key) const override {
        return network_.fill_between(index_, target, traffic, partition_key);
    }

   private:
    network& network_;
    std::uint32_t index_;
};

world::network::network(world& owner) : connections(owner), world_(owner) {
    if (detail::lane_table::needed(options_.link, *options_.node.channels))
        lanes_ = std::make_unique<detail::lane_table>(options_.link, options_.node.channels);
}

transport_port& world::network::transport_of(host& machine) {
    if (!lanes_) return *this;
    if (!machine.transport)
        machine.transport = std::make_unique<node_transport>(*this, world_.host_index(machine.id));
    return *machine.transport;
}

void world::network::crashed(std::uint32_t index) {
    hosts_[index].lane_ends.clear();
    if (lanes_) lanes_->forget(index, world_.now_);
    connections.crashed(index);
}

void world::network::drop(const envelope& message, std::string_view reason) {
    world_.record({event_kind::drop, world_.now_, message.link_from, message.destination, &message,
                   message.cause, reason});
}

void world::network::refuse(const envelope& message, std::string_view reason) {
    running_node* const sender = world_.find(message.link_from);
    if (sender == nullptr) return drop(message, reason);
    sender->lose(message, reason);
}

void world::network::send(envelope_ptr message, const passage_options& passage) {
    const auto index = world_.find_index(message->link_to);
    if (!index) [[unlikely]]  // a corrupted name, or a node not yet added
        return drop(*message, "no such node");
    const std::uint32_t target = *index;
    // If `fate` is set, it also determines connectivity.
    if (needs_connections && !message->is_letter && !options_.fate &&
        !connections.table().up(world_.host_index(message->link_from), target)) [[unlikely]]
        return refuse(*message, "not connected");
    if (!needs_connections && connections.table().is_any_missing()) [[unlikely]]
        connections.reconnect(world_.host_index(message->link_from), target);
    if (options_.fate && applies_fate(message)) [[unlikely]]
        return;
    if (lanes_) [[unlikely]]
        return send_in_lane(std::move(message), passage, target);
    const time_point time = arrival_of(*message, passage, target);
    world_.push_for(target, pending_kind::delivery, time, std::move(message));
}

/// Returns true if `fate` handled the message instead of the latency model.
bool world::network::applies_fate(envelope_ptr& message) {
    auto fate = options_.fate(*message);
    if (!fate) return false;
    if (fate->arrivals.empty()) drop(*message, fate->reason);
    if (fate->content) message->payload = std::move(*fate->content);
    const std::uint32_t target = world_.host_index(message->link_to);
    for (const time_point& arrival : fate->arrivals) {
        const bool is_last = &arrival == &fate->arrivals.back();
        // NOLINTNEXTLINE(bugprone-use-after-move): moved only in the last iteration
        envelope_ptr copy = is_last ? std::move(message) : world_.space_.envelopes_.copy(*message);
        world_.push(std::max(world_.now_, arrival),
                    {pending_kind::delivery, target, any_incarnation, 0, std::move(copy)});
    }
    return true;
}

time_point world::network::arrival_of(const envelope& message, const passage_options& passage,
                                      std::uint32_t target) {
    if (constant_latency_ && !may_reorder_ && passage.delay == duration{0}) {
        return later(world_.now_, std::get<constant_latency>(options_.latency).time);
    }
    host& sender = world_.host_of(message.link_from);
    const time_point time = later(later(world_.now_, travel_time(sender)), passage.delay);
    if (passage.overtakable) return time;
    // Under constant latency, messages arrive in order until the first one is delayed.
    if (passage.delay > duration{0}) may_reorder_ = true;
    if (!may_reorder_) return time;
    const std::uint32_t parallelism = options_.node.channels->of(message.channel).parallelism;
    const std::uint32_t index = lane_of(message.partition_key, parallelism);
    time_point& end = sender.lane_ends[{std::uint64_t{target} << 32 | index, message.channel.hash}];
    end = std::max(end, time);
    return end;
}

duration world::network::travel_time(host& sender) {
    return constant_latency_ ? std::get<constant_latency>(options_.latency).time
                             : sample(options_.latency, sender.link_random);
}

void world::network::send_in_lane(envelope_ptr&& message, const passage_options& passage,
                                  std::uint32_t target) {
    const std::uint32_t sender = world_.host_index(message->link_from);
    const detail::link_delay timing{travel_time(hosts_[sender]), passage.delay,
                                    passage.overtakable};
    const std::uint64_t incarnation = hosts_[target].incarnation;
    const auto transit = lanes_->send(*message, {sender, target, incarnation}, timing, world_.now_);
    if (!transit.refusal.empty()) return refuse(*message, transit.refusal);
    world_.push(transit.arrives, {pending_kind::lane_delivery, target, incarnation, transit.number,
                                  std::move(message)});
}

queue_fill world::network::fill_between(std::uint32_t from, node_id to, const channel& traffic,
                                        std::uint64_t partition_key) {
    const auto index = world_.find_index(to);
    if (!index) return {};
    return lanes_->fill_of({from, *index, hosts_[*index].incarnation}, traffic, partition_key,
                           world_.now_);
}

std::uint64_t world::network::next_ordinal(const envelope& message) {
    if (!options_.numbers) return 0;
    // The key is a hash of source, destination, type and channel.
    const std::uint64_t route =
        message.source.node.bits() * golden_step + message.destination.node.bits();
    const std::uint64_t kind = message.type->hash ^ message.channel.hash * golden_step;
    return ++world_.space_.ordinals_.insert(mix_bits(route) ^ kind).value;
}

}  // namespace partita
