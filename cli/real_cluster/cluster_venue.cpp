#include <cli/real_cluster/cluster_venue.hpp>

#include <poll.h>

#include <algorithm>
#include <utility>

#include <partita/schedules/codec.hpp>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/workers/interruptions.hpp>
#include "cluster_merge.hpp"

namespace partita::cli {
namespace {

constexpr int poll_ms = 50;
constexpr duration start_timeout_min{std::chrono::seconds(10)};
constexpr duration exit_wait{std::chrono::seconds(2)};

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
        const std::string path = directory_.path() / id.name();
        members_.emplace_back(incarnation_config{.app = application_,
                                                 .settings = settings_,
                                                 .nodes = nodes_,
                                                 .decisions = decisions_,
                                                 .actions = actions_,
                                                 .id = id,
                                                 .storage_directory = path,
                                                 .output_file = path + ".output"});
    }
}

cluster_venue::~cluster_venue() { stop_all(); }

nemesis_environment cluster_venue::environment() {
    nemesis_environment hooks;
    hooks.control = this;
    hooks.events = this;
    hooks.now = [this] { return now(); };
    hooks.after = [this](duration delay, std::function<void()> action) {
        timers_.emplace(later(now(), delay), std::move(action));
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
    return running_ ? time_point(steady_now() - start_time_) : time_point{};
}

cluster_member& cluster_venue::member(node_id id) {
    return *std::ranges::find(members_, id, &cluster_member::id);
}

// ---- starting and ending -----------------------------------------------------------------------

void cluster_venue::start() {
    for (cluster_member& each : members_) each.begin(now());
    const duration timeout = std::max(timeout_, start_timeout_min);
    const bool up = run_until(timeout, [this] { return running_ && all_connected(); });
    if (start_error_) throw failure(*start_error_);
    // Any other early end is a finding about the application.
    if (!up && !end_) throw failure("the nodes were not all connected within " + to_text(timeout));
}

/// A restarted node receives the active faults, as in simulation (nemesis::attach).
void cluster_venue::on_open(cluster_member& target, std::string address) {
    target.address = std::move(address);
    for (const read_fault& each : nemesis_.active()) {
        if (is_for_nodes(each)) target.order(frame_for(each.words));
    }
    target.order(frame_of(node_order::start));
}

/// Nodes connect only after their actors start, so that no message arrives too early.
void cluster_venue::on_start(cluster_member& target) {
    target.started = true;
    if (target.open_orders > 0) --target.open_orders;
    if (running_) {
        send_go(target);
        const node_address fresh{target.id().name(), target.address};
        for (const cluster_member& each : members_) {
            if (&each != &target) each.send(frame_of(node_order::connect, fresh));
        }
        return;
    }
    if (!std::ranges::all_of(members_, &cluster_member::started)) return;
    start_time_ = steady_now();
    running_ = true;
    for (const cluster_member& each : members_) send_go(each);
}

void cluster_venue::send_go(const cluster_member& target) {
    std::vector<node_address> others;
    for (const cluster_member& each : members_) {
        if (&each != &target && each.started) {
            others.push_back({each.id().name(), each.address});
        }
    }
    target.send(frame_of(node_order::go, start_time_, others));
}

void cluster_venue::stop_all() {
    if (std::exchange(stopped_, true)) return;
    if (!end_time_) end_time_ = now();
    timers_.clear();
    for (cluster_member& each : members_) {
        if (each.is_paused()) each.set_paused(false);
    }
    for (const cluster_member& each : members_) each.send(frame_of(node_order::end));
    const time_point limit = later(steady_now(), exit_wait);
    while (std::ranges::any_of(members_, &cluster_member::is_up) && steady_now() < limit)
        read_reports(poll_ms);
    for (cluster_member& each : members_) {
        each.kill();
        const std::string output = each.last_printed();
        if (!output.empty()) complain(each.id().name() + " printed: " + output);
    }
}

std::vector<bool> cluster_venue::met() const {
    std::vector<bool> all = choices_.met();
    for (std::size_t index = 0; index < all.size(); ++index) all[index] = all[index] || met_[index];
    return all;
}

std::size_t cluster_venue::incarnations() const {
    std::size_t all = 0;
    for (const cluster_member& each : members_) all += each.incarnation();
    return all;
}

const partita::trace& cluster_venue::trace() {
    if (merged_.size() != 0) return merged_;
    stop_all();
    std::vector<const partita::trace*> incarnations;
    for (const cluster_member& each : members_) {
        for (const partita::trace& events : each.traces()) incarnations.push_back(&events);
    }
    merged_ = merge(parent_trace_, incarnations, over());
    return merged_;
}

// ---- the loop ----------------------------------------------------------------------------------

bool cluster_venue::run_until(duration timeout, const std::function<bool()>& done) {
    const time_point limit = later(steady_now(), timeout);
    for (;;) {
        while (!timers_.empty() && timers_.begin()->first <= now())
            timers_.extract(timers_.begin()).mapped()();
        if (end_) return false;
        if (done()) return true;
        duration left = limit - steady_now();
        if (left <= duration{0}) return false;
        if (!timers_.empty()) left = std::min(left, timers_.begin()->first - now());
        const auto rounded = std::chrono::ceil<std::chrono::milliseconds>(left).count();
        read_reports(static_cast<int>(std::clamp<std::int64_t>(rounded, 0, poll_ms)));
    }
}

void cluster_venue::run_for(duration time) {
    run_until(time, [] { return false; });
}

void cluster_venue::read_reports(int wait_ms) {
    std::vector<pollfd> descriptors;
    std::vector<cluster_member*> owners;
    for (cluster_member& each : members_) {
        if (!each.is_up()) continue;
        descriptors.push_back({each.descriptor(), POLLIN, 0});
        owners.push_back(&each);
    }
    const int ready = ::poll(descriptors.data(), descriptors.size(), wait_ms);
    if (interruptions::came() != 0 && !end_) {
        end_ = trial_end{verdict::inconclusive, {"bounds", "interrupted", "by a signal"}};
    }
    if (ready <= 0) return;
    for (std::size_t index = 0; index < owners.size(); ++index) {
        cluster_member& sender = *owners[index];
        // Another node's report may have led to killing this one.
        if (descriptors[index].revents == 0 || !sender.is_up()) continue;
        const auto status = sender.read();
        handle_frames(sender);
        if (status) on_exit(sender, *status);
    }
}

void cluster_venue::handle_frames(cluster_member& sender) {
    while (const auto frame = sender.next_frame()) handle_report(sender, frame_reader(*frame));
}

void cluster_venue::handle_report(cluster_member& sender, frame_reader reader) {
    switch (reader.take<node_report>()) {
        case node_report::event:
            return on_event(sender, reader);
        case node_report::open:
            return on_open(sender, reader.take<std::string>());
        case node_report::failed:
            start_error_ = sender.id().name() + ": " + reader.take<std::string>();
            return fail(sender.id(), "start", *start_error_);
        case node_report::started:
            return on_start(sender);
        case node_report::peer: {
            const auto peer = reader.take<node_id>();
            sender.peers.erase(peer);
            if (reader.take<bool>()) sender.peers.insert(peer);
            return;
        }
        case node_report::response: {
            const auto number = reader.take<std::uint64_t>();
            const auto time = reader.take<time_point>();
            auto answer = reader.take<response>();
            if (number != 0 && number <= clients_.size()) {
                respond(clients_[number - 1], time, std::move(answer));
            }
            return;
        }
        case node_report::done: {
            if (sender.open_orders > 0) --sender.open_orders;
            const auto error = reader.take<std::string>();
            if (!error.empty()) order_status_ = partita::fail(error_code::bad_input, error);
            return;
        }
        case node_report::met:
            return on_site(sender, reader.take<std::uint32_t>());
        case node_report::pending:
            sender.is_asked = false;
            sender.pending = reader.take<node_pending>();
            return;
        case node_report::stopped:
            return sender.take_stop(reader);
        case node_report::released:
            released_ = true;
            return;
    }
}

void cluster_venue::on_event(cluster_member& sender, frame_reader& reader) {
    const traced_event& event = sender.take_event(reader);
    const bool ends = event.kind == event_kind::failure || event.kind == event_kind::bound;
    if (!ends || end_) return;
    end_ = end_by(event.kind, event.node, sender.traces().back().text(event));
    end_time_ = event.at;
}

void cluster_venue::on_exit(cluster_member& target, const worker_end& status) {
    if (stopped_) return;
    if (status.is_hindered()) return end_without_verdict(target.id(), status);
    std::string message = "its process ended with " + status.kind;
    const std::string printed = target.last_printed();
    if (!printed.empty()) message += "; it printed last: " + printed;
    fail(target.id(), status.kind, message);
}

void cluster_venue::fail(node_id id, std::string kind, const std::string& explanation) {
    record(event_kind::failure, now(), id, explanation);
    if (end_) return;
    end_ = trial_end{verdict::violated,
                     {"no failures", std::move(kind), id.name() + ": " + explanation}};
}

// ---- orders to nodes ---------------------------------------------------------------------------

void cluster_venue::broadcast(const fault_step& words) {
    for (cluster_member& each : members_) {
        // A node that is not listening yet receives the fault in on_open().
        if (!each.address.empty() && &each != at_site_) each.order(frame_for(words));
    }
}

bool cluster_venue::all_done() const {
    return std::ranges::none_of(members_, &cluster_member::is_busy);
}

/// Whether the running nodes form a connected graph. The overlay chooses the links.
bool cluster_venue::is_overlay_connected() const {
    std::vector<const cluster_member*> left;
    for (const cluster_member& each : members_) {
        if (each.is_running()) left.push_back(&each);
        if (each.is_up() && !each.started) return false;
    }
    if (left.empty()) return true;
    std::vector reached{left.back()};
    left.pop_back();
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
    const auto lacks_connection = [this](const cluster_member& one, const cluster_member& other) {
        return &one != &other && other.is_running() && !one.peers.contains(other.id()) &&
               !nemesis_.is_cut(one.id(), other.id()) && !nemesis_.is_cut(other.id(), one.id());
    };
    return std::ranges::all_of(members_, [&](const cluster_member& each) {
        if (!each.is_running()) return true;
        return each.started &&
               std::ranges::none_of(members_, std::bind_front(lacks_connection, std::cref(each)));
    });
}

void cluster_venue::await_done() { await_answers(&cluster_member::is_busy); }

bool cluster_venue::await_answers(const std::function<bool(const cluster_member&)>& owes_answer) {
    for (cluster_member& each : members_) each.expect();
    const auto have_answered = [&] { return std::ranges::none_of(members_, owes_answer); };
    while (!run_until(std::chrono::milliseconds(poll_ms), have_answered)) {
        for (cluster_member& each : members_) {
            if (end_) return false;
            const auto reason = owes_answer(each) ? each.overdue(timeout_) : std::nullopt;
            if (reason && reason->is_hindered()) {
                end_without_verdict(each.id(), *reason);
            } else if (reason) {
                fail(each.id(), reason->kind,
                     "it did not answer within " + to_text(timeout_) + " of processor time");
            }
        }
    }
    return true;
}

/// A run on real nodes cannot be repeated.
void cluster_venue::end_without_verdict(node_id id, const worker_end& status) {
    if (end_) return;
    end_ = trial_end{verdict::inconclusive,
                     {"bounds", "real computer", id.name() + ": " + status.cause}};
}

void cluster_venue::await_connected() {
    // A timeout is not an error: the application must handle missing connections.
    run_until(timeout_, [this] { return all_done() && all_connected(); });
}

// ---- faults ------------------------------------------------------------------------------------

event_id cluster_venue::record(const trace_event& event) { return parent_trace_.append(event); }

void cluster_venue::record(event_kind kind, time_point time, node_id id, std::string_view text) {
    parent_trace_.append({kind, time, id, {}, nullptr, {}, text});
}

void cluster_venue::crash(node_id id) {
    cluster_member& target = member(id);
    if (!target.is_up()) return;
    if (!target.stopped && !target.is_paused()) {
        // Between two events, as in simulation, unless it is stuck in one.
        target.send(frame_of(node_order::stop));
        run_until(exit_wait, [&target] { return target.stopped || !target.is_up(); });
    }
    target.kill();
    handle_frames(target);
    for (cluster_member& each : members_) each.peers.erase(id);
    const time_point time = target.stopped ? later(*target.stopped, duration{1}) : now();
    record(event_kind::crash, time, id);
}

void cluster_venue::restart(node_id id) {
    if (member(id).is_up()) return;
    const time_point time = now();
    record(event_kind::restart, time, id);
    restarted_ = true;
    member(id).begin(time);
}

void cluster_venue::pause(node_id id) {
    cluster_member& target = member(id);
    if (!target.is_running()) return;
    target.set_paused(true);
    record(event_kind::pause, now(), id);
}

void cluster_venue::resume(node_id id) {
    if (!member(id).is_paused()) return;
    record(event_kind::resume, now(), id);
    member(id).set_paused(false);
}

bool cluster_venue::is_up(node_id id) const {
    const auto match = std::ranges::find(members_, id, &cluster_member::id);
    return match != members_.end() && match->is_up();
}

result<void> cluster_venue::inject_custom(const read_fault& fault) {
    for (const node_id id : fault.nodes().empty() ? nodes_ : fault.nodes()) {
        if (is_up(id)) member(id).order(frame_for(fault.words));
    }
    order_status_ = {};
    await_done();
    return std::exchange(order_status_, {});
}

/// A node reached a site of the schedule. Applies the effects on the whole node and on others.
void cluster_venue::on_site(cluster_member& target, std::uint32_t index) {
    met_.at(index) = true;
    const site_action& action = *actions_.find(decisions_[index].action);
    if (!action.form->at_node()) return;
    at_site_ = &target;  // it has already applied its own part
    nemesis_.strike(target.id(), action);
    at_site_ = nullptr;
}

}  // namespace partita::cli
