#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/corpus/corpus.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/trials/shrinking.hpp>
#include <partita/workers/messages.hpp>

#include <cli/options/trial_options.hpp>
#include <cli/report/session.hpp>
#include <engine/replaying/counterexamples.hpp>
#include <engine/replaying/search_origin.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// If the schedule selects a model that is stricter than the default, runs it with the default and
/// returns a line on whether the failure needs that model.
[[nodiscard]] std::string format_model_need(const application&, const schedule&,
                                            const trial_report&, const isolation_options&);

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

/// The same, followed by the command that repeats the comparison.
[[nodiscard]] std::string format_nondeterminism(const session&, const nondeterminism&,
                                                const std::optional<std::string>& property);

}  // namespace partita::cli
