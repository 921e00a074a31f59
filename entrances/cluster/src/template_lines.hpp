#pragma once

#include "cluster_lines.hpp"

/// The templates of a cluster: those of `template` lines, or else those that its images have.
namespace partita::detail {

class layout_builder;

[[nodiscard]] result<void> apply_template(layout_builder&, const cluster_line&);

/// Call after the machines of the file exist, and before any line stores their ids: a server that
/// only carries test commands becomes one without faults.
void find_templates_in_images(layout_builder&, bool has_workload);

/// Reads the directories. Call when the machines have their mounts.
[[nodiscard]] result<void> finish_templates(layout_builder&);

}  // namespace partita::detail
