#pragma once

#include <functional>
#include <string>

#include <partita/text/failure.hpp>
#include <partita/workers/cli_names.hpp>

/// How the engine reports problems. It prints nothing itself.
namespace partita::engine {

/// The top level prints a failure as one line, as bad input.
using partita::detail::failure;
using partita::detail::value_or_throw;

/// Receives each problem that does not end the work, as one line. May be empty.
inline std::function<void(const std::string&)> warning_listener;

inline void warn(const std::string& text) {
    if (warning_listener) warning_listener(text);
}

}  // namespace partita::engine
