// The table of the keys of a service. A key that it lacks is refused.

#include <algorithm>
#include <array>

#include <partita/images/image.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

#include "project.hpp"
#include "project_secrets.hpp"

namespace partita::compose {
namespace {

using enum treatment;

// ---- the program ----

/// Compose has split a command that was a text.
word_list command_in(const json_reader& value) {
    word_list words;
    for (const json_reader& each : value.items()) words.push_back(text_of(each));
    return words == word_list{""} ? word_list{} : words;
}

void add_main_line(machine_lines& lines) {
    constexpr std::array keywords{"node", "task", "client", "final", "adapter", "tests"};
    const auto value = member(lines.service.keys, "command");
    word_list words = value ? command_in(*value) : word_list{};
    for (std::string& each : words) each = lines.project.hidden(each);
    std::string text = one_line_of(words);
    // Outside quotes, a cluster file would take `mode=fast` for a variable.
    if (!words.empty() && words.front().find('=') != std::string::npos &&
        text.starts_with(words.front()))
        text = "'" + words.front() + "'" + text.substr(words.front().size());
    if (lines.service.role == role::adapter) return lines.add_spelled("adapter:", text);
    lines.add_spelled(keywords.at(static_cast<std::size_t>(lines.service.role)), text);
}

void add_entrypoint(machine_lines& lines, const json_reader& value) {
    lines.add("entrypoint", command_in(value));
}

/// A variable without a value is one that Compose has not found, and does not set.
word_list assignments_in(const project& whole, const json_reader& value) {
    if (!is_object(value)) return texts_of(value);
    word_list words;
    for (const auto& [name, content] : value.members()) {
        if (!content.is_null())
            words.push_back(std::string(name) + "=" + hidden_value(whole, name, text_of(content)));
    }
    return words;
}

void add_environment(machine_lines& lines, const json_reader& value) {
    for (const std::string& each : assignments_in(lines.project, value)) lines.add("env", {each});
}

void add_user(machine_lines& lines, const json_reader& value) {
    if (!text_of(value).empty()) lines.add("user", {text_of(value)});
}

void add_limits(machine_lines& lines, const json_reader& value) {
    for (const auto& [name, limit] : value.members()) {
        const auto number = [](const std::string& it) { return it.empty() ? "0" : it; };
        lines.options.push_back("--ulimit=" + std::string(name) + "=" +
                                (is_object(limit) ? number(text_at(limit, "soft")) + ":" +
                                                        number(text_at(limit, "hard"))
                                                  : text_of(limit)));
    }
}

void add_capabilities(machine_lines& lines, const json_reader& value) {
    for (const std::string& each : texts_of(value)) {
        const std::string name = lower_case(each);
        if (name.ends_with("net_admin") || name.ends_with("sys_module")) {
            lines.report(refused, "cap_add",
                         shown(each) + " is for changing the kernel or its network");
        }
        if (name == "all")
            lines.report(noted, "cap_add", "ALL cannot change the kernel or its network");
        lines.options.push_back("--cap-add=" + each);
    }
}

/// They come first, because Docker adds capabilities after it has dropped others.
void drop_capabilities(machine_lines& lines, const json_reader& value) {
    for (const std::string& each : texts_of(value))
        lines.options.insert(lines.options.begin(), "--cap-drop=" + each);
}

void add_security(machine_lines& lines, const json_reader& value) {
    for (const std::string& each : texts_of(value)) {
        if (each.starts_with("seccomp") && !each.ends_with("builtin")) {
            const auto& machines = lines.service.machines;
            lines.project.result.unconfined.insert(machines.begin(), machines.end());
            if (each.ends_with("unconfined")) continue;
        }
        if (!each.starts_with("no-new-privileges")) {
            lines.report(noted, "security_opt",
                         "no profile of seccomp, AppArmor or SELinux applies");
        } else if (!each.ends_with("false")) {
            lines.options.emplace_back("--no-new-privileges");
        }
    }
}

void add_terminal(machine_lines& lines, const json_reader& value) {
    if (text_of(value) != "true") return;
    lines.options.emplace_back("--interactive");
    lines.report(noted, "tty", "its standard streams are pipes, and its input stays open");
}

void check_platform(machine_lines& lines, const json_reader& value) {
    const std::string platform = lower_case(text_of(value));
    if (platform != "linux" && !images::is_own_platform(platform))
        lines.report(refused, "platform",
                     "found " + shown(platform) + ", expected " + images::own_platform());
}

// ---- its lifecycle ----

void add_dependency(machine_lines& lines, const service& other, const std::string& condition) {
    const bool is_started = condition.empty() || condition == "service_started";
    if (other.is_server()) {
        const char* const state = is_started                       ? "started"
                                  : condition == "service_healthy" ? "ready"
                                                                   : "done";
        for (const std::string& each : other.machines) lines.add("after", {each, state});
        return;
    }
    // Clients start together, and final clients start when those have ended.
    const role own = lines.service.role;
    if (!lines.service.is_server() &&
        ((own == role::final && other.role != role::final) || (is_started && own == other.role)))
        return;
    lines.report(
        refused, "depends_on",
        shown(other.name) + " is a client, and starts too late: name it under `task` instead");
}

void add_dependencies(machine_lines& lines, const json_reader& value) {
    for (const auto& [name, details] : value.members()) {
        const auto other = lines.project.services.find(std::string(name));
        if (other != lines.project.services.end())
            add_dependency(lines, other->second, text_at(details, "condition"));
    }
}

void add_health(machine_lines& lines, const json_reader& value) {
    const auto ready =
        lines.project.own_key ? member(*lines.project.own_key, "ready") : std::nullopt;
    if (ready && is_object(*ready) && ready->has(lines.service.name))
        return lines.report(harmless, "healthcheck", "`ready` of x-partita replaces it");
    if (lines.service.role != role::node)
        return lines.report(harmless, "healthcheck",
                            "nothing waits for the health of a client or a task");
    const word_list test = member(value, "test") ? texts_of(value["test"]) : word_list{};
    if (is_set(value, "disable") || test == word_list{"NONE"}) return lines.add("health", {"off"});
    word_list words;
    for (std::string key : {"interval", "timeout", "start_period", "start_interval", "retries"}) {
        const auto setting = member(value, key);
        const std::string text = !setting           ? "0"
                                 : key == "retries" ? text_of(*setting)
                                                    : duration_of(*setting);
        std::ranges::replace(key, '_', '-');
        if (text != "0" && text != "0s") words.push_back("--" + key.append("=").append(text));
    }
    if (test.size() > 1 && test.front() == "CMD-SHELL")
        words.insert(words.end(), {"/bin/sh", "-c"});
    if (test.size() > 1 && test.front() == "CMD" && (test[1].starts_with("--") || test[1] == "off"))
        words.emplace_back("--");
    if (test.size() > 1) words.insert(words.end(), test.begin() + 1, test.end());
    if (!words.empty()) lines.add("health", words);
}

/// Also without the key: a service without a policy may finish its work during the set-up.
void add_restart(machine_lines& lines) {
    const json_reader& keys = lines.service.keys;
    std::string policy = text_at(keys, "restart");
    const auto deploy = member(keys, "deploy");
    if (const auto details = deploy ? member(*deploy, "restart_policy") : std::nullopt) {
        const std::string condition = text_at(*details, "condition");
        const std::string attempts = text_at(*details, "max_attempts");
        policy = condition == "on-failure" ? condition + (attempts.empty() ? "" : ":" + attempts)
                 : condition == "none" || condition == "no" ? "no"
                                                            : "always";
        for (const auto& [key, setting] : details->members()) {
            if (key != "condition" && (key != "max_attempts" || condition != "on-failure"))
                lines.report(noted, "deploy.restart_policy." + std::string(key),
                             "restarts have the times of `restart`");
        }
    }
    if (policy.empty() || policy == "false") policy = "no";
    if (lines.service.is_server()) return lines.add("restart", {policy});
    if (policy != "no") lines.report(noted, "restart", "a client runs once");
}

void add_deployment(machine_lines& lines, const json_reader& value) {
    for (const auto& [key, details] : value.members()) {
        if (key == "replicas" || key == "restart_policy" ||
            (is_object(details) && details.members().empty()))
            continue;
        if (key == "resources") {
            lines.report(noted, "deploy.resources",
                         "memory and processors have no limit; see `memory`");
        } else {
            lines.report(harmless, "deploy." + std::string(key), "it is for a swarm");
        }
    }
}

void add_hooks(machine_lines& lines, const json_reader& value) {
    for (const json_reader& each : value.items()) {
        if (!lines.service.is_server() || member(each, "working_dir") ||
            is_set(each, "privileged")) {
            lines.report(refused, "post_start",
                         "expected it on a server, without a directory or privileges");
            continue;
        }
        word_list words{"--"};
        if (member(each, "user")) words.insert(words.begin(), "--user=" + text_at(each, "user"));
        const auto variables = member(each, "environment");
        for (const word_list& part :
             {variables ? assignments_in(lines.project, *variables) : word_list{},
              command_in(each["command"])})
            words.insert(words.end(), part.begin(), part.end());
        lines.add("post-start", words);
    }
}

// ---- its names ----

void add_host_name(machine_lines& lines, const json_reader& value) {
    lines.options.push_back("--hostname=" + text_of(value));
    lines.aliases.push_back(text_of(value));
}

void add_networks(machine_lines& lines, const json_reader& value) {
    bool has_address = false;
    for (const auto& [network, details] : value.members()) {
        for (const auto& [key, setting] : members_of(details)) {
            if (key == "aliases") {
                std::ranges::copy(texts_of(setting), std::back_inserter(lines.aliases));
            } else if (key == "ipv4_address" && !std::exchange(has_address, true)) {
                lines.add("address", {text_of(setting)});
            } else {
                lines.report(noted, "networks." + std::string(key),
                             "a machine has one interface, with one fixed IPv4 address at most");
            }
        }
    }
}

void check_network_mode(machine_lines& lines, const json_reader& value) {
    const std::string mode = text_of(value);
    if (mode == "none")
        return lines.report(noted, "network_mode", "the machine has a network all the same");
    if (mode != "bridge" && mode != "default")
        lines.report(refused, "network_mode",
                     shown(mode) + ": each machine has a network stack of its own");
}

void add_extra_hosts(machine_lines& lines, const json_reader& value) {
    for (std::string each : assignments_in(lines.project, value)) {
        if (const std::size_t end = each.find_first_of("=:"); end != std::string::npos)
            each[end] = '=';
        std::erase_if(each, [](char it) { return it == '[' || it == ']'; });
        if (each.ends_with("=host-gateway")) {
            lines.report(noted, "extra_hosts",
                         "no trial can reach this computer, so its name is unknown");
        } else {
            lines.options.push_back("--add-host=" + each);
        }
    }
}

/// Other services give it names by `links`. Docker also knows names that contain that of the
/// project, which is usually the directory's; the description has only those that the file uses.
void add_other_names(machine_lines& lines, const std::string& machine) {
    const project& whole = lines.project;
    const std::string& name = lines.service.name;
    for (const auto& [other, details] : whole.services) {
        const auto links = member(details.keys, "links");
        for (const std::string& each : links ? texts_of(*links) : word_list{}) {
            if (each.starts_with(name + ":")) lines.aliases.push_back(each.substr(name.size() + 1));
        }
    }
    const bool is_replica = lines.service.machines.size() > 1;
    const std::string container =
        text_at(whole.root, "name") + "-" + (is_replica ? machine : name + "-1");
    word_list possible{container};
    for (const auto& [key, network] : members_of(member(whole.root, "networks"))) {
        for (const std::string& each : {name, text_at(lines.service.keys, "container_name")})
            if (!each.empty()) possible.push_back(each + "." + text_at(network, "name"));
    }
    for (const std::string& each : possible) {
        const bool is_used = whole.text.find(each) != std::string_view::npos;
        (is_used ? lines.aliases : lines.project.result.docker_names[machine]).push_back(each);
    }
    for (const auto& [key, network] : members_of(member(whole.root, "networks")))
        lines.project.result.docker_names[machine].push_back(container + "." +
                                                             text_at(network, "name"));
    lines.aliases.push_back(name);
    std::erase_if(lines.aliases, [&](const std::string& it) {
        return lower_case(it) == machine || lower_case(it) == "localhost";
    });
    std::ranges::sort(lines.aliases);
    lines.aliases.erase(std::unique(lines.aliases.begin(), lines.aliases.end()),
                        lines.aliases.end());
    if (!lines.aliases.empty()) lines.add("alias", lines.aliases);
}

// ---- the tables ----

struct honoured_key {
    std::string_view name;
    /// Null if other code reads the key.
    void (*apply)(machine_lines&, const json_reader& value) = nullptr;
};

constexpr auto honoured_keys = std::to_array<honoured_key>({
    {"image"},
    {"build"},
    {"command"},
    {"restart"},
    {"scale"},
    {"profiles"},
    {"links"},
    {"entrypoint", add_entrypoint},
    {"environment", add_environment},
    {"user", add_user},
    {"ulimits", add_limits},
    {"cap_add", add_capabilities},
    {"cap_drop", drop_capabilities},
    {"security_opt", add_security},
    {"tty", add_terminal},
    {"platform", check_platform},
    {"depends_on", add_dependencies},
    {"healthcheck", add_health},
    {"deploy", add_deployment},
    {"post_start", add_hooks},
    {"volumes", add_volumes},
    {"tmpfs", add_tmpfs},
    {"secrets", add_secrets},
    {"configs", add_configs},
    {"hostname", add_host_name},
    {"networks", add_networks},
    {"network_mode", check_network_mode},
    {"extra_hosts", add_extra_hosts},
    {"container_name", [](machine_lines& lines,
                          const json_reader& value) { lines.aliases.push_back(text_of(value)); }},
    {"stop_grace_period",
     [](machine_lines& lines, const json_reader& value) {
         lines.options.push_back("--stop-timeout=" + duration_of(value));
     }},
});

/// The keys that become an option of the line `container`, once for each value.
constexpr auto option_keys = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"working_dir", "--workdir="},
    {"stop_signal", "--stop-signal="},
    {"group_add", "--group-add="},
    {"init", "--init"},
    {"read_only", "--read-only"},
    {"stdin_open", "--interactive"},
});

struct other_keys {
    std::string_view names;
    compose::treatment treatment;
    std::string_view reason;
    std::string_view usual_values{};  ///< these are harmless in any case
};

constexpr auto keys_not_honoured = std::to_array<other_keys>({
    {"ports expose", harmless,
     "machines reach each other on all ports, and nothing else reaches them"},
    {"annotations attach develop label_file labels logging", harmless, "no program can see it"},
    {"pull_policy pull_refresh_after", harmless, "an image is pulled only if no engine has it"},
    {"oom_kill_disable oom_score_adj mem_reservation mem_swappiness cgroup_parent", harmless,
     "memory never runs out"},
    {"blkio_config cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime "
     "cpu_shares cpus cpuset",
     noted, "computing takes no time; see `processors`"},
    {"mem_limit memswap_limit pids_limit shm_size storage_opt", noted,
     "that limit does not apply; see `memory`"},
    {"sysctls", noted, "the simulated kernel keeps its own settings"},
    {"dns dns_opt dns_search domainname external_links mac_address", noted,
     "each machine has the usual resolver, which knows only the services"},
    {"pre_stop", noted, "the fault `stop` only sends the signal"},
    {"cgroup userns_mode uts", noted, "each machine has a kernel of its own"},
    {"privileged", refused, "a machine has no devices, and cannot change its kernel", "false"},
    {"devices device_cgroup_rules gpus", refused, "a machine has no devices"},
    {"ipc pid", refused, "machines share no processes and no memory", "private shareable"},
    {"runtime isolation credential_spec", refused, "only plain Linux programs run",
     "runc crun default"},
    {"models provider use_api_socket", refused, "it needs a service outside the trial", "false"},
    {"volumes_from", refused, "name the volumes in both services instead"},
});

/// Only the port within the container matters.
void add_ports(machine_lines& lines, const json_reader& value) {
    for (const json_reader& each : elements_of(value)) {
        std::string port = is_object(each) ? text_at(each, "target") : text_of(each);
        port.erase(0, port.rfind(':') + 1);
        const std::string protocol = is_object(each) ? text_at(each, "protocol") : "";
        if (!protocol.empty() && protocol != "tcp") port += "/" + protocol;
        const std::string option = "--expose=" + port;
        if (std::ranges::count(lines.options, option) == 0) lines.options.push_back(option);
    }
}

void apply_other_key(machine_lines& lines, const std::string& key, const json_reader& value) {
    // An image need not declare the ports on which its server listens.
    if (key == "ports" || key == "expose") add_ports(lines, value);
    for (const other_keys& row : keys_not_honoured) {
        if (std::ranges::count(words_in(row.names), key) == 0) continue;
        if (!row.usual_values.empty() && !is_object(value) &&
            std::ranges::count(words_in(row.usual_values), text_of(value)) != 0)
            return lines.report(harmless, key, "it has the usual value");
        return lines.report(row.treatment, key, std::string(row.reason));
    }
    if (key.starts_with("x-")) return lines.report(harmless, key, "it is for another tool");
    lines.report(refused, key, "Partita does not know this key");
}

void apply_key(machine_lines& lines, const std::string& key, const json_reader& value) {
    const auto* const row = std::ranges::find(honoured_keys, key, &honoured_key::name);
    const auto* const option =
        std::ranges::find_if(option_keys, [&](const auto& it) { return it.first == key; });
    if (row == honoured_keys.end() && option == option_keys.end())
        return apply_other_key(lines, key, value);
    lines.project.result.honoured.insert(key);
    if (row != honoured_keys.end() && row->apply != nullptr) row->apply(lines, value);
    if (option == option_keys.end()) return;
    const bool takes_value = option->second.ends_with('=');
    for (const std::string& each : texts_of(value)) {
        if (takes_value ? !each.empty() : each == "true")
            lines.options.push_back(std::string(option->second) + (takes_value ? each : ""));
    }
}

}  // namespace

void machine_lines::add(std::string_view keyword, const word_list& words) {
    word_list hidden;
    // A name that is also a weak password would give that away.
    const bool has_names = std::ranges::count(words_in("image alias after env"), keyword) != 0;
    for (const std::string& each : words)
        hidden.push_back(has_names ? project.masks.masked(each, masked_text::word)
                                   : project.hidden(each));
    add_spelled(keyword, one_line_of(hidden));
}

void machine_lines::add_spelled(std::string_view keyword, const std::string& words) {
    text_.append(keyword).append(keyword.ends_with(':') ? "" : " " + name_ + ":");
    text_.append(words.empty() ? "" : " ").append(words).append("\n");
}

std::string lines_of(project& whole, const service& own, const std::string& machine) {
    machine_lines lines(whole, own, machine);
    add_image(lines);
    add_main_line(lines);
    add_restart(lines);
    for (const auto& [key, value] : own.keys.members()) {
        if (!value.is_null()) apply_key(lines, std::string(key), value);
    }
    if (!lines.options.empty()) lines.add("container", lines.options);
    add_other_names(lines, machine);
    return lines.text();
}

}  // namespace partita::compose
