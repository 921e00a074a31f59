#include "node_thread.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <functional>
#include <utility>

#include <partita/runtime/interposition.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include "peer_link.hpp"

namespace partita::detail {
namespace {

/// Local messages delivered between socket polls.
constexpr std::size_t local_batch_max = 256;
/// Due timers fired between socket polls.
constexpr std::size_t timer_batch_max = 100'000;
/// One poll in this many checks all sockets; the others check only the last active one.
constexpr unsigned polls_per_round = 16;
constexpr std::chrono::seconds loss_log_interval{1};

/// Returns the header size of a reliable message. Causal messages need more.
std::size_t frame_front_bytes() {
    payload stamp;
    encode(stamp, delivery_stamp{});
    return message_header_bytes + stamp.size();
}

/// Monotonic time since 1970, anchored to the system clock at first use. Stored or sent times are
/// thus meaningful on other machines and after a reboot.
duration since_1970() {
    const auto steady = [] { return std::chrono::steady_clock::now().time_since_epoch(); };
    static const auto boot = std::chrono::system_clock::now().time_since_epoch() - steady();
    return std::chrono::duration_cast<duration>(boot + steady());
}

/// Whether a window or earlier messages of its receiver bound the number of such messages.
bool is_bounded_by_sender(const envelope& message) {
    return message.is_paced || message.is_reply || message.delivery || message.type == nullptr ||
           message.type->hash == message_type_of<undelivered>.hash;
}

/// The overlay of every thread but the first: a view of the routes that the first one published.
class published_overlay final : public overlay {
   public:
    explicit published_overlay(const std::shared_ptr<const node_group::route_table>& routes)
        : routes_(routes) {}
    [[nodiscard]] const std::vector<node_id>& members() const override { return routes_->members; }
    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override {
        const auto it = routes_->next_hops.find(destination);
        if (it == routes_->next_hops.end()) return std::nullopt;
        return it->second;
    }
    [[nodiscard]] std::vector<node_id> neighbours() const override { return members(); }
    [[nodiscard]] overlay_actions handle(const overlay_event&) override { return {}; }
    [[nodiscard]] bool knows_all() const override { return routes_->knows_all; }
    [[nodiscard]] std::size_t relays_most() const override { return routes_->relays_most; }
    /// The first thread's membership actor handles joins and leaves for all threads.
    [[nodiscard]] bool dynamic() const override { return true; }

   private:
    const std::shared_ptr<const node_group::route_table>& routes_;
};

}  // namespace

node_thread::node_thread(node_group& group, std::uint32_t number)
    : group_(group),
      number_(number),
      io_(1),
      environment_{.io = io_,
                   .envelopes = envelopes_,
                   .options = group.options,
                   .tls = group.tls,
                   .gate = &group,
                   .log = [&group](const std::string& line) { group.log(line); }},
      wake_up_(io_) {}

time_point node_thread::clock() const {
    return has_custom_clock() ? group_.options.clock() : time_point(since_1970());
}

// ---- the loop ----------------------------------------------------------------------------------

void node_thread::run(const std::function<void(node&)>& start) {
    id_ = std::this_thread::get_id();
    node_options options;
    options.incarnation = group_.incarnation();
    options.outlived_by = [this](std::uint64_t incarnation) { group_.outlived_by(incarnation); };
    if (!has_custom_clock()) options.log = [this](const std::string& line) { group_.log(line); };
    options.on_loss = std::bind_front(&node_group::count_loss, &group_);
    options.delivery = group_.options.delivery;
    options.delivery.incarnation_assumed = 0;  // the transport reports incarnations
    options.delivery.message_bytes_max = static_cast<std::uint32_t>(
        std::min<std::size_t>(options.delivery.message_bytes_max,
                              group_.options.limits.frame_bytes_max - frame_front_bytes()));
    options.limits = group_.options.queues.within(group_.options.limits.queue_bytes_max);
    options.channels = group_.channels;
    options.thread = number_;
    ports outside{.clock = this,
                  .transport = this,
                  .connections = &outbound_,
                  .random = this,
                  .storage = group_.storage.get(),
                  .tasks = this,
                  .events = group_.options.events,
                  .envelopes = &envelopes_};
    if (group_.options.replace_ports) group_.options.replace_ports(group_.self, options, outside);
    if (has_custom_clock()) now_ = clock();
    node_ = running_node::make(group_.self.id, options, outside, make_thread_overlay(), stacks_);
    if (is_first()) {
        if (group_.self.role.empty()) group_.self.role = node_->overlay().self().role;
        node_->start_membership();
    }
    if (start) start(*node_);
    const auto work = boost::asio::make_work_guard(io_);
    while (!stopping_) turn();
    inbound_.abandon_all();
    outbound_.close_all();
    report_lost();  // a stopped node would not count them
    if (const std::uint64_t count = node_->messages_pending(); count != 0)
        group_.count_loss("node stopped", "unsent or unacknowledged", count);
    node_->stop();
    while (environment_.lingering != 0) io_.run_one();
    node_.reset();
}

std::unique_ptr<partita::overlay> node_thread::make_thread_overlay() {
    if (!is_first()) {
        routes_ = group_.routes();
        return std::make_unique<published_overlay>(routes_);
    }
    if (group_.options.overlay_with)
        return group_.options.overlay_with(group_.self, group_.incarnation());
    return std::make_unique<preset_overlay>(group_.self.id, std::vector<node_id>{});
}

void node_thread::stop() {
    stopping_ = true;
    boost::asio::post(io_, [] {});
}

void node_thread::turn() {
    outbound_.free_closed();
    if (!lost_.empty()) report_lost();
    const bool more = run_local();
    if (routes_changed_) publish_routes();
    const bool had_input = run_inbox();
    run_timers();
    if (routes_changed_) publish_routes();
    flush_all();
    // Items that this thread queues for itself, from a timer or a flush, do not wake it.
    if (more || had_input || !local_.empty() || !lost_.empty() || !to_flush_.empty() ||
        inbox_filled_.load(std::memory_order_acquire)) {
        io_.poll_one();
    } else {
        wait();
    }
}

/// Waits for an event, busy-polling first if one is likely soon. This avoids sleeping and waking,
/// which dominate a short round trip.
void node_thread::wait() {
    const duration spin = group_.options.busy_poll;
    if (spin <= duration{0}) {
        arm_wake_up();
        io_.run_one();
        return;
    }
    const time_point start = clock();
    if (last_wait_short_ && poll_until(start + spin)) return;
    arm_wake_up();
    io_.run_one();
    // Allow for the wake-up time of a peer that also sleeps.
    last_wait_short_ = clock() - start < 2 * spin;
}

/// Returns false if no event occurred.
bool node_thread::poll_until(time_point deadline) {
    if (!timers_.empty()) deadline = std::min(deadline, timers_.front().deadline);
    do {
        if (poll()) return true;
    } while (clock() < deadline);
    return !timers_.empty() && timers_.front().deadline <= deadline;
}

bool node_thread::poll() {
    if (inbox_filled_.load(std::memory_order_acquire)) return true;
    if (++polled_ % polls_per_round != 0 && last_active_ != nullptr) return last_active_->poll();
    if (io_.poll_one() != 0) return true;
    std::this_thread::yield();  // the sender may need this processor
    return false;
}

bool node_thread::run_local() {
    std::size_t count = 0;
    while (!local_.empty() && count < local_batch_max) {
        local_batch_.swap(local_);
        count += local_batch_.size();
        for (envelope_ptr& each : local_batch_) node_->deliver_local(std::move(each));
        local_batch_.clear();
    }
    routes_changed_ = routes_changed_ || count != 0;  // the membership actor may have run
    return count != 0;
}

void node_thread::flush_all() {
    // Connections added during the flush wait for the next turn.
    flush_batch_.swap(to_flush_);
    for (const std::shared_ptr<connection>& each : flush_batch_) each->flush();
    flush_batch_.clear();
}

/// Messages, connections and application requests can change membership. Each sets routes_changed_,
/// usually without an actual change.
void node_thread::publish_routes() {
    routes_changed_ = false;
    if (!is_first() || group_.options.threads == 1) return;
    auto routes = std::make_shared<node_group::route_table>();
    routes->members = node_->members();
    routes->knows_all = node_->overlay().knows_all();
    routes->relays_most = node_->overlay().relays_most();
    for (const node_id each : routes->members) {
        if (const auto hop = node_->overlay().next_hop(each)) routes->next_hops[each] = *hop;
    }
    if (*group_.routes() != *routes) group_.publish(routes);
}

// ---- work from other threads -------------------------------------------------------------------

void node_thread::put(work_item item) {
    {
        const std::lock_guard guard(inbox_mutex_);
        inbox_.push_back(std::move(item));
    }
    if (inbox_filled_.exchange(true, std::memory_order_acq_rel)) return;
    if (std::this_thread::get_id() != id_.load()) boost::asio::post(io_, [] {});
}

void node_thread::pass_to(node_thread& home, work_item::kind kind, envelope_ptr message) {
    std::atomic<std::uint64_t>& queued = home.inbox_weight(kind);
    const std::uint64_t before = queued.load(std::memory_order_relaxed);
    const std::uint64_t weight = weight_of(*message);
    if (before != 0 && before + weight > group_.options.limits.queue_bytes_max &&
        !is_bounded_by_sender(*message))
        return lose(*message, "queue between threads full");
    queued.fetch_add(weight, std::memory_order_relaxed);
    home.put({kind, detached(std::move(message))});
}

void node_thread::post_action(std::function<void(running_node&)> action) {
    put({work_item::kind::action, nullptr, std::move(action)});
}

bool node_thread::run_inbox() {
    if (!inbox_filled_.load(std::memory_order_relaxed)) return false;
    inbox_filled_.exchange(false, std::memory_order_acq_rel);
    {
        const std::lock_guard guard(inbox_mutex_);
        inbox_batch_.swap(inbox_);
    }
    for (work_item& each : inbox_batch_) {
        const std::uint64_t weight = each.message ? weight_of(*each.message) : 0;
        switch (each.what) {
            case work_item::kind::message:
                node_->deliver_local(std::move(each.message));
                break;
            case work_item::kind::delivery:
                node_->deliver(std::move(each.message));
                break;
            case work_item::kind::send: {
                const auto lane = lane_for(each.message->channel, each.message->partition_key);
                send_now(std::move(each.message), lane);
                break;
            }
            case work_item::kind::action:
                routes_changed_ = true;
                if (has_custom_clock()) run_timers();
                each.action(*node_);
                break;
        }
        inbox_weight(each.what).fetch_sub(weight, std::memory_order_relaxed);
    }
    inbox_batch_.clear();
    return true;
}

// ---- clock and timers --------------------------------------------------------------------------

timer_id node_thread::start_timer(duration delay, envelope_ptr message) {
    return timer_id{set_timer(later(now(), delay), std::move(message))};
}

std::uint64_t node_thread::set_timer(time_point deadline, envelope_ptr message) {
    const std::uint64_t id = ++last_timer_;
    message->timer = timer_id{id};
    timers_.push_back({deadline, id});
    std::push_heap(timers_.begin(), timers_.end());
    timer_envelopes_.emplace(id, std::move(message));
    return id;
}

void node_thread::cancel_timer(timer_id timer) {
    timer_envelopes_.erase(timer.value);
    // Cancelled timers stay in the heap until they are due or too numerous.
    if (timers_.size() < 64 || timers_.size() < timer_envelopes_.size() * 4) return;
    std::erase_if(timers_,
                  [&](const pending_timer& each) { return !timer_envelopes_.contains(each.id); });
    std::make_heap(timers_.begin(), timers_.end());
}

std::size_t node_thread::delayed_pending() const {
    return static_cast<std::size_t>(std::ranges::count_if(timers_, [&](const pending_timer& each) {
        const auto it = timer_envelopes_.find(each.id);
        return it != timer_envelopes_.end() && !it->second->is_timer &&
               it->second->source.node != it->second->destination.node;
    }));
}

void node_thread::run_timers() {
    if (timers_.empty() && !has_custom_clock()) return;
    now_ = clock();
    for (std::size_t left = timer_batch_max; left > 0; --left) {
        if (timers_.empty() || timers_.front().deadline > now_) break;
        const std::uint64_t id = timers_.front().id;
        std::pop_heap(timers_.begin(), timers_.end());
        timers_.pop_back();
        const auto it = timer_envelopes_.find(id);
        if (it == timer_envelopes_.end()) continue;
        envelope_ptr message = std::move(it->second);
        timer_envelopes_.erase(it);
        // A message that a send hook held back, or a timer.
        if (!message->is_timer && message->link_from == group_.self.id &&
            message->link_to != node_id{}) {
            send_held(std::move(message));
        } else {
            const bool was_held = message->source.node != message->destination.node;
            if (has_custom_clock())
                record_arrival(message->destination, nullptr, was_held ? "held" : "");
            node_->deliver_timer(std::move(message));
        }
        // Reread the clock: the process may have been stopped or busy for a long time.
        if (has_custom_clock()) now_ = clock();
    }
}

void node_thread::arm_wake_up() {
    const time_point next = timers_.empty() ? time_point::max() : timers_.front().deadline;
    const time_point time = clock();
    if (next == wake_up_at_ && next > time) return;
    wake_up_at_ = next;
    if (next == time_point::max()) return;
    wake_up_.expires_after(std::max(next - time, duration{0}));
    wake_up_.async_wait([](const boost::system::error_code&) {});
}

// ---- sending -----------------------------------------------------------------------------------

std::uint32_t node_thread::thread_of_lane(const channel& route, std::uint32_t lane) const {
    const std::size_t threads = group_.options.threads;
    return threads == 1 ? 0 : static_cast<std::uint32_t>((route.hash % 61 + lane) % threads);
}

std::uint32_t node_thread::lane_for(const channel& route, std::uint64_t partition_key) const {
    if (group_.channels->plain()) return 0;
    return lane_of(partition_key, group_.channels->of(route).parallelism);
}

void node_thread::send(envelope_ptr message, const passage_options& passage) {
    if (!held_back(message, passage)) send_on_its_thread(std::move(message));
}

void node_thread::send_on_its_thread(envelope_ptr message) {
    const std::uint32_t lane = lane_for(message->channel, message->partition_key);
    const std::uint32_t thread = thread_of_lane(message->channel, lane);
    if (thread == number_) return send_now(std::move(message), lane);
    pass_to(*group_.threads[thread], work_item::kind::send, std::move(message));
}

lane_key node_thread::lane_of_message(const envelope& message) const {
    return {message.link_to, message.channel.hash,
            lane_for(message.channel, message.partition_key)};
}

/// Holds the message if an interposer delayed it or an earlier one on its lane.
bool node_thread::held_back(envelope_ptr& message, const passage_options& passage) {
    const bool delayed = passage.delay > duration{0};
    if (!delayed && (held_.empty() || passage.overtakable)) return false;
    time_point deadline = later(now(), passage.delay);
    if (passage.overtakable) {
        set_timer(deadline, std::move(message));
        return true;
    }
    const lane_key lane = lane_of_message(*message);
    const auto it = held_.find(lane);
    if (it == held_.end() && !delayed) return false;
    // Earlier messages may be due but still unsent.
    if (it != held_.end()) deadline = std::max(deadline, it->second.until);
    held_[lane] = {deadline, set_timer(deadline, std::move(message))};
    return true;
}

/// Sends a held message. The last one unblocks its lane.
void node_thread::send_held(envelope_ptr message) {
    const auto it = held_.find(lane_of_message(*message));
    if (it != held_.end() && it->second.last == message->timer.value) held_.erase(it);
    send_on_its_thread(std::move(message));
}

void node_thread::send_now(envelope_ptr message, std::uint32_t lane) {
    peer_link* const link = outbound_.link_for(*message);
    if (link == nullptr) return lose(*message, "not connected");
    counters.messages_sent.add(1);
    link->send(std::move(message), lane);
}

queue_fill node_thread::fill_of(node_id peer, const channel& route,
                                std::uint64_t partition_key) const {
    const std::uint32_t lane = lane_for(route, partition_key);
    if (const node_thread& home = home_of_lane(route, lane); &home != this) {
        // Any of the messages on their way to that thread may be for this lane.
        return {home.outgoing_weight_.load(std::memory_order_relaxed) +
                    home.gauges_.weight_in({peer, route.hash, lane}),
                group_.options.limits.queue_bytes_max};
    }
    const peer_link* const link = outbound_.link_to(peer);
    return link == nullptr ? queue_fill{} : link->fill_of(route, lane);
}

void node_thread::lose(const envelope& message, std::string_view reason) {
    group_.counters.messages_shed.fetch_add(1, std::memory_order_relaxed);
    node_->lose(message, reason);
}

void node_thread::report_lost() {
    for (const auto& [message, reason] : std::exchange(lost_, {})) lose(*message, reason);
}

void node_thread::drop_obsolete(const envelope& message) {
    group_.counters.messages_shed.fetch_add(1, std::memory_order_relaxed);
    if (group_.options.events == nullptr) return;
    group_.options.events->record({event_kind::drop, now(), group_.self.id, message.destination,
                                   &message, message.cause, queue_gate::obsolete});
}

void node_thread::plan_loss_log() {
    boost::asio::post(io_, [this] {
        loss_timer_.expires_at(next_loss_log_);
        loss_timer_.async_wait([this](const boost::system::error_code& error) {
            if (error) return;
            next_loss_log_ = std::chrono::steady_clock::now() + loss_log_interval;
            group_.log_losses();
        });
    });
}

std::uint64_t node_thread::next_ordinal(const envelope& message) {
    // Ordinals are needed only to identify messages in schedules and recordings.
    if (group_.options.events == nullptr && node_->hooks().empty()) return 0;
    if (group_.options.next_ordinal) return group_.options.next_ordinal(message);
    return ++ordinals_[{message.source.node, message.destination.node, message.channel.hash,
                        message.type->hash}];
}

// ---- receiving ---------------------------------------------------------------------------------

void node_thread::hear(const peer_change& change) {
    if (has_custom_clock()) {
        envelope message;
        message.type = &message_type_of<peer_change>;
        encode(message.payload, change);
        arrived(message);
    }
    node_->hear(change);
    // With a partial view, a closed connection means little, and only the first thread can find out
    // more.
    if (!is_first() || !node_->overlay().knows_all()) return;
    for (const auto& each : group_.threads) {
        if (each.get() != this)
            each->post_action([change](running_node& local) { local.hear(change); });
    }
}

void node_thread::arrived(const envelope& message) {
    run_timers();
    record_arrival(message.destination, &message);
}

void node_thread::record_arrival(actor_id destination, const envelope* message,
                                 std::string_view text) {
    if (group_.options.events == nullptr) return;
    group_.options.events->record(
        {event_kind::arrive, now_, group_.self.id, destination, message, {}, text});
}

node_thread& node_thread::home_of(actor_id actor) {
    if (group_.options.threads == 1) return *this;
    const std::uint32_t thread =
        actor.is_named() ? group_.thread_of(actor.local).value_or(0) : actor.thread();
    return *group_.threads[thread < group_.threads.size() ? thread : 0];
}

void node_thread::receive(connection& source, envelope_ptr message) {
    if (message->relays == 0 && message->source.node != source.peer_id) {
        return source.close("a message from another node that was not relayed",
                            connection::ending::malformed);
    }
    const std::uint64_t incarnation = latest_claimed(*message);
    if (incarnation > group_.incarnation() && incarnation > incarnation_limit())
        return lose(*message, "of an impossible incarnation");
    counters.messages_received.add(1);
    if (last_active_.get() != &source) last_active_ = source.shared_from_this();
    if (message->channel == membership_channel) routes_changed_ = true;
    // The state of reliable delivery and of broadcast trees is on the first thread.
    node_thread& home = message->delivery ? group_.first_thread() : home_of(message->destination);
    if (has_custom_clock()) arrived(*message);
    if (&home == this) return node_->deliver(std::move(message));
    pass_to(home, work_item::kind::delivery, std::move(message));
}

// ---- randomness, tasks -------------------------------------------------------------------------

std::uint64_t node_thread::seed_of(std::string_view stream) {
    return mix_bits(group_.seed ^ mix_bits(name_hash(stream)));
}

void node_thread::post(envelope_ptr message) {
    node_thread& home = home_of(message->destination);
    if (&home != this) return pass_to(home, work_item::kind::message, std::move(message));
    // Order it with the timers, as in simulation.
    if (has_custom_clock()) return (void)start_timer(duration{0}, std::move(message));
    local_.push_back(std::move(message));
}

void node_thread::offload(blocking_work work, clock_port&) {
    ++work_pending_;
    group_.work.submit(std::move(work), [this, number = ++last_work_](envelope_ptr done) {
        post_action([this, number, result = std::make_shared<envelope_ptr>(std::move(done))](
                        running_node& local) {
            --work_pending_;
            if (has_custom_clock()) {
                envelope numbered = **result;
                numbered.ordinal = number;
                record_arrival(numbered.destination, &numbered, "offloaded");
            }
            local.deliver_timer(std::move(*result));
        });
    });
}

void node_thread::name_changed(std::uint64_t digest, bool taken) {
    if (group_.options.threads != 1) group_.name_changed(digest, number_, taken);
}

}  // namespace partita::detail
