#pragma once

#include <array>
#include <cstdint>
#include <list>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include <partita/faults/event_site.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/text/digest_table.hpp>

namespace partita {

/// A message that can be the next event of its node, and the chooser's answer.
struct ready_message {
    const envelope& message;
    site_id id;
    std::uint64_t lane;
    site_id question;
    std::span<const action_id> alternatives;
    bool has_waited;
    bool waits;
};

/// Observes a trial of a search over message orders.
class arrival_listener {
   public:
    virtual void ready(const ready_message&) = 0;
    /// A message was queued after a waiting one.
    virtual void queued(const envelope&) = 0;
    /// Any event other than a remote message. `cause` is set for a local message.
    virtual void happened(const event_label&, event_id cause) = 0;
    /// A fault was chosen at that node.
    virtual void deviated(node_id) = 0;
    /// The rest of the trial is redundant: a wait ended without a new order, or beyond the plan.
    /// `cause`: the node whose event ended it, or none.
    virtual void waited_in_vain(node_id cause) = 0;

   protected:
    ~arrival_listener() = default;
};

struct nemesis_environment;

/// Keeps messages back at their destination until other events have happened.
///
/// Each message at the front of its lane is asked whether it waits, and asked again after each
/// event of its node, in the order of arrival. The first one that does not wait is the next event.
/// So each order of a node's events has exactly one set of answers. A node's timers, the receipts
/// of its writes and its messages to itself are *local* messages, in three lanes of their own.
class message_waits {
   public:
    /// Both must outlive this.
    message_waits(const nemesis_environment& environment, const action_table& actions)
        : environment_(environment), actions_(actions) {}
    void ask(chooser& choices) { chooser_ = &choices; }
    /// Offers the waits that this plan allows. It must outlive this.
    void offer(const fault_plan&);

    [[nodiscard]] bool empty() const { return waiting_.empty(); }
    /// When take_next() last returned a message.
    [[nodiscard]] time_point last_release() const { return last_release_; }
    /// False: the message waits, and was moved here. `lane` differs between the lanes to a node.
    [[nodiscard]] bool admits(envelope_ptr&, std::uint64_t lane);
    /// The same for a local message, the `ordinal`-th of its type that is due.
    [[nodiscard]] bool admits_local(envelope_ptr&, std::uint64_t ordinal);
    /// Drops the timer if it waits.
    void cancel(timer_id);
    void happened(const event_label&);
    /// Call when the fault of a program ends. That is no event, but a waiting message can miss it.
    void program_continued() { progress_ += delays_allowed_ ? 1 : 0; }
    /// The next message for that node whose wait is over, or null.
    [[nodiscard]] envelope_ptr take_next(node_id);
    /// Drops the messages for a node that crashed.
    void lose(node_id);

    /// Call when quiescent. Ends the oldest wait, at the given node if any. Returns false if there
    /// is none.
    bool end_oldest(node_id = {});
    /// Ends all waits. False: there is none.
    bool end_all();
    /// Whether new waits may begin.
    void allow(bool may_begin) { may_begin_ = may_begin; }
    /// While more steps are certain to follow, end_oldest() only ends waits `until quiet`.
    void expect_steps(bool expected) { expects_steps_ = expected; }

    /// Whether the plan allows this wait on top of those so far.
    [[nodiscard]] bool permits(action_id) const;
    /// `hold MESSAGE until EVENT` for each `hold MESSAGE past N` that has ended.
    [[nodiscard]] const std::vector<deviation>& named() const { return named_; }

   private:
    enum class waits_for : std::uint8_t {
        lane,     ///< earlier messages of its lane; not asked yet
        event,    ///< the event that a schedule names
        count,    ///< the number of events that a schedule names
        chooser,  ///< one event; then it is asked again
        nothing
    };
    struct waiting_message {
        envelope_ptr message;
        node_id node;
        site_id id;
        std::uint64_t lane = 0;
        std::uint64_t arrival = 0;        ///< counts all messages
        std::uint64_t local_ordinal = 0;  ///< 0: it is from another node
        std::uint64_t copy_number = 1;    ///< see event_label
        waits_for condition = waits_for::lane;
        site_id until{};
        time_point since{};
        std::uint64_t events = 0;      ///< of its node since it was first asked
        std::uint64_t events_min = 0;  ///< that end the wait
        std::uint64_t progress = 0;    ///< progress_ when it was last asked
        std::uint64_t all_events = 0;  ///< all_events_ then
        event_label last_event{};
        bool alone = false;           ///< later messages of its lane overtake it
        bool needs_overtake = false;  ///< unless one does, it repeats a wait of the whole lane
        bool has_waited = false;
        bool passed_timer = false;
        bool passed_quiet = false;

        [[nodiscard]] bool is_local() const { return local_ordinal != 0; }
        [[nodiscard]] event_label label() const;
    };
    [[nodiscard]] bool admits(waiting_message&&, envelope_ptr& admitted);
    void advance(node_id, std::uint64_t lane);
    [[nodiscard]] bool waits(waiting_message&);
    [[nodiscard]] action_id choose(waiting_message&);
    void begin(waiting_message&, action_id);
    void pass_timer(waiting_message&, node_id cause);
    void overtake(const waiting_message&);
    void end(waiting_message&);
    void name(const waiting_message&, const std::string& event);
    void waited_in_vain(node_id cause) const;
    void wake(node_id) const;
    [[nodiscard]] std::uint64_t bound_of(fault_kind) const;
    [[nodiscard]] std::uint64_t local_delays() const;
    [[nodiscard]] bool permits_delay() const;
    [[nodiscard]] bool permits(const waiting_message&, action_id) const;

    const nemesis_environment& environment_;
    const action_table& actions_;
    chooser* chooser_ = nullptr;
    time_point last_release_{};
    const fault_plan* plan_ = nullptr;      // null: nothing is offered
    std::vector<waiting_message> waiting_;  // in the order of arrival
    /// Messages blocked by a waiting message, by node and lane.
    std::map<std::pair<node_id, std::uint64_t>, std::list<waiting_message>> queues_;
    std::uint64_t arrivals_ = 0;
    digest_table<node_id> past_;          // where events happened, if the schedule names any
    digest_table<std::uint64_t> copies_;  // by message: how many have arrived
    std::vector<deviation> named_;
    std::uint64_t progress_ = 0;    // timers and commands of all nodes; with delays, all events
    std::uint64_t all_events_ = 0;  // of all nodes
    std::uint64_t holds_ = 0;       // waits of remote messages that block their lane
    std::uint64_t locals_ = 0;      // waits of local messages
    std::uint64_t delays_ = 0;      // holds that passed a timer
    std::uint64_t reorders_ = 0;    // waits that can be overtaken
    bool delays_allowed_ = false;
    bool may_begin_ = true;
    bool expects_steps_ = false;
};

}  // namespace partita
