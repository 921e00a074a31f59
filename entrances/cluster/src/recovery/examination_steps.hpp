#pragma once

#include <memory>

#include <partita/trials/application.hpp>

#include "cluster_file.hpp"

namespace partita::detail {

/// Adds the step `examine`, and `reads` if the file has a workload; see
/// docs/programs/cluster-files.md.
void add_examination_steps(application&, const std::shared_ptr<const cluster_file>&);

}  // namespace partita::detail
