#include "base_failures.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>

#include <cli/campaign/working_directory.hpp>
#include <cli/report/failure.hpp>
#include <engine/replaying/counterexamples.hpp>
#include <engine/replaying/failure_needs.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/known_bugs.hpp>
#include <engine/replaying/stored_inputs.hpp>
#include <entrances/suites/test_place.hpp>
#include <entrances/suites/test_suite.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>
#include <partita/text/own_program.hpp>
#include <partita/text/program_failure.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/isolation.hpp>
#include "checkout_paths.hpp"
#include "other_programs.hpp"

namespace partita::cli {
namespace {

namespace fs = std::filesystem;

/// The path from the changed checkout, or nothing if the file lies outside of it.
std::optional<fs::path> within_checkout(const fs::path& file, const checkouts& paths) {
    const fs::path path = fs::weakly_canonical(file).lexically_relative(paths.changed.front());
    if (path.empty() || *path.begin() == "..") return std::nullopt;
    return path;
}

bool is_of_actors(const session& invocation, stored_schedule input) {
    return resolve(invocation, input) && !input.app->file && input.app->host_names.empty();
}

/// Actors are compiled into this program, so only the base's own build of it has their old code.
std::vector<std::string> command_for_base(const session& invocation,
                                          const std::vector<stored_schedule>& inputs,
                                          const checkouts& paths) {
    const fs::path base = paths.base;
    const own_program own = find_own_program();
    const auto has_actors = [&](const stored_schedule& it) { return is_of_actors(invocation, it); };
    if (std::ranges::none_of(inputs, has_actors)) return own.command();
    const std::optional<fs::path> path = within_checkout(own.name, paths);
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

/// Whether an old failure has taken the place of the stored one. It could hide that the stored one
/// is back or has lost its check.
bool is_hidden(const present_failure& entry) {
    return entry.in_base == true && entry.replay.fails_differently &&
           !is_of_named_test(entry.input.schedule);
}

bool is_undecided(const replayed& replay) {
    return !replay.is_stale() && replay.outcome.report.verdict == verdict::inconclusive;
}

std::set<std::string> files_of_faults(const schedule& input) {
    std::set<std::string> files;
    for (const deviation& each : input.deviations) {
        if (is_site_of(site_place::disk, each.site.parts()))
            files.emplace(each.site.parts().object());
    }
    return files;
}

/// Whether a text like `in shop::add (shop.cpp:12), called by main` has a function of this name, in
/// any scope. A compiler's clone such as `add.part.0` counts, and so does a closure within it.
bool has_frame(const std::string& text, const std::string& function) {
    for (std::size_t begin = text.find(function, 1); begin != std::string::npos;
         begin = text.find(function, begin + 1)) {
        const std::string_view rest = std::string_view(text).substr(begin + function.size());
        if (std::string_view(" :.").find(text[begin - 1]) != std::string_view::npos &&
            (rest.empty() || rest.find_first_of(",.:") == 0 || rest.starts_with(" (")))
            return true;
    }
    return false;
}

void add_excuse(replayed& replay, const schedule& failing) {
    replay.excuses.add(excused_trials{excuse::baseline, {"base"}, 1, failing});
}

class base_checkout final : public base_build {
   public:
    base_checkout(const session& invocation, base_options options)
        : invocation_(invocation),
          options_(std::move(options)),
          paths_(checkouts_with(fs::canonical(options_.directory))) {}

    [[nodiscard]] likeness likeness_of(const schedule& input,
                                       const trial_report& report) const override {
        const std::optional<other_trial> old = is_of_named_test(input) ? std::nullopt : run(input);
        if (!old || old->verdict != report.verdict) return likeness::none;
        const bool has_trace = old->trace_hash == to_hex(report.trace_hash);
        if (report.verdict != verdict::violated)
            return has_trace ? likeness::trace : likeness::none;
        const violation here = comparable(report.violation.value());
        const violation there = comparable(old->violation.value(), here);
        if (!same_failure(here, there)) return likeness::none;
        if (here != there) return likeness::symptom;
        if (has_trace) return likeness::trace;
        return old->has_met_all ? likeness::words : likeness::symptom;
    }

    [[nodiscard]] bool holds_only_there(const application& app,
                                        const schedule& input) const override {
        // A runner may exit with 0 if it has no test of that name.
        if (is_of_named_test(input) && !options_.tests.contains(test_of(input).value().second))
            return false;
        // The computer may have held up one run, so a late one has a second chance.
        constexpr int rounds = 2;
        constexpr int time_factor = 10;
        using clock = std::chrono::steady_clock;
        for (int round = 0; round < rounds; ++round) {
            const clock::time_point start = clock::now();
            if (!holds(input)) return false;
            const clock::time_point late = clock::now() + time_factor * (clock::now() - start);
            isolation_options bounded = options_.isolation;
            bounded.deadline = std::min(bounded.deadline, late + 2 * bounded.watchdog);
            try {
                return run_warm(app, input, bounded).verdict != verdict::holds;
            } catch (const interrupted&) {
                if (interruptions::came() != 0) throw;
                // The deadline of the search may have come earlier.
                if (clock::now() < late) return round != 0;
            }
        }
        return true;
    }

    [[nodiscard]] bool has_failure(const subject& target, const schedule& input,
                                   const trial_report& report, const search_origin& origin,
                                   std::optional<std::size_t> neighbours_max) const override {
        replayed present;
        present.app = target.app;
        present.outcome.replayed = input;
        present.outcome.report = report;
        present.property = target.property;
        return have_failures({{own_counterexample(present, origin), present}}, neighbours_max)
            .front();
    }

    [[nodiscard]] bool has_failure_of(const stored_schedule& input,
                                      replayed& replay) const override {
        std::vector<present_failure> one{{input, replay}};
        compare(one);
        replay = std::move(one.front().replay);
        return one.front().in_base.value_or(false);
    }

    void compare(std::vector<present_failure>& failures) const {
        constexpr int rounds_max = 8;  // each gets past at least one more old failure
        mark_old(failures);
        std::vector<violation> old;
        for (int round = 0; round < rounds_max && std::ranges::any_of(failures, is_hidden);
             ++round) {
            replay_hidden(old, failures);
            mark_old(failures);
        }
        for (present_failure& each : failures) {
            if (is_hidden(each)) each.in_base.reset();  // so it counts
            replayed& replay = each.replay;
            if (each.in_base == true) add_excuse(replay, replay.outcome.replayed);
            replay.holds_on_base = is_undecided(replay) &&
                                   holds_only_there(replay.app.value(), replay.outcome.replayed);
        }
    }

   private:
    /// Sets `in_base` for each failure that lacks it.
    void mark_old(std::vector<present_failure>& all) const {
        const auto is_open = [](const present_failure& it) {
            return it.replay.reproduces() && !it.in_base;
        };
        std::vector<present_failure> open;
        std::ranges::copy_if(all, std::back_inserter(open), is_open);
        if (open.empty()) return;
        const std::vector<bool> is_old = have_failures(open, options_.neighbours_max);
        std::size_t index = 0;
        for (present_failure& each : all) {
            if (is_open(each)) each.in_base = is_old[index++];
        }
    }

    /// Replays them again, past all the failures in `old`, to which it adds theirs.
    void replay_hidden(std::vector<violation>& old, std::vector<present_failure>& all) const {
        for (const present_failure& each : all) {
            if (each.in_base == true) old.push_back(each.replay.outcome.report.violation.value());
        }
        for (present_failure& each : all) {
            if (!is_hidden(each)) continue;
            const schedule failing = each.replay.outcome.replayed;
            each.replay = replay_skipping(invocation_, each.input, options_.isolation,
                                          options_.neighbours_max, old);
            add_excuse(each.replay, failing);
            each.replay.notices.emplace_back(
                "some of its trials had a failure that the base has too");
            each.in_base.reset();
        }
    }

    [[nodiscard]] std::vector<bool> have_failures(const std::vector<present_failure>& failures,
                                                  std::optional<std::size_t> neighbours_max) const {
        std::vector<stored_schedule> inputs;
        inputs.reserve(failures.size());
        for (const present_failure& each : failures) {
            stored_schedule& input = inputs.emplace_back(
                each.replay.fails_differently ? own_counterexample(each.replay) : each.input);
            // A new search of the base would find any old bug with these kinds of fault.
            if (input.finding && each.replay.outcome.fit == replay_fit::exact &&
                !needs_of(*input.finding).has_narrow_window())
                forget_plan(*input.finding);
        }
        const std::vector<replayed> replays = replay_there(inputs, neighbours_max);
        std::vector<bool> is_old(failures.size());
        for (std::size_t index = 0; index < failures.size(); ++index) {
            is_old[index] = fails_alike(inputs[index], failures[index].replay, replays[index]);
            if (!is_old[index] && replays[index].outcome.report.verdict != verdict::holds)
                warn_if_broken(inputs[index].schedule);
        }
        return is_old;
    }

    [[nodiscard]] static stored_schedule own_counterexample(const replayed& present,
                                                            search_origin origin = {}) {
        origin.property = present.property;
        return as_stored(counterexample_of(present.app.value(), present.outcome.replayed,
                                           present.outcome.report, "scenario", "", origin),
                         "a failure", {});
    }

    /// The counterpart of the working directory, which a campaign changes.
    [[nodiscard]] fs::path directory() const {
        return paths_.base / within_checkout(".", paths_).value();
    }

    [[nodiscard]] std::vector<replayed> replay_there(
        std::vector<stored_schedule> inputs, std::optional<std::size_t> neighbours_max) const {
        const std::vector<std::string> command = command_for_base(invocation_, inputs, paths_);
        for (stored_schedule& each : inputs) each = as_input_of_base(invocation_, each, paths_);
        std::vector<std::string> arguments = options_.arguments;
        arguments.push_back("--jobs=" + std::to_string(options_.isolation.jobs));
        if (neighbours_max) arguments.push_back("--neighbours=" + std::to_string(*neighbours_max));
        const working_directory in_base(directory());
        return replay_in(invocation_, command, inputs,
                         {arguments, search_path_in_base(paths_), options_.isolation.deadline});
    }

    /// Nothing unless the base can run the schedule as it is.
    [[nodiscard]] std::optional<other_trial> run(const schedule& input) const try {
        stored_schedule plain;
        plain.schedule = input;
        plain.text = masked(to_text(input));
        const std::vector<std::string> command = command_for_base(invocation_, {plain}, paths_);
        const std::string text = as_input_of_base(invocation_, plain, paths_).text;
        const working_directory in_base(directory());
        return run_in(
            command, text,
            {options_.arguments, search_path_in_base(paths_), options_.isolation.deadline});
    } catch (const failure&) {
        return std::nullopt;
    }

    [[nodiscard]] bool holds(const schedule& input) const {
        const std::optional<other_trial> old = run(input);
        return old && old->has_met_all && old->verdict == verdict::holds;
    }

    void warn_if_broken(const schedule& input) const {
        if (is_of_named_test(input)) return;
        const std::optional<other_trial> calm = run({input.application, {}, {}});
        if (!calm || calm->verdict == verdict::violated ||
            (calm->violation && kind_of(*calm->violation) == violation_kind::setup))
            warn(
                "warning: the base fails even without a fault, so each failure is new; is it "
                "built?");
    }

    /// What the base prints has marks for secrets, and paths of its own.
    [[nodiscard]] violation comparable(violation problem) const {
        problem.explanation = masked_prose(problem.explanation);
        if (problem.identity) problem.identity->text = masked_identity(problem.identity->text);
        return without_directories(std::move(problem), paths_);
    }

    /// The same for the base's side. The identity of a failure in no known format has routine
    /// lines, which a change may reword, and which its reason leaves out.
    [[nodiscard]] violation comparable(const violation& old, const violation& here) const {
        violation there = comparable(old);
        if (here.failure && here.failure->errors.empty() &&
            kind_of(here) == violation_kind::server_failed &&
            stable_words(here.explanation) == stable_words(there.explanation))
            there.identity = here.identity;
        return there;
    }

    /// A test that the base lacks fails there in each trial, perhaps with the same words.
    [[nodiscard]] bool has_test(const schedule& input) const {
        if (options_.tests.contains(test_of(input).value().second)) return true;
        if (holds({input.application, input.steps, {}})) return true;
        const std::optional<fs::path> file = within_checkout(options_.corpus_file, paths_);
        return file && std::ranges::any_of(entries_in(paths_.base / *file), [&](const auto& it) {
                   return test_of(it.schedule) == test_of(input) &&
                          place_of(it.schedule) == place_of(input);
               });
    }

    /// The neighbours of a race have stalls anywhere, and so find any race with that symptom.
    /// Unless the change has renamed their function, or has moved its accesses into one that it
    /// calls, a stall in another one is no close neighbour.
    [[nodiscard]] bool is_other_race(const replayed& present, const replayed& old) const {
        const std::set<std::string> here = stalled_functions(present.outcome.replayed);
        const std::set<std::string> there = stalled_functions(old.outcome.replayed);
        if (here.empty() || there.empty() || std::ranges::find_first_of(here, there) != here.end())
            return false;
        const std::set<std::string> surveyed = functions_with_places(present);
        const bool is_survey_whole = std::ranges::includes(surveyed, here);
        return std::ranges::all_of(there, [&](const std::string& it) {
            const std::string name = it.substr(it.find_last_of(":.") + 1);
            return (surveyed.contains(it) || !is_survey_whole || !stalls_within(present, name)) &&
                   trial_files_contain(present.app.value(), present.outcome.replayed, name,
                                       options_.isolation);
        });
    }

    /// Whether the function is among the nearest callers of a stalled thread.
    [[nodiscard]] bool stalls_within(const replayed& present, const std::string& function) const {
        const application& app = present.app.value();
        const outcome trial = run_warm(app, present.outcome.replayed, options_.isolation);
        return std::ranges::any_of(trial.trace.events(), [&](const traced_event& it) {
            const auto step = app.thread_step_in(trial.trace, it);
            return step && step->stall != duration{0} && has_frame(step->text, function);
        });
    }

    /// Those in which a thread could stall in the trial without its deviations.
    [[nodiscard]] std::set<std::string> functions_with_places(const replayed& present) const {
        const schedule& failing = present.outcome.replayed;
        const schedule calm{failing.application, failing.steps, {}};
        process_runner trials(present.app.value(), {}, options_.isolation);
        const trial_report survey = trials.run_one({&calm, {}, wanted::survey});
        std::set<std::string> functions;
        for (const place_visits& each : survey.tally.places)
            functions.emplace(function_of_place(each.place));
        return functions;
    }

    /// Whether the base never performs one of the disk operations at which the faults act. An added
    /// sync does no damage, so it counts only if no other operation is involved.
    [[nodiscard]] bool lacks_operation_of(const schedule& failing) const {
        const auto misses = [&](const site_parts& site, std::uint64_t ordinal) {
            const deviation probe{"kill", site_label(site.with_ordinal(ordinal)), {}};
            const std::optional<other_trial> old = run({failing.application, {}, {probe}});
            return old && !old->has_met_all;
        };
        return std::ranges::any_of(failing.deviations, [&](const deviation& it) {
            const site_parts site = it.site.parts();
            if (site.verb() == "sync" && failing.deviations.size() > 1) return false;
            // The first one may belong to the set-up, in which no fault acts.
            return is_site_of(site_place::disk, site) && misses(site, 1) &&
                   misses(site, site.ordinal());
        });
    }

    /// With all its faults.
    [[nodiscard]] bool fails_here(const replayed& present, schedule input) const {
        input.application = present.outcome.replayed.application;
        const outcome trial = run_warm(present.app.value(), input, options_.isolation);
        return trial.verdict == verdict::violated &&
               std::count(trial.met.begin(), trial.met.end(), false) == 0 &&
               same_failure(trial.violation.value(), present.outcome.report.violation.value());
    }

    /// A crash test tries all states of the base, and so finds any damage with that symptom. If it
    /// is at another file that the change still damages, it is no close neighbour.
    [[nodiscard]] bool is_at_other_file(const replayed& present, const replayed& old) const {
        const std::set<std::string> here = files_of_faults(present.outcome.replayed);
        const std::set<std::string> there = files_of_faults(old.outcome.replayed);
        return !here.empty() && !there.empty() &&
               std::ranges::find_first_of(here, there) == here.end() &&
               fails_here(present, old.outcome.replayed);
    }

    [[nodiscard]] bool fails_alike(const stored_schedule& input, const replayed& present,
                                   const replayed& old) const {
        if (!old.reproduces()) return false;
        const application& app = present.app.value();
        const schedule& failing = present.outcome.replayed;
        const violation here = comparable(present.outcome.report.violation.value());
        const violation there = comparable(old.outcome.report.violation.value(), here);
        const failure_needs needs = needs_of(app, {failing, here});
        // A crash test tries all states there, also with harsher faults.
        const failure_needs old_needs =
            needs_of(app, {old.outcome.replayed, there}).without_windows();
        // A stored schedule may have faults that only the base needs.
        if (const schedule calm{failing.application, failing.steps, {}};
            !failing.deviations.empty() && fault_count(calm) == 0 && fails_here(present, calm) &&
            holds(calm))
            return false;
        if (is_of_named_test(failing)) {
            // A flaky test fails in other ways with other schedules, and is still the same test.
            const bool has_same_words =
                is_same_bug(needs, old_needs) &&
                stable_words(here.explanation) == stable_words(there.explanation);
            if (has_same_words) return has_test(failing);
            return fault_count(failing) != 0 && holds({failing.application, failing.steps, {}});
        }
        if (is_other_race(present, old)) return false;
        // With a workload, the words and the operations differ from schedule to schedule.
        if (failing.steps.empty() && is_at_other_file(present, old) &&
            (here.explanation != there.explanation || lacks_operation_of(failing)))
            return false;
        if (is_same_bug(needs, old_needs)) return true;
        if (!input.finding || old.outcome.fit != replay_fit::exact ||
            present.outcome.fit != replay_fit::exact)
            return false;
        stored_schedule of_base = input;
        of_base.finding->violation = there;
        of_base.finding->trace_hash = 0;  // of another build
        return is_reworded(invocation_, of_base, here, options_.isolation);
    }

    const session& invocation_;
    base_options options_;
    checkouts paths_;
};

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

std::string stamp_of(const fs::path& directory) {
    std::uint64_t sum = 0;
    std::error_code ignored;
    fs::recursive_directory_iterator entry(fs::canonical(directory),
                                           fs::directory_options::skip_permission_denied);
    for (; entry != end(entry); entry.increment(ignored)) {
        if (entry->path().filename().string().starts_with('.')) {
            entry.disable_recursion_pending();
        } else if (entry->is_regular_file(ignored)) {
            const auto time = entry->last_write_time(ignored).time_since_epoch().count();
            sum += mix_bits(name_hash(entry->path().string() + std::to_string(time)));
        }
    }
    return to_hex(sum);
}

base_options base_options_for(const fs::path& directory, const worker_options& workers) {
    base_options base{.directory = directory,
                      .corpus_file = corpus_usual,
                      .arguments = {},
                      .isolation = isolation_of(workers)};
    if (workers.watchdog) base.arguments.push_back("--watchdog=" + to_text(*workers.watchdog));
    return base;
}

bool has_committed_counterexamples() {
    const auto is_schedule = [](const fs::path& it) { return it.extension() == ".schedule"; };
    return fs::is_directory(committed_usual) &&
           std::any_of(fs::directory_iterator(committed_usual), {}, is_schedule);
}

std::set<std::string> build_tests_in(const session& invocation, const fs::path& base,
                                     const suite_source& source) try {
    const working_directory in_base(base);
    std::set<std::string> names;
    for (const listed_test& each : invocation.list_suite(source).tests) names.insert(each.name);
    return names;
} catch (const failure& error) {
    warn(std::string("warning: the base has no tests, so each failure is new: ") + error.what());
    return {};
}

void compare_with_base(const session& invocation, std::vector<present_failure>& failures,
                       const base_options& options) {
    base_checkout(invocation, options).compare(failures);
}

std::shared_ptr<const base_build> open_base(const session& invocation, base_options options) {
    return std::make_shared<base_checkout>(invocation, std::move(options));
}

}  // namespace partita::cli
