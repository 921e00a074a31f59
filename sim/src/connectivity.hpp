#pragma once

#include <map>

#include <partita/sim/world.hpp>

#include "connections.hpp"

namespace partita {

/// Opens and closes the connections of a world, and notifies nodes when a peer comes up, crashes or
/// stays silent. Integers are indexes of hosts.
class world::connectivity final : public connection_port {
   public:
    explicit connectivity(world& owner) : world_(owner) {}

    void watch(node_id watcher, node_id target) override;
    void connect(node_id self, const peer_spec&) override;
    void disconnect(node_id self, node_id peer) override;
    void release(node_id self, node_id peer) override;
    void introduce(node_id, const peer_spec&) override {}

    [[nodiscard]] const detail::connection_table& table() const { return table_; }
    void started(std::uint32_t self);
    void crashed(std::uint32_t self);
    void links_changed();
    void reconnect(std::uint32_t from, std::uint32_t to);
    void notify_peer_down(node_id watcher, node_id peer, bool silent = false);
    void peer_up_at(host&, node_id peer_id);

   private:
    void open(std::uint32_t from, std::uint32_t to);
    [[nodiscard]] bool hears(std::uint32_t listener, std::uint32_t speaker) const;
    [[nodiscard]] bool hear_each_other(std::uint32_t one, std::uint32_t other) const {
        return hears(one, other) && hears(other, one);
    }
    void track_silence(std::uint32_t listener, std::uint32_t speaker);
    void time_out(std::uint32_t listener, std::uint32_t speaker, std::uint64_t silence_id);
    void notify(std::uint32_t watcher, detail::pending_kind, node_id peer, duration delay);
    [[nodiscard]] duration detection_time() const;

    world& world_;
    const world_options& options_ = world_.options_;
    std::vector<host>& hosts_ = world_.hosts_;
    detail::connection_table table_;
    /// The id of the current silence, by (listener, speaker).
    std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint64_t> silences_;
    std::uint64_t silence_count_ = 0;
};

}  // namespace partita
