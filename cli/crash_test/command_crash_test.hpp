#pragma once

#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>

namespace partita::cli {

/// Also lets replays and campaigns of the session run crash tests.
void add_crash_test(declaration&, session&);

}  // namespace partita::cli
