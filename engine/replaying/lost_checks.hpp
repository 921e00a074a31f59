#pragma once

#include <optional>
#include <string>

#include <engine/replaying/catalog.hpp>
#include <partita/corpus/counterexample.hpp>
#include <partita/trials/assertion_counts.hpp>
#include <partita/workers/isolation.hpp>

/// A replay that holds shows a fix only if it could have failed. These functions find the checks
/// that a counterexample has lost, and return the reason why it is stale. The rules are in
/// docs/common/replay.md.
namespace partita::engine {

/// Adds to the inputs what lost_property() compares with. Requires: store_origin() has run.
void store_property(const application&, counterexample&);
/// Adds what lost_assertion() needs, from the assertions of the search and of the failing trial.
/// Requires: add_program_inputs() has run, if it applies.
void store_assertion(const application&, const assertion_counts&, counterexample&);
/// The same for an `assert` of the program's language, which the failure quotes.
void store_assertion_text(const application&, const program_failure&, counterexample&);

/// Whether the property was checked by default when the counterexample was stored, and is not now.
/// False if an earlier release has stored it, because its user may have selected the property.
[[nodiscard]] bool is_switched_off(const application&, const counterexample&, const schedule&);

/// Finds a stored property that is missing or switched off, or has lost one of its parts. Runs no
/// trial.
[[nodiscard]] std::optional<std::string> lost_property(const catalog&, const application&,
                                                       const counterexample&, const schedule&);

/// Finds a stored assertion that could not have failed in trials with these assertions. May run the
/// schedule once.
[[nodiscard]] std::optional<std::string> lost_assertion(const application&, const counterexample&,
                                                        const schedule&, const assertion_counts&,
                                                        const isolation_options&);

}  // namespace partita::engine
