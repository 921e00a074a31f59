// The planted bugs: each minimal schedule reproduces its bug and holds without it.

#include <partita/applications/zoo.hpp>

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include <partita/schedules/codec.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

namespace zoo_test {

using namespace partita;

struct zoo_entry {
    const bug_family* family = nullptr;
    const planted_bug* bug = nullptr;
};

std::vector<zoo_entry> zoo_entries() {
    std::vector<zoo_entry> all;
    for (const bug_family& family : zoo())
        for (const planted_bug& bug : family.bugs) all.push_back({&family, &bug});
    return all;
}

std::string name_of(const zoo_entry& it) {
    std::string name = it.family->application.name + "_";
    name.append(it.bug->id).append("_").append(it.bug->name);
    std::replace_if(
        name.begin(), name.end(),
        [](unsigned char character) { return std::isalnum(character) == 0; }, '_');
    return name;
}

/// The correct strategy on which a faulty one is based, with the same options.
std::string correct_strategy(const std::string& overlay) {
    const std::string name = overlay.substr(0, overlay.find('-'));
    const std::size_t options = overlay.find(':');
    return (name == "xbot" ? "xbot-two-places" : name) +
           (options == std::string::npos ? "" : overlay.substr(options));
}

class planted : public testing::TestWithParam<zoo_entry> {};

TEST_P(planted, is_reproduced_by_its_minimal_schedule_and_by_nothing_smaller) {
    const application& app = GetParam().family->application;
    const schedule least = least_schedule(*GetParam().bug);
    const outcome trial = run(app, least);
    EXPECT_EQ(trial.verdict, verdict::violated) << to_text(least);
    EXPECT_EQ(std::count(trial.met.begin(), trial.met.end(), false), 0) << to_text(least);
    for (std::size_t index = 0; index < least.steps.size(); ++index) {
        schedule less = least;
        less.steps.erase(less.steps.begin() + static_cast<std::ptrdiff_t>(index));
        EXPECT_NE(run(app, less).verdict, verdict::violated) << to_text(less);
    }
    for (std::size_t index = 0; index < least.deviations.size(); ++index) {
        schedule less = least;
        less.deviations.erase(less.deviations.begin() + static_cast<std::ptrdiff_t>(index));
        EXPECT_NE(run(app, less).verdict, verdict::violated) << to_text(less);
    }
}

TEST_P(planted, does_not_occur_in_the_correct_variant) {
    const application& app = GetParam().family->application;
    schedule fixed = least_schedule(*GetParam().bug);
    auto& parameters = fixed.application.parameters;
    if (const auto overlay = parameters.find("overlay"); overlay != parameters.end()) {
        overlay->second = correct_strategy(overlay->second);
    } else if (parameters.erase("bug") == 0) {
        return;  // the protocol is the bug
    }
    const outcome done = run(app, fixed);
    EXPECT_EQ(done.verdict, verdict::holds) << to_text(fixed) << done.violation->explanation;
}

INSTANTIATE_TEST_SUITE_P(zoo, planted, testing::ValuesIn(zoo_entries()),
                         [](const auto& entry) { return name_of(entry.param); });

TEST(zoo, has_at_least_thirty_bugs_with_unique_names) {
    std::set<std::string> names;
    for (const zoo_entry& each : zoo_entries()) {
        EXPECT_TRUE(names.insert(name_of(each)).second) << name_of(each);
        EXPECT_FALSE(each.bug->about.empty());
        EXPECT_FALSE(each.bug->provenance.empty()) << name_of(each);
    }
    EXPECT_GE(names.size(), 30U);
}

TEST(zoo, names_bugs_as_their_parameter_does) {
    for (const zoo_entry& each : zoo_entries()) {
        const schedule least = least_schedule(*each.bug);
        EXPECT_EQ(least.application.name, each.family->application.name);
        const auto& parameters = least.application.parameters;
        if (const auto named = parameters.find("bug"); named != parameters.end()) {
            EXPECT_EQ(named->second, each.bug->name);
        }
        if (const auto overlay = parameters.find("overlay"); overlay != parameters.end()) {
            EXPECT_EQ(overlay->second.substr(0, overlay->second.find(':')), each.bug->name);
        }
    }
}

TEST(zoo, finds_nothing_in_correct_variants) {
    for (const bug_family& family : zoo()) {
        for (const std::string& line : family.correct) {
            const schedule base = *parse_schedule("app " + line + "\n", "zoo");
            const explore_outcome done = explore(family.application, base.application, family.plan,
                                                 {.seed = 7, .trials_max = 150});
            EXPECT_FALSE(done.found) << line << "\n" << to_text(*done.found);
            EXPECT_EQ(done.inconclusive, 0U) << line;
        }
    }
}

TEST(zoo, a_correct_variant_has_its_whole_time_to_settle_after_a_late_message) {
    const schedule late = *parse_schedule(
        "app primary-backup variant=acked\nn2 write y 1\ndelay n1 -> n3 replicate #1 by 34s\n");
    const auto family = std::ranges::find(zoo(), late.application.name,
                                          [](const bug_family& it) { return it.application.name; });
    EXPECT_EQ(run(family->application, late).verdict, verdict::holds);
}

TEST(zoo, has_correct_variants_without_a_bug) {
    for (const bug_family& family : zoo()) {
        for (const std::string& line : family.correct) {
            const auto read = parse_schedule("app " + line + "\n", "zoo");
            ASSERT_TRUE(read) << line;
            EXPECT_TRUE(check_schedule(family.application, *read)) << line;
            EXPECT_FALSE(read->application.parameters.contains("bug")) << line;
        }
    }
}

}  // namespace zoo_test
