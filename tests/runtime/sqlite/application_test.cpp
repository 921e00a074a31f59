#include <partita/applications/sqlite.hpp>
#include <partita/faults/kind.hpp>

#include <map>
#include <string>

#include <gtest/gtest.h>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

namespace application_test {

using namespace partita;
using namespace std::chrono_literals;

/// Searches with crashes at any write or sync. Any part of the unsynced data may survive.
explore_outcome searched(const std::map<std::string, std::string>& parameters,
                         std::uint64_t trials) {
    return explore(sqlite::database(), {"sqlite", parameters},
                   fault_plan::of(fault_kind::crash).allow(fault_kind::writeback),
                   {.seed = 1, .trials_max = trials});
}

TEST(sqlite, keeps_committed_data_in_each_durable_journal_mode) {
    for (const char* journal : {"wal", "truncate", "persist"})
        EXPECT_FALSE(searched({{"journal", journal}}, 150).found) << journal;
    EXPECT_FALSE(searched({{"journal", "delete"}, {"synchronous", "extra"}}, 150).found);
}

TEST(sqlite, loses_transactions_in_the_modes_documented_as_unsafe) {
    EXPECT_TRUE(searched({{"synchronous", "off"}}, 500).found);
    EXPECT_TRUE(searched({{"synchronous", "normal"}}, 500).found);
    EXPECT_TRUE(searched({{"journal", "delete"}}, 500).found);
}

TEST(sqlite, is_also_crashed_after_its_last_operation) {
    const application app = sqlite::database();
    const schedule base = *parse_schedule("app sqlite synchronous=normal\nn1 insert a 1\n");
    const auto failing = [&](const char* last) {
        schedule with_crash = base;
        with_crash.deviations.push_back({"crash", site_label(last), {"for", "1ms"}});
        return run(app, with_crash).verdict == verdict::violated;
    };
    EXPECT_TRUE(failing("n1 at end #1")) << "nothing happened after the commit";
    local_runner trials(app, fault_plan::of(fault_kind::crash, 1).sized(fault_kind::crash, 1ms));
    EXPECT_EQ(exhaust_dynamic(trials, base, {}).failing, 3U) << "also after two events";
}

/// SQLite keeps process-wide random state, statistics and caches.
TEST(sqlite, trials_in_one_process_do_not_see_each_other) {
    const std::uint64_t digest = searched({}, 50).digest;
    (void)searched({{"journal", "persist"}}, 7);
    EXPECT_EQ(searched({}, 50).digest, digest);
}

}  // namespace application_test
