#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <partita/applications/processes.hpp>
#include <partita/processes/assertions.hpp>
#include <partita/trials/run.hpp>

namespace partita::loaded_cluster_test {

TEST(loaded_cluster, takes_a_property_in_cpp) {
    result<application> app = load_cluster("examples/service/test.cluster");
    ASSERT_TRUE(app) << app.error().message;
    schedule trial;
    trial.application.name = app->name;
    EXPECT_EQ(run(*app, trial).verdict, verdict::holds);

    const auto no_audit = [](const evidence& facts) -> std::optional<finding> {
        for (const auto& each : facts.trace.notes<program_assertion>()) {
            if (each.value.name == "Every purchase is charged")
                return finding{"audited", each.value.location};
        }
        return std::nullopt;
    };
    app->properties.push_back({"no-audit", "no client audits the charges", no_audit});
    const outcome audited = run(*app, trial);
    ASSERT_TRUE(audited.violation);
    EXPECT_EQ(audited.violation->property, "no-audit");
}

TEST(loaded_cluster, reports_a_missing_file) {
    const result<application> app = load_cluster("no-such.cluster");
    ASSERT_FALSE(app);
    EXPECT_THAT(app.error().message, testing::HasSubstr("no-such.cluster"));
}

}  // namespace partita::loaded_cluster_test
