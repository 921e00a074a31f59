#pragma once

#include <map>
#include <string>

#include <partita/trials/application.hpp>

/// Applications on nodes with externally assigned names: pods, hosts, containers.
namespace partita {

/// settings_of() for real nodes. `nodes` may also be a list of names, `kv-0.kv,kv-1.kv,kv-2.kv`:
/// nodes_of() then returns these in order instead of n1 to nN, and `number("nodes")` their count.
/// If the application has a parameter `members` with the choice `overlay`, and neither `members`
/// nor `nodes` is set, that choice is used, so the nodes need no names. A parameter that is not
/// set has the value parameter::deployed, if it has one.
[[nodiscard]] result<settings> deployed_settings_of(
    const application&, const std::map<std::string, std::string>& parameters);

}  // namespace partita
