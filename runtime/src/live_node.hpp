#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/interposition.hpp>

#include "actors/actor_table.hpp"
#include "node_core.hpp"
#include "node_held.hpp"
#include "node_links.hpp"
#include "node_monitors.hpp"
#include "node_peers.hpp"

namespace partita::detail {

class broadcast_layer;
class delivery_layer;

/// The only implementation of `node`. Handles the message path and the actor lifecycle, and
/// delegates the rest to its components. Each trial allocates one per node; above 1,032 bytes,
/// glibc takes ten times as long.
class live_node final : public running_node, public node_core {
   public:
    live_node(node_id, const node_options&, const ports&, std::unique_ptr<partita::overlay>,
              stack_pool&);
    ~live_node() override;

    // Prefer these fields to the accessors of the same name in `node`.
    using node_core::channels;
    using node_core::id;
    using node_core::overlay;

    // ---- actors ----
    actor_id add(std::unique_ptr<actor_cell>, std::string_view name);
    [[nodiscard]] actor_cell* find(actor_id actor) const override { return actors.find(actor); }
    void end(actor_cell&, std::string_view reason) override;
    /// User code threw, or a bound was hit.
    void fail(actor_cell&, event_kind, std::string_view reason);
    void take_name(actor_cell&, std::string_view name);
    void give_up_name(actor_cell&);
    /// The exit reason of an actor that ended during the current event, else "no such actor".
    [[nodiscard]] std::string_view why_ended(actor_id) const;

    // ---- message path ----
    void send(actor_id from, actor_id to, envelope_ptr&&, const send_options&) override;
    [[nodiscard]] bool is_reliable(const send_options&) const;
    [[nodiscard]] bool choose_link(envelope&) override;
    void put_on_link(envelope_ptr&&) override;
    void seek_way(envelope_ptr&&) override;
    void pass_receive_hooks(envelope_ptr&&);
    void receive(envelope_ptr&&, event_kind);
    void hand_over(envelope_ptr&&) override;
    /// On a crash, records the messages that await a route as lost.
    void lose_waiting();
    void neighbours_changed() override;
    void watch(node_id) override;
    [[nodiscard]] bool is_watched_by_actors(node_id) const override;
    /// Notifies local monitors and links that a node is down.
    void lost(node_id);
    /// Called when a connection ends. Returns true, and starts probing, if the node may still be up
    /// because the overlay closes connections routinely.
    [[nodiscard]] bool doubts(node_id);
    /// Broadcasts over a tree; see broadcast_layer::start.
    void spread(envelope_ptr, std::uint64_t topic);
    void subscribe(actor_id, std::uint64_t topic, bool enable);
    [[nodiscard]] node_links& links();
    /// Records the delivery and makes it the current event.
    void reached(const actor_cell& cell, const envelope& message, event_kind kind) {
        current_event = record(kind, &message, cell.id, message.cause);
    }

    /// The size of the members that every message touches: those before `monitors`.
    [[nodiscard]] std::size_t hot_bytes() const {
        return static_cast<std::size_t>(reinterpret_cast<const char*>(&monitors) -
                                        reinterpret_cast<const char*>(this));
    }

   private:
    struct ended_actor {
        actor_cell* cell;
        std::string reason;
    };
    void reach(envelope_ptr&&, event_kind);
    void relay(envelope_ptr&&);
    void pass_on(envelope_ptr&&);
    [[nodiscard]] std::optional<node_id> next_hop(node_id) const;
    void learn_way(const envelope&);
    void move_on();
    void receive_stamped(envelope_ptr&&);
    [[nodiscard]] delivery_layer& reliable();
    [[nodiscard]] broadcast_layer& trees();
    void with_trees(const std::function<void(live_node&)>&);
    void note(const envelope&, const disposition&) const;
    [[nodiscard]] bool runtime_message(envelope&);
    void bury();

    std::vector<ended_actor> dead_;  // until none of their code can be running
    std::uint32_t depth_ = 0;        // nesting depth of running actors

   public:
    std::uint32_t alive = 0;  ///< number of live actors
    interposition hooks;
    node_held held;
    actor_table actors;
    std::unique_ptr<delivery_layer> delivery;  ///< null until something needs it
    std::unique_ptr<broadcast_layer> by_tree;  ///< likewise
    std::unique_ptr<node_links> linked;        ///< likewise
    stack_pool& stacks;
    node_monitors monitors;
    node_requests requests;
    node_peers peers;
    std::shared_ptr<clock_port> decorated_clock;  ///< owns `clock` after set_clock()
};

}  // namespace partita::detail
