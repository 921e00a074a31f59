#pragma once

#include <memory>

#include <partita/trials/application.hpp>

#include "cluster_file.hpp"

namespace partita::detail {

/// The step `operations N|all`, which waits for the clients of a cluster.
[[nodiscard]] command_definition operations_command(std::shared_ptr<const cluster_file>);

}  // namespace partita::detail
