#pragma once

#include <string>
#include <vector>

#include <engine/replaying/schedule_source.hpp>

/// A counterexample has marks in place of secrets, and digests of their values.
namespace partita::engine {

/// Remembers them, and names those that cannot be masked, each once in a process.
void warn_of_unmasked(const secret_values&);

/// Masks all its texts, and adds the digests. It has another id if its schedule or identity change.
[[nodiscard]] counterexample without_secrets(const application&, const counterexample&);

/// The same for one that an earlier release has stored, with all values in the text of its file.
[[nodiscard]] counterexample without_former_secrets(const application&, counterexample);

/// Gives the sites and the failure the present values, so that they compare with those of a trial.
/// Adds a notice for each value that has changed.
void restore_secrets(const application&, stored_schedule&);

/// Whether the stored text is that of the file, with marks or with their values.
[[nodiscard]] bool is_same_description(const application_file&, const std::string& stored);

}  // namespace partita::engine
