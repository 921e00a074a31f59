#pragma once

#include <span>

#include <partita/applications/planted_bug.hpp>
#include <partita/trials/application.hpp>

namespace partita::leases {

/// A lock with leases, and a store that it protects, as an application under test, `leased-lock`.
/// After Gray and Cheriton (Leases, SOSP 1989), with fencing tokens (Burrows, The Chubby lock
/// service, OSDI 2006, section 2.4: sequencers).
///
/// `NODE add` acquires the lock from n1, reads a number from the store on n2, waits, writes back
/// the number plus one, and returns the new value. Leases expire by n1's clock, so a crashed client
/// cannot block others indefinitely, but a slow one may write after expiry. Each lease therefore
/// has an increasing token, and the store rejects tokens older than the newest it has seen.
///
/// Property: counted (no two additions return the same number, which requires mutual exclusion or
/// fencing). It holds under message faults, partitions, pauses, crashes, restarts and clock faults.
/// A client fails if it is rejected or waits longer than 10 s.
///
/// `bug=NAME` enables one of the bugs listed by `partita zoo --list`.
[[nodiscard]] application leased_lock();

/// The planted bugs of leased_lock().
extern const std::span<const planted_bug> bugs;

}  // namespace partita::leases
