#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/node_events.hpp>

#include "node_core.hpp"

namespace partita::detail {

/// Connected peers, their channels, and callbacks. A callback may add or cancel callbacks; new ones
/// first run on the next event.
class peer_table {
   public:
    /// No callbacks run while `stopping` is true.
    explicit peer_table(const bool& stopping = runs_on) : stopping_(stopping) {}

    void add(node_id, std::uint64_t incarnation);
    /// The incarnation of a connected peer.
    [[nodiscard]] std::optional<std::uint64_t> life_of(node_id) const;
    /// False when it was not up.
    bool remove(node_id);
    /// False when it was up already, or the node is not.
    bool add_channel(node_id, std::uint64_t channel);
    bool remove_channel(node_id, std::uint64_t channel);
    [[nodiscard]] std::vector<std::uint64_t> channels_of(node_id) const;
    [[nodiscard]] bool contains(node_id id) const { return up_.contains(id); }
    [[nodiscard]] std::vector<std::pair<node_id, std::uint64_t>> lives() const;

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
        [[nodiscard]] bool wants(node_id, std::optional<std::uint64_t> channel) const;
    };
    template <typename Call>
    void each_callback(const Call&);

    static constexpr bool runs_on = false;
    const bool& stopping_;
    boost::container::flat_map<node_id, entry> up_;
    boost::container::flat_map<std::uint64_t, std::shared_ptr<const callback>> callbacks_;
    std::uint64_t last_handle_ = 0;
};

/// Tracks a node's peers and reports changes to callbacks, to actors that called monitor_nodes, and
/// to the overlay.
class node_peers {
   public:
    explicit node_peers(node_core& home) : home_(home), table_(home.stopping) {}

    [[nodiscard]] const peer_table& connected() const { return table_; }
    void up(const peer_spec&, std::uint64_t incarnation);
    void down(node_id, std::string_view reason);
    void contact_known(const std::string& address, node_id);
    /// Returns true if this was the peer's last channel.
    [[nodiscard]] bool channel_down(node_id, std::uint64_t channel);
    void channel_up(node_id, std::uint64_t channel);
    /// Like down, but does not notify the overlay, which may be the caller.
    void forget(node_id, std::string_view reason);

    void join(const peer_spec& contact);
    void leave(node_id);

    /// During an overlay switch, a closed connection does not imply a node failure.
    void set_changing(bool changing) { home_.overlay_changes().going_on = changing; }
    [[nodiscard]] bool is_changing() const { return home_.moves && home_.moves->going_on; }
    /// Marks a peer as connected only by a retired overlay.
    void part(node_id peer) { home_.overlay_changes().parted.insert(peer); }
    /// Whether the connection may close while the peer is healthy.
    [[nodiscard]] bool may_part(node_id peer) const {
        return home_.moves && (home_.moves->going_on || home_.moves->parted.contains(peer));
    }

    event_handle on_up(up_callback, const event_filter&);
    event_handle on_down(down_callback, const event_filter&);
    bool cancel(event_handle handle) { return table_.cancel(handle); }
    void watch(actor_id watcher);
    void unwatch(actor_id watcher) { std::erase(watchers_, watcher); }
    /// Sends an event such as node_up or member_joined to all watchers.
    template <described Event>
    void tell(const Event& event) {
        std::erase_if(watchers_, [&](actor_id actor) { return home_.find(actor) == nullptr; });
        const std::vector<actor_id> recipients = watchers_;
        for (const actor_id watcher : recipients) home_.send_plain(manager(), watcher, event);
    }

   private:
    /// The membership actor, which exists only for dynamic overlays.
    [[nodiscard]] actor_id manager() const;
    template <described Event>
    void notify_manager(const Event&);
    void ask_for_all();

    node_core& home_;
    peer_table table_;
    std::vector<actor_id> watchers_;  // in the order they asked
    bool asked_ = false;              // the transport was asked to keep the members connected
};

}  // namespace partita::detail
