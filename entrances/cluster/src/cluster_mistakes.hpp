#pragma once

#include <string>
#include <vector>

#include "cluster_layout.hpp"
#include "cluster_lines.hpp"

namespace partita::detail {

/// Refuses the first line that can be read, but hardly as its author meant it: `a && b` would never
/// run `b`, and `forbid: "ERROR"` would never match. The error gives the right spelling. Only the
/// text of the file counts; the value of a parameter is data.
[[nodiscard]] result<void> refuse_mistakes(const std::vector<cluster_line>&,
                                           const cluster_defaults&, const std::string& path);

}  // namespace partita::detail
