#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/disk_operation.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/runtime/running_node.hpp>
#include <partita/sim/latency.hpp>
#include <partita/sim/link_model.hpp>
#include <partita/sim/message_fate.hpp>
#include <partita/sim/trace.hpp>
#include <partita/sim/workspace.hpp>
#include <partita/text/digest_table.hpp>

namespace partita {

class simulated_storage;

/// When the next timers of a node are due.
struct pending_timers {
    time_point actors = time_point::max();
    time_point runtime = time_point::max();  ///< retransmissions and the disk
    bool any = false;                        ///< whether any node has a timer
};

namespace detail {
struct pending;
enum class pending_kind : std::uint8_t;
}  // namespace detail

/// The configuration of a world. Equal options and equal actions give equal traces.
struct world_options {
    std::uint64_t seed = 0;
    latency_model latency = constant_latency{};
    link_model link;  ///< connection capacity
    /// The trial ends with "step bound" after handling this many queued events.
    std::uint64_t events_max = 1'000'000;
    std::size_t pending_max = 1'000'000;  ///< queued messages and timers
    node_options node;                    ///< of every node; with the declared channels
    /// Creates each node's overlay. If empty, nodes start as a connected full mesh. With a
    /// membership protocol, a node starts alone with its contacts; a contact without an id uses the
    /// node name as its address (`n1` or `n1:9000`).
    overlay_factory overlay;
    trace_detail detail = trace_detail::full;
    /// Whether messages get ordinals. Schedules and hooks need them.
    bool numbers = true;
    /// If set, called for each message put on a link, including copies; the site id identifies the
    /// message. Return nullopt to use the latency model. The caller must then also report peers
    /// coming up and going down (running_node::hear), and account for what paused nodes missed.
    std::function<std::optional<message_fate>(const envelope&)> fate;
    /// Called when no event is pending, until the world ends. Returns true if it caused more
    /// activity.
    std::function<bool()> when_idle;
    /// Whether the link currently carries messages; see links_changed(). Empty: always.
    std::function<bool(node_id from, node_id to)> passes;
    /// Replaces ports of a node before it starts. May be empty.
    std::function<void(node_id, ports&)> replace_ports;
    /// Notified of file operations. If empty, exactly the synced data survives a crash.
    disk_watcher disk;
    /// Called before a timer of an actor fires. May be empty.
    std::function<void(node_id, const envelope& timer)> timer_due;
    /// Called after an event and its immediate effects. May be empty.
    std::function<void()> event_done;
    /// Called before a node learns that a peer came up or went down. May be empty.
    std::function<void(node_id, node_id peer)> peer_changed;
    /// Returns the next held message that the node may receive, or null; see world::wake().
    std::function<envelope_ptr(node_id)> take_released;
    observer* listener = nullptr;  ///< notified of every event
    /// Called when a timer, the receipt of a write or a message of a node to itself is due. False:
    /// it was taken, and take_released returns it later; a write lasts until then. May be empty.
    std::function<bool(envelope_ptr&)> admits_local;
    /// Called when a timer is cancelled, which admits_local may have taken. May be empty.
    std::function<void(timer_id)> timer_cancelled;
    /// Whether the messages that a node misses through a crash reach its next incarnation. Called
    /// at the first such message of each crash; these count from 1. Empty: they are lost.
    std::function<bool(node_id, std::uint64_t crash)> keeps_backlog{};
};

/// Why a world has stopped.
struct world_end {
    event_kind kind = event_kind::failure;  ///< failure, or bound
    std::string text;
    node_id node;
};

/// All nodes, links and timers under one virtual clock: the ports in virtual time. Time moves only
/// to the next event. Events of one instant happen in the order in which they were caused. Single
/// threaded; any number of worlds may live at once, each with a workspace of its own.
class world final : private clock_port,
                    private random_port,
                    private task_port,
                    private node_control_port,
                    private observer {
   public:
    /// Called at the node's start and at every restart: spawns its actors.
    using start_function = std::function<void(node&)>;

    world(const world_options&, workspace&);
    ~world() override;
    world(const world&) = delete;
    world& operator=(const world&) = delete;

    /// Adds nodes and starts them in that order. Call once.
    void start(const std::vector<node_id>&, start_function);

    [[nodiscard]] time_point now() const override { return now_; }
    [[nodiscard]] const partita::trace& trace() const { return trace_; }
    /// Takes the trace out of a finished world.
    [[nodiscard]] partita::trace take_trace() { return std::move(trace_); }
    /// Set when user code fails or a bound is reached. No events run afterwards.
    [[nodiscard]] const std::optional<world_end>& end() const { return end_; }
    [[nodiscard]] std::uint64_t events_handled() const { return handled_; }
    /// The events so far no longer count towards world_options::events_max.
    void restart_event_count() { handled_ = 0; }

    /// Handles the next event. False when there is none, or the world has ended.
    bool step();
    /// Handles events until `is_done()` holds (checked after each), none is left, or the next is
    /// after `limit`. Returns whether it holds. The clock stays at the last event handled.
    bool run_until(const std::function<bool()>& is_done, time_point limit);
    /// Handles events for the duration and advances the clock to its end.
    void run_for(duration);
    /// True if no event is pending and when_idle adds none.
    [[nodiscard]] bool quiescent();

    /// True if only actor timers are pending.
    [[nodiscard]] bool only_timers_wait() const;

    /// The node, or null while it is down.
    [[nodiscard]] running_node* find(node_id);
    /// Whether the node is up and stalled.
    [[nodiscard]] bool is_paused(node_id) const;
    [[nodiscard]] node_control_port& control() { return *this; }
    [[nodiscard]] observer& events() { return *this; }
    /// See trace::attach_failure.
    void attach_failure(std::shared_ptr<const program_failure> failure) {
        trace_.attach_failure(std::move(failure));
    }
    [[nodiscard]] std::uint64_t seed_of(std::string_view stream) override;
    /// Returns the messages in flight to the node, in arrival order.
    [[nodiscard]] std::vector<const envelope*> under_way_to(node_id) const;
    /// Whether all requested connections are up.
    [[nodiscard]] bool is_connected() const;
    /// Call when the result of `passes` may have changed. A connection closes after silence_max
    /// without traffic from the peer, and reopens when both directions work.
    void links_changed();
    /// Delivers what take_released returns for that node: before its next event other than a local
    /// message, and at the latest after 1 ns.
    void wake(node_id);
    /// Delivers released messages immediately, to one node or to all.
    void deliver_released(node_id = {});
    [[nodiscard]] pending_timers timers_of(node_id) const;
    /// True when no event is queued.
    [[nodiscard]] bool is_idle() const;
    /// Runs `action` after `delay`, as an event of its own.
    void after(duration delay, std::function<void()> action);

   private:
    struct host;
    class connectivity;
    class network;

    timer_id start_timer(duration, envelope_ptr) override;
    void cancel_timer(timer_id) override;
    void post(envelope_ptr) override;
    void crash(node_id) override;
    void restart(node_id) override;
    void restart_at_once(node_id) override;
    void pause(node_id) override;
    void resume(node_id) override;
    std::vector<node_id> nodes() const override;
    bool is_up(node_id) const override;
    event_id record(const trace_event&) override;

    void boot(host&);
    void boot_returning();
    [[nodiscard]] bool is_returning(node_id) const;
    /// False: the node crashed or stalled just before.
    [[nodiscard]] bool may_fire(host&, detail::pending&);
    [[nodiscard]] bool admits_local(host&, detail::pending&);
    void fire(host&, detail::pending&&);
    void handle(detail::pending&&);
    template <typename Event>
    void run_event(const Event&);
    [[nodiscard]] bool deliver_next_released(host&);
    void handle_at(host&, detail::pending&&);
    void prefetch_events() const;
    void catch_up(host&);
    void schedule_catch_up(const host&);
    void lose(const detail::pending&, std::string_view reason);
    /// For an event of an incarnation that has ended. Returns true if the present one handles it.
    [[nodiscard]] bool carries_over(host&, detail::pending&);
    [[nodiscard]] bool can_carry_over(const host&, const detail::pending&) const;
    void release_backlog(host&);
    std::uint64_t push(time_point, detail::pending&&);
    std::uint64_t push_for(std::uint32_t index, detail::pending_kind, time_point, envelope_ptr&&);
    /// Throws std::out_of_range for an unknown node.
    [[nodiscard]] std::uint32_t host_index(node_id) const;
    [[nodiscard]] host& host_of(node_id);
    [[nodiscard]] const host& host_of(node_id) const;
    [[nodiscard]] const std::uint32_t* find_index(node_id id) const {
        return places_.find(id.bits());
    }
    void record_node(event_kind, node_id, std::string_view text = {});
    void at_disk(node_id, disk_operation&);

    world_options options_;
    workspace& space_;
    partita::trace trace_;
    start_function start_;
    preset_overlay::member_list members_;
    time_point now_{};
    std::uint64_t handled_ = 0;
    std::optional<world_end> end_;
    disk_watcher disk_ = [this](node_id here, disk_operation& operation) {
        at_disk(here, operation);
    };
    std::vector<host> hosts_;              // all made by start()
    digest_table<std::uint32_t>& places_;  // in hosts_, by the bits of the node
    // Crashed nodes and their disks, kept until none of their code can be running.
    std::vector<std::unique_ptr<running_node>> crashed_nodes_;
    std::vector<std::unique_ptr<simulated_storage>> old_disks_;
    std::vector<std::uint32_t> returning_;        // crashed, and back before the next event
    std::size_t woken_ = 0;                       // nodes; see wake()
    bool in_event_ = false;                       // code of nodes may be running
    std::size_t stalls_ = 0;                      // nodes paused, or catching up
    std::vector<std::function<void()>> actions_;  // callbacks of after(), by number
    std::vector<std::uint64_t> actions_free_;     // numbers to use again
    std::unique_ptr<network> network_;
};

}  // namespace partita
