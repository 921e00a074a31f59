#include <gtest/gtest.h>

#include <string>

#include <partita/applications/commit.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

namespace commit_golden_test {

using namespace partita;
using namespace std::chrono_literals;
using counts = std::vector<std::uint64_t>;

certificate search(const application& app, int nodes, bool dynamic) {
    const schedule base = undisturbed(app, {{"nodes", std::to_string(nodes)}});
    local_runner trials(app, fault_plan::of(fault_kind::omission));
    return dynamic ? exhaust_dynamic(trials, base) : exhaust_static(trials, base);
}

std::uint64_t power(std::uint64_t base, int exponent) {
    return exponent == 0 ? 1 : base * power(base, exponent - 1);
}

TEST(commit_golden, two_phase_dynamic) {
    for (int remote = 1; remote <= 3; ++remote) {
        const certificate summary = search(commit::lampson_2pc(), remote + 1, true);
        EXPECT_EQ(summary.executions, power(9, remote));
        EXPECT_EQ(summary.trials, summary.executions) << "each distinct execution once";
        EXPECT_EQ(summary.failing, power(3, remote) - power(2, remote));
        EXPECT_TRUE(summary.complete);
        if (remote != 3) continue;
        EXPECT_EQ(summary.by_decisions, (counts{1, 12, 60, 160, 240, 192, 64}));
    }
}

TEST(commit_golden, three_phase_dynamic) {
    for (int remote = 1; remote <= 3; ++remote) {
        const certificate summary = search(commit::skeen_3pc(), remote + 1, true);
        EXPECT_EQ(summary.executions, 2 * power(9, remote) - power(3, remote));
        EXPECT_EQ(summary.trials, summary.executions);
        EXPECT_EQ(summary.failing,
                  (power(3, remote) - 1) * power(3, remote) - power(7, remote) + power(2, remote));
        if (remote != 3) continue;
        EXPECT_EQ(summary.minimal, 15U);
        for (const failing_trial& each : summary.minimal_failing)
            EXPECT_EQ(each.decisions.size(), 2U);
        EXPECT_EQ(summary.by_decisions, (counts{1, 18, 108, 312, 480, 384, 128}));
    }
}

TEST(commit_golden, cooperative_termination_dynamic) {
    const certificate three = search(commit::bernstein_ctp(), 3, true);
    EXPECT_EQ(three.executions, 625U);
    EXPECT_EQ(three.trials, 625U);
    EXPECT_EQ(three.failing, 88U);
}

TEST(commit_golden, static_powersets) {
    const certificate two = search(commit::lampson_2pc(), 4, false);
    EXPECT_EQ(two.schedules, 4'096U);
    EXPECT_EQ(two.failing, 56U);
    EXPECT_EQ(two.minimal, 3U);
    const certificate cooperative = search(commit::bernstein_ctp(), 4, false);
    EXPECT_EQ(cooperative.schedules, 4'096U);
    EXPECT_EQ(cooperative.failing, 0U);
    EXPECT_EQ(search(commit::lampson_2pc(), 3, false).schedules, 256U);
}

TEST(commit_golden, static_powerset_of_three_phases) {
    const certificate summary = search(commit::skeen_3pc(), 4, false);
    EXPECT_EQ(summary.schedules, 262'144U);
    EXPECT_EQ(summary.trials, 262'144U);
    EXPECT_EQ(summary.failing, 0U);
}

/// Each message is either 3 s late or on time, with n remote participants. If one of the 2n
/// prepares and votes is late, the coordinator times out after 1 s, and 4n more messages may be
/// late: n aborts, n commits that the late votes still trigger, and their answers. All these
/// executions fail: the caller received an error, but a commit is delivered even after an abort. If
/// none is late, only the 2n messages of the second phase may be late, and all nodes deliver.
TEST(commit_golden, delays_alone_break_two_phase_commit) {
    const application app = commit::lampson_2pc();
    for (int remote = 1; remote <= 2; ++remote) {
        const std::uint64_t failing = (power(4, remote) - 1) * power(16, remote);
        for (const std::string late_commit : {"delivered", "ignored"}) {
            local_runner trials(app,
                                fault_plan::of(fault_kind::delay).sized(fault_kind::delay, 3s));
            const certificate summary =
                exhaust_dynamic(trials, undisturbed(app, {{"nodes", std::to_string(remote + 1)},
                                                          {"late-commit", late_commit}}));
            EXPECT_EQ(summary.executions, failing + power(4, remote));
            EXPECT_EQ(summary.failing, late_commit == "delivered" ? failing : 0U);
        }
    }
}

/// A late prepare or vote makes the three-phase coordinator time out. By the time it has all votes
/// and precommits, it also has all answers to the abort and has forgotten the transaction. No node
/// delivers, in the same number of executions. A late precommit or precommit acknowledgement fails:
/// commits then follow an abort, as above.
TEST(commit_golden, delays_alone_break_three_phase_commit) {
    for (int remote = 1; remote <= 2; ++remote) {
        const application app = commit::skeen_3pc();
        local_runner trials(app, fault_plan::of(fault_kind::delay).sized(fault_kind::delay, 3s));
        const certificate summary =
            exhaust_dynamic(trials, undisturbed(app, {{"nodes", std::to_string(remote + 1)}}));
        const std::uint64_t failing = (power(4, remote) - 1) * power(16, remote);
        EXPECT_EQ(summary.executions, 2 * failing + power(4, remote));
        EXPECT_EQ(summary.failing, failing);
    }
}

/// Any delivery order and any loss: what an optimal reduction of partial orders explores.
TEST(commit_golden, any_order_and_any_loss_of_two_phases) {
    const application app = commit::lampson_2pc();
    const auto executions = [&](int nodes, const fault_plan& plan) {
        const schedule base = undisturbed(app, {{"nodes", std::to_string(nodes)}});
        local_runner trials(app, plan);
        const certificate summary = exhaust_dynamic(trials, base);
        EXPECT_EQ(summary.executions, summary.trials) << "each once";
        return summary.executions;
    };
    const fault_plan order = fault_plan::of(fault_kind::order);
    const fault_plan both = fault_plan::of(fault_kind::order).allow(fault_kind::omission);
    EXPECT_EQ(executions(3, order), 4U);
    EXPECT_EQ(executions(4, order), 36U);
    EXPECT_EQ(executions(3, both), 100U);
    EXPECT_EQ(executions(4, both), 1'444U);
}

/// The failing schedule with the most omissions that a search of two-phase commit found.
schedule worst_of_two_phase(const application& app) {
    const schedule base = undisturbed(app);
    local_runner trials(app, fault_plan::of(fault_kind::omission));
    std::optional<schedule> worst;
    (void)exhaust_dynamic(trials, base, {}, {}, [&](const failing_trial& each) {
        schedule found = trials.describe({&base, each.decisions});
        if (!worst || found.deviations.size() > worst->deviations.size()) worst = std::move(found);
    });
    return worst.value();
}

TEST(commit_shrink, ends_at_one_lost_commit_and_keeps_the_workload) {
    const application app = commit::lampson_2pc();
    const schedule worst = worst_of_two_phase(app);
    EXPECT_GT(worst.deviations.size(), 1U);
    local_runner trials(app);
    const shrink_outcome shrunk = shrink(worst, trials, {.weaken = weakenings(app)});
    EXPECT_TRUE(shrunk.minimal);
    EXPECT_EQ(shrunk.report.verdict, verdict::violated);
    ASSERT_EQ(shrunk.smallest.deviations.size(), 1U);
    const std::string line = to_text(shrunk.smallest.deviations[0]);
    EXPECT_EQ(line.substr(0, 12), "omit n1 -> n");
    EXPECT_EQ(line.substr(13), " commit #1");
    ASSERT_EQ(shrunk.smallest.steps.size(), 1U);
    EXPECT_EQ(std::get<command>(shrunk.smallest.steps[0]).name, "broadcast");
}

TEST(commit_shrink, a_crash_and_a_partition_weaken_to_one_omission) {
    const application app = commit::lampson_2pc();
    for (const char* lines : {"n1 broadcast 5\nisolate n3 at receive n1 -> n3 commit #1",
                              "n1 broadcast 5\npause n2 at receive n1 -> n2 prepare #1 for "
                              "9ms\nomit n1 -> n4 commit #1"}) {
        const auto from = parse_schedule(std::string("app lampson-2pc nodes=4\n") + lines).value();
        ASSERT_EQ(run(app, from).verdict, verdict::violated) << lines;
        local_runner trials(app);
        const auto shrunk = shrink(from, trials, {.weaken = weakenings(app)});
        ASSERT_EQ(shrunk.smallest.deviations.size(), 1U) << lines;
        EXPECT_EQ(shrunk.smallest.deviations[0].action, "omit") << to_text(shrunk.smallest);
    }
}

/// Runs a batch in reverse order, but reports in the original order.
class backwards_runner final : public runner {
   public:
    explicit backwards_runner(const application& app) : trials_(app) {}
    void run(std::span<const trial_request> requests, const sink& done) override {
        std::vector<trial_report> reports(requests.size());
        for (std::size_t index = requests.size(); index-- > 0;) {
            reports[index] = trials_.run_one(requests[index]);
        }
        for (std::size_t index = 0; index < reports.size(); ++index) done(index, reports[index]);
    }
    schedule describe(const trial_request& request) const override { return *request.base; }
    std::size_t batch_size() const override { return trials_.batch_size(); }

   private:
    local_runner trials_;
};

TEST(commit_explore, finds_the_same_bug_in_any_batch_order) {
    const application app = commit::lampson_2pc();
    const fault_plan plan = fault_plan::of(fault_kind::omission);
    const explore_options options{.seed = 3, .trials_max = 2'000};
    const auto one = explore(app, {app.name, {}}, plan, options);
    ASSERT_TRUE(one.found && one.report);
    EXPECT_EQ(one.report->verdict, verdict::violated);
    EXPECT_EQ(run(app, *one.found).trace_hash, one.report->trace_hash);
    backwards_runner backwards(app);
    const auto other = explore(app, {app.name, {}}, plan, options, backwards);
    EXPECT_EQ(one.found, other.found);
    EXPECT_EQ(one.found, other.found);
    EXPECT_EQ(one.trials, other.trials);
    EXPECT_EQ(one.executions, other.executions);
}

}  // namespace commit_golden_test
