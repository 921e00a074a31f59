#pragma once

#include "cluster_lines.hpp"

/// The lines of a cluster file that say how it is operated; see docs/programs/operations.md.
namespace partita::detail {

class layout_builder;

[[nodiscard]] result<void> apply_admin(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_upgrade(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_downgrade(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_join(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_leave(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_replace(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_replacement(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_cold_start(layout_builder&, const cluster_line&);
/// For `pre-join`, `post-join`, `pre-leave` and `post-leave`.
[[nodiscard]] result<void> apply_membership_hook(layout_builder&, const cluster_line&);

/// Call when all machines have their ids, mounts and `after` lines.
[[nodiscard]] result<void> finish_operations(layout_builder&);

}  // namespace partita::detail
