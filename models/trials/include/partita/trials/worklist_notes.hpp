#pragma once

#include <string>
#include <vector>

#include <partita/schedules/worklist.hpp>

namespace partita {

/// Input for the worklist search: manual annotations of the protocol, and the message types that
/// the search never selects for omission.
struct worklist_notes {
    worklist_protocol protocol;
    std::vector<std::string> background{};
};

}  // namespace partita
