#include "base_failures.hpp"

#include <algorithm>

#include <cli/campaign/working_directory.hpp>
#include <cli/report/failure.hpp>
#include <models/replaying/files.hpp>
#include <models/suites/test_suite.hpp>
#include <partita/text/program_failure.hpp>
#include "other_programs.hpp"

namespace partita::cli {
namespace {

namespace fs = std::filesystem;

/// The path from the working directory, or nothing if the file lies outside of it.
std::optional<fs::path> within_checkout(const fs::path& file) {
    const fs::path path = fs::weakly_canonical(file).lexically_relative(fs::current_path());
    if (path.empty() || *path.begin() == "..") return std::nullopt;
    return path;
}

bool is_of_actors(const session& invocation, stored_schedule input) {
    return resolve(invocation, input) && !input.app->file && input.app->host_names.empty();
}

/// Actors are compiled into this program, so only the base's own build of it has their old code.
std::string program_for_base(const session& invocation,
                             const std::vector<present_failure>& failures, const fs::path& base) {
    const fs::path own = fs::read_symlink("/proc/self/exe");
    const auto has_actors = [&](const present_failure& it) {
        return is_of_actors(invocation, it.input);
    };
    if (std::ranges::none_of(failures, has_actors)) return own;
    const std::optional<fs::path> path = within_checkout(own);
    if (!path) {
        throw failure("--base: the actors are part of " + own.string() +
                      "; expected that it is built below the working directory");
    }
    if (!is_file(base / *path))
        throw failure("--base: " + (base / *path).string() + " is missing; build it first");
    return base / *path;
}

/// With an absolute path into this checkout, the base would run the changed code, and each failure
/// would look old.
stored_schedule as_input_of_base(const session& invocation, const stored_schedule& original,
                                 const fs::path& base) {
    stored_schedule input = moved_to(invocation, original, {}).value_or(original);
    if (!input.finding) return input;
    const std::string here = fs::current_path().string() + "/";
    const std::string there = base.string() + "/";
    schedule moved = input.finding->schedule;
    for (auto& [name, value] : moved.application.parameters) {
        if (value + "/" == here) value = base.string();
        for (std::size_t offset = value.find(here); offset != std::string::npos;
             offset = value.find(here, offset + there.size()))
            value.replace(offset, here.size(), there);
    }
    return as_stored(with_schedule(*input.finding, std::move(moved)), input.name, {});
}

/// `is_same_trial`: the base has run the very schedule that fails here.
bool is_same_bug(const present_failure& present, const stored_schedule& input, const replayed& old,
                 bool is_same_trial) {
    if (!old.reproduces()) return false;
    // A change that makes a rare failure happen in every run has added something.
    if (fault_count(present.input.schedule) == 0 && fault_count(input.schedule) != 0) return false;
    // A flaky test fails in other ways with other schedules, and is still the same test.
    const auto test = test_of(present.input.schedule);
    if (test != test_of(input.schedule)) return false;
    if (test && test->first != whole_program_runner) return true;
    const violation& here = present.replay.outcome.report.violation.value();
    const violation& there = old.outcome.report.violation.value();
    if (!same_failure(here, there)) return false;
    // Without an identity, two bugs can have one kind, such as a missing timeout at two calls.
    return (here.identity && there.identity) || is_same_trial ||
           stable_words(here.explanation) == stable_words(there.explanation);
}

}  // namespace

void check_base(const fs::path& directory) {
    std::error_code ignored;
    if (!fs::is_directory(directory, ignored))
        throw failure("--base " + directory.string() + ": expected the directory of a checkout");
    if (fs::equivalent(directory, ".", ignored))
        throw failure("--base " + directory.string() + ": expected another checkout than this one");
}

std::vector<bool> occur_in_base(const session& invocation,
                                const std::vector<present_failure>& failures,
                                const base_options& options) {
    if (failures.empty()) return {};
    const fs::path base = fs::canonical(options.directory);
    const std::string program = program_for_base(invocation, failures, base);
    const std::optional<fs::path> corpus_file = within_checkout(options.corpus_file);
    std::vector<stored_schedule> inputs;
    inputs.reserve(failures.size());
    for (const present_failure& each : failures)
        inputs.push_back(as_input_of_base(invocation, each.input, base));

    const working_directory in_base(base);
    if (corpus_file && is_file(*corpus_file))
        std::ranges::move(read_schedules(*corpus_file), std::back_inserter(inputs));
    const std::vector<replayed> replays = replay_in(invocation, program, inputs, options.arguments);

    std::vector<bool> is_old(failures.size());
    for (std::size_t own = 0; own < failures.size(); ++own) {
        for (std::size_t other = 0; other < replays.size() && !is_old[own]; ++other) {
            const bool is_same_trial = own == other &&
                                       failures[own].replay.outcome.fit == replay_fit::exact &&
                                       replays[other].outcome.fit == replay_fit::exact;
            is_old[own] = is_same_bug(failures[own], inputs[other], replays[other], is_same_trial);
        }
    }
    return is_old;
}

}  // namespace partita::cli
