// Parsing a campaign file: its units of work, its digest, and its errors.

#include <fstream>
#include <numeric>

#include <gtest/gtest.h>

#include <any_draws.hpp>
#include <cli/campaign/campaign.hpp>
#include <cli/report/failure.hpp>
#include <partita/text/list.hpp>
#include <relay_application.hpp>
#include <temporary_directory.hpp>

namespace partita::cli::campaign_test {

using test::any_below;

const session& here() {
    static const session instance{{{test::relay_application()}}, "partita", {}, nullptr};
    return instance;
}

campaign read(const std::string& text, const std::filesystem::path& directory = ".") {
    return parse_campaign(here(), text, "c", directory);
}

std::string refusal(const std::string& text, const std::filesystem::path& directory = ".") {
    try {
        (void)read(text, directory);
        return "read";
    } catch (const failure& refused) {
        return refused.what();
    }
}

TEST(campaign, is_split_into_units_independent_of_the_shard_count) {
    const campaign parsed =
        read("explore relay --seeds 5..8 --trials 100\nexhaust relay --parts 3\n");
    ASSERT_EQ(parsed.lines.size(), 2u);
    EXPECT_EQ(parsed.units, 7u);
    EXPECT_EQ(std::get<random_search>(parsed.lines[0].search).first_seed, 5u);
    EXPECT_EQ(unit_at(parsed, 3).index, 3u);
    EXPECT_EQ(unit_at(parsed, 4).line, &parsed.lines[1]);
    EXPECT_EQ(unit_at(parsed, 6).index, 2u);
}

TEST(campaign, has_a_digest_of_its_commands_and_input_files) {
    const test::temporary_directory directory;
    std::ofstream(directory / "one.schedule") << "app relay nodes=2\nn1 put 1\n";
    const std::string text = "exhaust relay --schedule one.schedule\n";
    const std::string before = read(text, directory.path()).digest;
    EXPECT_EQ(read("# again\n" + text, directory.path()).digest, before);
    EXPECT_EQ(read("exhaust  'relay' --schedule one.schedule", directory.path()).digest, before);
    EXPECT_NE(read(text + "explore relay\n", directory.path()).digest, before);
    std::ofstream(directory / "one.schedule") << "app relay nodes=2\nn1 put 2\n";
    EXPECT_NE(read(text, directory.path()).digest, before);
}

TEST(campaign, replays_a_directory_with_one_unit_per_file) {
    const test::temporary_directory directory;
    std::ofstream(directory / "b.schedule") << "app relay nodes=2\nn1 put 1\n";
    std::ofstream(directory / "a.schedule") << "app relay nodes=2\nn1 put 2\n";
    const campaign parsed = read("regress .", directory.path());
    EXPECT_EQ(parsed.units, 2u);
    EXPECT_EQ(joined(std::get<regression_search>(parsed.lines[0].search).commands[0], " "),
              "replay ./a.schedule");
}

TEST(campaign, reports_errors_with_their_line) {
    EXPECT_EQ(refusal("# only a comment\n"),
              "c: expected a line such as 'explore kv --seeds 1..100 --trials 1000'");
    EXPECT_EQ(refusal("\nfind relay"),
              "c:2: expected explore, exhaust, test, crash-test or regress, followed by arguments");
    EXPECT_EQ(refusal("explore relays"),
              "c:1: unknown application 'relays': expected one of relay");
    EXPECT_EQ(refusal("explore relay --seeds 9..3"),
              "c:1: --seeds 9..3: expected a number, or a range such as 1..100 of up to 1,000,000");
    EXPECT_TRUE(refusal("explore relay --jobs 3").starts_with("c:1: explore: "));
    EXPECT_TRUE(refusal("exhaust relay --omissions many").starts_with("c:1: --omissions many: "));
    EXPECT_TRUE(refusal("regress nowhere").starts_with("c:1: "));
    EXPECT_TRUE(
        refusal("explore relay --with 'n1 put 1' --commands 2").starts_with("c:1: --commands"));
}

TEST(campaign, of_arbitrary_words_is_parsed_or_rejected_in_one_line) {
    const std::vector<std::string> vocabulary{
        "explore", "exhaust", "regress",   "relay",   "--seeds",     "1..3",       "--trials",
        "5",       "--parts", "--kinds",   "crash",   "all",         "omission=1", "--help",
        "--",      "''",      "\n",        "--nodes", "2",           "9..1",       "--set",
        "a=b",     "-x",      "--version", "'",       "--tolerance", "--with",     "n1 put",
        "#",       "\\",      "=",         "--seed=4"};
    test::expect_always([&] {
        std::string text = any_below(2) == 0 ? "explore relay " : "exhaust relay ";
        for (std::size_t count = any_below(8); count > 0; --count)
            text += vocabulary[any_below(vocabulary.size())] + " ";
        RC_LOG() << text;
        try {
            const campaign parsed = read(text);
            std::uint64_t units = 0;
            for (const campaign_line& each : parsed.lines) units += each.units;
            RC_ASSERT(units == parsed.units);
            RC_ASSERT(parsed.digest == read(text).digest);
        } catch (const failure& refused) {
            const std::string message = refused.what();
            RC_ASSERT(message.starts_with("c:"));
            RC_ASSERT(message.find('\n') == std::string::npos);
        }
    });
}

}  // namespace partita::cli::campaign_test
