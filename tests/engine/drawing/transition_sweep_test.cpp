#include "search/transition_sweep.hpp"

#include <gmock/gmock.h>

namespace partita::detail::transition_sweep_test {

using testing::ElementsAre;

/// One operation each second, from 1 s on. Its class ignores the number of its file.
std::vector<std::int64_t> swept_seconds(int begin, const std::vector<std::string>& operations,
                                        node_id node = {}) {
    std::vector<moment> trial;
    trial.reserve(operations.size());
    for (const std::string& each : operations) {
        trial.push_back({.time = std::chrono::seconds(trial.size() + 1),
                         .node = node_id("n1"),
                         .kind = each.starts_with("sync") ? moment_kind::sync : moment_kind::write,
                         .site = site_label("n1 at " + each + " #1"),
                         .series = name_hash(each.substr(0, each.find('.')))});
    }
    std::vector<std::int64_t> seconds;
    for (const moment* const each : places_in({std::chrono::seconds(begin), node}, trial))
        seconds.push_back(each->time / std::chrono::seconds(1));
    return seconds;
}

TEST(transition_sweep, takes_a_usual_operation_again_after_each_new_one) {
    EXPECT_THAT(swept_seconds(2, {"write log", "write log", "write log", "write dump", "write log",
                                  "write dump", "write log"}),
                ElementsAre(2, 4, 5));
}

TEST(transition_sweep, takes_a_few_files_of_one_class) {
    EXPECT_THAT(swept_seconds(1, {"write t.1", "write t.1", "write t.2", "write t.3", "write t.4"}),
                ElementsAre(1, 3, 4));
}

TEST(transition_sweep, begins_sooner_for_a_large_system_but_never_at_once) {
    const std::uint64_t usual = work_before_transitions(0);
    EXPECT_EQ(work_before_transitions(100'000), usual);
    EXPECT_LT(work_before_transitions(400'000), usual / 2);
    EXPECT_EQ(work_before_transitions(UINT64_MAX), usual / 4);
}

TEST(transition_sweep, leaves_out_unchanged_files_and_other_nodes) {
    EXPECT_THAT(swept_seconds(2, {"write log", "sync settings", "sync log", "sync ."}),
                ElementsAre(3, 4));
    EXPECT_THAT(swept_seconds(1, {"write log"}, node_id("n2")), ElementsAre());
}

}  // namespace partita::detail::transition_sweep_test
