#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <set>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

#include <partita/runtime/stack_pool.hpp>

#include "net/connection.hpp"
#include "net/node_group.hpp"

namespace partita::detail {

class peer_link;
class shared_routes;

/// One thread of a node: its actors, connections and ports. Actors, timers and connections stay on
/// the thread that created them; messages between threads go through a queue.
class node_thread final : private clock_port,
                          private transport_port,
                          private connection_port,
                          private random_port,
                          private task_port,
                          public connection::owner {
   public:
    node_thread(node_group&, std::uint32_t number);
    ~node_thread() override;

    /// Runs `start` with the node object, then the loop, until stop().
    void run(const std::function<void(node&)>& start);
    void stop();
    [[nodiscard]] bool here() const { return std::this_thread::get_id() == id_.load(); }

    // From any thread:
    void post_action(std::function<void(running_node&)>);
    void post_message(envelope_ptr);   ///< for an actor of this thread, from this node
    void post_delivery(envelope_ptr);  ///< for an actor of this thread, from a peer
    void post_send(envelope_ptr);      ///< over a connection of this thread

    // From its connections and lanes:
    [[nodiscard]] boost::asio::io_context& io() { return io_; }
    [[nodiscard]] node_group& group() { return group_; }
    [[nodiscard]] const connection_surroundings& surroundings() const { return surroundings_; }
    [[nodiscard]] std::uint32_t number() const { return number_; }
    [[nodiscard]] std::uint32_t thread_of_lane(const channel&, std::uint32_t lane) const;
    /// The current time; now() is the time that the node sees.
    [[nodiscard]] time_point clock() const;
    [[nodiscard]] time_point now() const override { return keeps_time() ? now_ : clock(); }
    void flush_later(connection&);
    void flush_all();
    void drop(const envelope&, std::string_view reason);
    /// See socket_limits::frame_bytes_max.
    void drop_too_long(const envelope&);
    /// Returns a random retry delay between `limit` / 2 and `limit`.
    [[nodiscard]] duration spread(duration limit);
    /// Identifies a peer known only by address. Returns false if it already has a link.
    [[nodiscard]] bool learn_peer(peer_link&, const peer_spec&, std::uint64_t incarnation);
    enum class unknown : std::uint8_t { is_linked, stays_so };
    /// Associates the link with the peer's name and `incarnation` (0: any).
    void meet(const peer_spec&, std::uint64_t incarnation, unknown = unknown::is_linked);
    /// Connects back to a peer that dialled this node, while that peer stays connected.
    void answer(const peer_spec&, std::uint64_t incarnation);
    void no_longer_asked_by(node_id);
    /// Records whether a connected peer still requests the link.
    void hear_whether_asked(node_id peer, bool asks);
    void hear(const peer_change&);
    /// Installs new routes from the first thread.
    void take_routes(std::shared_ptr<const node_group::route_table>);
    /// Adopts the node's new incarnation and reconnects to announce it.
    void live_on(running_node&);

    // On its own thread:
    [[nodiscard]] std::size_t timers_pending() const { return timer_envelopes_.size(); }
    [[nodiscard]] std::size_t messages_pending() const { return local_.size(); }

    void accept(connection::socket, std::uint64_t number);
    /// Evicts an unauthenticated connection.
    void turn_out(std::uint64_t number);
    void connect(node_id self, const peer_spec&) override;
    void disconnect(node_id self, node_id peer) override;
    void release(node_id self, node_id peer) override;
    void introduce(node_id self, const peer_spec&) override;
    /// Notifies the overlay, after a delay, that a requested peer has no known address.
    void miss(node_id peer);
    /// Records the peer's address for later connections by name.
    void know(const peer_spec&);

   private:
    struct parcel {
        enum class kind : std::uint8_t { message, delivery, send, action } what;
        envelope_ptr message;
        std::function<void(running_node&)> action;
    };
    struct pending_timer {
        time_point at;
        std::uint64_t id = 0;
        /// For a heap with the earliest on top.
        [[nodiscard]] friend bool operator<(const pending_timer& left, const pending_timer& right) {
            return std::pair(left.at, left.id) > std::pair(right.at, right.id);
        }
    };

    /// Messages that a send hook held back, and which must not be overtaken.
    struct held_lane {
        time_point until;    // when the last message is due
        std::uint64_t last;  // its timer; when that fires, the lane is free
    };

    // clock_port
    timer_id start_timer(duration, envelope_ptr) override;
    void cancel_timer(timer_id) override;
    // transport_port
    void send(envelope_ptr, const passage_options&) override;
    std::uint64_t next_ordinal(const envelope&) override;
    [[nodiscard]] bool congested(node_id peer, const channel&,
                                 std::uint64_t partition_key) const override;
    // connection_port
    void watch(node_id watcher, node_id peer) override;
    // random_port, task_port
    std::uint64_t seed_of(std::string_view stream) override;
    void post(envelope_ptr) override;
    void name_changed(std::uint64_t digest, bool taken) override;
    std::size_t threads() const override { return group_.options.threads; }
    void run_on(std::size_t thread, std::function<void(node&)> action) override {
        group_.threads.at(thread)->post_action(std::move(action));
    }
    // connection::owner, of accepted connections
    void greeted(connection&) override;
    void ready(connection&) override;
    void received(connection&, envelope_ptr) override;
    void asked_for(connection&, bool) override;
    void drained(connection&) override;
    void closed(connection&, const std::string& reason, connection::ending cause) override;
    void serve(connection& guest, envelope_ptr);
    void reply(connection& guest, const envelope& answer);

    void turn();
    [[nodiscard]] bool run_local();
    [[nodiscard]] bool run_inbox();
    void run_timers();
    [[nodiscard]] std::uint64_t set_timer(time_point, envelope_ptr);
    /// See socket_node_options::clock.
    [[nodiscard]] bool keeps_time() const { return group_.options.clock != nullptr; }
    /// Records external input.
    void arrived(const envelope&);
    /// `message` is null for a timer, a local message or a held message.
    void record_arrival(actor_id destination, const envelope* message, std::string_view text = {});
    void wait();
    [[nodiscard]] bool poll();
    [[nodiscard]] bool poll_until(time_point);
    void arm_wake_up();
    void put(parcel);
    [[nodiscard]] node_thread& home_of(actor_id);
    [[nodiscard]] std::uint32_t lane_for(const channel&, std::uint64_t partition_key) const;
    [[nodiscard]] lane_key lane_of_message(const envelope&) const;
    void send_on_its_thread(envelope_ptr);
    void send_now(envelope_ptr);
    [[nodiscard]] bool held_back(envelope_ptr&, const passage_options&);
    void let_go(envelope_ptr);
    [[nodiscard]] peer_link* link_to(node_id) const;
    void make_link(const peer_spec&, bool wanted);
    void relocate(const peer_spec&);
    void seek(node_id);
    void end_former(node_id peer, std::uint64_t incarnation);
    void plan_sweep();
    void sweep();
    void part_with(node_id peer, std::string_view reason);
    void publish_routes();
    [[nodiscard]] std::unique_ptr<partita::overlay> make_own_overlay();
    /// The first thread handles connect requests and forwards them.
    [[nodiscard]] bool is_first() const { return number_ == 0; }

    node_group& group_;
    std::uint32_t number_;
    // Must outlive all holders of envelopes, including the connections in io_.
    envelope_pool envelopes_;
    stack_pool stacks_;
    boost::asio::io_context io_;
    connection_surroundings surroundings_;
    std::unique_ptr<running_node> node_;
    shared_routes* routes_ = nullptr;  // the node's overlay; null on the first thread

    std::vector<envelope_ptr> local_;  // messages that stay on this thread
    std::vector<envelope_ptr> local_now_;
    std::mutex inbox_mutex_;
    std::vector<parcel> inbox_;
    std::vector<parcel> inbox_now_;
    std::atomic<bool> inbox_filled_{false};
    std::atomic<bool> stopping_{false};
    std::atomic<std::thread::id> id_{};

    std::vector<pending_timer> timers_;  // a heap
    std::unordered_map<std::uint64_t, envelope_ptr> timer_envelopes_;
    std::uint64_t last_timer_ = 0;
    time_point now_{};  // if keeps_time(): start of the current event
    boost::asio::steady_timer wake_up_;
    time_point wake_up_at_ = time_point::max();

    std::map<std::tuple<node_id, node_id, std::uint64_t, std::uint64_t>, std::uint64_t> ordinals_;
    std::map<lane_key, held_lane> held_;
    std::vector<std::unique_ptr<peer_link>> links_;
    std::vector<std::unique_ptr<peer_link>> old_links_;
    std::map<node_id, peer_link*> links_by_id_;
    std::map<node_id, std::string> addresses_;  // of nodes that an overlay may ask for by name
    std::map<node_id, time_point> idle_links_;  // last use of links not requested here
    std::set<node_id> released_by_;             // peers that released their connection
    boost::asio::steady_timer sweeping_;
    bool is_sweeping_ = false;
    std::map<std::uint64_t, std::shared_ptr<connection>> accepted_;
    std::string last_refusal_;
    std::vector<std::shared_ptr<connection>> to_flush_;
    std::shared_ptr<connection> busiest_;  // delivered the last message
    unsigned polled_ = 0;
    bool brisk_ = false;          // the last wait was short
    bool routes_changed_ = true;  // routes may need publishing
    std::mt19937_64 spreading_;
};

}  // namespace partita::detail
