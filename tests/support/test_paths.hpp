#pragma once

// The values are in a source of their own, so that checkouts share the objects of the tests.

namespace partita::test {

/// The root of the checkout; ends without a slash.
extern const char* const source_dir;
/// The program under test, of the same build.
extern const char* const program;
/// support/leaky_program.cpp
extern const char* const leaky_program;
/// support/versioned_program.cpp
extern const char* const versioned_program;

}  // namespace partita::test
