#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/message.hpp>
#include <partita/runtime/payload.hpp>

namespace partita {

struct envelope;
/// Returns an envelope to its pool.
struct envelope_release {
    void operator()(envelope*) const noexcept;
};
using envelope_ptr = std::unique_ptr<envelope, envelope_release>;

class envelope_pool;
struct delivery_stamp;

/// A message on its way: address, channel and encoded payload. Owned by exactly one holder at a
/// time (envelope_ptr); the sender fills it, the receiving actor decodes it.
struct envelope {
    actor_id source;
    actor_id destination;
    const message_type* type = nullptr;  ///< null only for the runtime's own wake-ups
    partita::channel channel;
    /// Chooses the connection within the channel; by default that of the sending actor, so that its
    /// messages keep their order.
    std::uint64_t partition_key = 0;
    /// The current hop. Differs from source and destination if the message is relayed.
    node_id link_from;
    node_id link_to;
    std::uint16_t relays = 0;  ///< how many nodes have relayed it
    /// Sequence number, from 1, per type, source node, destination node and channel. Identifies the
    /// message in a way that survives program edits. 0 for local messages.
    std::uint64_t ordinal = 0;
    /// Pairs a reply with its call; 0 = neither.
    std::uint64_t correlation = 0;
    bool is_reply = false;
    bool is_timer = false;
    /// An overlay datagram: sent directly to the destination node, even if not connected.
    bool is_letter = false;
    /// A duplicate injected by a fault. Has the original's ordinal.
    bool is_copy = false;
    /// Flow control bounds the number of such messages, so neither a mailbox nor a queue of the
    /// node that sends it may refuse it.
    bool is_paced = false;
    timer_id timer;  ///< when is_timer
    event_id cause;  ///< the trace event that sent it
    /// Metadata for reliable and causal delivery; null if neither applies.
    std::shared_ptr<const delivery_stamp> delivery;
    partita::payload payload;

    /// Its payload as text, with field names.
    [[nodiscard]] std::string text() const;

   private:
    friend class envelope_pool;
    friend struct envelope_release;
    friend envelope_ptr detached(envelope_ptr);
    /// Trials share pools, so stale values must not leak into a trace.
    void clear_header() {
        source = destination = actor_id{};
        type = nullptr;
        channel = {};
        ordinal = correlation = partition_key = 0;
        link_from = link_to = {};
        relays = 0;
        is_reply = is_timer = is_letter = is_copy = is_paced = false;
        timer = {};
        cause = {};
        delivery.reset();
    }
    envelope_pool* home_ = nullptr;
};

/// Moves the message into an unpooled envelope, which may be passed to another thread.
[[nodiscard]] envelope_ptr detached(envelope_ptr);

/// Recycles envelopes. Used by one thread; outlives every envelope it handed out.
class envelope_pool {
   public:
    envelope_pool() = default;
    envelope_pool(const envelope_pool&) = delete;
    envelope_pool& operator=(const envelope_pool&) = delete;

    [[nodiscard]] envelope_ptr make() {
        if (free_.empty()) grow();
        envelope* fresh = free_.back();
        free_.pop_back();
        fresh->clear_header();
        return envelope_ptr(fresh);
    }
    /// A copy with its own payload, for duplication.
    [[nodiscard]] envelope_ptr copy(const envelope&);
    /// The number of envelopes not yet returned.
    [[nodiscard]] std::size_t in_use() const { return total_ - free_.size(); }

   private:
    friend struct envelope_release;
    void grow();
    std::vector<std::unique_ptr<envelope[]>> blocks_;
    std::vector<envelope*> free_;
    std::size_t total_ = 0;
};

}  // namespace partita
