// Identifiers. There is nothing to read, so one more of them shows whether the state survived.

#include "rows.hpp"

namespace partita::workloads {
namespace {

std::vector<call> one_final_identifier(const workload& row, const std::vector<call>&) {
    return {{&row.at("generate")}};
}

}  // namespace

workload unique_ids_row() {
    return {.name = "unique-ids",
            .summary = "generates identifiers, which must all differ",
            .operations = {{.function = "generate", .reply = reply_form::value}},
            .model = "unique-ids",
            .consistency = "unique",
            .final_calls = one_final_identifier};
}

}  // namespace partita::workloads
