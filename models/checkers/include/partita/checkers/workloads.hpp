#pragma once

#include <partita/checkers/check.hpp>

/// The invariants of Jepsen's bank, long-fork and queue workloads.
namespace partita {

enum class overdrafts { forbidden, allowed };
/// Functions: `transfer`, and `read` of all balances as a map or a list. Every read has the total
/// of the first (`wrong total`), and no `missing balance` or `negative balance`.
[[nodiscard]] result<check_outcome> check_bank(const client_history&, overdrafts,
                                               const check_bounds& = {});

/// Transactions write each key once and read groups of keys. Violated by two reads of a group of
/// which each observes a write that the other misses (`long fork`).
[[nodiscard]] result<check_outcome> check_long_fork(const client_history&,
                                                    const check_bounds& = {});

struct queue_rules {
    bool allows_duplicates = false;
    /// True: every acknowledged element must be returned (Jepsen's total-queue). False: only those
    /// acknowledged before a drain began, and a dequeue of unknown outcome may have taken one.
    bool ends_empty = false;
};
/// A queue without order. Functions: `enqueue`, `dequeue`, and `drain`, which returns a list; by
/// key. Violated by an `unexpected element`, a `duplicate element` or a `lost element`.
/// Inconclusive (`never read`) if elements remain and there is no drain.
[[nodiscard]] result<check_outcome> check_unordered_queue(const client_history&, const queue_rules&,
                                                          const check_bounds& = {});

}  // namespace partita
