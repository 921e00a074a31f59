// Transfers between accounts. The first read determines the total, so the accounts may begin with
// any balances, or with none.

#include "rows.hpp"

namespace partita::workloads {

workload bank_row() {
    const argument_generator accounts = one_of({"0", "1", "2", "3"});
    return {.name = "bank",
            .summary = "transfers amounts between four accounts, and reads all balances",
            .operations = {{.function = "transfer",
                            .arguments = {{"from", argument_kind::number, accounts},
                                          {"to", argument_kind::other, accounts},
                                          {"amount", argument_kind::number, one_integer(1, 5)}},
                            .reply = reply_form::flag,
                            .weight = 3},
                           {.function = "read", .is_update = false, .reply = reply_form::list}},
            .model = "bank",
            .consistency = "total",
            .first_read = "read",
            .final_calls = one_final_read};
}

}  // namespace partita::workloads
