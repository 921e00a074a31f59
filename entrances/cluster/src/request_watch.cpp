#include "request_watch.hpp"

#include <algorithm>
#include <memory>

#include <partita/processes/process_actor.hpp>
#include <partita/trials/side_trials.hpp>

#include "cluster_actor.hpp"
#include "workload/cluster_workload.hpp"

namespace partita::detail {

void request_watch::on_message(node_id receiver, const envelope& message, time_point now) {
    const node_id sender = message.source.node;
    const message_type& type = *message.type;
    const auto open = [&](std::uint64_t number) {
        servers_[receiver].open.try_emplace({sender, number}, now);
    };
    if (type == message_type_of<op_request>) return open(content_of<op_request>(message).serial);
    if (type == message_type_of<process_request>)
        return open(content_of<process_request>(message).request.serial);
    if (type == message_type_of<op_reply>)
        return close(sender, {receiver, content_of<op_reply>(message).serial}, true);
    if (type == message_type_of<op_error>)
        return close(sender, {receiver, content_of<op_error>(message).serial}, true);
    const std::optional<stream_part> part = stream_part_in(message);
    if (!part) return;
    const auto is_server = [&](node_id it) {
        return cluster_.host_of(it).role == host_role::server;
    };
    if (is_server(sender) == is_server(receiver)) return;
    if (is_server(sender)) return close(sender, {receiver, part->to_port}, part->has_data);
    if (part->has_data) return open(part->from_port);
    abandon(receiver, {sender, part->from_port}, now);
    if (part->is_reset) close(receiver, {sender, part->from_port}, false);
}

void request_watch::abandon(node_id server, const request_key& key, time_point now) {
    // Some clients end their side of the stream with the request, and still wait for the answer.
    constexpr duration patience_min = std::chrono::milliseconds(100);
    server_requests& requests = servers_[server];
    const auto request = requests.open.find(key);
    if (request == requests.open.end()) return;
    requests.abandoned.try_emplace(key, now);
    if (now - request->second >= patience_min)
        requests.given_up.try_emplace(key.first, request->second);
}

void request_watch::close(node_id server, const request_key& key, bool is_answer) {
    server_requests& requests = servers_[server];
    const auto request = requests.open.extract(key);
    const bool was_awaited = requests.abandoned.erase(key) == 0;
    if (request && (is_answer || was_awaited)) requests.given_up.erase(key.first);
    if (!request || !is_answer) return;
    answerers_.erase(key.first);
    if (request.mapped() <= requests.last_error) return;
    requests.has_answered = true;
    answerers_[key.first] = server;
}

void request_watch::on_stuck_probe(node_id server, time_point since) {
    servers_[server].open.try_emplace({server, 0}, since);
}

void request_watch::on_acknowledgement(node_id client) {
    const auto answerer = answerers_.extract(client);
    if (!answerer) return;
    if (const auto report = std::exchange(servers_[answerer.mapped()].on_recovery, {})) report();
}

void request_watch::on_disk_error(node_id server, time_point now,
                                  std::function<void()> on_recovery) {
    server_requests& requests = servers_[server];
    requests.first_error = std::min(requests.first_error, now);
    requests.last_error = now;
    requests.on_recovery = std::move(on_recovery);
    requests.has_answered = false;
    std::erase_if(answerers_, [server](const auto& it) { return it.second == server; });
}

void request_watch::forget_open_requests() {
    for (auto& [server, requests] : servers_) {
        requests.open.clear();
        requests.given_up.clear();
    }
}

bool request_watch::has_answered_all(node_id server) const {
    const auto entry = servers_.find(server);
    return entry != servers_.end() && entry->second.has_answered && entry->second.open.empty() &&
           entry->second.given_up.empty();
}

bool request_watch::is_silent_since(node_id server, time_point time) const {
    const auto entry = servers_.find(server);
    const auto is_old = [&](const auto& it) { return it.second <= time; };
    return entry != servers_.end() && (std::ranges::any_of(entry->second.open, is_old) ||
                                       std::ranges::any_of(entry->second.given_up, is_old));
}

bool request_watch::holds_abandoned_request(node_id server) const {
    const auto entry = servers_.find(server);
    if (entry == servers_.end() || entry->second.abandoned.empty()) return false;
    return std::ranges::all_of(entry->second.abandoned, [&](const auto& it) {
        return it.second > entry->second.first_error ||
               entry->second.first_error == time_point::max();
    });
}

request_watch* requests_of(supervised_resources& shared, const cluster_layout& cluster) {
    if (shared.requests || cluster.is_one_program) return shared.requests.get();
    // Trials with either value share a set-up that has no faults.
    const settings& parameters = *shared.parameters;
    const bool may_have_faults = !cluster.has_setup || shared.has_ended_setup ||
                                 !parameters.is(first_start_parameter, "off");
    const bool is_measured =
        shared.lab != nullptr && shared.lab->task != nullptr && !shared.lab->task->skip;
    if (may_have_faults && (is_measured || parameters.is(disk_exits_parameter, "restart")))
        shared.requests = std::make_shared<request_watch>(cluster);
    return shared.requests.get();
}

}  // namespace partita::detail
