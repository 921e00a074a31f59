#include <algorithm>
#include <chrono>
#include <filesystem>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/excuse_rules.hpp>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/certificate_text.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/searches/extension.hpp>
#include <cli/searches/search_report.hpp>
#include <engine/searching/exhaustive/divergence.hpp>
#include <engine/searching/findings.hpp>
#include <engine/searching/power_loss.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/programs.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/isolation.hpp>
#include "commands.hpp"
#include "exhaust_search.hpp"

namespace partita::cli {
namespace {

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
    if (args.keeps_going && args.stop_at_first)
        throw failure("--keep-going, --stop-at-first: expected one of the two");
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
        return plan.most_of(kind) != fault_plan::unbounded || row_of(kind).makes_faulty;
    });
    if (is_static && kinds.size() > 1 && bounded) {
        throw failure(
            "--space static: expected one kind of fault, or several without a bound; "
            "--space dynamic bounds each");
    }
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

std::vector<nullable<violation>> violations_in(const certificate& found) {
    std::vector<nullable<violation>> all;
    for (const failing_trial& each : found.minimal_failing) all.push_back({each.report.violation});
    return all;
}

std::vector<occurrence_report> occurrences_in(const application& app, const exhaustion& result) {
    const auto& counts = result.found.occurred;
    return occurrences_of(app, {counts.begin(), counts.begin() + std::ssize(app.occurrences)},
                          result.assertions);
}

struct exhaust_report : exhaustive_counts {
    const search_report& common;
    std::vector<occurrence_report> sometimes;
    const exhaust_arguments& args;
    const certificate_frame& frame;
    bounds_report bounds;
    std::vector<std::string> counterexamples;
    std::optional<std::string> not_controlled;
    std::optional<std::vector<std::string>> notes;
    std::string application = args.trial.target;
    std::string space = args.space;
    flattened<certificate_report> counts{report_on<certificate_report>(&found, frame)};
    std::optional<std::string> part = args.part;
    flattened<worklist_counts> worklist{variants};
    std::vector<std::vector<std::string>> minimal_failing = deviation_lines(minimal);
    std::optional<violation> first_inconclusive = found.first_inconclusive;
    bool interrupted = interruptions::came() != 0;
    std::uint64_t jobs = args.workers.jobs;
    std::optional<cli::nondeterminism> nondeterminism = common.result.leak;
    std::vector<nullable<violation>> violations = violations_in(found);
    double seconds = search_seconds;
    partita::verdict verdict = common.end.verdict;
    std::vector<excuse_report> excuses = common.excuses();
};
PARTITA_PARTIAL_MESSAGE(exhaust_report, application, space, counts, bounds, part, worklist,
                        minimal_failing, violations, power_loss, sometimes, counterexamples,
                        interrupted, jobs, seconds, trials_per_second, nondeterminism,
                        not_controlled, first_inconclusive, defect, notes, verdict, excuses)

/// A paragraph for each of the first findings. Counts the rest of `total`.
std::string format_findings(const application& app, const findings& store, std::size_t total) {
    constexpr std::size_t listed_max = 20;
    const std::size_t listed = std::min(store.all().size(), listed_max);
    std::string text;
    for (const counterexample& each : std::span(store.all()).first(listed)) {
        text += hanging("  " + store.name_of(each.id).value_or("(not saved)"),
                        each.violation.kind + ": " + each.violation.explanation, 8);
        for (const deviation& line : each.schedule.deviations)
            text += "        " + to_text(with_host_names(app.host_names, line)) + "\n";
    }
    total = std::max(total, store.all().size());
    if (total == listed) return text;
    return text + (listed == 0 ? "  " + grouped(total) + " not listed\n"
                               : "  and " + grouped(total - listed) + " more\n");
}

std::string text_of(const application& app, const exhaustion& result,
                    const certificate_frame& frame, const search_report& common) {
    const findings& store = common.store;
    std::string text = headline(result.found, frame) + common.base_line();
    if (const auto& first = result.found.first_inconclusive)
        text += format_first_inconclusive(first);
    if (!result.minimal.empty())
        text += "minimal counterexamples:\n" + format_findings(app, store, result.minimal.size()) +
                format_power_loss(result.power_loss, "the first ");
    else if (frame.is_part && result.found.failing != 0)
        text += "this part found no minimal counterexample; see the other parts\n";
    text += "\n" + common.excuses_text() + format_certificate(result.found, frame);
    if (result.variants) {
        text += "corrected " + passed_and_failed(result.variants->corrected) + "; original " +
                passed_and_failed(result.variants->original) + "\n";
    }
    return text + format_occurrences(occurrences_in(app, result), result.found.trials);
}

/// Returns the command that replays the first counterexample; empty if there is none.
std::string closing_line(const session& invocation, const subject& target, const exhaustion& result,
                         const findings& store) {
    if (store.all().empty() && result.minimal.empty()) return "";
    const schedule& first = store.all().empty() ? result.minimal[0] : store.all()[0].schedule;
    const auto name = store.all().empty() ? std::nullopt : store.name_of(store.all()[0].id);
    return name ? replay_line(invocation, *name, store.corpus_file())
                : run_line(invocation, target, first);
}

/// Says whether the first counterexample needs a stricter model.
std::string model_line(const subject& target, const exhaustion& result,
                       const exhaust_arguments& args) {
    if (result.minimal.empty() || interruptions::came() != 0) return "";
    return format_model_need(target.app, result.minimal.front(),
                             result.found.minimal_failing.front().report,
                             isolation_of(args.workers));
}

std::string workload_of(const subject& target) {
    if (target.app.script) return "the commands of its script";
    const auto commands = std::ranges::count_if(
        target.base.steps, [](const step& it) { return std::holds_alternative<command>(it); });
    return counted(static_cast<std::uint64_t>(commands), "command") +
           (target.replaces_workload ? " in place of the usual" : "");
}

/// The gaps that the table of faults has for the plan, and those of this search.
std::vector<std::string> not_tried(const application& app, const fault_plan& plan,
                                   const certificate& found, bool has_overlay) {
    std::vector<fault_kind> kinds = all_fault_kinds(app);
    if (app.custom_faults.empty()) std::erase(kinds, fault_kind::custom);
    std::vector<search_gap> gaps = gaps_of(plan, kinds);
    if (has_overlay) std::ranges::move(gaps_at_overlay(plan), std::back_inserter(gaps));
    std::vector<std::string> lines = gap_lines(gaps);
    if (!app.missing_stalls.empty() && plan.allows(fault_kind::stall))
        lines.push_back(app.missing_stalls);
    if (app.draw_workload)
        lines.emplace_back("other workloads: other commands, and other orders and times of them");
    if (found.has_drawn)
        lines.emplace_back("other random numbers: actors drew them from one seed (--set seed=N)");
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
                           const exhaustion& result, const fault_plan& plan,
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
    frame.not_tried = not_tried(target.app, plan, result.found, trials.overlay);
    std::ranges::move(skipped_checks_in(result.excuses), std::back_inserter(frame.not_tried));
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

int exhaust(const session& invocation, exhaust_arguments args) {
    const subject target =
        with_preconditions(subject_of(invocation, args.trial), isolation_of(args.workers));
    warn_of_idle_options(args.trial, args.plan, target);
    const bool expects_faults = !named_kinds(args.plan, target).empty() && args.deviations != 0U;
    if (has_default_program_faults(args.plan, target)) {
        // Programs have thousands of sites, so pairs of faults would take days.
        if (args.space == "dynamic" && !args.deviations)
            args.deviations = std::max<std::uint64_t>(args.plan.crashes.value_or(1), 1);
        if (args.space == "static" || args.space == "worklist") args.plan.kinds = "omission";
    }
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
    check_files(args);
    if (args.prints) {
        print(args.json ? to_json(target.base) + "\n" : description_of(target, plan));
        return exit_code::holds;
    }
    if (const std::optional<int> code = begin_with_base(invocation, args)) return *code;
    findings store(target.app, isolation_of(args.workers),
                   {args.corpus,
                    !args.no_save,
                    args.save_most,
                    args.space,
                    {},
                    screen_of(invocation.extension),
                    {.property = target.property}});
    const interruptions signal_guard;
    const auto setup = invocation.extension != nullptr
                           ? invocation.extension->prepare(target, isolation_of(args.workers))
                           : search_extension::preparation{};
    std::optional<known_bugs> skipped = skipped_bugs(invocation, target, args);
    exhaustion result =
        exhaust_with(args, target, plan, expects_faults, store, skipped ? &*skipped : nullptr);
    for (const excuse each : setup.excuses) result.excuses.grant(each, target.base, result.trials);
    const search_report common{invocation, args, target, result, store};
    // The file has reports that another run would contradict.
    if (result.leak && args.resume) std::filesystem::remove(*args.resume);
    const trial_frame scope = frame_of(target, args.plan, workload_of(target));
    certificate_frame frame = frame_of(args, target, result, plan, scope);
    frame.expects_faults = expects_faults;
    if (args.base) frame.verdict_with_base = common.end.verdict;
    if (args.json) {
        print_json(exhaust_report{result,
                                  common,
                                  occurrences_in(target.app, result),
                                  args,
                                  frame,
                                  {scope, plan},
                                  store.stored_ids(),
                                  uncontrolled_in(target.app),
                                  remarks_in(target.app)});
    } else if (result.leak) {
        print(target.note + format_nondeterminism(invocation, *result.leak, args.trial.property));
    } else if (result.defect) {
        const std::string earlier = format_findings(target.app, store, 0);
        print(target.note + in_words(*result.defect) +
              (earlier.empty() ? "" : "counterexamples until then:\n" + earlier));
    } else {
        print(target.note + text_of(target.app, result, frame, common) +
              format_uncontrolled(target.app, target.base) + model_line(target, result, args) +
              closing_line(invocation, target, result, store));
    }
    return common.finish("exhaust");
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

    command.number({"--save-most", "N", "Save at most N counterexamples (default: 100)"},
                   {0, 1'000'000}, args.save_most);
    declare_failures(command, args, "Continue after a failure, which is the default");
    declare_results(command, args);
    command.toggle("--verbose", "Print a replay for each excuse after a failure too",
                   args.is_verbose);
}

}  // namespace partita::cli
