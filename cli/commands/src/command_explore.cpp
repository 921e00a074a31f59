#include <memory>
#include <random>

#include <partita/schedules/codec.hpp>

#include <partita/options/plan_options.hpp>
#include <partita/options/reproduction.hpp>
#include <partita/options/trial_options.hpp>
#include <partita/report/certificate_text.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/occurrences.hpp>
#include <partita/report/outcome_text.hpp>
#include <partita/report/terminal.hpp>
#include <partita/searches/exploration.hpp>
#include <partita/searches/findings.hpp>
#include <partita/text/json.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct explore_arguments {
    trial_options trial;
    plan_options plan;
    worker_options workers;
    std::optional<std::uint64_t> seed;
    std::uint64_t trials = 10'000;
    std::uint64_t commands = 0;
    bool no_shrink = false;
    bool no_save = false;
    bool all_occur = false;
    std::string corpus;
    std::string progress;
    bool json = false;
};

void declare_all(declaration& to, explore_arguments& into) {
    declare(to, into.trial);
    declare(to, into.plan);
    to.number({"--seed", "S", "Equal seeds find the same; printed when not given"}, {}, into.seed);
    to.number({"--trials", "N", "At most N trials (10000)"}, {1, UINT64_MAX}, into.trials);
    to.number({"--commands", "N", "At most N commands in one workload"}, {1, 10'000},
              into.commands);
    to.toggle("--no-shrink", "Keep what was found as RapidCheck shrank it", into.no_shrink);
    to.toggle("--no-save", "Keep what is found out of the corpus", into.no_save);
    to.toggle("--all-occur", "Exit 4 when something that ought to happen sometimes never did",
              into.all_occur);
    declare(to, into.workers, true);
    declare_progress(to, into.progress);
    declare_corpus(to, into.corpus);
    to.toggle("--json", "Print JSON", into.json);
}

exploration search(const subject& what, const fault_plan& plan, const explore_arguments& given,
                   findings& kept) {
    explore_options options;
    options.seed = *given.seed;
    options.trials_max = given.trials;
    options.commands_max = given.commands;
    if (what.has_schedule) options.base = what.base;
    // Kept before it is shrunk, which may take long.
    options.found = [&](const schedule& failing, const trial_report& report) {
        (void)kept.add(failing, report);
    };
    return explore_isolated(
        {what.of, what.base.application, plan, options, !given.no_shrink, given.progress},
        isolation_of(given.workers));
}

/// The verdict of the whole search.
verdict verdict_of(const exploration& done, const explore_arguments& given) {
    if (done.smallest) return done.smallest->report.verdict;
    if (done.outcome.report) return done.outcome.report->verdict;
    const bool untested = given.all_occur && some_never(done.outcome.occurred);
    const bool open = done.outcome.inconclusive != 0 || done.outcome.interrupted || untested;
    return open ? verdict::inconclusive : verdict::holds;
}

std::string json_of_inconclusive(const session& in, const exploration& done) {
    if (!done.outcome.first_inconclusive) return "null";
    const auto& [tried, report] = *done.outcome.first_inconclusive;
    return json_object{}
        .raw("reason", json_of(report.violation))
        .raw("schedule", to_json(tried))
        .text("command", run_document(in, tried))
        .done();
}

std::string json_text(const session& in, const subject& what, const exploration& done,
                      const explore_arguments& given, const fault_plan& plan,
                      const trial_frame& about, const findings& kept,
                      const std::optional<nondeterminism>& leak) {
    json_object made;
    made.text("application", what.of.name).number("seed", *given.seed);
    made.number("trials", done.outcome.trials).number("executions", done.outcome.executions);
    made.text("digest", to_hex(done.outcome.digest));
    made.number("inconclusive", done.outcome.inconclusive);
    made.raw("first_inconclusive", json_of_inconclusive(in, done));
    made.flag("interrupted", interruptions::came() != 0);
    made.number("failing", done.outcome.found ? 1 : 0)
        .text("verdict", to_text(verdict_of(done, given)));
    if (done.smallest) {
        const shrink_outcome& found = *done.smallest;
        made.raw("violation", json_of(found.report.violation));
        made.text("trace_hash", to_hex(found.report.trace_hash));
        made.raw("schedule", to_json(found.smallest))
            .raw("generated", to_json(*done.outcome.found));
        made.number("shrink_trials", found.trials);
    }
    made.raw("bounds", json_of(plan, about))
        .raw("tested", json_of_tested(what.of, plan, done.outcome));
    made.raw("sometimes", json_of_occurrences(what.of, done.outcome.occurred));
    made.raw("counterexamples", json_texts(kept.stored_ids())).real("seconds", done.seconds);
    made.real("trials_per_second",
              static_cast<double>(done.outcome.trials) / std::max(done.seconds, 1e-6));
    if (leak) made.raw("nondeterminism", json_of(*leak));
    return made.done() + "\n";
}

trial_frame frame_of(const subject& what, const explore_arguments& given) {
    const settings with = need(settings_of(what.of, what.base.application));
    const std::uint64_t most = given.commands != 0 ? given.commands : what.of.commands_most;
    return {with.number("nodes"),
            what.has_schedule ? "the given schedule"
            : what.of.script  ? "the commands of its script"
                              : "up to " + counted(most, "command"),
            !with.is("overlay", "none"), given.plan.membership};
}

std::string inconclusive_in_words(const session& in, const exploration& done) {
    if (!done.outcome.first_inconclusive) return "";
    const auto& [tried, report] = *done.outcome.first_inconclusive;
    const auto& why = report.violation;
    return "the first inconclusive trial: " +
           (why ? why->kind + ": " + why->explanation : "no reason given") + "\nit was " +
           run_document(in, tried);
}

/// What a random search changes of the world in some trials, unless it was asked for.
std::string varied_in_words(const application_reference& given) {
    const bool seed = !given.parameters.contains("seed");
    const bool latency = !given.parameters.contains("latency");
    if (!seed && !latency) return "";
    return std::string("; in some trials another ") + (latency ? "latency" : "") +
           (latency && seed ? " and " : "") + (seed ? "world seed" : "");
}

std::string text_of(const session& in, const exploration& done) {
    std::string text = counted(done.outcome.trials, "trial") + ", " +
                       counted(done.outcome.executions, "execution") + ", " +
                       (done.smallest ? "1" : "0") + " failing";
    if (done.outcome.inconclusive != 0)
        text += ", " + grouped(done.outcome.inconclusive) + " inconclusive";
    text += "\n";
    if (interruptions::came() != 0) text += "interrupted: this is what there was by then\n";
    if (!done.smallest) return text + inconclusive_in_words(in, done);
    const shrink_outcome& found = *done.smallest;
    text += "found with " + counted(fault_count(*done.outcome.found), "fault") + ", shrunk to " +
            std::to_string(fault_count(found.smallest)) + " in " + counted(found.trials, "trial") +
            ":\n" + indented(found.smallest);
    return text + in_words(found.report.verdict, found.report.violation);
}

std::string bounds_in_words(const application_reference& given, const fault_plan& plan,
                            const trial_frame& about) {
    std::vector<std::string> faults;
    for (const fault_kind kind : kinds_of(plan)) faults.push_back(in_words(plan, kind));
    if (limits_nodes(plan))
        faults.push_back("faulty nodes <= " + std::to_string(plan.tolerance) + " at once");
    const std::string searched =
        "at random: " + in_words(about) +
        (about.overlay && !about.membership ? ", except by faults that last" : "") +
        varied_in_words(given);
    return "\n" + fields("searched", {searched}) + fields("faults", faults);
}

/// For applications that tell more of a trial than its commands.
std::string happened_in_words(const application& of, const exploration& done,
                              const isolation_options& with) {
    if (of.told.empty() || !done.smallest) return "";
    return account_of(of, run_isolated(of, done.smallest->smallest, with));
}

std::string closing_line(const session& in, const findings& kept, const std::string& corpus_file) {
    const counterexample& first = kept.all().front();
    if (const auto name = kept.name_of(first)) return replay_line(in, *name, corpus_file);
    return "replay: " + run_document(in, first.schedule);
}

int explore_with(const session& in, explore_arguments given) {
    if (!given.seed) given.seed = std::random_device{}();
    const subject what = subject_of(in, given.trial);
    const fault_plan plan =
        with_overlay(with_custom(plan_of(given.plan, usual_fault_kinds()), what.of, given.plan),
                     what.of, what.base.application, given.plan);
    if (given.commands != 0 && (given.trial.file || !given.trial.lines.empty()))
        throw failure("--commands: with --schedule or --with, the workload is fixed");
    const trial_frame about = frame_of(what, given);
    const isolation_options with = isolation_of(given.workers);
    findings kept(what.of, with,
                  {given.corpus, !given.no_save, 1, "random", std::to_string(*given.seed)});
    if (!given.json) print(what.note + "seed: " + std::to_string(*given.seed) + "\n");
    const interruptions taken_down;
    const exploration done = search(what, plan, given, kept);
    const auto leak = leak_in(what.of, done, with);
    if (leak) {
        if (!kept.all().empty()) kept.withdraw();
    } else if (done.smallest) {
        (void)kept.replace(done.smallest->smallest, done.smallest->report);
    }
    if (given.json) {
        print(json_text(in, what, done, given, plan, about, kept, leak));
    } else {
        if (!leak) {
            print(text_of(in, done) + happened_in_words(what.of, done, with) +
                  bounds_in_words(what.base.application, plan, about) +
                  tested_in_words(what.of, plan, done.outcome) +
                  in_words(what.of, done.outcome.occurred, done.outcome.trials));
        }
        if (leak) print(in_words(*leak) + "replay: " + run_document(in, leak->schedule, "--twice"));
        if (!kept.all().empty()) print(closing_line(in, kept, given.corpus));
    }
    kept.warn_if_unsaved();
    if (leak) return exit_code::nondeterministic;
    return interruptions::came() != 0 ? exit_code::inconclusive
                                      : exit_code_of(verdict_of(done, given));
}

}  // namespace

void add_explore(declaration& to, session& in) {
    const auto given = std::make_shared<explore_arguments>();
    declaration command =
        to.sub("explore", "Try random workloads and faults",
               in.program + " explore lampson-2pc --kinds omission --seed 1 --trials 10000");
    declare_all(command, *given);
    command.chosen([&in, given] { in.chosen = [&in, given] { return explore_with(in, *given); }; });
}

}  // namespace partita::cli
