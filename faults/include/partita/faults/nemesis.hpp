#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/message_waits.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/runtime/running_node.hpp>
#include <partita/schedules/chooser.hpp>

namespace partita {

/// What a nemesis needs of the world, simulated or real, besides the nodes' interposition.
struct nemesis_environment {
    node_control_port* control = nullptr;
    observer* events = nullptr;
    std::function<time_point()> now;
    std::function<void(duration, std::function<void()>)> after;
    std::uint64_t seed = 0;
    /// The node as it runs now; null: it is down, or not here.
    std::function<node*(node_id)> find;
    /// Applies a fault of the application's own.
    std::function<result<void>(const read_fault&)> custom;
    /// Not used.
    std::function<std::vector<const envelope*>(node_id)> under_way{};
    /// Told of each fault that begins or ends, for others that must know; null: nobody.
    std::function<void(const read_fault&)> injected{};
    /// Told when partitions begin or end; null: nobody. See is_cut().
    std::function<void()> links_changed{};
    /// What faults that last do to messages and to whole nodes comes about without this nemesis.
    bool recorded = false;
    /// when_quiet() is called in the settle phase too, until it returns false. Where it is not, the
    /// settle phase begins by releasing all messages that wait.
    bool settles_by_quiet = false;
    /// Has the simulator call message_waits::take_next() for that node; it then also calls
    /// at_timer() and after_event(). Null: the nemesis does all three itself, and a node knows only
    /// its own events.
    std::function<void(node_id)> wake{};
    /// Whether each node has a site after the events of all others, too.
    bool after_others = false;
    /// How many observable events there were; see fault_plan::skips_unobservable. May be null.
    const std::uint64_t* observable = nullptr;
    arrival_listener* arrivals = nullptr;  ///< null: no search asks for orders
};

/// The sites at which a chooser is asked: at others it would have nothing to say.
struct asked_sites {
    bool messages = false;
    bool nodes = false;
    bool arrivals = false;
    bool disks = false;
    bool unsynced = false;
    /// Those where one of these actions may be taken.
    [[nodiscard]] static asked_sites of(std::span<const decision>, const action_table&);
    void add(site_place);
    void add(const asked_sites& more);
};

/// Makes faults happen while a trial runs: asks the chooser at each site and does what it says, and
/// keeps the faults that last. What a fault is, it reads from the table (fault_row.hpp). It sits in
/// every node's interposition under the name "nemesis" and knows nothing of simulators.
class nemesis final : private event_gate {
   public:
    /// The tables must outlive the nemesis.
    nemesis(nemesis_environment, const std::vector<message_rewrite>&, const action_table&);
    nemesis(const nemesis&) = delete;
    nemesis& operator=(const nemesis&) = delete;

    /// Whom to ask, and where. Call before the nodes start; the chooser must outlive the nemesis.
    void ask(chooser&, const asked_sites&);
    /// What may be chosen there, within this plan; without a call of this, nothing is offered.
    void offer(const fault_plan&, std::span<const action_id> alternatives, vocabulary&);
    void stop_offers();
    /// How many faults were not offered since the last decision, as they have no effect.
    [[nodiscard]] std::uint32_t unobservable() const { return unobservable_; }
    /// Whether a fault lasts, or a fault of a whole node may still be chosen.
    [[nodiscard]] bool may_affect_nodes() const;

    /// Installs the hooks; to be called at every start of a node.
    void attach(node&);
    /// To be called before that node does something to its disk, and before a timer of it fires.
    void at_disk(node_id, disk_operation&);
    void at_timer(node_id, const envelope&);
    /// To be called before that node learns that a peer came up or went down.
    void at_peer(node_id, node_id peer);
    /// To be called when all that follows from an event at once is done.
    void after_event();
    /// Begins or ends a fault now.
    result<void> inject(const fault_step&);
    result<void> inject(const read_fault&);
    /// Does to that node what an action at one of its events does.
    void strike(node_id, const site_action&);
    /// The settle phase begins: lifts every fault but crashes, which last until a restart is asked
    /// for (`fault restart`, `crash ... for`, `fault resolve_all`).
    void settle();
    [[nodiscard]] bool is_settling() const { return settling_; }
    /// When a fault last began or ended.
    [[nodiscard]] time_point last_fault() const { return last_fault_; }
    /// Every node that crashed, paused or was cut off, in order of happening.
    [[nodiscard]] const std::vector<node_id>& faulty() const { return budget_.faulty(); }
    /// The faults that last now, in the order in which they began.
    [[nodiscard]] const std::vector<read_fault>& active() const { return active_; }

    // What the rows of the table do.
    [[nodiscard]] node_control_port& control() { return *outside_.control; }
    void crash(node_id);
    void restart(node_id);
    void pause(node_id);
    void resume(node_id);
    /// Pauses it until then; what it sends in the handler that it stopped in waits as well.
    void stall(node_id, duration);
    /// Has that node move all to another overlay. Nothing happens while it is down.
    void change_overlay(node_id, std::string_view overlay);
    void inject_after(duration, fault_step);
    /// The fault that began last ends after that time.
    void end_after(duration, const fault_step& begun);
    /// For a receive hook: keeps a message back until its node receives that other one, or the
    /// settle phase begins. Schedules use waits().
    [[nodiscard]] disposition hold(const passing&, site_id other);
    /// It comes back after that time, unless it did so before.
    void restart_after(node_id, duration);
    /// That node is faulty from the beginning, or will be, whatever is chosen.
    void expect_faulty(node_id id) { budget_.strike(id); }
    /// It comes back when nothing else is left to happen.
    void restart_when_quiet(node_id id) { returning_.push_back(id); }
    /// It loses its memory if it is up, and runs again before anything else happens.
    void restart_at_once(node_id);
    /// Whether it is down, and will come back when nothing else is left to happen.
    [[nodiscard]] bool returns_when_quiet(node_id) const;
    /// Nothing is left to happen: lets the message go that has been held for longest, or else a
    /// node come back, or crash where that is chosen. False when there is none of them.
    bool when_quiet();
    /// Restarts one node that is down until quiet. False: there is none.
    bool restart_oldest();
    [[nodiscard]] message_waits& waits() { return waits_; }
    /// Without `wake`: delivers the message that has waited longest there. False: none waits.
    bool release_oldest(node_id);
    /// How often each timer and local message occurred. The next process of a real node continues
    /// from these.
    using event_counts = std::vector<std::pair<std::uint64_t, std::uint64_t>>;
    [[nodiscard]] event_counts& ordinals() { return ordinals_; }
    /// A command is about to begin, and before it any node may crash that has nothing else to do
    /// until then. How long the command waits: until those are back that crash here for a time.
    [[nodiscard]] duration before_command(std::uint64_t number);
    /// That command has begun there.
    void after_command(node_id, std::uint64_t number);
    /// Whether a partition keeps everything back that goes from one node to the other.
    [[nodiscard]] bool is_cut(node_id from, node_id to) const;
    /// Ends all faults of a kind.
    void lift(fault_kind);
    /// Ends all. `crash`: nodes that omitted messages or were cut off crash for good; otherwise
    /// crashed nodes restart (Partisan's two ways to resolve).
    void resolve(bool crash);
    /// For the trace.
    void note(std::string_view text);

   private:
    [[nodiscard]] bool admits(envelope_ptr&, std::uint64_t lane) override;
    void before_local(const envelope&) override;
    void handled(node_id) override;
    /// With the next ordinal of its kind.
    [[nodiscard]] event_label numbered(event_label);
    void happened(const event_label&, event_id cause = {});
    [[nodiscard]] passing passing_of(node_id here, direction, const envelope&, site_id);
    [[nodiscard]] disposition answer(node_id here, direction, const envelope&);
    void choose_at_disk(node_id, disk_operation&);
    void choose_between_sent_to(const envelope&);
    void choose_at_moment(node_id, const site&, const envelope&);
    [[nodiscard]] bool strike_at_end();
    /// Sites of all nodes that are up, where nothing happens but to the whole node.
    void choose_between_events(const std::string& event, std::uint64_t ordinal);
    void permit(const passing&, site_place here, std::span<const site_action* const> chosen);
    [[nodiscard]] bool is_unobservable(action_id, const site_action&, const passing&);
    void decide(const site&, const passing&, site_place here, disposition& sum);
    void decide(const site&, const passing&, site_place here);
    [[nodiscard]] bool may_suffer(const passing&, bool at_node) const;
    [[nodiscard]] std::span<const node_id> struck_by(const site_action&, const passing&);
    void changed(fault_kind);
    [[nodiscard]] disposition lasting(const passing&);
    [[nodiscard]] duration stalled_for(node_id) const;
    void begin(const read_fault&);
    void end(const read_fault&);
    void fit(const read_fault&, bool on);
    static void fit(const read_fault&, node&, bool on);

    nemesis_environment outside_;
    const std::vector<message_rewrite>& rewrites_;
    const action_table& actions_;
    chooser* chooser_ = nullptr;
    asked_sites asked_;
    std::vector<std::pair<action_id, const site_action*>> alternatives_;
    std::vector<action_id> permitted_;  // scratch of decide()
    const fault_plan* plan_;
    fault_budget budget_;
    std::vector<read_fault> active_;
    bool settling_ = false;  // no fault begins to last any more
    bool ended_ = false;     // it was asked what happens after all
    bool restarts_offered_ = true;
    time_point back_at_{};  // when those are back that crashed before a command
    time_point last_fault_{};
    std::vector<node_id> crashed_;
    std::vector<node_id> returning_;  // when all is quiet
    std::map<node_id, std::uint64_t> last_crashes_;
    std::uint64_t crashes_ever_ = 0;
    bool acting_ = false;          // doing what was chosen at a site, which was counted already
    std::vector<node_id> struck_;  // scratch of struck_by()
    message_waits waits_;
    std::vector<std::pair<node_id, site_id>> awaited_;  // by hold()
    std::optional<event_label> event_;                  // that is being handled, for after_event()
    std::vector<node_id> sent_to_;                      // while it is
    event_counts ordinals_;                             // sorted
    digest_table<std::uint64_t> last_offers_;           // by node and crash: the moment
    std::uint32_t unobservable_ = 0;
    std::vector<std::pair<node_id, time_point>> stalls_;  // nodes paused at a site, until when
    random_source random_;
};

/// The identity of the site `n1 -> n2 [on CHANNEL] TYPE #k` of a message, and its label, appended.
/// A copy that a fault made has those of its original.
[[nodiscard]] site_id message_site(const envelope&);
void spell_message(std::string& into, const envelope&);
/// The same for `NODE at send|receive MESSAGE`.
[[nodiscard]] site_id node_site(node_id here, direction, const envelope&);

}  // namespace partita
