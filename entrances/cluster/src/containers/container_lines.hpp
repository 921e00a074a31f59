#pragma once

#include "cluster_lines.hpp"

/// The functions of the keywords for machines from images; see docs/programs/images.md.
namespace partita::detail {

class layout_builder;

[[nodiscard]] result<void> apply_image(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_build(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_entrypoint(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_container(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_mount(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_volume(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_tmpfs(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_file(layout_builder&, const cluster_line&);

}  // namespace partita::detail
