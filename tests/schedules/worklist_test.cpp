// The parts of Filibuster's search that the commit protocols do not exercise.

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include <commit_runner.hpp>
#include <partita/schedules/worklist.hpp>

namespace partita::worklist_test {

using counts = std::vector<std::uint64_t>;
using oracle::commit_runner;
using oracle::protocol;

/// A message as the tests name it: a number, and `n2>n1 pong`. The number is the ordinal of its
/// label.
struct line {
    std::uint64_t number = 0;
    std::string words;

    [[nodiscard]] std::string label() const {
        const auto arrow = words.find('>');
        return words.substr(0, arrow) + " -> " + words.substr(arrow + 1) + " #" +
               std::to_string(number);
    }
};

using numbers = std::set<std::uint64_t>;

/// What a trial sent, and how it ended.
struct numbered_trial {
    std::vector<line> lines;
    partita::verdict verdict = partita::verdict::holds;
    std::uint64_t trace_hash = 0;
};

/// Runs an application given as a function of the omitted numbers, and records its inputs.
class numbered_runner final : public runner {
   public:
    using application = std::function<numbered_trial(const numbers&)>;
    explicit numbered_runner(application trial) : trial_(std::move(trial)) {}

    void run(std::span<const trial_request> requests, const sink& done) override {
        for (std::size_t index = 0; index < requests.size(); ++index) {
            ran.push_back(numbers_of(requests[index].decisions));
            const numbered_trial current = trial_(ran.back());
            trial_report report;
            report.verdict = current.verdict;
            report.trace_hash = current.trace_hash;
            for (const line& each : current.lines) {
                report.sites.push_back(each.label());
                numbers_[site_id_of(each.label())] = each.number;
            }
            done(index, report);
        }
    }
    schedule describe(const trial_request&) const override { return {}; }
    std::size_t batch_size() const override { return 1; }

    [[nodiscard]] numbers numbers_of(std::span<const decision> omissions) const {
        numbers omitted;
        for (const decision& each : omissions) omitted.insert(numbers_.at(each.site));
        return omitted;
    }

    std::vector<numbers> ran;

   private:
    application trial_;
    std::map<site_id, std::uint64_t> numbers_;
};

/// Heartbeats are background.
certificate search(runner& trials, worklist_protocol described = {},
                   const worklist_options& options = {}, const progress_function& on_progress = {},
                   const failing_function& failing = {}) {
    described.background = {"beat"};
    return exhaust_worklist(trials, {}, described, options, on_progress, failing);
}

/// n1 pings n2, which answers; n2 also beats.
numbered_trial ping_pong(const numbers& omitted) {
    numbered_trial trial;
    trial.lines = {{1, "n2>n1 beat"}, {2, "n1>n2 ping"}, {3, "n2>n1 beat"}};
    if (!omitted.contains(2)) {
        trial.lines.push_back({4, "n2>n1 pong"});
        trial.lines.push_back({5, "n2>n1 beat"});
        trial.lines.push_back({6, "n2>n1 pong"});
    }
    trial.lines.push_back({7, "n2>n1 beat"});
    for (const line& sent : trial.lines) {
        const bool lost = omitted.contains(sent.number);
        trial.trace_hash = trial.trace_hash * 31 + sent.number * 2 + (lost ? 1 : 0);
    }
    const bool beats = !omitted.contains(7);
    trial.verdict = beats ? verdict::holds : verdict::violated;
    return trial;
}

TEST(exhaust_worklist, enumerates_all_sets_with_the_last_message_as_the_lowest_bit) {
    numbered_runner trials(ping_pong);
    const certificate found = search(trials);
    // Without annotations there are no classes; background is not omitted for its own sake. The two
    // beats that follow an omission of n2 are lost with it, unless n2 sends another pong between.
    const std::vector<numbers> expected = {{},  {6, 7},    {4},    {4, 5, 6, 7},
                                           {2}, {2, 6, 7}, {2, 4}, {2, 4, 5, 6, 7}};
    EXPECT_EQ(trials.ran, expected);
    EXPECT_EQ(found.schedules, 8u);
    EXPECT_EQ(found.trials, 8u);
    EXPECT_EQ(found.failed, 4u);
    EXPECT_EQ(found.by_decisions, (counts{1, 2, 2, 1, 1, 1}));
    EXPECT_EQ(found.failing_by_decisions, (counts{0, 0, 1, 1, 1, 1}));
    EXPECT_EQ(found.minimal_by_decisions, (counts{0, 0, 1, 0, 0, 0}));
    EXPECT_TRUE(found.complete);
}

TEST(exhaust_worklist, skips_sets_whose_messages_lost_their_cause) {
    numbered_runner trials(ping_pong);
    const worklist_protocol described{.annotations = {}, .causality = {{"ping", {"pong"}}}};
    const certificate found = search(trials, described);
    EXPECT_EQ(trials.ran, (std::vector<numbers>{{}, {6, 7}, {4}, {4, 5, 6, 7}, {2, 4, 5, 6, 7}}));
    EXPECT_EQ(found.pruned, 3u);
}

TEST(exhaust_worklist, enforces_only_the_last_cause_as_the_original_did) {
    const worklist_protocol last{.annotations = {},
                                 .causality = {{"hello", {"ping"}}, {"ping", {"pong"}}}};
    const worklist_protocol first{.annotations = {},
                                  .causality = {{"ping", {"pong"}}, {"hello", {"welcome"}}}};
    const auto trials_run = [](const worklist_protocol& described, bool original) {
        numbered_runner trials(ping_pong);
        return search(trials, described, {.original_causality = original}).trials;
    };
    // No node sends hello, so a ping has no cause: a feasible schedule omits it and both pongs.
    EXPECT_EQ(trials_run(last, false), 1u);
    EXPECT_EQ(trials_run(last, true), 5u);
    EXPECT_EQ(trials_run(first, false), 5u);
    EXPECT_EQ(trials_run(first, true), 8u);
}

TEST(exhaust_worklist, runs_one_set_per_class_unless_pruning_is_off) {
    const worklist_protocol described{
        .annotations = {{"pong", {{"ping", 1}}}, {"end", {{"pong", 2}}}}, .causality = {}};
    numbered_runner pruned(ping_pong);
    EXPECT_EQ(search(pruned, described).pruned, 4u);
    EXPECT_EQ(pruned.ran, (std::vector<numbers>{{}, {6, 7}, {2}, {2, 6, 7}}));
    numbered_runner all(ping_pong);
    EXPECT_EQ(search(all, described, {.pruning = false}).trials, 8u);
}

/// Losing `a` makes n1 send `b`, losing `b` makes it send `c`; all three lost is the failure.
numbered_trial retries(const numbers& omitted) {
    numbered_trial trial;
    trial.lines.push_back({1, "n1>n2 a"});
    if (omitted.contains(1)) {
        trial.lines.push_back({2, "n1>n2 b"});
    }
    if (omitted.contains(1) && omitted.contains(2)) {
        trial.lines.push_back({3, "n1>n2 c"});
    }
    const bool all_lost = omitted == numbers{1, 2, 3};
    trial.verdict = all_lost ? verdict::violated : verdict::holds;
    trial.trace_hash = omitted.size();
    return trial;
}

TEST(exhaust_worklist, continues_with_traces_that_show_new_types) {
    numbered_runner trials(retries);
    const certificate found = search(trials);
    // The first trace: nothing, and a. The trace with b: a, and a with b. The trace with c: the
    // same and, with c lost too, the failure.
    EXPECT_EQ(trials.ran, (std::vector<numbers>{{}, {1}, {1}, {1, 2}, {1, 2}, {1, 2, 3}}));
    EXPECT_EQ(found.failed, 1u);
    EXPECT_EQ(found.executions, 4u);
    ASSERT_EQ(found.minimal_failing.size(), 1u);
    EXPECT_EQ(found.minimal_failing[0].decisions.size(), 3u);
}

/// A lost `a` is followed by `b`, a lost `b` by `c`, a lost `c` by `b` again.
numbered_trial returns_to_an_earlier_type(const numbers& omitted) {
    numbered_trial trial = retries(omitted);
    if (omitted.contains(3)) {
        trial.lines.push_back({4, "n1>n2 b"});
    }
    trial.verdict = verdict::holds;
    return trial;
}

TEST(exhaust_worklist, treats_the_first_receipt_of_a_type_as_new) {
    numbered_runner trials(returns_to_an_earlier_type);
    (void)search(trials);
    // In the trace with c, b is sent and lost. In the trace after c is lost, b is received.
    EXPECT_EQ(trials.ran, (std::vector<numbers>{
                              {}, {1}, {1}, {1, 2}, {1, 2}, {1, 2, 3}, {1, 2, 3}, {1, 2, 3, 4}}));
}

TEST(exhaust_worklist, recomputes_lost_background_messages_for_each_trace) {
    numbered_runner trials([](const numbers& omitted) {
        numbered_trial trial;
        trial.lines = {{1, "n1>n2 first"}, {2, "n1>n2 beat"}};
        if (omitted.contains(1)) {
            trial.lines.push_back({3, "n1>n2 again"});
        }
        return trial;
    });
    (void)search(trials);
    // In the first trace n1 sends nothing after the lost message; in the second it does.
    EXPECT_EQ(trials.ran, (std::vector<numbers>{{}, {1, 2}, {1}, {1, 2, 3}}));
}

TEST(exhaust_worklist, lists_minimal_failures_fewest_omissions_first) {
    numbered_runner trials([](const numbers& omitted) {
        numbered_trial trial;
        trial.lines = {{1, "n1>n2 a"}, {2, "n1>n2 b"}, {3, "n1>n2 c"}};
        const bool fails = omitted.contains(1) || (omitted.contains(2) && omitted.contains(3));
        trial.verdict = fails ? verdict::violated : verdict::holds;
        return trial;
    });
    const certificate found = search(trials);
    EXPECT_EQ(found.failed, 5u);
    ASSERT_EQ(found.minimal_failing.size(), 2u);  // {b, c} was run before {a}
    EXPECT_EQ(trials.numbers_of(found.minimal_failing[0].decisions), numbers{1});
    EXPECT_EQ(trials.numbers_of(found.minimal_failing[1].decisions), (numbers{2, 3}));
}

TEST(exhaust_worklist, reports_which_bound_stopped_it) {
    const auto retried = [](const worklist_options& options) {
        numbered_runner trials(retries);
        return search(trials, {}, options);
    };
    EXPECT_EQ(retried({.trials_max = 4}).bound, "stopped after 4 trials");
    EXPECT_EQ(retried({.trials_max = 0}).bound, "stopped after 0 trials");
    EXPECT_EQ(retried({.sets_max = 1}).bound, "stopped after considering 1 omission set");
    EXPECT_EQ(retried({.trials_max = 4}).trials, 4u);
    EXPECT_FALSE(retried({.trials_max = 5}).complete);
    EXPECT_TRUE(retried({.trials_max = 6, .sets_max = 6}).complete);
    EXPECT_EQ(retried({.trials_max = 6}).bound, "");
    EXPECT_TRUE(retried({.stop_at_first = true}).complete);  // only the last trial fails

    commit_runner trials(protocol::two_phase, 4);
    const certificate found = search(trials, {}, {.stop_at_first = true});
    EXPECT_EQ(found.failed, 1u);
    EXPECT_EQ(found.bound, "stopped at the first failing trial");
}

TEST(exhaust_worklist, reports_failing_trials_and_progress) {
    numbered_runner trials(ping_pong);
    std::vector<std::size_t> failing;
    std::uint64_t progress_calls = 0;
    (void)search(
        trials, {}, {},
        [&progress_calls](const progress& now) { EXPECT_EQ(now.trials, ++progress_calls); },
        [&failing](const failing_trial& trial) { failing.push_back(trial.decisions.size()); });
    EXPECT_EQ(progress_calls, 8u);
    EXPECT_EQ(failing, (std::vector<std::size_t>{2, 4, 3, 5}));
}

/// Without annotations nothing is pruned: the sets of the first trace are the static powerset, and
/// later traces add more.
TEST(exhaust_worklist, counts_the_powerset_without_annotations) {
    commit_runner trials(protocol::two_phase, 4);
    const certificate found = search(trials);
    EXPECT_EQ(found.pruned, 0u);
    EXPECT_GT(found.trials, 4'096u);
    std::size_t failing = 0;
    std::set<std::set<decision>> distinct;
    for (std::size_t place = 0; place < 4'096; ++place) {
        const decision_set& omissions = trials.ran[place];
        distinct.emplace(omissions.begin(), omissions.end());
        const oracle::commit_run trial(protocol::two_phase, 4, omissions);
        failing += trial.verdict() == verdict::violated ? 1 : 0;
    }
    EXPECT_EQ(distinct.size(), 4'096u);
    EXPECT_EQ(failing, 56u);
    EXPECT_EQ(found.minimal, 3u);
}

}  // namespace partita::worklist_test
