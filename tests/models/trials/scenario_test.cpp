#include <partita/trials/scenario.hpp>

#include <gtest/gtest.h>

#include <partita/applications/commit.hpp>

namespace scenario_test {

using namespace partita;

constexpr std::string_view lost_commit = R"(# The coordinator tells its caller too early.
app lampson-2pc nodes=4

# All is well,
n1 broadcast 41
----
n1 broadcast 41 : OK

# and then one commit is lost.
n1 broadcast 42
omit n1 -> n3 commit #2
omit n1 -> n3 abort #1
----
n1 broadcast 42 : OK
omit n1 -> n3 commit #2
omit n1 -> n3 abort #1 : NOT MET

verdict
----
violated: reliable-broadcast: ok but not delivered by all
because the caller was told ok, but n3 never delivered 42
)";

scenario read(std::string_view text) {
    auto result = parse_scenario(text, "s");
    if (!result) throw std::runtime_error(result.error().message);
    return *result;
}
outcome run_scenario(const scenario& it) { return run(commit::lampson_2pc(), it.schedule); }
std::string error_of(std::string_view text) {
    const auto result = parse_scenario(text, "s");
    return result ? "no error" : result.error().message;
}
std::string mismatch_of(std::string_view text) {
    const scenario it = read(text);
    const auto wrong = mismatch(it, run_scenario(it));
    return wrong ? std::to_string(wrong->line) + ": " + wrong->message : "none";
}
std::string replaced(std::string_view text, std::string_view part, std::string_view replacement) {
    std::string result(text);
    return result.replace(result.find(part), part.size(), replacement);
}

TEST(scenario, is_a_schedule_in_blocks_with_expected_output) {
    const scenario it = read(lost_commit);
    EXPECT_TRUE(it.has_expectations());
    ASSERT_EQ(it.blocks.size(), 3U);
    EXPECT_EQ(it.blocks[1].expected.size(), 3U);
    EXPECT_EQ(it.schedule.steps.size(), 2U);
    EXPECT_EQ(mismatch_of(lost_commit), "none");
    EXPECT_EQ(rewritten(it, run_scenario(it)), lost_commit);
}

TEST(scenario, reports_the_first_line_that_differs) {
    EXPECT_EQ(mismatch_of(replaced(lost_commit, "broadcast 42 : OK", "broadcast 42 : FAIL, error")),
              "14: - n1 broadcast 42 : FAIL, error\n+ n1 broadcast 42 : OK");
    EXPECT_EQ(mismatch_of(replaced(lost_commit, "\nomit n1 -> n3 abort #1 : NOT MET", "")),
              "16: - (nothing more)\n+ omit n1 -> n3 abort #1 : NOT MET");
    EXPECT_EQ(mismatch_of(replaced(lost_commit, "41 : OK\n", "41 : OK\nand more\n")),
              "8: - and more\n+ (nothing more)");
}

TEST(scenario, without_a_verdict_must_hold) {
    const std::string silent(lost_commit.substr(0, lost_commit.find("verdict")));
    EXPECT_EQ(mismatch_of(silent).substr(0, 59),
              "17: - holds (the default without `verdict`)\n+ violated: rel");
    const scenario it = read(silent);
    EXPECT_EQ(rewritten(it, run_scenario(it)), lost_commit);
}

TEST(scenario, without_expectations_gets_them_by_a_rewrite) {
    const scenario it = read("app lampson-2pc\nn1 broadcast 7 # seven\n");
    EXPECT_FALSE(it.has_expectations());
    EXPECT_EQ(mismatch(it, run_scenario(it)), std::nullopt);
    EXPECT_EQ(rewritten(it, run_scenario(it)),
              "app lampson-2pc\nn1 broadcast 7 # seven\n----\nn1 broadcast 7 : OK\n");
}

TEST(scenario, errors_name_the_line_of_the_file) {
    EXPECT_EQ(error_of("app a\nn1 go\n----\nanything { goes\n\nwait soon\n"),
              "s:6:6: expected a duration such as 1500ms (units ns, us, ms, s, m, h), found "
              "\"soon\"");
    EXPECT_EQ(error_of("app a\nverdict\nverdict\n"), "s:3:1: a second `verdict`");
    EXPECT_EQ(error_of("app a\nverdict\nn1 go\n"), "s:3:1: a step after `verdict`");
    EXPECT_EQ(error_of("app a\nn1 go }\n"), "s:2:7: unmatched } (quote it to use it as a word)");
}

}  // namespace scenario_test
