#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>

#include <partita/applications/commit.hpp>
#include <partita/applications/reliable_broadcast.hpp>
#include <partita/trials/run.hpp>

#include "socket_venue.hpp"

// The stock protocols under one schedule, in a simulated world and on sockets.

namespace partita::parity::protocols_test {

struct trial_summary {
    partita::verdict verdict = verdict::holds;
    std::string violation;
    std::string responses;
    std::set<std::pair<std::string, std::string>> delivered;
    bool met = true;
    bool operator==(const trial_summary&) const = default;
};

void PrintTo(const trial_summary& it, std::ostream* to) {
    *to << to_text(it.verdict) << " (" << it.violation << "); " << it.responses << "; delivered:";
    for (const auto& [node, value] : it.delivered) *to << " " << node << " " << value;
    *to << (it.met ? "" : "; site not met");
}

trial_summary summary(const outcome& trial, bool met) {
    trial_summary result{trial.verdict, trial.violation ? trial.violation->kind : "", "", {}, met};
    for (const operation& each : trial.history) result.responses += to_text(each.response) + ", ";
    for (const auto& each : trial.trace.notes<delivered>()) {
        result.delivered.emplace(each.node.name(), each.value.value);
    }
    return result;
}

/// Runs the workload with this deviation, or none, in simulation and on sockets.
void expect_the_same(const application& app, const std::string& deviation, verdict expected) {
    const std::string text = "app " + app.name + " nodes=3\nn1 broadcast hello\n" + deviation;
    const auto parsed = parse_schedule(text);
    ASSERT_TRUE(parsed) << parsed.error().message;
    const outcome simulated = run(app, *parsed);
    socket_venue venue(app, *parsed);
    const outcome real = drive(app, *parsed, venue);
    const bool met = deviation.empty() || venue.met(0);
    const trial_summary one = summary(simulated, true);
    EXPECT_EQ(summary(real, met), one) << text;
    EXPECT_EQ(one.verdict, expected) << text;
}

const std::string lost_commit = "omit n1 -> n2 commit #1";

TEST(protocols_on_sockets, lampson_2pc_delivers_everywhere) {
    expect_the_same(commit::lampson_2pc(), "", verdict::holds);
}
TEST(protocols_on_sockets, lampson_2pc_fails_when_a_commit_is_lost) {
    expect_the_same(commit::lampson_2pc(), lost_commit, verdict::violated);
}
TEST(protocols_on_sockets, bernstein_ctp_delivers_everywhere) {
    expect_the_same(commit::bernstein_ctp(), "", verdict::holds);
}
TEST(protocols_on_sockets, bernstein_ctp_queries_its_peers_when_a_commit_is_lost) {
    expect_the_same(commit::bernstein_ctp(), lost_commit, verdict::holds);
}
TEST(protocols_on_sockets, skeen_3pc_delivers_everywhere) {
    expect_the_same(commit::skeen_3pc(), "", verdict::holds);
}
TEST(protocols_on_sockets, skeen_3pc_commits_by_itself_when_a_commit_is_lost) {
    expect_the_same(commit::skeen_3pc(), lost_commit, verdict::holds);
}

}  // namespace partita::parity::protocols_test
