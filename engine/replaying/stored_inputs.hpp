#pragma once

#include <string>
#include <vector>

#include <partita/corpus/counterexample.hpp>
#include <partita/workers/isolation.hpp>

/// What a trial of programs takes from the machine that runs it. A counterexample stores that, so
/// that it replays elsewhere, or else names the difference.
namespace partita::engine {

/// The key of counterexample::inputs that holds the result of landmarks_of().
inline constexpr const char* landmarks_input = "landmarks";

/// Returns that entry of counterexample::inputs, or an empty text.
[[nodiscard]] std::string stored_input(const counterexample&, const char* name);

/// Runs the trial again, and adds the digests of its files, its surroundings and its landmarks.
/// After an interruption it adds only the surroundings.
void add_program_inputs(const application&, counterexample&);

/// Whether the text appears in the application's file, or in a file that the stored trial has read.
/// The files of the operating system do not count.
[[nodiscard]] bool stored_files_contain(const application&, const counterexample&,
                                        const std::string& text);
/// The same for the files that a trial of the schedule reads now.
[[nodiscard]] bool trial_files_contain(const application&, const schedule&, const std::string& text,
                                       const isolation_options&);

/// Gives the schedule the stored search path, unless this machine lacks one of its directories.
void restore_surroundings(const application&, const counterexample&, schedule&);

/// The parameter of programs whose value may be `today`.
inline constexpr const char* date_input = "start-date";
/// Replaces `today` with its date, also where it is the default. Workers, twins and stored
/// counterexamples then get the date from the schedule, and not from their own clocks.
void fix_date(const application&, schedule&);

/// Whether the counterexample lists the files that its trial has read, and none has changed.
[[nodiscard]] bool has_same_files(const application&, const counterexample&);

/// The files of `partita test` that the stored trial has read, such as its build.
[[nodiscard]] std::vector<std::string> suite_files_of(const counterexample&);

/// The features that only the first of two processors has. Each is described as programs store it.
[[nodiscard]] std::vector<std::string> features_only_in(const std::string& one,
                                                        const std::string& other);

/// Libraries select their code by the processor. So if the project is unchanged, and that has lost
/// features, a replay that holds shows no fix. Returns the reason then.
[[nodiscard]] std::optional<std::string> lost_features(const application&, const counterexample&,
                                                       const schedule&);

/// An absolute path, or the file of another checkout, can make a replay run another copy of the
/// project than that in the working directory. Returns the reason then.
[[nodiscard]] std::optional<std::string> foreign_file(const application&, const counterexample&,
                                                      const schedule&, const isolation_options&);

/// Names the first file and the features of the processor that are not as they were stored.
[[nodiscard]] std::vector<std::string> changed_inputs(const application&, const counterexample&,
                                                      const schedule&);

}  // namespace partita::engine
