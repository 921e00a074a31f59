// A set that only grows. It finds acknowledged writes that are lost.

#include <set>

#include "rows.hpp"

namespace partita::workloads {
namespace {

std::optional<std::string> lost_element(const client_history& earlier,
                                        const client_history& finals) {
    const client_operation& read = finals.back();
    const std::set present(read.result.list()->begin(), read.result.list()->end());
    for (const client_operation& each : earlier) {
        if (each.function == "add" && is_acknowledged(each) && !present.contains(each.argument))
            return final_call_text(read) + " lacks the element of " + cited(each);
    }
    return std::nullopt;
}

}  // namespace

workload set_row() {
    return {.name = "set",
            .summary = "adds numbers to a set, and reads all of them",
            .operations = {{.function = "add", .arguments = {unique_value()}, .weight = 9},
                           {.function = "read", .is_update = false, .reply = reply_form::list}},
            .model = "set-full",
            .consistency = "eventual",
            .final_calls = one_final_read,
            .lost_update = lost_element,
            .only_grows = true};
}

}  // namespace partita::workloads
