#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cli/searches/search_report.hpp>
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
        const std::string line = "excused " + sentence_of(entry) + " in 14 trials (" +
                                 option_against(row.id) + ") replay: partita run -";
        EXPECT_THAT(in_one_line(report.excuses_text()), testing::StartsWith(line));
        EXPECT_THAT(in_one_line(report.test_cases().at(0).output), testing::StartsWith(line));
        EXPECT_THAT(junit_report(report.test_cases()), testing::HasSubstr("<system-out>excused"));
        EXPECT_THAT(as_json(report.excuses()),
                    testing::StartsWith("[{\"name\":\"" + std::string(row.name) +
                                        "\",\"sentence\":" + json_quoted(sentence_of(entry)) +
                                        ",\"trials\":14,\"option\":"));
    }
}

}  // namespace partita::cli::excuse_report_test
