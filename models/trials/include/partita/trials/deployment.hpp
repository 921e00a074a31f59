#pragma once

#include <map>
#include <string>

#include <partita/runtime/queue_limits.hpp>
#include <partita/trials/application.hpp>

/// Applications on nodes with externally assigned names: pods, hosts, containers.
namespace partita {

/// settings_of() for real nodes, whose names in `nodes=kv-0.kv,kv-1.kv` may also be words that a
/// schedule cannot use.
/// If the application has a parameter `members` with the choice `overlay`, and neither `members`
/// nor `nodes` is set, that choice is used, so the nodes need no names. A parameter that is not
/// set has the value parameter::deployed, if it has one.
[[nodiscard]] result<settings> deployed_settings_of(
    const application&, const std::map<std::string, std::string>& parameters);

/// The parameter `queue-limits`.
[[nodiscard]] queue_limits limits_in(const settings&);

}  // namespace partita
