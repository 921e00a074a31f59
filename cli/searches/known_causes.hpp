#pragma once

#include <string>
#include <vector>

#include <cli/options/trial_options.hpp>
#include <partita/trials/causes.hpp>

namespace partita::cli {

/// Returns the causes of the counterexamples in a corpus that have the subject's parameters and are
/// not marked as fixed. A missing file has none. Throws failure if it is unusable.
[[nodiscard]] std::vector<failure_cause> known_causes(const subject&,
                                                      const std::string& corpus_file);

}  // namespace partita::cli
