#include <gtest/gtest.h>

#include <engine/wording/json_report.hpp>
#include <engine/wording/layout.hpp>

namespace partita::cli::report_test {

struct timing {
    duration time_ns{1'500};
    double rate = 0.5;
};
PARTITA_MESSAGE(timing, time_ns, rate)

struct sample_report {
    std::optional<bool> saved;
    nullable<std::string> name;
    flattened<timing> times;
    keyed<std::vector<verdict>> verdicts;
};
PARTITA_MESSAGE(sample_report, saved, name, times, verdicts)

TEST(report, absent_fields_are_omitted_unless_nullable) {
    EXPECT_EQ(as_json(sample_report{}), R"({"name":null,"verdicts":{}})");
}

TEST(report, fields_are_printed_in_the_order_of_the_description) {
    const sample_report report{.saved = false,
                               .name = {"a\n"},
                               .times = {timing{}},
                               .verdicts = {{"kv", {verdict::holds}}}};
    EXPECT_EQ(as_json(report), R"({"saved":false,"name":"a\n","time_ns":1500,"rate":0.500,)"
                               R"("verdicts":{"kv":["holds"]}})");
}

TEST(report, wrapping_breaks_only_long_lines_and_only_at_spaces) {
    const std::string word(78, 'x');
    EXPECT_EQ(wrapped(word + " a b"), word + " a\n    b\n");
    EXPECT_EQ(wrapped(word + "\n\n  a  b"), word + "\n\n  a  b\n");
    EXPECT_EQ(wrapped(word + word), word + word + "\n");
}

}  // namespace partita::cli::report_test
