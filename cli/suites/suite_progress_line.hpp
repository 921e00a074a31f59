#pragma once

#include <set>
#include <string>

#include <entrances/suites/suite_run.hpp>

namespace partita::cli {

/// Shows the progress of a suite on standard error. On a terminal that is one line, which is
/// finally erased. Otherwise it is a line in ten seconds at first, and later in a minute.
class suite_progress_line {
   public:
    /// `form` is the value of --progress.
    explicit suite_progress_line(const std::string& form);
    suite_progress_line(const suite_progress_line&) = delete;
    suite_progress_line& operator=(const suite_progress_line&) = delete;
    ~suite_progress_line() { erase(); }

    void begin(const suite_results&);
    void show(const suite_results&, duration time);
    /// In a long run, names a test as soon as it has failed.
    void note(const listed_test&, const test_record&);

   private:
    void erase();

    bool as_json_;
    bool is_on_terminal_;
    bool is_drawn_ = false;
    duration time_{0};
    duration due_{0};
    std::set<std::string> named_;
};

}  // namespace partita::cli
