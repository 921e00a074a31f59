#pragma once

#include <string>
#include <vector>

#include <partita/discovery/discovery.hpp>
#include <partita/text/result.hpp>

#include "discovery_wait.hpp"

namespace partita::detail {

using lookup_result = result<std::vector<std::string>>;

/// discover() for these sources. Fails early if the signal, which may be null, is set. Requires: a
/// valid source. The result is unsorted.
[[nodiscard]] lookup_result discover_by_http(const kubernetes_discovery&, duration timeout,
                                             const stop_signal*);
[[nodiscard]] lookup_result discover_by_http(const marathon_discovery&, duration timeout,
                                             const stop_signal*);

}  // namespace partita::detail
