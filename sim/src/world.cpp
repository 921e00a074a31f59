#include <partita/sim/world.hpp>

#include <algorithm>
#include <list>
#include <map>
#include <stdexcept>
#include <utility>

#include <partita/runtime/prefetch.hpp>

#include <partita/sim/progress.hpp>

#include "connections.hpp"
#include "event_queue.hpp"
#include "lanes.hpp"
#include "world_host.hpp"

namespace partita {

using detail::pending;
using detail::pending_kind;

/// Of a delivery that reaches its node in whatever life that has; lives count from 1.
constexpr std::uint64_t any_life = 0;

/// The transport as one node has it: only there who asks is known.
class world::node_transport final : public transport_port {
   public:
    node_transport(world& in, std::uint32_t place) : world_(in), place_(place) {}
    void send(envelope_ptr message, const passage_options& passage) override {
        world_.send(std::move(message), passage);
    }
    std::uint64_t next_ordinal(const envelope& message) override {
        return world_.next_ordinal(message);
    }
    bool congested(node_id to, const channel& on, std::uint64_t partition_key) const override {
        return world_.is_congested(place_, to, on, partition_key);
    }

   private:
    world& world_;
    std::uint32_t place_;
};

world::world(const world_options& options, workspace& space)
    : options_(options),
      space_(space),
      trace_(std::move(space.trace_)),
      places_(space.places_),
      connections_(std::make_unique<detail::connection_table>()) {
    space_.queue_->clear();
    space_.ordinals_.clear();
    places_.clear();
    trace_.clear(options.detail);
    constant_latency_ = std::holds_alternative<constant_latency>(options_.latency);
    lanes_matter_ = !constant_latency_;
    static const auto no_channels = std::make_shared<const channel_table>();
    if (!options_.node.channels) options_.node.channels = no_channels;
    if (detail::lane_table::needed(options_.link, *options_.node.channels)) {
        lanes_ = std::make_unique<detail::lane_table>(options_.link, options_.node.channels);
    }
}

world::~world() {
    disk_ = nullptr;  // what destructors still do to files is nobody's choice
    for (host& place : hosts_) {
        if (place.running) place.running->stop();
    }
    // Before its disk: destructors may close files.
    for (host& place : hosts_) place.running.reset();
    hosts_.clear();
    graveyard_.clear();
    old_disks_.clear();
    space_.queue_->clear();
    space_.trace_ = std::move(trace_);
}

void world::start(const std::vector<node_id>& names, start_function boot_node) {
    start_ = std::move(boot_node);
    hosts_.reserve(names.size());
    for (const node_id name : names) {
        places_.insert(name.bits()).value = static_cast<std::uint32_t>(hosts_.size());
        hosts_.emplace_back().id = name;
        hosts_.back().storage = std::make_unique<simulated_storage>(name, disk_);
        if (!constant_latency_)
            hosts_.back().link_random = random_source(seed_of("link " + name.name()));
    }
    std::vector<node_id> sorted = names;
    std::sort(sorted.begin(), sorted.end());
    members_ = std::make_shared<const std::vector<node_id>>(std::move(sorted));
    for (host& place : hosts_) boot(place);
}

void world::boot(host& place) {
    place.started = true;
    node_options options = options_.node;
    options.incarnation = place.incarnation;
    ports outside;
    outside.clock = this;
    outside.transport = this;
    outside.connections = this;
    if (lanes_ && !place.transport) {
        place.transport = std::make_unique<node_transport>(*this, place_of(place.id));
    }
    if (lanes_) outside.transport = place.transport.get();
    outside.random = this;
    outside.storage = place.storage.get();
    outside.tasks = this;
    outside.events = this;
    outside.envelopes = &space_.envelopes_;
    if (options_.replace_ports) options_.replace_ports(place.id, outside);
    std::unique_ptr<overlay> chosen =
        options_.overlay ? options_.overlay({place.id, place.id.name(), {}, {}}, place.incarnation)
                         : std::make_unique<preset_overlay>(members_);
    connections_matter_ = connections_matter_ || chosen->dynamic();
    place.running =
        running_node::make(place.id, options, outside, std::move(chosen), space_.stacks_);
    place.role = place.running->overlay().self().role;
    place.running->start_membership();
    const bool outer = std::exchange(in_event_, true);
    start_(*place.running);
    in_event_ = outer;
    const std::uint32_t self = place_of(place.id);
    for (const std::uint32_t other : connections_->wanting(self)) open(other, self);
}

// ---- the clock ---------------------------------------------------------------------------------

bool world::quiescent() {
    if (returning_.empty() && !space_.queue_->empty()) return false;
    boot_returning();
    // What happens then may be over at once, such as a restart of a node that does nothing.
    while (space_.queue_->empty()) {
        if (end_ || !options_.when_idle || !options_.when_idle()) return true;
        boot_returning();
    }
    return false;
}

// Inlined by force: a fiber that switches back returns through here mispredicted, frame by frame.
[[gnu::always_inline]] inline void world::handle_at(host& place, pending&& what) {
    if (!place.running || (what.incarnation != place.incarnation && what.incarnation != any_life))
        [[unlikely]] {
        return lose(what, place.running ? "connection lost" : "node down");
    }
    running_node& running = *place.running;
    if (what.kind > pending_kind::timer && options_.peer_changed) [[unlikely]]
        options_.peer_changed(place.id, node_id::from_bits(what.subject));
    switch (what.kind) {
        case pending_kind::delivery:
            return running.deliver(std::move(what.message));
        case pending_kind::laned:
            if (const std::string_view why = lanes_->why_lost(what.subject); !why.empty())
                return lose(what, why);
            return running.deliver(std::move(what.message));
        case pending_kind::local:
            return running.deliver_local(std::move(what.message));
        case pending_kind::timer:
            if (options_.timer_due && what.message->is_timer && !may_fire(place, what)) return;
            if (what.message->type == &message_type_of<written>) [[unlikely]] {
                place.storage->finish(*what.message);
                if (place.running.get() != &running) return lose(what, "node down");
            }
            return running.deliver_timer(std::move(what.message));
        case pending_kind::peer_down:
            return running.peer_down(node_id::from_bits(what.subject));
        case pending_kind::peer_silent:
            return running.peer_down(node_id::from_bits(what.subject), "no sign of life");
        case pending_kind::peer_up:
            return peer_up_at(place, node_id::from_bits(what.subject));
        case pending_kind::action:
        case pending_kind::catch_up:
        case pending_kind::wake:
            return;
    }
}

[[gnu::always_inline]] inline void world::handle(pending&& what) {
    if (what.kind == pending_kind::action) {
        actions_free_.push_back(what.subject);
        return std::exchange(actions_[what.subject], nullptr)();
    }
    if (what.kind == pending_kind::wake) return;
    host& place = hosts_[what.host];
    if (what.kind == pending_kind::catch_up) return catch_up(place);
    if ((place.paused || place.catching_up) && !options_.fate) [[unlikely]] {
        return place.stalled.push_back(std::move(what));
    }
    handle_at(place, std::move(what));
}

/// Takes one event of those missed; what else happens meanwhile queues up behind them.
void world::catch_up(host& place) {
    if (!place.catching_up) return;
    if (place.paused || place.stalled.empty()) {
        place.catching_up = false;
        if (!place.paused) --stalls_;
        return;
    }
    pending first = std::move(place.stalled.front());
    place.stalled.pop_front();
    schedule_catch_up(place);
    handle_at(place, std::move(first));
}

/// With thousands of nodes each message finds host, node, actor and stack out of the caches, one
/// after the other. All are known some events ahead, so they can be on their way, each a few events
/// later than what points to it.
void world::fetch_ahead() const {
    constexpr std::size_t cached_nodes = 256;
    if (hosts_.size() < cached_nodes) return;
    const detail::event_queue& queue = *space_.queue_;
    using memory = running_node::memory;
    if (const pending* const coming = queue.ahead(6)) {
        detail::prefetch(&hosts_[coming->host], 128);
        detail::prefetch(coming->message.get(), sizeof(envelope));
    }
    std::size_t events = 5;
    for (const memory each :
         {memory::node, memory::actor, memory::body, memory::parts, memory::parts_of_parts}) {
        const pending* const coming = queue.ahead(events--);
        if (coming == nullptr || !coming->message) continue;
        const host& place = hosts_[coming->host];
        if (place.running) place.running->expect(*coming->message, each);
    }
}

template <typename Event>
[[gnu::always_inline]] inline void world::run_event(const Event& event) {
    in_event_ = true;
    try {
        event();
    } catch (const bound_reached& bound) {  // outside any actor: a connection, or what after() runs
        record_node(event_kind::bound, hosts_.front().id, bound.which);
    }
    in_event_ = false;
    if (options_.event_done) options_.event_done();
}

bool world::step() {
    graveyard_.clear();
    old_disks_.clear();
    if (end_ || quiescent()) return false;
    if (handled_ >= options_.events_max) {
        record_node(event_kind::bound, hosts_.front().id, "step bound");
        return false;
    }
    ++handled_;
    count_progress();
    fetch_ahead();
    if (woken_ != 0) [[unlikely]] {
        const pending& next = space_.queue_->next();
        now_ = space_.queue_->next_time();
        if (next.kind != pending_kind::local && next.kind != pending_kind::action &&
            deliver_next_released(hosts_[next.host]))
            return true;
    }
    run_event([this]() __attribute__((always_inline)) { handle(space_.queue_->pop(now_)); });
    return true;
}

void world::wake(node_id id) {
    const std::uint32_t index = place_of(id);
    if (std::exchange(hosts_[index].woken, true)) return;
    ++woken_;
    // Later than all that this instant has for other nodes, as a message that is late would be.
    push_for(index, pending_kind::wake, later(now_, duration{1}), nullptr);
}

bool world::deliver_next_released(host& place) {
    if (!place.woken || place.paused) return false;
    envelope_ptr message = options_.take_released(place.id);
    if (!message) {
        place.woken = false;
        --woken_;
        return false;
    }
    run_event([&] { place.running->deliver_admitted(std::move(message)); });
    return true;
}

void world::deliver_released(node_id id) {
    if (woken_ == 0) return;
    for (host& place : hosts_) {
        if (id != node_id{} && id != place.id) continue;
        while (!end_ && deliver_next_released(place)) boot_returning();
    }
}

bool world::run_until(const std::function<bool()>& done, time_point limit) {
    boot_returning();
    while (!done()) {
        if (end_ || quiescent()) return done();
        if (space_.queue_->next_time() > limit) return false;
        if (!step()) return done();
    }
    return true;
}

void world::run_for(duration time) {
    const time_point limit = later(now_, time);
    run_until([] { return false; }, limit);
    if (!end_) now_ = limit;
}

void world::lose(const pending& what, std::string_view why) {
    // The clock has messages, too, that a hook held back.
    const bool in_flight = what.kind == pending_kind::delivery || what.kind == pending_kind::laned;
    if (!in_flight && (what.kind != pending_kind::timer || what.message->is_timer)) return;
    const envelope& message = *what.message;
    // Of one that came back meanwhile, this would end what its new life has connected.
    if (message.is_letter && !hosts_[what.host].running)
        tell_peer_down(message.link_from, message.link_to);
    record({event_kind::drop, now_, message.link_to, message.destination, &message, message.cause,
            why});
}

std::uint64_t world::push(time_point at, pending&& what) {
    // User code that sends without end inside one handler must be stopped there.
    if (space_.queue_->size() >= options_.pending_max) throw bound_reached{"mailbox bound"};
    return space_.queue_->push(at, now_, std::move(what));
}

std::uint64_t world::push_for(std::uint32_t place, pending_kind kind, time_point at,
                              envelope_ptr&& message) {
    return push(at, {kind, place, hosts_[place].incarnation, 0, std::move(message)});
}

timer_id world::start_timer(duration delay, envelope_ptr message) {
    envelope& timed = *message;
    const std::uint32_t place = place_of(timed.destination.node);
    // +1: a ticket may be 0, a timer_id that names a timer may not.
    const timer_id id{push_for(place, pending_kind::timer, later(now_, delay), std::move(message)) +
                      1};
    timed.timer = id;
    return id;
}

pending_timers world::timers_of(node_id id) const {
    pending_timers timers;
    space_.queue_->visit_timers([&](time_point due, const pending& timer) {
        const host& place = hosts_[timer.host];
        if (!place.running || place.incarnation != timer.incarnation) return;
        timers.any = true;
        time_point& next = is_timer_of_actor(*timer.message) ? timers.actors : timers.runtime;
        if (place.id == id) next = std::min(next, due);
    });
    return timers;
}

/// A timer that a pause kept back was asked about already: its subject says so.
bool world::may_fire(host& place, pending& what) {
    if (what.subject != 0) return true;
    running_node& running = *place.running;
    options_.timer_due(place.id, *what.message);
    if (place.running.get() != &running) {
        lose(what, "node down");
        return false;
    }
    if (!place.paused) return true;
    what.subject = 1;
    place.stalled.push_back(std::move(what));
    return false;
}

void world::cancel_timer(timer_id timer) {
    if (timer.value == 0) return;
    space_.queue_->cancel(timer.value - 1);
    if (stalls_ == 0) return;
    for (host& place : hosts_) {
        std::erase_if(place.stalled, [&](const pending& what) {
            return what.kind == pending_kind::timer && what.message->timer == timer;
        });
    }
}

std::vector<const envelope*> world::under_way_to(node_id id) const {
    return space_.queue_->messages_to(place_of(id));
}

void world::after(duration delay, std::function<void()> action) {
    pending what;
    what.kind = pending_kind::action;
    what.subject = actions_free_.empty() ? actions_.size() : actions_free_.back();
    push(later(now_, delay), std::move(what));
    if (actions_free_.empty()) {
        actions_.push_back(std::move(action));
    } else {
        actions_[actions_free_.back()] = std::move(action);
        actions_free_.pop_back();
    }
}

// ---- the network -------------------------------------------------------------------------------

void world::post(envelope_ptr message) {
    const std::uint32_t place = place_of(message->destination.node);
    push_for(place, pending_kind::local, now_, std::move(message));
}

void world::send(envelope_ptr message, const passage_options& passage) {
    const auto known = index_of(message->link_to);
    if (!known) [[unlikely]] {  // a name that was corrupted, or is still to come
        record({event_kind::drop, now_, message->link_from, message->destination, message.get(),
                message->cause, "no such node"});
        return;
    }
    const std::uint32_t to = *known;
    // Who says what becomes of messages also knows who is connected.
    if (connections_matter_ && !message->is_letter && !options_.fate &&
        !connections_->up(place_of(message->link_from), to)) [[unlikely]] {
        record({event_kind::drop, now_, message->link_from, message->destination, message.get(),
                message->cause, "not connected"});
        return;
    }
    if (!connections_matter_ && connections_->is_any_missing()) [[unlikely]]
        reconnect(place_of(message->link_from), to);
    if (options_.fate && meets_fate(message)) [[unlikely]]
        return;
    if (lanes_) [[unlikely]]
        return send_in_lane(std::move(message), passage, to);
    const time_point at = arrival_of(*message, passage, to);
    push_for(to, pending_kind::delivery, at, std::move(message));
}

/// True when something else than the latency model decides about this message, and did.
bool world::meets_fate(envelope_ptr& message) {
    auto fate = options_.fate(*message);
    if (!fate) return false;
    if (fate->arrivals.empty()) {
        record({event_kind::drop, now_, message->link_from, message->destination, message.get(),
                message->cause, fate->reason});
    }
    if (fate->content) message->payload = std::move(*fate->content);
    const std::uint32_t to = place_of(message->link_to);
    for (std::size_t left = fate->arrivals.size(); left > 0; --left) {
        envelope_ptr each = left == 1 ? std::move(message) : space_.envelopes_.copy(*message);
        push(std::max(now_, fate->arrivals[fate->arrivals.size() - left]),
             {pending_kind::delivery, to, any_life, 0, std::move(each)});
    }
    return true;
}

time_point world::arrival_of(const envelope& message, const passage_options& passage,
                             std::uint32_t to) {
    if (constant_latency_ && !lanes_matter_ && passage.delay == duration{0}) {
        return later(now_, std::get<constant_latency>(options_.latency).time);
    }
    host& sender = host_of(message.link_from);
    const time_point at = later(later(now_, travel_time(sender)), passage.delay);
    if (passage.overtakable) return at;
    // Under constant latency lanes keep their order by themselves until the first delay.
    if (passage.delay > duration{0}) lanes_matter_ = true;
    if (!lanes_matter_) return at;
    const std::uint32_t parallelism = options_.node.channels->of(message.channel).parallelism;
    const std::uint32_t index = lane_of(message.partition_key, parallelism);
    time_point& end = sender.lane_ends[{std::uint64_t{to} << 32 | index, message.channel.hash}];
    end = std::max(end, at);
    return end;
}

duration world::travel_time(host& from) {
    return constant_latency_ ? std::get<constant_latency>(options_.latency).time
                             : sample(options_.latency, from.link_random);
}

void world::send_in_lane(envelope_ptr&& message, const passage_options& passage, std::uint32_t to) {
    const std::uint32_t from = place_of(message->link_from);
    const detail::journey how{travel_time(hosts_[from]), passage.delay, passage.overtakable};
    const std::uint64_t incarnation = hosts_[to].incarnation;
    const auto goes = lanes_->send(*message, {from, to, incarnation}, how, now_);
    if (!goes.refusal.empty()) {
        record({event_kind::drop, now_, message->link_from, message->destination, message.get(),
                message->cause, goes.refusal});
        return;
    }
    push(goes.arrives, {pending_kind::laned, to, incarnation, goes.number, std::move(message)});
}

bool world::is_congested(std::uint32_t from, node_id to, const channel& on,
                         std::uint64_t partition_key) {
    const auto known = index_of(to);
    return known &&
           lanes_->congested({from, *known, hosts_[*known].incarnation}, on, partition_key, now_);
}

void world::connect(node_id self, const peer_spec& peer) {
    if (options_.fate) return;
    const std::string_view address = peer.address;
    const node_id id =
        peer.id != node_id{} ? peer.id : node_id(address.substr(0, address.rfind(':')));
    const auto known = index_of(id);
    const std::uint32_t from = place_of(self);
    if (!hosts_[from].running || (known && *known == from)) return;
    if (!known) return tell_peer_down(self, id);
    connections_->want(from, *known, peer.address);
    open(from, *known);
}

/// A connection takes as long to make as its end takes to be noticed.
void world::open(std::uint32_t from, std::uint32_t to) {
    if (!hosts_[from].running || !connections_->wants(from, to)) return;
    if (!hosts_[to].running) {
        // One that has yet to start for the first time is not down.
        if (hosts_[to].started) tell_peer_down(hosts_[from].id, hosts_[to].id);
        return;
    }
    const std::uint64_t attempt = connections_->begin(from, to);
    if (attempt == 0) return;
    after(notice_time(), [this, from, to, attempt] {
        if (!hears(from, to) || !hears(to, from)) return void(connections_->close(from, to));
        if (!connections_->complete(from, to, attempt)) return;
        // A silence that ended the last connection in one direction may still last in the other.
        silences_.erase({from, to});
        silences_.erase({to, from});
        tell_peer_up(from, to);
        tell_peer_up(to, from);
    });
}

void world::disconnect(node_id self, node_id peer) {
    constexpr duration retry = std::chrono::seconds(1);
    const auto known = index_of(peer);
    if (!known) return;
    const std::uint32_t from = place_of(self);
    const std::uint32_t to = *known;
    connections_->unwant(from, to);
    const bool wanted_there = connections_->wants(to, from);
    if (!connections_->up(from, to)) {
        if (!wanted_there) connections_->close(from, to);
        return;
    }
    connections_->close(from, to);
    tell_peer_down(peer, self);
    if (wanted_there) after(retry, [this, from, to] { open(to, from); });
}

void world::release(node_id self, node_id peer) {
    const std::uint32_t from = place_of(self);
    const auto known = index_of(peer);
    if (!known) return;
    const std::uint32_t to = *known;
    connections_->unwant(from, to);
    if (connections_->wants(to, from) || !connections_->close(from, to)) return;
    tell_peer_down(self, peer);
    tell_peer_down(peer, self);
}

std::uint64_t world::next_ordinal(const envelope& message) {
    if (!options_.numbers) return 0;
    // The four are folded into one number, which stands for them.
    constexpr std::uint64_t odd = 0x9e3779b97f4a7c15ULL;
    const std::uint64_t route = message.source.node.bits() * odd + message.destination.node.bits();
    const std::uint64_t kind = message.type->hash ^ message.channel.hash * odd;
    return ++space_.ordinals_.insert(mix_bits(route) ^ kind).value;
}

// ---- who is there ------------------------------------------------------------------------------

running_node* world::find(node_id id) {
    const auto known = index_of(id);
    return known ? hosts_[*known].running.get() : nullptr;
}

std::uint32_t world::place_of(node_id id) const {
    if (const auto known = index_of(id)) return *known;
    throw std::out_of_range("this world has no node " + id.name());
}

world::host& world::host_of(node_id id) { return hosts_[place_of(id)]; }
const world::host& world::host_of(node_id id) const { return hosts_[place_of(id)]; }

// ---- randomness and the trace ------------------------------------------------------------------

std::uint64_t world::seed_of(std::string_view stream) {
    return mix_bits(options_.seed ^ mix_bits(name_hash(stream)));
}

event_id world::record(const trace_event& event) {
    const event_id id = trace_.append(event);
    if (options_.listener != nullptr) options_.listener->record(event);
    if (!end_ && (event.kind == event_kind::failure || event.kind == event_kind::bound)) {
        end_ = world_end{event.kind, std::string(event.text), event.node};
    }
    return id;
}

void world::record_node(event_kind kind, node_id id, std::string_view text) {
    record({kind, now_, id, {}, nullptr, {}, text});
}

}  // namespace partita
