#pragma once

#include <partita/runtime/describe.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/trials/history.hpp>

/// The encoding of commands and their responses, for worker processes and for real nodes.
namespace partita {

PARTITA_MESSAGE(command, node, name, arguments, background)
PARTITA_MESSAGE(response, kind, value)

}  // namespace partita
