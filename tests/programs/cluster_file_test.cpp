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
        for (const std::string& line : {word + ":", word + (each.takes_name ? " a b: x" : " a: x")})
            EXPECT_EQ(refusal(line),
                      "f:3: found \"" + line + "\", expected `" + each.usage() + "`");
        EXPECT_THAT(refusal("unknown: x"), HasSubstr(" " + word));
    }
}

TEST(cluster_file, names_the_line_of_an_error_in_any_stage) {
    for (const char* const line : {"param seed=2", "faulty: db", "client db: x", "setup other: x",
                                   "ready other: x", "check: nothing", "user other: root"})
        EXPECT_THAT(refusal(line), StartsWith("f:3: ")) << line;
}

}  // namespace partita::cluster_file_test
