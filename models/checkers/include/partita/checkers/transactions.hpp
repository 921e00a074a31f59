#pragma once

#include <string_view>

#include <partita/checkers/check.hpp>

namespace partita {

/// Isolation levels, after Adya (1999) and, for snapshot isolation, Cerone and Gotsman (PODC 2016).
/// The forbidden anomalies are those of Elle. `+` adds to the previous row:
///
/// | level                 | forbids                                                           |
/// |-----------------------|-------------------------------------------------------------------|
/// | read_uncommitted      | G0, duplicate elements, elements never appended                   |
/// | read_committed        | + G1a, G1b, G1c, dirty update, incompatible orders                |
/// | snapshot_isolation    | + internal, future read, lost update, G-single, G-nonadjacent     |
/// | serializable          | + G2-item                                                         |
/// | strong_session_...    | the level's cycles with edges of process order: G0-process, ...   |
/// | strong_snapshot_...   | strong_session_..., and cycles with edges of real time            |
/// | strict_serializable   | strong_session_serializable, and G0-realtime, ..., G2-realtime    |
enum class isolation_level {
    read_uncommitted,
    read_committed,
    snapshot_isolation,
    serializable,
    strong_session_snapshot_isolation,
    strong_session_serializable,
    strong_snapshot_isolation,
    strict_serializable,
};
[[nodiscard]] std::string_view to_text(isolation_level);

/// One example of an anomaly that an isolation level forbids.
struct transaction_anomaly {
    std::string kind;                   ///< `G-single`, `lost update`, `G2-item-realtime`, ...
    std::string explanation;            ///< names the transactions and their dependencies
    std::vector<std::size_t> evidence;  ///< history indices, the illegal transaction first
    std::vector<std::pair<std::size_t, std::size_t>> edges{};  ///< see check_outcome
};
struct transaction_anomalies {
    std::vector<transaction_anomaly> found;  ///< at most one per kind, worst first
    bool complete = true;                    ///< false: a bound was hit
    bool no_memory = false;                  ///< it was the memory bound
    std::uint64_t steps = 0;
};

/// The anomalies of a history of list-append transactions that the level forbids, after Kingsbury
/// and Alvaro (Elle, VLDB 2020). An operation is `txn`, with a list of `["append", key, element]`
/// and `["r", key, null]` as its argument and the same list, each read filled with a list or null,
/// as its result. Each element of a key is appended once; one appended twice is an error.
///
/// There are no false positives. A transaction of unknown outcome counts as committed if one of its
/// appends was read, and is ignored otherwise. If reads leave the order of appends open, snapshot
/// isolation and the stronger levels search for a legal order, within the bounds.
[[nodiscard]] result<transaction_anomalies> find_anomalies(const client_history&, isolation_level,
                                                           const check_bounds& = {});

/// `violated` by the worst of the anomalies; the explanation names the kinds of the others.
[[nodiscard]] result<check_outcome> check_isolation(const client_history&, isolation_level,
                                                    const check_bounds& = {});

/// The same for transactions on registers (Elle's rw-register): `["w", key, value]` and
/// `["r", key, value]`. Registers begin as null. Each value of a key is written once.
[[nodiscard]] result<check_outcome> check_register_isolation(const client_history&, isolation_level,
                                                             const check_bounds& = {});

}  // namespace partita
