#pragma once

#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>
#include <engine/replaying/schedule_source.hpp>

/// The sub-commands that store, replay and explain counterexamples, one per file.
namespace partita::cli {

/// For --log-stderr: sets the parameter that adds the output of programs to the trace.
void log_programs(const session&, stored_schedule&);

void add_corpus(declaration&, session&);
void add_replay(declaration&, session&);
void add_why(declaration&, session&);

}  // namespace partita::cli
