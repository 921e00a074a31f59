#include "exhaust_search.hpp"

#include <algorithm>
#include <filesystem>

#include <cli/campaign/engines.hpp>
#include <cli/campaign/shard.hpp>
#include <cli/commands/resumable_runner.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/progress_bar.hpp>
#include <cli/searches/assertion_counter.hpp>
#include <models/replaying/input_files.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/worklist.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/worklist_notes.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {
namespace {

exhaust_options options_of(const exhaust_arguments& args, const subject& target,
                           const fault_plan& plan) {
    exhaust_options options;
    options.decisions_max = decisions_most(plan);
    if (args.deviations && *args.deviations < options.decisions_max)
        options.decisions_max = static_cast<std::uint32_t>(*args.deviations);
    if (args.trials) options.trials_max = *args.trials;
    if (!args.trials && args.space == "sampled") options.trials_max = 10'000;
    options.stop_at_first = args.stop_at_first;
    options.reduce = args.reduce;
    options.failing_kept_max = 10'000;
    if (args.symmetry) options.alike = unnamed_nodes(target);
    if (args.part) {
        const campaign_shard part = parse_shard("--part", *args.part);
        options.part = {static_cast<std::uint32_t>(part.number - 1),
                        static_cast<std::uint32_t>(part.count)};
    }
    return options;
}

worklist_counts search_worklist(const exhaust_arguments& args, const subject& target,
                                runner& trials, const progress_function& show,
                                const failing_function& failing) {
    worklist_protocol protocol = target.app.annotations->protocol;
    protocol.background = target.app.annotations->background;
    const auto count = [&](bool original) {
        worklist_options options;
        options.original_causality = original;
        options.stop_at_first = args.stop_at_first;
        if (args.trials) options.trials_max = *args.trials;
        return exhaust_worklist(trials, target.base, protocol, options, show,
                                original == args.original ? failing : nullptr);
    };
    return {.corrected = {count(false)}, .original = {count(true)}};
}

search_result run_search(const exhaust_arguments& args, const subject& target,
                         const exhaust_options& options, runner& trials,
                         const progress_function& show, const failing_function& failing) {
    search_result result;
    if (args.space == "worklist") {
        result.variants = search_worklist(args, target, trials, show, failing);
        result.found = args.original ? result.variants->original : result.variants->corrected;
    } else {
        const auto exhaust = args.space == "static"    ? exhaust_static
                             : args.space == "sampled" ? exhaust_sampled
                                                       : exhaust_dynamic;
        result.found = exhaust(trials, target.base, options, show, failing);
    }
    return result;
}

/// Everything that determines the trial reports of a search and their order.
std::string identity_of(const exhaust_arguments& args, const subject& target,
                        const fault_plan& plan) {
    const std::string watchdog = args.workers.watchdog ? to_text(*args.workers.watchdog) : "";
    const std::string system = system_identity(target.app, target.base, isolation_of(args.workers));
    schedule base = target.base;
    base.application.parameters.erase(target.app.file_parameter);  // a project may move
    return joined(std::vector{program_identity(), system, to_json(base), in_words(plan),
                              plan.membership ? std::string("membership") : "",
                              std::string(args.symmetry ? "symmetry" : ""),
                              std::string(args.commuting ? "commuting" : ""),
                              std::string(args.all_faults ? "all faults" : ""),
                              std::to_string(options_of(args, target, plan).decisions_max),
                              args.plan.only.value_or(""), args.part.value_or(""),
                              args.trial.property.value_or(""), watchdog},
                  "\n");
}

/// The directory of the cluster file, or else the working directory.
std::filesystem::path project_of(const application& app) {
    return app.file ? std::filesystem::absolute(app.file->path).parent_path() : ".";
}

/// Adds the minimal schedules and what else the report says about a finished search.
void describe_findings(const subject& target, const fault_plan& plan, process_runner& trials,
                       const assertion_counts& assertions, search_result& result) {
    certificate& found = result.found;
    if (plan.allows(fault_kind::crash)) {
        (void)trials.describe({&target.base});  // adds the plan's actions to the vocabulary
        result.never_crashed = events_without_crash(trials.words(), found.tried);
    }
    if (found.lost != 0) {
        found.complete = false;
        found.bound += (found.bound.empty() ? "" : "; ") + std::string("nothing tried beyond ") +
                       counted(found.lost, "trial") + " that ended their process";
    }
    const auto declared = static_cast<std::ptrdiff_t>(target.app.occurrences.size());
    result.sometimes = occurrences_of(
        target.app, {found.occurred.begin(), found.occurred.begin() + declared}, assertions);
    if (found.trials != 0 && found.minimal_failing.empty() && !found.stopped)
        check_selected_assertion(target.app, assertions);
    for (const failing_trial& each : found.minimal_failing) {
        result.violations.push_back({each.report.violation});
        schedule& one =
            result.minimal.emplace_back(trials.describe({&target.base, each.decisions}));
        if (std::ranges::none_of(each.decisions, is_wait) || interruptions::came() != 0) continue;
        one = with_named_events(one, trials.run_one({&one, {}, wanted::sites}));
    }
    if (!result.minimal.empty() && !result.leak) {
        result.power_loss = power_loss_of(target.app, result.minimal.front(),
                                          found.minimal_failing.front().report.verdict, trials);
    }
}

}  // namespace

std::vector<std::string> unnamed_nodes(const subject& target) {
    std::vector<std::string> names;
    for (const node_id each : nodes_of(target.config())) names.push_back(each.name());
    const schedule work{{}, target.base.steps, target.base.deviations};
    for (const std::string& word : words_in(to_text(work))) std::erase(names, word);
    return names;
}

search_result search_exhaustively(const exhaust_arguments& args, const subject& target,
                                  const fault_plan& plan, findings& store) {
    if (args.space == "worklist" && !target.app.annotations) {
        throw failure("--space worklist: application " + target.app.name +
                      " has no protocol annotations (application_builder::annotate)");
    }
    const search_setup setup{target.app, plan_for_search(plan), isolation_of(args.workers),
                             target.base};
    process_runner trials(setup.app, setup.plan, setup.isolation);
    exhaust_options options = options_of(args, target, plan);
    options.minimality_runner = &trials;  // the --resume file has only the search's own trials
    std::optional<resumable_runner> resumable;
    if (args.resume)
        resumable.emplace(trials, *args.resume, identity_of(args, target, plan),
                          project_of(target.app));
    runner& source = resumable ? static_cast<runner&>(*resumable) : trials;
    assertion_counter counter(source, &store.assertions());
    search_result result;
    progress_bar bar(args.progress);
    const auto describe = [&](const decision_set& set) {
        return trials.describe({&target.base, set});
    };
    // The reported rate excludes the time spent verifying and storing findings.
    double storing_seconds = 0;
    divergence_cause cause;
    const auto failing = [&](const failing_trial& each) {
        const double start = bar.seconds();
        if (store.leak()) return;
        store.add(each, describe);
        if (store.leak()) cause = cause_of(setup, each, *store.leak());
        storing_seconds += bar.seconds() - start;
    };
    const auto start_budget = [&] {
        if (args.budget) trials.set_deadline(progress_bar::clock::now() + *args.budget);
    };
    const auto end_budget = [&] { trials.set_deadline(progress_bar::clock::time_point::max()); };
    std::uint64_t trials_read = 0;
    const auto show = [&](const progress& status) {
        bar.show(status);
        if (!resumable || !resumable->is_reading()) return;
        trials_read = status.trials;
        start_budget();  // it excludes the time spent reading the --resume file
    };
    try {
        start_budget();
        // Which findings of a part are minimal is known only when it ends.
        result = run_search(args, target, options, target.app.assertions_in ? counter : source,
                            show, args.part ? failing_function{} : failing);
        end_budget();
        if (args.part) std::ranges::for_each(result.found.minimal_failing, failing);
    } catch (const trial_diverged& error) {
        end_budget();
        cause = cause_of(setup, trials, error);
    }
    result.leak = cause.leak;
    result.defect = cause.defect;
    result.found.stopped = result.found.stopped || cause.defect;
    result.found.complete = result.found.complete && !cause.defect;
    result.seconds = std::max(bar.seconds() - storing_seconds, 1e-6);
    if (!result.leak && interruptions::came() == 0) trials.compare_with_twin();
    if (trials.leak()) result.leak = trials.leak();
    const certificate& found = result.found;
    if (!found.asymmetry.empty()) throw failure("--symmetry: " + found.asymmetry);
    result.trials_per_second =
        static_cast<double>(found.trials - std::min(trials_read, found.trials)) / result.seconds;
    describe_findings(target, plan, trials, counter.counts(), result);
    return result;
}

}  // namespace partita::cli
