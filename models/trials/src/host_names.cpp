#include <partita/trials/host_names.hpp>

#include <algorithm>
#include <array>

#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>

namespace partita {
namespace {

void rename_word(const name_map& names, std::string& word) {
    if (const auto entry = names.find(word); entry != names.end()) word = entry->second;
}

/// Renames the nodes in `A -> B`, `A at EVENT`, `A after EVENT`, `A thread N` and `at peer A`.
void rename_in_event(const name_map& names, std::vector<std::string>& words) {
    for (std::size_t index = 0; index < words.size(); ++index) {
        const std::string_view next =
            index + 1 < words.size() ? words[index + 1] : std::string_view();
        const bool begins_event =
            next == "->" || next == "at" || next == "after" || (next == "thread" && index == 0);
        const bool is_destination = index > 0 && words[index - 1] == "->";
        const bool is_peer = index > 1 && words[index - 2] == "at" && words[index - 1] == "peer";
        if (begins_event || is_destination || is_peer) rename_word(names, words[index]);
    }
}

void rename_in_deviation(const name_map& names, deviation& line) {
    if (names.empty()) return;
    std::vector<std::string> site = words_in(line.site.text());
    rename_in_event(names, site);
    line.site = site_label(joined(site, " "));
    rename_in_event(names, line.arguments);
}

name_map inverse_of(const name_map& names) {
    name_map inverse;
    for (const auto& [from, to] : names) inverse[to] = from;
    return inverse;
}

/// The messages that carry a generated operation to its adapter, and its result back.
name_map shown_messages() { return {{"op_request", "operation"}, {"op_reply", "result"}}; }

/// Renames the type in `A -> B TYPE`.
void rename_message(const name_map& names, deviation& line) {
    std::vector<std::string> site = words_in(line.site.text());
    for (std::size_t index = 2; index < site.size(); ++index) {
        if (site[index - 2] != "->" || !names.contains(site[index])) continue;
        rename_word(names, site[index]);
        line.site = site_label(joined(site, " "));
    }
}

void change_sites(schedule& input, const auto& change) {
    if (known_secrets().empty()) return;
    for (deviation& each : input.deviations) {
        if (!each.site.empty()) each.site = site_label(change(each.site.text()));
    }
}

// To the user of a program, a restart is a clean one, and not a power loss.
constexpr std::string_view stored_power_cycle = "restart";
std::vector<std::string> shown_power_cycle() { return {"and", "restart"}; }

}  // namespace

bool can_name_node(std::string_view host) {
    constexpr std::array keywords{"after", "as",   "at",   "bit",   "by",   "for",
                                  "on",    "past", "peer", "quiet", "until"};
    const bool is_like_id =
        (host.starts_with('n') || host.starts_with('c')) && parse_number(host.substr(1));
    return !is_like_id && std::ranges::count(keywords, host) == 0;
}

std::string host_name(const name_map& hosts, node_id id) {
    std::string name = id.name();
    rename_word(hosts, name);
    return name;
}

schedule with_renamed_nodes(const name_map& names, schedule input) {
    for (deviation& each : input.deviations) rename_in_deviation(names, each);
    for (step& each : input.steps) {
        auto* const fault = std::get_if<fault_step>(&each);
        if (fault == nullptr) continue;
        // The word after `fault end` is the name of a fault.
        for (std::size_t index = fault->name == "end" ? 1 : 0; index < fault->arguments.size();
             ++index)
            rename_word(names, fault->arguments[index]);
    }
    return input;
}

deviation with_host_names(const name_map& hosts, deviation line) {
    return with_host_names(hosts, schedule{{}, {}, {std::move(line)}}).deviations.front();
}

schedule with_host_names(const name_map& hosts, schedule input) {
    for (auto& [name, value] : input.application.parameters) value = masked_parameter(name, value);
    change_sites(input, masked_label);
    if (hosts.empty()) return input;
    for (deviation& each : input.deviations) {
        rename_message(shown_messages(), each);
        if (each.action != stored_power_cycle || !each.arguments.empty()) continue;
        each.action = "crash";
        each.arguments = shown_power_cycle();
    }
    return with_renamed_nodes(hosts, std::move(input));
}

schedule with_node_ids(const name_map& hosts, schedule input) {
    change_sites(input, [](std::string_view it) { return unmasked(it, known_secrets()); });
    if (hosts.empty()) return input;
    for (deviation& each : input.deviations) {
        rename_message(inverse_of(shown_messages()), each);
        if (each.action != "crash" || each.arguments != shown_power_cycle()) continue;
        each.action = stored_power_cycle;
        each.arguments.clear();
    }
    return with_renamed_nodes(inverse_of(hosts), std::move(input));
}

}  // namespace partita
