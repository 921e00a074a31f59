#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/fiber_context.hpp>
#include <partita/runtime/node_events.hpp>

namespace partita {

class channel_table;
class clock_port;
class interposition;
class machine_port;
class thread_site_port;
struct trial_resources;
class overlay;

/// The application's interface to a node: actors, names, hooks and clock. The world or process that
/// drives the node uses running_node. Confined to one thread; a restart creates a new object.
class node {
   public:
    virtual ~node() = default;
    node(const node&) = delete;
    node& operator=(const node&) = delete;

    [[nodiscard]] node_id id() const;
    /// Increases with each restart.
    [[nodiscard]] std::uint64_t incarnation() const;
    /// The number of live actors.
    [[nodiscard]] std::size_t actors() const;
    [[nodiscard]] const channel_table& channels() const;

    /// Starts a handler actor: a class with `using accepts = messages<...>`, an
    /// `on_message(context&, const M&)` for each, and optionally `on_start(context&)`. An empty
    /// name registers none; a name that is taken passes to the new actor.
    template <typename Handler, typename... Arguments>
    actor_id spawn(std::string_view name, Arguments&&... arguments) {
        return spawn_behaviour(name, std::make_unique<detail::handler_behaviour<Handler>>(
                                         std::forward<Arguments>(arguments)...));
    }
    actor_id spawn_behaviour(std::string_view name, std::unique_ptr<behaviour>);
    /// Starts a fiber actor, a function that may block. It runs immediately until its first wait.
    actor_id spawn_fiber(std::string_view name, fiber_function);

    /// A socket node may run on several threads, each with its own node object and actors. Actors
    /// never migrate, but can send to actors on any thread.
    [[nodiscard]] std::size_t threads() const;
    /// Runs `action` with that thread's node object: inline on this thread, otherwise queued.
    /// Requires: thread < threads().
    void on_thread(std::size_t thread, std::function<void(node&)> action);

    // ---- membership and connections ----

    /// Valid until the next event, because a running node may switch overlays.
    [[nodiscard]] partita::overlay& overlay();
    /// See context::join, leave, members, connected and fiber_context::sync_join.
    void join(const peer_spec& contact);
    void leave(node_id);
    [[nodiscard]] const std::vector<node_id>& members() const;
    [[nodiscard]] std::vector<node_id> connected() const;
    void sync_join(const peer_spec& contact, duration timeout,
                   std::function<void(tl::expected<void, join_error>)> done);
    /// Registers a callback for future events, run on the node's thread. Existing connections are
    /// not reported. cancel() returns false for an unknown handle.
    event_handle on_up(up_callback, const event_filter& = {});
    event_handle on_down(down_callback, const event_filter& = {});
    bool cancel(event_handle);

    // ---- for faults ----

    /// The hooks for all messages between nodes; see interposition.hpp.
    [[nodiscard]] interposition& hooks();
    /// Releases the messages held under `ticket` (disposition::wait) and those blocked only by
    /// them. They are delivered at the current time, after the current event. Returns false if
    /// there were none.
    bool release(std::uint64_t ticket);
    /// Replaces the clock used by now(), send_after, sleep and call and request timeouts; null
    /// restores the real clock. The trace, held messages and runtime timers always use the real
    /// clock. Running timers continue, so the clock must use the timer ids of real_clock() and be
    /// able to cancel its timers.
    void set_clock(std::shared_ptr<clock_port>);
    [[nodiscard]] clock_port& real_clock();
    /// Suspends the running fiber actor for this long. Returns false outside a fiber.
    bool delay_fiber(duration);
    /// The operating system of the node's program; null unless the node runs one.
    [[nodiscard]] machine_port* machine() const { return machine_; }
    void set_machine(machine_port* port) { machine_ = port; }
    /// Null unless the trial needs sites in the threads of the node's program.
    [[nodiscard]] thread_site_port* thread_sites() const { return thread_sites_; }
    void set_thread_sites(thread_site_port* port) { thread_sites_ = port; }
    /// Null unless the node is part of a simulated trial.
    [[nodiscard]] trial_resources* resources() const { return resources_; }
    void set_resources(trial_resources* shared) { resources_ = shared; }

   protected:
    node() = default;

   private:
    machine_port* machine_ = nullptr;
    thread_site_port* thread_sites_ = nullptr;
    trial_resources* resources_ = nullptr;
};

/// Thrown by a port when a stated bound is hit, through user code up to the node, which records it.
/// Not a std::exception, so that user code does not catch it by accident.
struct bound_reached {
    std::string_view which;
};

}  // namespace partita
