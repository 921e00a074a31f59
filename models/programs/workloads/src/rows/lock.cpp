// A lock. Any client may release it: after an unknown outcome a client is a new process of the
// history, and could otherwise not release what it holds.

#include "rows.hpp"

namespace partita::workloads {
namespace {

/// It is refused exactly if the lock is held.
std::vector<call> one_final_acquire(const workload& row, const std::vector<call>&) {
    return {{&row.at("acquire")}};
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
        .final_calls = one_final_acquire};
}

}  // namespace partita::workloads
