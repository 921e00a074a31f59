#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <partita/checkers/transactions.hpp>

#include "graph.hpp"
#include "report.hpp"
#include "value_numbers.hpp"

namespace partita::detail {

// The kinds of dependencies between transactions. The reason of the first three is an append.
constexpr edge_kinds write_write = 1;  // the append came after one of the earlier transaction
constexpr edge_kinds write_read = 2;   // the later transaction observed the append
constexpr edge_kinds read_write = 4;   // the earlier transaction did not observe the append
constexpr edge_kinds process_order = 8;
constexpr edge_kinds time_order = 16;

/// The parts of `["append", "x", 1]`, `["w", "x", 1]`, `["r", "x", 1]` or `["r", "x"]`.
struct micro_operation {
    enum class functions : std::uint8_t { read, write, append };
    functions function = functions::read;
    const history_value* key = nullptr;
    const history_value* value = nullptr;

    [[nodiscard]] bool reads() const { return function == functions::read; }
};
[[nodiscard]] std::optional<micro_operation> parse_micro_operation(const history_value&);
/// The result of a transaction if it has one, otherwise its argument. Null if that is not a list.
[[nodiscard]] const history_values* micro_operations_of(const client_operation&);

enum class stored_type : std::uint8_t { lists, registers };

/// One `["append", key, element]` or `["w", key, value]`.
struct transaction_append {
    std::uint32_t transaction = 0;
    std::uint32_t key = 0;
    std::uint32_t micro = 0;  ///< its number in the transaction
    const history_value* value = nullptr;
    bool last = false;              ///< of the transaction to its key
    std::uint32_t position = none;  ///< in the order of its key; none: unknown or never read
};

/// One `["r", key, list]` of a successful transaction.
struct transaction_read {
    std::uint32_t transaction = 0;
    std::uint32_t key = 0;
    std::uint32_t micro = 0;
    const history_values* list = nullptr;  ///< an empty one for null
    bool compatible = true;                ///< a prefix of the order of its key
    const history_value* value = nullptr;
};

/// A value of a key as other transactions see it.
struct key_version {
    std::uint32_t append = none;         ///< the last of a committed transaction
    std::vector<std::uint32_t> readers;  ///< transactions
};

/// A history of transactions: numbered keys, appends and reads, and the facts that need no cycle
/// search. A transaction's number is its index in the history.
struct transaction_view {
    const client_history* history = nullptr;
    stored_type type = stored_type::lists;
    value_numbers keys;
    std::vector<transaction_append> appends;     ///< grouped by transaction, in order
    std::vector<transaction_read> reads;         ///< likewise
    std::vector<std::uint32_t> first_append{0};  ///< by transaction, plus an end marker
    std::vector<std::uint32_t> first_read{0};    ///< likewise
    keyed_values<std::uint32_t> append_of;

    /// By transaction: it succeeded, or one of its appends was read.
    std::vector<bool> committed;

    /// By key: the known order of appends, from the longest list that a read returned.
    std::vector<std::vector<std::uint32_t>> orders;
    /// By key: that list is malformed, or another read is incompatible with it.
    std::vector<bool> unusable;

    /// By key: the last version whose position is known (for a register the initial one), without
    /// its append; then the later versions, whose order is open.
    std::vector<std::vector<key_version>> versions;
    /// Of registers: the dependencies that follow from reads.
    graph_edges read_edges;

    /// Anomalies shown by one read, or two of the same version: unknown or duplicate elements,
    /// incompatible orders, internal, future read, G1a, G1b, dirty update, lost update. At most one
    /// per kind.
    std::vector<transaction_anomaly> anomalies;

    [[nodiscard]] response_kind outcome(std::uint32_t transaction) const {
        return (*history)[transaction].outcome;
    }
    [[nodiscard]] std::uint32_t writer(std::uint32_t append) const {
        return appends[append].transaction;
    }
    [[nodiscard]] std::span<const transaction_append> appends_of(std::uint32_t transaction) const {
        return {appends.data() + first_append[transaction],
                appends.data() + first_append[transaction + 1]};
    }
    [[nodiscard]] std::span<const transaction_read> reads_of(std::uint32_t transaction) const {
        return {reads.data() + first_read[transaction], reads.data() + first_read[transaction + 1]};
    }
    /// Keeps the first anomaly of each kind.
    template <typename Explain>
    void report(const char* kind, const std::vector<std::size_t>& evidence, Explain explain) {
        if (std::ranges::any_of(anomalies, [&](const auto& it) { return it.kind == kind; })) return;
        quoter quote(*history);
        anomalies.push_back({kind, explain(quote), evidence});
    }
    /// `1 to "x"`
    [[nodiscard]] std::string text_of(const transaction_append& append) const {
        return to_text(*append.value) + " to " + to_text(keys[append.key]);
    }
};

[[nodiscard]] result<transaction_view> view_transactions(const client_history&, stored_type,
                                                         step_meter&);
/// The part of view_transactions that is specific to registers.
void check_register_reads(transaction_view&, step_meter&);

/// Like check_isolation and check_register_isolation, but reports only what Elle reports: it
/// accepts a register's value that was never written, and does not search the orders of writes.
[[nodiscard]] result<check_outcome> check_as_elle(const client_history&, stored_type,
                                                  std::string_view level, const check_bounds&);

/// The dependencies of these kinds between committed transactions that hold in every version order.
[[nodiscard]] graph_edges find_dependencies(const transaction_view&, edge_kinds, step_meter&);

}  // namespace partita::detail
