#pragma once

#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>
#include <partita/runtime/code_coverage.hpp>

/// The sub-commands, one per file (command_NAME.cpp). Each declares itself and, if selected, stores
/// its action in the session.
namespace partita::cli {

struct stored_schedule;

/// For --log-stderr: sets the parameter that adds the output of programs to the trace.
void log_programs(const session&, stored_schedule&);

void add_list(declaration&, session&);
void add_faults(declaration&, session&);
void add_explore(declaration&, session&, detail::code_mapper);
void add_exhaust(declaration&, session&);
void add_replay(declaration&, session&);
void add_why(declaration&, session&);
void add_logs(declaration&, session&);
void add_shrink(declaration&, session&);
void add_corpus(declaration&, session&);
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
void add_cluster(declaration&, session&);
void add_completion(declaration&, session&);

}  // namespace partita::cli
