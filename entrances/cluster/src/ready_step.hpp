#pragma once

#include <memory>

#include <partita/trials/application.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_file.hpp"

namespace partita::detail {

/// The step that waits until the `ready` lines of all members succeed. A node that has just
/// returned from a fault may not serve yet, so a fault of a second one would exceed `at most 1`.
[[nodiscard]] command_definition ready_command(std::shared_ptr<const cluster_file>);

}  // namespace partita::detail
