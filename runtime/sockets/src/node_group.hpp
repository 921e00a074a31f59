#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <partita/runtime/running_node.hpp>
#include <partita/runtime/socket_node.hpp>

#include "connection.hpp"
#include "log_gate.hpp"
#include "traffic.hpp"
#include "unauthenticated.hpp"
#include "work_pool.hpp"

namespace partita::detail {

class node_thread;

inline peer_change peer_down(node_id peer, std::string reason) {
    return {
        .what = peer_change::kind::down, .peer = {peer, {}, {}, {}}, .reason = std::move(reason)};
}

/// State shared by the threads of one node. Mutable state is locked or atomic; none of it is on the
/// message path of a single-threaded node.
class node_group final : public gatekeeper {
   public:
    node_group(const socket_node_options&, std::optional<tls_context>);

    const socket_node_options options;
    std::shared_ptr<const channel_table> channels;
    std::optional<tls_context> tls;
    peer_spec self;
    std::uint64_t seed = 0;
    std::unique_ptr<storage_port> storage;  // safe to use on all threads
    std::vector<std::unique_ptr<node_thread>> threads;
    work_pool work{options.work_threads};  // ends before the threads, to which it posts

    /// The thread that runs the overlay and decides which links exist.
    [[nodiscard]] node_thread& first_thread() const { return *threads.front(); }
    [[nodiscard]] node_identity identity() const {
        return {self.name, incarnation_, self.address, self.role};
    }
    void log(const std::string& line) const;

    // ---- lost messages ----
    /// See node_options::on_loss. The first thread logs them.
    void count_loss(std::string_view reason, const std::string& subject, std::uint64_t count);
    /// Logs the losses since the previous call.
    void log_losses();
    [[nodiscard]] std::map<std::string, std::uint64_t> losses() const { return losses_.totals(); }

    // ---- incarnations ----
    [[nodiscard]] std::uint64_t incarnation() const { return incarnation_; }
    /// Call before starting threads.
    [[nodiscard]] result<void> store_incarnation_in(const std::string& directory);
    [[nodiscard]] std::optional<refusal> admit(const node_identity&, const lane_identity&,
                                               bool accepted) override;
    void outlived_by(std::uint64_t incarnation) override;

    // ---- names ----
    void name_changed(std::uint64_t digest, std::uint32_t thread, bool taken);
    [[nodiscard]] std::optional<std::uint32_t> thread_of(std::uint64_t digest) const;

    // ---- routes, for threads other than the first ----
    struct route_table {
        std::vector<node_id> members;
        std::map<node_id, node_id> next_hops;
        bool knows_all = true;
        std::size_t relays_most = 0;
        bool operator==(const route_table&) const = default;
    };
    /// Called by the first thread; the others see the routes from their next event.
    void publish(const std::shared_ptr<const route_table>&);
    [[nodiscard]] std::shared_ptr<const route_table> routes() const;

    // ---- which peers can be reached ----
    /// Both notify the first thread's node of any resulting change.
    /// Connections to earlier incarnations are ignored.
    void lane_opened(const peer_spec&, std::uint64_t incarnation, std::uint64_t channel);
    void lane_lost(node_id peer, std::uint64_t incarnation, std::uint64_t channel,
                   const std::string& reason);
    /// All attempts to reach this incarnation of the peer have failed.
    void unreachable(node_id peer, std::uint64_t incarnation, const std::string& reason);
    /// The peer is requested again: report it again if it is still unreachable.
    void requested_again(node_id peer);
    /// The peer's address is unknown.
    void not_found(node_id peer);
    /// Records the peer's incarnation and marks it up. The caller notifies the node. Returns
    /// whether it was up before.
    [[nodiscard]] bool mark_up(const peer_spec&, std::uint64_t incarnation);
    /// Returns 0 if not yet known.
    [[nodiscard]] std::uint64_t incarnation_of(node_id peer) const;
    void forget(node_id peer);
    /// Returns why the peer is unreachable; empty if reachable or not yet known.
    [[nodiscard]] std::string down_reason(node_id peer) const;

    // ---- accepted connections ----
    /// Returns the new connection's number. May evict others, which are closed asynchronously.
    [[nodiscard]] std::uint64_t on_accepted(const std::string& address, std::uint32_t thread);
    void on_greeted(std::uint64_t number);
    void on_authenticated(std::uint64_t number);
    void on_closed(std::uint64_t number, bool was_authenticated);

    // ---- connections with peers ----
    /// Counts a connection whose handshake is done, until remove_connection().
    void add_connection(const connection&);
    /// Returns true if it was the last one with its peer.
    [[nodiscard]] bool remove_connection(const connection&);
    [[nodiscard]] bool has_connection(node_id peer) const;
    /// Whether a connection dialled by the peer is open.
    [[nodiscard]] bool is_dialled_by(node_id peer) const;
    /// See peer_lane.
    [[nodiscard]] std::uint64_t next_turn() { return ++last_turn_; }

    struct {
        std::atomic<std::uint64_t> connections{0}, accepted{0}, refused{0}, malformed{0},
            messages_shed{0};
    } counters;

   private:
    struct peer_state {
        std::map<std::uint64_t, std::uint32_t> open_lanes;  // by channel; no entry is 0
        std::uint64_t incarnation = 0;
        bool is_up = false;  // as reported to the node
        peer_spec spec;      // while it is up
        std::string down_reason;
    };
    struct connection_count {
        std::size_t all = 0;
        std::size_t accepted = 0;
    };
    void write_log(const std::string& line) const;
    /// Returns the event that reports the peer as up, if it is.
    [[nodiscard]] std::optional<peer_change> up_event(node_id peer) const;
    void notify_node(const peer_change&) const;
    [[nodiscard]] bool has_all_lanes(const peer_state&, std::uint64_t channel) const;

    // These require that mutex_ is held.
    /// Returns the state of this incarnation, or null if a later one is connected.
    peer_state* state_of(node_id peer, std::uint64_t incarnation);
    void evict(std::optional<std::uint64_t> number);

    mutable std::mutex mutex_;
    own_incarnation own_incarnation_;
    std::atomic<std::uint64_t> incarnation_;  // its number
    incarnation_table incarnations_;          // of the peers
    std::map<std::uint64_t, std::uint32_t> names_;
    std::shared_ptr<const route_table> routes_ = std::make_shared<const route_table>();
    std::map<node_id, peer_state> peers_;
    std::map<node_id, connection_count> connections_;  // no entry is 0
    std::atomic<std::uint64_t> last_turn_;
    std::size_t authenticated_ = 0;
    std::uint64_t last_number_ = 0;
    pending_connections unauthenticated_;
    mutable std::mutex log_mutex_;
    mutable log_gate log_gate_;
    loss_ledger losses_;
};

}  // namespace partita::detail
