#include <entrances/suites/first_round.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

namespace partita::engine {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

/// A suite with one job, whose tasks end at once. An opening takes as long as 30 runs.
class timed_suite final : public round_tasks {
   public:
    explicit timed_suite(duration budget) : budget_(budget) {}

    /// The name `*` is that of the group.
    timed_suite& add(const std::string& name, duration time, bool is_concurrent = true) {
        listed_test& test = tests_.emplace_back();
        test.name = name;
        test.group = group_;
        test.is_whole_group = name == "*";
        costs_.emplace_back(time, is_concurrent);
        return *this;
    }

    /// Returns its tasks: `a` is the run of that test, `(a)` one that was cut, and `a+` an opening.
    std::vector<std::string> run(std::uint64_t trials_max = UINT64_MAX, bool has_budget = true) {
        time_left_ = budget_;
        records_.assign(tests_.size(), {});
        first_round round(*this, tests_, records_,
                          {.budget = has_budget ? std::optional(budget_) : std::nullopt,
                           .trials_max = trials_max,
                           .run_time_max = 1h,
                           .unreached = unreached_});
        round.run();
        unreached_ = round.unreached();
        return std::exchange(log_, {});
    }

    [[nodiscard]] duration time_left() const override { return time_left_; }
    bool await_job() override { return time_left_ > 0s; }
    void wait() override { FAIL() << "no task is running"; }

    void start_run(std::size_t test, const run_limits& limits,
                   std::function<void()> done) override {
        const duration share = limits.trial_share;
        const auto [time, is_concurrent] = costs_[test];
        test_record& record = records_[test];
        time_left_ -= std::min(time, share);
        record.has_run = time <= share;
        record.needs_search = record.has_run && !tests_[test].is_whole_group;
        record.first_time = time;
        record.traits.wakeups = is_concurrent ? 1 : 0;
        log_.push_back(record.has_run ? tests_[test].name : "(" + tests_[test].name + ")");
        done();
    }

    void start_opening(const test_turn& turn, std::function<void()> done) override {
        time_left_ -= 30 * costs_[turn.test].first;
        records_[turn.test].efforts.front().searches = 1;
        records_[turn.test].kinds = {"stall"};
        log_.push_back(tests_[turn.test].name + "+");
        done();
    }

   private:
    duration budget_;
    duration time_left_{0};
    std::shared_ptr<test_group> group_ = std::make_shared<test_group>();
    std::vector<listed_test> tests_;
    std::vector<std::pair<duration, bool>> costs_;
    std::vector<test_record> records_;
    std::set<std::size_t> unreached_;
    std::vector<std::string> log_;
};

timed_suite mixed_suite(duration budget) {
    timed_suite suite(budget);
    suite.add("*", 50s).add("a", 20ms, false).add("b", 20ms).add("c", 20ms);
    suite.add("stress", 40s).add("d", 20ms);
    return suite;
}

TEST(first_round, quick_tests_are_searched_before_anything_slow_has_ended) {
    EXPECT_THAT(mixed_suite(5min).run(), ElementsAre("(*)", "a", "b", "c", "(stress)", "d", "b+",
                                                     "c+", "d+", "a+", "*", "(stress)", "stress"));
}

TEST(first_round, the_quickest_tests_are_searched_first) {
    timed_suite suite(1min);
    suite.add("a", 200ms).add("b", 10ms).add("c", 100ms);
    EXPECT_THAT(suite.run(), ElementsAre("a", "b", "c", "b+", "c+", "a+"));
}

TEST(first_round, a_large_suite_is_searched_before_all_its_tests_have_run) {
    timed_suite suite(20s);
    for (int index = 0; index < 400; ++index) suite.add(std::to_string(index), 100ms);
    EXPECT_EQ(suite.run().at(40), "0+");
}

TEST(first_round, a_bound_of_trials_alone_puts_nothing_off) {
    EXPECT_THAT(mixed_suite(1000h).run(100, false), ElementsAre("*", "a", "b", "c", "stress", "d"));
}

TEST(first_round, a_small_budget_does_not_stop_the_command_early) {
    EXPECT_EQ(mixed_suite(2min).run().front(), "*");
}

TEST(first_round, each_test_runs_and_repeated_commands_search_each_in_turn) {
    timed_suite suite(6500ms);
    for (const char* const each : {"a", "b", "c", "d", "e"}) suite.add(each, 100ms);
    EXPECT_THAT(suite.run(), ElementsAre("a", "b", "c", "d", "e", "a+", "b+"));
    EXPECT_THAT(suite.run(), ElementsAre("c", "d", "e", "c+", "d+", "e+"));
    EXPECT_THAT(suite.run(), ElementsAre("a", "b", "a+", "b+", "c", "d", "e"));
}

TEST(first_round, a_slow_test_at_the_start_leaves_time_for_the_others) {
    timed_suite suite(6s);
    suite.add("stress", 1h).add("a", 10ms);
    EXPECT_THAT(suite.run(), ElementsAre("(stress)", "a", "a+", "(stress)"));
}

}  // namespace
}  // namespace partita::engine
