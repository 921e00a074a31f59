#include <partita/text/progress.hpp>
#include <partita/workloads/review.hpp>

#include <algorithm>
#include <set>

#include "rows.hpp"

namespace partita::workloads {
namespace {

/// Empty if it has none.
std::string first_argument_of(const ended_call& ended) {
    return ended.request.arguments.empty() ? "" : ended.request.arguments.front();
}

/// Whether a working store must carry out the call. Calls that overlap may conflict.
bool must_succeed(const ended_call& ended, const ended_call* last_update) {
    const std::string& enabler = ended.request.operation->enabled_by;
    if (!ended.was_alone) return false;
    return enabler.empty() ||
           (last_update != nullptr && last_update->was_alone && last_update->has_succeeded() &&
            last_update->request.operation->function == enabler &&
            (!ended.request.operation->needs_owner ||
             last_update->request.client == ended.request.client) &&
            first_argument_of(*last_update) == first_argument_of(ended));
}

std::optional<objection> broken_function(const std::vector<ended_call>& calls) {
    std::set<std::string> working;
    for (const ended_call& each : calls) {
        if (each.has_succeeded()) working.insert(each.request.operation->function);
    }
    const ended_call* last_update = nullptr;
    for (const ended_call& each : calls) {
        const std::string& function = each.request.operation->function;
        if (!working.contains(function) && must_succeed(each, last_update)) {
            return objection{.text = "no `" + function + "` succeeded; for one that had to, " +
                                     (each.error.empty() ? "the store refused" : each.error)};
        }
        if (is_update(each.request)) last_update = &each;
    }
    return std::nullopt;
}

/// Whether the result differs from that of an empty store.
bool shows_data(const ended_call& ended) {
    if (ended.outcome != response_kind::ok) return false;
    const reply_form form = ended.request.operation->reply;
    if (form == reply_form::value) return !ended.value.nothing();
    if (form == reply_form::number) return ended.value != history_value{std::int64_t{0}};
    if (form == reply_form::entries) return !ended.value.list()->empty();
    if (form != reply_form::list) return false;
    // An item is an element, or a micro-operation, which ends in a list only if it reads.
    return std::ranges::any_of(*ended.value.list(), [](const history_value& it) {
        if (it.list() == nullptr) return true;
        const history_values* const elements = it.list()->back().list();
        return elements != nullptr && !elements->empty();
    });
}

/// Whether an update has stored a value that no call can have removed unseen.
bool leaves_data(const std::vector<ended_call>& calls) {
    std::set<std::string> removed_keys;
    for (const ended_call& each : calls) {
        if (!each.request.operation->is_removal) continue;
        if (each.request.arguments.empty() && each.outcome == response_kind::unknown) return false;
        removed_keys.insert(first_argument_of(each));
    }
    return std::ranges::any_of(calls, [&](const ended_call& it) {
        return it.has_succeeded() && is_update(it.request) && !it.request.arguments.empty() &&
               !removed_keys.contains(first_argument_of(it));
    });
}

std::optional<objection> review_of_reads(const workload& row,
                                         const std::vector<ended_call>& calls) {
    if (row.review_reads == nullptr) {
        if (std::ranges::any_of(calls, shows_data) || !leaves_data(calls)) return std::nullopt;
        return blind_reads("each read found nothing");
    }
    // The first read may have needed several attempts.
    const auto first = std::ranges::find_if(calls, &ended_call::has_succeeded);
    if (first == calls.end() || !calls.back().has_succeeded() || is_update(calls.back().request))
        return std::nullopt;
    return row.review_reads({first, calls.end()});
}

}  // namespace

bool ended_call::has_succeeded() const {
    return outcome == response_kind::ok &&
           (!request.operation->may_be_refused() || value != history_value{false});
}

objection blind_reads(const std::string& results) {
    return {.text = "updates succeeded, but " + results};
}

std::optional<objection> review(const workload& row, const std::vector<ended_call>& calls,
                                bool has_other_clients) {
    const detail::unwatched_scope unwatched;
    if (auto result = has_other_clients ? std::nullopt : review_of_reads(row, calls)) return result;
    return broken_function(calls);
}

}  // namespace partita::workloads
