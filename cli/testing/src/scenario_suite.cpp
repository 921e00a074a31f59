#include <partita/testing/scenario_suite.hpp>

#include <algorithm>
#include <filesystem>
#include <memory>

#include <partita/trials/scenario.hpp>

#include <cli/options/schedule_source.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/session.hpp>
#include <partita/workers/isolation.hpp>
#include "test_name.hpp"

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

std::string play_file(const session& invocation, const std::string& file) try {
    stored_schedule read = read_schedule(file);
    if (!read.story || !read.story->has_expectations()) return file + ": expected a line ----";
    const application& app = application_of(invocation, read);
    check_file(app, read);
    read.story->note_formats = app.told;
    const outcome result = run_isolated(app, meant_by(app, read), {});
    const auto difference = mismatch(*read.story, result);
    if (!difference) return {};
    return file + ":" + std::to_string(difference->line) + ": not as expected\n" +
           difference->message + "\n";
} catch (const failure& error) {
    return error.what();
}

}  // namespace
}  // namespace cli

std::vector<file_test> scenario_tests(const std::string& directory,
                                      std::vector<application> applications) {
    const auto invocation = std::make_shared<cli::session>(
        cli::session{"partita", std::move(applications), {}, nullptr});
    std::vector<file_test> tests;
    try {
        for (const auto& file : cli::scenario_files_in(directory)) {
            const std::string path = file.string();
            tests.push_back({cli::test_name(file.lexically_relative(directory)), path,
                             [invocation, path] { return cli::play_file(*invocation, path); }});
        }
    } catch (const cli::failure& error) {
        const std::string message = error.what();
        tests.push_back({"directory", directory, [message] { return message; }});
    }
    return tests;
}

}  // namespace partita
