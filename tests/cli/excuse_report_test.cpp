#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cli/searches/search_report.hpp>
#include <partita/schedules/excuse_rules.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/list.hpp>

namespace partita::cli::excuse_report_test {

std::string in_one_line(const std::string& text) { return joined(words_in(text), " "); }

TEST(excuse_report, each_row_of_the_table_is_in_the_text_in_json_and_in_junit) {
    const session invocation{{}, "partita", {}};
    search_options options;
    options.no_save = options.is_verbose = true;
    const subject target{.app = {}, .base = {{"shop", {}}, {}, {}}, .words = {}};
    const findings store(target.app, {},
                         {.corpus_file = "", .save = false, .strategy = "", .seed = ""});
    for (const excuse_row& row : excuse_table()) {
        const excused_trials entry{row.id, {"db"}, 14, target.base};
        search_result result;
        result.excuses.add(entry);
        const search_report report{invocation, options, target, result, store};
        if (is_skipped_check(row.id)) {
            EXPECT_EQ(report.excuses_text(), "");
            EXPECT_EQ(skipped_checks_in(result.excuses), std::vector{sentence_of(entry)});
            continue;
        }
        const bool is_help = is_routine_help(row.id);
        const std::string label = is_help ? "helped " : "excused ";
        const std::string line = label + sentence_of(entry) + " in 14 trials (" +
                                 option_against(row.id) +
                                 (is_help ? ")" : ") replay: partita run -");
        EXPECT_THAT(in_one_line(report.excuses_text()), testing::StartsWith(line));
        EXPECT_THAT(in_one_line(report.test_cases().at(0).output), testing::StartsWith(line));
        EXPECT_THAT(junit_report(report.test_cases()), testing::HasSubstr("<system-out>" + label));
        EXPECT_THAT(as_json(report.excuses()),
                    testing::StartsWith("[{\"name\":\"" + std::string(row.name) +
                                        "\",\"sentence\":" + json_quoted(sentence_of(entry)) +
                                        ",\"trials\":14,\"option\":"));
    }
}

TEST(excuse_report, has_the_cases_of_a_rule_together_and_all_help_on_the_last_line) {
    std::vector<excuse_report> all;
    for (const char* const name : {"setup-sync", "gap", "poller", "survey", "first-id"})
        all.push_back({.name = name, .sentence = name, .option = "-"});
    EXPECT_EQ(format_excuses(all, false),
              "excused    gap (-)\n"
              "           survey (-)\n"
              "excused    poller (-)\n"
              "helped     setup-sync (-); first-id (-)\n");
}

TEST(excuse_report, lists_each_message_of_the_tests_once) {
    excuse_counts counts;
    for (const char* const message : {"order 8 is unpaid", "no answer", "order 7 is unpaid"})
        counts.add(excused_trials{excuse::test_failure, {message}, 1});
    EXPECT_THAT(excuse_reports(counts).at(0).messages.value(),
                testing::ElementsAre("no answer", "order 7 is unpaid"));
}

TEST(excuse_report, a_rule_refuses_all_its_cases_and_a_case_only_itself) {
    const auto refuses = [](const char* name, excuse id) {
        return refused_excuses::parse(name).value().contains(id);
    };
    EXPECT_TRUE(refuses("adapter", excuse::adapter_timeout));
    EXPECT_FALSE(refuses("adapter-exit", excuse::adapter_timeout));
    EXPECT_TRUE(refuses("all", excuse::adapter_timeout));
    EXPECT_FALSE(refuses("all", excuse::known_failure));
}

}  // namespace partita::cli::excuse_report_test
