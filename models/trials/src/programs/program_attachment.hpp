#pragma once

#include <memory>

#include "trial_attachment.hpp"

namespace partita::detail {

/// Connects the threads, requests and output of programs to a trial; see system_kind::attach.
[[nodiscard]] std::unique_ptr<trial_attachment> attach_programs(const trial_parts&);

}  // namespace partita::detail
