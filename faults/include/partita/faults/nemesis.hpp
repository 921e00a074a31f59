#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/fault_sites.hpp>
#include <partita/faults/program_faults.hpp>
#include <partita/runtime/ports.hpp>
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
    /// If true, the settle phase calls when_quiet() until it returns false. Otherwise the settle
    /// phase begins by releasing all waiting messages.
    bool settles_by_quiet = false;
    /// Asks the simulator to call message_waits::take_next() for the node. A simulator that sets
    /// this also calls at_timer() and after_event(). If null, the nemesis makes these three calls,
    /// and each node knows only its own events.
    std::function<void(node_id)> wake{};
    /// Whether each node also has a site after every event of the other nodes.
    bool after_others = false;
    /// The number of observable events; see fault_plan::skips_unobservable. May be null.
    const std::uint64_t* observable = nullptr;
    arrival_listener* arrivals = nullptr;  ///< null unless a search explores message orders
    /// Whether the faults of programs apply. The packets of outside nodes are then sites for them.
    bool has_programs = false;
    /// Throws if an actor may not ask for that choice. May be null.
    std::function<void(std::string_view name, std::uint32_t count)> check_choice{};
};

/// Begins and ends the faults of a trial, as steps or the chooser request. Faults are defined by
/// the table in fault_row.hpp. The nemesis is installed on every node as the interposer "nemesis"
/// and does not depend on the simulator.
class nemesis final {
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
    [[nodiscard]] std::uint32_t unobservable() const { return offers_.unobservable(); }
    /// Whether a fault is active, or a node fault may still be chosen.
    [[nodiscard]] bool may_affect_nodes() const {
        return !active_.empty() || offers_.may_affect_nodes();
    }

    /// Installs the hooks. Call at every start of a node.
    void attach(node& target) { sites_.attach(target); }
    /// Call after the application has started on a node, also on one outside the cluster.
    void attach_machine(node& target) { sites_.attach_machine(target); }
    /// Call before a disk operation of the node, and before one of its timers fires.
    void at_disk(node_id id, disk_operation& operation) { sites_.at_disk(id, operation); }
    /// Call when a thread of a program visits a site. Returns how long it stalls.
    [[nodiscard]] duration at_thread(const thread_site& visit, bool is_offered,
                                     loopback_effect* loopback = nullptr) {
        return sites_.at_thread(visit, is_offered, loopback);
    }
    /// Call for a stall that a machine has drawn itself.
    void count_stall(const thread_site& visit, duration time) { sites_.count_stall(visit, time); }
    void at_timer(node_id id, const envelope& timer) { sites_.at_timer(id, timer); }
    /// Call when a timer, the receipt of a write or a message of a node to itself is due. False: it
    /// waits, and message_waits::take_next() returns it later.
    [[nodiscard]] bool admits_local(envelope_ptr& message) { return sites_.admits_local(message); }
    /// Whether the messages that the node misses through that crash, from 1, reach it later.
    [[nodiscard]] bool keeps_backlog(node_id id, std::uint64_t crash) {
        return sites_.keeps_backlog(id, crash);
    }
    /// Call before the node learns that a peer came up or went down.
    void at_peer(node_id id, node_id peer) { sites_.at_peer(id, peer); }
    /// Call after all immediate effects of an event are complete.
    void after_event() { sites_.after_event(); }
    /// Begins or ends a fault now.
    result<void> inject(const fault_step&);
    result<void> inject(const read_fault&);
    /// Like inject(), but records an error in the trace.
    void apply(const read_fault&);
    /// The same. If `time` is above 0, the fault ends after it.
    void apply(const fault_step&, duration time = {});
    /// Applies the action to the node as if it had been chosen at one of its sites.
    void strike(node_id id, const site_action& action) { sites_.strike(id, action); }
    /// Begins the settle phase: ends all faults except crashes, kills and stops, which last until a
    /// restart (`fault restart`, `crash ... for`, `fault resolve_all`).
    void settle();
    [[nodiscard]] bool is_settling() const { return settling_; }
    /// When a fault last began or ended. In the future while a packet, a thread or a disk operation
    /// of a program is delayed.
    [[nodiscard]] time_point last_fault() const { return last_fault_; }
    /// The end of the last hold, delay, pause or other fault of a known length; may lie ahead.
    [[nodiscard]] time_point end_of_added_time() const;
    /// Every node that crashed, paused or was partitioned, in order of occurrence.
    [[nodiscard]] const std::vector<node_id>& faulty() const { return offers_.budget().faulty(); }
    /// The active faults, oldest first.
    [[nodiscard]] const std::vector<read_fault>& active() const { return active_.all(); }

    // Operations used by the rows of the fault table.
    [[nodiscard]] node_control_port& control() { return *environment_.control; }
    /// See active_faults::acting_kinds().
    [[nodiscard]] std::uint64_t acting_kinds() const { return active_.acting_kinds(); }
    [[nodiscard]] program_faults& programs() { return programs_; }
    void crash(node_id);
    /// Kills or stops the node's program. Returns false if the node is down or runs none.
    bool end_program(node_id, program_action, duration grace, std::optional<fault_kind> kind = {});
    /// Crashes the node, and if it is a container, all others too. Its restart brings them back.
    void reboot(node_id);
    /// Restarts a crashed node, or else its program if a fault has ended that.
    void restart(node_id);
    void pause(node_id id) { nodes_.pause(id); }
    /// Ends a pause of the node and a freeze of its program.
    void resume(node_id);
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
    [[nodiscard]] disposition hold(const passing& context, site_id other) {
        return sites_.hold(context, other);
    }
    /// Restarts the node after the duration, unless it has restarted by then.
    void restart_after(node_id, duration);
    /// Counts the node as faulty regardless of the chooser's answers.
    void expect_faulty(node_id id) { offers_.budget().strike(id); }
    /// Restarts the node when the world is quiescent.
    void restart_when_quiet(node_id id) { nodes_.restart_when_quiet(id); }
    /// Crashes the node if it is up, and restarts it before any other event.
    void restart_at_once(node_id);
    /// Whether the node is down and will restart when the world is quiescent.
    [[nodiscard]] bool returns_when_quiet(node_id id) const {
        return nodes_.returns_when_quiet(id);
    }
    /// Call when quiescent. Releases the oldest held message, or else restarts a node, or crashes
    /// one if the chooser decides so. Returns false if there was nothing to do.
    bool when_quiet();
    /// Restarts one node that is down until quiescence. Returns false if there is none.
    bool restart_oldest();
    [[nodiscard]] message_waits& waits() { return waits_; }
    /// Without `wake`: delivers the node's oldest waiting message. Returns false if there is none.
    bool release_oldest(node_id);
    /// How often each timer and local message occurred. The next process of a real node continues
    /// from these.
    using event_counts = fault_sites::event_counts;
    [[nodiscard]] event_counts& ordinals() { return sites_.ordinals(); }
    /// Call before a command, so that idle nodes can crash too. Returns how long the command must
    /// wait for nodes that crash here for a fixed time.
    [[nodiscard]] duration before_command(std::uint64_t number);
    /// Call after the command has begun on the node.
    void after_command(node_id id, std::uint64_t number) { sites_.after_command(id, number); }
    /// Whether a partition blocks all messages from `from` to `to`.
    [[nodiscard]] bool is_cut(node_id from, node_id to) const { return active_.is_cut(from, to); }
    /// Ends all faults of a kind.
    void lift(fault_kind);
    /// Ends all faults. If `crash`, nodes with omissions or partitions crash permanently; otherwise
    /// crashed nodes and ended programs restart (Partisan's two ways to resolve).
    void resolve(bool crash);
    /// Records a fault event in the trace.
    void note(std::string_view text);
    /// The same with trace_event::reason and trace_event::subject.
    void note(std::string_view text, std::string_view reason, node_id subject);
    /// Records `VERB NODE`.
    void note_at(std::string_view verb, node_id);

   private:
    friend class fault_sites;
    /// Notes that a fault takes effect for this long from now on.
    void add_time(duration);
    void begin(const read_fault&);
    void end(const read_fault&);
    void schedule_end(duration, const read_fault&);
    void restart_host(node_id first);
    void end_hangs();

    nemesis_environment environment_;
    const action_table& actions_;
    active_faults active_{environment_};
    message_waits waits_{environment_, actions_};
    node_faults nodes_{environment_, waits_};
    program_faults programs_{environment_};
    fault_offers offers_{environment_, nodes_, waits_};
    fault_sites sites_;
    std::map<node_id, std::vector<node_id>> rebooted_;  // the others, by the node of reboot()
    bool settling_ = false;                             // no new fault becomes active
    time_point restart_time_{};  // of the nodes that crashed before a command
    time_point last_fault_{};
    time_point added_until_{};  // see add_time()
};

/// The id of a message's site, `n1 -> n2 [on CHANNEL] TYPE #k`; spell_message() appends its label.
/// A duplicate has the id and label of its original.
[[nodiscard]] site_id message_site(const envelope&);
void spell_message(std::string& out, const envelope&);
/// The same for `NODE at send|receive MESSAGE`.
[[nodiscard]] site_id node_site(node_id here, direction, const envelope&);

}  // namespace partita
