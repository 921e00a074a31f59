#include "trial_run.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <partita/runtime/overlay_change.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/sim/progress.hpp>

#include "generate.hpp"

namespace partita::detail {
namespace {

/// Overlay messages contain addresses, so each node uses the one that its peers recorded.
overlay_factory at_recorded_addresses(const overlay_factory& factory,
                                      const recorded_network& recording) {
    std::map<std::pair<node_id, std::uint64_t>, std::string> addresses;
    for (const recorded_change& each : recording.changes) {
        if (each.kind == event_kind::arrive && each.news.what == peer_change::kind::up)
            addresses[{each.news.peer.id, each.news.number}] = each.news.peer.address;
    }
    return [factory, addresses](peer_spec self, std::uint64_t incarnation) {
        if (const auto match = addresses.find({self.id, incarnation}); match != addresses.end())
            self.address = match->second;
        return factory(self, incarnation);
    };
}

world_options options_of(const prepared_schedule& schedule, const run_options& config,
                         observer* listener, recorded_timers_by_node& timers) {
    const application& application = *schedule.application;
    world_options options;
    options.seed = schedule.seed;
    options.latency = schedule.latency;
    options.link = schedule.link;
    const std::size_t scale = (schedule.nodes.size() + 15) / 16;
    options.events_max = application.bounds.events_max * scale;
    options.pending_max = application.bounds.pending_max * scale;
    options.node.mailbox_max = application.bounds.mailbox_max;
    options.node.channels = schedule.channels;
    options.overlay = schedule.overlay;
    options.detail = config.detail;
    options.listener = listener;
    if (config.recorded == nullptr) return options;
    options.fate = config.recorded->fate;
    options.node.delivery.incarnation_assumed = 0;  // as on sockets
    options.pending_max += config.recorded->changes.size();
    if (config.recorded->has_timers) {
        options.replace_ports = [&timers](node_id id, ports& node_ports) {
            auto& queue = timers[id];
            queue = std::make_unique<recorded_timers>(*node_ports.clock);
            node_ports.clock = queue.get();
            node_ports.tasks = queue.get();
        };
    }
    if (schedule.overlay)
        options.overlay = at_recorded_addresses(schedule.overlay, *config.recorded);
    return options;
}

world_options with_nemesis(world_options options, nemesis& faults,
                           const cluster_boundary& boundary) {
    if (!options.fate) {  // a replay has the sites of real nodes
        options.timer_due = [&](node_id id, const envelope& timer) {
            if (!boundary.is_outside(id)) faults.at_timer(id, timer);
        };
        options.peer_changed = [&](node_id id, node_id peer) {
            if (!boundary.is_outside(id)) faults.at_peer(id, peer);
        };
        options.event_done = [&faults] { faults.after_event(); };
        options.take_released = [&faults](node_id id) { return faults.waits().take_next(id); };
    }
    // In a replay, the recording supplies the events that happened at quiescence.
    if (!options.replace_ports) options.when_idle = [&faults] { return faults.when_quiet(); };
    options.passes = [&faults](node_id from, node_id to) { return !faults.is_cut(from, to); };
    options.disk = [&](node_id id, disk_operation& request) {
        if (!boundary.is_outside(id)) faults.at_disk(id, request);
    };
    return options;
}

result<void> apply_custom(const prepared_schedule& schedule, world& simulation,
                          const read_fault& fault) {
    const custom_fault& definition = *schedule.application->find_custom_fault(fault.name);
    for (const node_id id : definition.on_node ? fault.nodes() : schedule.nodes) {
        node* const host = simulation.find(id);
        if (host == nullptr) continue;
        if (auto status = definition.strike(*host, fault.arguments.words, fault.ends); !status)
            return status;
    }
    return {};
}

/// A hash that differs between almost all schedules.
std::uint64_t salt_of(const prepared_schedule& schedule) {
    std::uint64_t salt = schedule.seed;
    for (const prepared_step& each : schedule.steps) {
        const auto* const wait = std::get_if<wait_step>(&each);
        const std::int64_t time = wait == nullptr ? 1 : wait->duration.count();
        salt = mix_bits(salt + static_cast<std::uint64_t>(time));
    }
    return salt;
}

race_log* races_for(const trial_query& query) {
    if (query.contents != wanted::offers) return nullptr;
    for (const fault_kind each : {fault_kind::order, fault_kind::delay, fault_kind::reordering})
        if (query.plan->reverses(each)) return query.races;
    return nullptr;
}

bool skips_unobservable(const trial_query& query) {
    return query.contents == wanted::offers && query.plan->skips_unobservable;
}

bool needs_repetition(const prepared_schedule& schedule, const trial_query& query) {
    return schedule.application->bounds.repeats_max > duration{0} ||
           (skips_unobservable(query) && query.plan->allows(fault_kind::crash));
}

decision_set concatenated(const decision_set& first, std::span<const decision> second) {
    decision_set decisions;
    decisions.reserve(first.size() + second.size());
    decisions.insert(decisions.end(), first.begin(), first.end());
    decisions.insert(decisions.end(), second.begin(), second.end());
    return decisions;
}

std::uint32_t overlapping_in(const history& commands) {
    std::uint32_t count = 0;
    std::uint64_t last_response = 0;
    for (const operation& each : commands) {
        if (each.invoked_position < last_response) ++count;
        last_response = std::max(last_response, each.responded_position);
    }
    return count;
}

}  // namespace

trial_run::trial_run(const prepared_schedule& schedule, std::span<const decision> decisions,
                     const trial_query& query, const run_options& config, workspace& space)
    : schedule_(schedule),
      driver_(schedule, *this, !schedule.decisions.empty() || !decisions.empty()),
      meter_(query.contents == wanted::tally ? std::make_unique<behaviour_meter>(config.listener)
                                             : nullptr),
      races_(races_for(query)),
      repetition_(meter_   ? static_cast<observer*>(meter_.get())
                  : races_ ? races_
                           : config.listener),
      boundary_(schedule.application->outside_nodes
                    ? schedule.application->outside_nodes(schedule.settings)
                    : std::vector<node_id>{}),
      world_(with_nemesis(
                 options_of(schedule, config,
                            needs_repetition(schedule, query) ? &repetition_ : repetition_.next(),
                            timers_),
                 nemesis_, boundary_),
             space),
      chooser_(concatenated(schedule.decisions, decisions), schedule.decisions.size()),
      nemesis_(environment(query, config.recorded), schedule.application->rewrites,
               schedule.actions),
      recorded_(config.recorded) {
    driver_.marks_steps = config.detail == trace_detail::full;
    asked_sites sites = asked_sites::of(schedule.decisions, schedule.actions);
    sites.add(asked_sites::of(decisions, schedule.actions));
    if (races_ != nullptr) {
        races_->reset({.world = &world_,
                       .faults = &nemesis_,
                       .plan = query.plan,
                       .nodes = schedule.nodes,
                       .next = config.listener,
                       .copies = query.copies,
                       .is_opaque = schedule.overlay || !schedule.decisions.empty()});
    }
    if (query.contents == wanted::offers) {
        chooser_.take_offers(*query.words);
        nemesis_.offer(*query.plan, query.alternatives, *query.words);
        for (const node_id id : schedule.faulty) nemesis_.expect_faulty(id);
    } else if (query.contents >= wanted::sites) {
        // A search that mutates whole schedules has no decisions to name, so it needs no
        // vocabulary.
        const bool varies = query.contents == wanted::tally;
        chooser_.take_labels(varies ? nullptr : query.words);
        if (varies) chooser_.thin_out(salt_of(schedule));
        sites.add({.messages = true, .nodes = true, .disks = true, .unsynced = true});
    }
    nemesis_.ask(chooser_, sites);
}

nemesis_environment trial_run::environment(const trial_query& query,
                                           const recorded_network* recorded) {
    nemesis_environment hooks;
    hooks.recorded = recorded != nullptr;
    hooks.settles_by_quiet = recorded == nullptr || recorded->has_timers;
    if (recorded == nullptr) hooks.wake = [this](node_id id) { world_.wake(id); };
    if (skips_unobservable(query)) hooks.observable = &repetition_.observable();
    // A random search skips these numerous sites and restarts nodes between steps instead.
    hooks.after_others =
        recorded == nullptr && (query.contents != wanted::tally || schedule_.after_others);
    hooks.arrivals = races_;
    hooks.control = &boundary_.around(world_.control());
    hooks.events = &world_.events();
    hooks.now = [this] { return world_.now(); };
    hooks.after = [this](duration delay, std::function<void()> action) {
        world_.after(delay, std::move(action));
    };
    hooks.seed = world_.seed_of("nemesis");
    hooks.find = [this](node_id id) -> node* { return world_.find(id); };
    hooks.links_changed = [this] { world_.links_changed(); };
    hooks.custom = [this](const read_fault& fault) {
        return apply_custom(schedule_, world_, fault);
    };
    return hooks;
}

outcome trial_run::run() {
    driver_.guard([this] {
        const application& application = *schedule_.application;
        std::vector<node_id> all = boundary_.outside();
        if (!all.empty()) all.insert(all.begin(), schedule_.nodes.begin(), schedule_.nodes.end());
        world_.start(all.empty() ? schedule_.nodes : all, [&](node& host) {
            count_progress();
            if (!boundary_.is_outside(host.id())) nemesis_.attach(host);
            if (!application.overlays.empty()) know_overlays(host, application.overlays);
            if (application.start) application.start(host, schedule_.settings);
        });
        if (recorded_ != nullptr) {
            replay_changes();  // also determines when the first step begins
        } else if (schedule_.overlay) {
            wait_for_members();
        } else if (!world_.is_connected()) {
            constexpr duration bound = std::chrono::seconds(1);
            (void)world_.run_until([this] { return world_.is_connected(); },
                                   later(world_.now(), bound));
        }
        driver_.run();
    });
    outcome report = std::move(driver_.output);
    chooser_.report(report);
    if (races_ != nullptr) races_->report(report);
    report.unobservable = nemesis_.unobservable();
    report.named_holds = nemesis_.waits().named();
    if (meter_) fill_tally(report);
    report.counters = {world_.trace().size(), world_.now().time_since_epoch()};
    report.virtual_time = report.counters.virtual_time;
    report.overlapping = overlapping_in(report.history);
    report.trace_hash = world_.trace().hash();
    return report;
}

void trial_run::fill_tally(outcome& report) {
    meter_->report(report.tally);
    report.tally.time = world_.now().time_since_epoch();
    const std::vector<command_definition>& commands = schedule_.application->commands;
    report.tally.commands.resize(commands.size());
    for (const operation& each : report.history) {
        const auto index = schedule_.application->find_command(each.command.name) - commands.data();
        ++report.tally.commands[static_cast<std::size_t>(index)]
                               [static_cast<std::size_t>(each.response.kind)];
        if (each.response.kind == response_kind::ok)
            report.tally.slowest = std::max(report.tally.slowest, each.responded - each.invoked);
    }
}

/// Whether the graph of connections is connected.
bool trial_run::is_cluster_connected() {
    std::set<node_id> reached{schedule_.nodes.front()};
    std::vector<node_id> frontier{schedule_.nodes.front()};
    while (!frontier.empty()) {
        const node* const host = world_.find(frontier.back());
        frontier.pop_back();
        if (host == nullptr) return false;
        for (const node_id each : host->connected()) {
            if (reached.insert(each).second) frontier.push_back(each);
        }
    }
    return reached.size() == schedule_.nodes.size();
}

/// Waits until every node knows and can reach every other, as in the orderly start of a real
/// cluster. With partial views, waits until the cluster is connected. Gives up after a bound if
/// faults prevent that.
void trial_run::wait_for_members() {
    constexpr duration bound = std::chrono::seconds(30);
    const std::vector<node_id>& nodes = schedule_.nodes;
    node* const first = world_.find(nodes.front());
    const bool some_know_all = first == nullptr || first->overlay().knows_all();
    // A client of a server only needs to know a server.
    const auto is_guest = [&](node& member) {
        return some_know_all && !member.overlay().knows_all();
    };
    auto missing = nodes.begin();  // the node that failed the last check
    const auto complete = [&] {
        const auto knows_all = [&](node_id id) {
            node* const host = world_.find(id);
            if (host == nullptr) return false;
            const std::size_t count = host->members().size();
            return count == nodes.size() || (count > 1 && is_guest(*host));
        };
        const auto reaches_all = [&](node_id id) {
            const overlay& routes = world_.find(id)->overlay();
            if (is_guest(*world_.find(id))) return routes.next_hop(nodes.front()).has_value();
            return std::ranges::all_of(nodes, [&](node_id other) {
                return other == id || routes.next_hop(other).has_value();
            });
        };
        // This runs after every event, so test the cheapest condition first: the node that failed
        // last, then the membership of all nodes, then the routes.
        if (!knows_all(*missing)) return false;
        missing = std::ranges::find_if_not(nodes, knows_all);
        if (missing != nodes.end()) return false;
        missing = nodes.begin();
        return std::ranges::all_of(nodes, reaches_all);
    };
    const time_point limit = later(world_.now(), bound);
    constexpr duration pause = std::chrono::seconds(1);
    const time_point patience = some_know_all ? limit : later(world_.now(), pause);
    if (world_.run_until(complete, patience) || some_know_all) return;
    while (!world_.end() && world_.now() < limit && !is_cluster_connected()) world_.run_for(pause);
}

std::optional<trial_end> trial_run::end() {
    if (bad_argument_)
        return trial_end{verdict::inconclusive, {"schedule", "bad argument", *bad_argument_}};
    if (!world_.end()) return std::nullopt;
    return end_by(world_.end()->kind, world_.end()->node, world_.end()->text);
}

/// In a replay, advances to the recorded start of the step.
void trial_run::begin_step() {
    only_repeats_ = false;
    if (recorded_ == nullptr || steps_ >= recorded_->step_times.size()) return;
    const time_point start = recorded_->step_times[steps_++];
    if (start > world_.now()) world_.run_for(start - world_.now());
}

void trial_run::replay_changes() {
    for (const recorded_change& each : recorded_->changes) {
        world_.after(each.at - world_.now(), [this, &each] { replay_change(each); });
    }
}

void trial_run::replay_change(const recorded_change& change) {
    node_control_port& control = world_.control();
    if (change.kind == event_kind::restart) return control.restart(change.node);
    running_node* const host = world_.find(change.node);
    if (host == nullptr) return;
    switch (change.kind) {
        case event_kind::crash:
            nemesis_.waits().lose(change.node);
            return control.crash(change.node);
        case event_kind::pause:
            return control.pause(change.node);
        case event_kind::resume:
            return control.resume(change.node);
        case event_kind::fault:
            return (void)nemesis_.release_oldest(change.node);
        case event_kind::fire:
        case event_kind::delay: {
            const bool held = change.kind == event_kind::delay;
            envelope_ptr next = timers_.at(change.node)->take_next(held);
            if (next) host->deliver_timer(std::move(next));
            return;
        }
        case event_kind::deliver:
            if (change.news.reason.empty()) {
                host->join(change.news.peer);
            } else {
                (void)switch_overlay(*host, change.news.reason);
            }
            if (!recorded_->has_timers) return;
            if (envelope_ptr message = timers_.at(change.node)->take_last())
                host->deliver_timer(std::move(message));
            return;
        default:
            return host->hear(change.news);
    }
}

bool trial_run::quiescent() {
    world_.deliver_released();
    const bool waits = std::ranges::any_of(timers_, [this](const auto& each) {
        return world_.find(each.first) != nullptr && !each.second->empty();
    });
    return only_repeats_ || (!waits && world_.quiescent());
}

time_point trial_run::deadline(time_point fallback) const {
    if (recorded_ == nullptr) return fallback;
    return steps_ < recorded_->step_times.size() ? recorded_->step_times[steps_] : recorded_->end;
}

void trial_run::wait(duration time) {
    begin_step();
    if (recorded_ != nullptr) return;
    nemesis_.waits().expect_steps(true);
    const time_point limit = later(world_.now(), time);
    if (meter_ && time >= long_wait) {
        // A random search draws long waits because they are cheap. Under faults retries may go on
        // for all of that time; then it drops the trial.
        const std::uint64_t events_max = world_.events_handled() + long_wait_events_max;
        if (world_.run_until([&] { return world_.events_handled() > events_max; }, limit))
            throw bound_reached{"step bound"};
    }
    world_.run_for(limit - world_.now());
    nemesis_.waits().expect_steps(false);
}

result<void> trial_run::inject(const read_fault& fault) {
    begin_step();
    world_.deliver_released();
    return nemesis_.inject(fault);
}

std::size_t trial_run::begin(const command_definition& definition, const command& command,
                             node_id id) {
    begin_step();
    const std::size_t number = clients_.size();
    if (recorded_ == nullptr) {
        world_.deliver_released(id);
        const duration pause = nemesis_.before_command(number + 1);
        // Complete the restarts that are due before anything else happens.
        world_.run_until([] { return true; }, world_.now());
        if (pause > duration{0}) world_.run_for(pause);
    }
    client& caller = *clients_.emplace_back(std::make_unique<client>(id));
    caller.record.invoked = world_.now();
    caller.record.invoked_position = ++position_;
    world_.events().record(
        {event_kind::invoke, caller.record.invoked, id, {}, nullptr, {}, driver_.command_text});
    node* const host = world_.find(id);
    if (host == nullptr || world_.is_paused(id)) {
        respond(caller, response::unknown(host == nullptr ? "node down" : "node paused"));
        return number;
    }
    caller.host = host;
    caller.incarnation = host->incarnation();
    // A unique name displaces no actor and gives each command its own random numbers.
    host->spawn_fiber("command " + std::to_string(number + 1), [&](fiber_context& self) {
        response answer;
        try {
            answer = definition.run(self, command, schedule_.settings);
        } catch (const bad_argument& error) {
            if (!bad_argument_) bad_argument_ = error.what();
            answer = response::fail("bad argument");
        }
        if (caller.responded()) return;  // the client has stopped waiting
        if (command.background) {
            respond(caller, std::move(answer));
        } else {
            caller.answer = std::move(answer);  // recorded after the fiber ends
        }
    });
    nemesis_.after_command(id, number + 1);
    return number;
}

/// Whether the client's node has crashed, which makes the outcome of the command unknown.
bool trial_run::host_crashed(const client& caller) {
    const node* const host = world_.find(caller.host_id);
    return host != caller.host || host->incarnation() != caller.incarnation;
}

void trial_run::respond(client& caller, response answer) {
    caller.record.responded = world_.now();
    caller.record.responded_position = ++position_;
    world_.events().record(
        {event_kind::respond, world_.now(), caller.host_id, {}, nullptr, {}, to_text(answer)});
    caller.record.response = answer;
    caller.answer = std::move(answer);
}

bool trial_run::is_finished(std::size_t handle) {
    const client& caller = *clients_[handle];
    if (recorded_ != nullptr) world_.run_until([] { return false; }, deadline({}));
    return caller.responded() || host_crashed(caller);
}

std::optional<operation> trial_run::finish(std::size_t handle) {
    client& caller = *clients_[handle];
    if (caller.responded()) return caller.record;
    // With heartbeats, a held message must not use up the command's time bound.
    time_point start = caller.record.invoked;
    while (!world_.run_until([&] { return caller.answer || host_crashed(caller); },
                             deadline(later(start, schedule_.application->bounds.command_max))) &&
           recorded_ == nullptr && !world_.end() && nemesis_.waits().end_all())
        start = world_.now();
    if (caller.responded()) return caller.record;
    if (host_crashed(caller)) caller.answer = response::unknown("node down");
    if (!caller.answer && world_.is_paused(caller.host_id)) {
        caller.answer = response::unknown("node paused");
    }
    if (world_.end() || !caller.answer) return std::nullopt;
    respond(caller, *caller.answer);
    return caller.record;
}

void trial_run::settle() {
    begin_step();
    nemesis_.settle();
    const trial_bounds& bounds = schedule_.application->bounds;
    if (bounds.repeats_max > duration{0}) repetition_.begin(world_.now());
    const auto only_repeats = [&] {
        // Real nodes do not end early, so neither does a replay.
        return recorded_ == nullptr && bounds.repeats_max > duration{0} &&
               world_.now() - repetition_.since() >= bounds.repeats_max &&
               world_.only_timers_wait() && !nemesis_.when_quiet();
    };
    // Idle time costs nothing: a late message gets its chance even after a timer of an hour.
    constexpr int jumps_max = 16;
    int jumps = 0;
    const auto jumps_beyond = [&](time_point limit) {
        return limit - world_.now() >= bounds.settle_max / 8 && has_late_messages() &&
               jumps++ < jumps_max && world_.step();
    };
    for (;;) {
        // A node that restarts late has as much time as the others had.
        const time_point start = std::max(world_.now(), nemesis_.last_fault());
        const time_point half = deadline(later(start, bounds.settle_max / 2));
        only_repeats_ = world_.run_until(only_repeats, half);
        if (only_repeats_ || world_.end()) return;
        if (recorded_ == nullptr) {
            if (world_.is_idle()) return;
            if (jumps_beyond(half)) continue;
            // With heartbeats the world is never idle, so end the waits for quiescence.
            nemesis_.waits().allow(false);
            nemesis_.waits().end_all();
            (void)nemesis_.restart_oldest();
        }
        only_repeats_ = world_.run_until(only_repeats, deadline(later(start, bounds.settle_max)));
        if (only_repeats_ || world_.end() || nemesis_.last_fault() <= start) return;
    }
}

bool trial_run::has_late_messages() {
    return !nemesis_.waits().empty() ||
           (!world_.only_timers_wait() && std::ranges::any_of(schedule_.nodes, [this](node_id id) {
               return !world_.under_way_to(id).empty();
           }));
}

}  // namespace partita::detail
