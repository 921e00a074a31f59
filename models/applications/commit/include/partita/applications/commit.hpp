#pragma once

#include <partita/trials/application.hpp>

/// The atomic commitment protocols of Partisan (protocols/*.erl). The node that receives the
/// command coordinates and participates; its messages to itself bypass the network. Command: `NODE
/// broadcast VALUE`. Property: reliable_broadcast.
///
/// Partisan's defects are preserved: the caller receives ok before the commits are sent, a vote
/// that arrives after the abort still counts, and the resulting commit is delivered on nodes that
/// have aborted. Delays alone therefore break all three protocols. With `late-commit=ignored`, a
/// node that has aborted ignores the commit.
namespace partita::commit {

/// Two-phase commit (Lampson and Sturgis, 1976). Participants have no timer: one that misses the
/// decision waits indefinitely.
[[nodiscard]] application lampson_2pc();

/// Two-phase commit with cooperative termination (Bernstein, Hadzilacos and Goodman, 1987, 7.4): a
/// participant in doubt after 2,000 ms asks all others, once.
[[nodiscard]] application bernstein_ctp();

/// Three-phase commit (Skeen, SIGMOD 1981) with timeouts in place of an election. Option
/// `variant=master` (aborts on any timeout before the commit) or `variant=february-2019` (a
/// coordinator that waits for precommit_ack blocks).
[[nodiscard]] application skeen_3pc();

}  // namespace partita::commit
