#include <algorithm>
#include <filesystem>
#include <utility>

#include <partita/corpus/corpus.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/excuses.hpp>

#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/junit.hpp>
#include <cli/report/progress_bar.hpp>
#include <cli/report/replay_text.hpp>
#include <cli/report/terminal.hpp>
#include <cli/searches/search_options.hpp>
#include <cli/searches/search_report.hpp>
#include <cli/why/page.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/replaying.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/schedules/excuse_rules.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>
#include "base_failures.hpp"
#include "commands.hpp"
#include "other_programs.hpp"
#include "parallel_replays.hpp"

namespace partita::cli {
namespace {

struct regress_arguments {
    std::optional<std::string> target;
    std::vector<std::string> programs;
    std::vector<std::string> set;
    std::optional<std::string> directory;
    std::optional<std::string> corpus;
    std::optional<std::string> base;
    std::optional<std::string> junit;
    std::optional<std::size_t> neighbours_max;
    std::optional<std::size_t> jobs;
    worker_options workers;
    std::string progress;
    bool json = false;
};

/// A counterexample and its replay.
struct regression {
    stored_schedule input;
    std::string program{};  ///< the replaying program; empty for this one
    replayed replay{};
    double seconds = 0;
    std::string page{};             ///< see publish_failure()
    std::optional<bool> in_base{};  ///< set by --base if the replay fails

    /// Whether it fails, but does not count, because the base has that failure too.
    [[nodiscard]] bool is_old() const { return in_base.value_or(false); }
};

std::string line_of(const regression& regression) {
    std::string line = regression.program + (regression.program.empty() ? "" : "  ") +
                       regression.input.name + "  " + replay_summary(regression.replay);
    const auto& found = regression.input.finding;
    if (regression.replay.reproduces() && !regression.replay.fails_differently && found &&
        found->status == counterexample_status::fixed)
        line += " again";
    if (regression.in_base) line += regression.is_old() ? ", as in the base" : ", NEW";
    if (found) {
        const std::string stored = found->violation.property + ": " + found->violation.kind;
        const bool is_fixed = status_of(regression.replay) == counterexample_status::fixed;
        line += is_fixed ? "  (was " + stored + ")" : "  " + stored;
    }
    // The log of a pull request must show what is old and what is new without a further command.
    if (regression.in_base && !regression.replay.fails_differently) {
        line += "\n" +
                wrapped("    because: " +
                            legible(regression.replay.outcome.report.violation.value().explanation),
                        8);
        line.pop_back();
    }
    for (const std::string& each : regression.replay.notices) line += "\n    " + each;
    if (!found && exit_code_of(regression.replay) == exit_code::holds)
        line += "\n    only this schedule was tried: the file stores no failure to look for";
    return line + "\n" + details_of(regression.replay) + regression.page;
}

struct regression_report : replay_fields {
    const regression& entry;
    const session& invocation;
    std::optional<std::vector<excuse_report>> excuses = only_if(
        !entry.replay.excuses.entries.empty(), with_documents(invocation, entry.replay.excuses));
    std::optional<std::string> program = only_if(!entry.program.empty(), entry.program);
    const std::string* id = entry.input.finding ? &entry.input.finding->id : nullptr;
    std::string name = entry.input.name;
    std::string application = entry.input.schedule.application.name;
    counterexample_status status = status_of(entry.replay);
    bool fails_differently = entry.replay.fails_differently;
    std::optional<bool> in_base = entry.in_base;
    std::optional<bool> holds_on_base = only_if(entry.replay.holds_on_base, true);
    std::optional<std::string> failing_schedule = only_if(
        entry.replay.reproduces() && entry.program.empty(), to_text(entry.replay.outcome.replayed));
};
PARTITA_PARTIAL_MESSAGE(regression_report, program, id, name, application, replay, edits,
                        trace_changed, neighbours, undecided, overlapping, verdict, violation,
                        status, fails_differently, nearby_violation, nearby_failing, excuses,
                        in_base, holds_on_base, failing_schedule)

std::vector<regression_report> reports_of(const session& invocation,
                                          const std::vector<regression>& all) {
    std::vector<regression_report> reports;
    reports.reserve(all.size());
    for (const regression& each : all) reports.push_back({{each.replay.outcome}, each, invocation});
    return reports;
}

std::string replay_line(session invocation, const regression& regression,
                        const std::string& corpus_file) {
    if (!regression.program.empty()) invocation.program = as_operand(regression.program);
    // A replay of the file would end at the old failure.
    if (const replayed& trial = regression.replay;
        regression.in_base == false && trial.excuses.trials_of(excuse::baseline) != 0)
        return "replay: " +
               run_document(invocation,
                            with_host_names(trial.app.value().host_names, trial.outcome.replayed),
                            trial.property);
    return replay_line(invocation, regression.input.name, corpus_file);
}

std::string test_name_of(const regression& regression) {
    return regression.input.name + (regression.program.empty() ? "" : " in " + regression.program);
}

junit_case test_case_of(const session& invocation, const regression& regression,
                        const std::string& corpus_file) {
    junit_case entry;
    entry.name = test_name_of(regression);
    entry.application = regression.input.schedule.application.name;
    entry.seconds = regression.seconds;
    entry.output = format_excuses(with_documents(invocation, regression.replay.excuses));
    if (regression.replay.is_stale()) {
        entry.outcome = junit_case::result::skipped;
        entry.message = "stale: " + joined(regression.replay.outcome.edits);
    } else if (regression.replay.outcome.report.verdict != verdict::holds) {
        entry.outcome =
            regression.is_old() ? junit_case::result::skipped : junit_case::result::failed;
        const auto& problem = regression.replay.outcome.report.violation;
        entry.message = problem ? problem->property + ": " + problem->kind : "inconclusive";
        if (regression.replay.fails_differently) entry.message.insert(0, "fails differently: ");
        if (regression.is_old()) entry.message.insert(0, "as in the base: ");
        entry.details = (problem ? problem->explanation + "\n" : "") +
                        schedule_text(regression.replay, regression.replay.outcome.replayed) +
                        regression.page + replay_line(invocation, regression, corpus_file);
    }
    return entry;
}

std::string junit_of(const session& invocation, const std::vector<regression>& all,
                     const std::vector<regression>& skipped, const std::string& corpus_file) {
    std::vector<junit_case> cases;
    cases.reserve(all.size() + skipped.size());
    for (const regression& each : all) cases.push_back(test_case_of(invocation, each, corpus_file));
    for (const regression& each : skipped) {
        cases.push_back({test_name_of(each), each.input.schedule.application.name,
                         junit_case::result::skipped, "interrupted", "", 0});
    }
    return junit_report(cases);
}

std::vector<stored_schedule> inputs_of(const std::vector<regression>& entries) {
    std::vector<stored_schedule> inputs;
    inputs.reserve(entries.size());
    for (const regression& each : entries) inputs.push_back(each.input);
    return inputs;
}

/// Returns the text of publish_failure(), or nothing if the replay does not fail or a signal came.
std::string page_of(const session& invocation, const regression& entry,
                    const regress_arguments& args, const isolation_options& isolation) try {
    if (entry.replay.is_stale() || exit_code_of(entry.replay) == exit_code::holds) return "";
    if (interruptions::came() != 0) return "";
    return publish_failure(entry.input.name,
                           replayed_subject(invocation, entry.input, entry.replay,
                                            args.corpus.value_or(corpus_usual), isolation));
} catch (const interrupted&) {
    return "";
}

/// Replays the entries. Removes and returns those skipped after an interruption.
std::vector<regression> replay_all(const session& invocation, std::vector<regression>& all,
                                   const regress_arguments& args) {
    std::vector<regression> entries = std::exchange(all, {});
    isolation_options isolation = isolation_of(args.workers);
    isolation.jobs = args.jobs.value_or(isolation.jobs);
    progress_bar bar(args.progress);
    progress status{.trials_total = entries.size()};
    std::vector<bool> is_replayed(entries.size());
    std::size_t published = 0;  // in order, because the pages share one summary
    const auto show_progress = [&] {
        bar.show(status);
        bar.log(grouped(status.trials) + " of " + counted(entries.size(), "counterexample") + ", " +
                grouped(status.failing) + " failing");
    };
    const auto add = [&](std::size_t index, replayed replay, double seconds) {
        is_replayed[index] = true;
        ++status.trials;
        status.failing += replay.reproduces() ? 1 : 0;
        entries[index].replay = std::move(replay);
        entries[index].seconds = seconds;
        for (; published < entries.size() && is_replayed[published]; ++published)
            entries[published].page = page_of(invocation, entries[published], args, isolation);
    };
    replay_in_parallel(invocation, inputs_of(entries), isolation, args.neighbours_max,
                       {.on_replay = add, .on_wait = show_progress});
    std::vector<regression> skipped;
    for (std::size_t index = 0; index < entries.size(); ++index) {
        std::vector<regression>& list = is_replayed[index] ? all : skipped;
        list.push_back(std::move(entries[index]));
    }
    return skipped;
}

/// Replaces each entry with one per program, and replays them. Removes and returns those of the
/// programs that did not finish before an interruption.
std::vector<regression> replay_all_in(const session& invocation,
                                      const std::vector<std::string>& programs,
                                      std::vector<regression>& all) {
    std::vector<regression> entries = std::exchange(all, {});
    const std::vector<stored_schedule> inputs = inputs_of(entries);
    std::vector<regression> skipped;
    for (const std::string& program : programs) {
        for (regression& each : entries) each.program = program;
        try {
            std::vector<replayed> replays = replay_in(invocation, {program}, inputs);
            for (std::size_t index = 0; index < entries.size(); ++index)
                all.emplace_back(entries[index]).replay = std::move(replays[index]);
        } catch (const interrupted&) {
            skipped.insert(skipped.end(), entries.begin(), entries.end());
        }
    }
    return skipped;
}

base_options base_options_of(const regress_arguments& args) {
    base_options base = base_options_for(args.base.value(), args.workers);
    if (args.corpus) base.corpus_file = *args.corpus;
    base.neighbours_max = args.neighbours_max;
    if (args.jobs) base.isolation.jobs = *args.jobs;
    return base;
}

void mark_old_failures(const session& invocation, const base_options& base,
                       std::vector<regression>& all) try {
    std::vector<present_failure> entries;
    entries.reserve(all.size());
    for (const regression& each : all) entries.push_back({each.input, each.replay});
    compare_with_base(invocation, entries, base);
    for (std::size_t index = 0; index < all.size(); ++index) {
        regression& entry = all[index];
        if (entry.replay.outcome.report.trace_hash !=
            entries[index].replay.outcome.report.trace_hash)
            entry.page.clear();
        entry.replay = std::move(entries[index].replay);
        entry.in_base = entries[index].in_base;
    }
} catch (const interrupted&) {
    complain("interrupted: the failures were not compared with the base");
}

int entry_code(const regression& entry) {
    return entry.is_old() ? exit_code::holds : exit_code_of(entry.replay);
}

/// `unreplayed` counts the entries that are damaged.
conclusion conclusion_of(const std::vector<regression>& all, std::size_t unreplayed = 0) {
    search_facts facts{.inconclusive = unreplayed};
    for (const regression& each : all) {
        if (!each.is_old()) facts.add(facts_of(each.replay));
    }
    return conclude(facts);
}

void print_text(const session& invocation, const std::vector<regression>& all,
                const std::string& corpus_file) {
    excuse_counts excuses;
    for (const regression& each : all) {
        print(line_of(each));
        excuses.add(each.replay.excuses);
    }
    // Regress creates no file, so each replay is a whole schedule. JSON and JUnit have those.
    print(format_excuses(excuse_reports(excuses)));
    const auto others = std::ranges::count_if(
        all, [](const regression& it) { return it.replay.fails_differently && !it.is_old(); });
    const auto old = std::ranges::count_if(all, &regression::is_old);
    const auto undecided =
        std::ranges::count_if(all, &replayed::holds_on_base, &regression::replay);
    const auto same = std::ranges::count(all, exit_code::violated, entry_code) - others - undecided;
    const auto stale = std::ranges::count_if(all, &replayed::is_stale, &regression::replay);
    const auto doubtful = std::ranges::count(all, exit_code::inconclusive, entry_code) - stale;
    std::string failing = std::to_string(same) + (same == 1 ? " reproduces, " : " reproduce, ");
    if (others != 0)
        failing += std::to_string(others) + (others == 1 ? " fails" : " fail") + " differently, ";
    if (undecided != 0) failing += std::to_string(undecided) + " inconclusive only here, ";
    if (doubtful > 0) failing += std::to_string(doubtful) + " inconclusive, ";
    if (old != 0) failing += std::to_string(old) + " as in the base, ";
    print(counted(all.size(), all.empty() || all[0].program.empty() ? "counterexample" : "replay") +
          ": " + failing +
          std::to_string(std::ranges::count(all, exit_code::holds, entry_code) - old) + " fixed, " +
          std::to_string(stale) + " stale\n");
    if (stale != 0)
        print("if a stale one is fixed, remove it, or edit its file and delete the # lines\n");
    if (const int code = exit_code_of(conclusion_of(all).verdict); code != exit_code::holds)
        print(replay_line(invocation, *std::ranges::find(all, code, entry_code), corpus_file));
}

/// Stores the statuses and returns the number of updated trace hashes. A hash is updated only if
/// the counterexample reproduces without repairs.
std::size_t update(corpus& store, const std::vector<regression>& all) {
    std::size_t updated = 0;
    for (const regression& each : all) {
        const counterexample& stored = *each.input.finding;
        value_or_throw(store.set_status(stored.id, status_of(each.replay)));
        const std::uint64_t hash = each.replay.outcome.report.trace_hash;
        const bool same = each.replay.reproduces() && !each.replay.fails_differently &&
                          each.replay.outcome.fit == replay_fit::exact;
        if (!same || hash == stored.trace_hash) continue;
        value_or_throw(store.set_trace_hash(stored.id, hash));
        ++updated;
    }
    return updated;
}

/// A parameter that only some of the applications have is set in those.
void apply_settings(const session& invocation, const std::vector<std::string>& assignments,
                    std::vector<regression>& all) {
    for (const std::string& each : assignments) {
        const std::size_t sign = each.find('=');
        if (sign == 0 || sign == std::string::npos)
            throw failure("--set " + each + ": expected NAME=VALUE");
        const std::string name = each.substr(0, sign);
        if (name == no_excuse_parameter)
            (void)value_or_throw(refused_excuses::parse(each.substr(sign + 1)));
        bool is_used = all.empty();
        for (regression& entry : all) {
            stored_schedule loaded = entry.input;
            if (resolve(invocation, loaded)) {
                const auto present = settings_of(*loaded.app, loaded.schedule.application);
                if (present && !present->has(name)) continue;
                for (const auto& [other, value] :
                     implied_by(*loaded.app, name, each.substr(sign + 1)))
                    entry.input.schedule.application.parameters[other] = value;
            }
            entry.input.schedule.application.parameters[name] = each.substr(sign + 1);
            is_used = true;
        }
        if (!is_used) throw failure("--set " + each + ": no counterexample has that parameter");
    }
}

int regress(const session& invocation, const regress_arguments& args) {
    if (!args.set.empty() && !args.programs.empty())
        throw failure("--set, --programs: expected one of the two");
    if (args.directory && args.corpus) throw failure("--from, --corpus: expected one of the two");
    if (args.directory && args.target) throw failure("--from, ID: expected one of the two");
    if (args.neighbours_max && !args.programs.empty())
        throw failure("--neighbours, --programs: expected one of the two");
    if (args.jobs && !args.programs.empty())
        throw failure("--jobs, --programs: expected one of the two");
    if (args.base && !args.programs.empty())
        throw failure("--base, --programs: expected one of the two");
    if (args.base && !args.set.empty()) throw failure("--base, --set: expected one of the two");
    if (args.base) check_base(*args.base);
    const std::string corpus_file = args.corpus.value_or(corpus_usual);
    if (args.junit) {
        check_distinct(*args.junit, corpus_file);
        check_distinct(*args.junit, args.target.value_or(""));
    }
    const bool uses_programs = !args.programs.empty();
    std::optional<corpus> store;
    if (!args.directory && !(args.target && is_file(*args.target))) {
        // Open read-only first: a regression run must not create a corpus.
        store = value_or_throw(corpus::open(corpus_file, corpus::access::read));
    }
    std::size_t damaged = 0;
    std::vector<regression> all;
    if (args.target) {
        all.push_back({find_schedule(*args.target, corpus_file)});
    } else if (store) {
        for (const counterexample& each : readable_entries(*store, &damaged))
            all.push_back({as_stored(each, short_id(*store, each.id), corpus_file)});
    } else {
        for (const auto& file : schedule_files_in(*args.directory))
            all.push_back({read_schedule(file)});
    }
    apply_settings(invocation, args.set, all);
    const interruptions signal_guard;
    const std::vector<regression> skipped = uses_programs
                                                ? replay_all_in(invocation, args.programs, all)
                                                : replay_all(invocation, all, args);
    if (args.base) mark_old_failures(invocation, base_options_of(args), all);
    if (args.junit) write_file(*args.junit, junit_of(invocation, all, skipped, corpus_file));
    if (args.json) {
        print_json(reports_of(invocation, all));
    } else {
        print_text(invocation, all, corpus_file);
    }
    if (store && !uses_programs && args.set.empty()) {
        store.reset();
        try {
            corpus writable = value_or_throw(corpus::open(corpus_file, corpus::access::write));
            const std::size_t updated = update(writable, all);
            if (updated != 0 && !args.json)
                print(counted(updated, "stored trace") + " updated to match this build\n");
        } catch (const failure& error) {
            complain(std::string("warning: not saved: ") + error.what());
        }
    }
    if (!skipped.empty()) {
        complain("interrupted: " +
                 (uses_programs ? counted(skipped.size(), "replay") + " skipped"
                                : counted(skipped.size(), "counterexample") + " not replayed"));
    }
    // After a signal, a failure may not have been compared with the base.
    if (interruptions::came() != 0 || !skipped.empty()) return exit_code::inconclusive;
    return exit_code_of(conclusion_of(all, damaged));
}

// ---- before a search with --base ----

/// Takes the place of the report of the search.
struct committed_report {
    partita::verdict verdict;
    std::vector<regression_report> committed;
};
PARTITA_PARTIAL_MESSAGE(committed_report, verdict, committed)

std::vector<regression> committed_counterexamples(const search_options& search) {
    std::vector<regression> all;
    if (!search.committed_directory && !has_committed_counterexamples()) return all;
    for (const auto& file : schedule_files_in(search.committed_directory.value_or(committed_usual)))
        all.push_back({read_schedule(file)});
    return all;
}

std::optional<int> check_change(const session& invocation, search_options& search,
                                const suite_source* suite) {
    regress_arguments args;
    args.base = search.base_directory;
    args.corpus = search.corpus;
    args.workers = search.workers;
    args.jobs = search.workers.jobs;
    args.progress = search.progress;
    check_base(args.base.value());
    base_options base = base_options_of(args);
    if (suite != nullptr) base.tests = build_tests_in(invocation, base.directory, *suite);

    std::vector<regression> all = committed_counterexamples(search);
    const interruptions signal_guard;
    if (!all.empty() && replay_all(invocation, all, args).empty())
        mark_old_failures(invocation, base, all);
    if (interruptions::came() != 0) throw interrupted{};
    base_options bounded = base;
    if (search.no_shrink && search.budget) {
        constexpr std::chrono::seconds grace(3);  // see search_loop::deadline_of_checks()
        bounded.isolation.deadline = std::chrono::steady_clock::now() + *search.budget + grace;
    }
    search.base = open_base(invocation, bounded);
    if (all.empty()) return std::nullopt;
    if (!search.json) print_text(invocation, all, search.corpus);
    const conclusion end = conclusion_of(all);
    if (end.verdict == verdict::inconclusive) {
        const regression& first = *std::ranges::find(all, exit_code::inconclusive, entry_code);
        search.committed.lack = bound_violation(
            "committed counterexample", first.input.name + ": " + replay_summary(first.replay));
    }
    if (end.verdict != verdict::violated) return std::nullopt;
    if (search.json) print_json(committed_report{end.verdict, reports_of(invocation, all)});
    if (search.junit) write_file(*search.junit, junit_of(invocation, all, {}, search.corpus));
    if (const auto first = std::ranges::find(all, exit_code::violated, entry_code);
        search.html && first != all.end()) {
        write_page(*search.html, diagnose(replayed_subject(invocation, first->input, first->replay,
                                                           search.corpus, base.isolation)));
    }
    return exit_code::violated;
}

}  // namespace

void add_regress(declaration& parser, session& invocation) {
    invocation.check_change = check_change;
    declaration command =
        parser.sub("regress", "Replay all counterexamples; fail when one reproduces",
                   "--from regressions --junit report.xml");
    auto& args = command.runs<regress_arguments>(invocation, regress);
    command.path({"ID|FILE", "", "Replay only this counterexample, schedule file or cluster file"},
                 args.target);
    command.words({"--programs", "", "Replay with these builds of the application"}, args.programs);
    command.path({"--from", "DIR", "Exported files instead of a corpus"}, args.directory);
    command.word({"--corpus", "FILE", "The store of counterexamples (default: partita.db)"},
                 args.corpus);
    command.path(
        {"--base", "DIR", "A built checkout of the base commit; its failures do not count"},
        args.base);
    command.words({"--set", "NAME=VALUE",
                   "A parameter for each replay, such as one that turns an excuse off"},
                  args.set);
    command.output({"--junit", "FILE", "Also write a JUnit report"}, args.junit);
    command.number({"--neighbours", "N", "Similar schedules to try if a trace has changed"},
                   {1, UINT32_MAX}, args.neighbours_max);
    command.number({"--jobs", "J", "Replays at a time, 1 to 256 (default: one per processor)"},
                   {1, jobs_limit}, args.jobs);
    declare(command, args.workers, false);
    declare_progress(command, args.progress);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
