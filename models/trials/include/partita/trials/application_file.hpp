#pragma once

#include <string>

#include <partita/text/secrets.hpp>

namespace partita {

/// A file that describes an application, such as a cluster file.
struct application_file {
    std::string path;
    std::string text;  ///< UTF-8
    /// Lines that are refused only as likely mistakes get the meaning that they had before that, so
    /// that a stored counterexample still replays.
    bool tolerates_mistakes = false;
    /// For the marks in the text, which has no secret itself. `load` finds them if there are none.
    secret_values secrets{};
};

}  // namespace partita
