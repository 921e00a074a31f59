#pragma once

#include <optional>
#include <string>

#include <entrances/suites/runners/runner.hpp>

/// The examples in the documentation of Rust, which `cargo test` also runs. rustdoc builds a
/// program for each.
namespace partita::engine::suites {

/// The variables with which cargo passes these programs to with_kept_programs().
[[nodiscard]] word_list rustdoc_variables();

/// Nothing if the program is no such example.
[[nodiscard]] std::optional<listed_test> rust_example_of(const kept_program&);

}  // namespace partita::engine::suites
