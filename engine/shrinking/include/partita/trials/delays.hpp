#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/shrinking.hpp>

/// The *delay* of a trial is the sum of its stalls. Any test with a timeout fails under a long
/// enough delay, so the least delay that a failure needs tells a race from a missed deadline.
namespace partita {

/// The default of `--delay-max`, for a program without time slices. Many tests have a timeout of
/// 10 ms, and almost all races need much less.
inline constexpr duration delay_max_usual = std::chrono::milliseconds(5);

/// A race of two threads that take turns needs one slice to go from one to the other, and one to
/// come back. The default of `--delay-max` grows by this many.
inline constexpr int slices_per_race = 2;

/// By default, a test that relies on a sleep of up to this length is a finding. A protocol whose
/// timeout expires while its test sleeps looks the same, and tests set such timeouts to 50 ms.
inline constexpr duration sleep_max_usual = std::chrono::milliseconds(30);

/// Delays are measured in this unit. Computing takes no time, so it suffices for most races.
inline constexpr duration delay_unit = std::chrono::microseconds(1);

/// No trial of a random search has more, unless its plan names the lengths of stalls.
inline constexpr duration drawn_delay_max = std::chrono::seconds(20);

/// A failure that needs a longer delay is only listed.
struct delay_threshold {
    duration length = delay_max_usual;
    bool is_automatic = true;  ///< it grows with time slices, and sleeps and disks are exempt
};

/// Reads delay_max_parameter. With a threshold, searches also raise the delay step by step. There
/// is none by default in a cluster, whose timeouts are under test. Requires: the value is valid.
[[nodiscard]] std::optional<delay_threshold> delay_threshold_of(const application&,
                                                                const application_reference&);

/// Whether the application has a threshold by default.
[[nodiscard]] bool is_judged_by_delay(const application&);

/// The most that such a search draws within this many trials.
[[nodiscard]] duration delay_reached_in(std::uint64_t trials);

/// The sum of all stalls, whether or not a trial meets them.
[[nodiscard]] duration delay_of(const schedule&);

/// Shortens all stalls by one factor, if their sum exceeds `total`. Each keeps a delay_unit.
[[nodiscard]] schedule with_delay_within(schedule, duration total);

/// Removes the stalls that the trial with this report has not met.
[[nodiscard]] schedule without_unmet_stalls(schedule, const trial_report&);

/// Whether no timeout can excuse the failure: a bad access to memory, a program_defect, or a
/// deadlock.
[[nodiscard]] bool fails_at_any_delay(const violation&);

/// Removes and shortens stalls while the schedule fails in the same way. The lengths have two
/// significant digits. It runs a bounded number of trials, and moves no stall, so another schedule
/// may need less. `report` is that of `failing`. If the runner is interrupted, returns the least so
/// far, which is not marked minimal.
[[nodiscard]] shrink_outcome with_least_delay(const schedule& failing, const trial_report& report,
                                              runner&);

/// The length of the sleep that a program has in place of a wait, if the stalls of a result of
/// with_least_delay() outlast one. Nothing for a race or a missed timeout. Runs up to 20 trials.
[[nodiscard]] std::optional<duration> sleep_relied_on(const schedule& failing, const traced_trial&,
                                                      runner&);

/// The interval at which other threads wake in vain while one of the stalls lasts, as the threads
/// of CPython do before they demand its lock. 0 if there is none. Runs a few trials.
[[nodiscard]] duration time_slice_in(const application&, const schedule&, const traced_trial&);

/// Whether a failure needs its delay only to wait for a thread that sleeps, or for the disk: it
/// holds if the stall is elsewhere. Runs a few dozen trials.
[[nodiscard]] bool is_long_race(const application&, const schedule& failing, const traced_trial&,
                                runner&);

/// Two operations whose order a stall changes, each as a stall just before it.
struct changed_order {
    /// The stall, moved as late in its thread as the failure allows.
    deviation late;
    /// The last operation of another thread that must come before `late`. This longer stall
    /// restores the order, and thus prevents the failure.
    deviation overtaking;
    schedule restored;  ///< has both stalls
};

/// Finds these by experiment, for the first few stalls. Leaves out a stall that no single operation
/// has to overtake, such as one that only outlasts a timeout.
[[nodiscard]] std::vector<changed_order> changed_orders(const application&, const schedule& failing,
                                                        runner&);

}  // namespace partita
