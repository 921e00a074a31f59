#pragma once

#include <string_view>

#include <partita/checkers/check.hpp>

namespace partita {

/// The session guarantees of Terry et al. (Session Guarantees for Weakly Consistent Replicated
/// Data, PDIS 1994); a session is a process.
///
/// A history does not record the order of writes or which writes were visible to a read. A
/// guarantee holds if and only if there is an order of all writes, and a set of visible writes for
/// each read, such that the read returns the last visible write to its key (or the initial value if
/// there is none), and
/// - read_your_writes: a read sees the earlier writes of its process;
/// - monotonic_reads: a read sees all writes that earlier reads of its process saw;
/// - monotonic_writes: the writes of a process are ordered, and a read that sees one of them sees
///   the earlier ones;
/// - writes_follow_reads: a write follows all writes that earlier reads of its process saw, and a
///   read that sees it sees them too.
/// The last two are observable only with monotonic reads, so their checks include that guarantee
/// and report the kind `monotonic-reads` if it is violated by itself. All four together are causal
/// convergence.
enum class session_guarantee {
    read_your_writes,
    monotonic_reads,
    monotonic_writes,
    writes_follow_reads,
    all,
};
[[nodiscard]] std::string_view to_text(session_guarantee);

/// Checks a history of `read`/`get` and `write`/`put` by key. Each value of a key may be written
/// only once. Writes of unknown outcome are treated as in check_causal.
[[nodiscard]] result<check_outcome> check_sessions(const client_history&, session_guarantee,
                                                   const check_bounds& = {});

}  // namespace partita
