#pragma once

#include <optional>
#include <string>

#include <engine/replaying/search_origin.hpp>
#include <partita/corpus/corpus.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/trials/shrinking.hpp>
#include <partita/workers/isolation.hpp>
#include <partita/workers/messages.hpp>

/// From a failing trial to an entry of a corpus.
namespace partita::engine {

/// `partita 0.5.0 (1a2b3c4d), g++ 12.2.0`.
[[nodiscard]] std::string build_in_words();

/// Returns the counterexample for a trial that does not hold, found now by this build.
[[nodiscard]] counterexample counterexample_of(const application&, schedule, const trial_report&,
                                               std::string strategy, std::string seed = {},
                                               const search_origin& = {});

/// Calls process_runner::run_traced(), and throws interrupted after a signal. The runner must
/// outlive the result.
[[nodiscard]] traced_trial traced_in(process_runner&);
/// The same with a runner of its own. The application must outlive the result.
[[nodiscard]] traced_trial traced_in_worker(const application&, const isolation_options&);

/// Returns the counterexample as a corpus at this path stores it: the path of its application's
/// file is relative to the corpus.
[[nodiscard]] counterexample for_corpus(const application&, const counterexample&,
                                        const std::string& corpus_file);

/// Returns the shortest unique prefix of `id`, at least four digits.
[[nodiscard]] std::string short_id(const corpus&, const std::string& id);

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

[[nodiscard]] std::string to_json(const nondeterminism&);

/// A program may compute for longer than the watchdog allows, and how long that takes depends on
/// the computer. So such a trial becomes inconclusive. The handler of an actor takes microseconds,
/// so its hang remains a failure.
void excuse_real_time(const application&, const schedule&, trial_report&);

}  // namespace partita::engine
