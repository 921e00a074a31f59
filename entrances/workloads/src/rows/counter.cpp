// A counter. Its amounts are positive, so that two lost ones cannot cancel each other.

#include "rows.hpp"

namespace partita::workloads {
namespace {

std::optional<std::string> lost_amount(const client_history& earlier,
                                       const client_history& finals) {
    __extension__ using sum = __int128;
    // A written schedule may have negative amounts.
    sum least = 0;
    sum most = 0;
    for (const client_operation& each : earlier) {
        if (each.function != "add" || each.outcome == response_kind::fail) continue;
        const std::int64_t amount = *each.argument.number();
        if (is_acknowledged(each) || amount < 0) least += amount;
        if (is_acknowledged(each) || amount > 0) most += amount;
    }
    const client_operation& read = finals.back();
    const std::int64_t result = *read.result.number();
    if (least <= result && result <= most) return std::nullopt;
    return final_call_text(read) + " returned " + std::to_string(result) + ", which is " +
           (result < least ? "less" : "more") + " than the additions allow";
}

}  // namespace

workload counter_row() {
    const argument amount{.name = "value", .values = one_integer(1, 5)};
    return {.name = "counter",
            .summary = "adds to a number, and reads the sum",
            .operations = {{.function = "add", .arguments = {amount}, .weight = 4},
                           {.function = "read", .is_update = false, .reply = reply_form::number}},
            .model = "pn-counter",
            .consistency = "eventual",
            .final_calls = one_final_read,
            .lost_update = lost_amount};
}

}  // namespace partita::workloads
