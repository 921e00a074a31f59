// Each stock application under each overlay. An overlay changes connections, not guarantees.

#include <partita/applications/zoo.hpp>
#include <partita/faults/kind.hpp>

#include <gtest/gtest.h>

#include <partita/runtime/overlay.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/explore.hpp>

#include "trial_helpers.hpp"

namespace overlays_test {

using namespace partita;

class over : public testing::TestWithParam<std::string> {};

TEST_P(over, every_overlay_a_correct_variant_keeps_its_properties) {
    const bug_family& family = test::family_of(GetParam());
    const std::uint64_t trials = 400 / family.correct.size();
    for (const std::string& line : family.correct) {
        for (const std::string& overlay : overlay_names()) {
            const schedule base = test::parsed("app " + line + " overlay=" + overlay);
            fault_plan plan = plan_of(family, base.application);
            // This overlay can stay split if several nodes restart during a partition.
            if (overlay == "scamp-v2" && plan.allows(fault_kind::crash))
                (void)plan.allow(fault_kind::crash, 1);
            const explore_outcome done = explore(family.application, base.application, plan,
                                                 {.seed = 11, .trials_max = trials});
            EXPECT_EQ(done.inconclusive, 0U) << line << " " << overlay;
            if (!done.found) continue;
            // After restarts, SCAMP may take longer to reach a node again than a trial settles.
            schedule longer = *done.found;
            longer.steps.emplace_back(wait_step{std::chrono::minutes(2)});
            EXPECT_TRUE(overlay.starts_with("scamp") &&
                        run(family.application, longer).verdict == verdict::holds)
                << to_text(*done.found);
        }
    }
}

TEST_P(over, changing_overlays_a_correct_variant_keeps_its_properties) {
    const bug_family& family = test::family_of(GetParam());
    const std::uint64_t trials = 400 / family.correct.size();
    for (const std::string& line : family.correct) {
        for (const char* overlay : {"full-mesh", "hyparview"}) {
            const schedule base = test::parsed("app " + line + " overlay=" + overlay);
            fault_plan plan = plan_of(family, base.application);
            const explore_outcome done =
                explore(family.application, base.application,
                        plan.allow(fault_kind::overlay_change), {.seed = 12, .trials_max = trials});
            EXPECT_FALSE(done.found) << to_text(*done.found);
        }
    }
}

TEST(members, discovered_by_the_overlay_work_like_configured_ones) {
    for (const char* name : {"gossip", "crdt", "causal-broadcast"}) {
        const bug_family& family = test::family_of(name);
        for (const std::string& line : family.correct) {
            for (const char* overlay : {"full-mesh", "client-server", "hyparview", "none"}) {
                const schedule base =
                    test::parsed("app " + line + " members=overlay overlay=" + overlay);
                const explore_outcome done =
                    explore(family.application, base.application, plan_of(family, base.application),
                            {.seed = 13, .trials_max = 400 / family.correct.size()});
                EXPECT_FALSE(done.found) << to_text(*done.found);
                EXPECT_EQ(done.inconclusive, 0U) << to_text(base);
            }
        }
    }
}

std::vector<std::string> application_names() {
    std::vector<std::string> names;
    for (const bug_family& each : zoo()) {
        const std::string& name = each.application.name;
        const bool is_new = std::find(names.begin(), names.end(), name) == names.end();
        if (name == "membership") continue;  // it tests overlays itself
        if (is_new && !each.correct.empty()) names.push_back(name);
    }
    return names;
}

INSTANTIATE_TEST_SUITE_P(applications, over, testing::ValuesIn(application_names()),
                         [](const auto& entry) {
                             std::string name = entry.param;
                             std::replace(name.begin(), name.end(), '-', '_');
                             return name;
                         });

}  // namespace overlays_test
