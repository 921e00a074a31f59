#include <gtest/gtest.h>

#include <partita/applications/commit.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/run.hpp>

namespace overlay_parameter_test {

using namespace partita;

schedule over(const std::string& overlay, const std::string& rest = {}) {
    const auto parsed =
        parse_schedule("app lampson-2pc nodes=4 overlay=" + overlay + "\nn1 broadcast 42\n" + rest);
    EXPECT_TRUE(parsed) << parsed.error().message;
    return *parsed;
}

TEST(overlay_parameter, changes_the_overlay_and_nothing_of_the_application) {
    const application two_phase = commit::lampson_2pc();
    for (const std::string overlay : {"none", "full-mesh", "client-server"}) {
        const outcome trial = run(two_phase, over(overlay));
        EXPECT_EQ(trial.verdict, verdict::holds) << overlay;
        EXPECT_EQ(trial.history.front().response, response::ok()) << overlay;
        EXPECT_EQ(run(two_phase, over(overlay)).trace_hash, trial.trace_hash) << overlay;
    }
}

TEST(overlay_parameter, keeps_labels_unchanged_when_a_server_relays) {
    const application two_phase = commit::lampson_2pc();
    for (const std::string overlay : {"none", "full-mesh", "client-server"}) {
        const outcome lost = run(two_phase, over(overlay, "omit n1 -> n3 commit #1\n"));
        EXPECT_EQ(lost.verdict, verdict::violated) << overlay;
        EXPECT_EQ(lost.met, std::vector<bool>{true}) << overlay;
    }
}

TEST(overlay_parameter, static_links_connect_all_nodes) {
    const outcome trial = run(commit::lampson_2pc(), over("static", "n3 broadcast 43\n"));
    EXPECT_EQ(trial.verdict, verdict::holds);
}

}  // namespace overlay_parameter_test
