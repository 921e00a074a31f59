#pragma once

#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>

/// The sub-commands that only the `partita` program has, one per file.
namespace partita::cli {

void add_debug(declaration&, session&);
void add_doctor(declaration&, session&);
void add_maelstrom(declaration&, session&);

}  // namespace partita::cli
