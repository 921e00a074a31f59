#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include <partita/runtime/interposition.hpp>

#include "node_core.hpp"

namespace partita::detail {

/// The part of a node that keeps back received messages, because a hook said so: for a time, or
/// until they are released. Those that come behind one in its lane (source node, channel,
/// connection) wait with it, in order.
class node_held {
   public:
    explicit node_held(node_core& home) : home_(home) {}

    /// Nothing ever was, or is no longer, kept back.
    [[nodiscard]] bool empty() const { return lanes_.empty(); }
    /// Takes the message if it has to wait; it then comes through running_node::deliver_timer.
    /// Else leaves it alone, and returns false.
    [[nodiscard]] bool keep(envelope_ptr&, const disposition&);
    /// That message came back from the clock, and is about to be handled.
    void came_back(const envelope&);
    /// False: none waits for that.
    bool release(std::uint64_t ticket);
    /// While a message passes its hooks and is handled, those released are ready to follow it at
    /// once; at other times they come through the clock.
    void begin_event() { in_event_ = true; }
    /// The next of them; null when there is none, and the event is over.
    [[nodiscard]] envelope_ptr take_ready();
    /// The node crashed.
    void lose();

   private:
    struct lane_name {
        node_id source;
        std::uint64_t channel = 0;
        std::uint32_t index = 0;
        std::uint64_t alone = 0;  // of the ticket of messages that wait, but may be overtaken
        auto operator<=>(const lane_name&) const = default;
    };
    struct waiting_envelope {
        envelope_ptr message;
        std::optional<std::uint64_t> ticket;  // none: only waits for those before it
        time_point due;                       // not before
    };
    struct lane {
        time_point until;  // the last one that went through the clock is due
        timer_id last;     // its timer, until it is back: a real clock may bring it late
        std::deque<waiting_envelope> waiting;
    };
    [[nodiscard]] lane_name name_of(const envelope&) const;
    void give_to_clock(lane&, duration wait, envelope_ptr);
    void let_go(lane&);

    node_core& home_;
    std::map<lane_name, lane> lanes_;
    std::uint32_t waiting_ = 0;
    bool in_event_ = false;
    std::vector<envelope_ptr> ready_;  // seldom any; an empty deque takes memory
};

}  // namespace partita::detail
