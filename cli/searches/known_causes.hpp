#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <cli/options/trial_options.hpp>
#include <partita/trials/causes.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// The cause of a stored counterexample.
struct known_cause {
    failure_cause cause;
    /// Set if the counterexample has no identity, as those of earlier releases. Replays it, and
    /// returns the identity unless the replay may have shown another bug.
    std::function<std::optional<failure_identity>(const isolation_options&)> identify{};
};

/// Returns the causes of the counterexamples in a corpus that have the subject's parameters and are
/// not marked as fixed. A missing file has none. Throws failure if it is unusable. The
/// subject must outlive the result.
[[nodiscard]] std::vector<known_cause> known_causes(const subject&, const std::string& corpus_file);

}  // namespace partita::cli
