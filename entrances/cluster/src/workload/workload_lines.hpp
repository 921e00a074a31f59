#pragma once

#include <partita/text/result.hpp>

#include "cluster_lines.hpp"

/// The lines `adapter`, `workload` and `op` of a cluster file, which take effect in this order.
namespace partita::detail {

class layout_builder;

// See cluster_keyword::apply.
[[nodiscard]] result<void> apply_adapter(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_workload(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_op(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_durable(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_converges(layout_builder&, const cluster_line&);
[[nodiscard]] result<void> apply_available(layout_builder&, const cluster_line&);

/// Call after all lines. Refuses a workload that lacks something, and adds its check. The error
/// names the line.
[[nodiscard]] result<void> finish_workload(layout_builder&);

}  // namespace partita::detail
