#pragma once

#include <memory>

#include <cli/command_line/run_wrapper.hpp>
#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>

/// The sub-commands that only the `partita` program has, one per file.
namespace partita::cli {

void add_debug(declaration&, session&);
void add_doctor(declaration&, session&);
void add_images(declaration&, session&);
void add_maelstrom(declaration&, session&);
void add_test(declaration&, session&);

/// Adds the options for programs to `run`.
[[nodiscard]] std::shared_ptr<run_wrapper> make_program_wrapper(declaration&);

}  // namespace partita::cli
