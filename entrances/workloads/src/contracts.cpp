#include <partita/workloads/contracts.hpp>

#include <algorithm>
#include <utility>

#include <partita/text/duration.hpp>

#include "rows.hpp"

namespace partita::workloads {
namespace {

bool may_have_acquired(const client_operation& each) {
    return each.function == "acquire" &&
           (is_acknowledged(each) || each.outcome == response_kind::unknown);
}

/// Whether its result can depend on the end of a lease.
bool may_show_expiry(const client_operation& each) {
    const bool is_refused = each.outcome == response_kind::ok && !is_acknowledged(each);
    return may_have_acquired(each) || (each.function == "release" && is_refused);
}

/// The position by which the lock of this `acquire` has certainly been released.
std::uint64_t end_of_hold(const client_history& history, const client_operation& acquire,
                          bool has_owner) {
    std::uint64_t end = client_operation::never;
    for (const client_operation& each : history) {
        if (acquire.outcome == response_kind::ok && each.function == "release" &&
            is_acknowledged(each) && each.invoked > acquire.responded &&
            (!has_owner || each.process == acquire.process))
            end = std::min(end, each.responded);
    }
    return end;
}

/// The position of the first event at or after that time.
std::uint64_t position_at(const client_history& history, time_point time,
                          std::span<const time_point> line_times) {
    std::uint64_t first = client_operation::never;
    for (const client_operation& each : history) {
        if (line_times[each.line - 1] >= time) first = std::min(first, each.invoked);
        if (each.response_line != 0 && line_times[each.response_line - 1] >= time)
            first = std::min(first, each.responded);
    }
    return first;
}

}  // namespace

// Such a release may take effect at any later time, and could then excuse a second holder. So it is
// added only where an operation may need it.
void add_expiries(client_history& history, duration lease, bool has_owner,
                  std::span<const time_point> line_times) {
    // Leaves a free position before each event.
    for (client_operation& each : history) {
        each.invoked = 2 * each.invoked + 1;
        if (each.responded != client_operation::never) each.responded = 2 * each.responded + 1;
    }
    client_history expiries;
    for (const client_operation& acquire : history) {
        if (!may_have_acquired(acquire)) continue;
        const std::uint64_t expiry =
            position_at(history, later(line_times[acquire.line - 1], lease), line_times);
        const std::uint64_t end = end_of_hold(history, acquire, has_owner);
        const auto needs_it = [&](const client_operation& it) {
            return &it != &acquire && may_show_expiry(it) && it.invoked < end &&
                   (it.outcome == response_kind::unknown || it.responded >= expiry);
        };
        if (expiry == client_operation::never || expiry > end ||
            std::ranges::none_of(history, needs_it))
            continue;
        expiries.push_back({.process = acquire.process,
                            .function = "release",
                            .key = acquire.key,
                            .argument = {},
                            .result = {},
                            .invoked = expiry - 1,
                            .line = acquire.line});
    }
    history.insert(history.end(), expiries.begin(), expiries.end());
    std::ranges::stable_sort(history, {}, &client_operation::invoked);
}

std::optional<std::string> overlapping_leases(const client_history& history, duration lease,
                                              std::span<const time_point> line_times) {
    const client_operation* previous = nullptr;
    for (const client_operation& grant : history) {
        if (grant.function != "acquire" || !is_acknowledged(grant)) continue;
        const client_operation* const first = std::exchange(previous, &grant);
        if (first == nullptr) continue;
        const client_operation& last = first->responded > grant.responded ? *first : grant;
        const duration gap = line_times[last.response_line - 1] - line_times[first->line - 1];
        const auto may_be_between = [&](const client_operation& it) {
            return it.function == "release" && it.invoked < last.responded &&
                   (it.outcome == response_kind::unknown ||
                    (is_acknowledged(it) && it.responded > first->invoked));
        };
        if (gap >= lease || std::ranges::any_of(history, may_be_between)) continue;
        return cited(*first) + " and " + cited(grant) + " both got the lock within " +
               to_text(std::chrono::ceil<std::chrono::milliseconds>(gap)) +
               " and without a `release`, but its lease is " + to_text(lease);
    }
    return std::nullopt;
}

void end_with_drain(client_history& history, std::int64_t first_process) {
    const auto last =
        std::find_if(history.rbegin(), history.rend(),
                     [&](const client_operation& it) { return it.process >= first_process; });
    if (last == history.rend() || last->function != "dequeue" ||
        last->outcome != response_kind::ok || !last->result.nothing())
        return;
    last->function = "drain";
    last->result = {history_values{}};
}

void drop_unsettled_reads(client_history& history, std::int64_t first_process) {
    bool is_last = true;
    for (auto it = history.rbegin(); it != history.rend(); ++it) {
        if (it->function != "read" && it->outcome == response_kind::ok) return;
        if (it->function != "read" || it->process < first_process || std::exchange(is_last, false))
            continue;
        it->outcome = response_kind::fail;
        it->result = {};
    }
}

}  // namespace partita::workloads
