// The words of a campaign file: they are split as in a shell, and no input crashes the parser.

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <any_draws.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::shell_words_test {

using test::any_below;
using all_lines = std::vector<word_line>;

all_lines read(const std::string& text) {
    const auto lines = shell_words(text, "c");
    EXPECT_TRUE(lines) << (lines ? "" : lines.error().message);
    return lines.value_or(all_lines{});
}

std::string refusal(const std::string& text) {
    const auto lines = shell_words(text, "c");
    return lines ? "read" : lines.error().message;
}

TEST(shell_words, are_split_as_by_a_shell_without_expansion) {
    EXPECT_EQ(read("# nothing\n\nexplore  kv\t--trials 5 # five\r\n"),
              (all_lines{{3, {"explore", "kv", "--trials", "5"}}}));
    EXPECT_EQ(read("a 'b c'd \"e\\\"f\" '' $HOME g#h *"),
              (all_lines{{1, {"a", "b cd", "e\"f", "", "$HOME", "g#h", "*"}}}));
    EXPECT_EQ(read("a \\\n  b\\ c\nd"), (all_lines{{1, {"a", "b c"}}, {3, {"d"}}}));
}

TEST(shell_words, of_a_continued_line_have_the_number_of_the_first_word) {
    EXPECT_EQ(read("'' \\\n a"), (all_lines{{1, {"", "a"}}}));
}

TEST(shell_words, that_are_unterminated_are_reported_with_their_line) {
    EXPECT_EQ(refusal("a\nb 'c\nd'"), "c:2: expected a closing ' on this line");
    EXPECT_EQ(refusal("a \"b"), "c:1: expected a closing \" on this line");
    EXPECT_EQ(refusal("a\n\\"), "c:2: expected a character after the backslash");
    EXPECT_EQ(refusal(std::string("a\0b", 3)), "c:1: expected text, found a null byte");
}

TEST(shell_words, round_trip_through_shell_line) {
    test::expect_always([] {
        const std::string alphabet = "ab #'\"\\$*\t-=";
        std::string text;
        all_lines expected;
        for (std::size_t line = 1 + any_below(4); line > 0; --line) {
            std::vector<std::string> words(1 + any_below(5));
            for (std::string& word : words) {
                for (std::size_t size = any_below(6); size > 0; --size)
                    word += alphabet[any_below(alphabet.size())];
            }
            text += shell_line(words) + "\n";
            expected.push_back({expected.size() + 1, words});
        }
        RC_LOG() << text;
        const auto found = shell_words(text, "c");
        RC_ASSERT(found.has_value());
        RC_ASSERT(*found == expected);
    });
}

TEST(shell_words, of_any_bytes_are_words_or_one_line_of_error) {
    test::expect_always([] {
        const std::string alphabet("a'\"\\# \n\r\t\0\x80", 11);
        std::string text;
        for (std::size_t size = any_below(30); size > 0; --size)
            text += alphabet[any_below(alphabet.size())];
        const auto found = shell_words(text, "c");
        if (!found) {
            RC_ASSERT(found.error().message.starts_with("c:"));
            RC_ASSERT(found.error().message.find('\n') == std::string::npos);
            return;
        }
        const auto lines = static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
        std::size_t before = 0;
        for (const word_line& each : *found) {
            RC_ASSERT(each.number > before);
            RC_ASSERT(!each.words.empty());
            before = each.number;
        }
        RC_ASSERT(before <= lines + 1);
    });
}

}  // namespace partita::shell_words_test
