#pragma once

#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>

namespace partita::cli {

void add_crash_test(declaration&, session&);

}  // namespace partita::cli
