// A counter. Its amounts are positive, so that two lost ones cannot cancel each other.

#include "rows.hpp"

namespace partita::workloads {

workload counter_row() {
    const argument amount{.name = "value", .values = one_integer(1, 5)};
    return {.name = "counter",
            .summary = "adds to a number, and reads the sum",
            .operations = {{.function = "add", .arguments = {amount}, .weight = 4},
                           {.function = "read", .is_update = false, .reply = reply_form::number}},
            .model = "pn-counter",
            .consistency = "eventual",
            .final_calls = one_final_read};
}

}  // namespace partita::workloads
