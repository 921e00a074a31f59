#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/node_events.hpp>
#include <partita/runtime/overlay.hpp>

#include "actor_ties.hpp"

namespace partita::detail {

class live_node;

/// Connected peers, their channels, and callbacks. A callback may add or cancel callbacks; new ones
/// first run on the next event.
class peer_table {
   public:
    /// No callbacks run while `stopping` is true.
    explicit peer_table(const bool& stopping = never_stopping) : stopping_(stopping) {}

    void add(node_id, std::uint64_t incarnation);
    /// The incarnation of a connected peer.
    [[nodiscard]] std::optional<std::uint64_t> incarnation_of(node_id) const;
    /// Returns false if the peer was not up.
    bool remove(node_id);
    /// Returns false if the channel was up already, or the peer is not up.
    bool add_channel(node_id, std::uint64_t channel);
    bool remove_channel(node_id, std::uint64_t channel);
    [[nodiscard]] std::vector<std::uint64_t> channels_of(node_id) const;
    [[nodiscard]] bool contains(node_id id) const { return up_.contains(id); }
    [[nodiscard]] std::vector<std::pair<node_id, std::uint64_t>> incarnations() const;
    /// The connected peers, sorted.
    [[nodiscard]] std::vector<node_id> ids() const;

    event_handle on_up(up_callback, const event_filter&);
    event_handle on_down(down_callback, const event_filter&);
    bool cancel(event_handle handle) { return callbacks_.erase(handle.value) != 0; }
    void notify_up(node_id, std::optional<std::uint64_t> channel);
    void notify_down(node_id, std::optional<std::uint64_t> channel, std::string_view reason);

   private:
    struct entry {
        std::uint64_t incarnation = 0;
        std::vector<std::uint64_t> channels;
    };
    struct callback {
        event_filter filter;
        up_callback up;
        down_callback down;
        [[nodiscard]] bool matches(node_id, std::optional<std::uint64_t> channel) const;
    };
    template <typename Call>
    void for_each_callback(const Call&);

    static constexpr bool never_stopping = false;
    const bool& stopping_;
    boost::container::flat_map<node_id, entry> up_;
    boost::container::flat_map<std::uint64_t, std::shared_ptr<const callback>> callbacks_;
    std::uint64_t last_handle_ = 0;
};

/// A node's state for overlay switches.
struct overlay_switches {
    std::string last_target;          ///< see overlay_state
    std::vector<overlay_row> custom;  ///< see know_overlays
    std::set<node_id> retired_peers;  ///< connected only by a retired overlay
    bool in_progress = false;
};

/// Tracks a node's peers and reports changes to callbacks, to actors that called monitor_nodes, and
/// to the overlay.
class node_peers {
   public:
    explicit node_peers(live_node& home);

    void up(const peer_spec&, std::uint64_t incarnation);
    void down(node_id, std::string_view reason);
    void contact_known(const std::string& address, node_id);
    void join(const peer_spec& contact);
    void leave(node_id);
    /// Executes `connect`, `disconnect` and `release`.
    void change_connections(const overlay_actions&);
    /// Sends `joined` and `left` to the watchers.
    void report_members(const overlay_actions&);

    void watch(actor_id watcher);
    void unwatch(actor_id watcher) { watchers_.extract({membership_address(), watcher}); }
    /// With preset membership, the first request for node events opens the connections.
    void connect_to_preset_members();

    /// Allocated on first use, because few nodes ever switch.
    [[nodiscard]] overlay_switches& ensure_switches() {
        if (!switches) switches = std::make_unique<overlay_switches>();
        return *switches;
    }
    /// Whether an overlay switch may close the connection while the peer is healthy.
    [[nodiscard]] bool may_part(node_id peer) const {
        return switches && (switches->in_progress || switches->retired_peers.contains(peer));
    }

    peer_table table;
    std::unique_ptr<overlay_switches> switches;

   private:
    /// The membership actor, which exists only for dynamic overlays.
    [[nodiscard]] actor_id membership_address() const;
    template <described Event>
    void notify_membership(const Event&);
    template <described Event>
    void notify_watchers(const Event&);
    /// Like down, but does not notify the overlay. Returns false if the peer was not up.
    bool remove(node_id, std::string_view reason);
    void apply_to_preset(const overlay_event&);

    live_node& home_;
    actor_ties watchers_;  // `own` is membership_address()
    bool preset_connected_ = false;
};

}  // namespace partita::detail
