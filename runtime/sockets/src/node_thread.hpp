#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include <partita/runtime/stack_pool.hpp>

#include "connection.hpp"
#include "inbound_connections.hpp"
#include "outbound_links.hpp"

namespace partita::detail {

/// One thread of a node: its actors, connections and ports. Actors, timers and connections stay on
/// the thread that created them; messages between threads go through a queue.
class node_thread final : private clock_port,
                          private transport_port,
                          private random_port,
                          private task_port {
   public:
    node_thread(node_group&, std::uint32_t number);

    /// Runs `start` with the node object, then the loop, until stop().
    void run(const std::function<void(node&)>& start);
    void stop();

    // From any thread:
    void post_action(std::function<void(running_node&)>);
    void post_to_links(std::function<void(outbound_links&)> action) {
        post_action([this, action = std::move(action)](node&) { action(outbound_); });
    }
    /// Logs the node's losses, at most once a second.
    void plan_loss_log();
    /// Frees the work that was posted too late, which may refer to other threads. Requires: all
    /// threads have ended.
    void clear_inbox() { inbox_.clear(); }

    /// This thread's share of socket_node::counters.
    struct {
        thread_counter messages_sent, messages_received, queued_bytes;
    } counters;

    // From its connections and lanes:
    [[nodiscard]] boost::asio::io_context& io() { return io_; }
    [[nodiscard]] node_group& group() { return group_; }
    [[nodiscard]] const connection_environment& environment() const { return environment_; }
    [[nodiscard]] std::uint32_t number() const { return number_; }
    [[nodiscard]] std::uint32_t thread_of_lane(const channel&, std::uint32_t lane) const;
    [[nodiscard]] node_thread& home_of_lane(const channel& route, std::uint32_t lane) const {
        return *group_.threads[thread_of_lane(route, lane)];
    }
    [[nodiscard]] lane_gauges& gauges() { return gauges_; }
    /// The current time; now() is the time that the node sees.
    [[nodiscard]] time_point clock() const;
    [[nodiscard]] time_point now() const override { return has_custom_clock() ? now_ : clock(); }
    void flush_later(connection& target) {
        if (!std::exchange(target.notes.to_be_flushed, true))
            to_flush_.push_back(target.shared_from_this());
    }
    void flush_all();
    /// See running_node::lose, which may send a notification.
    void lose(const envelope&, std::string_view reason);
    /// The same at the next turn, for a caller that must not be entered again. `reason` is a
    /// constant.
    void lose_later(envelope_ptr message, std::string_view reason) {
        lost_.emplace_back(std::move(message), reason);
    }
    /// For a message that a newer one has replaced.
    void drop_obsolete(const envelope&);
    void hear(const peer_change&);
    /// Installs new routes from the first thread. Call only between events: an actor may be
    /// iterating over the members.
    void take_routes(std::shared_ptr<const node_group::route_table> routes) {
        routes_ = std::move(routes);
    }
    /// Passes a received message to the thread of its actor.
    void receive(connection& source, envelope_ptr);
    void stop_polling(const connection& source) {
        if (last_active_.get() == &source) last_active_.reset();
    }
    void routes_may_change() { routes_changed_ = true; }

    // On its own thread:
    [[nodiscard]] std::size_t timers_pending() const {
        return timer_envelopes_.size() + work_pending_;
    }
    [[nodiscard]] std::size_t messages_pending() const { return local_.size(); }
    [[nodiscard]] std::size_t delayed_pending() const;
    [[nodiscard]] running_node& local() { return *node_; }
    [[nodiscard]] outbound_links& outbound() { return outbound_; }
    [[nodiscard]] inbound_connections& inbound() { return inbound_; }
    [[nodiscard]] bool is_first() const { return number_ == 0; }
    /// Delivers local messages. Returns false if there were none.
    bool run_local();

   private:
    struct work_item {
        enum class kind : std::uint8_t {
            message,   // for an actor of this thread, from this node
            delivery,  // for an actor of this thread, from a peer
            send,      // over a connection of this thread
            action
        } what;
        envelope_ptr message;
        std::function<void(running_node&)> action{};
    };
    struct pending_timer {
        time_point deadline;
        std::uint64_t id = 0;
        /// For a heap with the earliest on top.
        [[nodiscard]] friend bool operator<(const pending_timer& left, const pending_timer& right) {
            return std::pair(left.deadline, left.id) > std::pair(right.deadline, right.id);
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
    [[nodiscard]] queue_fill fill_of(node_id peer, const channel&,
                                     std::uint64_t partition_key) const override;
    // random_port, task_port
    std::uint64_t seed_of(std::string_view stream) override;
    void post(envelope_ptr) override;
    void offload(blocking_work, clock_port&) override;
    void name_changed(std::uint64_t digest, bool taken) override;
    std::size_t threads() const override { return group_.options.threads; }
    void run_on(std::size_t thread, std::function<void(node&)> action) override {
        group_.threads.at(thread)->post_action(std::move(action));
    }

    void turn();
    [[nodiscard]] bool run_inbox();
    void run_timers();
    std::uint64_t set_timer(time_point, envelope_ptr);
    /// See socket_node_options::clock.
    [[nodiscard]] bool has_custom_clock() const { return group_.options.clock != nullptr; }
    /// Records external input.
    void arrived(const envelope&);
    /// `message` is null for a timer, a local message or a held message.
    void record_arrival(actor_id destination, const envelope* message, std::string_view text = {});
    void wait();
    [[nodiscard]] bool poll();
    [[nodiscard]] bool poll_until(time_point);
    void arm_wake_up();
    /// Called on any thread.
    void put(work_item);
    /// Queues the message for another thread, or loses it if that queue is full.
    void pass_to(node_thread&, work_item::kind, envelope_ptr);
    [[nodiscard]] std::atomic<std::uint64_t>& inbox_weight(work_item::kind kind) {
        return kind == work_item::kind::send ? outgoing_weight_ : incoming_weight_;
    }
    void report_lost();
    [[nodiscard]] node_thread& home_of(actor_id);
    [[nodiscard]] std::uint32_t lane_for(const channel&, std::uint64_t partition_key) const;
    [[nodiscard]] lane_key lane_of_message(const envelope&) const;
    void send_on_its_thread(envelope_ptr);
    void send_now(envelope_ptr, std::uint32_t lane);
    [[nodiscard]] bool held_back(envelope_ptr&, const passage_options&);
    void send_held(envelope_ptr);
    void publish_routes();
    [[nodiscard]] std::unique_ptr<partita::overlay> make_thread_overlay();

    node_group& group_;
    std::uint32_t number_;
    // Must outlive all holders of envelopes, including the connections in io_.
    envelope_pool envelopes_;
    stack_pool stacks_;
    boost::asio::io_context io_;
    connection_environment environment_;
    std::shared_ptr<const node_group::route_table> routes_;  // null on the first thread
    std::unique_ptr<running_node> node_;

    std::vector<envelope_ptr> local_;  // messages that stay on this thread
    std::vector<envelope_ptr> local_batch_;
    std::mutex inbox_mutex_;
    std::vector<work_item> inbox_;
    std::vector<work_item> inbox_batch_;
    std::atomic<std::uint64_t> outgoing_weight_{0};  // of the inbox's messages for lanes
    std::atomic<std::uint64_t> incoming_weight_{0};  // and for actors
    std::atomic<bool> inbox_filled_{false};
    std::atomic<bool> stopping_{false};
    std::atomic<std::thread::id> id_{};

    std::vector<pending_timer> timers_;  // a heap
    std::unordered_map<std::uint64_t, envelope_ptr> timer_envelopes_;
    std::uint64_t last_timer_ = 0;
    std::uint64_t last_work_ = 0;  // see offload()
    std::size_t work_pending_ = 0;
    time_point now_{};  // if has_custom_clock(): start of the current event
    boost::asio::steady_timer wake_up_;
    time_point wake_up_at_ = time_point::max();

    std::map<std::tuple<node_id, node_id, std::uint64_t, std::uint64_t>, std::uint64_t> ordinals_;
    std::map<lane_key, held_lane> held_;
    std::vector<std::pair<envelope_ptr, std::string_view>> lost_;
    boost::asio::steady_timer loss_timer_{io_};
    std::chrono::steady_clock::time_point next_loss_log_;
    lane_gauges gauges_;
    outbound_links outbound_{*this};
    inbound_connections inbound_{*this, group_};
    std::vector<std::shared_ptr<connection>> to_flush_;
    std::vector<std::shared_ptr<connection>> flush_batch_;
    std::shared_ptr<connection> last_active_;  // delivered the last message
    unsigned polled_ = 0;
    bool last_wait_short_ = false;
    bool routes_changed_ = true;  // routes may need publishing
};

}  // namespace partita::detail
