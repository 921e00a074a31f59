#pragma once

#include <cli/command_line/command_line.hpp>
#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>
#include <partita/runtime/code_coverage.hpp>

/// The sub-commands, one per file (command_NAME.cpp). Each declares itself and, if selected, stores
/// its action in the session.
namespace partita::cli {

/// Declares the sub-commands of every application: those below, and those of stored_commands.hpp.
void add_usual_commands(declaration&, session&, const optional_parts&);

void add_list(declaration&, session&);
void add_faults(declaration&, session&);
void add_explore(declaration&, session&, detail::code_mapper);
void add_exhaust(declaration&, session&);
void add_logs(declaration&, session&);
void add_shrink(declaration&, session&);
void add_campaign(declaration&, session&);
void add_regress(declaration&, session&);
void add_bisect(declaration&, session&);
void add_trace(declaration&, session&);
void add_check(declaration&, session&);
void add_new(declaration&, session&);
void add_node(declaration&, session&);
void add_ask(declaration&, session&);
void add_members(declaration&, session&);
void add_switch(declaration&, session&);
void add_retire(declaration&, session&);
void add_cluster(declaration&, session&);
void add_completion(declaration&, session&);

}  // namespace partita::cli
