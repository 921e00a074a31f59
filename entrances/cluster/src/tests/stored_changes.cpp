#include "stored_changes.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <vector>

namespace partita::detail {

namespace {

/// Indices of call_log::changes.
std::vector<std::size_t> changes_within(const call_log& log, std::size_t index) {
    const logged_call& call = log.calls[index];
    const std::uint64_t end = call.handled.value().position;
    std::set<node_id> nodes{call.callee};
    for (++index; index < log.calls.size() && log.calls[index].begin.position < end; ++index) {
        if (nodes.contains(log.calls[index].caller)) nodes.insert(log.calls[index].callee);
    }
    std::vector<std::size_t> changes;
    for (auto it = std::ranges::upper_bound(log.changes, call.begin.position, {},
                                            &logged_change::position);
         it != log.changes.end() && it->position < end; ++it) {
        if (nodes.contains(it->node))
            changes.push_back(static_cast<std::size_t>(it - log.changes.begin()));
    }
    return changes;
}

bool is_between_calls(const call_log& log, const logged_change& change) {
    return std::ranges::none_of(log.calls, [&](const logged_call& it) {
        return it.callee == change.node && it.begin.position < change.position &&
               (!it.handled || it.handled->position > change.position);
    });
}

/// Whether the write continues a regular series of its file, of which no call has caused some.
bool is_periodic_write(const call_log& log, std::size_t index) {
    constexpr std::size_t gaps_min = 2;
    constexpr std::size_t gaps_max = 8;
    constexpr std::size_t examined_max = 2'000;
    constexpr std::chrono::milliseconds burst(5);
    const logged_change* next = &log.changes[index];
    std::vector<duration> gaps;
    bool has_idle_write = false;
    for (const std::size_t first = index - std::min(index, examined_max);
         index > first && gaps.size() < gaps_max; --index) {
        const logged_change& each = log.changes[index - 1];
        const duration gap = next->time - each.time;
        if (each.is_sync || each.node != next->node || each.file != next->file || gap <= burst)
            continue;
        if (!gaps.empty() && std::chrono::abs(gap - gaps.front()) > gaps.front() / 4) break;
        // The first write of the series may be that of the program's start.
        has_idle_write = has_idle_write || (!gaps.empty() && is_between_calls(log, *next));
        gaps.push_back(gap);
        next = &each;
    }
    return has_idle_write && gaps.size() >= gaps_min;
}

}  // namespace

std::optional<stored_change> change_during(const call_log& log, std::size_t call,
                                           std::optional<std::size_t> repeated) {
    std::set<std::tuple<node_id, std::string_view, std::uint64_t>> earlier;
    for (const std::size_t index :
         repeated ? changes_within(log, *repeated) : std::vector<std::size_t>{}) {
        const logged_change& each = log.changes[index];
        if (!each.is_sync) earlier.emplace(each.node, each.file, each.content);
    }
    std::optional<stored_change> change;
    std::set<std::pair<node_id, std::string_view>> written;
    std::set<std::pair<node_id, std::string_view>> synced;
    for (const std::size_t index : changes_within(log, call)) {
        const logged_change& each = log.changes[index];
        if (!each.is_sync) {
            if (earlier.contains({each.node, each.file, each.content})) continue;
            if (!change) change = {each.node, each.file};
            if (!written.contains({each.node, each.file}) && !is_periodic_write(log, index))
                written.emplace(each.node, each.file);
            continue;
        }
        for (const auto& [node, file] : written) {
            if (node == each.node && (each.file.empty() || each.file == file) &&
                synced.emplace(node, file).second)
                change = {node, std::string(file), synced.size()};
        }
    }
    return change;
}

}  // namespace partita::detail
