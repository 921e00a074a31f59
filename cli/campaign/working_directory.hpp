#pragma once

#include <filesystem>
#include <system_error>

namespace partita::cli {

/// Changes the working directory of the process for as long as it exists. The lines of a campaign
/// run in its directory, so that every path in them is relative to it, whichever flag, parameter or
/// program interprets the path.
class working_directory {
   public:
    /// Throws std::filesystem::filesystem_error.
    explicit working_directory(const std::filesystem::path& directory)
        : previous_(std::filesystem::current_path()) {
        std::filesystem::current_path(directory);
    }
    ~working_directory() {
        std::error_code ignored;  // the directory has been removed; using it will fail
        std::filesystem::current_path(previous_, ignored);
    }
    working_directory(const working_directory&) = delete;
    working_directory& operator=(const working_directory&) = delete;

   private:
    std::filesystem::path previous_;
};

}  // namespace partita::cli
