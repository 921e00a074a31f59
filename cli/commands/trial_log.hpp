#pragma once

#include <chrono>
#include <fstream>
#include <string>

#include <partita/trials/explore.hpp>

namespace partita::cli {

/// The file of `explore --trial-log`: one line of JSON for each trial.
class trial_log {
   public:
    /// Throws failure if the file cannot be written, or has something else than such a log.
    explicit trial_log(std::string path);

    /// Throws failure if it cannot write.
    void add(const searched_trial&);

   private:
    std::string path_;
    std::ofstream file_;
    std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

}  // namespace partita::cli
