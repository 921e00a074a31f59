#pragma once

#include <partita/options/declaration.hpp>
#include <partita/report/session.hpp>

/// The sub-commands about stock applications and studies.
namespace partita::cli {

void add_zoo(declaration&, session&);
void add_tables(declaration&, session&);
void add_overlay(declaration&, session&);

}  // namespace partita::cli
