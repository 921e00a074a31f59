#pragma once

/// The libraries below the command line, from the workers up to the searches.
namespace partita::engine {}

namespace partita::cli {

// The command line uses these names throughout, and released headers have some of them here.
using namespace engine;

}  // namespace partita::cli
