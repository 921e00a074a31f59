#include <partita/sim/world.hpp>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <partita/runtime/prefetch.hpp>

#include <partita/sim/progress.hpp>

#include "event_queue.hpp"
#include "network.hpp"
#include "world_host.hpp"

namespace partita {

using detail::pending;
using detail::pending_kind;

namespace {

/// Whether the message was never on a link.
bool is_local(const envelope& message) { return message.link_to == node_id{}; }

}  // namespace

workspace::workspace() : workspace(stack_pool::options{}) {}

workspace::workspace(const stack_pool::options& stacks)
    : stacks_(stacks), queue_(std::make_unique<detail::event_queue>()) {}

workspace::~workspace() = default;

world::world(const world_options& options, workspace& space)
    : options_(options), space_(space), trace_(std::move(space.trace_)), places_(space.places_) {
    space_.queue_->clear();
    space_.ordinals_.clear();
    places_.clear();
    trace_.clear(options.detail);
    static const auto no_channels = std::make_shared<const channel_table>();
    if (!options_.node.channels) options_.node.channels = no_channels;
    network_ = std::make_unique<network>(*this);
}

world::~world() {
    disk_ = nullptr;  // file operations in destructors are not sites
    for (host& machine : hosts_) {
        if (machine.running) machine.running->stop();
    }
    // Destroy nodes before their disks: destructors may close files.
    for (host& machine : hosts_) machine.running.reset();
    hosts_.clear();
    crashed_nodes_.clear();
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
        if (!std::holds_alternative<constant_latency>(options_.latency))
            hosts_.back().link_random = random_source(seed_of("link " + name.name()));
    }
    std::vector<node_id> sorted = names;
    std::sort(sorted.begin(), sorted.end());
    members_ = std::make_shared<const std::vector<node_id>>(std::move(sorted));
    for (host& machine : hosts_) boot(machine);
}

void world::boot(host& machine) {
    machine.started = true;
    if (machine.past) machine.past->last_boot = trace_.size();
    node_options options = options_.node;
    options.incarnation = machine.incarnation;
    ports node_ports;
    node_ports.clock = this;
    node_ports.transport = &network_->transport_of(machine);
    node_ports.connections = &network_->connections;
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
    if (node_overlay->dynamic()) network_->needs_connections = true;
    machine.running = running_node::make(machine.id, options, node_ports, std::move(node_overlay),
                                         space_.stacks_);
    machine.role = machine.running->overlay().self().role;
    machine.running->start_membership();
    const bool outer = std::exchange(in_event_, true);
    start_(*machine.running);
    in_event_ = outer;
    network_->connections.started(host_index(machine.id));
    if (machine.past && machine.running) release_backlog(machine);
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

bool world::admits_local(host& machine, pending& event) {
    const envelope& message = *event.message;
    // Hooks queue the remote messages that they delay as timers. For `subject`, see may_fire().
    if (!is_local(message) || event.subject != 0 || options_.admits_local(event.message))
        return true;
    if (message.type == &message_type_of<written>) machine.storage->postpone(message);
    return false;
}

// Always inlined: after a fiber switch, the return from each frame is mispredicted.
[[gnu::always_inline]] inline void world::fire(host& machine, pending&& event) {
    running_node& instance = *machine.running;
    if (options_.timer_due && event.message->is_timer && !may_fire(machine, event)) return;
    if (event.message->type == &message_type_of<written>) [[unlikely]] {
        machine.storage->finish(*event.message);
        if (machine.running.get() != &instance) return lose(event, "node down");
    }
    instance.deliver_timer(std::move(event.message));
}

[[gnu::always_inline]] inline void world::handle_at(host& machine, pending&& event) {
    if (!machine.running || (event.incarnation != machine.incarnation &&
                             event.incarnation != detail::any_incarnation)) [[unlikely]] {
        if (!carries_over(machine, event)) return;
    }
    running_node& instance = *machine.running;
    if (event.kind > pending_kind::timer && options_.peer_changed) [[unlikely]]
        options_.peer_changed(machine.id, node_id::from_bits(event.subject));
    switch (event.kind) {
        case pending_kind::delivery:
            return instance.deliver(std::move(event.message));
        case pending_kind::lane_delivery:
            if (const std::string_view reason = network_->lanes().why_lost(event.subject);
                !reason.empty())
                return lose(event, reason);
            if (machine.past && event.message->cause.value > machine.past->last_boot)
                machine.past->new_lanes.insert(event.message->link_from);
            return instance.deliver(std::move(event.message));
        case pending_kind::local:
            if (options_.admits_local && !admits_local(machine, event)) return;
            return instance.deliver_local(std::move(event.message));
        case pending_kind::timer:
            if (options_.admits_local && !admits_local(machine, event)) return;
            return fire(machine, std::move(event));
        case pending_kind::peer_down:
            return instance.peer_down(node_id::from_bits(event.subject));
        case pending_kind::peer_silent:
            return instance.peer_down(node_id::from_bits(event.subject), "no sign of life");
        case pending_kind::peer_up:
            return network_->connections.peer_up_at(machine, node_id::from_bits(event.subject));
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
void world::prefetch_events() const {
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
    } catch (const bound_reached& bound) {  // from a connection or a callback of after()
        record_node(event_kind::bound, hosts_.front().id, bound.which);
    }
    in_event_ = false;
    if (options_.event_done) options_.event_done();
}

bool world::step() {
    crashed_nodes_.clear();
    old_disks_.clear();
    if (end_ || quiescent()) return false;
    if (handled_ >= options_.events_max) {
        record_node(event_kind::bound, hosts_.front().id, "step bound");
        return false;
    }
    ++handled_;
    count_progress();
    prefetch_events();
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
    const std::uint32_t index = host_index(id);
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
    run_event([&] {
        if (!is_local(*message)) return machine.running->deliver_admitted(std::move(message));
        if (!message->is_timer) return machine.running->deliver_local(std::move(message));
        fire(machine, {pending_kind::timer, host_index(machine.id), machine.incarnation, 0,
                       std::move(message)});
    });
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
        event.kind == pending_kind::delivery || event.kind == pending_kind::lane_delivery;
    if (!in_flight && (event.kind != pending_kind::timer || event.message->is_timer)) return;
    const envelope& message = *event.message;
    // If the node has restarted, this would close a connection of its new incarnation.
    if (message.is_letter && !hosts_[event.host].running)
        network_->connections.notify_peer_down(message.link_from, message.link_to);
    record({event_kind::drop, now_, message.link_to, message.destination, &message, message.cause,
            reason});
}

std::uint64_t world::push(time_point time, pending&& event) {
    // Stops a handler that sends in an infinite loop.
    if (space_.queue_->size() >= options_.pending_max) throw bound_reached{"pending_max"};
    return space_.queue_->push(time, now_, std::move(event));
}

std::uint64_t world::push_for(std::uint32_t index, pending_kind kind, time_point time,
                              envelope_ptr&& message) {
    return push(time, {kind, index, hosts_[index].incarnation, 0, std::move(message)});
}

timer_id world::start_timer(duration delay, envelope_ptr message) {
    envelope& timer = *message;
    const std::uint32_t index = host_index(timer.destination.node);
    // Tickets start at 0, but timer_id 0 means no timer.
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
    if (options_.timer_cancelled) options_.timer_cancelled(timer);
    if (stalls_ == 0) return;
    for (host& machine : hosts_) {
        std::erase_if(machine.stalled, [&](const pending& event) {
            return event.kind == pending_kind::timer && event.message->timer == timer;
        });
    }
}

std::vector<const envelope*> world::under_way_to(node_id id) const {
    return space_.queue_->messages_to(host_index(id));
}

void world::after(duration delay, std::function<void()> action) {
    if (actions_free_.empty()) {
        actions_free_.push_back(actions_.size());
        actions_.emplace_back();
    }
    const std::uint64_t number = actions_free_.back();
    push(later(now_, delay), {.kind = pending_kind::action, .subject = number, .message = nullptr});
    actions_[number] = std::move(action);
    actions_free_.pop_back();
}

bool world::only_timers_wait() const { return space_.queue_->only_timers(); }

bool world::is_idle() const { return space_.queue_->empty(); }

bool world::is_connected() const { return !network_->connections.table().is_any_missing(); }

void world::links_changed() { network_->connections.links_changed(); }

void world::post(envelope_ptr message) {
    const std::uint32_t index = host_index(message->destination.node);
    push_for(index, pending_kind::local, now_, std::move(message));
}

// ---- node lookup -------------------------------------------------------------------------------

running_node* world::find(node_id id) {
    const auto index = find_index(id);
    return index ? hosts_[*index].running.get() : nullptr;
}

std::uint32_t world::host_index(node_id id) const {
    if (const auto index = find_index(id)) return *index;
    throw std::out_of_range("this world has no node " + id.name());
}

world::host& world::host_of(node_id id) { return hosts_[host_index(id)]; }
const world::host& world::host_of(node_id id) const { return hosts_[host_index(id)]; }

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
