// A set that only grows. It finds acknowledged writes that are lost.

#include "rows.hpp"

namespace partita::workloads {

workload set_row() {
    return {.name = "set",
            .summary = "adds numbers to a set, and reads all of them",
            .operations = {{.function = "add", .arguments = {unique_value()}, .weight = 9},
                           {.function = "read", .is_update = false, .reply = reply_form::list}},
            .model = "set-full",
            .consistency = "eventual",
            .final_calls = one_final_read};
}

}  // namespace partita::workloads
