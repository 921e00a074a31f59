// A lock. Unless it has an owner, any client may release it.

#include "rows.hpp"

namespace partita::workloads {
namespace {

/// It is refused exactly if the lock is held.
std::vector<call> one_final_acquire(const workload& row, const std::vector<call>&) {
    return {{&row.at("acquire")}};
}

std::optional<std::string> lost_acquire(const client_history& earlier,
                                        const client_history& finals) {
    if (!is_acknowledged(finals.back())) return std::nullopt;
    const client_operation* last = nullptr;
    std::int64_t holders = 0;
    for (const client_operation& each : earlier) {
        if (each.function == "acquire" && is_acknowledged(each)) {
            last = &each;
            ++holders;
        } else if (each.function == "release") {
            holders -= is_acknowledged(each) || each.outcome == response_kind::unknown ? 1 : 0;
        }
    }
    if (holders <= 0 || last == nullptr) return std::nullopt;
    return final_call_text(finals.back()) + " succeeded, but no `release` can have followed " +
           cited(*last);
}

}  // namespace

workload lock_row() {
    // Only a second `acquire` in a row shows that the store refuses one.
    return {
        .name = "lock",
        .summary = "acquires and releases a lock",
        .operations = {{.function = "acquire", .reply = reply_form::flag, .weight = 2},
                       {.function = "release", .reply = reply_form::flag, .enabled_by = "acquire"}},
        .model = "mutex",
        .consistency = "linearizable",
        .final_calls = one_final_acquire,
        .lost_update = lost_acquire,
        .preparation = "release",
        .must_accept = [](const client_history&) { return true; },
        .may_have_lease = true};
}

workload owned_lock_row() {
    workload row = lock_row();
    row.operations.back().needs_owner = true;
    row.model = "lock";
    row.contracts = {"owner"};
    return row;
}

workload fenced_lock_row() {
    workload row = owned_lock_row();
    row.operations.front().reply = reply_form::token;
    row.model = "fenced-lock";
    row.contracts = {"fenced", "fenced owner"};
    return row;
}

}  // namespace partita::workloads
