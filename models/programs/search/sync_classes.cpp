#include "sync_classes.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include <partita/faults/fault_row.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/number.hpp>

namespace partita::detail {
namespace {

/// Numbered files, such as the segments of a log, are alike, and so are the nodes.
std::uint64_t sync_class_of(std::string_view file, std::uint64_t writes) {
    constexpr std::uint64_t many_writes = 3;
    std::string name(file);
    std::erase_if(name, [](char it) { return is_digit(it); });
    return mix_bits(name_hash(name)) + std::min(writes, many_writes);
}

}  // namespace

std::uint64_t sync_classes::turns_of(std::uint64_t key) const {
    const auto entry = turns_.find(key);
    return entry == turns_.end() ? 0 : entry->second;
}

sync_classes::member_lists sync_classes::due_in(const measured_trial& trial,
                                                std::uint64_t turns_max) const {
    // Files with random names would take all trials.
    constexpr std::size_t classes_max = 12;
    std::map<std::pair<node_id, std::string_view>, std::uint64_t> unsynced;
    member_lists due;
    for (const moment& each : trial.moments) {
        if (each.kind != moment_kind::write && each.kind != moment_kind::sync) continue;
        const site_parts site = each.site.parts();
        std::uint64_t& writes = unsynced[{each.node, site.object()}];
        if (each.kind == moment_kind::write) {
            writes += is_site_of(site_place::writing, site) ? 1 : 0;
            continue;
        }
        const std::uint64_t key = sync_class_of(site.object(), writes);
        const bool has_room = turns_.size() < classes_max || turns_.contains(key);
        if (writes != 0 && has_room && turns_of(key) < turns_max && each.time >= trial.work_begin &&
            plan_.covers(each.node))
            due[key].push_back(&each);
        writes = 0;
    }
    return due;
}

const moment& sync_classes::draw(const measured_trial& trial, std::uint64_t turns_max,
                                 random_source& random) {
    const member_lists due = due_in(trial, turns_max);
    PARTITA_ASSERT(!due.empty());
    const auto& [key, members] = *std::ranges::min_element(due, {}, [this](const auto& it) {
        return std::pair(turns_of(it.first), it.second.size());
    });
    // The last has the most durable data to damage; the first checkpoint overwrites nothing.
    return *(turns_[key]++ == 0 ? members.back() : members[random.below(members.size())]);
}

}  // namespace partita::detail
