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

/// The same for each path of the project that a trial finds missing, or lists. A new file there
/// could change the trial.
inline std::function<void(std::string_view path)> names_listener;

/// The same for each file of an image that a trial reads, with its path in the image. No result
/// stores these: the digest of the image stands for them.
inline std::function<void(std::string_view real_file, std::string_view path)> image_file_listener;

}  // namespace partita
