#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/envelope.hpp>

namespace partita::detail {

class live_node;

/// Where a node takes the reliable messages of a topic. No actor has this address.
[[nodiscard]] inline actor_id topic_address(node_id node, std::uint64_t topic) {
    return {node, actor_id::named_bit | mix_bits(topic) >> 1};
}

/// The local recipients of broadcasts and topics. It is their sender for flow control, so it knows
/// when one of them, on any thread, falls behind.
class subscriber_table {
   public:
    explicit subscriber_table(live_node& home) : home_(home) {}

    void add(actor_id, std::uint64_t topic);
    /// Returns true if the topic has no subscriber left.
    bool remove(actor_id, std::uint64_t topic);
    [[nodiscard]] std::vector<std::uint64_t> topics_of(actor_id) const;

    /// For a message of this node.
    void send_locally(const envelope&, std::uint64_t topic);
    /// For a message of a tree. One without a topic goes to its destination. Recovery can bring
    /// messages from before a subscription, which are skipped.
    void deliver(envelope_ptr&&, std::uint64_t topic, time_point published);
    /// For a message to a topic_address().
    void deliver_reliable(envelope_ptr&&);
    /// Whether no recipient of that topic is more than a window behind. Topic 0 is for broadcasts.
    [[nodiscard]] bool has_room(actor_id topic_address);

   private:
    struct subscriber {
        actor_id actor;
        time_point since;
    };
    /// A topic is known by the actor_id::local of its address.
    [[nodiscard]] std::vector<actor_id> recipients(std::uint64_t key, time_point published) const;
    void deliver_to(const std::vector<actor_id>&, envelope_ptr&&, std::uint64_t key);
    void count(actor_id recipient, std::uint64_t weight, std::uint64_t key);

    live_node& home_;
    std::map<std::uint64_t, std::map<std::uint64_t, subscriber>> by_topic_;  // in their order
    std::map<std::pair<actor_id, std::uint64_t>, std::uint64_t> order_;      // by actor and topic
    std::uint64_t last_order_ = 0;
    std::set<std::pair<std::uint64_t, actor_id>> behind_;  // by topic; some may have caught up
};

}  // namespace partita::detail
