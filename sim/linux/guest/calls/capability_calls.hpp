#pragma once

#include <array>

namespace partita::guest {

/// Answers the options of prctl for the bounding set, the ambient set and the secure bits.
/// `arguments` are those after the option.
long control_capabilities(int option, const std::array<unsigned long, 4>& arguments);

}  // namespace partita::guest
