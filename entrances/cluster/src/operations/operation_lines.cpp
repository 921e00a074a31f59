#include "operation_lines.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include <partita/processes/command_shell.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "cluster_keywords.hpp"
#include "containers/line_options.hpp"
#include "layout_builder.hpp"
#include "workload/cluster_workload.hpp"

namespace partita::detail {
namespace {

auto refuse_operation(std::string message) {
    return fail(error_code::bad_input, std::move(message));
}

operation_plan& plan_of(layout_builder& builder, const cluster_line& line) {
    builder.layout.has_setup = true;
    builder.operation_lines.push_back(line);
    if (!builder.layout.operations) builder.layout.operations.emplace();
    return *builder.layout.operations;
}

bool can_be_operated(const cluster_host& host) {
    return host.role == host_role::server && host.is_node();
}

/// The names of that server, or of all if the name is empty. Not empty.
result<word_list> servers_named(layout_builder& builder, const std::string& name) {
    word_list names;
    for (const cluster_host& each : builder.layout.hosts) {
        if (can_be_operated(each)) names.push_back(each.address.name);
    }
    if (names.empty()) return refuse_operation("this needs a `node` that can have faults");
    if (name.empty()) return names;
    if (std::ranges::count(names, name) != 0) return word_list{name};
    return refuse_operation("found " + shown(name) +
                            ", expected a `node` that can have faults: " + joined(names, ", "));
}

/// Calls `change` for each server that the line is about, until that fails.
result<void> for_each_server(layout_builder& builder, const std::string& name,
                             const std::function<result<void>(cluster_host&)>& change) {
    const result<word_list> names = servers_named(builder, name);
    if (!names) return tl::unexpected(names.error());
    for (const std::string& each : *names) {
        if (auto status = change(*builder.find(each)); !status) return status;
    }
    return {};
}

/// Inside quotes, `${NAME}` may be meant for a shell. Parameters have been replaced in `words`.
result<void> check_placeholders(const cluster_line& line, const word_list& names) {
    const auto placeholder = [](const std::string& it) { return "${" + it + "}"; };
    const std::string all = joined(line.words, " ");
    for (const spelled_word& word : line.spelled) {
        const std::string_view text = word.unquoted;
        for (auto sign = text.find("${"); sign != text.npos; sign = text.find("${", sign + 1)) {
            const std::string name(leading_variable(text.substr(sign + 2)));
            if (std::ranges::count(names, name) != 0 || all.find(placeholder(name)) == all.npos)
                continue;
            return refuse_operation(
                "found " + shown(placeholder(name)) + ", expected a parameter" +
                (names.empty() ? "" : " or one of " + joined_names(names, placeholder)));
        }
    }
    return {};
}

result<void> require_on_operator(layout_builder& builder, const cluster_line& line,
                                 const word_list& command) {
    return builder.helper_host(host_role::admin, "admin").map([&](const std::string& host) {
        builder.add_command(line, host, command);
    });
}

/// Parses `[--local] COMMAND`. `servers` are those on which it runs if it is local.
result<operator_command> command_in(layout_builder& builder, const cluster_line& line,
                                    const word_list& placeholders, const word_list& servers) {
    if (auto status = check_placeholders(line, placeholders); !status)
        return tl::unexpected(status.error());
    // Another machine could not reach the files of a store that has no server.
    operator_command command{.words = {}, .is_local = !builder.unnamed_store.empty()};
    const auto words = apply_options(line.words, {flag_option("--local", command.is_local)}, true);
    if (!words) return tl::unexpected(words.error());
    if (words->empty()) return bad_values(line);
    command.words = *words;
    if (!command.is_local)
        return require_on_operator(builder, line, command.words).map([&] { return command; });
    for (const std::string& each : servers) builder.add_command(line, each, command.words);
    return command;
}

result<void> mark_servers(layout_builder& builder, const cluster_line& line,
                          bool node_plan::*mark) {
    (void)plan_of(builder, line);
    std::string names = lower_case(joined(line.words, " "));
    std::ranges::replace(names, ',', ' ');
    if (words_in(names).empty()) return bad_values(line);
    for (const std::string& each : words_in(names)) {
        auto status = for_each_server(builder, each, [&](cluster_host& it) -> result<void> {
            it.plan.*mark = true;
            return {};
        });
        if (!status) return status;
    }
    return {};
}

/// Makes the words of the line a command of the server itself, like those of its `node` line.
result<void> set_main_command(layout_builder& builder, const cluster_line& line, cluster_host& host,
                              word_list& target) {
    if (host.program.command == command_shell::words())
        return refuse_operation("the `op` commands are the store, which has no command of its own");
    return builder.containers.main_command(host.address.name, line).map([&](const word_list& it) {
        target = it;
        builder.add_command(line, host.address.name, it);
    });
}

result<void> set_upgrade_image(layout_builder& builder, const cluster_line& line,
                               cluster_host& host, const std::string& reference) {
    const std::string& name = host.address.name;
    if (!host.program.container)
        return refuse_operation("--image needs a line `image " + name + ": REFERENCE`");
    const auto image = images::find_image({.reference = reference}, builder.directory());
    if (!image) return tl::unexpected(image.error());
    host.plan.upgrade_image = *image;
    const bool keeps_words = line.words.empty() && builder.node_lines.contains(name);
    return builder.containers
        .main_command(name, keeps_words ? builder.node_lines.at(name) : line, image->get())
        .map([&](const word_list& it) { host.plan.upgrade = it; });
}

// ---- the whole ----

/// Whether the line is about any server that has the property.
bool applies_to(const cluster_layout& cluster, const cluster_line& line,
                const std::function<bool(const node_plan&)>& has_property) {
    return std::ranges::any_of(cluster.hosts, [&](const cluster_host& it) {
        return (line.name.empty() || line.name == it.address.name) && has_property(it.plan);
    });
}

/// Returns what is missing for the line to have an effect, or an empty text.
std::string missing_for(const cluster_layout& cluster, const cluster_line& line) {
    const std::string_view word = line.keyword->word;
    const auto unless = [&](const std::function<bool(const node_plan&)>& has, const char* lines) {
        return applies_to(cluster, line, has) ? "" : std::string(lines);
    };
    if (word == "downgrade" && cluster.operations->may_downgrade)
        return unless([](auto& it) { return !it.upgrade.empty(); }, "a line `upgrade`");
    if (word == "replacement")
        return unless(&node_plan::may_be_replaced, "a line `replace:` that names the node");
    if (word == "pre-join" || word == "post-join")
        return unless([](auto& it) { return it.joins_late || it.may_be_replaced; },
                      "a line `join:` or `replace:` that names the node");
    if (word == "pre-leave" || word == "post-leave")
        return unless([](auto& it) { return it.may_leave || it.may_be_replaced; },
                      "a line `leave:` or `replace:` that names the node");
    const auto servers = std::ranges::count_if(cluster.hosts, can_be_operated);
    if (word == "leave" && servers < 3) return "a third `node`, because two must remain";
    return word == "replace" && servers < 2 ? "a second `node`" : "";
}

/// Whether that server has another command after its upgrade. A new image may keep the old one.
bool has_two_versions(const cluster_layout& cluster, const std::string& name) {
    return std::ranges::any_of(cluster.hosts, [&](const cluster_host& it) {
        return it.address.name == name && !it.plan.upgrade.empty() &&
               it.plan.upgrade != it.program.command;
    });
}

/// Returns why the servers that join late cannot do so, or an empty text.
std::string obstacle_to_joins(const cluster_layout& cluster) {
    const auto is_late = [&](node_id it) { return cluster.host_of(it).plan.joins_late; };
    const auto is_early = [](const cluster_host& it) {
        return can_be_operated(it) && !it.plan.joins_late;
    };
    if (std::ranges::none_of(cluster.hosts, is_early) ||
        (cluster.workload &&
         std::ranges::all_of(cluster.workload->servers, is_late, &network_host::node)))
        return "all servers would join late: expected one that runs from the beginning";
    for (const cluster_host& each : cluster.hosts) {
        if (!each.plan.joins_late && std::ranges::any_of(each.after, is_late, &dependency::node))
            return each.address.name + " is `after` a node that joins late, so it cannot start";
        if (each.plan.joins_late && !each.hooks.empty())
            return each.address.name + " joins late: expected `post-join` in place of `post-start`";
    }
    return "";
}

}  // namespace

result<void> apply_admin(layout_builder& builder, const cluster_line& line) {
    (void)plan_of(builder, line);
    if (line.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") != line.name.npos ||
        line.name.front() < 'a')
        return refuse_operation("found " + shown(line.name) + ", expected a name such as snapshot");
    return servers_named(builder, "")
        .and_then([&](const word_list& it) {
            return command_in(builder, line, {contact_placeholder}, it);
        })
        .map([&](const operator_command& it) { builder.layout.operations->admin[line.name] = it; });
}

result<void> apply_upgrade(layout_builder& builder, const cluster_line& whole) {
    (void)plan_of(builder, whole);
    // Other options are arguments for the entrypoint of an image.
    constexpr std::string_view option = "--image=";
    cluster_line line = whole;
    std::string reference;
    if (line.words.front().starts_with(option)) {
        reference = line.words.front().substr(option.size());
        if (reference.empty()) return bad_values(whole);
        line.words.erase(line.words.begin());
        line.spelled.erase(line.spelled.begin());
    }
    return for_each_server(builder, line.name, [&](cluster_host& host) {
        host.plan.upgrade_image = nullptr;
        if (reference.empty()) return set_main_command(builder, line, host, host.plan.upgrade);
        return set_upgrade_image(builder, line, host, reference);
    });
}

result<void> apply_downgrade(layout_builder& builder, const cluster_line& line) {
    const std::string text = lower_case(joined(line.words, " "));
    if (text != "on" && text != "off") return bad_values(line);
    plan_of(builder, line).may_downgrade = text == "on";
    return {};
}

result<void> apply_join(layout_builder& builder, const cluster_line& line) {
    return mark_servers(builder, line, &node_plan::joins_late);
}

result<void> apply_leave(layout_builder& builder, const cluster_line& line) {
    return mark_servers(builder, line, &node_plan::may_leave);
}

result<void> apply_replace(layout_builder& builder, const cluster_line& line) {
    return mark_servers(builder, line, &node_plan::may_be_replaced);
}

result<void> apply_replacement(layout_builder& builder, const cluster_line& line) {
    (void)plan_of(builder, line);
    return for_each_server(builder, line.name, [&](cluster_host& host) -> result<void> {
        if (!host.plan.may_be_replaced) return {};
        return set_main_command(builder, line, host, host.plan.replacement);
    });
}

result<void> apply_cold_start(layout_builder& builder, const cluster_line& line) {
    operation_plan& plan = plan_of(builder, line);
    if (line.name.empty()) {
        plan.cold_start = line.words;
        return servers_named(builder, "")
            .and_then(
                [&](const word_list&) { return check_placeholders(line, {contact_placeholder}); })
            .and_then([&] { return require_on_operator(builder, line, line.words); });
    }
    return check_placeholders(line, {}).and_then([&] {
        return for_each_server(builder, line.name, [&](cluster_host& host) {
            return set_main_command(builder, line, host, host.plan.cold_start);
        });
    });
}

result<void> apply_membership_hook(layout_builder& builder, const cluster_line& line) {
    using enum membership_hook;
    const std::map<std::string_view, membership_hook> hooks{{"pre-join", pre_join},
                                                            {"post-join", post_join},
                                                            {"pre-leave", pre_leave},
                                                            {"post-leave", post_leave}};
    const membership_hook hook = hooks.at(line.keyword->word);
    (void)plan_of(builder, line);
    const result<word_list> servers = servers_named(builder, line.name);
    if (!servers) return tl::unexpected(servers.error());
    return command_in(builder, line, {contact_placeholder, node_placeholder, address_placeholder},
                      *servers)
        .map([&](const operator_command& it) {
            for (const std::string& each : *servers)
                builder.find(each)->plan.hooks.emplace(hook, it);
        });
}

result<void> finish_operations(layout_builder& builder) {
    cluster_layout& cluster = builder.layout;
    if (!cluster.operations) return {};
    if (const auto host = builder.helper_host(host_role::admin, "admin"); !host)
        return fail_at_line(builder.path(), builder.operation_lines.front().number,
                            host.error().message);
    for (const cluster_line& line : builder.operation_lines) {
        std::string problem = missing_for(cluster, line);
        if (!problem.empty()) problem.insert(0, "this needs ");
        if (line.keyword->word == "join") problem = obstacle_to_joins(cluster);
        if (line.keyword->word == "cold-start" && has_two_versions(cluster, line.name))
            problem = "this command would undo the upgrade of " + line.name +
                      ": expected `cold-start: COMMAND`, without a name";
        if (line.keyword->word == "cold-start" && !line.name.empty() &&
            applies_to(cluster, line, [](auto& it) { return it.may_leave || it.joins_late; }))
            problem = line.name + " is not always a member: expected another node";
        if (!problem.empty()) return fail_at_line(builder.path(), line.number, problem);
        for (const cluster_host& each : cluster.hosts) {
            if (line.keyword->word != "upgrade" || !each.plan.upgrade_image ||
                (!line.name.empty() && line.name != each.address.name))
                continue;
            program& target = cluster.requirements.emplace_back(line.number, each.program).second;
            target.container->image = each.plan.upgrade_image;
            target.command = each.plan.upgrade;
        }
    }
    for (cluster_host& each : cluster.hosts) {
        if (each.role == host_role::admin) cluster.operations->machine = each.address.node;
        each.address.may_move = each.address.may_move || each.plan.may_be_replaced;
        // All that it could wait for has happened when it joins.
        if (each.plan.joins_late) each.after.clear();
    }
    return {};
}

}  // namespace partita::detail
