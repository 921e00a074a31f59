// The lines of a cluster file become machines with their commands and settings.

#include <string>
#include <vector>

#include <gmock/gmock.h>

#include <partita/text/list.hpp>

#include "cluster_file.hpp"
#include "cluster_keywords.hpp"

namespace partita::cluster_file_test {

using detail::cluster_file;
using detail::cluster_host;
using detail::cluster_keyword;
using detail::cluster_layout;
using detail::word_list;
using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

auto parse(const word_list& lines) {
    return cluster_file::parse({"f", "app processes\n" + joined(lines, "\n")}, {{"seed", "1", ""}});
}

cluster_layout layout_of(const word_list& lines) {
    const auto file = parse(lines);
    EXPECT_TRUE(file) << file.error().message;
    return file ? (*file)->usual_layout() : cluster_layout{};
}

/// The error for these lines, which begin at line 3.
std::string refusal(const std::string& lines) {
    const auto file = parse({"node db: cat", lines});
    return file ? "read" : file.error().message;
}

TEST(cluster_file, numbers_servers_then_faulty_clients_and_adds_helpers_last) {
    const cluster_layout layout =
        layout_of({"check: run true", "setup: true", "client a: true", "node: cat", "final: true",
                   "node DB: cat", "faulty: a"});
    const auto text_of = [](const cluster_host& it) {
        return it.address.name + "=" + it.address.node.name();
    };
    EXPECT_EQ(joined_names(layout.hosts, text_of),
              "a=n3, n1=n1, c1=c1, db=n2, setup=c2, checker=c3");
}

TEST(cluster_file, lets_a_setting_of_one_machine_override_a_later_one_of_all) {
    const cluster_layout layout = layout_of({"env a: X=1", "memory b: 2KB", "env X=2 Y=3",
                                             "memory: 1KB", "node a: cat", "node b: cat"});
    EXPECT_EQ(layout.hosts.at(0).program.environment, (word_list{"Y=3", "X=1"}));
    EXPECT_EQ(layout.hosts.at(1).program.environment, (word_list{"X=2", "Y=3"}));
    EXPECT_EQ(layout.hosts.at(0).program.memory_bytes_max, 1'000U);
    EXPECT_EQ(layout.hosts.at(1).program.memory_bytes_max, 2'000U);
}

TEST(cluster_file, gives_clients_of_one_name_one_machine) {
    const cluster_layout layout =
        layout_of({"node: cat", "final a: x", "client a: y", "client a: z", "client b: w"});
    EXPECT_EQ(layout.hosts.at(1).clients, (std::vector<word_list>{{"y"}, {"z"}}));
    EXPECT_EQ(layout.hosts.at(1).final_clients, (std::vector<word_list>{{"x"}}));
    EXPECT_EQ(layout.hosts.at(2).clients, std::vector<word_list>{});
    EXPECT_EQ(layout.hosts.at(2).program.command, word_list{"w"});
}

TEST(cluster_file, requires_each_command_with_the_settings_of_its_machine) {
    const cluster_layout layout = layout_of({"ready a: x", "node a: y", "setup a: z", "env A=1"});
    word_list requirements;
    for (const auto& [line, target] : layout.requirements) {
        requirements.push_back(std::to_string(line) + " " + joined(target.environment) + " " +
                               joined(target.command));
    }
    EXPECT_EQ(requirements, (word_list{"2 A=1 x", "3 A=1 y", "4 A=1 z"}));
}

TEST(cluster_file, fills_in_parameters_without_splitting_or_reading_their_values) {
    const cluster_layout layout =
        layout_of({"param A='a && ${B}' B=b", "node: x ${A} '-${B}${B}' '${HOME} ${B'"});
    EXPECT_EQ(layout.hosts.at(0).program.command,
              (word_list{"x", "a && ${B}", "-bb", "${HOME} ${B"}));
}

TEST(cluster_file, has_defaults_for_the_parameters_of_every_cluster) {
    const auto file = parse({"node: cat", "children: off", "recovers: 1m", "processors: 2"});
    ASSERT_TRUE(file);
    EXPECT_EQ((word_list{(*file)->children(), (*file)->recovers(), (*file)->processors()}),
              (word_list{"off", "1m", "2"}));
}

TEST(cluster_keywords, each_give_their_usage_for_a_line_of_another_form) {
    for (const cluster_keyword& each : detail::cluster_keywords()) {
        const std::string word(each.word);
        const std::string line = word + (each.takes_name ? " a b: x" : " a: x");
        EXPECT_EQ(refusal(line), "f:3: found \"" + line + "\", expected `" + each.usage() + "`");
        // Some lines need no command if their machine has an image, and say so.
        EXPECT_NE(refusal(word + ":").find("expected `" + each.usage() + "`"), std::string::npos)
            << word;
        EXPECT_THAT(refusal("unknown: x"), HasSubstr(" " + word));
    }
}

TEST(cluster_file, names_the_line_of_an_error_in_any_stage) {
    for (const char* const line : {"param seed=2", "faulty: db", "client db: x", "setup other: x",
                                   "ready other: x", "check: nothing", "user other: root"})
        EXPECT_THAT(refusal(line), StartsWith("f:3: ")) << line;
}

// ---- mistakes ----

TEST(cluster_mistakes, include_a_shell_operator_in_any_command) {
    for (const std::string label :
         {"node:", "client a:", "final:", "setup:", "setup db:", "ready db:", "check: run"}) {
        for (const std::string command :
             {"a && b", "a||b", "a | b", "a; b", "a &", "a >out", "a >> b", "a <b", "a 2>&1",
              "a $(b)", "a `b`", "A=$(b) a"}) {
            EXPECT_THAT(refusal(label + " " + command),
                        AllOf(StartsWith("f:3: "), HasSubstr("`sh -c '" + command + "'`")));
        }
    }
}

TEST(cluster_mistakes, give_a_spelling_that_keeps_the_quotes_of_the_command) {
    EXPECT_THAT(refusal("client: a 'b c'>\"d\" \\\n e\\ f # g"),
                HasSubstr(R"(`sh -c 'a '\''b c'\''>"d" e\ f'`)"));
}

TEST(cluster_mistakes, do_not_include_what_is_quoted_or_no_command) {
    EXPECT_EQ(layout_of({R"x(node: a ';' "&&" \| b'>'c "$(d)" $'('e \` $HOME # f && g)x"})
                  .hosts.at(0)
                  .program.command,
              (word_list{"a", ";", "&&", "|", "b>c", "$(d)", "$(e", "`", "$HOME"}));
    for (const char* const line :
         {"env URL=x?a=1&b=2", "param A=$(b)", "check: register initial=a|b"})
        EXPECT_EQ(refusal(line), "read");
}

TEST(cluster_mistakes, include_quotes_and_comments_in_a_pattern) {
    for (const std::string pattern :
         {R"("ERROR")", "ERROR # never", "ERROR\t#never", "ERROR #", "'ERROR' # never",
          "'ERROR' #1", "'ERROR' # or 'x'", R"("ERROR" # never)", "\u201cERROR\u201d"}) {
        EXPECT_THAT(refusal("forbid db: " + pattern),
                    AllOf(StartsWith("f:3: "), HasSubstr("write `forbid db: ERROR`")))
            << pattern;
    }
    for (const std::string pattern : {R"("A"|"B")", "'A' 'B'"})
        EXPECT_THAT(refusal("forbid: " + pattern), HasSubstr("write `forbid: A|B`"));
    for (const std::string pattern : {"# nothing", "''", R"("")", R"("a \"b\"")"})
        EXPECT_THAT(refusal("forbid: " + pattern), StartsWith("f:3: found ")) << pattern;
}

TEST(cluster_mistakes, leave_a_spelling_for_each_pattern) {
    const std::vector<std::pair<std::string, std::string>> matches{
        {R"('"ERROR"')", R"("ERROR")"}, {"'a # b'", "a # b"},     {"a [#] b", "a # b"},
        {"('A' 'B')", "'A' 'B'"},       {"issue #4", "issue #4"}, {R"("a":"b")", R"("a":"b")"},
        {"a#b|c&&d", "c&&d"},           {"'can't'", "can't"}};
    for (const auto& [pattern, line] : matches) {
        const cluster_layout layout = layout_of({"node: cat", "forbid: " + pattern});
        EXPECT_TRUE(layout.hosts.at(0).forbidden_lines.at(0).matches(line)) << pattern;
    }
}

TEST(cluster_mistakes, include_lines_that_would_be_lost_or_left_unexpanded) {
    for (const char* const lines :
         {"client: a ${B}", "client: a ${B}\nparam B=1", "env PATH=${PATH}:/a", "env A=$(b)",
          "client: a \\\ncheck: register", "client: a \\\nforbid db: x", "forbid: ${A}"})
        EXPECT_THAT(refusal(lines), StartsWith("f:3: ")) << lines;
    for (const char* const lines : {"param B=1\nclient: a $B", "param B=1\nclient: a ${B:-2}",
                                    "children: on\nchildren: off", "memory db: 1MB\nmemory db: 1GB",
                                    "faults: kill\nfaults: crash", "client: a # b \\\nforbid: \\d"})
        EXPECT_THAT(refusal(lines), StartsWith("f:4: ")) << lines;
}

TEST(cluster_mistakes, that_are_tolerated_keep_their_literal_meaning) {
    const auto file = cluster_file::parse(
        {.path = "f",
         .text = "app processes\nnode: a && ${B}\nforbid: \"E\"\nchildren: on\nchildren: off",
         .tolerates_mistakes = true},
        {});
    ASSERT_TRUE(file);
    const cluster_host& host = (*file)->usual_layout().hosts.at(0);
    EXPECT_EQ(host.program.command, (word_list{"a", "&&", "${B}"}));
    EXPECT_FALSE(host.forbidden_lines.at(0).matches("E"));
    EXPECT_EQ((*file)->children(), "off");
}

}  // namespace partita::cluster_file_test
