#include "layout_builder.hpp"

#include <algorithm>
#include <filesystem>
#include <tuple>
#include <utility>

#include <partita/text/assert.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "cluster_keywords.hpp"
#include "containers/lifecycle_lines.hpp"
#include "containers/volume_plan.hpp"
#include "operations/operation_lines.hpp"
#include "template_lines.hpp"
#include "tests/test_lines.hpp"
#include "workload/workload_lines.hpp"

namespace partita::detail {
namespace {

bool is_host_name(const std::string& name) {
    constexpr std::size_t name_bytes_max = 63;
    // A resolver would take a name without a letter for an address.
    const bool has_letter = std::ranges::any_of(name, [](char it) { return it >= 'a'; });
    return name.size() <= name_bytes_max && name != "localhost" && has_letter &&
           (name[0] >= 'a' || is_digit(name[0])) &&
           name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string::npos;
}

bool is_setting_of_one_host(const cluster_line& line) {
    return line.keyword->stage == keyword_stage::settings && !line.name.empty();
}

result<void> apply_line(layout_builder& builder, const cluster_line& line) {
    PARTITA_ASSERT((!line.words.empty() || line.keyword->may_be_empty) &&
                   (line.keyword->takes_name || line.name.empty()));
    const result<void> status = is_setting_of_one_host(line) && builder.find(line.name) == nullptr
                                    ? builder.fail_unknown_host(line.name)
                                    : line.keyword->apply(builder, line);
    if (status) return {};
    return fail_at_line(builder.path(), line.number, status.error().message);
}

}  // namespace

result<cluster_defaults> build_defaults(const std::vector<cluster_line>& lines,
                                        const std::string& path) {
    layout_builder builder(path);
    for (const cluster_line& each : lines) {
        if (each.keyword->stage != keyword_stage::defaults) continue;
        if (auto status = apply_line(builder, each); !status) return tl::unexpected(status.error());
    }
    return std::move(builder.defaults);
}

result<cluster_layout> build_layout(std::vector<cluster_line> lines, const std::string& path) {
    std::ranges::sort(lines, {}, [](const cluster_line& it) {
        return std::tuple(it.keyword->stage, is_setting_of_one_host(it), it.number);
    });
    layout_builder builder(path);
    auto next = std::ranges::find_if(
        lines, [](const cluster_line& it) { return it.keyword->stage != keyword_stage::defaults; });
    const auto apply_until = [&](keyword_stage last) -> result<void> {
        for (; next != lines.end() && next->keyword->stage <= last; ++next) {
            if (auto status = apply_line(builder, *next); !status) return status;
        }
        return {};
    };
    const bool has_workload = std::ranges::any_of(
        lines, [](const cluster_line& it) { return it.keyword->stage == keyword_stage::workload; });
    return apply_until(keyword_stage::roles)
        .and_then([&] { return builder.containers.find_images(path, builder.directory()); })
        .and_then([&] { return apply_until(keyword_stage::machines); })
        .and_then([&] {
            find_templates_in_images(builder, has_workload);
            return apply_until(keyword_stage::settings);
        })
        .and_then([&] { return std::move(builder).finish(); });
}

std::string layout_builder::directory() const {
    return std::filesystem::path(path_).parent_path() / ".";
}

result<cluster_host*> layout_builder::add_host(host_role role, const std::string& name,
                                               const word_list& command) {
    if (layout.hosts.size() == cluster_hosts_max)
        return fail(error_code::bad_input, "more than " + counted(cluster_hosts_max, "program"));
    const auto servers = std::ranges::count_if(
        layout.hosts, [](const cluster_host& it) { return it.is_node() && !it.is_faulty; });
    const std::size_t outsiders = layout.hosts.size() - layout.node_count();
    const bool is_node = role == host_role::server || role == host_role::idle;
    const node_id id(is_node ? "n" + std::to_string(servers + 1)
                             : "c" + std::to_string(outsiders + 1));
    const std::string host_name = name.empty() ? id.name() : name;
    if (!is_host_name(host_name)) {
        return fail(error_code::bad_input,
                    "found " + shown(host_name) + ", expected a host name such as db-1");
    }
    if (find(host_name) != nullptr)
        return fail(error_code::bad_input, "the name " + host_name + " is used twice");
    layout.hosts.push_back({role, {host_name, id}, {command, directory()}});
    cluster_host& host = layout.hosts.back();
    host.is_faulty = role == host_role::client && is_faulty(name);
    host.program.restarts = !host.is_faulty;
    host.is_spared = role == host_role::server && spared_.contains(host_name);
    if (role != host_role::idle) containers.equip(host);
    number_hosts();
    return &host;
}

void layout_builder::number_hosts() {
    std::size_t nodes = 0;
    std::size_t outsiders = 0;
    for (cluster_host& each : layout.hosts) {
        if (each.is_faulty) continue;
        each.address.node = node_id(each.is_node() ? "n" + std::to_string(++nodes)
                                                   : "c" + std::to_string(++outsiders));
    }
    // Faulty clients are numbered after all servers.
    for (cluster_host& each : layout.hosts) {
        if (each.is_faulty) each.address.node = node_id("n" + std::to_string(++nodes));
    }
}

result<std::string> layout_builder::helper_host(host_role role, const std::string& usual_name) {
    const auto host = std::ranges::find(layout.hosts, role, &cluster_host::role);
    if (host != layout.hosts.end()) return host->address.name;
    return add_host(role, unless_taken(usual_name)).map([](const cluster_host* it) {
        return it->address.name;
    });
}

std::string layout_builder::unless_taken(const std::string& name) {
    return find(name) == nullptr ? name : "";
}

cluster_host* layout_builder::find(const std::string& name) {
    const auto host = std::ranges::find_if(
        layout.hosts, [&](const cluster_host& it) { return it.address.name == name; });
    return host == layout.hosts.end() ? nullptr : &*host;
}

std::span<cluster_host> layout_builder::hosts_of(const cluster_line& line) {
    if (line.name.empty()) return layout.hosts;
    cluster_host* const host = find(line.name);
    PARTITA_ASSERT(host != nullptr);
    return {host, 1};
}

tl::unexpected<error> layout_builder::fail_unknown_host(const std::string& name) const {
    word_list names;
    for (const cluster_host& each : layout.hosts) names.push_back(each.address.name);
    return fail_unknown("unknown host " + shown(name), names);
}

void layout_builder::mark_faulty(const std::string& name, const cluster_line& line) {
    faulty_.emplace(name, line.number);
}

void layout_builder::mark_spared(const std::string& name, const cluster_line& line) {
    spared_.emplace(name, line.number);
}

bool layout_builder::is_made_by_template(const std::string& name) const {
    return std::ranges::any_of(
        templates, [&](const template_draft& it) { return it.host == name && it.has_made_host; });
}

void layout_builder::add_command(const cluster_line& line, const std::string& host,
                                 word_list command, command_list list) {
    commands_.push_back(
        {.line = line.number, .host = host, .words = std::move(command), .list = list});
}

result<void> layout_builder::ensure_node() {
    // finish_workload() has the better message for an adapter without a workload.
    if (layout.node_count() != 0 || workload) return {};
    if (!layout.has_clients() && layout.nodes_with(host_role::server).empty()) {
        return fail(error_code::bad_input,
                    path_ + ": expected a line `node NAME: COMMAND` or `client: COMMAND`");
    }
    // Other faults would meet no program, and a report would count them all the same.
    if (layout.faults.kinds.empty()) layout.faults.kinds = "stall";
    return add_host(host_role::idle, unless_taken("idle")).map([](const cluster_host*) {});
}

result<void> layout_builder::check_marks() {
    for (const auto& [name, line] : faulty_) {
        // A server with test commands has no faults unless it is named.
        if (const cluster_host* const host = find(name);
            host == nullptr || !(host->is_faulty || (host->is_node() && host->program.container))) {
            return fail_at_line(
                path_, line,
                "found " + shown(name) + ", expected the NAME of a line `client NAME: COMMAND`");
        }
    }
    for (const auto& [name, line] : spared_) {
        if (const cluster_host* const host = find(name); host == nullptr || !host->is_spared) {
            return fail_at_line(
                path_, line,
                "found " + shown(name) + ", expected the NAME of a line `node NAME: COMMAND`");
        }
    }
    return {};
}

result<void> layout_builder::add_requirements() {
    std::ranges::stable_sort(commands_, {}, &host_command::line);
    std::vector<word_list> commands;  // those that run with the files of this computer
    for (const auto& [line, target] : layout.requirements) commands.push_back(target.command);
    for (const host_command& each : commands_) {
        cluster_host* const host = find(each.host);
        if (host == nullptr)
            return fail_at_line(path_, each.line, fail_unknown_host(each.host).value().message);
        if (each.list != nullptr) (host->*each.list).push_back(each.words);
        layout.requirements.emplace_back(each.line, host->program).second.command = each.words;
        if (!host->program.container) commands.push_back(each.words);
    }
    layout.search_path = directories_for(commands, directory());
    return {};
}

result<cluster_layout> layout_builder::finish() && {
    const result<void> status = check_marks()
                                    .and_then([&] { return containers.check_names(*this); })
                                    .and_then([&] { return plan_volumes(*this); })
                                    .and_then([&] { return finish_templates(*this); })
                                    .and_then([&] { return ensure_node(); })
                                    .and_then([&] { return add_requirements(); })
                                    .and_then([&] { return finish_workload(*this); })
                                    .and_then([&] { return finish_tests(*this); })
                                    .and_then([&] { return finish_lifecycles(*this); })
                                    .and_then([&] { return finish_operations(*this); });
    if (!status) return tl::unexpected(status.error());
    for (cluster_host& host : layout.hosts) {
        // The only client of a machine is its program, and not a job.
        if (!host.is_group) host.clients.clear();
        if (!host.is_group && !host.is_faulty) host.final_clients.clear();
        host.program.search_path = layout.search_path;
        for (const cluster_host& each : layout.hosts) host.program.hosts.push_back(each.address);
    }
    return std::move(layout);
}

}  // namespace partita::detail
