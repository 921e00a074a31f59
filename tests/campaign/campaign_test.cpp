// What a campaign file comes to: its units of work, its digest, and what is wrong with it.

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
    static const session made{"partita", {test::relay_application()}, {}, nullptr};
    return made;
}

campaign read(const std::string& text, const std::filesystem::path& beside = ".") {
    return parse_campaign(here(), text, "c", beside);
}

std::string refusal(const std::string& text, const std::filesystem::path& beside = ".") {
    try {
        (void)read(text, beside);
        return "read";
    } catch (const failure& refused) {
        return refused.what();
    }
}

TEST(campaign, is_cut_into_units_that_no_number_of_shards_changes) {
    const campaign made =
        read("explore relay --seeds 5..8 --trials 100\nexhaust relay --parts 3\n");
    ASSERT_EQ(made.lines.size(), 2u);
    EXPECT_EQ(made.units, 7u);
    EXPECT_EQ(std::get<random_search>(made.lines[0].search).first_seed, 5u);
    EXPECT_EQ(unit_at(made, 3).index, 3u);
    EXPECT_EQ(unit_at(made, 4).line, &made.lines[1]);
    EXPECT_EQ(unit_at(made, 6).index, 2u);
}

TEST(campaign, has_the_digest_of_all_that_it_says_and_reads) {
    const test::temporary_directory beside;
    std::ofstream(beside / "one.schedule") << "app relay nodes=2\nn1 put 1\n";
    const std::string text = "exhaust relay --schedule one.schedule\n";
    const std::string before = read(text, beside.path()).digest;
    EXPECT_EQ(read("# again\n" + text, beside.path()).digest, before);
    EXPECT_EQ(read("exhaust  'relay' --schedule one.schedule", beside.path()).digest, before);
    EXPECT_NE(read(text + "explore relay\n", beside.path()).digest, before);
    std::ofstream(beside / "one.schedule") << "app relay nodes=2\nn1 put 2\n";
    EXPECT_NE(read(text, beside.path()).digest, before);
}

TEST(campaign, replays_a_directory_a_unit_a_file) {
    const test::temporary_directory beside;
    std::ofstream(beside / "b.schedule") << "app relay nodes=2\nn1 put 1\n";
    std::ofstream(beside / "a.schedule") << "app relay nodes=2\nn1 put 2\n";
    const campaign made = read("regress .", beside.path());
    EXPECT_EQ(made.units, 2u);
    EXPECT_EQ(joined(std::get<regression_search>(made.lines[0].search).commands[0], " "),
              "replay ./a.schedule");
}

TEST(campaign, that_is_wrong_is_told_with_its_line) {
    EXPECT_EQ(refusal("# only a comment\n"),
              "c: expected a line such as 'explore kv --seeds 1..100 --trials 1000'");
    EXPECT_EQ(refusal("\nfind relay"),
              "c:2: expected explore, exhaust or regress, followed by arguments");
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

TEST(campaign, of_any_words_is_read_or_refused_in_one_line) {
    const std::vector<std::string> known{
        "explore", "exhaust", "regress",   "relay",   "--seeds",     "1..3",       "--trials",
        "5",       "--parts", "--kinds",   "crash",   "all",         "omission=1", "--help",
        "--",      "''",      "\n",        "--nodes", "2",           "9..1",       "--set",
        "a=b",     "-x",      "--version", "'",       "--tolerance", "--with",     "n1 put",
        "#",       "\\",      "=",         "--seed=4"};
    test::expect_always([&] {
        std::string text = any_below(2) == 0 ? "explore relay " : "exhaust relay ";
        for (std::size_t count = any_below(8); count > 0; --count)
            text += known[any_below(known.size())] + " ";
        RC_LOG() << text;
        try {
            const campaign made = read(text);
            std::uint64_t units = 0;
            for (const campaign_line& each : made.lines) units += each.units;
            RC_ASSERT(units == made.units);
            RC_ASSERT(made.digest == read(text).digest);
        } catch (const failure& refused) {
            const std::string message = refused.what();
            RC_ASSERT(message.starts_with("c:"));
            RC_ASSERT(message.find('\n') == std::string::npos);
        }
    });
}

}  // namespace partita::cli::campaign_test
