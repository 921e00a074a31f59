#pragma once

#include <cstdint>

#include <protocol/thread_records.hpp>

#include "../tasks/process.hpp"

// Decides during a trial which thread runs next. Some visits take a drawn time, so the threads run
// in the order of their sums. That time is spent as a stall, but only when it changes the order.
// Stalls are thus the only effect, and a schedule that names them repeats the trial.
namespace partita::guest {

void start_stall_draw(const protocol::draw_stalls&);
bool draws_stalls();
/// Whether the trial surveys this point, which has no instruction. Requires: draws_stalls().
bool draws_at_point(std::uint32_t point);
/// Call for each visit of a place that is counted. Returns whether the draw begins with this one.
bool begin_draw_at(std::uint32_t place, std::uint64_t ordinal);
/// Call for a visit of the current thread while it has a rival. Returns a stall's length, or 0.
long draw_stall(const thread&, const protocol::point_visit&);

}  // namespace partita::guest
