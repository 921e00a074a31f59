#include "test_lines.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <iterator>
#include <span>

#include <entrances/suites/runners/following.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "cluster_keywords.hpp"
#include "layout_builder.hpp"

namespace partita::detail {
namespace {

/// The name of a service also stands for its replicas, such as `web-2`.
std::vector<node_id> machines_named(const cluster_layout& cluster, const std::string& word) {
    const std::string name = lower_case(word);
    std::vector<node_id> nodes;
    for (const cluster_host& each : cluster.hosts) {
        const bool is_replica =
            each.address.name.starts_with(name + "-") &&
            each.address.name.find_first_not_of("0123456789", name.size() + 1) == std::string::npos;
        if (each.address.name == name || is_replica) nodes.push_back(each.address.node);
    }
    return nodes;
}

/// A star alone covers all calls. Otherwise it stands for text within one part of a path.
bool covers(const std::string& pattern, const std::string& name) {
    std::string escaped;
    for (const char each : pattern) {
        if (each == '?' || each == '[' || each == '\\') escaped += '\\';
        escaped += each;
    }
    return pattern == "*" || ::fnmatch(escaped.c_str(), name.c_str(), FNM_PATHNAME) == 0;
}

/// Tests make up names, so a long part of a path that has a digit may differ in the next trial.
std::string with_stars(const std::string& name) {
    constexpr std::size_t made_up_bytes_min = 7;
    if (name.find(" /") == std::string::npos) return name;  // a method of gRPC, or a query
    std::string pattern;
    for (std::size_t begin = 0; begin <= name.size();) {
        const std::size_t end = std::min(name.find('/', begin), name.size());
        const std::string part = name.substr(begin, end - begin);
        const bool is_made_up = begin != 0 && part.size() >= made_up_bytes_min &&
                                part.find_first_of("0123456789") != std::string::npos;
        pattern += (begin == 0 ? "" : "/") + (is_made_up ? "*" : part);
        begin = end + 1;
    }
    return pattern;
}

result<void> add_runner(cluster_host& host, const std::string& search_path) {
    host.program.search_path = search_path;
    // A command can set its variables itself.
    program plain = host.program;
    if (plain.command.size() > 2 && plain.command[0] == "env" && !plain.command[1].starts_with('-'))
        plain.command.erase(plain.command.begin());
    return engine::follow_suite(plain).map([&](std::optional<engine::followed_suite> it) {
        if (!it) return;
        if (host.program.container)
            std::ranges::copy(it->plugins, std::back_inserter(host.program.container->mounts));
        host.suite = std::make_shared<const engine::followed_suite>(std::move(*it));
    });
}

}  // namespace

result<void> apply_tests(layout_builder& builder, const cluster_line& line) {
    const std::string name = line.name.empty() ? builder.unless_taken("tests") : line.name;
    const result<word_list> command = builder.containers.main_command(name, line);
    if (!command) return tl::unexpected(command.error());
    if (builder.is_faulty(name))
        return fail(error_code::bad_input, "the machine of tests cannot be `faulty`");
    return builder.add_host(host_role::client, name, *command).map([&](cluster_host* it) {
        it->runs_tests = builder.layout.has_setup = true;
        it->program.has_input = false;
        builder.add_command(line, it->address.name, *command);
    });
}

result<void> apply_allow(layout_builder& builder, const cluster_line& line) {
    constexpr std::size_t leading_words = 5;
    const word_list& words = line.words;
    if (words.size() <= leading_words || lower_case(words[1]) != "from" ||
        lower_case(words[3]) != "to")
        return bad_values(line);
    const auto* const check = std::ranges::find(call_check_names, lower_case(words[0]));
    if (check == call_check_names.end())
        return fail_unknown("unknown check " + shown(words[0]), call_check_names);
    cluster_layout& cluster = builder.layout;
    if (cluster.test_nodes().empty())
        return fail(error_code::bad_input, "this needs a line `tests`");
    for (const std::string& each : {words[2], words[4]}) {
        if (machines_named(cluster, each).empty()) return builder.fail_unknown_host(each);
    }
    for (const node_id caller : machines_named(cluster, words[2])) {
        for (const node_id callee : machines_named(cluster, words[4])) {
            cluster.allowed_calls.push_back(
                {.check = static_cast<call_check>(check - call_check_names.begin()),
                 .caller = caller,
                 .callee = callee,
                 .name = joined(std::span(words).subspan(leading_words), " "),
                 .line = "`allow: " + shell_line(words) + "`"});
        }
    }
    return {};
}

result<void> finish_tests(layout_builder& builder) {
    cluster_layout& cluster = builder.layout;
    if (cluster.test_nodes().empty()) return {};
    if (cluster.nodes_with(host_role::server).empty()) {
        return fail(error_code::bad_input,
                    builder.path() + ": `tests` needs a server; `partita test` runs tests alone");
    }
    for (cluster_host& each : cluster.hosts) {
        each.program.logs_calls = true;
        // Tests seldom wait for a server.
        if (each.role == host_role::server && !each.serves_operations)
            each.awaits_connections = true;
        if (each.runs_tests && !each.setup.empty()) {
            return fail(error_code::bad_input,
                        builder.path() + ": " + each.address.name +
                            " runs tests: expected `setup:` without its name, or a `task`");
        }
        if (!each.runs_tests) continue;
        if (const result<void> status = add_runner(each, cluster.search_path); !status) {
            return fail(error_code::bad_input,
                        builder.path() + ": " + each.address.name + ": " + status.error().message);
        }
    }
    return {};
}

bool can_select_tests(const cluster_layout& cluster) {
    const std::vector<node_id> testers = cluster.test_nodes();
    return testers.size() == 1 && cluster.host_of(testers.front()).suite != nullptr;
}

std::optional<logged_call> allowed_but_lost(const cluster_layout& cluster, call_check check,
                                            const call_log& log, std::optional<node_id> caller,
                                            time_point since) {
    for (const allowed_call& each : cluster.allowed_calls) {
        const auto link = log.broken_links.find({each.caller, each.callee});
        if (each.check == check && each.caller == caller.value_or(each.caller) &&
            link != log.broken_links.end() && link->second >= since)
            return logged_call{.caller = each.caller, .callee = each.callee, .name = each.name};
    }
    return std::nullopt;
}

bool is_allowed(const cluster_layout& cluster, call_check check, const logged_call& call) {
    return std::ranges::any_of(cluster.allowed_calls, [&](const allowed_call& it) {
        return it.check == check && it.caller == call.caller && it.callee == call.callee &&
               covers(it.name, call.name);
    });
}

std::vector<std::string> watched_lines(const cluster_layout& cluster) {
    constexpr std::size_t lines_max = 64;  // a trial has one bit for each
    std::vector<std::string> lines;
    for (const allowed_call& each : cluster.allowed_calls) {
        if (lines.size() < lines_max && std::ranges::count(lines, each.line) == 0)
            lines.push_back(each.line);
    }
    return lines;
}

std::vector<std::string> matched_lines(const cluster_layout& cluster, const call_log& log) {
    std::vector<std::string> lines = watched_lines(cluster);
    std::erase_if(lines, [&](const std::string& line) {
        return std::ranges::none_of(cluster.allowed_calls, [&](const allowed_call& rule) {
            return rule.line == line && std::ranges::any_of(log.calls, [&](const logged_call& it) {
                       return rule.caller == it.caller && rule.callee == it.callee &&
                              covers(rule.name, it.name);
                   });
        });
    });
    return lines;
}

std::string missed_lines(const cluster_layout& cluster, call_check check, const logged_call& call) {
    std::string text;
    for (const allowed_call& each : cluster.allowed_calls) {
        if (each.check == check && each.caller == call.caller && each.callee == call.callee &&
            !covers(each.name, call.name))
            text += ". The line " + each.line + " does not match this call";
    }
    return text;
}

std::string call_text(const cluster_layout& cluster, const logged_call& call) {
    return "`" + with_stars(call.name) + "` from " + cluster.name_of(call.caller) + " to " +
           cluster.name_of(call.callee);
}

std::string allow_hint(const cluster_layout& cluster, call_check check, const logged_call& call) {
    const std::string name(call_check_names.at(static_cast<std::size_t>(check)));
    const std::string rule = shell_line({name, "from", cluster.name_of(call.caller), "to",
                                         cluster.name_of(call.callee), with_stars(call.name)});
    if (cluster.host_of(call.caller).program.container)
        return ". If that is intended, add `" + rule + "` to the list `allow`";
    return ". If that is intended, add the line `allow: " + rule + "`";
}

}  // namespace partita::detail
