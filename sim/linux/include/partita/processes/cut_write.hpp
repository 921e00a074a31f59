#pragma once

#include <cstdint>

#include <partita/processes/process_actor.hpp>

namespace partita {

/// A note: SIGKILL has cut a write to a file short.
struct cut_write {
    std::uint64_t written_bytes = 0;
    std::uint64_t bytes = 0;  ///< of its site
};
PARTITA_MESSAGE(cut_write, written_bytes, bytes)

}  // namespace partita
