#pragma once

#include <compare>
#include <cstdint>
#include <set>
#include <string>

#include <partita/corpus/counterexample.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>

/// When two failures are one bug; see "Causes" in docs/common/explore.md.
namespace partita::engine {

/// When a fault does its harm.
enum class fault_window : std::uint8_t {
    unknown,
    assumed,  ///< at its own place, and no other has been tried
    narrow,   ///< only at its places
    wide,     ///< also long after them
};

struct needed_fault {
    std::string kind;    ///< or the name of an operator's command, such as `replace`
    std::string target;  ///< replicas have one name; empty: any node
    fault_window window = fault_window::unknown;
    std::set<std::string> places{};  ///< classes of site, such as `sync/log`; or functions
    std::set<std::string> spared{};  ///< the functions in which a stall does no harm

    auto operator<=>(const needed_fault&) const = default;
};

struct failure_needs {
    violation symptom;
    std::set<needed_fault> faults{};
    std::set<std::string> stalled{};  ///< the places of its own stalls

    [[nodiscard]] failure_needs without_windows() const;
    [[nodiscard]] bool has_narrow_window() const;
};

/// Whether a failure has the symptom of an earlier one, and needs each of that one's faults, or a
/// harsher form of it, within its window. Both should have been shrunk.
[[nodiscard]] bool is_same_bug(const failure_needs& failure, const failure_needs& earlier);

/// What the schedule shows without a trial.
[[nodiscard]] failure_needs needs_of(const application&, const failing_schedule&);
/// Also finds the windows, by moving each fault until the trial holds. That takes a few trials for
/// each of a few faults. May throw interrupted.
[[nodiscard]] failure_needs measured_needs(const application&, const schedule& failing,
                                           const trial_report&, runner&);

[[nodiscard]] std::set<std::string> stalled_functions(const schedule&);

/// The key of counterexample::inputs that holds the result of faults_text().
inline constexpr const char* needs_input = "needs";
/// One line for each fault: its kind, target, window and places.
[[nodiscard]] std::string faults_text(const failure_needs&);
void store_needs(const failure_needs&, counterexample&);
/// Needs no application. Without a readable input, the schedule decides.
[[nodiscard]] failure_needs needs_of(const counterexample&);

}  // namespace partita::engine
