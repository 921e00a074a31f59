#pragma once

#include <partita/text/result.hpp>

namespace partita::detail {

class layout_builder;

/// Gives each container its mounts. Decides what each volume has at first, which machines share it,
/// and on whose disk it is. Adds a remark for each that no fault can reach.
[[nodiscard]] result<void> plan_volumes(layout_builder&);

}  // namespace partita::detail
