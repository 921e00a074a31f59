#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/delivery.hpp>
#include <partita/runtime/queue_limits.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>

namespace partita::detail {

/// A set of sequence numbers: all below a floor, plus a few ranges above it.
class sequence_window {
   public:
    [[nodiscard]] bool contains(std::uint64_t sequence) const;
    void insert(std::uint64_t sequence);
    /// Adds all numbers below `floor`.
    void raise(std::uint64_t floor);
    [[nodiscard]] std::uint64_t floor() const { return floor_; }
    /// How many gaps there are, each of which costs memory.
    [[nodiscard]] std::size_t gaps() const { return ranges_.size(); }

   private:
    void absorb_ranges();
    std::uint64_t floor_ = 1;
    std::map<std::uint64_t, std::uint64_t> ranges_;  // [first, end), above the floor
};

/// The sending end of a stream: one thread of a node.
struct delivery_end {
    node_id node;
    std::uint32_t thread = 0;
    auto operator<=>(const delivery_end&) const = default;
};

struct stamped_id {
    delivery_end source;
    std::uint64_t incarnation = 0;  // of the source
    std::uint64_t sequence = 0;
    auto operator<=>(const stamped_id&) const = default;
};

/// The receiver's decision on a stamped message.
enum class arrival : std::uint8_t {
    deliver,
    hold,                   // it waits for others
    repetition,             // delivered before, or given up by its sender
    held_already,           // duplicate of a held message
    refused,                // a dependent message was already delivered
    full,                   // no room to hold it: the sender will try again
    source_restarted,       // from an earlier incarnation of its node
    destination_restarted,  // for another incarnation of this node
    incarnation_unknown,    // the sender does not know this node's incarnation yet
    missing,                // the message of a probe has not arrived
    malformed,
};

/// The receiving end of reliable and causal delivery: tracks deliveries and dependencies for all
/// senders. Does no I/O; the owner stores held messages. A message counts as delivered once it is
/// returned for delivery.
class reliable_receiver {
   public:
    using stamp_pointer = std::shared_ptr<const delivery_stamp>;
    struct released {
        stamped_id id;
        stamp_pointer stamp;
    };
    enum class reason : std::uint8_t { source_restarted, given_up, waited_too_long };
    struct abandoned {
        stamped_id id;
        reason why = reason::waited_too_long;
    };

    reliable_receiver(node_id self, std::uint64_t incarnation, const delivery_options& options,
                      const queue_limits& limits)
        : self_(self),
          incarnation_(incarnation),
          options_(options),
          hold_max_(limits.absence + limits.absence / 3) {}

    [[nodiscard]] arrival arrive(const delivery_end& sender, const stamp_pointer&, time_point now,
                                 bool is_probe = false);
    /// The node is up, so what it has not sent yet may still come.
    void heard(node_id, time_point now);
    /// Sets whether there is memory to hold another message.
    void may_hold(bool has_room) { has_room_ = has_room; }
    /// Returns the next held message whose dependencies are met.
    [[nodiscard]] std::optional<released> next_ready();
    /// Held messages that will not be delivered from here; their senders may try again.
    [[nodiscard]] std::vector<abandoned> take_abandoned() { return std::exchange(abandoned_, {}); }
    /// Records a node's incarnation. Messages from earlier ones are rejected.
    void node_started(node_id, std::uint64_t incarnation);
    /// Adopts a new incarnation. Messages addressed to earlier ones are rejected.
    void live_on(std::uint64_t incarnation) { incarnation_ = incarnation; }
    /// Times out the messages that were held for longer than their senders try.
    void tick(time_point now);
    [[nodiscard]] std::optional<time_point> next_due() const;
    [[nodiscard]] std::size_t held() const { return held_.size(); }
    /// Over all senders.
    [[nodiscard]] std::size_t gaps() const;

   private:
    struct source_state {
        std::uint64_t incarnation = 0;
        std::uint64_t floor_reported = 0;  // the sender's
        std::uint64_t overtaken = 0;       // causal ones up to here are delivered or refused
        sequence_window window;
        time_point last_contact = time_point::min();
        time_point absent_until = time_point::min();  // until then, nothing waits for its messages
    };
    /// A message that another one must not overtake.
    struct dependency {
        stamped_id id;
        bool is_causal = false;  // false: the predecessor in the lane
    };
    struct held_message {
        stamp_pointer stamp;
        dependency waits_for;
        time_point deadline;
        bool ready = false;
    };

    [[nodiscard]] arrival admit(const stamped_id&, const stamp_pointer&, time_point now,
                                bool is_probe);
    [[nodiscard]] bool is_met(const dependency&) const;
    [[nodiscard]] std::optional<dependency> first_unmet(const stamped_id&,
                                                        const delivery_stamp&) const;
    /// Like first_unmet(), but gives up the dependencies on absent nodes.
    [[nodiscard]] std::optional<dependency> first_awaited(const stamped_id&, const delivery_stamp&);
    void overtake(const stamped_id&);
    void deliver(const stamped_id&);
    void reevaluate(const stamped_id&);
    void wake(const stamped_id& first, const stamped_id& last);
    void abandon_below(const stamped_id& end, reason);
    void abandon(stamped_id, reason);
    void on_hold_timeout(const stamped_id&);
    void postpone(const stamped_id&, duration);
    [[nodiscard]] bool holds_causal(const stamped_id& limit) const;

    node_id self_;
    std::uint64_t incarnation_;
    bool has_room_ = true;
    delivery_options options_;
    duration hold_max_;
    time_point now_{};  // of the last arrival or tick
    std::map<delivery_end, source_state> sources_;
    std::map<stamped_id, held_message> held_;
    // The dependency and id of each held message that is not ready.
    std::set<std::pair<stamped_id, stamped_id>> waiting_;
    std::set<std::pair<time_point, stamped_id>> deadlines_;
    std::deque<stamped_id> ready_;
    std::vector<abandoned> abandoned_;
};

}  // namespace partita::detail
