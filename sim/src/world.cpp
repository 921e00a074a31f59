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

/// Marks a delivery to any incarnation of its node. Incarnations start at 1.
constexpr std::uint64_t any_incarnation = 0;

/// A per-node transport, so that congested() knows the sender.
class world::node_transport final : public transport_port {
   public:
    node_transport(world& owner, std::uint32_t index) : world_(owner), place_(index) {}
    void send(envelope_ptr message, const passage_options& passage) override {
        world_.send(std::move(message), passage);
    }
    std::uint64_t next_ordinal(const envelope& message) override {
        return world_.next_ordinal(message);
    }
    bool congested(node_id target, const channel& traffic,
                   std::uint64_t partition_key) const override {
        return world_.is_congested(place_, target, traffic, partition_key);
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
    disk_ = nullptr;  // file operations in destructors are not sites
    for (host& machine : hosts_) {
        if (machine.running) machine.running->stop();
    }
    // Destroy nodes before their disks: destructors may close files.
    for (host& machine : hosts_) machine.running.reset();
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
    for (host& machine : hosts_) boot(machine);
}

void world::boot(host& machine) {
    machine.started = true;
    node_options options = options_.node;
    options.incarnation = machine.incarnation;
    ports node_ports;
    node_ports.clock = this;
    node_ports.transport = this;
    node_ports.connections = this;
    if (lanes_ && !machine.transport) {
        machine.transport = std::make_unique<node_transport>(*this, place_of(machine.id));
    }
    if (lanes_) node_ports.transport = machine.transport.get();
    node_ports.random = this;
    node_ports.storage = machine.storage.get();
    node_ports.tasks = this;
    node_ports.events = this;
    node_ports.envelopes = &space_.envelopes_;
    if (options_.replace_ports) options_.replace_ports(machine.id, node_ports);
    std::unique_ptr<overlay> node_overlay =
        options_.overlay
            ? options_.overlay({machine.id, machine.id.name(), {}, {}}, machine.incarnation)
            : std::make_unique<preset_overlay>(members_);
    connections_matter_ = connections_matter_ || node_overlay->dynamic();
    machine.running = running_node::make(machine.id, options, node_ports, std::move(node_overlay),
                                         space_.stacks_);
    machine.role = machine.running->overlay().self().role;
    machine.running->start_membership();
    const bool outer = std::exchange(in_event_, true);
    start_(*machine.running);
    in_event_ = outer;
    const std::uint32_t self = place_of(machine.id);
    for (const std::uint32_t other : connections_->wanting(self)) open(other, self);
}

// ---- the clock ---------------------------------------------------------------------------------

bool world::quiescent() {
    if (returning_.empty() && !space_.queue_->empty()) return false;
    boot_returning();
    // when_idle may queue no event, for example if it restarts an idle node.
    while (space_.queue_->empty()) {
        if (end_ || !options_.when_idle || !options_.when_idle()) return true;
        boot_returning();
    }
    return false;
}

// Always inlined: after a fiber switch, the return from each frame is mispredicted.
[[gnu::always_inline]] inline void world::handle_at(host& machine, pending&& event) {
    if (!machine.running || (event.incarnation != machine.incarnation &&
                             event.incarnation != any_incarnation)) [[unlikely]] {
        return lose(event, machine.running ? "connection lost" : "node down");
    }
    running_node& instance = *machine.running;
    if (event.kind > pending_kind::timer && options_.peer_changed) [[unlikely]]
        options_.peer_changed(machine.id, node_id::from_bits(event.subject));
    switch (event.kind) {
        case pending_kind::delivery:
            return instance.deliver(std::move(event.message));
        case pending_kind::laned:
            if (const std::string_view reason = lanes_->why_lost(event.subject); !reason.empty())
                return lose(event, reason);
            return instance.deliver(std::move(event.message));
        case pending_kind::local:
            return instance.deliver_local(std::move(event.message));
        case pending_kind::timer:
            if (options_.timer_due && event.message->is_timer && !may_fire(machine, event)) return;
            if (event.message->type == &message_type_of<written>) [[unlikely]] {
                machine.storage->finish(*event.message);
                if (machine.running.get() != &instance) return lose(event, "node down");
            }
            return instance.deliver_timer(std::move(event.message));
        case pending_kind::peer_down:
            return instance.peer_down(node_id::from_bits(event.subject));
        case pending_kind::peer_silent:
            return instance.peer_down(node_id::from_bits(event.subject), "no sign of life");
        case pending_kind::peer_up:
            return peer_up_at(machine, node_id::from_bits(event.subject));
        case pending_kind::action:
        case pending_kind::catch_up:
        case pending_kind::wake:
            return;
    }
}

[[gnu::always_inline]] inline void world::handle(pending&& event) {
    if (event.kind == pending_kind::action) {
        actions_free_.push_back(event.subject);
        return std::exchange(actions_[event.subject], nullptr)();
    }
    if (event.kind == pending_kind::wake) return;
    host& machine = hosts_[event.host];
    if (event.kind == pending_kind::catch_up) return catch_up(machine);
    if ((machine.paused || machine.catching_up) && !options_.fate) [[unlikely]] {
        return machine.stalled.push_back(std::move(event));
    }
    handle_at(machine, std::move(event));
}

/// Handles one event missed during a pause. New events queue after the missed ones.
void world::catch_up(host& machine) {
    if (!machine.catching_up) return;
    if (machine.paused || machine.stalled.empty()) {
        machine.catching_up = false;
        if (!machine.paused) --stalls_;
        return;
    }
    pending first = std::move(machine.stalled.front());
    machine.stalled.pop_front();
    schedule_catch_up(machine);
    handle_at(machine, std::move(first));
}

/// With thousands of nodes, each message causes dependent cache misses on host, node, actor and
/// stack. Prefetches them in a pipeline, each one event after the object that points to it.
void world::fetch_ahead() const {
    constexpr std::size_t cached_nodes = 256;
    if (hosts_.size() < cached_nodes) return;
    const detail::event_queue& queue = *space_.queue_;
    using memory = running_node::memory;
    if (const pending* const event = queue.ahead(6)) {
        detail::prefetch(&hosts_[event->host], 128);
        detail::prefetch(event->message.get(), sizeof(envelope));
    }
    std::size_t events = 5;
    for (const memory each :
         {memory::node, memory::actor, memory::body, memory::parts, memory::parts_of_parts}) {
        const pending* const event = queue.ahead(events--);
        if (event == nullptr || !event->message) continue;
        const host& machine = hosts_[event->host];
        if (machine.running) machine.running->expect(*event->message, each);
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
    // Run after all other events of this instant, as a delayed message would.
    push_for(index, pending_kind::wake, later(now_, duration{1}), nullptr);
}

bool world::deliver_next_released(host& machine) {
    if (!machine.woken || machine.paused) return false;
    envelope_ptr message = options_.take_released(machine.id);
    if (!message) {
        machine.woken = false;
        --woken_;
        return false;
    }
    run_event([&] { machine.running->deliver_admitted(std::move(message)); });
    return true;
}

void world::deliver_released(node_id id) {
    if (woken_ == 0) return;
    for (host& machine : hosts_) {
        if (id != node_id{} && id != machine.id) continue;
        while (!end_ && deliver_next_released(machine)) boot_returning();
    }
}

bool world::run_until(const std::function<bool()>& is_done, time_point limit) {
    boot_returning();
    while (!is_done()) {
        if (end_ || quiescent()) return is_done();
        if (space_.queue_->next_time() > limit) return false;
        if (!step()) return is_done();
    }
    return true;
}

void world::run_for(duration time) {
    const time_point limit = later(now_, time);
    run_until([] { return false; }, limit);
    if (!end_) now_ = limit;
}

void world::lose(const pending& event, std::string_view reason) {
    // Messages delayed by a hook are queued as timers.
    const bool in_flight =
        event.kind == pending_kind::delivery || event.kind == pending_kind::laned;
    if (!in_flight && (event.kind != pending_kind::timer || event.message->is_timer)) return;
    const envelope& message = *event.message;
    // If the node has restarted, this would close a connection of its new incarnation.
    if (message.is_letter && !hosts_[event.host].running)
        tell_peer_down(message.link_from, message.link_to);
    record({event_kind::drop, now_, message.link_to, message.destination, &message, message.cause,
            reason});
}

std::uint64_t world::push(time_point time, pending&& event) {
    // Stops a handler that sends in an infinite loop.
    if (space_.queue_->size() >= options_.pending_max) throw bound_reached{"mailbox bound"};
    return space_.queue_->push(time, now_, std::move(event));
}

std::uint64_t world::push_for(std::uint32_t index, pending_kind kind, time_point time,
                              envelope_ptr&& message) {
    return push(time, {kind, index, hosts_[index].incarnation, 0, std::move(message)});
}

timer_id world::start_timer(duration delay, envelope_ptr message) {
    envelope& timer = *message;
    const std::uint32_t index = place_of(timer.destination.node);
    // +1: a ticket may be 0, a timer_id that names a timer may not.
    const timer_id id{push_for(index, pending_kind::timer, later(now_, delay), std::move(message)) +
                      1};
    timer.timer = id;
    return id;
}

pending_timers world::timers_of(node_id id) const {
    pending_timers timers;
    space_.queue_->visit_timers([&](time_point due, const pending& timer) {
        const host& machine = hosts_[timer.host];
        if (!machine.running || machine.incarnation != timer.incarnation) return;
        timers.any = true;
        time_point& next = is_timer_of_actor(*timer.message) ? timers.actors : timers.runtime;
        if (machine.id == id) next = std::min(next, due);
    });
    return timers;
}

/// A non-zero subject marks a timer held by a pause, for which timer_due has already run.
bool world::may_fire(host& machine, pending& event) {
    if (event.subject != 0) return true;
    running_node& instance = *machine.running;
    options_.timer_due(machine.id, *event.message);
    if (machine.running.get() != &instance) {
        lose(event, "node down");
        return false;
    }
    if (!machine.paused) return true;
    event.subject = 1;
    machine.stalled.push_back(std::move(event));
    return false;
}

void world::cancel_timer(timer_id timer) {
    if (timer.value == 0) return;
    space_.queue_->cancel(timer.value - 1);
    if (stalls_ == 0) return;
    for (host& machine : hosts_) {
        std::erase_if(machine.stalled, [&](const pending& event) {
            return event.kind == pending_kind::timer && event.message->timer == timer;
        });
    }
}

std::vector<const envelope*> world::under_way_to(node_id id) const {
    return space_.queue_->messages_to(place_of(id));
}

void world::after(duration delay, std::function<void()> action) {
    pending event;
    event.kind = pending_kind::action;
    event.subject = actions_free_.empty() ? actions_.size() : actions_free_.back();
    push(later(now_, delay), std::move(event));
    if (actions_free_.empty()) {
        actions_.push_back(std::move(action));
    } else {
        actions_[actions_free_.back()] = std::move(action);
        actions_free_.pop_back();
    }
}

// ---- the network -------------------------------------------------------------------------------

void world::post(envelope_ptr message) {
    const std::uint32_t index = place_of(message->destination.node);
    push_for(index, pending_kind::local, now_, std::move(message));
}

void world::send(envelope_ptr message, const passage_options& passage) {
    const auto index = index_of(message->link_to);
    if (!index) [[unlikely]] {  // a corrupted name, or a node not yet added
        record({event_kind::drop, now_, message->link_from, message->destination, message.get(),
                message->cause, "no such node"});
        return;
    }
    const std::uint32_t target = *index;
    // If `fate` is set, it also determines connectivity.
    if (connections_matter_ && !message->is_letter && !options_.fate &&
        !connections_->up(place_of(message->link_from), target)) [[unlikely]] {
        record({event_kind::drop, now_, message->link_from, message->destination, message.get(),
                message->cause, "not connected"});
        return;
    }
    if (!connections_matter_ && connections_->is_any_missing()) [[unlikely]]
        reconnect(place_of(message->link_from), target);
    if (options_.fate && meets_fate(message)) [[unlikely]]
        return;
    if (lanes_) [[unlikely]]
        return send_in_lane(std::move(message), passage, target);
    const time_point time = arrival_of(*message, passage, target);
    push_for(target, pending_kind::delivery, time, std::move(message));
}

/// Returns true if `fate` handled the message instead of the latency model.
bool world::meets_fate(envelope_ptr& message) {
    auto fate = options_.fate(*message);
    if (!fate) return false;
    if (fate->arrivals.empty()) {
        record({event_kind::drop, now_, message->link_from, message->destination, message.get(),
                message->cause, fate->reason});
    }
    if (fate->content) message->payload = std::move(*fate->content);
    const std::uint32_t target = place_of(message->link_to);
    for (std::size_t left = fate->arrivals.size(); left > 0; --left) {
        envelope_ptr each = left == 1 ? std::move(message) : space_.envelopes_.copy(*message);
        push(std::max(now_, fate->arrivals[fate->arrivals.size() - left]),
             {pending_kind::delivery, target, any_incarnation, 0, std::move(each)});
    }
    return true;
}

time_point world::arrival_of(const envelope& message, const passage_options& passage,
                             std::uint32_t target) {
    if (constant_latency_ && !lanes_matter_ && passage.delay == duration{0}) {
        return later(now_, std::get<constant_latency>(options_.latency).time);
    }
    host& sender = host_of(message.link_from);
    const time_point time = later(later(now_, travel_time(sender)), passage.delay);
    if (passage.overtakable) return time;
    // Under constant latency lanes keep their order by themselves until the first delay.
    if (passage.delay > duration{0}) lanes_matter_ = true;
    if (!lanes_matter_) return time;
    const std::uint32_t parallelism = options_.node.channels->of(message.channel).parallelism;
    const std::uint32_t index = lane_of(message.partition_key, parallelism);
    time_point& end = sender.lane_ends[{std::uint64_t{target} << 32 | index, message.channel.hash}];
    end = std::max(end, time);
    return end;
}

duration world::travel_time(host& sender) {
    return constant_latency_ ? std::get<constant_latency>(options_.latency).time
                             : sample(options_.latency, sender.link_random);
}

void world::send_in_lane(envelope_ptr&& message, const passage_options& passage,
                         std::uint32_t target) {
    const std::uint32_t sender = place_of(message->link_from);
    const detail::journey timing{travel_time(hosts_[sender]), passage.delay, passage.overtakable};
    const std::uint64_t incarnation = hosts_[target].incarnation;
    const auto transit = lanes_->send(*message, {sender, target, incarnation}, timing, now_);
    if (!transit.refusal.empty()) {
        record({event_kind::drop, now_, message->link_from, message->destination, message.get(),
                message->cause, transit.refusal});
        return;
    }
    push(transit.arrives,
         {pending_kind::laned, target, incarnation, transit.number, std::move(message)});
}

bool world::is_congested(std::uint32_t from, node_id to, const channel& traffic,
                         std::uint64_t partition_key) {
    const auto index = index_of(to);
    return index && lanes_->congested({from, *index, hosts_[*index].incarnation}, traffic,
                                      partition_key, now_);
}

void world::connect(node_id self, const peer_spec& peer) {
    if (options_.fate) return;
    const std::string_view address = peer.address;
    const node_id id =
        peer.id != node_id{} ? peer.id : node_id(address.substr(0, address.rfind(':')));
    const auto index = index_of(id);
    const std::uint32_t sender = place_of(self);
    if (!hosts_[sender].running || (index && *index == sender)) return;
    if (!index) return tell_peer_down(self, id);
    connections_->want(sender, *index, peer.address);
    open(sender, *index);
}

/// Opening a connection takes as long as detecting its loss.
void world::open(std::uint32_t from, std::uint32_t to) {
    if (!hosts_[from].running || !connections_->wants(from, to)) return;
    if (!hosts_[to].running) {
        // A node that has never started does not count as down.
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
    const auto index = index_of(peer);
    if (!index) return;
    const std::uint32_t from = place_of(self);
    const std::uint32_t to = *index;
    connections_->unwant(from, to);
    const bool peer_wants = connections_->wants(to, from);
    if (!connections_->up(from, to)) {
        if (!peer_wants) connections_->close(from, to);
        return;
    }
    connections_->close(from, to);
    tell_peer_down(peer, self);
    if (peer_wants) after(retry, [this, from, to] { open(to, from); });
}

void world::release(node_id self, node_id peer) {
    const std::uint32_t from = place_of(self);
    const auto index = index_of(peer);
    if (!index) return;
    const std::uint32_t to = *index;
    connections_->unwant(from, to);
    if (connections_->wants(to, from) || !connections_->close(from, to)) return;
    tell_peer_down(self, peer);
    tell_peer_down(peer, self);
}

std::uint64_t world::next_ordinal(const envelope& message) {
    if (!options_.numbers) return 0;
    // The key is a hash of source, destination, type and channel.
    constexpr std::uint64_t odd = 0x9e3779b97f4a7c15ULL;
    const std::uint64_t route = message.source.node.bits() * odd + message.destination.node.bits();
    const std::uint64_t kind = message.type->hash ^ message.channel.hash * odd;
    return ++space_.ordinals_.insert(mix_bits(route) ^ kind).value;
}

// ---- node lookup -------------------------------------------------------------------------------

running_node* world::find(node_id id) {
    const auto index = index_of(id);
    return index ? hosts_[*index].running.get() : nullptr;
}

std::uint32_t world::place_of(node_id id) const {
    if (const auto index = index_of(id)) return *index;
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
