// The project as a whole: which services run and in which roles, and the key x-partita.

#include "project.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <tuple>

#include <partita/text/encoding.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

#include "project_secrets.hpp"

namespace partita::compose {
namespace {

constexpr std::array<std::pair<std::string_view, role>, 5> role_keys{{{"task", role::task},
                                                                      {"client", role::client},
                                                                      {"final", role::final},
                                                                      {"adapter", role::adapter},
                                                                      {"tests", role::tests}}};
/// The keys of x-partita that list names, in addition to those.
constexpr std::array<std::string_view, 4> list_keys{"skip", "spare", "faulty", "profiles"};

/// With a mapping, `client` and the like are lines of a cluster file.
bool is_list_of_names(std::string_view key, const json_reader& value) {
    const auto is_role = [&](const auto& it) { return it.first == key; };
    return std::ranges::count(list_keys, key) != 0 ||
           (std::ranges::any_of(role_keys, is_role) && !is_object(value));
}

word_list names_under(const project& whole, std::string_view key) {
    const auto value = whole.own_key ? member(*whole.own_key, key) : std::nullopt;
    if (!value || !is_list_of_names(key, *value)) return {};
    std::string text = joined(texts_of(*value), " ");
    std::ranges::replace(text, ',', ' ');
    word_list names = words_in(text);
    const json_reader services = whole.root["services"];
    for (const std::string& each : names) {
        if (key == "profiles" || services.has(each)) continue;
        value->refuse(
            "found " + shown(each) + ", expected a service: " +
            joined_names(services.members(), [](const auto& it) { return legible(it.first); }));
    }
    return names;
}

/// Adds the service, and those that it requires.
void activate(project& whole, const std::string& first, const word_list& skipped) {
    for (word_list pending{first}; !pending.empty();) {
        const std::string name = std::move(pending.back());
        pending.pop_back();
        const auto keys = member(whole.root["services"], name);
        if (!keys || std::ranges::count(skipped, name) != 0 ||
            !whole.services.emplace(name, service{name, *keys}).second)
            continue;
        for (const auto& [other, details] : members_of(member(*keys, "depends_on"))) {
            if (text_at(details, "required") != "false") pending.emplace_back(other);
        }
    }
}

void select_services(project& whole) {
    const word_list skipped = names_under(whole, "skip");
    const word_list profiles = names_under(whole, "profiles");
    std::set<std::string> named = whole.around.active_services;
    for (const auto& [key, its_role] : role_keys) {
        for (std::string& each : names_under(whole, key)) named.insert(std::move(each));
    }
    // For a file of JSON, which Compose has printed with all profiles.
    std::string variable =
        whole.around.variable ? whole.around.variable("COMPOSE_PROFILES").value_or("") : "";
    std::ranges::replace(variable, ',', ' ');
    const word_list of_variable = words_in(variable);
    word_list unused = profiles;
    for (const auto& [name, keys] : whole.root["services"].members()) {
        const word_list own = member(keys, "profiles") ? texts_of(keys["profiles"]) : word_list{};
        for (const std::string& each : own) std::erase(unused, each);
        if (own.empty() || named.contains(std::string(name)) ||
            std::ranges::find_first_of(own, profiles) != own.end() ||
            std::ranges::find_first_of(own, of_variable) != own.end() ||
            of_variable == word_list{"*"})
            activate(whole, std::string(name), skipped);
    }
    if (!unused.empty())
        (*whole.own_key)["profiles"].refuse("no service has the profile " + shown(unused.front()));
}

void assign_roles(project& whole) {
    for (const auto& [name, each] : whole.services) {
        for (const auto& [other, details] : members_of(member(each.keys, "depends_on"))) {
            const auto awaited = whole.services.find(std::string(other));
            if (awaited != whole.services.end() &&
                text_at(details, "condition") == "service_completed_successfully")
                awaited->second.role = role::task;
        }
    }
    std::set<std::string> named;
    for (const auto& [key, its_role] : role_keys) {
        for (const std::string& each : names_under(whole, key)) {
            if (!named.insert(each).second || !whole.services.contains(each))
                (*whole.own_key)[key].refuse(shown(each) + " has another role too, or is skipped");
            whole.services.at(each).role = its_role;
        }
    }
}

void name_machines(project& whole, service& own) {
    constexpr std::uint32_t replicas_max = 254;
    const auto deploy = member(own.keys, "deploy");
    auto count = deploy ? member(*deploy, "replicas") : std::nullopt;
    if (!count) count = member(own.keys, "scale");
    const auto replicas = count ? parse_number<std::uint32_t>(text_of(*count), 0, replicas_max) : 1;
    if (!replicas) count->expected("at most 254 replicas");
    const std::string name = lower_case(own.name);
    // The name becomes a part of lines, so it must be one plain word.
    if (name.empty() ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != name.npos)
        whole.root["services"].refuse("found " + shown(own.name) +
                                      ", expected the name of a service");
    if (own.role == role::adapter) own.machines = {"workload"};
    for (std::uint32_t number = 1; own.role != role::adapter && number <= *replicas; ++number)
        own.machines.push_back(*replicas == 1 ? name : name + "-" + std::to_string(number));
}

void report_top_level(project& whole) {
    std::set<std::set<std::string_view>> memberships;
    for (const auto& [name, each] : whole.services) {
        std::set<std::string_view> own;
        for (const auto& [network, details] : members_of(member(each.keys, "networks")))
            own.insert(network);
        if (!own.empty()) memberships.insert(std::move(own));
    }
    if (memberships.size() > 1)
        whole.report(treatment::noted, "networks",
                     "they are taken as one, so all services reach each other", "");
    for (const auto& [name, network] : members_of(member(whole.root, "networks"))) {
        if (member(network, "driver_opts"))
            whole.report(treatment::noted, "networks.driver_opts",
                         "all services reach each other, with the usual packets", "");
    }
    for (const auto& [key, value] : whole.root.members()) {
        constexpr std::array read{"name",    "version", "services", "networks",
                                  "volumes", "secrets", "configs",  "x-partita"};
        if (std::ranges::count(read, key) != 0) continue;
        const bool is_extension = key.starts_with("x-");
        whole.report(is_extension ? treatment::harmless : treatment::refused, std::string(key),
                     is_extension ? "it is for another tool" : "Partita does not know this key",
                     "");
    }
}

// ---- x-partita ----

/// Also those that x-partita itself defines.
bool is_machine(const project& whole, std::string_view name) {
    constexpr std::array<std::string_view, 4> implied{"workload", "setup", "checker", "admin"};
    const auto defines = [&](const auto& it) {
        const auto lines = member(*whole.own_key, it);
        return lines && is_object(*lines) && lines->has(name);
    };
    const auto runs_it = [&](const auto& it) {
        return std::ranges::count(it.second.machines, name) != 0;
    };
    return std::ranges::count(implied, name) != 0 || std::ranges::any_of(whole.services, runs_it) ||
           std::ranges::any_of(std::array{"node", "task", "client", "final", "tests"}, defines);
}

/// `label` is a keyword, and perhaps a name.
std::string own_lines(const project& whole, const std::string& label, const json_reader& value) {
    std::string lines;
    const bool takes_assignments = label == "param" || label.starts_with("env");
    for (const auto& [name, part] : is_object(value) ? value.members() : member_list{}) {
        const bool is_variable = takes_assignments && !is_object(part) &&
                                 elements_of(part).size() == 1 &&
                                 (label != "env" || !is_machine(whole, name) ||
                                  texts_of(part).front().find('=') == std::string::npos);
        lines += is_variable ? label + ": " +
                                   one_line_of({std::string(name) + "=" +
                                                whole.hidden(texts_of(part).front())}) +
                                   "\n"
                             : own_lines(whole, label + " " + std::string(name), part);
    }
    for (const json_reader& each :
         is_object(value) ? std::vector<json_reader>{} : elements_of(value)) {
        if (is_object(each)) {
            lines += own_lines(whole, label, each);
            continue;
        }
        std::string text = text_of(each);
        if (std::holds_alternative<bool>(each.value().is)) text = text == "true" ? "on" : "off";
        text.erase(text.find_last_not_of(" \n") + 1);
        const std::string line = label + ": " + whole.hidden(text, true);
        if (line.find_first_of("\r\n") != std::string::npos || line.ends_with('\\'))
            each.expected("one line of a cluster file");
        lines += line + "\n";
    }
    return lines;
}

/// Those of `param`, which must come first, or else the others.
std::string own_key_lines(const project& whole, bool are_parameters) {
    std::string lines;
    for (const auto& [key, value] : members_of(whole.own_key)) {
        if ((key == "param") == are_parameters && key != "secret" && !is_list_of_names(key, value))
            lines += own_lines(whole, std::string(key), value);
    }
    for (const std::string key : {"spare", "faulty"}) {
        word_list machines;
        for (const std::string& each : are_parameters ? word_list{} : names_under(whole, key)) {
            if (whole.services.contains(each))
                std::ranges::copy(whole.services.at(each).machines, std::back_inserter(machines));
        }
        if (!machines.empty()) lines += key + ": " + joined(machines, " ") + "\n";
    }
    return lines;
}

/// `KEY of A, B`.
std::string subject_of(const key_finding& finding) {
    return legible(finding.key) +
           (finding.services.empty() ? "" : " of " + joined(finding.services));
}

translation translate_project(project whole) {
    whole.own_key = member(whole.root, "x-partita");
    collect_secrets(whole);
    select_services(whole);
    assign_roles(whole);
    for (auto& [name, each] : whole.services) name_machines(whole, each);
    std::erase_if(whole.services, [](const auto& it) { return it.second.machines.empty(); });
    if (whole.services.empty()) whole.root["services"].refuse("no service would run");
    translation& result = whole.result;
    std::string& text = result.cluster_text;
    text = "app processes\n" + own_key_lines(whole, true);
    for (const auto& [name, each] : whole.services) {
        result.services.push_back(name);
        for (const std::string& machine : each.machines)
            text += "\n" + lines_of(whole, each, machine);
    }
    for (const auto& [name, keys] : whole.root["services"].members()) {
        if (!whole.services.contains(std::string(name))) result.left_out.push_back(legible(name));
    }
    report_top_level(whole);
    std::ranges::stable_sort(result.findings, [](const key_finding& one, const key_finding& other) {
        return std::tie(other.treatment, one.key) < std::tie(one.treatment, other.key);
    });
    std::string rest = own_key_lines(whole, false);
    for (const key_finding& each : result.findings) {
        if (each.treatment == treatment::noted)
            rest +=
                "note: " + one_line_of({subject_of(each) + " is ignored: " + each.reason}) + "\n";
    }
    if (!result.left_out.empty()) {
        rest +=
            "note: " +
            one_line_of({"left out, because of profiles or `skip`: " + joined(result.left_out)}) +
            "\n";
    }
    if (!rest.empty()) text += "\n" + rest;
    return std::move(result);
}

}  // namespace

std::string project::hidden(const std::string& word, bool keeps_syntax) const {
    const masked_text kind = keeps_syntax ? masked_text::line : masked_text::word;
    return word_masks.masked(masks.masked(word, kind), kind);
}

void project::report(treatment kind, const std::string& key, const std::string& reason,
                     const std::string& service_name) {
    auto finding = std::ranges::find_if(result.findings, [&](const key_finding& it) {
        return it.key == key && it.reason == reason;
    });
    if (finding == result.findings.end())
        finding = result.findings.insert(finding, {kind, key, reason});
    if (!service_name.empty() && std::ranges::count(finding->services, service_name) == 0)
        finding->services.push_back(service_name);
}

std::optional<std::string> translation::refusal() const {
    std::set<std::string> names;
    for (const key_finding& each : findings) {
        if (each.treatment == treatment::refused)
            names.insert(each.services.begin(), each.services.end());
    }
    if (findings.empty() || findings.front().treatment != treatment::refused) return std::nullopt;
    return subject_of(findings.front()) + " is refused: " + findings.front().reason +
           (names.empty()
                ? ""
                : "; to run the other services, add `x-partita: {skip: [" + joined(names) + "]}`");
}

result<translation> translate(std::string_view json, const std::string& source,
                              const surroundings& around) {
    constexpr std::size_t bytes_max = 16 << 20;
    constexpr std::size_t elements_max = 10'000;
    return read_json(json, source, {.bytes_max = bytes_max, .elements_max = elements_max},
                     [&](const json_reader& root) {
                         return translate_project({root, around, json});
                     });
}

}  // namespace partita::compose
