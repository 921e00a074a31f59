#include <partita/testing/regression_suite.hpp>

#include <memory>

#include <partita/schedules/codec.hpp>

#include <cli/options/files.hpp>
#include <cli/options/replaying.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <cli/report/terminal.hpp>
#include "test_name.hpp"

namespace partita {
namespace cli {
namespace {

std::string replay_file(const session& invocation, const std::string& file) try {
    const replayed result = replay_stored(invocation, read_schedule(file), {});
    if (exit_code_of(result) == exit_code::holds) return {};
    return in_words(result) +
           in_words(result.outcome.report.verdict, result.outcome.report.violation) +
           to_text(result.outcome.replayed) + "replay: " + invocation.program + " replay " + file +
           " --trace\n";
} catch (const failure& error) {
    return error.what();
}

}  // namespace
}  // namespace cli

std::vector<file_test> regression_tests(const std::string& directory,
                                        std::vector<application> applications) {
    const auto invocation = std::make_shared<cli::session>(
        cli::session{"partita", std::move(applications), {}, nullptr});
    std::vector<file_test> tests;
    try {
        for (const auto& file : cli::schedule_files_in(directory)) {
            const std::string path = file.string();
            tests.push_back({cli::test_name(file.filename()), path,
                             [invocation, path] { return cli::replay_file(*invocation, path); }});
        }
    } catch (const cli::failure& error) {
        const std::string message = error.what();
        tests.push_back({"directory", directory, [message] { return message; }});
    }
    return tests;
}

}  // namespace partita
