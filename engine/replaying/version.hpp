#pragma once

namespace partita::engine {

/// `0.5.0 (1a2b3c4d)`. The build generates its definition; see cmake/PartitaVersion.cmake.
extern const char* const version_and_commit;

}  // namespace partita::engine
