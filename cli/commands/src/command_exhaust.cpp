#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <stdexcept>

#include <partita/campaign/engines.hpp>
#include <partita/campaign/shard.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/worklist.hpp>

#include <partita/options/plan_options.hpp>
#include <partita/options/reproduction.hpp>
#include <partita/options/trial_options.hpp>
#include <partita/report/certificate_text.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/occurrences.hpp>
#include <partita/report/outcome_text.hpp>
#include <partita/report/progress_bar.hpp>
#include <partita/report/terminal.hpp>
#include <partita/searches/findings.hpp>
#include <partita/searches/resumable_runner.hpp>
#include <partita/searches/search_report.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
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

void declare_all(declaration& to, exhaust_arguments& into) {
    using namespace std::chrono_literals;
    declare(to, into.trial);
    declare(to, into.plan);
    to.choice(
        {"--space", "SPACE",
         "static, dynamic (the default), sampled (--trials of dynamic, by chance) or worklist"},
        {"static", "dynamic", "sampled", "worklist"}, into.space);
    to.toggle("--stop-at-first", "Stop at the first failing trial", into.stop_at_first);
    to.toggle("--reduce", "static: do not run schedules that equal one already run", into.reduce);
    to.toggle("--original", "worklist: count as the original did, its defect included",
              into.original);
    to.number({"--deviations", "K", "At most K deviations (faults, late messages) in one schedule"},
              {0, 1'000'000}, into.deviations);
    to.duration({"--budget", "DURATION", "Stop after this real time, such as 60s"}, 1ms, 24h * 365,
                into.budget);
    to.number({"--trials", "N", "Stop after N trials"}, {1, UINT64_MAX}, into.trials);
    to.word({"--part", "I/N", "dynamic: one of N parts that together are the whole search"},
            into.part);
    to.toggle("--symmetry",
              "dynamic: of schedules that differ only in the names of alike nodes try one",
              into.symmetry);
    to.toggle("--commuting",
              "Leave out orders of messages that make no difference to the actor that gets them",
              into.commuting);
    to.toggle("--all-faults", "Also try faults that have no observable effect", into.all_faults);
    to.word({"--resume", "FILE",
             "dynamic: keep what was tried in FILE, and continue from there if it exists"},
            into.resume);
    to.toggle("--no-save", "Keep what is found out of the corpus", into.no_save);
    to.number({"--save-most", "N", "Save at most N counterexamples (100)"}, {0, 1'000'000},
              into.save_most);
    declare(to, into.workers, true);
    declare_progress(to, into.progress);
    declare_corpus(to, into.corpus);
    to.toggle("--json", "Print JSON", into.json);
}

/// Flags that mean nothing together are a slip, not a wish.
void check(const exhaust_arguments& given, const fault_plan& plan) {
    const bool is_static = given.space == "static";
    if (given.reduce && !is_static) throw failure("--reduce: expected --space static");
    if (given.symmetry && given.space != "dynamic")
        throw failure("--symmetry: expected --space dynamic");
    if (given.part && given.space != "dynamic") throw failure("--part: expected --space dynamic");
    if (given.resume && given.space != "dynamic")
        throw failure("--resume: expected --space dynamic");
    if (given.original && given.space != "worklist")
        throw failure("--original: expected --space worklist");
    const auto kinds = kinds_of(plan);
    const bool of_nodes = std::any_of(kinds.begin(), kinds.end(), [](fault_kind each) {
        return std::any_of(row_of(each).sites.begin(), row_of(each).sites.end(),
                           [](const site_form& one) { return one.at_node(); });
    });
    if (given.reduce && of_nodes) {
        throw failure(
            "--reduce: expected faults of messages only: what befalls a node decides "
            "which of its events still come");
    }
    if (given.symmetry && given.part) throw failure("--symmetry: expected no --part");
    if (given.all_faults && (is_static || given.space == "worklist"))
        throw failure("--all-faults: expected --space dynamic or sampled");
    if (given.space == "worklist") {
        if (kinds != std::vector{fault_kind::omission}) {
            throw failure("--space worklist: expected omissions only, no other --kinds");
        }
        if (given.plan.omissions)
            throw failure("--omissions: --space worklist expects no such bound");
        if (given.deviations) throw failure("--deviations: --space worklist expects no such bound");
        return;
    }
    if (kinds.empty()) throw failure("--kinds: expected at least one fault that may happen");
    const bool bounded = std::any_of(kinds.begin(), kinds.end(), [&](fault_kind kind) {
        return plan.most_of(kind) != fault_plan::unbounded || kind == fault_kind::crash ||
               kind == fault_kind::pause || kind == fault_kind::partition;
    });
    if (is_static && kinds.size() > 1 && bounded) {
        throw failure(
            "--space static: expected one kind of fault, or several without a bound; "
            "--space dynamic bounds each");
    }
}

/// The nodes that the workload does not name: which of them does what makes no difference, unless
/// the application makes one.
std::vector<std::string> unnamed_nodes(const subject& what) {
    std::vector<std::string> names;
    for (const node_id each : nodes_of(need(settings_of(what.of, what.base.application))))
        names.push_back(each.name());
    const schedule work{{}, what.base.steps, what.base.deviations};
    for (const std::string& word : words_in(to_text(work))) std::erase(names, word);
    return names;
}

exhaust_options options_of(const exhaust_arguments& given, const subject& what,
                           const fault_plan& plan) {
    exhaust_options made;
    made.decisions_max = decisions_most(plan);
    if (given.deviations && *given.deviations < made.decisions_max)
        made.decisions_max = static_cast<std::uint32_t>(*given.deviations);
    if (given.trials) made.trials_max = *given.trials;
    if (!given.trials && given.space == "sampled") made.trials_max = 10'000;
    made.stop_at_first = given.stop_at_first;
    made.reduce = given.reduce;
    made.failing_kept_max = 10'000;
    if (given.symmetry) made.alike = unnamed_nodes(what);
    if (given.part) {
        const campaign_shard part = parse_shard("--part", *given.part);
        made.part = {static_cast<std::uint32_t>(part.number - 1),
                     static_cast<std::uint32_t>(part.count)};
    }
    return made;
}

/// The worklist search with causes checked and as the original checked them; see worklist_options.
struct worklist_counts {
    certificate corrected;
    certificate original;
};

/// What a search over schedules came to, whichever it was.
struct search_result {
    certificate found;
    std::vector<std::uint64_t> occurred;
    std::optional<nondeterminism> leak;
    std::optional<worklist_counts> both;
    std::vector<schedule> minimal;
    std::vector<std::string> never_crashed;
    double seconds = 0;
    double trials_per_second = 0;
};

worklist_counts search_worklist(const exhaust_arguments& given, const subject& what, runner& trials,
                                const progress_function& show, const failing_function& failing) {
    worklist_protocol protocol = what.of.annotations->protocol;
    protocol.background = what.of.annotations->background;
    const auto count = [&](bool original) {
        worklist_options options;
        options.original_causality = original;
        options.stop_at_first = given.stop_at_first;
        if (given.trials) options.trials_max = *given.trials;
        return exhaust_worklist(trials, what.base, protocol, options, show,
                                original == given.original ? failing : nullptr);
    };
    worklist_counts both;
    both.corrected = count(false);
    both.original = count(true);
    return both;
}

search_result run_search(const exhaust_arguments& given, const subject& what,
                         const fault_plan& plan, runner& trials, const progress_function& show,
                         const failing_function& failing) {
    search_result done;
    if (given.space == "worklist") {
        done.both = search_worklist(given, what, trials, show, failing);
        done.found = given.original ? done.both->original : done.both->corrected;
    } else {
        const auto exhaust = given.space == "static"    ? exhaust_static
                             : given.space == "sampled" ? exhaust_sampled
                                                        : exhaust_dynamic;
        done.found = exhaust(trials, what.base, options_of(given, what, plan), show, failing);
    }
    return done;
}

/// All that the reports of a search's trials, and their order, depend on.
std::string identity_of(const exhaust_arguments& given, const subject& what,
                        const fault_plan& plan) {
    const std::string watchdog = given.workers.watchdog ? to_text(*given.workers.watchdog) : "";
    return joined(std::vector{program_identity(), to_json(what.base), in_words(plan),
                              plan.membership ? std::string("membership") : "",
                              std::string(given.symmetry ? "symmetry" : ""),
                              std::string(given.commuting ? "commuting" : ""),
                              std::string(given.all_faults ? "all faults" : ""),
                              std::to_string(options_of(given, what, plan).decisions_max),
                              given.part.value_or(""), given.trial.property.value_or(""), watchdog},
                  "\n");
}

search_result search(const exhaust_arguments& given, const subject& what, const fault_plan& plan,
                     findings& keep) {
    if (given.space == "worklist" && !what.of.annotations) {
        throw failure("--space worklist: application " + what.of.name +
                      " has no annotations of its protocol (application_builder::annotate)");
    }
    process_runner trials(what.of, plan_for_search(plan), isolation_of(given.workers));
    std::optional<resumable_runner> resumable;
    if (given.resume) resumable.emplace(trials, *given.resume, identity_of(given, what, plan));
    search_result done;
    progress_bar bar(given.progress);
    const auto describe = [&](const decision_set& set) {
        return trials.describe({&what.base, set});
    };
    // The rate told is that of the search: storing a finding, and running it again before that, is
    // another matter.
    double storing = 0;
    const auto failing = [&](const failing_trial& each) {
        const double begun = bar.seconds();
        keep.add(each, describe);
        storing += bar.seconds() - begun;
    };
    double reading = 0;  // the file of --resume, which is no part of the budget
    std::uint64_t read = 0;
    const auto show = [&](const progress& at) {
        bar.show(at);
        if (resumable && resumable->is_reading()) {
            reading = bar.seconds();
            read = at.trials;
        } else if (given.budget &&
                   bar.seconds() - reading >= std::chrono::duration<double>(*given.budget).count())
            throw interrupted("out of time");
    };
    try {
        // Which findings of a part are minimal is known only in the end.
        const bool at_once = !given.part;
        done = run_search(given, what, plan, resumable ? static_cast<runner&>(*resumable) : trials,
                          show, at_once ? failing : failing_function{});
        if (!at_once)
            std::for_each(done.found.minimal_failing.begin(), done.found.minimal_failing.end(),
                          failing);
    } catch (const std::logic_error& wrong) {
        // The search saw a trial that is no function of its schedule before the sentinel did.
        if (!trials.leak())
            done.leak = nondeterminism{what.base, {0, wrong.what(), "a trial of it"}};
    }
    done.seconds = std::max(bar.seconds() - storing, 1e-6);
    if (!done.leak && interruptions::came() == 0) trials.compare_with_twin();
    if (trials.leak()) done.leak = trials.leak();
    certificate& found = done.found;
    if (!found.asymmetry.empty()) throw failure("--symmetry: " + found.asymmetry);
    done.trials_per_second =
        static_cast<double>(found.trials - std::min(read, found.trials)) / done.seconds;
    if (plan.allows(fault_kind::crash))
        done.never_crashed = events_without_crash(trials.words(), found.tried);
    if (found.lost != 0) {
        found.complete = false;
        found.bound += (found.bound.empty() ? "" : "; ") + std::string("nothing tried beyond ") +
                       counted(found.lost, "trial") + " that ended their process";
    }
    const auto declared = static_cast<std::ptrdiff_t>(what.of.occurrences.size());
    done.occurred.assign(found.occurred.begin(), found.occurred.begin() + declared);
    for (const failing_trial& each : found.minimal_failing) {
        schedule& one = done.minimal.emplace_back(describe(each.decisions));
        if (std::ranges::none_of(each.decisions, is_wait) || interruptions::came() != 0) continue;
        one = with_named_events(one, trials.run_one({&one, {}, wanted::sites}));
    }
    return done;
}

/// The plan as a certificate names it: the powerset of the undisturbed run's messages is bounded by
/// their number.
fault_plan bounds_of(const exhaust_arguments& given, fault_plan plan, const certificate& found) {
    const bool whole_powerset =
        given.space == "static" && found.complete && !found.by_decisions.empty();
    if (whole_powerset && plan.most_of(fault_kind::omission) == fault_plan::unbounded)
        limit_to_sites(plan, found);
    return plan;
}

/// What a search counts by the number of decisions.
std::string counted_in(const std::string& space) {
    return space == "static" || space == "dynamic" ? "schedules" : "trials";
}

std::string json_text(const exhaust_arguments& given, const subject& what,
                      const search_result& done, const certificate_frame& frame,
                      const std::string& bounds, const findings& kept) {
    json_object made;
    made.text("application", what.of.name).text("space", given.space);
    add_counts(made, done.found, frame);
    made.raw("bounds", bounds);
    if (given.part) made.text("part", *given.part);
    if (done.both) {
        made.raw("corrected", json_of_counts(done.both->corrected));
        made.raw("original", json_of_counts(done.both->original));
    }
    made.raw("minimal_failing", json_of_deviations(done.minimal));
    std::vector<std::string> wrong;  // with each of these
    for (const failing_trial& each : done.found.minimal_failing)
        wrong.push_back(json_of(each.report.violation));
    made.raw("violations", json_array(wrong));
    made.raw("sometimes", json_of_occurrences(what.of, done.occurred));
    made.raw("counterexamples", json_texts(kept.stored_ids()));
    made.flag("interrupted", interruptions::came() != 0);
    made.number("jobs", given.workers.jobs).real("seconds", done.seconds);
    made.real("trials_per_second", done.trials_per_second);
    if (done.leak) made.raw("nondeterminism", json_of(*done.leak));
    return made.done() + "\n";
}

std::string text_of(const subject& what, const search_result& done, const certificate_frame& frame,
                    const findings& kept) {
    std::string text = headline(done.found);
    if (!done.minimal.empty()) text += "minimal counterexamples:\n" + in_words(kept, done.minimal);
    text += "\n" + in_words(done.found, frame);
    if (done.both) {
        text += "corrected " + passed_and_failed(done.both->corrected) + "; original " +
                passed_and_failed(done.both->original) + "\n";
    }
    return text + in_words(what.of, done.occurred, done.found.trials);
}

int exit_code_for(const search_result& done) {
    if (done.leak) return exit_code::nondeterministic;
    if (interruptions::came() != 0) return exit_code::inconclusive;
    if (done.found.failing > 0) return exit_code::violated;
    const bool open = done.found.inconclusive > 0 || done.found.stopped;
    return open ? exit_code::inconclusive : exit_code::holds;
}

trial_frame frame_of(const subject& what, const plan_options& given) {
    const settings with = need(settings_of(what.of, what.base.application));
    const auto commands =
        std::count_if(what.base.steps.begin(), what.base.steps.end(),
                      [](const step& each) { return std::holds_alternative<command>(each); });
    const std::string told = what.of.script
                                 ? "the commands of its script"
                                 : counted(static_cast<std::uint64_t>(commands), "command") +
                                       (what.replaces_workload ? " in place of the usual" : "");
    return {with.number("nodes"), told, !with.is("overlay", "none"), given.membership};
}

/// The usual kinds of fault that the plan does not allow, and the orders that are out of bounds.
std::string not_tried(const fault_plan& plan, const certificate& found) {
    const bool delays = plan.reverses(fault_kind::delay);
    const bool passes_timers = delays || plan.reverses(fault_kind::reordering);
    std::vector<std::string_view> gaps;
    for (const fault_kind each : usual_fault_kinds()) {
        if (!plan.allows(each) && !(each == fault_kind::order && delays))
            gaps.push_back(row_of(each).plural);
    }
    if (!passes_timers && plan.reverses(fault_kind::order))
        gaps.emplace_back("messages after a later timer of their node");
    if (passes_timers || plan.reverses(fault_kind::order))
        gaps.emplace_back("waits for one event of another node, other orders of timers");
    if (found.stopped && found.uncontested != 0)
        gaps.emplace_back("orders at nodes that have had one sender so far");
    return joined(gaps);
}

certificate_frame frame_of(const exhaust_arguments& given, const subject& what,
                           const search_result& done, const fault_plan& plan,
                           const trial_frame& trials) {
    const fault_plan bounds = bounds_of(given, plan, done.found);
    const std::string together =
        given.space == "static" && kinds_of(plan).size() > 1 ? "one at each message or event" : "";
    certificate_frame frame;
    frame.space = given.space;
    const std::string part = given.part ? "part " + *given.part + " of the search; " : "";
    const std::uint64_t overlapping = done.found.overlapping_max;
    frame.searched = part + what.of.name + ", " + in_words(trials) + ", " +
                     (overlapping == 0 ? "no commands at the same time"
                                       : "up to " + grouped(overlapping) + " begun during another");
    for (const fault_kind kind : kinds_of(bounds)) frame.faults.push_back(in_words(bounds, kind));
    if (limits_nodes(bounds))
        frame.faults.push_back("faulty nodes <= " + std::to_string(bounds.tolerance));
    if (!together.empty()) frame.faults.push_back(together);
    if (given.space == "static")
        frame.faults.push_back("only where the undisturbed run offers them");
    frame.not_tried = not_tried(plan, done.found);
    frame.settle_max = what.of.bounds.settle_max;
    frame.bound = part + in_words(bounds) + (together.empty() ? "" : ", " + together) + "; " +
                  in_words(trials);
    const bool one_kind = kinds_of(plan) == std::vector{fault_kind::omission};
    frame.decision_name = one_kind ? "omissions" : "deviations";
    frame.counted = counted_in(given.space);
    frame.limited = limits_nodes(plan) && plan.tolerance < trials.nodes;
    frame.is_part = given.part.has_value();
    frame.trials_per_second = done.trials_per_second;
    frame.never_crashed = done.never_crashed;
    return frame;
}

int exhaust(const session& in, const exhaust_arguments& given) {
    const subject what = subject_of(in, given.trial);
    fault_plan plan = exhaustive_plan_of(given.plan, what.of);
    plan.skips_commuting = given.commuting;
    plan.skips_unobservable = !given.all_faults && given.space != "static";
    if (given.space == "static") {
        if (given.plan.tolerance)
            throw failure("--tolerance: expected --space dynamic; static tries every subset");
        plan.tolerance = fault_plan::unbounded;
        // Which events a message can wait for depends on the other faults of a subset.
        for (const fault_kind each : {fault_kind::delay, fault_kind::reordering})
            if (plan.reverses(each)) plan.sized(each, plan.size_of(each));
    }
    check(given, plan);
    findings kept(what.of, isolation_of(given.workers),
                  {given.corpus, !given.no_save, given.save_most, given.space, {}});
    const interruptions taken_down;
    search_result done = search(given, what, plan, kept);
    if (kept.leak() && !done.leak) done.leak = kept.leak();
    // The file has reports that another run would contradict.
    if (done.leak && given.resume) std::filesystem::remove(*given.resume);
    const trial_frame about = frame_of(what, given.plan);
    const certificate_frame frame = frame_of(given, what, done, plan, about);
    if (given.json) {
        print(json_text(given, what, done, frame, json_of(plan, about), kept));
    } else {
        print(what.note);
        if (!done.leak) print(text_of(what, done, frame, kept));
        print(done.leak ? in_words(*done.leak) +
                              "replay: " + run_document(in, done.leak->schedule, "--twice")
                        : replay_of_first(in, what.words, kept, done.minimal, given.corpus));
    }
    kept.warn_if_unsaved();
    return exit_code_for(done);
}

}  // namespace

void add_exhaust(declaration& to, session& in) {
    const auto given = std::make_shared<exhaust_arguments>();
    declaration command = to.sub("exhaust", "Try every fault within a bound",
                                 in.program + " exhaust lampson-2pc --nodes 4 --omissions 2");
    declare_all(command, *given);
    command.chosen([&in, given] { in.chosen = [&in, given] { return exhaust(in, *given); }; });
}

}  // namespace partita::cli
