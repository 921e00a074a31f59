#include <cli/cluster/cluster_venue.hpp>

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include <partita/schedules/codec.hpp>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/workers/interruptions.hpp>
#include "cluster_merge.hpp"

namespace partita::cli {
namespace {

constexpr int poll_ms = 50;
constexpr duration start_most{std::chrono::seconds(10)};
constexpr duration exit_wait{std::chrono::seconds(2)};
/// Interval between quiescence polls.
constexpr duration poll_interval{std::chrono::milliseconds(5)};

decision_set decisions_of(const schedule& input, action_table& actions) {
    decision_set decisions;
    for (const deviation& each : input.deviations) {
        decisions.push_back(actions.add(value_or_throw(parse_action(each)), each.site));
    }
    return decisions;
}

/// Whether every node's nemesis needs the fault. The parent handles the others.
bool is_for_nodes(const read_fault& fault) {
    return !fault.acts<by_application>() &&
           (fault.ends || !fault.acts<on_nodes>() || fault.form->ended_by == fault.form->name);
}

payload frame_for(const fault_step& words) { return frame_of(node_order::fault, words); }

}  // namespace

cluster_venue::cluster_venue(const application& application, const schedule& input,
                             duration timeout)
    : application_(application),
      timeout_(timeout),
      settings_(value_or_throw(settings_of(application, input.application))),
      nodes_(nodes_of(settings_)),
      decisions_(decisions_of(input, actions_)),
      met_(input.deviations.size(), false),
      choices_(decisions_),
      nemesis_(environment(), application.rewrites, actions_) {
    nemesis_.ask(choices_, asked_sites::of(decisions_, actions_));
    for (const node_id id : nodes_) {
        members_.push_back(std::make_unique<cluster_member>(
            id, [this, id](std::uint64_t incarnation, time_point time, shared_log& log) {
                return config_for(id, incarnation, time, log);
            }));
    }
}

cluster_venue::~cluster_venue() { stop_all(); }

incarnation_config cluster_venue::config_for(node_id id, std::uint64_t incarnation, time_point time,
                                             shared_log& log) const {
    const std::string place = (directory_.path() / id.name()).string();
    return {application_, settings_, nodes_, decisions_,        actions_, id,
            incarnation,  time,      place,  place + ".output", log};
}

nemesis_environment cluster_venue::environment() {
    nemesis_environment hooks;
    hooks.control = this;
    hooks.events = this;
    hooks.now = [this] { return now(); };
    hooks.after = [this](duration delay, std::function<void()> action) {
        after(delay, std::move(action));
    };
    hooks.seed = settings_.number("seed");
    hooks.find = [](node_id) -> node* { return nullptr; };  // each has a nemesis of its own
    hooks.custom = [this](const read_fault& fault) { return inject_custom(fault); };
    hooks.injected = [this](const read_fault& fault) {
        if (is_for_nodes(fault)) broadcast(fault.words);
    };
    return hooks;
}

time_point cluster_venue::now() const {
    return running_ ? time_point(steady_now() - begin_) : time_point{};
}

cluster_member& cluster_venue::member(node_id id) {
    return **std::find_if(members_.begin(), members_.end(),
                          [id](const auto& each) { return each->id() == id; });
}

// ---- starting and ending -----------------------------------------------------------------------

void cluster_venue::start() {
    for (const auto& each : members_) each->begin(now());
    const duration most = std::max(timeout_, start_most);
    const bool up = pump(most, [this] { return running_ && all_connected(); });
    if (cannot_start_) throw failure(*cannot_start_);
    // Any other early end is a finding about the application.
    if (!up && !end_) throw failure("the nodes were not all connected within " + to_text(most));
}

/// A restarted node receives the active faults, as in simulation (nemesis::attach).
void cluster_venue::opened(cluster_member& target, std::string address) {
    target.address = std::move(address);
    for (const read_fault& each : nemesis_.active()) {
        if (!is_for_nodes(each)) continue;
        ++target.undone;
        target.send(frame_for(each.words));
    }
    ++target.undone;
    target.send(frame_of(node_order::start));
}

/// Nodes connect only after their actors start, so that no message arrives too early.
void cluster_venue::started(cluster_member& target) {
    target.started = true;
    if (target.undone > 0) --target.undone;
    if (running_) {
        send_go(target);
        const node_address fresh{target.id().name(), target.address};
        for (const auto& each : members_) {
            if (each.get() != &target) each->send(frame_of(node_order::connect, fresh));
        }
        return;
    }
    if (!std::all_of(members_.begin(), members_.end(),
                     [](const auto& each) { return each->started; })) {
        return;
    }
    begin_ = steady_now();
    running_ = true;
    for (const auto& each : members_) send_go(*each);
}

void cluster_venue::send_go(cluster_member& target) {
    std::vector<node_address> others;
    for (const auto& each : members_) {
        if (each.get() != &target && each->started) {
            others.push_back({each->id().name(), each->address});
        }
    }
    target.send(frame_of(node_order::go, begin_, others));
}

void cluster_venue::stop_all() {
    if (std::exchange(stopped_, true)) return;
    if (!over_) over_ = now();
    timed_.clear();
    for (const auto& each : members_) {
        if (each->is_stalled()) each->stall(false);
    }
    send_to_all(frame_of(node_order::end));
    const time_point limit = later(steady_now(), exit_wait);
    const auto is_up = [](const auto& each) { return each->is_up(); };
    while (std::any_of(members_.begin(), members_.end(), is_up) && steady_now() < limit) {
        pump_once(poll_ms);
    }
    for (const auto& each : members_) each->kill();
    print_outputs();
}

/// Forwards the output of the nodes to standard error.
void cluster_venue::print_outputs() const {
    for (const auto& each : members_) {
        const std::string last = each->last_printed();
        if (!last.empty()) complain(each->id().name() + " printed: " + last);
    }
}

std::vector<bool> cluster_venue::met() const {
    std::vector<bool> all = choices_.met();
    for (std::size_t index = 0; index < all.size(); ++index) all[index] = all[index] || met_[index];
    return all;
}

std::size_t cluster_venue::incarnations() const {
    std::size_t all = 0;
    for (const auto& each : members_) all += each->incarnation();
    return all;
}

const partita::trace& cluster_venue::trace() {
    if (merged_.size() != 0) return merged_;
    stop_all();
    std::vector<const partita::trace*> incarnations;
    for (const auto& each : members_) {
        for (const auto& events : each->incarnations()) incarnations.push_back(events.get());
    }
    merged_ = merge(own_, incarnations, over());
    return merged_;
}

// ---- the loop ----------------------------------------------------------------------------------

void cluster_venue::after(duration delay, std::function<void()> action) {
    timed_.push_back({later(now(), delay), std::move(action)});
}

void cluster_venue::take_due() {
    for (;;) {
        const time_point time = now();
        const auto due = std::find_if(timed_.begin(), timed_.end(),
                                      [time](const timed& each) { return each.at <= time; });
        if (due == timed_.end()) return;
        const auto action = std::move(due->action);
        timed_.erase(due);
        action();
    }
}

bool cluster_venue::pump(duration most, const std::function<bool()>& done) {
    const time_point limit = later(steady_now(), most);
    for (;;) {
        take_due();
        if (end_) return false;
        if (done()) return true;
        duration left = limit - steady_now();
        if (left <= duration{0}) return false;
        for (const timed& each : timed_) left = std::min(left, each.at - now());
        const auto rounded = std::chrono::ceil<std::chrono::milliseconds>(left).count();
        pump_once(static_cast<int>(std::clamp<std::int64_t>(rounded, 0, poll_ms)));
    }
}

void cluster_venue::pump_once(int wait_ms) {
    std::vector<pollfd> places;
    std::vector<cluster_member*> owners;
    for (const auto& each : members_) {
        if (!each->is_up()) continue;
        places.push_back({each->descriptor(), POLLIN, 0});
        owners.push_back(each.get());
    }
    const int ready = ::poll(places.data(), places.size(), wait_ms);
    if (interruptions::came() != 0 && !end_) {
        end_ = trial_end{verdict::inconclusive, {"bounds", "interrupted", "by a signal"}};
    }
    if (ready <= 0) return;
    for (std::size_t index = 0; index < owners.size(); ++index) {
        // Another node's report may have led to killing this one.
        if (places[index].revents != 0 && owners[index]->is_up()) read(*owners[index]);
    }
}

void cluster_venue::read(cluster_member& sender) {
    const auto end = sender.read();
    take_frames(sender);
    if (end) ended(sender, *end);
}

void cluster_venue::take_frames(cluster_member& sender) {
    while (const auto frame = sender.next_frame()) {
        frame_reader reader(*frame);
        take(sender, reader);
    }
}

void cluster_venue::take(cluster_member& sender, frame_reader& reader) {
    switch (reader.take<node_report>()) {
        case node_report::event:
            return take_event(sender, reader);
        case node_report::open:
            return opened(sender, reader.take<std::string>());
        case node_report::failed:
            cannot_start_ = sender.id().name() + ": " + reader.take<std::string>();
            return fail(sender.id(), "start", *cannot_start_);
        case node_report::started:
            return started(sender);
        case node_report::peer: {
            const auto peer = reader.take<node_id>();
            reader.take<bool>() ? (void)sender.peers.insert(peer) : (void)sender.peers.erase(peer);
            return;
        }
        case node_report::response: {
            const auto number = reader.take<std::uint64_t>();
            const auto index = reader.take<time_point>();
            auto answer = reader.take<response>();
            if (number != 0 && number <= clients_.size()) {
                respond(clients_[number - 1], index, std::move(answer));
            }
            return;
        }
        case node_report::done: {
            if (sender.undone > 0) --sender.undone;
            const auto error = reader.take<std::string>();
            if (!error.empty()) done_ = partita::fail(error_code::bad_input, error);
            return;
        }
        case node_report::met:
            return met_site(sender, reader.take<std::uint32_t>());
        case node_report::pending:
            sender.pending = reader.take<node_pending>();
            return;
        case node_report::stopped:
            sender.stopped = reader.take<time_point>();
            sender.ordinals = reader.take<nemesis::event_counts>();
            return;
        case node_report::released:
            released_ = true;
            return;
    }
}

void cluster_venue::take_event(cluster_member& sender, frame_reader& reader) {
    const traced_event& event = sender.take_event(reader);
    const bool ends = event.kind == event_kind::failure || event.kind == event_kind::bound;
    if (!ends || end_) return;
    end_ = end_by(event.kind, event.node, sender.present().text(event));
    over_ = event.at;
}

void cluster_venue::ended(cluster_member& target, const worker_end& status) {
    if (stopped_) return;
    std::string message = "its process ended with " + status.kind;
    const std::string printed = target.last_printed();
    if (!printed.empty()) message += "; it printed last: " + printed;
    fail(target.id(), status.kind, message);
}

void cluster_venue::fail(node_id id, std::string kind, std::string explanation) {
    record({event_kind::failure, now(), id, {}, nullptr, {}, explanation});
    if (end_) return;
    end_ = trial_end{verdict::violated,
                     {"no failures", std::move(kind), id.name() + ": " + explanation}};
}

// ---- orders to nodes ---------------------------------------------------------------------------

void cluster_venue::send_to_all(const payload& frame) {
    for (const auto& each : members_) each->send(frame);
}

void cluster_venue::broadcast(const fault_step& words) {
    const auto frame = frame_for(words);
    for (const auto& each : members_) {
        // A node that is not listening yet gets it in opened().
        if (!each->is_up() || each->address.empty() || each.get() == at_site_) continue;
        ++each->undone;
        each->send(frame);
    }
}

bool cluster_venue::all_done() const {
    return std::all_of(members_.begin(), members_.end(), [](const auto& each) {
        return !each->is_up() || each->is_stalled() || each->undone == 0;
    });
}

/// Whether the running nodes form a connected graph. The overlay chooses the links.
bool cluster_venue::is_overlay_connected() const {
    std::vector<const cluster_member*> left;
    for (const auto& each : members_) {
        if (each->is_up() && !each->is_stalled()) left.push_back(each.get());
        if (each->is_up() && !each->started) return false;
    }
    std::vector<const cluster_member*> reached;
    if (!left.empty()) reached.push_back(left.back()), left.pop_back();
    for (std::size_t next = 0; next < reached.size(); ++next) {
        std::erase_if(left, [&, current = reached[next]](const cluster_member* each) {
            const bool linked =
                current->peers.contains(each->id()) || each->peers.contains(current->id());
            if (linked) reached.push_back(each);
            return linked;
        });
    }
    return left.empty();
}

bool cluster_venue::all_connected() const {
    const std::string& overlay = settings_.value("overlay");
    if (overlay != "none" && overlay != "full-mesh") return is_overlay_connected();
    const auto counts = [](const auto& each) { return each->is_up() && !each->is_stalled(); };
    const auto are_cut = [this](node_id one, node_id other) {
        return nemesis_.is_cut(one, other) || nemesis_.is_cut(other, one);
    };
    for (const auto& one : members_) {
        if (!counts(one)) continue;
        if (!one->started) return false;
        for (const auto& other : members_) {
            if (one == other || !counts(other) || one->peers.contains(other->id())) continue;
            if (!are_cut(one->id(), other->id())) return false;
        }
    }
    return true;
}

void cluster_venue::await_done() {
    if (pump(timeout_, [this] { return all_done(); }) || end_) return;
    for (const auto& each : members_) {
        if (each->undone == 0 || !each->is_up() || each->is_stalled()) continue;
        return fail(each->id(), "hang", "it did not answer within " + to_text(timeout_));
    }
}

void cluster_venue::await_connected() {
    // A timeout is no error: the application must handle missing connections.
    (void)pump(timeout_, [this] { return all_done() && all_connected(); });
}

// ---- faults ------------------------------------------------------------------------------------

event_id cluster_venue::record(const trace_event& event) { return own_.append(event); }

void cluster_venue::crash(node_id id) {
    cluster_member& target = member(id);
    if (!target.is_up()) return;
    if (!target.stopped && !target.is_stalled()) {
        // Between two events, as in simulation, unless it is stuck in one.
        target.send(frame_of(node_order::stop));
        (void)pump(exit_wait, [&target] { return target.stopped || !target.is_up(); });
    }
    target.kill();
    take_frames(target);
    for (const auto& each : members_) each->peers.erase(id);
    const time_point time = target.stopped ? later(*target.stopped, duration{1}) : now();
    record({event_kind::crash, time, id, {}, nullptr, {}, {}});
}

void cluster_venue::restart(node_id id) {
    if (member(id).is_up()) return;
    const time_point time = now();
    record({event_kind::restart, time, id, {}, nullptr, {}, {}});
    restarted_ = true;
    member(id).begin(time);
}

void cluster_venue::pause(node_id id) {
    cluster_member& target = member(id);
    if (!target.is_up() || target.is_stalled()) return;
    target.stall(true);
    record({event_kind::pause, now(), id, {}, nullptr, {}, {}});
}

void cluster_venue::resume(node_id id) {
    if (!member(id).is_stalled()) return;
    record({event_kind::resume, now(), id, {}, nullptr, {}, {}});
    member(id).stall(false);
}

bool cluster_venue::is_up(node_id id) const {
    return std::any_of(members_.begin(), members_.end(),
                       [id](const auto& each) { return each->id() == id && each->is_up(); });
}

result<void> cluster_venue::inject_custom(const read_fault& fault) {
    const auto frame = frame_for(fault.words);
    for (const node_id id : fault.nodes().empty() ? nodes_ : fault.nodes()) {
        if (!is_up(id)) continue;
        ++member(id).undone;
        member(id).send(frame);
    }
    done_ = {};
    await_done();
    return std::exchange(done_, {});
}

/// A node reached a site of the schedule. Applies the effects on the whole node and on others.
void cluster_venue::met_site(cluster_member& target, std::uint32_t index) {
    met_.at(index) = true;
    const site_action& action = *actions_.find(decisions_[index].action);
    if (!action.form->at_node()) return;
    at_site_ = &target;  // it has already applied its own part
    nemesis_.strike(target.id(), action);
    at_site_ = nullptr;
}

// ---- steps -------------------------------------------------------------------------------------

void cluster_venue::wait(duration time) {
    begin_step();
    (void)pump(time, [] { return false; });
}

result<void> cluster_venue::inject(const read_fault& fault) {
    done_ = {};
    auto injected = nemesis_.inject(fault);
    // The step's time is taken after a crash has happened.
    begin_step();
    if (!injected) return injected;
    await_done();
    await_connected();
    return std::exchange(done_, {});
}

std::size_t cluster_venue::begin(const command_definition&, const command& request, node_id id) {
    const duration pause = nemesis_.before_command(clients_.size() + 1);
    if (pause > duration{0}) (void)pump(pause, [] { return false; });
    // In simulation a restart takes no time.
    if (std::exchange(restarted_, false)) await_connected();
    begin_step();
    cluster_member& target = member(id);
    client& caller = clients_.emplace_back(client{id, target.incarnation()});
    caller.done.invoked = now();
    caller.done.invoked_position = ++position_;
    record({event_kind::invoke, caller.done.invoked, id, {}, nullptr, {}, to_text(request)});
    if (target.is_stalled()) {
        respond(caller, now(), response::unknown("node paused"));
    } else if (!target.is_up()) {
        respond(caller, now(), response::unknown("node down"));
    } else {
        ++target.undone;
        target.send(frame_of(node_order::command, std::uint64_t{clients_.size()}, request));
        await_done();  // keeps the steps in order
    }
    return clients_.size() - 1;
}

bool cluster_venue::has_lost_node(const client& caller) {
    const cluster_member& target = member(caller.where);
    return !target.is_up() || target.incarnation() != caller.incarnation;
}

void cluster_venue::respond(client& caller, time_point time, response answer) {
    if (caller.responded()) return;
    caller.done.responded = time;
    caller.done.responded_position = ++position_;
    record({event_kind::respond, time, caller.where, {}, nullptr, {}, to_text(answer)});
    caller.done.response = std::move(answer);
}

bool cluster_venue::is_finished(std::size_t begun) {
    pump_once(0);
    return clients_[begun].responded() || has_lost_node(clients_[begun]);
}

std::optional<operation> cluster_venue::finish(std::size_t begun) {
    client& caller = clients_[begun];
    const time_point limit = later(steady_now(), application_.bounds.command_max);
    const auto decided = [&] { return caller.responded() || has_lost_node(caller); };
    equal_polls_ = 0;
    while (!decided() && steady_now() < limit && !end_) {
        // Polling for quiescence loads the nodes, so do it rarely.
        if (pump(10 * poll_interval, decided)) break;
        if ((quiescent_ = idle_now() && !decided())) break;
        if (limit - steady_now() < application_.bounds.command_max / 2) (void)release_one();
    }
    if (!caller.responded() && has_lost_node(caller))
        respond(caller, now(), response::unknown("node down"));
    if (end_ || !caller.responded()) return std::nullopt;
    return caller.done;
}

void cluster_venue::settle() {
    begin_step();
    nemesis_.settle();
    const auto lift = frame_of(node_order::settle);
    for (const auto& each : members_) {
        if (!each->is_up()) continue;
        ++each->undone;
        each->send(lift);
    }
    await_done();
    const time_point limit = later(steady_now(), application_.bounds.settle_max);
    equal_polls_ = 0;
    while (steady_now() < limit && !end_ && !(quiescent_ = idle_now())) {
        (void)pump(poll_interval, [] { return false; });
        if (limit - steady_now() < application_.bounds.settle_max / 2 && !release_one())
            (void)nemesis_.restart_oldest();
    }
}

}  // namespace partita::cli
