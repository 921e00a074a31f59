#include <partita/cluster/cluster_venue.hpp>

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include <partita/schedules/codec.hpp>

#include <partita/report/failure.hpp>
#include <partita/report/terminal.hpp>
#include <partita/workers/interruptions.hpp>
#include "cluster_merge.hpp"

namespace partita::cli {
namespace {

constexpr int glance_ms = 50;
constexpr duration start_most{std::chrono::seconds(10)};
constexpr duration farewell{std::chrono::seconds(2)};
/// Between two looks at whether something is left to happen.
constexpr duration look_pause{std::chrono::milliseconds(5)};

decision_set decisions_of(const schedule& from, action_table& actions) {
    decision_set made;
    for (const deviation& each : from.deviations) {
        made.push_back(actions.add(need(parse_action(each)), each.site));
    }
    return made;
}

/// What the nemesis of every node must know; the rest is for the program.
bool is_for_nodes(const read_fault& known) {
    return !known.acts<by_application>() &&
           (known.ends || !known.acts<on_nodes>() || known.form->ended_by == known.form->name);
}

payload frame_for(const fault_step& words) { return frame_of(node_order::fault, words); }

}  // namespace

cluster_venue::cluster_venue(const application& application, const schedule& from,
                             duration patience)
    : application_(application),
      patience_(patience),
      settings_(need(settings_of(application, from.application))),
      nodes_(nodes_of(settings_)),
      decisions_(decisions_of(from, actions_)),
      met_(from.deviations.size(), false),
      choices_(decisions_),
      nemesis_(environment(), application.rewrites, actions_) {
    nemesis_.ask(choices_, asked_sites::of(decisions_, actions_));
    for (const node_id id : nodes_) {
        members_.push_back(std::make_unique<cluster_member>(
            id, [this, id](std::uint64_t incarnation, time_point at, shared_log& log) {
                return life_of(id, incarnation, at, log);
            }));
    }
}

cluster_venue::~cluster_venue() { stop_all(); }

node_life cluster_venue::life_of(node_id id, std::uint64_t incarnation, time_point at,
                                 shared_log& log) const {
    const std::string place = (directory_.path() / id.name()).string();
    return {application_, settings_, nodes_, decisions_,        actions_, id,
            incarnation,  at,        place,  place + ".output", log};
}

nemesis_environment cluster_venue::environment() {
    nemesis_environment outside;
    outside.control = this;
    outside.events = this;
    outside.now = [this] { return now(); };
    outside.after = [this](duration delay, std::function<void()> action) {
        after(delay, std::move(action));
    };
    outside.seed = settings_.number("seed");
    outside.find = [](node_id) -> node* { return nullptr; };  // each has a nemesis of its own
    outside.custom = [this](const read_fault& known) { return strike_custom(known); };
    outside.injected = [this](const read_fault& known) {
        if (is_for_nodes(known)) broadcast(known.words);
    };
    return outside;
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
    const duration most = std::max(patience_, start_most);
    const bool up = pump(most, [this] { return running_ && all_connected(); });
    if (cannot_start_) throw failure(*cannot_start_);
    // Whatever else ended it is a finding about the application.
    if (!up && !end_) throw failure("the nodes were not all connected within " + to_text(most));
}

/// One that comes back finds the faults that still last, as in simulation (nemesis::attach).
void cluster_venue::opened(cluster_member& which, std::string address) {
    which.address = std::move(address);
    for (const read_fault& each : nemesis_.active()) {
        if (!is_for_nodes(each)) continue;
        ++which.undone;
        which.tell(frame_for(each.words));
    }
    ++which.undone;
    which.tell(frame_of(node_order::start));
}

/// Nodes connect only when their actors run: then nothing reaches one that has none yet.
void cluster_venue::started(cluster_member& which) {
    which.started = true;
    if (which.undone > 0) --which.undone;
    if (running_) {
        let_go(which);
        const node_address fresh{which.id().name(), which.address};
        for (const auto& each : members_) {
            if (each.get() != &which) each->tell(frame_of(node_order::connect, fresh));
        }
        return;
    }
    if (!std::all_of(members_.begin(), members_.end(),
                     [](const auto& each) { return each->started; })) {
        return;
    }
    begin_ = steady_now();
    running_ = true;
    for (const auto& each : members_) let_go(*each);
}

void cluster_venue::let_go(cluster_member& which) {
    std::vector<node_address> others;
    for (const auto& each : members_) {
        if (each.get() != &which && each->started) {
            others.push_back({each->id().name(), each->address});
        }
    }
    which.tell(frame_of(node_order::go, begin_, others));
}

void cluster_venue::stop_all() {
    if (std::exchange(stopped_, true)) return;
    if (!over_) over_ = now();
    timed_.clear();
    for (const auto& each : members_) {
        if (each->is_stalled()) each->stall(false);
    }
    tell_all(frame_of(node_order::end));
    const time_point limit = later(steady_now(), farewell);
    const auto is_up = [](const auto& each) { return each->is_up(); };
    while (std::any_of(members_.begin(), members_.end(), is_up) && steady_now() < limit) {
        pump_once(glance_ms);
    }
    for (const auto& each : members_) each->kill();
    print_outputs();
}

/// What the nodes printed goes where a program's own output does not.
void cluster_venue::print_outputs() const {
    for (const auto& each : members_) {
        const std::string last = each->last_printed();
        if (!last.empty()) complain(each->id().name() + " printed: " + last);
    }
}

std::vector<bool> cluster_venue::met() const {
    std::vector<bool> all = choices_.met();
    for (std::size_t at = 0; at < all.size(); ++at) all[at] = all[at] || met_[at];
    return all;
}

std::size_t cluster_venue::lives() const {
    std::size_t all = 0;
    for (const auto& each : members_) all += each->incarnation();
    return all;
}

const partita::trace& cluster_venue::trace() {
    if (merged_.size() != 0) return merged_;
    stop_all();
    std::vector<const partita::trace*> lives;
    for (const auto& each : members_) {
        for (const auto& life : each->lives()) lives.push_back(life.get());
    }
    merged_ = merge(own_, lives, over());
    return merged_;
}

// ---- the loop ----------------------------------------------------------------------------------

void cluster_venue::after(duration delay, std::function<void()> action) {
    timed_.push_back({later(now(), delay), std::move(action)});
}

void cluster_venue::take_due() {
    for (;;) {
        const time_point at = now();
        const auto due = std::find_if(timed_.begin(), timed_.end(),
                                      [at](const timed& each) { return each.at <= at; });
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
        pump_once(static_cast<int>(std::clamp<std::int64_t>(rounded, 0, glance_ms)));
    }
}

void cluster_venue::pump_once(int wait_ms) {
    std::vector<pollfd> places;
    std::vector<cluster_member*> of;
    for (const auto& each : members_) {
        if (!each->is_up()) continue;
        places.push_back({each->descriptor(), POLLIN, 0});
        of.push_back(each.get());
    }
    const int ready = ::poll(places.data(), places.size(), wait_ms);
    if (interruptions::came() != 0 && !end_) {
        end_ = trial_end{verdict::inconclusive, {"bounds", "interrupted", "by a signal"}};
    }
    if (ready <= 0) return;
    for (std::size_t at = 0; at < of.size(); ++at) {
        // One may have been killed for what another said.
        if (places[at].revents != 0 && of[at]->is_up()) read(*of[at]);
    }
}

void cluster_venue::read(cluster_member& from) {
    const auto end = from.read();
    take_frames(from);
    if (end) ended(from, *end);
}

void cluster_venue::take_frames(cluster_member& from) {
    while (const auto frame = from.next_frame()) {
        frame_reader reader(*frame);
        take(from, reader);
    }
}

void cluster_venue::take(cluster_member& from, frame_reader& reader) {
    switch (reader.take<node_report>()) {
        case node_report::event:
            return take_event(from, reader);
        case node_report::open:
            return opened(from, reader.take<std::string>());
        case node_report::failed:
            cannot_start_ = from.id().name() + ": " + reader.take<std::string>();
            return fail(from.id(), "start", *cannot_start_);
        case node_report::started:
            return started(from);
        case node_report::peer: {
            const auto peer = reader.take<node_id>();
            reader.take<bool>() ? (void)from.peers.insert(peer) : (void)from.peers.erase(peer);
            return;
        }
        case node_report::response: {
            const auto number = reader.take<std::uint64_t>();
            const auto at = reader.take<time_point>();
            auto answer = reader.take<response>();
            if (number != 0 && number <= clients_.size()) {
                respond(clients_[number - 1], at, std::move(answer));
            }
            return;
        }
        case node_report::done: {
            if (from.undone > 0) --from.undone;
            const auto error = reader.take<std::string>();
            if (!error.empty()) done_ = partita::fail(error_code::bad_input, error);
            return;
        }
        case node_report::met:
            return met_site(from, reader.take<std::uint32_t>());
        case node_report::pending:
            from.pending = reader.take<node_pending>();
            return;
        case node_report::stopped:
            from.stopped = reader.take<time_point>();
            from.ordinals = reader.take<nemesis::event_counts>();
            return;
        case node_report::released:
            released_ = true;
            return;
    }
}

void cluster_venue::take_event(cluster_member& from, frame_reader& reader) {
    const traced_event& event = from.take_event(reader);
    const bool ends = event.kind == event_kind::failure || event.kind == event_kind::bound;
    if (!ends || end_) return;
    end_ = end_by(event.kind, event.node, from.present().text(event));
    over_ = event.at;
}

void cluster_venue::ended(cluster_member& which, const worker_end& how) {
    if (stopped_) return;
    std::string what = "its process ended with " + how.kind;
    const std::string printed = which.last_printed();
    if (!printed.empty()) what += "; it printed last: " + printed;
    fail(which.id(), how.kind, what);
}

void cluster_venue::fail(node_id where, std::string kind, std::string explanation) {
    record({event_kind::failure, now(), where, {}, nullptr, {}, explanation});
    if (end_) return;
    end_ = trial_end{verdict::violated,
                     {"no failures", std::move(kind), where.name() + ": " + explanation}};
}

// ---- telling nodes -----------------------------------------------------------------------------

void cluster_venue::tell_all(const payload& frame) {
    for (const auto& each : members_) each->tell(frame);
}

void cluster_venue::broadcast(const fault_step& words) {
    const auto frame = frame_for(words);
    for (const auto& each : members_) {
        // One that does not listen yet is told when it does.
        if (!each->is_up() || each->address.empty() || each.get() == at_site_) continue;
        ++each->undone;
        each->tell(frame);
    }
}

bool cluster_venue::all_done() const {
    return std::all_of(members_.begin(), members_.end(), [](const auto& each) {
        return !each->is_up() || each->is_stalled() || each->undone == 0;
    });
}

/// Whether the connections hold all together that are up: whose they are, an overlay says.
bool cluster_venue::holds_together() const {
    std::vector<const cluster_member*> left;
    for (const auto& each : members_) {
        if (each->is_up() && !each->is_stalled()) left.push_back(each.get());
        if (each->is_up() && !each->started) return false;
    }
    std::vector<const cluster_member*> reached;
    if (!left.empty()) reached.push_back(left.back()), left.pop_back();
    for (std::size_t next = 0; next < reached.size(); ++next) {
        std::erase_if(left, [&, at = reached[next]](const cluster_member* each) {
            const bool linked = at->peers.contains(each->id()) || each->peers.contains(at->id());
            if (linked) reached.push_back(each);
            return linked;
        });
    }
    return left.empty();
}

bool cluster_venue::all_connected() const {
    const std::string& overlay = settings_.value("overlay");
    if (overlay != "none" && overlay != "full-mesh") return holds_together();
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
    if (pump(patience_, [this] { return all_done(); }) || end_) return;
    for (const auto& each : members_) {
        if (each->undone == 0 || !each->is_up() || each->is_stalled()) continue;
        return fail(each->id(), "hang", "it did not answer within " + to_text(patience_));
    }
}

void cluster_venue::await_connected() {
    // What cannot be connected is the application's to find out.
    (void)pump(patience_, [this] { return all_done() && all_connected(); });
}

// ---- faults ------------------------------------------------------------------------------------

event_id cluster_venue::record(const trace_event& event) { return own_.append(event); }

void cluster_venue::crash(node_id id) {
    cluster_member& struck = member(id);
    if (!struck.is_up()) return;
    if (!struck.stopped && !struck.is_stalled()) {
        // Between two events, as in simulation, unless it is stuck in one.
        struck.tell(frame_of(node_order::stop));
        (void)pump(farewell, [&struck] { return struck.stopped || !struck.is_up(); });
    }
    struck.kill();
    take_frames(struck);
    for (const auto& each : members_) each->peers.erase(id);
    const time_point at = struck.stopped ? later(*struck.stopped, duration{1}) : now();
    record({event_kind::crash, at, id, {}, nullptr, {}, {}});
}

void cluster_venue::restart(node_id id) {
    if (member(id).is_up()) return;
    const time_point at = now();
    record({event_kind::restart, at, id, {}, nullptr, {}, {}});
    restarted_ = true;
    member(id).begin(at);
}

void cluster_venue::pause(node_id id) {
    cluster_member& struck = member(id);
    if (!struck.is_up() || struck.is_stalled()) return;
    struck.stall(true);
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

result<void> cluster_venue::strike_custom(const read_fault& known) {
    const auto frame = frame_for(known.words);
    for (const node_id id : known.nodes().empty() ? nodes_ : known.nodes()) {
        if (!is_up(id)) continue;
        ++member(id).undone;
        member(id).tell(frame);
    }
    done_ = {};
    await_done();
    return std::exchange(done_, {});
}

/// A node came to a site of the schedule: what that does to the whole node, or to others, is done
/// from here.
void cluster_venue::met_site(cluster_member& which, std::uint32_t index) {
    met_.at(index) = true;
    const site_action& action = *actions_.find(decisions_[index].action);
    if (!action.form->at_node()) return;
    at_site_ = &which;  // it has done its part itself
    nemesis_.strike(which.id(), action);
    at_site_ = nullptr;
}

// ---- steps -------------------------------------------------------------------------------------

void cluster_venue::wait(duration time) {
    begin_step();
    (void)pump(time, [] { return false; });
}

result<void> cluster_venue::inject(const read_fault& known) {
    done_ = {};
    auto injected = nemesis_.inject(known);
    // A crash is over once it has happened.
    begin_step();
    if (!injected) return injected;
    await_done();
    await_connected();
    return std::exchange(done_, {});
}

std::size_t cluster_venue::begin(const command_definition&, const command& asked, node_id id) {
    const duration pause = nemesis_.before_command(clients_.size() + 1);
    if (pause > duration{0}) (void)pump(pause, [] { return false; });
    // In simulation a restart takes no time.
    if (std::exchange(restarted_, false)) await_connected();
    begin_step();
    cluster_member& where = member(id);
    client& mine = clients_.emplace_back(client{id, where.incarnation()});
    mine.done.invoked = now();
    mine.done.invoked_position = ++position_;
    record({event_kind::invoke, mine.done.invoked, id, {}, nullptr, {}, to_text(asked)});
    if (where.is_stalled()) {
        respond(mine, now(), response::unknown("node paused"));
    } else if (!where.is_up()) {
        respond(mine, now(), response::unknown("node down"));
    } else {
        ++where.undone;
        where.tell(frame_of(node_order::command, std::uint64_t{clients_.size()}, asked));
        await_done();  // the next step begins when this one has
    }
    return clients_.size() - 1;
}

bool cluster_venue::is_gone(const client& of) {
    const cluster_member& where = member(of.where);
    return !where.is_up() || where.incarnation() != of.life;
}

void cluster_venue::respond(client& mine, time_point at, response answer) {
    if (mine.responded()) return;
    mine.done.responded = at;
    mine.done.responded_position = ++position_;
    record({event_kind::respond, at, mine.where, {}, nullptr, {}, to_text(answer)});
    mine.done.response = std::move(answer);
}

bool cluster_venue::is_finished(std::size_t begun) {
    pump_once(0);
    return clients_[begun].responded() || is_gone(clients_[begun]);
}

std::optional<operation> cluster_venue::finish(std::size_t begun) {
    client& mine = clients_[begun];
    const time_point limit = later(steady_now(), application_.bounds.command_max);
    const auto decided = [&] { return mine.responded() || is_gone(mine); };
    equal_looks_ = 0;
    while (!decided() && steady_now() < limit && !end_) {
        // Asking whether something is left to happen is work for the nodes: not at every turn.
        if (pump(10 * look_pause, decided)) break;
        if ((quiescent_ = idle_now() && !decided())) break;
        if (limit - steady_now() < application_.bounds.command_max / 2) (void)release_one();
    }
    if (!mine.responded() && is_gone(mine)) respond(mine, now(), response::unknown("node down"));
    if (end_ || !mine.responded()) return std::nullopt;
    return mine.done;
}

void cluster_venue::settle() {
    begin_step();
    nemesis_.settle();
    const auto lift = frame_of(node_order::settle);
    for (const auto& each : members_) {
        if (!each->is_up()) continue;
        ++each->undone;
        each->tell(lift);
    }
    await_done();
    const time_point limit = later(steady_now(), application_.bounds.settle_max);
    equal_looks_ = 0;
    while (steady_now() < limit && !end_ && !(quiescent_ = idle_now())) {
        (void)pump(look_pause, [] { return false; });
        if (limit - steady_now() < application_.bounds.settle_max / 2 && !release_one())
            (void)nemesis_.restart_oldest();
    }
}

}  // namespace partita::cli
