#include "crash_controls.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/trials/file_patterns.hpp>

namespace partita::detail {
namespace {

bool begins_fault_of(fault_kind kind, const step& line) {
    const auto* const words = std::get_if<fault_step>(&line);
    if (words == nullptr) return false;
    const auto fault = parse_fault(*words);
    return fault && !fault->ends && fault->kind == kind;
}

bool has_fault_of(fault_kind kind, const schedule& input) {
    return std::ranges::any_of(input.steps, [&](auto& it) { return begins_fault_of(kind, it); }) ||
           std::ranges::any_of(input.deviations, [&](auto& it) { return is_action_of(kind, it); });
}

std::set<node_id> crashing_nodes(const schedule& input) {
    std::set<node_id> nodes;
    for (const step& each : input.steps) {
        if (begins_fault_of(fault_kind::crash, each))
            nodes.insert(parse_fault(std::get<fault_step>(each))->arguments.node);
    }
    for (const deviation& each : input.deviations) {
        if (is_action_of(fault_kind::crash, each)) nodes.emplace(each.site.parts().node());
    }
    return nodes;
}

void remove_keeps(schedule& input) {
    std::erase_if(input.deviations,
                  [](const deviation& it) { return is_action_of(fault_kind::writeback, it); });
}

std::vector<schedule> with_step_moved(const schedule& base, std::size_t index) {
    constexpr std::array shifts_ms{3, 30, 300, 10, 100, 1'000};
    std::vector<schedule> all;
    const auto* const wait = index == 0 ? nullptr : std::get_if<wait_step>(&base.steps[index - 1]);
    for (const int each : shifts_ms) {
        const std::chrono::milliseconds shift(each);
        std::vector<step>& steps = all.emplace_back(base).steps;
        steps.emplace(steps.begin() + static_cast<std::ptrdiff_t>(index), wait_step{shift});
        if (wait != nullptr && wait->duration >= shift)
            std::get<wait_step>(all.emplace_back(base).steps[index - 1]).duration -= shift;
    }
    return all;
}

/// From `position` to the nearest site of each disk operation on each file, the nearest first. A
/// kill does most harm between two such operations, which fixed distances would often skip.
std::vector<std::ptrdiff_t> distances_to_disk_operations(const std::vector<std::string_view>& sites,
                                                         std::ptrdiff_t position) {
    constexpr std::size_t operations_max = 16;
    std::set<std::pair<std::string_view, std::string_view>> operations;
    std::vector<std::ptrdiff_t> distances;
    for (std::ptrdiff_t reach = 1; reach < std::ssize(sites); ++reach) {
        for (const std::ptrdiff_t distance : {-reach, reach}) {
            if (position + distance < 0 || position + distance >= std::ssize(sites)) continue;
            const site_parts site(sites[static_cast<std::size_t>(position + distance)]);
            if (!is_site_of(site_place::disk, site)) continue;
            if (operations.emplace(site.verb(), site.object()).second)
                distances.push_back(distance);
            if (distances.size() == operations_max) return distances;
        }
    }
    return distances;
}

std::vector<schedule> with_deviation_moved(const schedule& base, std::size_t index,
                                           const label_list& labels) {
    const site_label& own = base.deviations[index].site;
    std::vector<std::string_view> sites;
    std::set<std::string_view> distinct;
    for (const std::string_view label : labels) {
        const site_parts site(label);
        const bool fits = site.node() == own.parts().node() &&
                          site.relation() == site_relation::at &&
                          is_site_of(site_place::node_end, site);
        if ((fits || label == own.text()) && distinct.insert(label).second) sites.push_back(label);
    }
    const std::ptrdiff_t position = std::ranges::find(sites, own.text()) - sites.begin();
    // Slow trials get only the first four. Nearby sites often have the same time, and a crash there
    // repeats a failure that depends on nothing but the timing, so half of those are far away.
    std::vector<std::ptrdiff_t> distances{-2, 32, 1, 96, -4, 3, -8, 8, -16, 16, -32, -1};
    for (const std::ptrdiff_t each : distances_to_disk_operations(sites, position)) {
        if (std::ranges::count(distances, each) == 0) distances.push_back(each);
    }
    std::vector<schedule> all;
    for (const std::ptrdiff_t distance : distances) {
        if (position + distance < 0 || position + distance >= std::ssize(sites)) continue;
        const site_label site(sites[static_cast<std::size_t>(position + distance)]);
        if (std::ranges::count(base.deviations, site, &deviation::site) == 0)
            all.emplace_back(base).deviations[index].site = site;
    }
    return all;
}

}  // namespace

bool fails_without_loss(const schedule& failing, const trial_report& report, runner& trials) {
    constexpr int rounds_max = 3;
    constexpr std::size_t keeps_max = 10'000;
    // These faults lose data that no crash can keep.
    if (has_fault_of(fault_kind::disk, failing) ||
        has_fault_of(fault_kind::disk_corruption, failing))
        return false;
    schedule lossless = failing;
    remove_keeps(lossless);
    const std::set<node_id> nodes = crashing_nodes(failing);
    std::set<site_id> changes;
    trial_report last = report;
    // A recovery from other files makes other changes, which the next crash must keep too.
    for (int round = 0;; ++round) {
        const std::size_t count = changes.size();
        for (const std::string_view label : last.sites) {
            if (!is_site_of(site_place::unsynced, label)) continue;
            const site_label site(label);
            if (!nodes.contains(node_id(site.parts().node()))) continue;
            if (!has_file_pattern(site) && changes.insert(site.id()).second)
                lossless.deviations.push_back({"keep", site, {}});
        }
        if (changes.size() == count) return true;
        if (round == rounds_max || changes.size() > keeps_max) return false;
        last = trials.run_one({&lossless, {}, wanted::sites});
        if (!last.violation || !same_failure(*last.violation, report.violation.value()))
            return false;
    }
}

std::vector<schedule> with_crash_moved(schedule failing, const trial_report& report,
                                       runner& trials) {
    remove_keeps(failing);
    for (std::size_t index = failing.steps.size(); index-- > 0;) {
        if (begins_fault_of(fault_kind::crash, failing.steps[index]))
            return with_step_moved(failing, index);
    }
    const std::vector<deviation>& lines = failing.deviations;
    std::size_t last = lines.size();
    for (const std::string_view label : report.sites) {
        for (std::size_t index = 0; index < lines.size(); ++index) {
            if (lines[index].site.text() == label && is_action_of(fault_kind::crash, lines[index]))
                last = index;
        }
    }
    if (last == lines.size()) return {};
    // The sites that follow the crash are those of its recovery, which a moved crash never meets.
    schedule without = failing;
    without.deviations.erase(without.deviations.begin() + static_cast<std::ptrdiff_t>(last));
    const trial_report calm = trials.run_one({&without, {}, wanted::sites});
    bool has_own_site = false;
    for (const std::string_view label : calm.sites)
        has_own_site = has_own_site || label == lines[last].site.text();
    return with_deviation_moved(failing, last, has_own_site ? calm.sites : report.sites);
}

}  // namespace partita::detail
