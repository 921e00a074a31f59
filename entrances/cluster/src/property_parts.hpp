#pragma once

#include <string>
#include <vector>

#include "cluster_file.hpp"

namespace partita::detail {

/// For property::parts: what the file must keep for the property to fail as it did. Counterexamples
/// store these texts, so a change of their wording makes those stale.
[[nodiscard]] std::vector<std::string> parts_of_property(const cluster_layout&,
                                                         const std::string& property);

}  // namespace partita::detail
