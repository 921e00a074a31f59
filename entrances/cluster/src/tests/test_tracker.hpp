#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <entrances/suites/lists/listed_test.hpp>
#include <partita/runtime/ids.hpp>

namespace partita::detail {

/// Follows the reports of one runner through all its runs in a trial.
class test_tracker {
   public:
    struct run_result {
        /// Those that have not passed, although they should have. May be empty after a failure.
        std::vector<std::string> failed_tests{};
        std::vector<std::string> skipped_tests{};
        std::string reason{};  ///< set if they have failed although the runner has succeeded
    };

    void begin_run(time_point now);
    void add(engine::reported_test, time_point now);
    [[nodiscard]] run_result end_run(bool has_succeeded);

    /// When each test of the first run began. If its runner reports only the end of a test, that is
    /// the time of the previous report.
    [[nodiscard]] const std::vector<std::pair<std::string, time_point>>& starts() const {
        return starts_;
    }

   private:
    std::vector<engine::reported_test> events_;  // of the current run
    time_point last_event_{};
    std::vector<std::pair<std::string, time_point>> starts_;
    std::set<std::string> started_;
    std::optional<std::set<std::string>> first_tests_;  // that the first run has not skipped
};

}  // namespace partita::detail
