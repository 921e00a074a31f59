#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include <function_trials.hpp>
#include <partita/schedules/codec.hpp>

namespace shrink_test {

using namespace std::chrono_literals;
using partita::schedule;
using partita::shrink_options;
using partita::trial_report;
using partita::verdict;
using partita::violation;
using partita::test::shrink;

schedule schedule_of(const std::string& lines) {
    const auto parsed = partita::parse_schedule("app kv\n" + lines);
    EXPECT_TRUE(parsed) << (parsed ? "" : parsed.error().message);
    return parsed.value_or(schedule{});
}

/// The lines of a schedule, without version and application.
std::string lines_of(const schedule& input) {
    const auto text = to_text(input);
    return text.substr(text.find("app kv\n") + 7);
}

trial_report report_of(bool fails, const schedule& input) {
    trial_report report;
    report.met.assign(input.deviations.size(), true);
    if (fails) {
        report.verdict = verdict::violated;
        report.violation = violation{"p", "k", "the explanation of " + to_text(input)};
    }
    return report;
}

/// A trial that fails when the predicate holds, and remembers what was tried.
class recording_trial {
   public:
    using predicate = std::function<bool(const schedule&)>;
    explicit recording_trial(predicate fails) : fails_(std::move(fails)) {}

    trial_report operator()(const schedule& input) {
        tried_.push_back(to_text(input));
        return report_of(fails_(input), input);
    }
    [[nodiscard]] std::size_t count() const { return tried_.size(); }
    [[nodiscard]] bool repeated() const {
        return std::set<std::string>(tried_.begin(), tried_.end()).size() != tried_.size();
    }

   private:
    predicate fails_;
    std::vector<std::string> tried_;
};

bool has(const schedule& input, const std::string& line) {
    return ('\n' + to_text(input)).find('\n' + line + '\n') != std::string::npos;
}

std::string shrunk(const std::string& lines, recording_trial::predicate fails,
                   const shrink_options& options = {}) {
    recording_trial trial(std::move(fails));
    const auto outcome = shrink(schedule_of(lines), std::ref(trial), options);
    EXPECT_TRUE(outcome.minimal);
    EXPECT_FALSE(trial.repeated());
    EXPECT_EQ(outcome.trials, trial.count());
    EXPECT_TRUE(outcome.report.violation.has_value());
    return lines_of(outcome.smallest);
}

TEST(shrink, drops_irrelevant_lines) {
    EXPECT_EQ(shrunk("join n1 n2\nn1 write x y\nfault partition { n1 } { n2 }\nwait 2s\nn1 read x\n"
                     "omit n1 -> n2 a #1\nomit n1 -> n2 b #1\n",
                     [](const schedule& input) {
                         return has(input, "n1 write x y") && has(input, "omit n1 -> n2 b #1");
                     }),
              "n1 write x y\nomit n1 -> n2 b #1\n");
}

TEST(shrink, drops_all_lines_if_every_trial_fails) {
    EXPECT_EQ(
        shrunk("join n1 n2\nwait 2s\nomit n1 -> n2 a #1\n", [](const schedule&) { return true; }),
        "");
}

TEST(shrink, keeps_a_minimal_schedule_unchanged) {
    const std::string lines = "n1 write x y\nomit n1 -> n2 b #1\n";
    EXPECT_EQ(shrunk(lines, [&](const schedule& input) { return lines_of(input) == lines; }),
              lines);
}

TEST(shrink, finds_faults_that_matter_together_in_fault_steps_and_deviations) {
    std::string lines;
    for (int index = 0; index < 60; ++index) {
        lines += "fault cut n" + std::to_string(index + 1) + "\nomit n1 -> n2 m" +
                 std::to_string(index) + " #1\n";
    }
    recording_trial trial([](const schedule& input) {
        return has(input, "fault cut n7") && has(input, "omit n1 -> n2 m41 #1");
    });
    const auto outcome = shrink(schedule_of(lines), std::ref(trial));
    EXPECT_EQ(lines_of(outcome.smallest), "fault cut n7\nomit n1 -> n2 m41 #1\n");
    EXPECT_LT(outcome.trials, 120U) << "ddmin takes far fewer trials than removing one by one";
}

TEST(shrink, drops_deviations_that_met_no_site_first_and_together) {
    std::string lines = "omit n1 -> n2 a #1\n";
    for (int index = 2; index < 50; ++index) {
        lines += "omit n1 -> n2 a #" + std::to_string(index) + "\n";
    }
    std::size_t trials = 0;
    const auto trial = [&](const schedule& input) {
        ++trials;
        auto report = report_of(has(input, "omit n1 -> n2 a #1"), input);
        for (std::size_t index = 0; index < input.deviations.size(); ++index) {
            report.met[index] = input.deviations[index].site.text() == "n1 -> n2 a #1";
        }
        return report;
    };
    const auto outcome = shrink(schedule_of(lines), trial);
    EXPECT_EQ(lines_of(outcome.smallest), "omit n1 -> n2 a #1\n");
    EXPECT_EQ(trials, 3U) << "all of it, without the unmet ones, without the last one";
}

TEST(shrink, goes_on_after_dropping_deviations_that_a_shorter_number_left_unmet) {
    const std::string unmet = "omit n1 -> n2 a #1\nomit n1 -> n2 b #1\n";
    const std::set<std::string> failing = {"n1 add 2\nn1 read x\n" + unmet,
                                           "n1 add 1\nn1 read x\n" + unmet, "n1 add 1\nn1 read x\n",
                                           "n1 add 1\n"};
    const auto trial = [&](const schedule& input) {
        auto report = report_of(failing.contains(lines_of(input)), input);
        report.met.assign(input.deviations.size(), has(input, "n1 add 2"));
        return report;
    };
    const auto outcome = shrink(schedule_of("n1 add 2\nn1 read x\n" + unmet), trial);
    EXPECT_EQ(lines_of(outcome.smallest), "n1 add 1\n");
    EXPECT_TRUE(outcome.minimal);
}

TEST(shrink, keeps_the_kind_of_failure) {
    const auto trial = [](const schedule& input) {
        auto report = report_of(!input.deviations.empty(), input);
        if (report.violation) {
            report.violation->kind = input.deviations.size() > 1 ? "hang" : "lost";
        }
        return report;
    };
    const auto outcome = shrink(schedule_of("omit a #1\nomit a #2\nomit a #3\n"), trial);
    EXPECT_EQ(outcome.smallest.deviations.size(), 2U);
    EXPECT_EQ(outcome.report.violation->kind, "hang");
    EXPECT_TRUE(outcome.minimal);
}

TEST(shrink, an_inconclusive_trial_with_a_violation_is_a_failure_too) {
    const auto trial = [](const schedule& input) {
        auto report = report_of(has(input, "omit a #2"), input);
        report.verdict = report.violation ? verdict::inconclusive : verdict::holds;
        return report;
    };
    EXPECT_EQ(lines_of(shrink(schedule_of("omit a #1\nomit a #2\n"), trial).smallest),
              "omit a #2\n");
}

TEST(shrink, of_a_passing_schedule_returns_it_unchanged_and_not_minimal) {
    recording_trial trial([](const schedule&) { return false; });
    const auto outcome = shrink(schedule_of("omit a #1"), std::ref(trial));
    EXPECT_EQ(outcome.smallest, schedule_of("omit a #1"));
    EXPECT_FALSE(outcome.minimal);
    EXPECT_EQ(outcome.trials, 1U);
}

TEST(shrink, shortens_waits_durations_and_integers) {
    EXPECT_EQ(shrunk("wait 10s\n",
                     [](const schedule& input) {
                         return input.steps.size() == 1 &&
                                std::get<partita::wait_step>(input.steps[0]).duration > 1s;
                     }),
              "wait 2s\n");
    EXPECT_EQ(shrunk("n1 write x 1000 -77\ndelay n1 -> n2 a #1 by 1h\nfault skew n1 12345us\n",
                     [](const schedule& input) {
                         return input.steps.size() == 2 && input.deviations.size() == 1;
                     }),
              "n1 write x 1 -1\nfault skew n1 0us\ndelay n1 -> n2 a #1 by 0h\n");
    EXPECT_EQ(shrunk("n1 add 1000000007 -500\n",
                     [](const schedule& input) {
                         const auto* const add =
                             input.steps.empty() ? nullptr
                                                 : std::get_if<partita::command>(&input.steps[0]);
                         return add != nullptr && std::stol(add->arguments[0]) >= 777'777'777 &&
                                std::stol(add->arguments[1]) <= -33;
                     }),
              "n1 add 777777777 -33\n");
}

TEST(shrink, keeps_written_values_distinct_and_joins_waits) {
    EXPECT_EQ(shrunk("n1 write x 71\nwait 2s\nwait 1s\nn2 write x 40\nn3 write x 1\n",
                     [](const schedule& input) {
                         auto waited = 0s;
                         std::size_t writes = 0;
                         for (const partita::step& each : input.steps) {
                             if (const auto* wait = std::get_if<partita::wait_step>(&each)) {
                                 waited += std::chrono::duration_cast<std::chrono::seconds>(
                                     wait->duration);
                             } else {
                                 ++writes;
                             }
                         }
                         return writes == 3 && waited >= 3s;
                     }),
              "n1 write x 2\nwait 3s\nn2 write x 3\nn3 write x 1\n");
}

TEST(shrink, switches_to_the_next_finer_unit) {
    EXPECT_EQ(shrunk("delay a #1 by 1h\n",
                     [](const schedule& input) {
                         return !input.deviations.empty() &&
                                partita::parse_duration(input.deviations[0].arguments[1]).value() >=
                                    300ms;
                     }),
              "delay a #1 by 300ms\n");
}

TEST(shrink, words_that_only_look_like_numbers_stay) {
    const std::string lines =
        "n1 write 007 1.5 0x10 99999999999999999999 n3 - -5s 12q\ndelay n1 -> n2 5 #1\n";
    EXPECT_EQ(shrunk(lines,
                     [](const schedule& input) {
                         return input.steps.size() == 1 && input.deviations.size() == 1;
                     }),
              lines);
}

/// Weakens crash to omit and omit to delay, as faults/ does.
std::vector<schedule> weaker(const schedule& input) {
    std::vector<schedule> candidates;
    for (std::size_t index = 0; index < input.deviations.size(); ++index) {
        auto candidate = input;
        auto& each = candidate.deviations[index];
        if (each.action == "crash" || each.action == "omit") {
            each.arguments = each.action == "crash" ? std::vector<std::string>{}
                                                    : std::vector<std::string>{"by", "7s"};
            each.action = each.action == "crash" ? "omit" : "delay";
            candidates.push_back(candidate);
        }
    }
    return candidates;
}

TEST(shrink, weakens_faults_while_the_failure_remains) {
    const auto fails_from = [](const std::string& weakest) {
        return [weakest](const schedule& input) {
            return !input.deviations.empty() &&
                   (input.deviations[0].action == "crash" || input.deviations[0].action == weakest);
        };
    };
    const shrink_options options{.weaken = weaker};
    EXPECT_EQ(shrunk("crash a #1\n", fails_from("crash"), options), "crash a #1\n");
    EXPECT_EQ(shrunk("crash a #1\n", fails_from("omit"), options), "omit a #1\n");
    const auto always = [](const schedule& input) { return !input.deviations.empty(); };
    EXPECT_EQ(shrunk("crash a #1\ncrash a #2\n", always, options), "delay a #1 by 0s\n");
}

/// 20s is rounder than 19s, but it is not minimal: 19s also fails.
TEST(shrink, does_not_round_a_duration_up_past_the_minimum) {
    const auto waits = [](const schedule& input) {
        return !input.steps.empty() && std::get<partita::wait_step>(input.steps[0]).duration >= 19s;
    };
    EXPECT_EQ(shrunk("wait 19s\n", waits), "wait 19s\n");
}

TEST(shrink, ignores_reductions_that_cycle_or_grow) {
    const auto fails = [](const schedule& input) { return !input.deviations.empty(); };
    const auto circle = [](const schedule& input) {
        auto turned = input;
        auto grown = input;
        for (auto& each : turned.deviations) {
            each.action = each.action == "omit" ? "crash" : "omit";
        }
        grown.steps.emplace_back(partita::wait_step{});
        return std::vector{grown, turned};
    };
    recording_trial trial(fails);
    const auto outcome = shrink(schedule_of("crash a #1\n"), std::ref(trial), {.weaken = circle});
    EXPECT_EQ(lines_of(outcome.smallest), "omit a #1\n");
    EXPECT_TRUE(outcome.minimal);
    EXPECT_FALSE(trial.repeated());
}

TEST(shrink, uses_the_last_resort_once_per_size_when_nothing_else_shrinks) {
    // All three omissions matter here; in world 2 any two do, and in world 3 any one.
    const auto world_of = [](const schedule& input) {
        const auto& all = input.application.parameters;
        return all.contains("seed") ? all.at("seed") : "1";
    };
    const auto fails = [&](const schedule& input) {
        const std::size_t enough = world_of(input) == "3" ? 1 : world_of(input) == "2" ? 2 : 3;
        return input.deviations.size() >= enough;
    };
    std::vector<std::size_t> last_resort_sizes;
    const auto elsewhere = [&](const schedule& input) {
        last_resort_sizes.push_back(input.deviations.size());
        std::vector<schedule> all;
        for (const char* world : {"0", "2", "3"}) {
            all.push_back(input);
            all.back().deviations.pop_back();
            all.back().application.parameters["seed"] = world;
        }
        return all;
    };
    recording_trial trial(fails);
    const auto outcome = shrink(schedule_of("omit a #1\nomit a #2\nomit a #3\nomit a #4\n"),
                                std::ref(trial), {.last_resort = elsewhere});
    EXPECT_EQ(outcome.smallest.deviations.size(), 1U);
    EXPECT_EQ(world_of(outcome.smallest), "3");
    EXPECT_EQ(last_resort_sizes, (std::vector<std::size_t>{3, 2, 1}));
    EXPECT_EQ(outcome.trials, trial.count());
}

TEST(shrink, stops_at_its_bound_and_does_not_claim_minimality) {
    std::string lines;
    for (int index = 1; index <= 30; ++index) {
        lines += "omit n1 -> n2 m #" + std::to_string(index) + "\n";
    }
    for (const std::size_t trials_max : {std::size_t{1}, std::size_t{5}, std::size_t{20}}) {
        recording_trial trial([](const schedule& input) { return input.deviations.size() >= 11; });
        const auto outcome =
            shrink(schedule_of(lines), std::ref(trial), {.trials_max = trials_max});
        EXPECT_EQ(outcome.trials, trials_max);
        EXPECT_EQ(trial.count(), trials_max);
        EXPECT_FALSE(outcome.minimal);
        EXPECT_GE(outcome.smallest.deviations.size(), 11U);
    }
}

TEST(shrink, a_bound_just_large_enough_does_not_change_the_result) {
    const auto fails = [](const schedule& input) { return has(input, "omit a #2"); };
    const auto stored = schedule_of("omit a #1\nomit a #2\nomit a #3\n");
    const auto free = shrink(stored, recording_trial(fails));
    ASSERT_TRUE(free.minimal);
    const auto bounded = shrink(stored, recording_trial(fails), {.trials_max = free.trials});
    EXPECT_TRUE(bounded.minimal);
    EXPECT_EQ(bounded.smallest, free.smallest);
    EXPECT_FALSE(shrink(stored, recording_trial(fails), {.trials_max = free.trials - 1}).minimal);
}

TEST(shrink, returns_the_report_of_the_smallest_schedule) {
    recording_trial trial([](const schedule& input) { return has(input, "omit a #2"); });
    const auto outcome = shrink(schedule_of("omit a #1\nomit a #2\n"), std::ref(trial));
    EXPECT_EQ(outcome.report.violation->explanation,
              "the explanation of " + to_text(outcome.smallest));
}

TEST(shrink, rounded_durations_end_at_a_millisecond) {
    recording_trial trial([](const schedule& input) { return !input.deviations.empty(); });
    const auto outcome = shrink(schedule_of("kill n1 at a #1 for 2345ms\n"), std::ref(trial),
                                {.rounds_durations = true});
    EXPECT_EQ(lines_of(outcome.smallest), "kill n1 at a #1 for 1ms\n");
    EXPECT_LE(trial.count(), 4U);
}

TEST(shrink, a_rounded_duration_is_the_least_round_one_that_fails) {
    const auto waits_long = [](const schedule& input) {
        return !input.steps.empty() &&
               std::get<partita::wait_step>(input.steps.front()).duration > 130ms;
    };
    EXPECT_EQ(shrunk("wait 7654321us\n", waits_long, {.rounds_durations = true}), "wait 200ms\n");
}

}  // namespace shrink_test
