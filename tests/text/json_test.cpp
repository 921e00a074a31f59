#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <partita/text/json.hpp>
#include <partita/text/utf8.hpp>

namespace json_test {

using namespace partita;

/// Returns the error that the given reader reports for a text.
template <typename Read>
std::string refusal(std::string_view text, const Read& read, const json_bounds& bounds = {}) {
    const auto done = read_json(text, "a.json", bounds, [&](const json_reader& root) {
        (void)read(root);
        return 0;
    });
    return done ? "read" : done.error().message;
}

std::string fault_of(std::string_view text, const json_bounds& bounds = {}) {
    return refusal(
        text, [](const json_reader&) { return 0; }, bounds);
}

TEST(json, is_read_into_a_known_structure) {
    struct thing {
        std::string name;
        std::int64_t count = 0;
        std::vector<std::string> words;
        bool operator==(const thing&) const = default;
    };
    const auto read =
        read_json(R"( {"words": ["a", "\u00e9"], "count":7, "name":"x", "none":null} )", "a.json",
                  {}, [](const json_reader& from) {
                      from.expect_keys({"count", "name", "words"}, {"none", "more"});
                      EXPECT_TRUE(from["none"].is_null());
                      EXPECT_FALSE(from.has("more"));
                      thing result{from["name"].text(), from["count"].count(), {}};
                      for (const json_reader& each : from["words"].items()) {
                          result.words.push_back(each.text());
                      }
                      return result;
                  });
    EXPECT_EQ(read, (thing{"x", 7, {"a", "\xc3\xa9"}}));
}

TEST(json, values_of_another_kind_are_refused_with_their_path) {
    const auto count_of_b = [](const json_reader& from) {
        return from["a"].items().at(1)["b"].count();
    };
    const std::vector<std::pair<std::string, std::string>> table{
        {"7", "$: expected an object, found 7"},
        {R"({"a":{}})", "$.a: expected an array, found an object"},
        {R"({"a":[0,"x"]})", "$.a[1]: expected an object, found \"x\""},
        {R"({"a":[0,[]]})", "$.a[1]: expected an object, found an array"},
        {R"({"a":[0,{"c":1}]})", "$.a[1]: the key \"b\" is missing"},
        {R"({"a":[0,{"b":1,"b":1}]})", "$.a[1]: the key \"b\" is given twice"},
        {R"({"a":[0,{"b":null}]})", "$.a[1].b: expected an integer from 0 to 2^63 - 1, found null"},
        {R"({"a":[0,{"b":true}]})", "$.a[1].b: expected an integer from 0 to 2^63 - 1, found true"},
        {R"({"a":[0,{"b":-1}]})", "$.a[1].b: expected an integer from 0 to 2^63 - 1, found -1"},
        {R"({"a":[0,{"b":9223372036854775808}]})",
         "$.a[1].b: expected an integer from 0 to 2^63 - 1, found 9223372036854775808"},
        {R"({"a":[0,{"b":1e3}]})", "$.a[1].b: expected a 64-bit integer, found \"1e3\""},
    };
    for (const auto& [text, message] : table) {
        EXPECT_EQ(refusal(text, count_of_b), "a.json: " + message) << text;
    }
    EXPECT_EQ(refusal("[1]", [](const json_reader& from) { return from.items()[0].text(); }),
              "a.json: $[0]: expected a string, found 1");
    EXPECT_EQ(
        refusal(R"({"odd key":1})", [](const json_reader& from) { return from["odd key"].text(); }),
        "a.json: $[\"odd key\"]: expected a string, found 1");
}

TEST(json, required_and_unknown_keys_are_checked) {
    const auto expect_a = [](const json_reader& from) {
        from.expect_keys({"a"}, {"b"});
        return 0;
    };
    EXPECT_EQ(refusal(R"({"b":1,"a":1})", expect_a), "read");
    EXPECT_EQ(refusal("{}", expect_a), "a.json: $: the key \"a\" is missing");
    EXPECT_EQ(refusal(R"({"a":1,"c":1})", expect_a), "a.json: $: the key \"c\" is unknown");
    EXPECT_EQ(refusal(R"({"a":1,"a":1})", expect_a), "a.json: $: the key \"a\" is given twice");
}

TEST(json, a_reader_may_refuse_with_its_own_message) {
    const auto read = read_json("[0]", "a.json", {}, [](const json_reader& from) -> int {
        from.items()[0].refuse("too new", error_code::unsupported);
    });
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().message, "a.json: $[0]: too new");
    EXPECT_EQ(read.error().code, error_code::unsupported);
}

TEST(json, syntax_errors_name_line_and_column) {
    EXPECT_EQ(fault_of("{\n  \"a\":nul}"),
              "a.json:2:10: not JSON: syntax error while parsing value - invalid literal");
    EXPECT_EQ(fault_of("[1e400]"), "a.json:1:6: a number that is out of range");
    for (const char* text : {"", "[", "[1,]", "{'a':1}", "{\"a\"}", "[1] 2", "\"\xff\"", "\"\n\"",
                             "\"\\ud800\"", "01", "+1", "NaN", "// 1\n1"}) {
        const std::string fault = fault_of(text);
        EXPECT_TRUE(fault.starts_with("a.json:1:") || fault.starts_with("a.json:2:")) << fault;
        EXPECT_EQ(fault.find('\n'), std::string::npos) << fault;
    }
}

TEST(json, bounds_are_enforced_while_parsing) {
    const json_bounds bounds{.noun = "a toy",
                             .bytes_max = 20,
                             .depth_max = 2,
                             .elements_max = 2,
                             .elements_max_under = {{"long", 3}}};
    EXPECT_EQ(fault_of("[1,2]", bounds), "read");
    EXPECT_EQ(fault_of("[1,2,3]", bounds), "a.json: $: more than 2 elements");
    EXPECT_EQ(fault_of(R"({"long":[1,2,3]})", bounds), "read");
    EXPECT_EQ(fault_of(R"({"long":[1,2,3,4]})", bounds), "a.json: $.long: more than 3 elements");
    EXPECT_EQ(fault_of(R"({"a":1,"b":1,"c":1})", bounds), "a.json: $: more than 2 keys");
    EXPECT_EQ(fault_of(R"([0,{"a":[]}])", bounds), "a.json: $[1].a: nested deeper than a toy is");
    EXPECT_EQ(fault_of(std::string(21, ' '), bounds), "a.json:1:1: more than 20 bytes");
    EXPECT_EQ(fault_of(std::string(1'000'000, '[')).substr(0, 10), "a.json: $[");
}

TEST(json, is_written_in_the_order_of_the_calls) {
    const std::string text = json_object{}
                                 .text("z", "a\"\n\x01")
                                 .number("n", UINT64_MAX)
                                 .signed_number("s", INT64_MIN)
                                 .real("r", 1.0 / 3)
                                 .flag("f", true)
                                 .raw("x", json_array({"null", json_texts({"a", "b"})}))
                                 .raw("y", json_numbers({1, 2}))
                                 .done();
    EXPECT_EQ(text, R"({"z":"a\"\n\u0001","n":18446744073709551615,"s":-9223372036854775808,)"
                    R"("r":0.333,"f":true,"x":[null,["a","b"]],"y":[1,2]})");
    EXPECT_EQ(json_object{}.done(), "{}");
    EXPECT_EQ(json_quoted("\xff\xc3\xa9"), "\"\xef\xbf\xbd\xc3\xa9\"") << "replaced";
}

RC_GTEST_PROP(json, texts_round_trip, (const std::string& bytes)) {
    const auto read = read_json(json_object{}.text("a", bytes).done(), "a.json", {},
                                [](const json_reader& from) { return from["a"].text(); });
    RC_ASSERT(read.has_value());
    RC_ASSERT(is_utf8(*read));
    RC_ASSERT(!is_utf8(bytes) || *read == bytes);
}

RC_GTEST_PROP(json, never_crashes_on_any_text, (const std::string& text)) {
    const auto read = parse_json(text);
    if (!read) RC_ASSERT(read.error().message.find('\n') == std::string::npos);
}

}  // namespace json_test
