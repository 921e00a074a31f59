#include <partita/trials/host_names.hpp>

#include <algorithm>
#include <array>

#include <partita/text/list.hpp>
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

deviation with_host_names(const name_map& hosts, deviation line) {
    if (hosts.empty()) return line;
    std::vector<std::string> site = words_in(line.site.text());
    rename_in_event(hosts, site);
    line.site = site_label(joined(site, " "));
    rename_in_event(hosts, line.arguments);
    return line;
}

schedule with_host_names(const name_map& hosts, schedule input) {
    for (deviation& each : input.deviations) each = with_host_names(hosts, std::move(each));
    for (step& each : input.steps) {
        auto* const fault = std::get_if<fault_step>(&each);
        if (fault == nullptr) continue;
        // The word after `fault end` is the name of a fault.
        for (std::size_t index = fault->name == "end" ? 1 : 0; index < fault->arguments.size();
             ++index)
            rename_word(hosts, fault->arguments[index]);
    }
    return input;
}

schedule with_node_ids(const name_map& hosts, schedule input) {
    name_map ids;
    for (const auto& [id, host] : hosts) ids[host] = id;
    return with_host_names(ids, std::move(input));
}

}  // namespace partita
