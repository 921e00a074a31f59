// A report is strict in what decides a result, and takes any bytes elsewhere.

#include <string>
#include <variant>
#include <vector>

#include <gtest/gtest.h>

#include <partita/processes/assertions.hpp>

namespace partita::report_lines_test {

using namespace std::string_literals;

std::string meaning_of(const std::string& line) {
    const auto report = parse_report(line);
    if (!report) return "refused";
    if (const auto* const it = std::get_if<program_assertion>(&*report))
        return it->name + (!it->is_evaluated ? " declared" : it->condition ? " true" : " false");
    if (std::holds_alternative<program_guidance>(*report)) return "guidance";
    if (std::holds_alternative<std::monostate>(*report)) return "ignored";
    return std::holds_alternative<logged_event>(*report) ? "event" : "other";
}

std::string details_of(const std::string& details) {
    const auto report = parse_report(R"({"always":"a","ok":false,"details":)" + details + "}");
    return report ? std::get<program_assertion>(*report).details : "refused";
}

std::vector<std::string> odd_values() {
    return {"\"\xff\"",
            R"("\udcff")",
            "\"a\x01\tb\"",
            "\"a\0b\""s,
            R"("\q")",
            R"({"ratio":nan})",
            "-inf",
            "1e999",
            "",
            "null",
            "7",
            "[]",
            "{'a': True}",
            R"({"file":1,"file":2})",
            R"("a"b")",
            R"("a\")",
            R"("a"}b")",
            R"({"a":1)",
            "[1,2",
            "1,2",
            R"({"a":nan,"ok":true,"hit":false})",
            std::string(1'000, '[') + std::string(1'000, ']'),
            std::string(256, '[') + std::string(256, ']')};
}

TEST(report_lines, have_the_same_meaning_with_any_details_or_location) {
    const std::string sdk = R"("hit":true,"must_hit":true,"assert_type":"always","id":"a")";
    for (const std::string key : {R"("details":)", R"("location":)"}) {
        for (const std::string& value : odd_values()) {
            for (const std::string ok : {"true", "false"}) {
                const std::string odd = key + value;
                for (const std::string& line :
                     {R"({"always":"a","ok":)" + ok + "," + odd + "}",
                      "{" + odd + R"(, "always": "a", "ok": )" + ok + "}",
                      R"({"antithesis_assert":{)" + odd + "," + sdk + R"(,"condition":)" + ok +
                          "}}",
                      R"({"antithesis_assert":{"condition":)" + ok + "," + sdk + "," + odd + "}}"})
                    EXPECT_EQ(meaning_of(line), "a " + ok) << line.substr(0, 200);
            }
        }
    }
}

TEST(report_lines, show_details_that_are_not_json_as_a_string) {
    EXPECT_EQ(details_of(R"({"a":[1,NaN]})"), R"({"a": [1, "NaN"]})");
    EXPECT_EQ(details_of("[1,nan]"), R"("[1,nan]")");
    EXPECT_EQ(details_of("\"a\xff\""), R"("a\\xff")");
}

TEST(report_lines, ignore_guidance_without_a_number) {
    const std::string start =
        R"({"antithesis_guidance":{"hit":true,"guidance_type":"numeric","maximize":true,"id":"a",)"
        R"("guidance_data":{"right":1,"left":)";
    for (const std::string value :
         {"null", R"("Infinity")", "nan", "-Infinity", "1e999", "[\"\xff"}) {
        EXPECT_EQ(meaning_of(start + value + "}}}"), "ignored") << value;
        EXPECT_EQ(meaning_of(R"({"maximize":"a","value":)" + value + "}"), "ignored") << value;
    }
    EXPECT_EQ(meaning_of(start + "2}}}"), "guidance");
}

TEST(report_lines, of_one_object_are_events_under_any_name) {
    for (const std::string name :
         {"ok", "reachable", "unreachable", "maximize", "stop_faults", "other"}) {
        EXPECT_EQ(meaning_of("{\"" + name + R"(":{"ok":1}})"), "event") << name;
        EXPECT_EQ(meaning_of("{\"" + name + "\":{\"a\":\"\xff\",\"b\":nan}}"), "event") << name;
    }
}

TEST(report_lines, declare_an_assertion_only_explicitly) {
    EXPECT_EQ(meaning_of(R"({"always":"a","hit":false})"), "a declared");
    EXPECT_EQ(meaning_of(R"({"sometimes":"a","details":nan,"hit":false})"), "a declared");
}

TEST(report_lines, are_refused_if_their_verdict_is_unclear) {
    for (const char* const line :
         {R"({"always":"a"})", R"({"sometimes":"a","hit":true})", R"({"always":"a","details":nan})",
          R"({"always":"a","ok":nan})", R"({"always":"a","ok":true,})",
          R"({"allways":"a","ok":false})", R"({"allways":"a","ok":false,"details":nan})",
          R"({"always":{"name":"a","ok":false}})",
          R"({"always":"a","details":{"ok":true,"b":nan}})", R"({"ok":false})", "[]", "{", "x",
          R"({"always":"a","ok":true,"details":"x{"always":"b","ok":false})",
          R"({"always":"a","ok":true,"details":1}, {"always":"b","ok":false})"})
        EXPECT_EQ(meaning_of(line), "refused") << line;
}

}  // namespace partita::report_lines_test
