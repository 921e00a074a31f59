// The steps of a trial on real nodes, and the detection of quiescence.

#include <algorithm>

#include <cli/real_cluster/cluster_venue.hpp>
#include <cli/report/terminal.hpp>
#include <partita/schedules/codec.hpp>

namespace partita::cli {
namespace {

/// How many equal polls indicate quiescence. If the counts of sent and received messages differ, as
/// they do after a crash, messages may still be in flight, so more polls are required.
constexpr std::size_t polls_balanced = 1;
constexpr std::size_t polls_unbalanced = 30;
constexpr duration poll_interval{std::chrono::milliseconds(5)};

}  // namespace

// ---- steps -------------------------------------------------------------------------------------

void cluster_venue::wait(duration time) {
    begin_step();
    run_for(time);
}

result<void> cluster_venue::inject(const read_fault& fault) {
    order_status_ = {};
    auto injected = nemesis_.inject(fault);
    // The step's time is taken after a crash has happened.
    begin_step();
    if (!injected) return injected;
    await_done();
    await_connected();
    return std::exchange(order_status_, {});
}

std::size_t cluster_venue::begin(const command_definition&, const command& request, node_id id) {
    const duration pause = nemesis_.before_command(clients_.size() + 1);
    if (pause > duration{0}) run_for(pause);
    // In simulation a restart takes no time.
    if (std::exchange(restarted_, false)) await_connected();
    begin_step();
    cluster_member& target = member(id);
    client& caller = clients_.emplace_back(client{id, target.incarnation()});
    caller.record.invoked = now();
    caller.record.invoked_position = ++position_;
    record(event_kind::invoke, caller.record.invoked, id, to_text(request));
    if (target.is_paused()) {
        respond(caller, now(), response::unknown("node paused"));
    } else if (!target.is_up()) {
        respond(caller, now(), response::unknown("node down"));
    } else {
        target.order(frame_of(node_order::command, std::uint64_t{clients_.size()}, request));
        await_done();  // keeps the steps in order
    }
    return clients_.size() - 1;
}

bool cluster_venue::has_lost_node(const client& caller) {
    const cluster_member& target = member(caller.host);
    return !target.is_up() || target.incarnation() != caller.incarnation;
}

void cluster_venue::respond(client& caller, time_point time, response answer) {
    if (caller.responded()) return;
    caller.record.responded = time;
    caller.record.responded_position = ++position_;
    record(event_kind::respond, time, caller.host, to_text(answer));
    caller.record.response = std::move(answer);
}

bool cluster_venue::is_finished(std::size_t handle) {
    read_reports(0);
    return clients_[handle].responded() || has_lost_node(clients_[handle]);
}

std::optional<operation> cluster_venue::finish(std::size_t handle) {
    client& caller = clients_[handle];
    const time_point limit = later(steady_now(), application_.bounds.command_max);
    const auto decided = [&] { return caller.responded() || has_lost_node(caller); };
    equal_polls_ = 0;
    while (!decided() && steady_now() < limit && !end_) {
        // Polling for quiescence loads the nodes, so do it rarely.
        if (run_until(10 * poll_interval, decided)) break;
        quiescent_ = reaches_quiescence() && !decided();
        if (quiescent_) break;
        if (limit - steady_now() < application_.bounds.command_max / 2) release_one();
    }
    if (!caller.responded() && has_lost_node(caller))
        respond(caller, now(), response::unknown("node down"));
    if (end_ || !caller.responded()) return std::nullopt;
    return caller.record;
}

void cluster_venue::settle() {
    begin_step();
    nemesis_.settle();
    for (cluster_member& each : members_) each.order(frame_of(node_order::settle));
    await_done();
    time_point limit = later(steady_now(), application_.bounds.settle_max);
    equal_polls_ = 0;
    while (steady_now() < limit && !end_) {
        quiescent_ = reaches_quiescence();
        if (quiescent_) return;
        // As in simulation, the nodes have all of settle_max after a late message.
        if (std::ranges::any_of(poll_nodes(), &node_pending::has_late_message))
            limit = later(steady_now(), application_.bounds.settle_max);
        run_for(poll_interval);
        if (limit - steady_now() < application_.bounds.settle_max / 2 && !release_one())
            (void)nemesis_.restart_oldest();
    }
}

// ---- quiescence ---------------------------------------------------------------------------------

/// Returns an empty list unless all running nodes answer.
std::vector<node_pending> cluster_venue::poll_nodes() {
    if (std::ranges::any_of(members_, &cluster_member::is_paused)) return {};
    for (cluster_member& each : members_) {
        each.pending.reset();
        each.is_asked = each.is_up();
        each.send(frame_of(node_order::ask));
    }
    // A site can pause or restart a node before it answers.
    if (!await_answers([](const cluster_member& it) { return it.is_asked && it.is_running(); }))
        return {};
    std::vector<node_pending> all;
    for (const cluster_member& each : members_) {
        if (each.is_up() && !each.pending) return {};
        if (each.is_up()) all.push_back(*each.pending);
    }
    return all;
}

bool cluster_venue::release_one() {
    if (!actions_.names_events()) return false;
    return std::ranges::any_of(members_, [this](cluster_member& each) {
        if (!each.is_running() || !each.started) return false;
        each.order(frame_of(node_order::release));
        await_done();
        return std::exchange(released_, false);
    });
}

bool cluster_venue::reaches_quiescence() {
    if (!is_quiet() || release_one()) return false;
    if (!nemesis_.when_quiet()) return true;
    await_connected();  // with the restarted node
    return false;
}

bool cluster_venue::is_quiet() {
    if (!timers_.empty() || !all_done()) return false;
    if (std::ranges::none_of(members_, &cluster_member::is_up)) return true;
    std::vector<node_pending> now = poll_nodes();
    const bool equal = !now.empty() && now == last_poll_;
    equal_polls_ = equal ? equal_polls_ + 1 : 0;
    last_poll_ = std::move(now);
    std::uint64_t sent = 0;
    std::uint64_t arrived = 0;
    for (const node_pending& each : last_poll_) {
        if (each.timers != 0 || each.local != 0) return false;
        sent += each.sent;
        arrived += each.received + each.lost;
    }
    return equal_polls_ >= (sent == arrived ? polls_balanced : polls_unbalanced);
}

}  // namespace partita::cli
