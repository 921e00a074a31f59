#include "property_parts.hpp"

#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/supervision.hpp>

#include "program_assertions.hpp"
#include "workload/cluster_workload.hpp"

namespace partita::detail {
namespace {

std::string part_of_check(const cluster_check& check) {
    std::string text =
        "check " + check.property + ": " +
        (check.checker != nullptr ? check.checker->model + " " + check.checker->consistency
                                  : joined(check.command, " "));
    for (const node_id each : check.clients) text += " of " + each.name();
    for (const std::string& each : check.functions) text += " for " + each;
    return text;
}

/// Clients do the work and judge it. The steps of a schedule name the commands of a template, apart
/// from the last one.
void add_client_parts(const cluster_host& host, std::vector<std::string>& parts) {
    const std::string& name = host.address.name;
    if (host.runs_tests) {
        parts.push_back("tests " + name);
    } else if (host.role == host_role::client || host.role == host_role::final_client) {
        parts.push_back((host.role == host_role::client ? "client " : "final client ") + name);
    }
    parts.insert(parts.end(), host.clients.size(), "a client on " + name);
    parts.insert(parts.end(), host.final_clients.size(), "a final client on " + name);
    for (const template_command& each : host.tests.commands) {
        if (each.is_last()) parts.push_back("test command " + each.name);
    }
}

}  // namespace

std::vector<std::string> parts_of_property(const cluster_layout& cluster,
                                           const std::string& property) {
    std::vector<std::string> parts;
    for (const cluster_check& each : cluster.checks) {
        if (each.property == property) parts.push_back(part_of_check(each));
    }
    if (cluster.workload && property == "history") {
        if (const auto time = cluster.workload->loss_time; cluster.workload->is_durable)
            parts.push_back(time ? "durable after " + to_text(*time) : "durable");
        if (cluster.workload->converges) parts.emplace_back("converges");
        if (const auto lease = cluster.workload->lease) parts.push_back("lease=" + to_text(*lease));
    }
    if (cluster.workload && cluster.workload->outage_max && property == availability_property)
        parts.push_back("available: " + to_text(*cluster.workload->outage_max));
    const bool needs_clients = !parts.empty() || property == "exits" || property == "recovers" ||
                               property == assertions_property || property == calls_property;
    for (const cluster_host& host : cluster.hosts) {
        if (needs_clients) add_client_parts(host, parts);
        if (property == "memory" && host.program.memory_bytes_max != 0)
            parts.push_back("memory " + host.address.name);
        if (property != "logs") continue;
        for (const line_pattern& each : host.forbidden_lines)
            parts.push_back("forbid " + host.address.name + ": " + each.text());
    }
    return parts;
}

}  // namespace partita::detail
