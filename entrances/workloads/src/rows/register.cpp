// One register. Its values are few, so that a compare-and-set often succeeds.

#include "rows.hpp"

namespace partita::workloads {

workload register_row() {
    const argument_generator values = one_of({"0", "1", "2", "3", "4"});
    const auto named = [&](const char* name) { return argument{.name = name, .values = values}; };
    return {.name = "register",
            .summary = "writes, reads and swaps one value",
            .operations = {{.function = "write", .arguments = {named("value")}},
                           {.function = "read", .is_update = false, .reply = reply_form::value},
                           {.function = "cas",
                            .arguments = {named("from"), named("to")},
                            .is_required = false,
                            .reply = reply_form::flag,
                            .enabled_by = "write"}},
            .model = "cas-register",
            .consistency = "linearizable",
            .final_calls = one_final_read,
            .lost_update = overwritten_value};
}

}  // namespace partita::workloads
