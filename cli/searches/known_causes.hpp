#pragma once

#include <string>
#include <vector>

#include <partita/trials/causes.hpp>

namespace partita::cli {

/// Returns the causes of the application's counterexamples in a corpus, except those that are
/// marked as fixed. A missing file has none. Throws failure if it is unusable.
[[nodiscard]] std::vector<failure_cause> known_causes(const application&,
                                                      const std::string& corpus_file);

}  // namespace partita::cli
