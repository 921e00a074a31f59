#pragma once

#include <span>

#include <partita/applications/planted_bug.hpp>
#include <partita/trials/application.hpp>

namespace partita::advertisement {

/// The application `advertisement`: the advertisement counter of the SyncFree project (Meiklejohn
/// and Van Roy, Lasp, PPDP 2015, section 6). An advertisement has a budget of `threshold`
/// impressions. Each client shows it periodically, increments a grow-only counter, gossips the
/// counter to its neighbours, and stops when it reaches the threshold. The overlay chooses the
/// neighbours; a full mesh is not required.
///
/// A client shows the advertisement again only after its neighbours have acknowledged the previous
/// impression. This bounds the excess caused by stale counters.
///
/// Properties: agree (all final counts are equal), counted (no impression is lost or counted
/// twice), enough (the budget is exceeded by at most one impression per client incarnation; each
/// disconnected group may reach the threshold on its own). After several restarts, the first two
/// need `incarnations=on`, which is the default of real nodes.
///
/// `bug=NAME` enables one of the bugs listed by `partita zoo --list`.
[[nodiscard]] application counter();

/// The planted bugs of counter().
extern const std::span<const planted_bug> bugs;

}  // namespace partita::advertisement
