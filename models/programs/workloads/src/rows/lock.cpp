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
    return {.name = "lock",
            .summary = "acquires and releases a lock",
            .operations = {{.function = "acquire", .reply = reply_form::flag},
                           {.function = "release", .reply = reply_form::flag}},
            .model = "mutex",
            .consistency = "linearizable",
            .final_calls = one_final_acquire};
}

}  // namespace partita::workloads
