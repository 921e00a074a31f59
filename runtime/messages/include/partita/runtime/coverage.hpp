#pragma once

#include <string>

#include <partita/runtime/message.hpp>

namespace partita {

/// A note that marks a point in the code that some trial should reach:
///
///     self.note(reached{"hint handed over"});
///
/// Declare the mark with application_builder::reachable. A search reports how many trials reached
/// it.
struct reached {
    std::string mark;
};
PARTITA_MESSAGE(reached, mark)

}  // namespace partita
