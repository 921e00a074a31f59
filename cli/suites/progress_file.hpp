#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include <cli/suites/test_record.hpp>

namespace partita::cli {

struct suite_progress {
    std::uint64_t seed = 0;
    duration time{0};  ///< that has been taken from the budget
    std::vector<test_record> records;
};

/// Keeps the progress of one command, so that the same command continues after an interruption,
/// even after SIGKILL. While one process has the file, another one keeps nothing.
class progress_file {
   public:
    /// `identity` covers all that the results depend on, apart from the files that tests read.
    explicit progress_file(const std::string& identity);
    progress_file(const progress_file&) = delete;
    progress_file& operator=(const progress_file&) = delete;
    ~progress_file();

    /// Returns whether an earlier command has left any. If a test has read a file that has changed
    /// since, all of it is void. Requires: there is a record for each test.
    bool load(suite_progress&);
    void save(const suite_progress&, std::size_t changed_test) const;
    /// Call when the command is complete.
    void remove();

   private:
    std::filesystem::path path_;
    int descriptor_ = -1;
};

}  // namespace partita::cli
