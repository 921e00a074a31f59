#include <gtest/gtest.h>

#include <string>

#include <partita/text/masks.hpp>

namespace partita::secrets_test {
namespace {

std::string masked_with(const std::string& value, const std::string& text) {
    mask_set masks;
    EXPECT_TRUE(masks.add("KEY", value, "shop_database"));
    const std::string result = masks.masked(text, masked_text::word);
    EXPECT_EQ(masks.masked(result, masked_text::word), result);
    EXPECT_EQ(unmasked(result, {{"KEY", value}}), text);
    return result;
}

TEST(secrets, a_value_is_masked_wherever_it_stands) {
    EXPECT_EQ(masked_with("Xk29fjqpZ", "password=BXk29fjqpZ&a Xk29fjqpZ"),
              "password=B{secret:KEY}&a {secret:KEY}");
}

TEST(secrets, a_short_value_is_masked_only_as_a_word) {
    EXPECT_EQ(masked_with("f3a9", R"(id 0f3a9c, key f3a9, "\nf3a9")"),
              R"(id 0f3a9c, key {secret:KEY}, "\n{secret:KEY}")");
}

TEST(secrets, a_value_that_was_cut_is_masked) {
    EXPECT_EQ(masked_with("Xk29fjqpZ81mmQ7a", "Xk29fjqpZ... | 81mmQ7a, Z81mmQ7a"),
              "{secret:KEY:0:9}... | 81mmQ7a, {secret:KEY:8:8}");
}

TEST(secrets, escaped_and_encoded_forms_are_masked) {
    const std::string value = R"(a"b&c d<e#f)";
    EXPECT_EQ(masked_with(value, R"("a\"b&c d<e#f")"), R"("{secret:KEY~json}")");
    EXPECT_EQ(masked_with(value, "a&quot;b&amp;c d&lt;e#f"), "{secret:KEY~xml}");
    EXPECT_EQ(masked_with(value, "a\"b&c\\x20d<e#f"), "{secret:KEY~label}");
    EXPECT_EQ(masked_with(value, "?a%22b%26c%20d%3Ce%23f"), "?{secret:KEY~url}");
    // The users are al, bob and anna.
    EXPECT_EQ(masked_with("Xk29fjqpZ", "Basic YWw6WGsyOWZqcXBa"), "Basic YWw6{secret:KEY~base64}");
    EXPECT_EQ(masked_with("Xk29fjqpZ", "Ym9iOlhrMjlmanFwWg=="), "Ym9iOl{secret:KEY~base64-1}g==");
    EXPECT_EQ(masked_with("Xk29fjqpZ", "YW5uYTpYazI5ZmpxcFo="), "YW5uYTp{secret:KEY~base64-2}o=");
}

TEST(secrets, the_password_of_an_address_and_the_lines_of_a_key_are_masked) {
    EXPECT_EQ(masked_with("postgres://al:Zq81@db/shop", "auth Zq81"), "auth {secret:KEY~password}");
    EXPECT_EQ(masked_with("BEGIN\nMIIEvQIBADAN\nEND", "1: MIIEvQIBADAN"), "1: {secret:KEY:6:12}");
}

TEST(secrets, a_line_keeps_its_words_on_request) {
    mask_set masks;
    ASSERT_TRUE(masks.add("KEY", "--user Xk29fjqpZ", ""));
    EXPECT_EQ(masks.masked("curl --user Xk29fjqpZ", masked_text::word), "curl {secret:KEY}");
    EXPECT_TRUE(
        masks.masked("curl --user Xk29fjqpZ", masked_text::line).ends_with(" {secret:KEY:7:9}"));
}

TEST(secrets, a_value_that_would_garble_results_is_not_masked) {
    mask_set masks;
    for (const char* const each :
         {"on", "8000", "10.0.0.1", "/var/lib", "violated", "shop_database"})
        EXPECT_FALSE(masks.add("KEY", each, "image: shop_database")) << each;
    ASSERT_TRUE(masks.add("KEY", "my_application_7", ""));
    EXPECT_EQ(masks.masked(R"({"application": 1})", masked_text::word), R"({"application": 1})");
}

TEST(secrets, a_part_is_masked_across_signs_unless_it_is_public) {
    EXPECT_EQ(masked_with("Ab1!Cd2#Ef3$Gh4", "is Ab1!Cd2#Ef..."), "is {secret:KEY:0:10}...");
    EXPECT_EQ(masked_with("tcp://shop_database:5432", "kill shop_database: now"),
              "kill shop_database: now");
}

std::string masked_as_declared(const std::string& value, const std::string& text,
                               masked_text kind) {
    mask_set masks;
    masks.add_declared("KEY", value, "");
    const std::string result = masks.masked(text, kind);
    EXPECT_EQ(masks.masked(result, kind), result);
    EXPECT_EQ(unmasked(result, {{"KEY", value}}), text);
    return result;
}

TEST(secrets, a_declared_value_is_masked_in_output_but_not_in_the_words_of_a_result) {
    for (const std::string each : {"1", "on", "3277", "true", "violated", "10.0.0.1", "/var/lib"}) {
        EXPECT_EQ(masked_as_declared(each, "x" + each + "x", masked_text::output),
                  "x{secret:KEY}x");
        EXPECT_EQ(masked_as_declared(each, "is " + each, masked_text::result), "is " + each);
    }
}

TEST(secrets, a_declared_value_in_a_command_must_be_set_apart) {
    const auto argument = [](const std::string& value, const std::string& word) {
        return masked_as_declared(value, word, masked_text::argument);
    };
    EXPECT_EQ(argument("1", "--pin=1"), "--pin={secret:KEY}");
    EXPECT_EQ(argument("1", "sleep 1; exit 1"), "sleep 1; exit 1");
    EXPECT_EQ(argument("true", "login -ptrue true.sh"), "login -p{secret:KEY} true.sh");
}

TEST(secrets, each_line_of_a_value_has_its_own_mark) {
    EXPECT_EQ(
        masked_as_declared("MIIEvQIBADANBg\nab\n", "MIIEvQIBADANBg\nab\n", masked_text::output),
        "{secret:KEY:0:14}\n{secret:KEY:15:2}\n");
}

TEST(secrets, values_that_overlap_are_both_masked) {
    mask_set masks;
    ASSERT_TRUE(masks.add("A", "Xk29fjqpZ", "") && masks.add("B", "qpZ81mmQ7", ""));
    EXPECT_EQ(masks.masked("Xk29fjqpZ81mmQ7", masked_text::output), "{secret:A}{secret:B:3:6}");
}

TEST(secrets, a_file_of_settings_hides_its_values_but_not_its_keys) {
    std::string users;
    for (int count = 0; count < 100; ++count)
        users += R"({"username": "al", "password": "Zq)" + std::to_string(count) + "Lm7vB3\"}, ";
    const std::string other = R"({"username": "guest", "password": null})";
    EXPECT_EQ(masked_as_declared(users, other, masked_text::output), other);
    EXPECT_EQ(masked_as_declared(users, "Zq99Lm7vB3", masked_text::output).find("Zq99"),
              std::string::npos);
}

TEST(secrets, only_a_drawn_value_is_not_guessable) {
    for (const char* const each : {"7391846", "hunter2", "Summer2024!", "correct horse"})
        EXPECT_TRUE(is_guessable(each)) << each;
    EXPECT_FALSE(is_guessable("Xk29fjqpZ"));
}

TEST(secrets, json_stays_valid) {
    ASSERT_TRUE(remember_secret("LIMIT", "71349026"));
    ASSERT_TRUE(remember_secret("TAB", "tQ81Marked\"Val"));
    const std::string json = R"({"at":71349026,"a":["71349026","\tQ81Marked\"Val"]})";
    const std::string result = masked(json);
    EXPECT_EQ(result, R"({"at":71349026,"a":["{secret:LIMIT}","\t{secret:TAB:1:9}\"Val"]})");
    EXPECT_EQ(unmasked(result, {{"LIMIT", "71349026"}, {"TAB", "tQ81Marked\"Val"}}), json);
}

TEST(secrets, only_a_whole_mark_with_a_value_is_replaced) {
    const std::string text =
        "{secret:} {secret:A B} {secret:B} {secret:A~rot} {secret:A:1} {secret:A";
    EXPECT_EQ(unmasked(text, {{"A", "x"}}), text);
    EXPECT_EQ(marked_names(text + "}"), (std::vector<std::string>{"A", "B"}));
    EXPECT_EQ(unmasked("{secret:A:9:9}.{secret:A}", {{"A", "{secret:A}"}}), "}.{secret:A}");
}

}  // namespace
}  // namespace partita::secrets_test
