#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include <partita/discovery/discovery.hpp>

#include "discovery_wait.hpp"

namespace partita::detail {

using found_nodes = tl::expected<std::vector<std::string>, std::string>;

/// discover() for these sources. Fails early if the signal, which may be null, is set. Requires: a
/// valid source.
[[nodiscard]] found_nodes discover_by_http(const kubernetes_discovery&, duration timeout,
                                           const stop_signal*);
[[nodiscard]] found_nodes discover_by_http(const marathon_discovery&, duration timeout,
                                           const stop_signal*);

/// Extract addresses from a Kubernetes PodList or a Marathon task list. The result is unsorted and
/// may be empty.
[[nodiscard]] found_nodes running_pods(std::string_view json, std::uint16_t port);
[[nodiscard]] found_nodes running_tasks(std::string_view json, std::size_t port_index);

}  // namespace partita::detail
