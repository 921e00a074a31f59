#pragma once

#include <partita/trials/application.hpp>

/// Canonical's Raft library in C, as Debian packages it.
namespace partita::libraft {

/// The application `libraft`: a replicated append-only list. Available only if Partita was built
/// with libraft-dev.
///
/// Commands: `NODE write VALUE`, `NODE transfer SERVER` (leadership) and `NODE assign SERVER ROLE`
/// (voter, standby or spare) try to reach the leader for up to 5 s; `NODE read` returns the locally
/// applied entries. Only rejected requests are retried, so each value is appended at most once.
///
/// Properties (docs/found.md describes known violations):
///
///     state-machines-agree       no two nodes apply different entries at one index
///     one-leader-a-term          a term has one leader at most
///     acknowledged-writes-stay   a leader has what was written in earlier terms
///     sends-have-addresses       the library sends nothing to a null address
///
/// The heartbeat interval is 500 ms instead of 100 ms; other timeouts are the library's defaults.
[[nodiscard]] application replicated_list();

}  // namespace partita::libraft
