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

/// Overlays tell each other where nodes are: there, as others heard it.
overlay_factory at_recorded_addresses(const overlay_factory& made, const recorded_network& from) {
    std::map<std::pair<node_id, std::uint64_t>, std::string> known;
    for (const recorded_change& each : from.changes) {
        if (each.kind == event_kind::arrive && each.news.what == peer_change::kind::up)
            known[{each.news.peer.id, each.news.number}] = each.news.peer.address;
    }
    return [made, known](peer_spec self, std::uint64_t incarnation) {
        if (const auto there = known.find({self.id, incarnation}); there != known.end())
            self.address = there->second;
        return made(self, incarnation);
    };
}

world_options options_of(const prepared_schedule& schedule, const run_options& with,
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
    options.detail = with.detail;
    options.listener = listener;
    if (with.recorded != nullptr) {
        options.fate = with.recorded->fate;
        options.node.delivery.incarnation_assumed = 0;  // as on sockets
        options.pending_max += with.recorded->changes.size();
    }
    if (with.recorded != nullptr && with.recorded->has_timers) {
        options.replace_ports = [&timers](node_id id, ports& used) {
            auto& own = timers[id];
            own = std::make_unique<recorded_timers>(*used.clock);
            used.clock = own.get();
            used.tasks = own.get();
        };
    }
    if (with.recorded != nullptr && schedule.overlay)
        options.overlay = at_recorded_addresses(schedule.overlay, *with.recorded);
    return options;
}

world_options with(world_options options, nemesis& faults) {
    if (!options.fate) {  // a replay has the sites of real nodes
        options.timer_due = [&faults](node_id here, const envelope& timer) {
            faults.at_timer(here, timer);
        };
        options.peer_changed = [&faults](node_id here, node_id peer) {
            faults.at_peer(here, peer);
        };
        options.event_done = [&faults] { faults.after_event(); };
        options.take_released = [&faults](node_id here) { return faults.waits().take_next(here); };
    }
    // In a replay, what happened when all was quiet is recorded.
    if (!options.replace_ports) options.when_idle = [&faults] { return faults.when_quiet(); };
    options.passes = [&faults](node_id from, node_id to) { return !faults.is_cut(from, to); };
    options.disk = [&faults](node_id here, disk_operation& what) { faults.at_disk(here, what); };
    return options;
}

result<void> apply_custom(const application& application, world& in, const read_fault& known) {
    const custom_fault& own = *application.find_custom_fault(known.name);
    for (const node_id id : own.on_node ? known.nodes() : in.control().nodes()) {
        node* const running = in.find(id);
        if (running == nullptr) continue;
        if (auto struck = own.strike(*running, known.arguments.words, known.ends); !struck)
            return struck;
    }
    return {};
}

/// Another one for nearly every schedule.
std::uint64_t salt_of(const prepared_schedule& schedule) {
    std::uint64_t salt = schedule.seed;
    for (const prepared_step& each : schedule.steps) {
        const auto* const wait = std::get_if<wait_step>(&each);
        const std::int64_t time = wait == nullptr ? 1 : wait->duration.count();
        salt = mix_bits(salt + static_cast<std::uint64_t>(time));
    }
    return salt;
}

race_log* races_for(const inquiry& asked) {
    if (asked.what != wanted::offers) return nullptr;
    for (const fault_kind each : {fault_kind::order, fault_kind::delay, fault_kind::reordering})
        if (asked.plan->reverses(each)) return asked.races;
    return nullptr;
}

bool skips_unobservable(const inquiry& asked) {
    return asked.what == wanted::offers && asked.plan->skips_unobservable;
}

bool needs_repetition(const prepared_schedule& schedule, const inquiry& asked) {
    return schedule.application->bounds.repeats_max > duration{0} ||
           (skips_unobservable(asked) && asked.plan->allows(fault_kind::crash));
}

decision_set joined(const decision_set& own, std::span<const decision> more) {
    decision_set all;
    all.reserve(own.size() + more.size());
    all.insert(all.end(), own.begin(), own.end());
    all.insert(all.end(), more.begin(), more.end());
    return all;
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
                     const inquiry& asked, const run_options& given, workspace& space)
    : schedule_(schedule),
      driver_(schedule, *this, !schedule.decisions.empty() || !decisions.empty()),
      meter_(asked.what == wanted::tally ? std::make_unique<behaviour_meter>(given.listener)
                                         : nullptr),
      races_(races_for(asked)),
      repetition_(meter_   ? static_cast<observer*>(meter_.get())
                  : races_ ? races_
                           : given.listener),
      world_(with(options_of(schedule, given,
                             needs_repetition(schedule, asked) ? &repetition_ : repetition_.next(),
                             timers_),
                  nemesis_),
             space),
      choices_(joined(schedule.decisions, decisions), schedule.decisions.size()),
      nemesis_(environment(asked, given.recorded), schedule.application->rewrites,
               schedule.actions),
      recorded_(given.recorded) {
    driver_.marks_steps = given.detail == trace_detail::full;
    asked_sites sites = asked_sites::of(schedule.decisions, schedule.actions);
    sites.add(asked_sites::of(decisions, schedule.actions));
    if (races_ != nullptr) {
        races_->reset({.world = &world_,
                       .faults = &nemesis_,
                       .plan = asked.plan,
                       .nodes = schedule.nodes,
                       .next = given.listener,
                       .copies = asked.copies,
                       .is_opaque = schedule.overlay || !schedule.decisions.empty()});
    }
    if (asked.what == wanted::offers) {
        choices_.take_offers(*asked.words);
        nemesis_.offer(*asked.plan, asked.alternatives, *asked.words);
        for (const node_id id : schedule.faulty) nemesis_.expect_faulty(id);
    } else if (asked.what >= wanted::sites) {
        // Who varies whole schedules carries no decisions that would have to be spelled.
        const bool varies = asked.what == wanted::tally;
        choices_.take_labels(varies ? nullptr : asked.words);
        if (varies) choices_.thin_out(salt_of(schedule));
        sites.add({.messages = true, .nodes = true, .disks = true, .unsynced = true});
    }
    nemesis_.ask(choices_, sites);
}

nemesis_environment trial_run::environment(const inquiry& asked, const recorded_network* recorded) {
    nemesis_environment outside;
    outside.recorded = recorded != nullptr;
    outside.settles_by_quiet = recorded == nullptr || recorded->has_timers;
    if (recorded == nullptr) outside.wake = [this](node_id id) { world_.wake(id); };
    if (skips_unobservable(asked)) outside.observable = &repetition_.observable();
    // They are too many for a random search, which restarts nodes between steps instead.
    outside.after_others =
        recorded == nullptr && (asked.what != wanted::tally || schedule_.after_others);
    outside.arrivals = races_;
    outside.control = &world_.control();
    outside.events = &world_.events();
    outside.now = [this] { return world_.now(); };
    outside.after = [this](duration delay, std::function<void()> action) {
        world_.after(delay, std::move(action));
    };
    outside.seed = world_.seed_of("nemesis");
    outside.find = [this](node_id id) -> node* { return world_.find(id); };
    outside.links_changed = [this] { world_.links_changed(); };
    outside.custom = [this](const read_fault& fault) {
        return apply_custom(*schedule_.application, world_, fault);
    };
    return outside;
}

outcome trial_run::run() {
    driver_.guard([this] {
        const application& application = *schedule_.application;
        world_.start(schedule_.nodes, [&](node& fresh) {
            count_progress();
            nemesis_.attach(fresh);
            if (!application.overlays.empty()) know_overlays(fresh, application.overlays);
            if (application.start) application.start(fresh, schedule_.settings);
        });
        if (recorded_ != nullptr) {
            follow_recording();  // and the first step says when it begins
        } else if (schedule_.overlay) {
            wait_for_members();
        } else if (!world_.is_connected()) {
            constexpr duration bound = std::chrono::seconds(1);
            (void)world_.run_until([this] { return world_.is_connected(); },
                                   later(world_.now(), bound));
        }
        driver_.play();
    });
    outcome made = std::move(driver_.so_far);
    choices_.report(made);
    if (races_ != nullptr) races_->report(made);
    made.unobservable = nemesis_.unobservable();
    made.named_holds = nemesis_.waits().named();
    if (meter_) take_tally(made);
    made.counters = {world_.trace().size(), world_.now().time_since_epoch()};
    made.virtual_time = made.counters.virtual_time;
    made.overlapping = overlapping_in(made.history);
    made.trace_hash = world_.trace().hash();
    return made;
}

void trial_run::take_tally(outcome& into) {
    meter_->report(into.tally);
    into.tally.time = world_.now().time_since_epoch();
    const std::vector<command_definition>& known = schedule_.application->commands;
    into.tally.commands.resize(known.size());
    for (const operation& each : into.history) {
        const auto which = schedule_.application->find_command(each.command.name) - known.data();
        ++into.tally.commands[static_cast<std::size_t>(which)]
                             [static_cast<std::size_t>(each.response.kind)];
        if (each.response.kind == response_kind::ok)
            into.tally.slowest = std::max(into.tally.slowest, each.responded - each.invoked);
    }
}

/// Whether there is a way over connections from every node to every other.
bool trial_run::holds_together() {
    std::set<node_id> reached{schedule_.nodes.front()};
    std::vector<node_id> left{schedule_.nodes.front()};
    while (!left.empty()) {
        const node* const running = world_.find(left.back());
        left.pop_back();
        if (running == nullptr) return false;
        for (const node_id each : running->connected()) {
            if (reached.insert(each).second) left.push_back(each);
        }
    }
    return reached.size() == schedule_.nodes.size();
}

/// Steps begin when every node knows every other (without an overlay: when those are connected who
/// want to be), as they would begin in an orderly start of a real cluster; where each knows a few,
/// when the connections hold all together; under faults that keep them from it, after a while.
void trial_run::wait_for_members() {
    constexpr duration bound = std::chrono::seconds(30);
    const std::vector<node_id>& all = schedule_.nodes;
    node* const first = world_.find(all.front());
    const bool some_know_all = first == nullptr || first->overlay().knows_all();
    // Of guests of a server it is enough that they have one.
    const auto is_guest = [&](node& here) { return some_know_all && !here.overlay().knows_all(); };
    auto missing = all.begin();  // who did not know all when last asked
    const auto complete = [&] {
        const auto knows_all = [&](node_id id) {
            node* const running = world_.find(id);
            if (running == nullptr) return false;
            const std::size_t known = running->members().size();
            return known == all.size() || (known > 1 && is_guest(*running));
        };
        const auto reaches_all = [&](node_id id) {
            const overlay& ways = world_.find(id)->overlay();
            if (is_guest(*world_.find(id))) return ways.next_hop(all.front()).has_value();
            return std::all_of(all.begin(), all.end(), [&](node_id other) {
                return other == id || ways.next_hop(other).has_value();
            });
        };
        // Asked after each event: the dear question only when the cheap one is answered, and that
        // by all only when it is by the one who was the last to say no.
        if (!knows_all(*missing)) return false;
        missing = std::find_if_not(all.begin(), all.end(), knows_all);
        if (missing != all.end()) return false;
        missing = all.begin();
        return std::all_of(all.begin(), all.end(), reaches_all);
    };
    const time_point limit = later(world_.now(), bound);
    constexpr duration pause = std::chrono::seconds(1);
    const time_point patience = some_know_all ? limit : later(world_.now(), pause);
    if (world_.run_until(complete, patience) || some_know_all) return;
    while (!world_.end() && world_.now() < limit && !holds_together()) world_.run_for(pause);
}

std::optional<trial_end> trial_run::end() {
    if (bad_argument_)
        return trial_end{verdict::inconclusive, {"schedule", "bad argument", *bad_argument_}};
    if (!world_.end()) return std::nullopt;
    return end_by(world_.end()->kind, world_.end()->node, world_.end()->text);
}

/// With a recording, a step begins when it began there.
void trial_run::begin_step() {
    at_rest_ = false;
    if (recorded_ == nullptr || steps_ >= recorded_->step_times.size()) return;
    const time_point at = recorded_->step_times[steps_++];
    if (at > world_.now()) world_.run_for(at - world_.now());
}

void trial_run::follow_recording() {
    for (const recorded_change& each : recorded_->changes) {
        world_.after(each.at - world_.now(), [this, &each] { follow(each); });
    }
}

void trial_run::follow(const recorded_change& change) {
    node_control_port& control = world_.control();
    if (change.kind == event_kind::restart) return control.restart(change.node);
    running_node* const running = world_.find(change.node);
    if (running == nullptr) return;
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
            if (next) running->deliver_timer(std::move(next));
            return;
        }
        case event_kind::deliver:
            if (change.news.reason.empty()) {
                running->join(change.news.peer);
            } else {
                (void)switch_overlay(*running, change.news.reason);
            }
            if (!recorded_->has_timers) return;
            if (envelope_ptr own = timers_.at(change.node)->take_last())
                running->deliver_timer(std::move(own));
            return;
        default:
            return running->hear(change.news);
    }
}

bool trial_run::quiescent() {
    world_.deliver_released();
    const bool waits = std::ranges::any_of(timers_, [this](const auto& each) {
        return world_.find(each.first) != nullptr && !each.second->empty();
    });
    return at_rest_ || (!waits && world_.quiescent());
}

time_point trial_run::limit_of(time_point usual) const {
    if (recorded_ == nullptr) return usual;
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
        // Who restarts now does so before anything else happens.
        world_.run_until([] { return true; }, world_.now());
        if (pause > duration{0}) world_.run_for(pause);
    }
    client& mine = *clients_.emplace_back(std::make_unique<client>(id));
    mine.done.invoked = world_.now();
    mine.done.invoked_position = ++position_;
    world_.events().record(
        {event_kind::invoke, mine.done.invoked, id, {}, nullptr, {}, driver_.command_text});
    node* const where = world_.find(id);
    if (where == nullptr || world_.is_paused(id)) {
        respond(mine, response::unknown(where == nullptr ? "node down" : "node paused"));
        return number;
    }
    mine.host = where;
    mine.life = where->incarnation();
    // A name of its own, so that no actor loses its name and no two commands draw alike.
    where->spawn_fiber("command " + std::to_string(number + 1), [&](fiber_context& self) {
        response answer;
        try {
            answer = definition.run(self, command, schedule_.settings);
        } catch (const bad_argument& error) {
            if (!bad_argument_) bad_argument_ = error.what();
            answer = response::fail("bad argument");
        }
        if (mine.responded()) return;  // nobody waited so long
        if (command.background) {
            respond(mine, std::move(answer));
        } else {
            mine.answer = std::move(answer);  // told once the fiber is through
        }
    });
    nemesis_.after_command(id, number + 1);
    return number;
}

/// A crash takes the client with it: then nobody knows whether the command happened.
bool trial_run::is_gone(const client& mine) {
    const node* const now = world_.find(mine.where);
    return now != mine.host || now->incarnation() != mine.life;
}

void trial_run::respond(client& mine, response answer) {
    mine.done.responded = world_.now();
    mine.done.responded_position = ++position_;
    world_.events().record(
        {event_kind::respond, mine.done.responded, mine.where, {}, nullptr, {}, to_text(answer)});
    mine.done.response = answer;
    mine.answer = std::move(answer);
}

bool trial_run::is_finished(std::size_t begun) {
    const client& mine = *clients_[begun];
    if (recorded_ != nullptr) world_.run_until([] { return false; }, limit_of({}));
    return mine.responded() || is_gone(mine);
}

std::optional<operation> trial_run::finish(std::size_t begun) {
    client& mine = *clients_[begun];
    if (mine.responded()) return mine.done;
    // Where heartbeats go on, a message that waits does not use up the time of the command.
    time_point from = mine.done.invoked;
    while (!world_.run_until([&] { return mine.answer || is_gone(mine); },
                             limit_of(later(from, schedule_.application->bounds.command_max))) &&
           recorded_ == nullptr && !world_.end() && nemesis_.waits().end_all())
        from = world_.now();
    if (mine.responded()) return mine.done;
    if (is_gone(mine)) mine.answer = response::unknown("node down");
    if (!mine.answer && world_.is_paused(mine.where)) {
        mine.answer = response::unknown("node paused");
    }
    if (world_.end() || !mine.answer) return std::nullopt;
    respond(mine, *mine.answer);
    return mine.done;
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
        const time_point from = std::max(world_.now(), nemesis_.last_fault());
        const time_point half = limit_of(later(from, bounds.settle_max / 2));
        at_rest_ = world_.run_until(only_repeats, half);
        if (at_rest_ || world_.end()) return;
        if (recorded_ == nullptr) {
            if (world_.is_idle()) return;
            if (jumps_beyond(half)) continue;
            // Where heartbeats go on, it is never quiet: nothing waits for that any longer.
            nemesis_.waits().allow(false);
            nemesis_.waits().end_all();
            (void)nemesis_.restart_oldest();
        }
        at_rest_ = world_.run_until(only_repeats, limit_of(later(from, bounds.settle_max)));
        if (at_rest_ || world_.end() || nemesis_.last_fault() <= from) return;
    }
}

bool trial_run::has_late_messages() {
    return !nemesis_.waits().empty() ||
           (!world_.only_timers_wait() && std::ranges::any_of(schedule_.nodes, [this](node_id id) {
               return !world_.under_way_to(id).empty();
           }));
}

}  // namespace partita::detail
