#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>

#include <algorithm>

#include <partita/text/list.hpp>

namespace partita {
namespace {

/// The gaps that follow from the sizes of a kind.
std::vector<search_gap> gaps_of_sizes(const fault_plan& plan, fault_kind kind) {
    const fault_row& row = row_of(kind);
    if (row.sizes.empty()) return {};
    const std::string plural(row.plural);
    if (plan.reverses(kind)) {
        const std::string example = std::string(to_text(kind)) + ":" + in_words(row.sizes.front());
        return {{gap_subject::fixed_time, plural + " by a fixed time, such as " + example}};
    }
    const std::string sizes =
        joined_names(plan.sizes_of(kind), [](duration it) { return in_words(it); });
    std::vector<search_gap> gaps{{gap_subject::size, plural + " of other sizes than " + sizes}};
    if (std::ranges::any_of(row.sites, &site_form::waits))
        gaps.push_back({gap_subject::events, plural + " until an event"});
    return gaps;
}

/// The gaps at the edge of a cluster of programs. Packets of clients are sites only for the faults
/// of programs.
std::vector<search_gap> gaps_at_clients(fault_kind kind) {
    const fault_row& row = row_of(kind);
    const auto applies_to_packets = [](const site_form& form) {
        return form.place <= site_place::moment;
    };
    if (row.needs_program || std::ranges::none_of(row.sites, applies_to_packets)) return {};
    return {{gap_subject::at_client, std::string(row.plural) + " at the packets of clients"}};
}

/// Whether the plan allows two faults that a schedule can place at one site.
bool allows_two_at_one_site(const fault_plan& plan) {
    std::uint64_t count = 0;
    for (const fault_kind kind : all_fault_kinds())
        count += plan.reverses(kind) ? 0 : plan.most_of(kind);
    // A message is lost only once.
    return count > 1 && count != plan.most_of(fault_kind::omission);
}

}  // namespace

std::vector<search_gap> no_gaps(const fault_plan&) { return {}; }

std::vector<search_gap> gaps_of(const fault_plan& plan, std::span<const fault_kind> applicable) {
    std::vector<search_gap> gaps;
    for (const fault_kind kind : applicable) {
        if (!plan.includes(kind))
            gaps.push_back({gap_subject::kind, std::string(row_of(kind).plural), {}, kind});
    }
    const bool has_programs =
        std::ranges::any_of(applicable, [](fault_kind kind) { return row_of(kind).needs_program; });
    bool has_steps = false;
    for (const fault_kind kind : applicable) {
        if (!plan.includes(kind)) continue;
        const std::size_t first = gaps.size();
        std::ranges::move(gaps_of_sizes(plan, kind), std::back_inserter(gaps));
        std::ranges::move(row_of(kind).gaps(plan), std::back_inserter(gaps));
        if (has_programs) std::ranges::move(gaps_at_clients(kind), std::back_inserter(gaps));
        for (search_gap& each : std::span(gaps).subspan(first)) each.kind = kind;
        has_steps = has_steps || !row_of(kind).windows.empty();
    }
    if (has_programs) {
        const std::string exception = plan.includes(fault_kind::stall) ? " than stalls cause" : "";
        gaps.push_back({gap_subject::no_schedule,
                        "other orders of the threads and timers within a program" + exception});
    } else if (!plan.includes(fault_kind::local_order) &&
               (plan.reverses(fault_kind::order) || plan.reverses(fault_kind::reordering))) {
        gaps.push_back({.subject = gap_subject::local_races,
                        .text = "a message before an earlier timer, end of a write or message to "
                                "self (local_order)",
                        .kind = fault_kind::local_order});
    }
    if (allows_two_at_one_site(plan)) {
        gaps.push_back({gap_subject::same_site,
                        "two faults at one site that are of one kind or both halt the node"});
    }
    if (has_steps) gaps.push_back({gap_subject::steps, "'fault' steps between the commands"});
    return gaps;
}

std::vector<search_gap> gaps_at_overlay(const fault_plan& plan) {
    std::vector<search_gap> gaps;
    if (plan.membership) return gaps;
    for (const fault_kind kind : all_fault_kinds()) {
        const fault_row& row = row_of(kind);
        if (!plan.includes(kind) || row.sites.empty()) continue;
        const auto is_moment = [](const site_form& it) { return it.place == site_place::moment; };
        if (std::ranges::none_of(row.sites, &site_form::at_node)) continue;
        const std::string exception =
            std::ranges::any_of(row.sites, is_moment) ? ", except with a restart at once" : "";
        gaps.push_back({.subject = gap_subject::at_overlay,
                        .text = std::string(row.plural) + " at events of the overlay" + exception +
                                " (--membership)",
                        .kind = kind});
    }
    return gaps;
}

std::vector<std::string> gap_lines(std::span<const search_gap> gaps) {
    std::vector<std::string_view> kinds;
    std::vector<std::string> lines;
    for (const search_gap& each : gaps) {
        if (each.subject == gap_subject::kind) {
            kinds.push_back(each.text);
        } else if (std::ranges::count(lines, each.text) == 0) {
            lines.push_back(each.text);
        }
    }
    if (!kinds.empty()) lines.insert(lines.begin(), joined(kinds));
    return lines;
}

}  // namespace partita
