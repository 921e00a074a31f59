#pragma once

#include "stock_models.hpp"
#include "transactions/transaction_view.hpp"

namespace partita::detail {

/// Knossos' multi-register: transactions of reads and writes, with values that may repeat.
class multi_register_model {
   public:
    using state = std::vector<std::uint32_t>;  // values by key, without zeros at the end
    struct access {
        bool reads = false;
        std::uint32_t key = 0;
        std::uint32_t value = 0;
    };
    using operation = std::vector<access>;

    explicit multi_register_model(const client_history&) { values_(history_value{}); }

    static std::string error_of(const client_operation& transaction) {
        const history_values* const micros = micro_operations_of(transaction);
        const bool is_valid =
            micros != nullptr && std::ranges::all_of(*micros, [](const auto& it) {
                const auto micro = parse_micro_operation(it);
                return micro && micro->function != micro_operation::functions::append;
            });
        return is_valid ? ""
                        : wrong_argument(transaction,
                                         R"(["r", key, value] and ["w", key, value] in a list)");
    }
    operation prepare(const client_operation& transaction) {
        operation accesses;
        const history_values* const micros = micro_operations_of(transaction);
        for (std::size_t index = 0; micros != nullptr && index < micros->size(); ++index) {
            const auto micro = parse_micro_operation((*micros)[index]);
            if (micro && (!micro->reads() || transaction.outcome == response_kind::ok))
                accesses.push_back({micro->reads(), keys_(*micro->key), values_(*micro->value)});
        }
        return accesses;
    }
    static history_value partition(const client_operation& each) { return each.key; }

    [[nodiscard]] state initial() const { return {}; }
    [[nodiscard]] std::optional<state> step(state values, const operation& accesses) const {
        values.resize(keys_.size());
        for (const access& each : accesses) {
            if (each.reads && values[each.key] != each.value) return std::nullopt;
            values[each.key] = each.value;
        }
        while (!values.empty() && values.back() == 0) values.pop_back();
        return values;
    }
    [[nodiscard]] bool read_only(const operation& accesses) const {
        return std::ranges::all_of(accesses, &access::reads);
    }

   private:
    value_numbers keys_;
    value_numbers values_;
};

}  // namespace partita::detail
