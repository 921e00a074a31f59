#include <algorithm>
#include <chrono>
#include <filesystem>

#include <cli/campaign/engines.hpp>
#include <cli/campaign/shard.hpp>
#include <partita/faults/gaps.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/worklist.hpp>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/certificate_text.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <cli/report/progress_bar.hpp>
#include <cli/report/terminal.hpp>
#include <cli/searches/divergence.hpp>
#include <cli/searches/extension.hpp>
#include <cli/searches/findings.hpp>
#include <cli/searches/power_loss.hpp>
#include <cli/searches/resumable_runner.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/worklist_notes.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/isolation.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct exhaust_arguments {
    trial_options trial;
    plan_options plan;
    worker_options workers;
    std::string space = "dynamic";
    std::optional<std::uint64_t> trials;
    std::optional<std::uint64_t> deviations;
    std::optional<std::chrono::nanoseconds> budget;
    std::optional<std::string> part;
    std::optional<std::string> resume;
    bool stop_at_first = false;
    bool reduce = false;
    bool original = false;
    bool symmetry = false;
    bool commuting = false;
    bool all_faults = false;
    bool no_save = false;
    std::uint64_t save_most = 100;
    std::string corpus;
    std::string progress;
    bool json = false;
};

/// Rejects meaningless combinations of flags.
void check(const exhaust_arguments& args, const fault_plan& plan) {
    const bool is_static = args.space == "static";
    const auto require_space = [&](bool is_set, const std::string& flag, const char* space) {
        if (is_set && args.space != space) throw failure(flag + " needs --space " + space);
    };
    require_space(args.reduce, "--reduce", "static");
    require_space(args.symmetry, "--symmetry", "dynamic");
    require_space(args.part.has_value(), "--part", "dynamic");
    require_space(args.resume.has_value(), "--resume", "dynamic");
    require_space(args.original, "--original", "worklist");
    const auto kinds = kinds_of(plan);
    const bool has_node_faults = std::ranges::any_of(kinds, [](fault_kind kind) {
        return std::ranges::any_of(row_of(kind).sites, &site_form::at_node);
    });
    if (args.reduce && has_node_faults) {
        throw failure(
            "--reduce: expected faults of messages only: a node fault changes which later events "
            "occur");
    }
    if (args.symmetry && args.part) throw failure("--symmetry: expected no --part");
    if (args.all_faults && (is_static || args.space == "worklist"))
        throw failure("--all-faults needs --space dynamic or sampled");
    if (args.space == "worklist") {
        if (kinds != std::vector{fault_kind::omission}) {
            throw failure("--space worklist: expected omissions only, no other --kinds");
        }
        if (args.plan.omissions)
            throw failure("--omissions: --space worklist expects no such bound");
        if (args.deviations) throw failure("--deviations: --space worklist expects no such bound");
        return;
    }
    if (kinds.empty()) throw failure("--kinds and its bounds leave no fault to inject");
    const bool bounded = std::ranges::any_of(kinds, [&](fault_kind kind) {
        return plan.most_of(kind) != fault_plan::unbounded || kind == fault_kind::crash ||
               kind == fault_kind::pause || kind == fault_kind::partition;
    });
    if (is_static && kinds.size() > 1 && bounded) {
        throw failure(
            "--space static: expected one kind of fault, or several without a bound; "
            "--space dynamic bounds each");
    }
}

/// Returns the nodes that the workload does not name. They are interchangeable unless the
/// application distinguishes them.
std::vector<std::string> unnamed_nodes(const subject& target) {
    std::vector<std::string> names;
    for (const node_id each : nodes_of(target.config())) names.push_back(each.name());
    const schedule work{{}, target.base.steps, target.base.deviations};
    for (const std::string& word : words_in(to_text(work))) std::erase(names, word);
    return names;
}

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

struct worklist_certificate : certificate {};
PARTITA_PARTIAL_MESSAGE(worklist_certificate, schedules, passed, failed, pruned)

/// Worklist results with the corrected and the original causality check; see worklist_options.
struct worklist_counts {
    worklist_certificate corrected;
    worklist_certificate original;
};
PARTITA_MESSAGE(worklist_counts, corrected, original)

/// The result of a search in any space.
struct search_result {
    certificate found;
    std::vector<occurrence_report> sometimes;
    std::optional<nondeterminism> leak;
    std::optional<search_defect> defect;
    std::optional<worklist_counts> variants;
    std::vector<schedule> minimal;
    std::vector<nullable<violation>> violations;  ///< one per minimal schedule
    std::vector<std::string> never_crashed;
    flattened<power_loss_report> power_loss;  ///< of the first minimal schedule
    double seconds = 0;
    double trials_per_second = 0;
};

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
                              args.part.value_or(""), args.trial.property.value_or(""), watchdog},
                  "\n");
}

/// The directory of the cluster file, or else the working directory.
std::filesystem::path project_of(const application& app) {
    return app.file ? std::filesystem::absolute(app.file->path).parent_path() : ".";
}

/// Adds the minimal schedules and what else the report says about a finished search.
void describe_findings(const subject& target, const fault_plan& plan, process_runner& trials,
                       search_result& result) {
    certificate& found = result.found;
    if (plan.allows(fault_kind::crash))
        result.never_crashed = events_without_crash(trials.words(), found.tried);
    if (found.lost != 0) {
        found.complete = false;
        found.bound += (found.bound.empty() ? "" : "; ") + std::string("nothing tried beyond ") +
                       counted(found.lost, "trial") + " that ended their process";
    }
    const auto declared = static_cast<std::ptrdiff_t>(target.app.occurrences.size());
    result.sometimes =
        occurrences_of(target.app, {found.occurred.begin(), found.occurred.begin() + declared});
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

search_result search(const exhaust_arguments& args, const subject& target, const fault_plan& plan,
                     findings& store) {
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
    // The budget excludes the time spent reading the --resume file.
    double reading_seconds = 0;
    std::uint64_t trials_read = 0;
    const auto show = [&](const progress& status) {
        bar.show(status);
        if (resumable && resumable->is_reading()) {
            reading_seconds = bar.seconds();
            trials_read = status.trials;
        } else if (args.budget && bar.seconds() - reading_seconds >=
                                      std::chrono::duration<double>(*args.budget).count())
            throw interrupted("out of time");
    };
    try {
        // Which findings of a part are minimal is known only when it ends.
        result =
            run_search(args, target, options, resumable ? static_cast<runner&>(*resumable) : trials,
                       show, args.part ? failing_function{} : failing);
        if (args.part) std::ranges::for_each(result.found.minimal_failing, failing);
    } catch (const trial_diverged& error) {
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
    describe_findings(target, plan, trials, result);
    return result;
}

/// Returns the plan for the certificate. In a complete static search of one kind, the number of
/// sites in the undisturbed run bounds the faults.
fault_plan bounds_of(const exhaust_arguments& args, fault_plan plan, const certificate& found) {
    const auto kinds = kinds_of(plan);
    const bool whole_powerset =
        args.space == "static" && found.complete && !found.by_decisions.empty();
    if (whole_powerset && kinds.size() == 1 &&
        plan.most_of(fault_kind::omission) == fault_plan::unbounded)
        (void)plan.allow(kinds.front(), static_cast<std::uint32_t>(found.by_decisions.size() - 1));
    return plan;
}

std::vector<std::vector<std::string>> deviation_lines(const std::vector<schedule>& schedules) {
    std::vector<std::vector<std::string>> lines;
    for (const schedule& each : schedules) {
        lines.emplace_back();
        for (const deviation& one : each.deviations) lines.back().push_back(to_text(one));
    }
    return lines;
}

struct exhaust_report : search_result {
    const exhaust_arguments& args;
    const certificate_frame& frame;
    bounds_report bounds;
    std::vector<std::string> counterexamples;
    std::optional<std::string> not_controlled;
    std::string application = args.trial.target;
    std::string space = args.space;
    flattened<certificate_report> counts{report_on<certificate_report>(&found, frame)};
    std::optional<std::string> part = args.part;
    flattened<worklist_counts> worklist{variants};
    std::vector<std::vector<std::string>> minimal_failing = deviation_lines(minimal);
    std::optional<violation> first_inconclusive = found.first_inconclusive;
    bool interrupted = interruptions::came() != 0;
    std::uint64_t jobs = args.workers.jobs;
    std::optional<cli::nondeterminism> nondeterminism = leak;
};
PARTITA_PARTIAL_MESSAGE(exhaust_report, application, space, counts, bounds, part, worklist,
                        minimal_failing, violations, power_loss, sometimes, counterexamples,
                        interrupted, jobs, seconds, trials_per_second, nondeterminism,
                        not_controlled, first_inconclusive, defect)

std::string text_of(const application& app, const search_result& result,
                    const certificate_frame& frame, const findings& store) {
    std::string text = headline(result.found);
    if (const auto& first = result.found.first_inconclusive; first && !app.bounds_are_findings)
        text += format_first_inconclusive(first);
    if (!result.minimal.empty())
        text += "minimal counterexamples:\n" + store.format(result.minimal.size()) +
                format_power_loss(result.power_loss, "the first ");
    else if (frame.is_part && result.found.failing != 0)
        text += "this part found no minimal counterexample; see the other parts\n";
    text += "\n" + format_certificate(result.found, frame);
    if (result.variants) {
        text += "corrected " + passed_and_failed(result.variants->corrected) + "; original " +
                passed_and_failed(result.variants->original) + "\n";
    }
    return text + format_occurrences(result.sometimes, result.found.trials);
}

/// Returns the command that replays the first counterexample; empty if there is none.
std::string closing_line(const session& invocation, const subject& target,
                         const search_result& result, const findings& store) {
    if (store.all().empty() && result.minimal.empty()) return "";
    const schedule& first = store.all().empty() ? result.minimal[0] : store.all()[0].schedule;
    return store.replay_of_first(invocation).value_or(run_line(invocation, target, first));
}

/// Says whether the first counterexample needs a stricter model.
std::string model_line(const subject& target, const search_result& result,
                       const exhaust_arguments& args) {
    if (result.minimal.empty() || interruptions::came() != 0) return "";
    return format_model_need(target.app, result.minimal.front(),
                             result.found.minimal_failing.front().report,
                             isolation_of(args.workers));
}

int exit_code_for(const search_result& result) {
    if (result.leak) return exit_code::nondeterministic;
    if (interruptions::came() != 0 || result.defect) return exit_code::inconclusive;
    if (result.found.failing > 0) return exit_code::violated;
    const bool open = result.found.inconclusive > 0 || result.found.stopped;
    return open ? exit_code::inconclusive : exit_code::holds;
}

std::string workload_of(const subject& target) {
    if (target.app.script) return "the commands of its script";
    const auto commands = std::ranges::count_if(
        target.base.steps, [](const step& it) { return std::holds_alternative<command>(it); });
    return counted(static_cast<std::uint64_t>(commands), "command") +
           (target.replaces_workload ? " in place of the usual" : "");
}

/// The gaps that the table of faults has for the plan, and those of this application and search.
std::vector<std::string> not_tried(const application& app, const fault_plan& plan,
                                   const certificate& found) {
    std::vector<fault_kind> kinds = all_fault_kinds(app);
    if (app.custom_faults.empty()) std::erase(kinds, fault_kind::custom);
    std::vector<std::string> lines = gap_lines(gaps_of(plan, kinds));
    if (app.runs_programs) {
        lines.emplace_back("other orders of the threads and timers within a program");
        lines.emplace_back("packets of clients that are lost, late or altered");
    } else if (!plan.includes(fault_kind::local_order) &&
               (plan.reverses(fault_kind::order) || plan.reverses(fault_kind::reordering))) {
        lines.emplace_back(
            "a message before an earlier timer, end of a write or message to self (local_order)");
    }
    if (found.stopped && found.uncontested != 0)
        lines.emplace_back("orders at nodes that have had one sender so far");
    return lines;
}

/// What must be true of the application for the reductions to lose nothing.
std::vector<std::string> assumptions_of(const exhaust_arguments& args, const subject& target,
                                        const certificate& found) {
    std::vector<std::string> lines;
    std::vector<std::string> alike = unnamed_nodes(target);
    alike.resize(std::min(alike.size(), alike_max));
    for (std::string& each : alike) each = host_name(target.app.host_names, node_id(each));
    if (args.symmetry && alike.size() > 1)
        lines.push_back(joined(alike) + " behave alike (--symmetry compared only samples)");
    if (args.commuting)
        lines.emplace_back("state() of each actor returns all of its state (--commuting)");
    if (found.unobservable + found.uncontested != 0)
        lines.emplace_back("no property reads which messages were dropped (see --all-faults)");
    return lines;
}

certificate_frame frame_of(const exhaust_arguments& args, const subject& target,
                           const search_result& result, const fault_plan& plan,
                           const trial_frame& trials) {
    const fault_plan bounds = bounds_of(args, plan, result.found);
    const std::string together =
        args.space == "static" && kinds_of(plan).size() > 1 ? "one at each message or event" : "";
    certificate_frame frame;
    frame.space = args.space;
    const std::string part = args.part ? "part " + *args.part + " of the search; " : "";
    const std::uint64_t overlapping = result.found.overlapping_max;
    frame.searched =
        part + target.app.name + ", " + format_scope(trials) + ", " +
        (overlapping == 0 ? "no overlapping commands"
                          : "up to " + grouped(overlapping) + " started during another");
    frame.faults = bound_lines(bounds);
    if (!together.empty()) frame.faults.push_back(together);
    if (args.space == "static") frame.faults.emplace_back("only at sites of the undisturbed run");
    frame.not_tried = not_tried(target.app, plan, result.found);
    frame.assumptions = assumptions_of(args, target, result.found);
    frame.settings = shared_settings(trials);
    frame.limits = format_limits(trials.limits);
    frame.bound = part + in_words(bounds) + (together.empty() ? "" : ", " + together) + "; " +
                  format_scope(trials);
    const bool one_kind = kinds_of(plan) == std::vector{fault_kind::omission};
    frame.decision_name = one_kind ? "omissions" : "deviations";
    frame.counted = frame.is_by_deviations() ? "schedules" : "trials";
    frame.limited = limits_nodes(plan) && plan.tolerance < trials.nodes;
    frame.is_part = args.part.has_value();
    frame.trials_per_second = result.trials_per_second;
    frame.never_crashed = result.never_crashed;
    return frame;
}

int exhaust(const session& invocation, const exhaust_arguments& args) {
    const subject target = subject_of(invocation, args.trial);
    fault_plan plan = exhaustive_plan_of(args.plan, target);
    plan.skips_commuting = args.commuting;
    plan.skips_unobservable = !args.all_faults && args.space != "static";
    if (args.space == "static") {
        if (args.plan.tolerance)
            throw failure("--tolerance needs --space dynamic; static tries every subset");
        plan.tolerance = fault_plan::unbounded;
        // Which events a message can wait for depends on the other faults of a subset.
        for (const fault_kind each : {fault_kind::delay, fault_kind::reordering})
            if (plan.reverses(each)) plan.sized(each, plan.size_of(each));
    }
    check(args, plan);
    findings store(
        target.app, isolation_of(args.workers),
        {args.corpus, !args.no_save, args.save_most, args.space, {}, invocation.extension});
    if (invocation.extension != nullptr)
        (void)invocation.extension->prepare(target, isolation_of(args.workers));
    const interruptions signal_guard;
    search_result result = search(args, target, plan, store);
    // The file has reports that another run would contradict.
    if (result.leak && args.resume) std::filesystem::remove(*args.resume);
    const trial_frame scope = frame_of(target, args.plan, workload_of(target));
    const certificate_frame frame = frame_of(args, target, result, plan, scope);
    if (args.json) {
        print_json(exhaust_report{
            result, args, frame, {scope, plan}, store.stored_ids(), uncontrolled_in(target.app)});
    } else if (result.leak) {
        print(target.note + format_nondeterminism(invocation, *result.leak, args.trial.property));
    } else if (result.defect) {
        const std::string earlier = store.format(0);
        print(target.note + in_words(*result.defect) +
              (earlier.empty() ? "" : "counterexamples until then:\n" + earlier));
    } else {
        print(target.note + text_of(target.app, result, frame, store) +
              format_uncontrolled(target.app, target.base) + model_line(target, result, args) +
              closing_line(invocation, target, result, store));
    }
    store.warn_if_unsaved();
    return exit_code_for(result);
}

}  // namespace

void add_exhaust(declaration& parser, session& invocation) {
    declaration command = parser.sub("exhaust", "Try every fault within a bound",
                                     "lampson-2pc --nodes 4 --omissions 2");
    auto& args = command.runs<exhaust_arguments>(invocation, exhaust);
    declare(command, args.trial);
    declare(command, args.plan);
    command.choice(
        {"--space", "SPACE",
         "static, dynamic (default), sampled (--trials random dynamic schedules) or worklist"},
        {"static", "dynamic", "sampled", "worklist"}, args.space);
    command.toggle("--stop-at-first", "Stop at the first failing trial", args.stop_at_first);
    command.toggle("--reduce",
                   "With --space static: do not run schedules that equal one already run",
                   args.reduce);
    command.toggle("--original",
                   "With --space worklist: count as Filibuster does, including its bug",
                   args.original);
    command.number(
        {"--deviations", "K", "At most K deviations (faults, late messages) in one schedule"},
        {0, 1'000'000}, args.deviations);
    command.duration({"--budget", "DURATION", "Stop after this real time, such as 60s"},
                     {1ms, 24h * 365}, args.budget);
    command.number({"--trials", "N", "Stop after N trials"}, {1, UINT64_MAX}, args.trials);
    command.word(
        {"--part", "I/N", "With --space dynamic: run part I of a search split into N parts"},
        args.part);
    command.toggle("--symmetry",
                   "With --space dynamic: skip schedules that only rename interchangeable nodes",
                   args.symmetry);
    command.toggle("--commuting", "Skip message orders that do not affect the receiving actor",
                   args.commuting);
    command.toggle("--all-faults", "Also try faults that have no observable effect",
                   args.all_faults);
    command.word({"--resume", "FILE",
                  "With --space dynamic: save progress in FILE and resume from it if it exists"},
                 args.resume);
    command.toggle("--no-save", "Do not save counterexamples to the corpus", args.no_save);
    command.number({"--save-most", "N", "Save at most N counterexamples (default: 100)"},
                   {0, 1'000'000}, args.save_most);
    declare(command, args.workers, true);
    declare_progress(command, args.progress);
    declare_corpus(command, args.corpus);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
