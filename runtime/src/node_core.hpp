#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/context.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/runtime/running_node.hpp>
#include <partita/runtime/trace_event.hpp>

namespace partita::detail {

/// A node's state for overlay switches.
struct overlay_moves {
    std::string last;                ///< see overlay_state
    std::vector<overlay_row> known;  ///< custom overlays
    std::set<node_id> parted;        ///< peers connected only by a retired overlay
    bool going_on = false;
};

/// The state and services shared by a node's components (links, monitors, requests, peers, held
/// messages, reliable delivery). Each component keeps its own table and depends on this class
/// rather than on the others. Implemented by live_node.
class node_core {
   public:
    node_core(node_id, const node_options&, const ports&, std::unique_ptr<partita::overlay>);
    node_core(const node_core&) = delete;
    node_core& operator=(const node_core&) = delete;

    /// Sends from a local actor to any actor.
    virtual void send(actor_id from, actor_id to, envelope_ptr&&, const send_options&) = 0;
    /// Returns null if the actor has ended or is not local.
    [[nodiscard]] virtual actor_cell* find(actor_id) const = 0;
    virtual void end(actor_cell&, std::string_view reason) = 0;
    // Used by reliable delivery.
    /// Chooses the link and numbers the message. Returns false if there is no route.
    [[nodiscard]] virtual bool choose_link(envelope&) = 0;
    /// Runs the send hooks and passes the message to the transport.
    virtual void put_on_link(envelope_ptr&&) = 0;
    /// Queues the message for route discovery, or drops it if discovery does not apply.
    virtual void seek_way(envelope_ptr&&) = 0;
    /// Delivers the message to its actor.
    virtual void hand_over(envelope_ptr&&) = 0;
    /// Called when the overlay's neighbours or connections change.
    virtual void neighbours_changed() = 0;
    /// Requests a notification when the node goes down.
    virtual void watch(node_id) = 0;
    /// Whether a monitor or link exists between this node and that one.
    [[nodiscard]] virtual bool is_watched_by_actors(node_id) const = 0;

    /// Sends a runtime message, on the default channel unless `settings` names another.
    template <described T>
    void send_plain(actor_id from, actor_id to, const T& message, const send_options& settings = {},
                    std::uint64_t correlation = 0) {
        send(from, to, encoded(message, correlation), settings);
    }
    template <described T>
    [[nodiscard]] envelope_ptr encoded(const T& message, std::uint64_t correlation = 0) const {
        (void)registered_type<T>::done;
        envelope_ptr fresh = outside.envelopes->make();
        fresh->type = &message_type_of<T>;
        encode(fresh->payload, message);
        fresh->correlation = correlation;
        return fresh;
    }
    /// Starts a timer for the actor on the given clock.
    timer_id start_timer(clock_port&, actor_id, duration, envelope_ptr);
    /// Reserves `count` ids for calls, requests or monitors and returns the first.
    [[nodiscard]] std::uint64_t next_correlation(std::uint64_t count = 1) {
        return address_prefix + std::exchange(last_correlation_, last_correlation_ + count) + 1;
    }

    [[nodiscard]] overlay_moves& overlay_changes() {
        if (!moves) moves = std::make_unique<overlay_moves>();
        return *moves;
    }
    event_id record(event_kind, const envelope*, actor_id, event_id cause,
                    std::string_view text = {}) const;
    void drop(const envelope&, std::string_view reason) const;
    /// Records a message as lost in a crash, even while stopping.
    void lose(const envelope&) const;

    // Fields that every message needs come first, for cache locality.
    event_id current_event;  ///< the cause of events recorded now
    bool stopping = false;   ///< nothing has an effect any more
    const node_id id;
    const std::uint64_t address_prefix;  ///< of its actors; see actor_id::local
    const ports outside;
    clock_port* clock;  ///< the actors' clock; the runtime uses outside.clock
    std::unique_ptr<partita::overlay> overlay;  ///< changes by switch_overlay only
    /// Null until something needs it: few nodes ever change their overlay.
    std::unique_ptr<overlay_moves> moves;
    const channel_table& channels;  ///< kept alive by the options, unless it has none
    const node_options options;
    std::uint64_t life;  ///< the current incarnation; initially options.incarnation

   protected:
    ~node_core() = default;

   private:
    std::uint64_t last_correlation_ = 0;
};

}  // namespace partita::detail
