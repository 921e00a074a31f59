#pragma once

#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>

/// The sub-commands about stock applications and studies.
namespace partita::cli {

void add_zoo(declaration&, session&);
void add_tables(declaration&, session&);
void add_overlay(declaration&, session&);

}  // namespace partita::cli
