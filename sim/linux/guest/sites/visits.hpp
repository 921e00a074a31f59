#pragma once

#include <protocol/thread_records.hpp>

#include "../tasks/process.hpp"

// Counts the visits of the points that the simulator watches, and stalls threads there. A stall is
// the only effect that a program can notice; see protocol/thread_records.hpp.
namespace partita::guest {

/// What the simulator has asked for.
struct watch_settings {
    bool is_active = false;  ///< visits count
    protocol::watch_threads mode;
    bool has_loops = false;
    unsigned job = 0;  ///< the node's program
    /// Whether the program has had a second thread or process. Until then, a stall at an
    /// instruction would equal one at the next call, so instructions do not count.
    bool has_threads = false;
    unsigned last_thread = 0;
    /// Changes when an address space may need more breakpoints.
    std::uint64_t version = 1;
};
watch_settings& watching();
/// Whether the thread is blocked until a child process changes.
bool awaits_child(const thread&);

/// Call during the boot.
void start_sites();
/// Call for a new thread of any job. `begins_program`: it is the first of the node's program.
void number_thread(thread&, bool begins_program = false);

/// Whether a chosen visit of the place, which may be 0, is still to come.
bool has_choices(std::uint32_t place);
/// Whether one of those visits may be made by this thread.
bool may_stall_at(const thread&, std::uint32_t place);
/// Whether a survey may report another visit of an instruction.
bool has_survey_visits();

/// Counts and reports a visit of the current thread. `report` has its code and point. Returns the
/// length of a stall, or 0.
long visit(thread&, protocol::point_visit report, std::uint32_t place, bool is_surveyed);
/// Holds the current thread, and tells the simulator where it is.
void stall(thread&, long time);
/// Visits a point without an instruction, and stalls there if that was chosen.
void visit_point(thread&, std::uint32_t point);

}  // namespace partita::guest
