#include "lifecycle_lines.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <set>

#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "cluster_keywords.hpp"
#include "layout_builder.hpp"
#include "line_options.hpp"

namespace partita::detail {
namespace {

auto refuse_non_server(const std::string& name) {
    return fail(error_code::bad_input,
                "found " + shown(name) + ", expected the name of a `node` or a `task`");
}

/// That of the image, with Docker's defaults.
images::health_check usual_health(const cluster_host& host) {
    using namespace std::chrono_literals;
    constexpr std::uint32_t usual_retries = 3;
    images::health_check health;
    if (host.program.container) health = host.program.container->image->health;
    const auto complete = [](duration& time, duration usual) {
        time = time == duration{0} ? usual : std::clamp<duration>(time, 1ms, 24h);
    };
    complete(health.interval, 30s);
    complete(health.timeout, 30s);
    complete(health.start_period, 0s);
    complete(health.start_interval, 5s);
    if (health.retries == 0) health.retries = usual_retries;
    return health;
}

/// A `ready` line replaces the health check of an image.
result<void> finish_health(const layout_builder& builder, cluster_host& host) {
    if (host.role != host_role::server) return {};
    if (host.health && !host.health->command.empty() && !host.probes.empty()) {
        return fail(error_code::bad_input, builder.path() + ": " + host.address.name +
                                               " has `health` and `ready`: expected one of them");
    }
    if (!host.health) host.health = usual_health(host);
    if (host.health->command.empty() || !host.probes.empty() || host.is_task) host.health.reset();
    if (host.health) host.probes = {host.health->command};
    return {};
}

result<void> add_order(layout_builder& builder, const cluster_line& line) {
    using enum dependency::state;
    cluster_host& host = *builder.find(line.name);
    cluster_host* const other = builder.find(lower_case(line.words.front()));
    if (other == nullptr) return builder.fail_unknown_host(line.words.front());
    if (other->role != host_role::server) return refuse_non_server(line.words.front());
    const std::string state = line.words.size() == 2  ? lower_case(line.words.back())
                              : other->is_task        ? "done"
                              : other->probes.empty() ? "started"
                                                      : "ready";
    if (line.words.size() > 2 || (state != "started" && state != "ready" && state != "done"))
        return bad_values(line);
    if (state == "ready" && other->probes.empty())
        return fail(error_code::bad_input,
                    other->address.name + " has no health check and no `ready` line");
    if (state == "done" && !other->is_task)
        return fail(error_code::bad_input,
                    other->address.name + " is never done: expected a `task`");
    other->must_be_healthy = other->must_be_healthy || state == "ready";
    // Clients start after the set-up in any case.
    if (host.role == host_role::server)
        host.after.push_back({other->address.node, state == "ready"  ? ready
                                                   : state == "done" ? done
                                                                     : started});
    return {};
}

/// Returns the name of a server that could never start, if there is one.
std::optional<std::string> server_in_cycle(const cluster_layout& cluster) {
    std::set<node_id> started;
    // Each round adds at least one, or all later rounds add none.
    for (std::size_t round = 0; round <= started.size(); ++round) {
        for (const cluster_host& each : cluster.hosts) {
            const auto is_met = [&](const dependency& it) { return started.contains(it.node); };
            if (std::ranges::all_of(each.after, is_met)) started.insert(each.address.node);
        }
    }
    for (const cluster_host& each : cluster.hosts) {
        if (!started.contains(each.address.node)) return each.address.name;
    }
    return std::nullopt;
}

/// The machines without an `address` line join the subnet of the first that has one.
void assign_addresses(cluster_layout& cluster) {
    constexpr std::uint32_t host_bits = 0xff;
    std::set<std::uint32_t> taken;
    std::uint32_t next = 0;
    for (const cluster_host& each : cluster.hosts) {
        taken.insert(each.address.address);
        if (next == 0) next = each.address.address & ~host_bits;
    }
    if (next == 0) return;
    for (cluster_host& each : cluster.hosts) {
        while (each.address.address == 0) {
            // The first address of a subnet is its gateway's.
            const std::uint32_t number = ++next & host_bits;
            if (number > 1 && number != host_bits && !taken.contains(next))
                each.address.address = next;
        }
    }
}

}  // namespace

result<void> apply_after(layout_builder& builder, const cluster_line& line) {
    builder.orders.push_back(line);
    builder.layout.has_setup = true;
    return {};
}

result<void> apply_restart(layout_builder& builder, const cluster_line& line) {
    using enum restart_policy::condition;
    constexpr std::string_view limited = "on-failure:";
    const std::string word = lower_case(shell_line(line.words));
    restart_policy policy;
    if (word == "always" || word == "unless-stopped") {
        policy.when = always;
    } else if (word == "on-failure") {
        policy.when = on_failure;
    } else if (word.starts_with(limited)) {
        const auto number = parse_number<std::uint32_t>(word.substr(limited.size()), 0, INT32_MAX);
        if (!number) return bad_values(line);
        policy = {on_failure, *number};
    } else if (word != "no") {
        return bad_values(line);
    }
    for (cluster_host& host : builder.hosts_of(line)) {
        if (host.role == host_role::server) host.restart = policy;
        if (host.role != host_role::server && !line.name.empty())
            return refuse_non_server(line.name);
    }
    return {};
}

result<void> apply_health(layout_builder& builder, const cluster_line& line) {
    cluster_host& host = *builder.find(line.name);
    if (host.role != host_role::server) return refuse_non_server(line.name);
    images::health_check health = usual_health(host);
    const auto command = apply_options(line.words,
                                       {duration_option("--interval", health.interval),
                                        duration_option("--timeout", health.timeout),
                                        duration_option("--start-period", health.start_period),
                                        duration_option("--start-interval", health.start_interval),
                                        number_option("--retries", health.retries)},
                                       true);
    if (!command) return tl::unexpected(command.error());
    if (std::min({health.interval, health.timeout, health.start_interval}) <
            std::chrono::milliseconds(1) ||
        health.retries == 0)
        return fail(error_code::bad_input, "expected times of at least 1ms, and at least 1 retry");
    if (line.words == word_list{"off"}) {
        health.command.clear();
    } else if (!command->empty()) {
        health.command = *command;
    }
    if (!health.command.empty()) builder.add_command(line, line.name, health.command);
    host.health = std::move(health);
    builder.layout.has_setup = true;
    return {};
}

result<void> apply_post_start(layout_builder& builder, const cluster_line& line) {
    cluster_host& host = *builder.find(line.name);
    if (host.role != host_role::server) return refuse_non_server(line.name);
    std::string user;
    const auto command = apply_options(line.words, {text_option("--user", "USER", user)}, true);
    if (!command) return tl::unexpected(command.error());
    if (command->empty()) return bad_values(line);
    builder.add_command(line, line.name, *command);
    host.hooks.push_back({user, *command});
    builder.layout.has_setup = true;
    return {};
}

result<void> apply_alias(layout_builder& builder, const cluster_line& line) {
    constexpr std::size_t name_bytes_max = 253;
    network_host& host = builder.find(line.name)->address;
    for (const std::string& each : line.words) {
        const std::string name = lower_case(each);
        if (name.empty() || name.size() > name_bytes_max || name == "localhost" ||
            name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != std::string::npos)
            return fail(error_code::bad_input, "found " + shown(each) + ", expected a host name");
        if (name != host.name && std::ranges::count(host.aliases, name) == 0)
            host.aliases.push_back(name);
    }
    return {};
}

result<void> apply_address(layout_builder& builder, const cluster_line& line) {
    constexpr std::uint32_t loopback_byte = 127;
    constexpr std::uint32_t multicast_byte = 224;
    constexpr int first_byte_shift = 24;
    in_addr parsed{};
    if (line.words.size() != 1 || ::inet_pton(AF_INET, line.words.front().c_str(), &parsed) != 1)
        return bad_values(line);
    const std::uint32_t address = ntohl(parsed.s_addr);
    const std::uint32_t first_byte = address >> first_byte_shift;
    if (first_byte == 0 || first_byte == loopback_byte || first_byte >= multicast_byte)
        return fail(error_code::bad_input,
                    line.words.front() + " cannot be the address of a machine");
    for (const cluster_host& each : builder.layout.hosts) {
        if (each.address.address == address && each.address.name != line.name)
            return fail(error_code::bad_input, each.address.name + " has that address too");
    }
    builder.find(line.name)->address.address = address;
    return {};
}

result<void> finish_lifecycles(layout_builder& builder) {
    cluster_layout& cluster = builder.layout;
    bool has_images = false;
    for (cluster_host& each : cluster.hosts) {
        if (auto status = finish_health(builder, each); !status) return status;
        if (!each.probes.empty() || each.is_task) each.awaits_connections = false;
        if (!each.program.container || each.role != host_role::server) continue;
        has_images = true;
        each.program.is_on_host = each.is_node() && each.restart;
        each.gets_new_addresses = each.program.is_on_host && each.address.address == 0;
        each.address.may_move = each.gets_new_addresses;
        each.awaits_connections = each.probes.empty() && !each.is_task && !each.serves_operations;
        each.program.has_input = each.program.has_input || each.serves_operations;
    }
    for (const cluster_line& each : builder.orders) {
        if (const auto status = add_order(builder, each); !status)
            return fail_at_line(builder.path(), each.number, status.error().message);
    }
    if (const auto name = server_in_cycle(cluster)) {
        return fail_at_line(builder.path(), builder.orders.back().number,
                            *name + " can never start, because the `after` lines have a cycle");
    }
    assign_addresses(cluster);
    cluster.has_setup = cluster.has_setup || has_images;
    if (has_images && !cluster.has_clients()) {
        cluster.remarks.emplace_back(
            "no data was checked: without a client, a trial shows only whether each service comes "
            "back after the faults, and then runs for 10 seconds");
    }
    return {};
}

}  // namespace partita::detail
