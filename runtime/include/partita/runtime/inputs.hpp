#pragma once

#include <functional>
#include <string_view>

namespace partita {

/// If set, it receives the absolute path of each file of this machine on which a trial depends, so
/// that stored results can be compared with these files later. No trial reads it.
inline std::function<void(std::string_view path)> input_listener;

inline void report_input(std::string_view path) {
    if (input_listener) input_listener(path);
}

}  // namespace partita
