#include "net/node_thread.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include <partita/runtime/interposition.hpp>

#include "delivery_stamp.hpp"
#include "net/peer_link.hpp"
#include "net/shared_routes.hpp"
#include "net/type_table.hpp"

namespace partita::detail {
namespace {

/// Local messages delivered between socket polls.
constexpr std::size_t local_batch = 256;
/// Due timers fired between socket polls.
constexpr std::size_t due_batch = 100'000;
/// One poll in this many checks all sockets; the others check only the last active one.
constexpr unsigned polls_a_round = 16;

/// Returns the header size of a reliable message. Causal messages need more.
std::size_t frame_front_bytes() {
    payload stamp;
    encode(stamp, delivery_stamp{});
    return message_header_bytes + stamp.size();
}

}  // namespace

node_thread::node_thread(node_group& group, std::uint32_t number)
    : group_(group),
      number_(number),
      io_(1),
      surroundings_{&io_,
                    &envelopes_,
                    group.tls ? &*group.tls : nullptr,
                    &group.options.limits,
                    &group.options.timing,
                    &group.options.passes,
                    &group},
      wake_up_(io_),
      sweeping_(io_),
      spreading_(group.incarnation() + number) {}

node_thread::~node_thread() = default;

namespace {

/// Monotonic time since 1970, anchored to the system clock at first use. Stored or sent times are
/// thus meaningful on other machines and after a reboot.
duration since_1970() {
    const auto steady = [] { return std::chrono::steady_clock::now().time_since_epoch(); };
    static const auto boot = std::chrono::system_clock::now().time_since_epoch() - steady();
    return std::chrono::duration_cast<duration>(boot + steady());
}

}  // namespace

time_point node_thread::clock() const {
    return keeps_time() ? group_.options.clock() : time_point(since_1970());
}

// ---- the loop ----------------------------------------------------------------------------------

void node_thread::run(const std::function<void(node&)>& start) {
    id_ = std::this_thread::get_id();
    node_options options;
    options.incarnation = group_.incarnation();
    options.outlived_by = [this](std::uint64_t incarnation) { group_.outlived_by(incarnation); };
    options.delivery = group_.options.delivery;
    options.delivery.incarnation_assumed = 0;  // the transport reports incarnations
    options.delivery.report_to_handlers = true;
    options.delivery.outstanding_bytes_max =
        std::min(options.delivery.outstanding_bytes_max, group_.options.limits.queue_bytes_max);
    options.delivery.message_bytes_max = static_cast<std::uint32_t>(
        std::min<std::size_t>(options.delivery.message_bytes_max,
                              group_.options.limits.frame_bytes_max - frame_front_bytes()));
    options.channels = group_.channels;
    options.thread = number_;
    ports outside;
    outside.clock = this;
    outside.transport = this;
    outside.connections = this;
    outside.random = this;
    outside.storage = group_.storage.get();
    outside.tasks = this;
    outside.events = group_.options.events;
    outside.envelopes = &envelopes_;
    if (keeps_time()) now_ = clock();
    node_ = running_node::make(group_.self.id, options, outside, make_own_overlay(), stacks_);
    if (is_first()) {
        if (group_.self.role.empty()) group_.self.role = node_->overlay().self().role;
        node_->start_membership();
    }
    if (start) start(*node_);
    const auto work = boost::asio::make_work_guard(io_);
    while (!stopping_) turn();
    for (auto& [number, each] : accepted_) each->abandon(true);
    for (const auto& link : links_) link->close();
    node_->stop();
    node_.reset();
}

std::unique_ptr<partita::overlay> node_thread::make_own_overlay() {
    if (is_first()) return overlay_of(group_);
    auto routes = std::make_unique<shared_routes>(group_.routes());
    routes_ = routes.get();
    return routes;
}

void node_thread::take_routes(std::shared_ptr<const node_group::route_table> routes) {
    routes_->take(std::move(routes));
}

void node_thread::stop() {
    stopping_ = true;
    boost::asio::post(io_, [] {});
}

void node_thread::turn() {
    old_links_.clear();
    const bool more = run_local();
    if (routes_changed_) publish_routes();
    const bool had_input = run_inbox();
    run_timers();
    if (routes_changed_) publish_routes();
    flush_all();
    // Items that this thread queues for itself, from a timer or a flush, do not wake it.
    if (more || had_input || !local_.empty() || inbox_filled_.load(std::memory_order_acquire)) {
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
    if (brisk_ && poll_until(start + spin)) return;
    arm_wake_up();
    io_.run_one();
    // Allow for the wake-up time of a peer that also sleeps.
    brisk_ = clock() - start < 2 * spin;
}

/// Returns false if no event occurred.
bool node_thread::poll_until(time_point deadline) {
    if (!timers_.empty()) deadline = std::min(deadline, timers_.front().at);
    do {
        if (poll()) return true;
    } while (clock() < deadline);
    return !timers_.empty() && timers_.front().at <= deadline;
}

bool node_thread::poll() {
    if (inbox_filled_.load(std::memory_order_acquire)) return true;
    if (++polled_ % polls_a_round != 0 && busiest_ != nullptr) return busiest_->poll();
    if (io_.poll_one() != 0) return true;
    std::this_thread::yield();  // the sender may need this processor
    return false;
}

bool node_thread::run_local() {
    std::size_t count = 0;
    while (!local_.empty() && count < local_batch) {
        local_now_.swap(local_);
        count += local_now_.size();
        for (envelope_ptr& each : local_now_) node_->deliver_local(std::move(each));
        local_now_.clear();
    }
    routes_changed_ = routes_changed_ || count != 0;  // the membership actor may have run
    return count != 0;
}

void node_thread::flush_all() {
    // Connections added during the flush wait for the next turn.
    const auto batch = std::exchange(to_flush_, {});
    for (const std::shared_ptr<connection>& each : batch) each->flush();
}

/// Messages, connections and application requests can change membership. Each sets routes_changed_,
/// usually without an actual change.
void node_thread::publish_routes() {
    routes_changed_ = false;
    if (number_ != 0 || group_.options.threads == 1) return;
    auto routes = std::make_shared<node_group::route_table>();
    routes->members = node_->members();
    routes->knows_all = node_->overlay().knows_all();
    routes->relays_most = node_->overlay().relays_most();
    for (const node_id each : routes->members) {
        if (const auto hop = node_->overlay().next_hop(each)) routes->next_hops[each] = *hop;
    }
    if (*group_.routes() != *routes) group_.publish(routes);
}

void node_thread::flush_later(connection& target) {
    if (std::exchange(target.notes.to_be_flushed, true)) return;
    to_flush_.push_back(target.shared_from_this());
}

// ---- work from other threads -------------------------------------------------------------------

void node_thread::put(parcel item) {
    {
        const std::lock_guard guard(inbox_mutex_);
        inbox_.push_back(std::move(item));
    }
    if (!inbox_filled_.exchange(true, std::memory_order_acq_rel) && !here()) {
        boost::asio::post(io_, [] {});
    }
}

void node_thread::post_action(std::function<void(running_node&)> action) {
    put({parcel::kind::action, nullptr, std::move(action)});
}
void node_thread::post_message(envelope_ptr message) {
    put({parcel::kind::message, std::move(message), {}});
}
void node_thread::post_delivery(envelope_ptr message) {
    put({parcel::kind::delivery, std::move(message), {}});
}
void node_thread::post_send(envelope_ptr message) {
    put({parcel::kind::send, std::move(message), {}});
}

bool node_thread::run_inbox() {
    if (!inbox_filled_.exchange(false, std::memory_order_acq_rel)) return false;
    {
        const std::lock_guard guard(inbox_mutex_);
        inbox_now_.swap(inbox_);
    }
    for (parcel& each : inbox_now_) {
        switch (each.what) {
            case parcel::kind::message:
                node_->deliver_local(std::move(each.message));
                break;
            case parcel::kind::delivery:
                node_->deliver(std::move(each.message));
                break;
            case parcel::kind::send:
                send_now(std::move(each.message));
                break;
            case parcel::kind::action:
                routes_changed_ = true;
                if (keeps_time()) run_timers();
                each.action(*node_);
                break;
        }
    }
    inbox_now_.clear();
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

void node_thread::run_timers() {
    if (timers_.empty() && !keeps_time()) return;
    now_ = clock();
    for (std::size_t left = due_batch; left > 0; --left) {
        if (timers_.empty() || timers_.front().at > now_) break;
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
            let_go(std::move(message));
        } else {
            const bool was_held = message->source.node != message->destination.node;
            if (keeps_time()) record_arrival(message->destination, nullptr, was_held ? "held" : "");
            node_->deliver_timer(std::move(message));
        }
        // Reread the clock: the process may have been stopped or busy for a long time.
        if (keeps_time()) now_ = clock();
    }
}

void node_thread::arm_wake_up() {
    const time_point next = timers_.empty() ? time_point::max() : timers_.front().at;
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
    return lane_of(partition_key, group_.channels->of(route).parallelism);
}

void node_thread::send(envelope_ptr message, const passage_options& passage) {
    if (!held_back(message, passage)) send_on_its_thread(std::move(message));
}

void node_thread::send_on_its_thread(envelope_ptr message) {
    const std::uint32_t thread =
        thread_of_lane(message->channel, lane_for(message->channel, message->partition_key));
    if (thread == number_) return send_now(std::move(message));
    group_.threads[thread]->post_send(detached(std::move(message)));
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
        (void)set_timer(deadline, std::move(message));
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
void node_thread::let_go(envelope_ptr message) {
    const auto it = held_.find(lane_of_message(*message));
    if (it != held_.end() && it->second.last == message->timer.value) held_.erase(it);
    send_on_its_thread(std::move(message));
}

peer_link* node_thread::link_to(node_id peer) const {
    const auto it = links_by_id_.find(peer);
    return it == links_by_id_.end() ? nullptr : it->second;
}

void node_thread::send_now(envelope_ptr message) {
    peer_link* link = link_to(message->link_to);
    if (link == nullptr && message->is_letter && addresses_.contains(message->link_to)) {
        introduce({}, {message->link_to, {}, {}, {}});
        link = link_to(message->link_to);
    }
    if (link == nullptr && message->is_letter) miss(message->link_to);
    if (link == nullptr) return drop(*message, "not connected");
    group_.counters.messages_sent.fetch_add(1, std::memory_order_relaxed);
    const std::uint32_t lane = lane_for(message->channel, message->partition_key);
    link->send(std::move(message), lane);
}

bool node_thread::congested(node_id peer, const channel& route, std::uint64_t partition_key) const {
    const peer_link* const link = link_to(peer);
    const std::uint32_t lane = lane_for(route, partition_key);
    return link != nullptr && thread_of_lane(route, lane) == number_ &&
           link->congested(route, lane);
}

void node_thread::drop(const envelope& message, std::string_view reason) {
    group_.counters.messages_shed.fetch_add(1, std::memory_order_relaxed);
    if (group_.options.events == nullptr) return;
    group_.options.events->record({event_kind::drop, now(), group_.self.id, message.destination,
                                   &message, message.cause, reason});
}

void node_thread::drop_too_long(const envelope& message) {
    drop(message, too_long);
    group_.log("a message is longer than frame_bytes_max: " + std::string(message.type->name) +
               " to " + message.destination.node.name() + ", " +
               std::to_string(message.payload.size()) + " bytes");
}

std::uint64_t node_thread::next_ordinal(const envelope& message) {
    // Ordinals are needed only to identify messages in schedules and recordings.
    if (group_.options.events == nullptr && node_->hooks().empty()) return 0;
    if (group_.options.next_ordinal) return group_.options.next_ordinal(message);
    return ++ordinals_[{message.source.node, message.destination.node, message.channel.hash,
                        message.type->hash}];
}

// ---- accepted connections ----------------------------------------------------------------------

void node_thread::accept(connection::socket socket, std::uint64_t number) {
    connection::purpose purpose;
    purpose.role_with = [](const handshake_options& self, const admission& admit) {
        return accepting(self, admit);
    };
    auto accepted = std::make_shared<connection>(surroundings_, std::move(socket), *this,
                                                 group_.identity(), std::move(purpose));
    accepted->notes.number = number;
    accepted_[number] = accepted;
    accepted->start();
}

void node_thread::turn_out(std::uint64_t number) {
    const auto it = accepted_.find(number);
    if (it != accepted_.end() && !it->second->is_ready())
        it->second->close("it made room for others before it had proved anything");
}

void node_thread::greeted(connection& source) { group_.greeted(source.notes.number); }

void node_thread::ready(connection& source) {
    const bool is_guest = source.lane().channel == guest_lane;
    const auto route = is_guest ? channel{} : lasting_channel(source.lane().channel);
    if (!route) return source.close("too many channels that no node declared");
    group_.proved(source.notes.number);
    ++group_.counters.accepted;
    ++group_.counters.connections;
    source.notes.is_guest = is_guest;
    if (is_guest) return;
    const node_identity& identity = source.peer();
    source.notes.lane_channel = *route;
    source.notes.turn = group_.came_in({source.peer_id, route->hash, source.lane().index});
    const peer_spec peer{source.peer_id, identity.node, source.address_of_peer(), identity.tag};
    node_thread* const first = group_.threads.front().get();
    if (first != this) {
        first->post_action(
            [first, peer, number = identity.life](node&) { first->answer(peer, number); });
        return;
    }
    answer(peer, identity.life);
    // Let the overlay react before the peer's first message, which may need a reply.
    (void)run_local();
}

node_thread& node_thread::home_of(actor_id actor) {
    if (group_.options.threads == 1) return *this;
    const std::uint32_t thread =
        actor.is_named() ? group_.thread_of(actor.local).value_or(0) : actor.thread();
    return *group_.threads[thread < group_.threads.size() ? thread : 0];
}

void node_thread::received(connection& source, envelope_ptr message) {
    if (source.notes.is_guest) return serve(source, std::move(message));
    if (!source.notes.turn.take()) return source.close("replaced by a newer connection");
    if (message->relays == 0 && message->source.node != source.peer_id) {
        return source.close("a message of another node that nobody passed on",
                            connection::ending::malformed);
    }
    const std::uint64_t incarnation = latest_claimed(*message);
    if (incarnation > group_.incarnation() && incarnation > latest_life())
        return drop(*message, "of a life that never was");
    group_.counters.messages_received.fetch_add(1, std::memory_order_relaxed);
    message->channel = source.notes.lane_channel;
    if (busiest_.get() != &source) busiest_ = source.shared_from_this();
    if (message->channel == membership_channel) routes_changed_ = true;
    // Broadcast trees run on the first thread, regardless of the destination.
    node_thread& home = message->delivery && message->delivery->tree
                            ? *group_.threads.front()
                            : home_of(message->destination);
    if (keeps_time()) arrived(*message);
    if (&home == this) return node_->deliver(std::move(message));
    home.post_delivery(detached(std::move(message)));
}

/// Serves a request on the first thread and replies on the same connection. Disconnects a guest
/// that has too many open requests or does not read.
void node_thread::serve(connection& guest, envelope_ptr message) {
    constexpr std::uint32_t asked_max = 1'000;
    if (++guest.notes.asked > asked_max) return guest.close("a guest that awaits no answers");
    const std::weak_ptr<connection> origin = guest.shared_from_this();
    const answer_function answer = [this, origin,
                                    number = message->correlation](envelope_ptr response) {
        const std::shared_ptr<envelope> copy(detached(std::move(response)).release(),
                                             envelope_release{});
        copy->correlation = number;
        copy->is_reply = true;
        post_action([this, origin, copy](node&) {
            if (const auto target = origin.lock()) reply(*target, *copy);
        });
    };
    const std::shared_ptr<const envelope> request(detached(std::move(message)).release(),
                                                  envelope_release{});
    const auto type = guest.notes.asked_type;  // must outlive the request
    group_.threads.front()->post_action([this, request, type, answer](node& local) {
        try {
            group_.options.serve(local, *request, answer);
        } catch (const std::exception& error) {
            group_.log(std::string("a guest gets no answer: ") + error.what());
        }
    });
}

void node_thread::reply(connection& guest, const envelope& answer) {
    if (!guest.is_ready()) return;
    if (guest.queued_bytes() > group_.options.limits.queue_bytes_max / 2)
        return guest.close("a guest that does not read its answers");
    if (guest.notes.asked != 0) --guest.notes.asked;
    if (const envelope_ptr unsent = guest.send(envelopes_.copy(answer)))
        return drop_too_long(*unsent);
    flush_later(guest);
}

void node_thread::drained(connection&) {}

void node_thread::closed(connection& source, const std::string& reason, connection::ending cause) {
    const auto it = accepted_.find(source.notes.number);
    if (it == accepted_.end()) return;
    const bool is_guest = source.notes.is_guest;
    const bool was_ready = is_guest || source.notes.turn.number != 0;
    if (was_ready) --group_.counters.connections;
    const bool malformed = cause == connection::ending::malformed;
    if (malformed) {
        ++group_.counters.malformed;
    } else if (!was_ready) {
        ++group_.counters.refused;
    }
    // A refused node keeps retrying; log the reason once.
    const bool is_repeat = !was_ready && source.notes.has_greeted && reason == last_refusal_;
    if (!was_ready && source.notes.has_greeted) last_refusal_ = reason;
    if (!is_repeat && (malformed || !was_ready)) {
        group_.log("a connection" + (was_ready ? " from " + source.peer().node : std::string()) +
                   " ended: " + reason);
    }
    if (was_ready && !is_guest) {
        group_.went_away(source.peer_id,
                         {source.peer_id, source.notes.lane_channel.hash, source.lane().index});
    }
    if (busiest_.get() == &source) busiest_.reset();
    accepted_.erase(it);
    group_.gone(source.notes.number, was_ready);
}

// ---- randomness, tasks -------------------------------------------------------------------------

std::uint64_t node_thread::seed_of(std::string_view stream) {
    return mix_bits(group_.seed ^ mix_bits(name_hash(stream)));
}

void node_thread::post(envelope_ptr message) {
    node_thread& home = home_of(message->destination);
    if (&home != this) return home.post_message(detached(std::move(message)));
    // Order it with the timers, as in simulation.
    if (keeps_time()) return (void)start_timer(duration{0}, std::move(message));
    local_.push_back(std::move(message));
}

void node_thread::name_changed(std::uint64_t digest, bool taken) {
    if (group_.options.threads != 1) group_.name_changed(digest, number_, taken);
}

}  // namespace partita::detail
