#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <entrances/suites/test_record.hpp>

namespace partita::engine {

/// Keeps the failures of a suite: findings in the corpus, and the others as files of schedules. It
/// opens the corpus only within each call, so that forked processes can use it.
class failure_keeper {
   public:
    /// Reads the stored failures. Throws failure if the corpus exists but is unusable.
    failure_keeper(std::string corpus_file, bool saves);

    [[nodiscard]] const std::vector<counterexample>& stored_for(const listed_test&) const;
    /// A write error is only a warning.
    [[nodiscard]] kept_failure keep(test_failure, const test_search&, std::uint64_t seed) const;
    /// Notes in the corpus what the replays have shown.
    void update_statuses(const test_findings&) const;

   private:
    std::string corpus_file_;
    bool saves_;
    std::map<std::pair<std::string, std::string>, std::vector<counterexample>> stored_;
};

}  // namespace partita::engine
