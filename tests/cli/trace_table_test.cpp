#include <sstream>

#include <gtest/gtest.h>

#include <partita/applications/commit.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/sim/trace_table.hpp>
#include <partita/trials/run.hpp>

namespace partita::trace_table_test {

outcome run_text(const std::string& text) {
    const auto read = parse_schedule(text);
    if (!read) throw std::runtime_error(read.error().message);
    return run(commit::lampson_2pc(), *read);
}

std::string table(const std::string& text, const table_options& options = {}) {
    return to_table(run_text(text).trace, {node_id("n1"), node_id("n2")}, options);
}

std::size_t character_count(const std::string& line) {
    std::size_t count = 0;
    for (const char byte : line) count += (static_cast<unsigned char>(byte) & 0xc0) != 0x80 ? 1 : 0;
    return count;
}

constexpr const char* lost =
    "app lampson-2pc nodes=2\n"
    "n1 broadcast 42\n"
    "omit n1 -> n2 commit #1\n";

TEST(trace_table, has_one_column_per_node_and_marks_lost_messages) {
    EXPECT_EQ(table(lost, {.columns_max = 70}),
              R"(  #  time (ms) | n1                        | n2
---------------+---------------------------+--------------------------
  3      0.000 | > n1 broadcast 42         |
  6      0.000 | <- n1 broadcast{value:    |
               | "42"}                     |
  9      0.000 | prepare -> n2             |
 10      0.000 | <- n1 prepare{id:         |
               | {coordinator: n1,         |
               | number: 1}, value: "42"}  |
 12      0.000 | <- n1 prepared{id:        |
               | {coordinator: n1,         |
               | number: 1}}               |
 13      1.000 |                           | <- n1 prepare{id:
               |                           | {coordinator: n1,
               |                           | number: 1}, value: "42"}
 14      1.000 |                           | prepared -> n1
 15      2.000 | <- n2 prepared{id:        |
               | {coordinator: n1,         |
               | number: 1}}               |
 18      2.000 | x commit -> n2  OMITTED   |
               | (event 19)                |
 20      2.000 | <- n1 ok                  |
 22      2.000 | < ok                      |
 23      2.000 | <- n1 commit{id:          |
               | {coordinator: n1,         |
               | number: 1}}               |
 24      2.000 | * delivered{value: "42"}  |
 26      2.000 | <- n1 commit_ack{id:      |
               | {coordinator: n1,         |
               | number: 1}}               |
 27   1000.000 | timer coordinator_timeout |
               | {id: {coordinator: n1,    |
               | number: 1}}               |
)");
}

TEST(trace_table, prints_messages_with_their_fields_when_they_fit) {
    const std::string wide = table(lost, {.columns_max = 200});
    EXPECT_NE(wide.find("<- n1 prepare{id: {coordinator: n1, number: 1}, value: \"42\"}\n"),
              std::string::npos)
        << wide;
    EXPECT_EQ(wide.find("\xe2\x80\xa6"), std::string::npos) << wide;
}

TEST(trace_table, lines_fit_the_width_and_keep_their_marks) {
    for (const std::size_t most : {40u, 60u, 100u}) {
        std::istringstream lines(table(lost, {.columns_max = most}));
        for (std::string line; std::getline(lines, line);)
            EXPECT_LE(character_count(line), most) << line;
    }
    EXPECT_NE(table(lost, {.columns_max = 48}).find("OMITTED"), std::string::npos);
}

TEST(trace_table, nodes_share_one_column_if_their_own_would_be_too_narrow) {
    const std::string narrow = table(lost, {.columns_max = 48});
    EXPECT_TRUE(narrow.starts_with("  #  time (ms) | node and event\n")) << narrow;
    EXPECT_NE(narrow.find(" 14      1.000 | n2  prepared -> n1\n"), std::string::npos) << narrow;
}

TEST(trace_table, faults_take_the_whole_line_and_crashes_are_marked) {
    const std::string output = table(
        "app lampson-2pc nodes=2\n"
        "fault partition { n1 } { n2 }\n"
        "n1 broadcast 42\n"
        "fault crash n2\n"
        "fault restart n2\n");
    EXPECT_NE(output.find("    0.000 | ! fault partition { n1 } { n2 }\n"), std::string::npos)
        << output;
    EXPECT_NE(output.find("x prepare -> n2  PARTITION"), std::string::npos) << output;
    EXPECT_NE(output.find("| ! CRASH"), std::string::npos) << output;
    EXPECT_NE(output.find("| ! RESTART"), std::string::npos) << output;
}

TEST(trace_table, a_message_lost_in_transit_is_shown_at_its_destination) {
    const std::string output = table(
        "app lampson-2pc nodes=2\n"
        "fault crash n2\n"
        "n1 broadcast 42\n");
    EXPECT_NE(output.find("| x <- n1 prepare  NODE DOWN\n"), std::string::npos) << output;
}

TEST(trace_table, delays_and_duplicates_are_shown_at_the_send) {
    const std::string output = table(
        "app lampson-2pc nodes=2\n"
        "n1 broadcast 42\n"
        "delay n1 -> n2 prepare #1 by 5ms\n"
        "duplicate n1 -> n2 commit #1\n");
    EXPECT_NE(output.find("| prepare -> n2  DELAYED"), std::string::npos) << output;
    EXPECT_NE(output.find("| commit -> n2  DUPLICATED"), std::string::npos) << output;
}

TEST(trace_table, control_characters_of_an_application_do_not_break_the_layout) {
    const std::string output = table("app lampson-2pc nodes=2\nn1 broadcast \"a\\n\\x1b[2Jb\"\n");
    EXPECT_EQ(output.find('\x1b'), std::string::npos) << output;
    std::istringstream lines(output);
    for (std::string line; std::getline(lines, line);)
        EXPECT_NE(line.find_first_of("|+"), std::string::npos) << line;
}

TEST(trace_table, marks_the_commands_that_an_explanation_quotes) {
    const std::string output = table("app lampson-2pc nodes=2\nn1 broadcast 4\nn1 broadcast 42\n",
                                     {.explanation = "nobody heard of n1 broadcast 42"});
    const std::size_t marked = output.find("\n>");
    ASSERT_NE(marked, std::string::npos) << output;
    EXPECT_EQ(marked, output.rfind("\n>")) << output;
    EXPECT_EQ(output.find("> n1 broadcast 42 ", marked), output.find("> n1 broadcast 42 "))
        << output;
}

TEST(trace_table, ends_at_the_given_event_and_shows_the_outcome_of_the_last_message) {
    const std::string output = table(lost, {.last = 18});
    EXPECT_NE(output.find("x commit -> n2  OMITTED"), std::string::npos) << output;
    EXPECT_EQ(output.find("n1 ok"), std::string::npos) << output;
    EXPECT_NE(output.find("\nand 9 more events\n"), std::string::npos) << output;
}

TEST(trace_table, omits_internal_messages_of_the_runtime) {
    const std::string joined = "app lampson-2pc nodes=2 overlay=full-mesh\nn1 broadcast 42\n";
    EXPECT_EQ(table(joined).find("membership"), std::string::npos) << table(joined);
    EXPECT_NE(table(joined, {.all = true}).find("membership"), std::string::npos);
}

TEST(trace_table, colours_only_marked_events_and_only_when_enabled) {
    const std::string plain = table(lost);
    const std::string coloured = table(lost, {.colour = true});
    EXPECT_EQ(plain.find('\x1b'), std::string::npos);
    EXPECT_NE(coloured.find("\x1b[31mx commit -> n2  OMITTED"), std::string::npos) << coloured;
    EXPECT_EQ(coloured.find("\x1b[31m> n1"), std::string::npos) << coloured;
}

TEST(trace_table, all_shows_node_local_events) {
    EXPECT_EQ(table(lost).find("spawn"), std::string::npos);
    EXPECT_NE(table(lost, {.all = true}).find("spawn"), std::string::npos);
}

TEST(trace_table, equal_traces_give_equal_bytes) { EXPECT_EQ(table(lost), table(lost)); }

}  // namespace partita::trace_table_test
