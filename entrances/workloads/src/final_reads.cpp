#include <partita/workloads/final_reads.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <string_view>

#include "rows.hpp"

namespace partita::workloads {
namespace {

std::string short_text(const history_value& value) {
    constexpr std::size_t bytes_max = 200;
    if (value.nothing()) return "nothing";
    const std::string text = to_text(value);
    return text.size() <= bytes_max ? text : text.substr(0, bytes_max) + "...";
}

history_value comparable_result(const client_operation& read) {
    const history_values* const items = read.result.list();
    if (items == nullptr) return read.result;
    history_values sorted = *items;
    for (history_value& each : sorted) {
        // A transaction may report an empty list as null.
        auto* const parts = std::get_if<history_values>(&each.is);
        if (parts != nullptr && !parts->empty() && parts->back().nothing())
            parts->back() = {history_values{}};
    }
    std::ranges::sort(sorted);
    return {std::move(sorted)};
}

// ---- registers ----

/// What the operation stores if it takes effect.
std::optional<history_value> value_stored_by(const client_operation& each) {
    const bool is_refused = each.outcome == response_kind::ok && !is_acknowledged(each);
    if (each.outcome == response_kind::fail || is_refused) return std::nullopt;
    if (each.function == "cas") return each.argument.list()->back();
    if (each.function == "delete") return history_value{};
    if (each.function == "write" || each.function == "put") return each.argument;
    return std::nullopt;
}

bool has_found(const client_operation& each, const history_value& value) {
    if (!is_acknowledged(each)) return false;
    if (each.function == "cas") return each.argument.list()->front() == value;
    return (each.function == "read" || each.function == "get") && each.result == value;
}

/// An acknowledged update that must follow each update with this value, or null. Weak levels do not
/// order the updates of two clients by their times, but a client's update follows all that it has
/// written or read.
const client_operation* update_after(const history_value& value,
                                     const std::vector<const client_operation*>& operations) {
    std::map<std::int64_t, const client_operation*> last_updates;  // by process
    std::vector<const client_operation*> writers;
    for (const client_operation* const each : operations) {
        const std::optional<history_value> stored = value_stored_by(*each);
        if (stored == value) writers.push_back(each);
        if (stored && is_acknowledged(*each)) last_updates[each->process] = each;
    }
    const auto later_update = [&](const client_operation& it) -> const client_operation* {
        const auto last = last_updates.find(it.process);
        if (last == last_updates.end() || last->second->invoked < it.invoked) return nullptr;
        return value_stored_by(*last->second) == value ? nullptr : last->second;
    };
    // The key had no value at first, and that precedes all updates.
    if (writers.empty()) return last_updates.empty() ? nullptr : last_updates.begin()->second;
    if (std::ranges::all_of(writers, [&](const auto* it) { return later_update(*it) != nullptr; }))
        return later_update(*writers.back());
    if (writers.size() > 1 || value.nothing()) return nullptr;
    for (const client_operation* const each : operations) {
        if (has_found(*each, value) && later_update(*each) != nullptr) return later_update(*each);
    }
    return nullptr;
}

}  // namespace

std::string final_call_text(const client_operation& each) {
    return "the final `" + each.function + (each.key.nothing() ? "" : " " + to_text(each.key)) +
           "`";
}

std::string cited(const client_operation& each) {
    return "`" + to_text(each) + "` (line " + std::to_string(each.line) + ")";
}

bool is_same_read(const client_operation& one, const client_operation& other) {
    return one.key == other.key && one.argument == other.argument;
}

bool is_acknowledged(const client_operation& each) {
    return each.outcome == response_kind::ok && each.result != history_value{false};
}

std::optional<std::string> overwritten_value(const client_history& earlier,
                                             const client_history& finals) {
    std::map<history_value, std::vector<const client_operation*>> by_key;
    for (const client_operation& each : earlier) by_key[each.key].push_back(&each);
    for (const client_operation& read : finals) {
        if (read.outcome != response_kind::ok) continue;
        if (const client_operation* const update = update_after(read.result, by_key[read.key])) {
            return final_call_text(read) + " returned " + short_text(read.result) + ", but " +
                   cited(*update) + " came later";
        }
    }
    return std::nullopt;
}

bool allows_stale_reads(const history_checker& checker) {
    constexpr std::array<std::string_view, 4> strict_levels{
        "linearizable", "strict-serializable", "strong-snapshot-isolation", "immediate"};
    return std::ranges::count(strict_levels, checker.consistency) == 0;
}

bool allows_stale_final_reads(const history_checker& checker) {
    // The checkers of sets, counters, queues, banks and identifiers are made for a final read.
    constexpr std::array<std::string_view, 6> final_levels{
        "eventual", "exactly-once", "at-least-once", "total", "non-negative", "unique"};
    return allows_stale_reads(checker) &&
           std::ranges::count(final_levels, checker.consistency) == 0;
}

std::optional<std::string> difference_between(const std::string& one_server,
                                              const client_history& one,
                                              const std::string& other_server,
                                              const client_history& other) {
    for (const client_operation& read : one) {
        const auto same = std::ranges::find_if(
            other, [&](const client_operation& it) { return is_same_read(it, read); });
        if (same == other.end() || comparable_result(read) == comparable_result(*same)) continue;
        return final_call_text(read) + " returned " + short_text(read.result) + " on " +
               one_server + ", but " + short_text(same->result) + " on " + other_server;
    }
    return std::nullopt;
}

}  // namespace partita::workloads
