#include <partita/testing/regression_suite.hpp>
#include <partita/testing/scenario_suite.hpp>

#include <algorithm>
#include <filesystem>
#include <memory>

#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/terminal.hpp>
#include <cli/why/page.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/replaying.hpp>
#include <engine/wording/layout.hpp>
#include <engine/wording/outcome_text.hpp>

#include <cli/report/failure.hpp>
#include <cli/report/replay_text.hpp>
#include <cli/report/session.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <partita/workers/isolation.hpp>

namespace partita {
namespace cli {
namespace {

namespace fs = std::filesystem;

std::vector<fs::path> scenario_files_in(const fs::path& directory) {
    std::error_code status;
    std::vector<fs::path> found;
    for (fs::recursive_directory_iterator each(directory, status), end; !status && each != end;
         each.increment(status)) {
        if (each->path().extension() == ".scenario") found.push_back(each->path());
    }
    if (status) throw failure(directory.string() + ": " + status.message());
    if (found.empty()) throw failure(directory.string() + ": expected files *.scenario");
    std::sort(found.begin(), found.end());
    return found;
}

std::string play_file(const session& invocation, const std::string& file) {
    stored_schedule read = read_schedule(file);
    if (!read.story || !read.story->has_expectations()) return file + ": expected a line ----";
    const application& app = application_of(invocation, read);
    check_file(app, read);
    const schedule input = effective_schedule(app, read);
    const outcome result = run_isolated(app, input, {});
    const std::string difference = format_mismatch(*read.story, result);
    if (difference.empty()) return {};
    return difference +
           publish_failure(file, {.app = app, .schedule = input, .words = {"run", file}});
}

std::string replay_file(const session& invocation, const std::string& file) {
    const stored_schedule input = read_schedule(file);
    const replayed result = replay_stored(invocation, input, {});
    if (exit_code_of(result) == exit_code::holds) {
        if (result.outcome.neighbours != 0) print(format_replay(result));
        return {};
    }
    std::string page;
    if (result.app)
        page = publish_failure(file, replayed_subject(invocation, input, result, corpus_usual, {}));
    return format_replay(result) +
           format_verdict(result.outcome.report.verdict, result.outcome.report.violation) +
           to_text(result.outcome.replayed) + page + replay_line(invocation, file, corpus_usual);
}

/// Returns one test per file, or one failing test if the files cannot be listed.
std::vector<file_test> file_tests(const std::string& directory,
                                  std::vector<application> applications, auto list_files,
                                  auto run_file) try {
    const auto invocation =
        std::make_shared<session>(session{{std::move(applications)}, "partita", {}});
    std::vector<file_test> tests;
    for (const fs::path& file : list_files(directory)) {
        const auto body = [invocation, file, run_file]() -> std::string {
            try {
                return run_file(*invocation, as_operand(file));
            } catch (const failure& error) {
                return error.what();
            }
        };
        const fs::path name = file.lexically_relative(directory).replace_extension();
        tests.push_back({as_identifier(name), file, body});
    }
    return tests;
} catch (const failure& error) {
    return {{"directory", directory, [message = std::string(error.what())] { return message; }}};
}

}  // namespace
}  // namespace cli

std::vector<file_test> scenario_tests(const std::string& directory,
                                      std::vector<application> applications) {
    return cli::file_tests(directory, std::move(applications), cli::scenario_files_in,
                           cli::play_file);
}

std::vector<file_test> regression_tests(const std::string& directory,
                                        std::vector<application> applications) {
    return cli::file_tests(directory, std::move(applications), cli::schedule_files_in,
                           cli::replay_file);
}

}  // namespace partita
