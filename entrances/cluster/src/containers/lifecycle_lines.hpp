#pragma once

#include "cluster_lines.hpp"

/// The functions of the keywords that a container's runtime would apply, and that any machine can
/// have: the order of starts, restarts, health checks and names.
namespace partita::detail {

class layout_builder;

[[nodiscard]] result<void> apply_after(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_restart(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_health(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_post_start(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_alias(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_address(layout_builder&, const cluster_line&);

/// Call after all lines, when the machines have their probes.
[[nodiscard]] result<void> finish_lifecycles(layout_builder&);

}  // namespace partita::detail
