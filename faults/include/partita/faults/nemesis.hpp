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
#include <partita/faults/node_faults.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/runtime/running_node.hpp>
#include <partita/schedules/chooser.hpp>

namespace partita {

/// What a nemesis needs from the simulated or real world, apart from interposition.
struct nemesis_environment {
    node_control_port* control = nullptr;
    observer* events = nullptr;
    std::function<time_point()> now;
    std::function<void(duration, std::function<void()>)> after;
    std::uint64_t seed = 0;
    /// Returns the running node, or null if it is down or remote.
    std::function<node*(node_id)> find;
    /// Applies an application-defined fault.
    std::function<result<void>(const read_fault&)> custom;
    /// Not used.
    std::function<std::vector<const envelope*>(node_id)> under_way{};
    /// Called when a fault begins or ends. May be null.
    std::function<void(const read_fault&)> injected{};
    /// Called when a partition begins or ends. May be null. See is_cut().
    std::function<void()> links_changed{};
    /// If true, a recording supplies the effects of fault steps on messages and whole nodes.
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
    /// The number of observable events; see fault_plan::skips_unobservable. May be null.
    const std::uint64_t* observable = nullptr;
    arrival_listener* arrivals = nullptr;  ///< null: no search asks for orders
};

/// The kinds of site at which the chooser is called. It has no answers for the others.
struct asked_sites {
    bool messages = false;
    bool nodes = false;
    bool arrivals = false;
    bool disks = false;
    bool unsynced = false;
    /// Returns the kinds of site at which these decisions apply.
    [[nodiscard]] static asked_sites of(std::span<const decision>, const action_table&);
    void add(site_place);
    void add(const asked_sites& other);
};

/// Injects faults during a trial: calls the chooser at each site, applies its answer, and tracks
/// the active faults. Faults are defined by the table in fault_row.hpp. The nemesis is installed on
/// every node as the interposer "nemesis" and does not depend on the simulator.
class nemesis final : private event_gate {
   public:
    /// The tables must outlive the nemesis.
    nemesis(nemesis_environment, const std::vector<message_rewrite>&, const action_table&);
    nemesis(const nemesis&) = delete;
    nemesis& operator=(const nemesis&) = delete;

    /// Sets the chooser, which must outlive the nemesis. Call before the nodes start.
    void ask(chooser&, const asked_sites&);
    /// Offers `alternatives` within the bounds of the plan. By default nothing is offered.
    void offer(const fault_plan&, std::span<const action_id> alternatives, vocabulary&);
    void stop_offers();
    /// How many faults were not offered since the last decision, as they have no effect.
    [[nodiscard]] std::uint32_t unobservable() const { return unobservable_; }
    /// Whether a fault is active, or a node fault may still be chosen.
    [[nodiscard]] bool may_affect_nodes() const;

    /// Installs the hooks; to be called at every start of a node.
    void attach(node&);
    /// Call before a disk operation of the node, and before one of its timers fires.
    void at_disk(node_id, disk_operation&);
    void at_timer(node_id, const envelope&);
    /// To be called before that node learns that a peer came up or went down.
    void at_peer(node_id, node_id peer);
    /// Call after all immediate effects of an event are complete.
    void after_event();
    /// Begins or ends a fault now.
    result<void> inject(const fault_step&);
    result<void> inject(const read_fault&);
    /// Applies the action to the node as if it had been chosen at one of its sites.
    void strike(node_id, const site_action&);
    /// Begins the settle phase: ends all faults except crashes, which last until a restart (`fault
    /// restart`, `crash ... for`, `fault resolve_all`).
    void settle();
    [[nodiscard]] bool is_settling() const { return settling_; }
    /// When a fault last began or ended.
    [[nodiscard]] time_point last_fault() const { return last_fault_; }
    /// Every node that crashed, paused or was partitioned, in order of occurrence.
    [[nodiscard]] const std::vector<node_id>& faulty() const { return budget_.faulty(); }
    /// The active faults, oldest first.
    [[nodiscard]] const std::vector<read_fault>& active() const { return active_; }

    // Operations used by the rows of the fault table.
    [[nodiscard]] node_control_port& control() { return *outside_.control; }
    void crash(node_id id) { nodes_.crash(id); }
    void restart(node_id id) { nodes_.restart(id); }
    void pause(node_id id) { nodes_.pause(id); }
    void resume(node_id id) { nodes_.resume(id); }
    /// Pauses the node. Messages sent by its current handler are held for the duration.
    void stall(node_id id, duration time) { nodes_.stall(id, time); }
    /// Makes the node switch the cluster to another overlay. No effect if it is down.
    void change_overlay(node_id, std::string_view overlay);
    void inject_after(duration, fault_step);
    void resume_after(node_id, duration);
    /// Ends the most recent fault after the duration.
    void end_after(duration, const fault_step& fault);
    /// For a receive hook: holds a message until its node receives `other` or the settle phase
    /// begins. Schedules use waits().
    [[nodiscard]] disposition hold(const passing&, site_id other);
    /// Restarts the node after the duration, unless it has restarted by then.
    void restart_after(node_id, duration);
    /// Counts the node as faulty regardless of the chooser's answers.
    void expect_faulty(node_id id) { budget_.strike(id); }
    /// Restarts the node when the world is quiescent.
    void restart_when_quiet(node_id id) { nodes_.restart_when_quiet(id); }
    /// Crashes the node if it is up, and restarts it before any other event.
    void restart_at_once(node_id id) { nodes_.restart_at_once(id); }
    /// Whether the node is down and will restart when the world is quiescent.
    [[nodiscard]] bool returns_when_quiet(node_id id) const {
        return nodes_.returns_when_quiet(id);
    }
    /// Call when quiescent. Releases the oldest held message, or else restarts a node, or crashes
    /// one if the chooser decides so. Returns false if there was nothing to do.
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
    /// Call before a command, so that idle nodes can crash too. Returns how long the command must
    /// wait for nodes that crash here for a fixed time.
    [[nodiscard]] duration before_command(std::uint64_t number);
    /// Call after the command has begun on the node.
    void after_command(node_id, std::uint64_t number);
    /// Whether a partition blocks all messages from `from` to `to`.
    [[nodiscard]] bool is_cut(node_id from, node_id to) const;
    /// Ends all faults of a kind.
    void lift(fault_kind);
    /// Ends all faults. If `crash`, nodes with omissions or partitions crash permanently; otherwise
    /// crashed nodes restart (Partisan's two ways to resolve).
    void resolve(bool crash);
    /// Records a fault event in the trace.
    void note(std::string_view text);

   private:
    [[nodiscard]] bool admits(envelope_ptr&, std::uint64_t lane) override;
    void before_local(const envelope&) override;
    void handled(node_id) override;
    /// Assigns the next ordinal for this kind of event.
    [[nodiscard]] event_label numbered(event_label);
    void happened(const event_label&, event_id cause = {});
    [[nodiscard]] passing passing_of(node_id here, direction, const envelope&, site_id);
    [[nodiscard]] disposition answer(node_id here, direction, const envelope&);
    void choose_at_disk(node_id, disk_operation&);
    void choose_between_sent_to(const envelope&);
    void choose_at_moment(node_id, const site&, const envelope&);
    [[nodiscard]] bool choose_at_end();
    /// Visits a site of each running node. Only whole-node faults apply there.
    void choose_between_events(const std::string& event, std::uint64_t ordinal);
    void permit(const passing&, site_place here, std::span<const site_action* const> answers);
    [[nodiscard]] bool is_unobservable(action_id, const site_action&, const passing&);
    void decide(const site&, const passing&, site_place here, disposition& sum);
    void decide(const site&, const passing&, site_place here);
    [[nodiscard]] bool may_affect(const passing&, bool at_node) const;
    [[nodiscard]] std::span<const node_id> affected_by(const site_action&, const passing&);
    void changed(fault_kind);
    [[nodiscard]] disposition lasting(const passing&);
    /// Like inject(), but records an error in the trace.
    void apply(const read_fault&);
    void begin(const read_fault&);
    void end(const read_fault&);
    void fit(const read_fault&, bool enabled);
    static void fit(const read_fault&, node&, bool enabled);

    nemesis_environment outside_;
    const std::vector<message_rewrite>& rewrites_;
    const action_table& actions_;
    chooser* chooser_ = nullptr;
    asked_sites sites_;
    std::vector<std::pair<action_id, const site_action*>> alternatives_;
    std::vector<action_id> permitted_;  // scratch of decide()
    const fault_plan* plan_;
    fault_budget budget_;
    std::vector<read_fault> active_;
    bool settling_ = false;  // no new fault becomes active
    bool ended_ = false;     // the `at end` sites were visited
    bool restarts_offered_ = true;
    time_point back_at_{};  // restart time of nodes that crashed before a command
    time_point last_fault_{};
    bool acting_ = false;           // applying a chosen action, which is already counted
    std::vector<node_id> targets_;  // scratch of affected_by()
    message_waits waits_;
    node_faults nodes_{outside_, waits_};
    std::vector<std::pair<node_id, site_id>> awaited_;  // by hold()
    std::optional<event_label> event_;                  // the current event, for after_event()
    std::vector<node_id> sent_to_;                      // destinations during event_
    event_counts ordinals_;                             // sorted
    digest_table<std::uint64_t> last_offers_;           // by node and crash: the moment
    std::uint32_t unobservable_ = 0;
    random_source random_;
};

/// The id of a message's site, `n1 -> n2 [on CHANNEL] TYPE #k`; spell_message() appends its label.
/// A duplicate has the id and label of its original.
[[nodiscard]] site_id message_site(const envelope&);
void spell_message(std::string& out, const envelope&);
/// The same for `NODE at send|receive MESSAGE`.
[[nodiscard]] site_id node_site(node_id here, direction, const envelope&);

}  // namespace partita
