#pragma once

#include <protocol/crash_point_records.hpp>

#include "../base/abi.hpp"

// Decides when the machine stops for a crash test; see protocol/crash_point_records.hpp. None of
// this has an effect before watch_changes().
namespace partita::guest {

void watch_changes(unsigned job);
/// Call when a job starts, with the identity of its standard output.
void mark_job_start(unsigned job, ino_t output);

/// Call after such a change by the current thread.
void mark_change(protocol::point_reason);
/// Call before an operation of the disk.
void mark_disk_operation();
/// Call when a shared mapping that outlives its process begins to allow stores.
void mark_shared_stores();
/// Call when an asynchronous operation gets a delay that depends on the seed.
void mark_delay();

/// Whether a power loss could now leave states that no crash point has had: the current thread is
/// in the watched job, and an operation of the disk has followed the last crash point.
[[nodiscard]] bool has_unvisited_states();
[[nodiscard]] bool is_watched_output(ino_t identity);

/// If so, no thread may continue before switch_thread() has run.
[[nodiscard]] bool is_crash_point_due();
/// Sends the crash point that is due. `idle` must follow.
void send_crash_point();

}  // namespace partita::guest
