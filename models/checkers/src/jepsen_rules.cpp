#include <partita/checkers/jepsen_rules.hpp>

#include "reading/records.hpp"
#include "transactions/transaction_view.hpp"

namespace partita {
namespace detail {
namespace {

/// Removes the reads of nil from a successful transaction. Returns whether it had any.
bool erase_nil_reads(client_operation& transaction) {
    const history_values* const micros = micro_operations_of(transaction);
    if (micros == nullptr) return false;
    history_values rest = *micros;
    const auto is_nil_read = [](const history_value& it) {
        const auto micro = parse_micro_operation(it);
        return micro && micro->reads() && micro->value->nothing();
    };
    if (std::erase_if(rest, is_nil_read) == 0) return false;
    transaction.result = {std::move(rest)};
    return true;
}

/// To Knossos, nil is a result that is not known. Returns whether the operation has changed.
bool forget_nil(client_operation& operation, bool is_transaction) {
    if (operation.outcome != response_kind::ok) return false;
    if (is_transaction) return erase_nil_reads(operation);
    if (!is_among(operation.function, {"read", "get"}) || !operation.result.nothing()) return false;
    operation.outcome = response_kind::unknown;
    operation.responded = client_operation::never;
    return true;
}

}  // namespace
}  // namespace detail

jepsen_rules apply_jepsen_rules(const history_checker& checker, client_history& history) {
    using namespace detail;
    jepsen_rules rules{checker, {}};
    if (is_among(checker.model, {"register", "cas-register", "kv", "multi-register"}) &&
        checker.consistency == "linearizable") {
        for (client_operation& each : history) {
            if (forget_nil(each, checker.model == "multi-register"))
                rules.difference =
                    "Jepsen's checker Knossos accepts a read of nil even after a write";
        }
    } else if (is_among(checker.model, {"list-append", "rw-register"})) {
        const bool has_lists = checker.model == "list-append";
        rules.checker.check = [has_lists, level = checker.consistency](
                                  const client_history& operations, const check_bounds& bounds) {
            return check_as_elle(
                operations, has_lists ? stored_type::lists : stored_type::registers, level, bounds);
        };
        rules.difference =
            std::string("Jepsen's checker ") +
            (has_lists ? "Elle" : "Elle accepts a read of a value that was never written, and") +
            " does not search the orders of writes that the reads leave open";
    }
    return rules;
}

}  // namespace partita
