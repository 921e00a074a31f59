#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>

#include "ring.hpp"

namespace partita::detail {

/// Marks a delivery to any incarnation of its node. Incarnations start at 1.
inline constexpr std::uint64_t any_incarnation = 0;

/// `lane_delivery`: a delivery through the lane_table. `catch_up`: a resumed node handles its
/// oldest missed event. `wake`: see world::wake().
enum class pending_kind : std::uint8_t {
    delivery,
    lane_delivery,
    local,
    timer,
    peer_down,
    peer_silent,
    peer_up,
    action,
    catch_up,
    wake
};

/// A scheduled event. Limited to 32 bytes because it is moved often.
struct pending {
    pending_kind kind = pending_kind::delivery;
    std::uint32_t host = 0;
    std::uint64_t incarnation = 0;
    // peer_down, peer_silent, peer_up: the node; action, lane_delivery: its number
    std::uint64_t subject = 0;
    envelope_ptr message;  // delivery, lane_delivery, local, timer
};

/// Pending events, ordered by time and then by insertion. There are three containers: a ring for
/// events due now, a ring for events pushed in time order (messages under constant latency), and a
/// 4-ary heap for the rest. The common cases are thus O(1). Only the heap supports cancellation, so
/// timers always go there.
class event_queue {
   public:
    /// Adds an event. The ticket is valid until it is popped or cancelled. Only timer tickets may
    /// be passed to cancel().
    std::uint64_t push(time_point time, time_point now, pending&&);
    /// Removes the timer if it is still pending.
    void cancel(std::uint64_t ticket);
    [[nodiscard]] bool empty() const { return live_ == 0; }
    [[nodiscard]] std::size_t size() const { return live_; }
    /// The time of the next event. Requires: not empty.
    [[nodiscard]] time_point next_time();
    /// The next event. Requires: not empty.
    [[nodiscard]] const pending& next();
    /// Calls `visit(due, timer)` for each timer.
    template <typename Visitor>
    void visit_timers(const Visitor& visit) const {
        for (const key& each : heap_) {
            const pending& event = slots_[each.slot].event;
            if (!stale(each) && event.kind == pending_kind::timer)
                visit(time_point(duration(each.due.time_ns)), event);
        }
    }
    /// Takes the next event out. Requires: not empty.
    [[nodiscard]] pending pop(time_point& time);
    /// A prefetch hint: the message likely to come `count` events after the next, or null.
    [[nodiscard]] const pending* ahead(std::size_t count) const {
        return count < ordered_.size() ? &ordered_[count].event : nullptr;
    }
    [[nodiscard]] bool only_timers() const;
    /// The messages on their way to that host, in order.
    [[nodiscard]] std::vector<const envelope*> messages_to(std::uint32_t host) const;
    /// Drops everything.
    void clear();

   private:
    struct moment {
        std::int64_t time_ns = 0;
        std::uint64_t sequence = 0;
        [[nodiscard]] bool before(const moment& other) const {
            return time_ns != other.time_ns ? time_ns < other.time_ns : sequence < other.sequence;
        }
    };
    struct entry {
        moment due;
        pending event;
    };
    struct key {
        moment due;
        std::uint32_t slot = 0;
        std::uint32_t generation = 0;
    };
    struct slot {
        pending event;
        std::uint32_t generation = 0;
        bool used = false;
    };
    enum class container : std::uint8_t { now, ordered, heap };

    [[nodiscard]] bool stale(const key& item) const {
        return slots_[item.slot].generation != item.generation;
    }
    /// Cached, because next_time() and pop() both need it.
    [[nodiscard]] container next_container() {
        if (!next_) next_ = find_next_container();
        return *next_;
    }
    [[nodiscard]] container find_next_container();
    [[nodiscard]] pending release(slot&, std::uint32_t index);
    std::uint64_t push_cancellable(moment, pending&&);
    void heap_push(const key&);
    void heap_pop();
    void sift_down(std::size_t);
    void compact();

    ring<entry> now_;
    ring<entry> ordered_;
    std::vector<key> heap_;
    std::vector<slot> slots_;  // the events that the keys in heap_ refer to
    std::vector<std::uint32_t> free_;
    std::optional<container> next_;  // cache of next_container()
    std::uint64_t sequence_ = 0;
    std::size_t live_ = 0;
    std::size_t cancelled_ = 0;  // still in the heap
};

}  // namespace partita::detail
