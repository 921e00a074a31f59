#pragma once

#include <string>
#include <vector>

#include <partita/discovery/discovery.hpp>
#include <partita/text/result.hpp>

#include "discovery_wait.hpp"

namespace partita::detail {

/// discover() for DNS. Fails early if the signal, which may be null, is set. Requires: a valid
/// source and a timeout of at least 1 ms.
[[nodiscard]] result<std::vector<std::string>> discover_by_dns(const dns_discovery&,
                                                               duration timeout,
                                                               const stop_signal*);

}  // namespace partita::detail
