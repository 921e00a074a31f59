#include <partita/faults/kind.hpp>
#include <partita/faults/weaken.hpp>

#include <algorithm>
#include <map>
#include <optional>

#include <partita/faults/fault_row.hpp>
#include <partita/schedules/node_names.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>

namespace partita {
namespace {

/// The message of a node's site: `n1 -> n2 commit #1` of `n2 at receive n1 -> n2 commit #1`.
site_label message_of(const site_label& site) {
    const site_parts parts = site.parts();
    return parts.is_at_send() || parts.is_at_receive() ? site_label(parts.message_label()) : site;
}

std::vector<node_id> nodes_in(const schedule& base) {
    const auto count = base.application.parameters.find("nodes");
    if (count == base.application.parameters.end()) return {};
    const std::size_t node_count = parse_number(count->second).value_or(0);
    std::vector<node_id> all;
    for (const std::string& name : node_names_in(base)) all.emplace_back(name);
    for (std::size_t number = 1; number <= node_count; ++number)
        all.emplace_back("n" + std::to_string(number));
    return all;
}

bool has_deviation_at(const schedule& base, const site_label& site) {
    return std::ranges::count(base.deviations, site, &deviation::site) != 0;
}

/// Adds schedules that replace the step with a deviation on a single message.
void add_single_messages(const schedule& base, std::size_t index,
                         const std::vector<std::string>& all, const deviation& substitute,
                         std::vector<schedule>& out) {
    for (const std::string& label : all) {
        const site_label site(label);
        if (has_deviation_at(base, site)) continue;
        schedule& candidate = out.emplace_back(base);
        candidate.steps.erase(candidate.steps.begin() + static_cast<std::ptrdiff_t>(index));
        candidate.deviations.push_back({substitute.action, site, substitute.arguments});
    }
}

void add_weaker_steps(const schedule& base, std::size_t index, const std::vector<std::string>& lost,
                      const std::vector<std::string>& late, std::vector<schedule>& all) {
    const auto* const start = std::get_if<fault_step>(&base.steps[index]);
    const auto fault = start == nullptr ? result<read_fault>{} : parse_fault(*start);
    if (start == nullptr || !fault || fault->ends) return;
    if (row_of(fault->kind).loses_messages)
        add_single_messages(base, index, lost, {"omit", {}, {}}, all);
    if (fault->kind == fault_kind::delay) {
        const std::string time = to_text(fault->arguments.time);
        add_single_messages(base, index, late, {"delay", {}, {"by", time}}, all);
    }
    for (fault_step& each : fault->form->weaker(fault->arguments, nodes_in(base))) {
        all.emplace_back(base).steps[index] = std::move(each);
    }
}

void add_weaker_deviations(const schedule& base, std::size_t index, std::vector<schedule>& all) {
    const deviation& original = base.deviations[index];
    const auto action = parse_action(original);
    if (!action) return;
    for (deviation& each :
         action->form->weaker(action->arguments, original.site, message_of(original.site))) {
        if (each.site != original.site && has_deviation_at(base, each.site)) continue;
        if (!parse_action(each)) continue;  // at a disk, there is no message to omit
        all.emplace_back(base).deviations[index] = std::move(each);
    }
}

// ---- the faults of programs ----

/// Returns the step if it is a fault of that name, otherwise null. Const if the step is.
auto* fault_named(auto& each, std::string_view name) {
    auto* const fault = std::get_if<fault_step>(&each);
    return fault != nullptr && fault->name == name ? fault : nullptr;
}

bool is_crash(const deviation& line) { return line.action == "crash" || line.action == "restart"; }

/// For a fault that lets the send or disk operation at its site complete. The one that prevents it
/// is at the previous site of the node. Returns `line` if there is none.
deviation one_site_earlier(deviation line, const label_list& sites) {
    const site_parts target = line.site.parts();
    if (!target.is_at_send() && !is_site_of(site_place::disk, target)) return line;
    std::string_view previous;
    for (const std::string_view label : sites) {
        if (label == target.text()) {
            if (!previous.empty()) line.site = site_label(previous);
            break;
        }
        const site_parts site(label);
        if (site.node() == target.node() && is_site_of(site_place::node_end, site))
            previous = label;
    }
    return line;
}

/// Adds a schedule with the milder kind in place of the step, and of the step that ends it.
void add_milder_step(const schedule& base, std::size_t index, std::vector<schedule>& all) {
    const auto* const start = std::get_if<fault_step>(&base.steps[index]);
    if (start == nullptr) return;
    const auto fault = parse_fault(*start);
    if (!fault || fault->ends || row_of(fault->kind).milder == nullptr) return;
    const fault_row& milder = row_of(row_of(fault->kind).milder->kind);
    PARTITA_ASSERT(!milder.windows.empty());
    const auto substitute =
        parse_fault({std::string(milder.windows.front().name), start->arguments});
    if (!substitute) return;
    std::vector<step>& steps = all.emplace_back(base).steps;
    steps[index] = substitute->words;
    const auto last = std::find(steps.begin() + static_cast<std::ptrdiff_t>(index), steps.end(),
                                step{fault->ending().words});
    if (last != steps.end()) *last = substitute->ending().words;
}

void add_milder_deviations(const schedule& base, std::size_t index, const label_list& sites,
                           std::vector<schedule>& all) {
    const auto action = parse_action(base.deviations[index]);
    const milder_fault* const milder = action ? row_of(action->kind).milder : nullptr;
    if (milder == nullptr) return;
    const deviation substitute = milder->at_site(base.deviations[index]);
    all.emplace_back(base).deviations[index] = substitute;
    if (!milder->lets_event_complete) return;
    deviation earlier = one_site_earlier(substitute, sites);
    if (!has_deviation_at(base, earlier.site))
        all.emplace_back(base).deviations[index] = std::move(earlier);
}

/// The arguments of the kills that may leave what a `keep` line does. Only a tear that keeps the
/// first pages has an exact counterpart, so the others try the cuts that searches use.
std::vector<std::vector<std::string>> cuts_like(const deviation& keep) {
    constexpr std::uint64_t sectors_per_page = 8;
    constexpr std::string_view prefix = "1..";
    if (keep.arguments.empty() || !is_site_of(site_place::writing, keep.site.parts())) return {{}};
    std::vector<std::vector<std::string>> cuts{{"pages", "1"}, {"pages", "half"}};
    const std::string& sectors = keep.arguments.back();
    const std::uint64_t count =
        sectors.starts_with(prefix) ? parse_number(sectors.substr(prefix.size())).value_or(0) : 0;
    // A write that begins inside a page has fewer sectors in its first one.
    const std::uint64_t pages = (count + sectors_per_page - 1) / sectors_per_page;
    if (pages > 1) cuts.insert(cuts.begin(), {"pages", std::to_string(pages)});
    return cuts;
}

/// The indices of the `keep` lines that a kill may imitate: the last two torn writes, and the last
/// change that is kept whole.
std::vector<std::size_t> imitated_keeps(const schedule& base, const label_list& sites) {
    constexpr std::size_t torn_writes_max = 2;
    std::map<std::string_view, std::size_t> positions;
    for (const std::string_view label : sites) positions.try_emplace(label, positions.size());
    std::vector<std::pair<std::size_t, std::size_t>> keeps;  // the position, and the index
    for (std::size_t index = 0; index < base.deviations.size(); ++index) {
        const deviation& line = base.deviations[index];
        if (line.action != "keep") continue;
        const auto position = positions.find(line.site.parts().text());
        keeps.emplace_back(position == positions.end() ? SIZE_MAX : position->second, index);
    }
    std::ranges::sort(keeps, std::greater{});
    std::vector<std::size_t> indices;
    std::optional<std::size_t> last_whole;
    for (const auto& [position, index] : keeps) {
        if (base.deviations[index].arguments.empty()) {
            if (!last_whole) last_whole = index;
        } else if (indices.size() < torn_writes_max) {
            indices.push_back(index);
        }
    }
    if (last_whole) indices.push_back(*last_whole);
    return indices;
}

/// A kill leaves a prefix of the changes, and can tear the last write between two pages. Adds
/// schedules with such a kill at a change that a power loss keeps. In `kills`, kills have replaced
/// the crashes of `base`.
void add_kills_at_kept_changes(const schedule& base, const schedule& kills, const label_list& sites,
                               std::vector<schedule>& all) {
    const std::vector<deviation>& lines = base.deviations;
    for (const std::size_t keep : imitated_keeps(base, sites)) {
        const site_label& site = lines[keep].site;
        const auto crash = std::find_if(lines.rbegin(), lines.rend(), [&](const deviation& it) {
            return is_crash(it) && it.site.parts().node() == site.parts().node();
        });
        const bool is_step = crash == lines.rend();
        const std::size_t index =
            is_step ? keep : static_cast<std::size_t>(lines.rend() - crash - 1);
        for (const std::vector<std::string>& cut : cuts_like(lines[keep])) {
            deviation& line = all.emplace_back(kills).deviations[index];
            if (is_step) line.arguments = {"for", "1ms"};
            line.arguments.insert(line.arguments.begin(), cut.begin(), cut.end());
            line.action = "kill";
            line.site = site;
        }
    }
}

}  // namespace

std::vector<schedule> milder_for_programs(const schedule& base, const label_list& sites) {
    std::vector<schedule> all;
    // What a disk keeps matters only at a power loss, which may have become a kill.
    const auto is_keep = [](const deviation& it) {
        return is_action_of(fault_kind::writeback, it);
    };
    if (!has_crash(base) && std::ranges::any_of(base.deviations, is_keep))
        std::erase_if(all.emplace_back(base).deviations, is_keep);
    for (std::size_t index = 0; index < base.steps.size(); ++index)
        add_milder_step(base, index, all);
    for (std::size_t index = 0; index < base.deviations.size(); ++index)
        add_milder_deviations(base, index, sites, all);
    return all;
}

fault_plan with_milder_kinds(fault_plan plan) {
    const fault_plan original = plan;
    for (const fault_kind kind : all_fault_kinds()) {
        if (!original.allows(kind)) continue;
        for (const milder_fault* each = row_of(kind).milder; each != nullptr;
             each = row_of(each->kind).milder)
            (void)plan.allow(each->kind);
    }
    return plan;
}

bool has_crash(const schedule& base) {
    return std::ranges::any_of(base.deviations, is_crash) ||
           std::ranges::any_of(base.steps, [](const step& each) {
               return fault_named(each, "crash") != nullptr ||
                      fault_named(each, "resolve_all_with_crash") != nullptr;
           });
}

std::vector<schedule> with_kills_for_crashes(const schedule& base, const label_list& sites) {
    schedule same_sites = base;
    for (step& each : same_sites.steps) {
        if (fault_named(each, "resolve_all_with_crash") != nullptr) return {};
        if (fault_step* const crash = fault_named(each, "crash")) crash->name = "kill";
    }
    schedule earlier = same_sites;
    for (std::size_t index = 0; index < base.deviations.size(); ++index) {
        if (!is_crash(base.deviations[index])) continue;
        same_sites.deviations[index] = crash_row.milder->at_site(base.deviations[index]);
        earlier.deviations[index] = one_site_earlier(same_sites.deviations[index], sites);
    }
    std::vector<schedule> all{same_sites};
    if (earlier != same_sites) all.push_back(earlier);
    add_kills_at_kept_changes(base, same_sites, sites, all);
    return all;
}

std::vector<schedule> weaker(const schedule& base, const std::vector<std::string>& lost,
                             const std::vector<std::string>& late) {
    std::vector<schedule> all;
    for (std::size_t index = 0; index < base.steps.size(); ++index)
        add_weaker_steps(base, index, lost, late, all);
    for (std::size_t index = 0; index < base.deviations.size(); ++index)
        add_weaker_deviations(base, index, all);
    return all;
}

}  // namespace partita
