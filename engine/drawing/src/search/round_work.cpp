#include "round_work.hpp"

#include <algorithm>

#include <partita/faults/kind.hpp>
#include <partita/trials/drawn_arguments.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/sampling.hpp>

namespace partita::detail {

using namespace std::chrono_literals;

// Much work leaves a long log or a snapshot, and little work then leaves that as it is.
void round_work::begin_round() {
    is_quiet_ = space_.offer.draw_calls && !*gen::one_in(odds_.rounds_per_busy_round);
}

void round_work::add_around(duration begin, duration end, node_id victim) {
    const auto time_for = [&](std::size_t index) {
        const auto sort = static_cast<burst_sort>(index);
        const duration edge = sort < burst_sort::before_end ? begin : end;
        const duration distance = *gen::magnitude(
            1ms, odds_.is_paced && !odds_.outages.empty() ? space_.period : odds_.scale);
        const bool is_before = sort == burst_sort::before_begin || sort == burst_sort::before_end;
        return is_before ? edge - distance : edge + distance;
    };
    if (is_quiet_) {
        if (odds_.outages.empty()) add_burst(time_for(*gen::weighted_index(odds_.bursts)));
        return;
    }
    for (std::size_t sort = 0; sort < odds_.bursts.size(); ++sort) {
        if (odds_.bursts[sort] != 0) add_burst(time_for(sort));
    }
    if (odds_.rounds_per_admin == 0 || !*gen::one_in(odds_.rounds_per_admin)) return;
    const duration time = time_for(*gen::between(0, std::ssize(odds_.bursts) - 1));
    add_admin(time, victim != node_id{} && *gen::coin() ? victim : gen::pick(space_.offer.servers));
}

void round_work::add_burst(duration time) {
    work_burst& burst = bursts_.emplace_back(odds_.calls);
    burst.time = std::max(time, first_ + 1us);
    if (!space_.offer.draw_calls) return;
    burst.calls = static_cast<std::uint32_t>(is_quiet_ ? 2 : *gen::between(1, burst_calls() + 1));
    burst.only_updates = burst.only_updates || is_quiet_;
}

void round_work::add_reads(duration time) {
    if (!space_.offer.can_be_read || time <= first_) return;
    add_burst(time);
    bursts_.back().reads_back = bursts_.back().has_few_clients = true;
    bursts_.back().calls = static_cast<std::uint32_t>(
        std::max<std::int64_t>(2 * std::ssize(space_.offer.servers), odds::read_back_calls));
    if (odds_.is_paced) await_last_burst();
}

std::int64_t round_work::draw_count() const {
    return is_quiet_ ? 1 : *gen::between(1, std::min(burst_calls() + 1, odds::round_calls_max));
}

void round_work::await_last_burst() {
    bursts_.back().within = odds_.scale + space_.period * (1 << odds::scale_doublings);
}

void round_work::aim_last_burst(node_id server) {
    for (const node_id each : space_.offer.servers) {
        if (each != server)
            bursts_.back().avoided.push_back(host_name(space_.app.host_names, each));
    }
}

void round_work::await_updates(duration time, std::int64_t count) {
    add_burst(time);
    bursts_.back().calls = static_cast<std::uint32_t>(count);
    bursts_.back().only_updates = true;
    await_last_burst();
}

void round_work::add_stale_read(duration time, node_id server) {
    add_burst(time);
    bursts_.back().calls = 1;
    bursts_.back().reads_back = true;
    aim_last_burst(server);
}

void round_work::strand(duration time, node_id server) {
    if (std::ranges::count(space_.offer.servers, server) == 0) return;
    add_burst(time);
    work_burst& burst = bursts_.back();
    burst.calls = static_cast<std::uint32_t>(
        *gen::coin() ? odds::read_back_calls : *gen::between(1, odds::read_back_calls));
    burst.only_updates = true;
    burst.has_few_clients = false;
    aim_last_burst(server);
    if (odds_.rounds_per_admin != 0 && *gen::one_in(odds_.rounds_per_admin))
        draft_.work.steps.emplace(burst.time + space_.period,
                                  space_.offer.draw_admin(server, random_));
}

void round_work::add_admin(duration time, node_id server) {
    if (odds_.rounds_per_admin == 0) return;
    add_burst(time);
    draft_.work.steps.emplace(bursts_.back().time, space_.offer.draw_admin(server, random_));
}

void round_work::finish() {
    if (!space_.times_work() || bursts_.empty()) return;
    return space_.offer.draw_calls ? add_calls() : add_commands();
}

std::int64_t round_work::burst_calls() const {
    return std::max<std::int64_t>(odds_.round_calls / std::ranges::count(odds_.bursts, 1U), 1);
}

void round_work::add_calls() {
    for (work_burst& each : bursts_) {
        for (const drafted_fault& fault : draft_.faults()) {
            if (fault.is_timed && !fault.is_ambush() &&
                row_of(fault.kind).impact == node_impact::ends && fault.time <= each.time &&
                each.time < fault.end())
                each.avoided.push_back(host_name(space_.app.host_names, fault.node));
        }
        if (!each.reads_back && each.within == 0s && *gen::coin())
            each.span = *gen::magnitude(1ms, space_.period);
    }
    for (timed_command& each : space_.offer.draw_calls(draft_.work.in_order(), bursts_, random_))
        draft_.work.steps.emplace(each.time, std::move(each.line));
}

/// Commands on one object, such as a key, are more likely to conflict.
command round_work::draw_command(duration time) {
    std::vector<node_id> nodes = space_.nodes;
    std::erase_if(nodes, [&](node_id it) { return draft_.is_held(it, time); });
    if (nodes.empty()) nodes = space_.nodes;
    constexpr int attempts = 8;
    const command_definition& definition = *space_.commands[*gen::weighted_index(odds_.commands)];
    command request{.node = definition.on_node ? gen::pick(nodes).name() : "",
                    .name = definition.name,
                    .arguments = {},
                    .background = draft_.clients > 1};
    for (int attempt = 0; attempt < attempts; ++attempt) {
        request.arguments = draw_arguments(definition, random_);
        // A number is a value, and repeating it would hide which command wrote it.
        if (!odds_.keeps_object || request.arguments.empty() || has_own_generator(definition) ||
            parse_number(request.arguments.front()))
            break;
        if (object_.empty()) object_ = request.arguments.front();
        if (object_ == request.arguments.front()) break;
    }
    return request;
}

void round_work::add_commands() {
    const auto room =
        static_cast<std::int64_t>(space_.commands_max) - std::ssize(draft_.work.steps);
    const std::int64_t count = std::min(room, std::ssize(bursts_) * burst_calls());
    for (std::int64_t left = count; left > 0; --left) {
        const duration time =
            left == 1 && *gen::coin() ? draft_.work.length : gen::pick(bursts_).time;
        draft_.work.steps.emplace(time, draw_command(time));
    }
}

}  // namespace partita::detail
