#include "base_failures.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>

#include <cli/campaign/working_directory.hpp>
#include <cli/report/failure.hpp>
#include <engine/replaying/files.hpp>
#include <entrances/suites/test_place.hpp>
#include <entrances/suites/test_suite.hpp>
#include <partita/text/own_program.hpp>
#include <partita/text/program_failure.hpp>
#include <partita/trials/causes.hpp>
#include <partita/trials/supervision.hpp>
#include "checkout_paths.hpp"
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
std::vector<std::string> command_for_base(const session& invocation,
                                          const std::vector<present_failure>& failures,
                                          const fs::path& base) {
    const own_program own = find_own_program();
    const auto has_actors = [&](const present_failure& it) {
        return is_of_actors(invocation, it.input);
    };
    if (std::ranges::none_of(failures, has_actors)) return own.command();
    const std::optional<fs::path> path = within_checkout(own.name);
    if (!path) {
        throw failure("--base: the actors are part of " + own.name.string() +
                      "; expected that it is built below the working directory");
    }
    if (!is_file(base / *path))
        throw failure("--base: " + (base / *path).string() + " is missing; build it first");
    return {base / *path};
}

/// With an absolute path into the changed checkout, the base would run the changed code, and each
/// failure would look old.
stored_schedule as_input_of_base(const session& invocation, const stored_schedule& original,
                                 const checkouts& paths) {
    stored_schedule input = moved_to(invocation, original, {}).value_or(original);
    if (!input.finding) {
        move_paths(input.text, paths);
        for (auto& [name, value] : input.schedule.application.parameters) move_paths(value, paths);
        return input;
    }
    schedule moved = input.finding->schedule;
    for (auto& [name, value] : moved.application.parameters) move_paths(value, paths);
    counterexample entry = with_schedule(*input.finding, std::move(moved));
    for (auto& [name, value] : entry.inputs) move_paths(value, paths);  // such as the search path
    return as_stored(entry, input.name, {});
}

/// A replay falls back on this variable if a directory of its own search path is missing.
std::optional<std::string> search_path_in_base(const checkouts& paths) {
    const char* const own = std::getenv("PATH");  // NOLINT(concurrency-mt-unsafe)
    if (own == nullptr) return std::nullopt;
    std::string moved = own;
    move_paths(moved, paths);
    return moved;
}

/// Two programs can fail with the same words, and two suites can have a test of the same name. The
/// command of a test varies with the tests that run together with it.
bool runs_same_system(const schedule& left, const schedule& right) {
    if (is_of_named_test(left)) return place_of(left) == place_of(right);
    const auto is_equal = [&](const std::string& name) {
        const auto value_in = [&](const schedule& input) {
            const auto found = input.application.parameters.find(name);
            return found == input.application.parameters.end() ? "" : found->second;
        };
        return value_in(left) == value_in(right);
    };
    return left.application.name == right.application.name && is_equal("command") &&
           is_equal("cluster");
}

/// What a failure needs, from the most common to the rarest.
enum class need : std::uint8_t { no_fault, fault, power_loss };

need need_of(const schedule& failing) {
    if (detail::injects_power_loss(failing)) return need::power_loss;
    return fault_count(failing) == 0 ? need::no_fault : need::fault;
}

/// How a replay in the base relates to a failure here.
enum class relation : std::uint8_t {
    other_counterexample,
    same_counterexample,
    same_trial,  ///< neither replay has edited its schedule
};

bool is_same_bug(const present_failure& present, const stored_schedule& input, const replayed& old,
                 relation between, const checkouts& paths) {
    if (!old.reproduces()) return false;
    // A change that makes a rare failure more common has added something.
    const schedule& in_base =
        old.outcome.replayed.application.name.empty() ? input.schedule : old.outcome.replayed;
    if (need_of(present.replay.outcome.replayed) < need_of(in_base)) return false;
    if (test_of(present.input.schedule) != test_of(input.schedule)) return false;
    const violation here =
        without_directories(present.replay.outcome.report.violation.value(), paths);
    const violation there = without_directories(old.outcome.report.violation.value(), paths);
    if (is_of_named_test(input.schedule)) {
        if (same_failure(here, there) &&
            stable_words(here.explanation) == stable_words(there.explanation))
            return true;
        // A flaky test fails in other ways with other schedules, and is still the same test.
        return need_of(present.replay.outcome.replayed) != need::no_fault;
    }
    if (!same_failure(here, there)) return false;
    if ((here.identity && there.identity) || between == relation::same_trial) return true;
    // Without an identity, two bugs can have one kind, such as a missing timeout at two calls.
    if (stable_words(here.explanation) != stable_words(there.explanation)) return false;
    if (between == relation::same_counterexample) return true;
    // They can have the same words too, such as two ways of losing data.
    const application& app = present.replay.app.value();
    return is_explained_by(cause_of(app, {present.replay.outcome.replayed, here}),
                           cause_of(app, {in_base, there}));
}

/// A test that the base lacks fails there in each trial, perhaps with the same words. So the replay
/// of a test shows something only if the same test passes there without faults.
stored_schedule without_faults(const stored_schedule& input) {
    schedule plain = input.schedule;
    plain.deviations.clear();
    return as_stored(with_schedule(input.finding.value(), std::move(plain)), input.name, {});
}

}  // namespace

bool is_of_named_test(const schedule& input) {
    const auto test = test_of(input);
    return test && test->first != whole_program_runner;
}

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
    const std::vector<std::string> command = command_for_base(invocation, failures, base);
    const std::optional<fs::path> corpus_file = within_checkout(options.corpus_file);
    const checkouts paths = checkouts_with(base);
    std::vector<stored_schedule> inputs;
    inputs.reserve(failures.size());
    for (const present_failure& each : failures)
        inputs.push_back(as_input_of_base(invocation, each.input, paths));

    const working_directory in_base(base);
    if (corpus_file && is_file(*corpus_file)) {
        for (const stored_schedule& each : read_schedules(*corpus_file))
            inputs.push_back(as_input_of_base(invocation, each, paths));
    }
    const std::size_t compared = inputs.size();
    std::map<std::size_t, std::size_t> plain_runs;  // by the index of the failure
    for (std::size_t own = 0; own < failures.size(); ++own) {
        if (!inputs[own].finding || !is_of_named_test(inputs[own].schedule)) continue;
        plain_runs[own] = inputs.size();
        inputs.push_back(without_faults(inputs[own]));
    }
    const std::vector<replayed> replays =
        replay_in(invocation, command, inputs, options.arguments, search_path_in_base(paths));
    const auto is_meaningful = [&](std::size_t index) {
        return !plain_runs.contains(index) || !replays[plain_runs.at(index)].reproduces();
    };

    std::vector<bool> is_old(failures.size());
    for (std::size_t own = 0; own < failures.size(); ++own) {
        for (std::size_t other = 0; other < compared && !is_old[own]; ++other) {
            if (!is_meaningful(other) ||
                !runs_same_system(inputs[own].schedule, inputs[other].schedule))
                continue;
            const bool is_exact = failures[own].replay.outcome.fit == replay_fit::exact &&
                                  replays[other].outcome.fit == replay_fit::exact;
            const relation between = own != other ? relation::other_counterexample
                                     : is_exact   ? relation::same_trial
                                                  : relation::same_counterexample;
            is_old[own] = is_same_bug(failures[own], inputs[other], replays[other], between, paths);
        }
    }
    return is_old;
}

}  // namespace partita::cli
