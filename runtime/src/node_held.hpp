#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <partita/runtime/interposition.hpp>

namespace partita::detail {

class live_node;

/// Holds received messages that a hook has delayed or blocked. Later messages of the same lane
/// (source node, channel, connection) wait after them, in order.
class node_held {
   public:
    explicit node_held(live_node& home) : home_(home) {}

    /// Whether no lane is occupied.
    [[nodiscard]] bool empty() const { return lanes_.empty(); }
    /// Takes the message if it must wait, for later delivery through running_node::deliver_timer.
    /// Otherwise returns false.
    [[nodiscard]] bool hold(envelope_ptr&, const disposition&);
    /// Called before handling a message whose delay has expired.
    void on_timer(const envelope&);
    /// Returns false if no message has this ticket.
    bool release(std::uint64_t ticket);
    /// Messages released during an event follow it immediately; otherwise they use the clock.
    void begin_event() { in_event_ = true; }
    /// Returns the next released message, or ends the event and returns null.
    [[nodiscard]] envelope_ptr take_ready();
    /// Records all held messages as lost in a crash.
    void drop_in_crash();

   private:
    struct lane_key {
        node_id source;
        std::uint64_t channel = 0;
        std::uint32_t index = 0;
        std::uint64_t own_lane = 0;  // ticket hash: a separate lane for overtakable messages
        auto operator<=>(const lane_key&) const = default;
    };
    struct waiting_envelope {
        envelope_ptr message;
        std::optional<std::uint64_t> ticket;  // none: only waits for those before it
        time_point due;                       // earliest delivery
    };
    struct lane {
        time_point until;  // deadline of the last scheduled message
        timer_id last;     // its timer while pending; a real clock may fire late
        std::deque<waiting_envelope> waiting;
    };
    [[nodiscard]] lane_key key_of(const envelope&) const;
    void schedule(lane&, duration wait, envelope_ptr);
    void schedule_released(lane&);

    live_node& home_;
    std::map<lane_key, lane> lanes_;
    /// The lanes that have messages with a ticket, and those messages.
    using ticket_holders = std::map<lane_key, std::vector<waiting_envelope*>>;
    std::unique_ptr<std::map<std::uint64_t, ticket_holders>> tickets_;
    std::uint64_t waiting_bytes_ = 0;
    std::uint32_t next_ready_ = 0;
    bool in_event_ = false;
    std::vector<envelope_ptr> ready_;  // usually empty; an empty deque would allocate
};

}  // namespace partita::detail
