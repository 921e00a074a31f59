#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <entrances/suites/test_record.hpp>
#include <partita/workers/resume_file.hpp>

namespace partita::engine {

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

    /// Returns whether an earlier command has left any. If a test has read a file that has changed
    /// since, all of it is void. Requires: there is a record for each test.
    bool load(suite_progress&);
    void save(const suite_progress&, std::size_t changed_test) const;
    /// Call when the command is complete.
    void remove();

   private:
    std::unique_ptr<resume_file> file_;  // null: nothing is kept
};

}  // namespace partita::engine
