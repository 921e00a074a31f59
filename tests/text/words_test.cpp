// UTF-8, quoting, numbers, lists and digests.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <partita/text/hash.hpp>
#include <partita/text/json.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

namespace words_test {

using namespace partita;
using namespace std::string_literals;

// ---- utf8 ----

TEST(utf8, decodes_the_first_code_point) {
    const auto check = [](std::string_view text, char32_t code, std::size_t size) {
        EXPECT_EQ(first_letter(text).code, code) << text;
        EXPECT_EQ(first_letter(text).size, size) << text;
    };
    check("ab", 'a', 1);
    check(std::string_view("\0", 1), 0, 1);
    check("\xc3\xa9t\xc3\xa9", 0xe9, 2);
    check("\xe2\x82\xac", 0x20ac, 3);
    check("\xf0\x9f\x8e\xbb", 0x1f3bb, 4);
    check("\xf4\x8f\xbf\xbf", 0x10ffff, 4);
}

TEST(utf8, refuses_malformed_sequences) {
    const std::vector<std::string> table{"",
                                         "\x80",
                                         "\xc3",
                                         "\xc3(",
                                         "\xc0\xaf",
                                         "\xc1\xbf",
                                         "\xe0\x9f\xbf",
                                         "\xed\xa0\x80",
                                         "\xe2\x82",
                                         "\xf0\x8f\xbf\xbf",
                                         "\xf4\x90\x80\x80",
                                         "\xf5\x80\x80\x80",
                                         "\xff",
                                         "\xe2(\xa1"};
    for (const std::string& text : table) {
        EXPECT_EQ(first_letter(text).size, 0U) << escaped(text);
        EXPECT_EQ(is_utf8("a" + text), text.empty()) << escaped(text);
    }
}

RC_GTEST_PROP(utf8, code_points_round_trip, ()) {
    const auto code = static_cast<char32_t>(*rc::gen::inRange<std::uint32_t>(0, 0x110000));
    std::string text;
    append_utf8(text, code);
    const bool is_surrogate = code >= 0xd800 && code <= 0xdfff;
    RC_ASSERT(is_utf8(text) != is_surrogate);
    if (is_surrogate) return;
    RC_ASSERT(first_letter(text).code == code);
    RC_ASSERT(first_letter(text).size == text.size());
}

TEST(utf8, one_leading_byte_order_mark_is_removed) {
    EXPECT_EQ(without_mark("\xef\xbb\xbf\xef\xbb\xbf"s + "a"), "\xef\xbb\xbf"s + "a");
    EXPECT_EQ(without_mark("a"), "a");
}

// ---- quote ----

TEST(quote, escapes_special_and_unprintable_characters) {
    EXPECT_EQ(in_quotes("a \"b\" \\ \n\t\r\x7f\xff \xc3\xa9"), R"("a \"b\" \\ \n\t\x0d\x7f\xff )"
                                                               "\xc3\xa9\"");
    EXPECT_EQ(escaped("a \"b\" \\ \n\x1b"), R"(a "b" \\ \n\x1b)");
    EXPECT_EQ(escaped(" "), "\\x20");
    EXPECT_EQ(escaped("  a  "), "\\x20 a \\x20");
    EXPECT_EQ(escaped("\xe2\x80\xae"), "\\xe2\\x80\\xae") << "right-to-left override";
    EXPECT_EQ(hex_escape('\x1b'), "\\x1b");
}

TEST(quote, truncates_a_long_word_at_a_character_boundary) {
    EXPECT_EQ(shown(std::string(40, 'a')), '"' + std::string(40, 'a') + '"');
    EXPECT_EQ(shown(std::string(41, 'a')), '"' + std::string(40, 'a') + "...\"");
    const std::string text = std::string(39, 'a') + "\xe2\x82\xac" + "bc";
    EXPECT_EQ(shown(text), '"' + std::string(39, 'a') + "...\"");
}

TEST(quote, an_invalid_escape_is_reported_with_its_position) {
    EXPECT_EQ(unescaped("a\\tb\\\\\\n\\x41\\\""), "a\tb\\\nA\"");
    for (const char* text : {"ab\\", "ab\\q", "ab\\x", "ab\\x1", "ab\\xg0", "ab\\x-1"}) {
        const auto read = unescaped(text);
        ASSERT_FALSE(read) << text;
        EXPECT_EQ(read.error(), 2U) << text;
    }
}

RC_GTEST_PROP(quote, any_bytes_round_trip_through_escaping, (const std::string& bytes)) {
    const std::string line = escaped(bytes);
    RC_ASSERT(unescaped(line) == bytes);
    RC_ASSERT(is_utf8(line));
    RC_ASSERT(std::none_of(line.begin(), line.end(), is_control));
    const std::string quoted = in_quotes(bytes);
    RC_ASSERT(unescaped(quoted.substr(1, quoted.size() - 2)) == bytes);
}

TEST(quote, a_log_line_has_no_control_characters_and_a_bounded_length) {
    EXPECT_EQ(without_controls("a\n\x1b[2J\x7f", 10), R"(a\n\x1b[2J)");
}

TEST(legible, escapes_what_a_terminal_would_act_on) {
    const std::string text = "\\ \xc3\xa9\t\n\x1b \xc2\x9b \xe2\x80\xae\xe2\x80\xac \xff";
    const std::string rest = R"(\x1b \xc2\x9b \xe2\x80\xae\xe2\x80\xac \xff)";
    EXPECT_EQ(legible(text), "\\ \xc3\xa9\\t\\n" + rest);
    EXPECT_EQ(legible_lines(text), "\\ \xc3\xa9\t\n" + rest);
    EXPECT_EQ(legible(legible(text)), legible(text));
    EXPECT_EQ(json_quoted("\x7f\xc2\x9b\xc3\xa9"), "\"\\u007f\\u009b\xc3\xa9\"");
    EXPECT_EQ(legible_command({"a b", "it's\x1b\\"}), R"('a b' $'it\x27s\x1b\\')");
}

TEST(quote, quotes_words_for_a_shell) {
    EXPECT_EQ(shell_line({"a", "--b=1,2", "", "it's", "$x y"}), R"(a --b=1,2 '' 'it'\''s' '$x y')");
}

// ---- number ----

TEST(number, is_read_strictly) {
    EXPECT_EQ(parse_number("0"), 0U);
    EXPECT_EQ(parse_number("18446744073709551615"), UINT64_MAX);
    EXPECT_EQ(parse_number<std::int64_t>("-9223372036854775808"), INT64_MIN);
    for (const char* text :
         {"", " 1", "1 ", "+1", "-1", "0x1", "1.0", "1e3", "a", "1,000", "18446744073709551616"}) {
        EXPECT_EQ(parse_number(text), std::nullopt) << text;
    }
}

TEST(number, is_checked_against_its_range) {
    EXPECT_EQ(parse_number<int>("3", 3, 5), 3);
    EXPECT_EQ(parse_number<int>("5", 3, 5), 5);
    EXPECT_EQ(parse_number<int>("2", 3, 5), std::nullopt);
    EXPECT_EQ(parse_number<int>("6", 3, 5), std::nullopt);
    EXPECT_EQ(parse_number<std::uint16_t>("65536"), std::nullopt);
}

TEST(number, is_printed_with_separators_and_a_plural_noun) {
    EXPECT_EQ(grouped(0), "0");
    EXPECT_EQ(grouped(999), "999");
    EXPECT_EQ(grouped(4'096), "4,096");
    EXPECT_EQ(grouped(UINT64_MAX), "18,446,744,073,709,551,615");
    EXPECT_EQ(counted(1, "trial"), "1 trial");
    EXPECT_EQ(counted(4'096, "trial"), "4,096 trials");
}

TEST(number, is_printed_and_parsed_as_hexadecimal) {
    EXPECT_EQ(to_hex(0xfedcba), "0000000000fedcba");
    EXPECT_TRUE(is_hex("0af", 3));
    EXPECT_FALSE(is_hex("0aF", 3));
    EXPECT_FALSE(is_hex("0af", 4));
    EXPECT_EQ(parse_hex("fF"), 255U);
    for (const char* text : {"", "0x1", "-1", "g", "12345678123456781"}) {
        EXPECT_EQ(parse_hex(text), std::nullopt) << text;
    }
    for (const char* text : {"1", "1g", "AB", "0x"}) {
        EXPECT_EQ(parse_hex_bytes(text), std::nullopt) << text;
    }
}

RC_GTEST_PROP(number, round_trips,
              (std::uint64_t number, const std::vector<std::uint8_t>& octets)) {
    RC_ASSERT(parse_number(std::to_string(number)) == number);
    RC_ASSERT(parse_hex(to_hex(number)) == number);
    std::vector<std::byte> bytes;
    for (const std::uint8_t each : octets) bytes.push_back(std::byte{each});
    RC_ASSERT(parse_hex_bytes(to_hex(bytes)) == bytes);
}

// ---- list ----

TEST(list, is_joined) {
    struct thing {
        std::string name;
    };
    const std::vector<thing> things{{"a"}, {""}, {"c"}};
    EXPECT_EQ(joined({}), "");
    EXPECT_EQ(joined({"a", "b"}), "a, b");
    EXPECT_EQ(joined(std::array<std::string_view, 2>{"a", "b"}, " or "), "a or b");
    EXPECT_EQ(joined_names(things, &thing::name), "a, , c");
    const auto unknown = fail_unknown("unknown thing 'x'", std::vector<std::string>{"a", "b"});
    EXPECT_EQ(unknown.value().code, error_code::unknown_name);
    EXPECT_EQ(unknown.value().message, "unknown thing 'x': expected one of a, b");
}

// ---- hash ----

TEST(hash, matches_the_published_test_vectors) {
    // Test vectors of the FNV reference code and of splitmix64 from the seed 0.
    static_assert(name_hash("") == 0xcbf29ce484222325ULL);
    static_assert(name_hash("foobar") == 0x85944171f73967e8ULL);
    static_assert(mix_bits(0) == 0xe220a8397b1dcdafULL);
    static_assert(mix_bits(golden_step) == 0x6e789e6aa1b965f4ULL);
}

}  // namespace words_test
