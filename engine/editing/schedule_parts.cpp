#include "schedule_parts.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include <partita/faults/fault_row.hpp>

namespace partita::detail {

duration longest_wait(const schedule& input) {
    duration longest{0};
    for (const step& each : input.steps) {
        if (const auto* const wait = std::get_if<wait_step>(&each))
            longest = std::max<duration>(longest, wait->duration);
    }
    return longest;
}

std::vector<std::string_view> events_after(std::string_view message, const label_list& sites) {
    const std::string_view target = site_parts(message).event_node();
    std::vector<std::string_view> events;
    bool is_sent = false;
    for (const std::string_view label : sites) {
        if (!std::exchange(is_sent, is_sent || label == message)) continue;
        const site_parts site(label);
        const bool is_event = is_site_of(site_place::arriving, site) || site.verb() == "timer";
        if (is_event && site.event_node() == target) events.push_back(label);
    }
    return events;
}

}  // namespace partita::detail
