#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/corpus/corpus.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/trials/shrinking.hpp>
#include <partita/workers/messages.hpp>

#include <cli/options/search_origin.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/session.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// `partita 0.5.0 (1a2b3c4d), g++ 12.2.0`.
[[nodiscard]] std::string build_in_words();

/// Returns the counterexample for a trial that does not hold, found now by this build.
[[nodiscard]] counterexample counterexample_of(const application&, schedule, const trial_report&,
                                               std::string strategy, std::string seed = {},
                                               const search_origin& = {});

/// Runs each trial in a worker of its own, and throws interrupted after a signal. The application
/// must outlive the result.
[[nodiscard]] traced_trial traced_in_worker(const application&, const isolation_options&);

/// Returns the counterexample as a corpus at this path stores it: the path of its application's
/// file is relative to the corpus.
[[nodiscard]] counterexample for_corpus(const application&, const counterexample&,
                                        const std::string& corpus_file);

/// If the schedule selects a model that is stricter than the default, runs it with the default and
/// returns a line on whether the failure needs that model.
[[nodiscard]] std::string format_model_need(const application&, const schedule&,
                                            const trial_report&, const isolation_options&);

/// Returns the shortest unique prefix of `id`, at least four digits.
[[nodiscard]] std::string short_id(const corpus&, const std::string& id);

/// `replay: partita replay 3f9c --trace`: the line every failure ends with.
[[nodiscard]] std::string replay_line(const session&, const std::string& id_or_file,
                                      const std::string& corpus_file);
/// `explain: partita why 3f9c`.
[[nodiscard]] std::string explain_line(const session&, const std::string& id,
                                       const std::string& corpus_file);
/// Like replay_line, for the subject's schedule, possibly with other deviations.
[[nodiscard]] std::string run_line(const session&, const subject&, const schedule&,
                                   const std::string& flag = "--trace");

/// Returns `partita run - --trace <<'.'` with an unsaved schedule as a here-document. `property` is
/// the only one that was checked, if any; a schedule does not record that.
[[nodiscard]] std::string run_document(const session&, const schedule&,
                                       const std::optional<std::string>& property,
                                       const std::string& flag = "--trace");

/// Whether the trial ended in a crash, hang or exception. It then leaves no complete trace, and is
/// not safe to run outside a worker.
[[nodiscard]] bool may_kill_worker(const trial_report&);

/// Runs the schedule again, only once if trials are slow, and compares the runs. Skips a trial
/// whose worker died, which leaves no complete trace.
[[nodiscard]] std::optional<nondeterminism> find_nondeterminism(const application&, const schedule&,
                                                                const trial_report&,
                                                                const isolation_options&);
/// Explains exit code 3: the schedule, and where its two runs diverge.
[[nodiscard]] std::string in_words(const nondeterminism&);
/// The same, followed by the command that repeats the comparison.
[[nodiscard]] std::string format_nondeterminism(const session&, const nondeterminism&,
                                                const std::optional<std::string>& property);
[[nodiscard]] std::string to_json(const nondeterminism&);

}  // namespace partita::cli
