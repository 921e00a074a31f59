#include <algorithm>
#include <iterator>
#include <memory>

#include <partita/corpus/corpus.hpp>
#include <partita/schedules/codec.hpp>

#include <partita/options/files.hpp>
#include <partita/options/replaying.hpp>
#include <partita/options/reproduction.hpp>
#include <partita/options/trial_options.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/junit.hpp>
#include <partita/report/outcome_text.hpp>
#include <partita/report/progress_bar.hpp>
#include <partita/report/terminal.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"
#include "corpus_actions.hpp"
#include "other_programs.hpp"

namespace partita::cli {
namespace {

struct regress_arguments {
    std::optional<std::string> target;
    std::vector<std::string> programs;
    std::optional<std::string> from;
    std::optional<std::string> corpus;
    std::optional<std::string> junit;
    worker_options workers;
    std::string progress;
    bool json = false;
};

/// A counterexample, and what became of it.
struct regression {
    stored_schedule from;
    std::string name;     ///< that `replay` takes: digits of the id, or the file
    std::string program;  ///< that replayed it; empty: this one
    replayed done;
    double seconds = 0;
};

std::vector<regression> read_one(const std::string& target, const std::string& corpus_file) {
    std::vector<regression> all(1);
    all[0].name = target;
    all[0].from = find_schedule(target, corpus_file);
    return all;
}

std::vector<regression> read_corpus(const corpus& in, std::size_t& damaged) {
    std::vector<regression> all;
    for (counterexample& each : readable(in, &damaged)) {
        regression made;
        made.name = short_id(in, each.id);
        made.from.schedule = each.schedule;
        made.from.name = made.name;
        made.from.in_corpus = true;
        made.from.finding = std::move(each);
        all.push_back(std::move(made));
    }
    return all;
}

std::vector<regression> read_directory(const std::string& directory) {
    std::vector<regression> all;
    for (const auto& file : schedule_files_in(directory)) {
        regression made;
        made.name = file.string();
        made.from = read_schedule(file);
        all.push_back(std::move(made));
    }
    return all;
}

std::string line_of(const regression& regression) {
    std::string line = regression.program + (regression.program.empty() ? "" : "  ") +
                       regression.name + "  " + short_words(regression.done);
    const auto& found = regression.from.finding;
    if (regression.done.reproduces() && found && found->status == counterexample_status::fixed)
        line += " again";
    if (found) line += "  " + found->violation.property + ": " + found->violation.kind;
    return line + "\n" + details_of(regression.done.outcome);
}

std::string entry_json(const regression& regression) {
    json_object made;
    if (!regression.program.empty()) made.text("program", regression.program);
    if (regression.from.finding) made.text("id", regression.from.finding->id);
    made.text("name", regression.name)
        .text("application", regression.from.schedule.application.name);
    made.text("replay", to_text(regression.done.outcome.fit))
        .raw("edits", json_texts(regression.done.outcome.edits))
        .number("neighbours", regression.done.outcome.neighbours);
    made.text("verdict", to_text(regression.done.outcome.report.verdict));
    made.raw("violation", json_of(regression.done.outcome.report.violation));
    made.text("status", to_text(status_of(regression.done)));
    return made.done();
}

std::string replay_line(session in, const regression& regression, const std::string& corpus_file) {
    if (!regression.program.empty()) in.program = regression.program;
    return replay_line(in, regression.name, corpus_file);
}

junit_case test_case_of(const session& in, const regression& regression,
                        const std::string& corpus_file) {
    junit_case made;
    made.name = regression.name + (regression.program.empty() ? "" : " in " + regression.program);
    made.application = regression.from.schedule.application.name;
    made.seconds = regression.seconds;
    if (regression.done.is_stale()) {
        made.ended = junit_case::result::skipped;
        made.message = "stale: " + joined(regression.done.outcome.edits);
    } else if (regression.done.outcome.report.verdict != verdict::holds) {
        made.ended = junit_case::result::failed;
        const auto& wrong = regression.done.outcome.report.violation;
        made.message = wrong ? wrong->property + ": " + wrong->kind : "inconclusive";
        made.details = (wrong ? wrong->explanation + "\n" : "") +
                       to_text(regression.done.outcome.replayed) +
                       replay_line(in, regression, corpus_file);
    }
    return made;
}

/// Replays them one after the other. Those that an interruption left out are taken away and
/// returned.
std::vector<regression> replay_all(const session& in, std::vector<regression>& all,
                                   const regress_arguments& given) {
    progress_bar bar(given.progress);
    progress at{.trials_total = all.size()};
    for (regression& each : all) {
        const double begun = bar.seconds();
        try {
            each.done = replay_stored(in, each.from, isolation_of(given.workers));
        } catch (const interrupted&) {
            break;
        }
        each.seconds = bar.seconds() - begun;
        ++at.trials;
        at.failing += each.done.reproduces() ? 1 : 0;
        bar.show(at);
    }
    const auto left = all.begin() + static_cast<std::ptrdiff_t>(at.trials);
    std::vector<regression> out(std::make_move_iterator(left), std::make_move_iterator(all.end()));
    all.erase(left, all.end());
    return out;
}

/// Has each program replay them all.
void replay_all_in(const std::vector<std::string>& programs, std::vector<regression>& all) {
    std::vector<stored_schedule> asked;
    for (const regression& each : all) asked.push_back(each.from);
    std::vector<regression> done;
    for (const std::string& program : programs) {
        std::vector<replayed> told = replay_in(program, asked);
        for (std::size_t at = 0; at < all.size(); ++at) {
            done.push_back(all[at]);
            done.back().program = program;
            done.back().done = std::move(told[at]);
        }
    }
    all = std::move(done);
}

int exit_code_for(const std::vector<regression>& all) {
    const auto any = [&](auto is) { return std::any_of(all.begin(), all.end(), is); };
    if (any([](const regression& each) { return each.done.reproduces(); }))
        return exit_code::violated;
    if (any([](const regression& each) { return exit_code_of(each.done) != exit_code::holds; })) {
        return exit_code::inconclusive;
    }
    return exit_code::holds;
}

void print_text(const session& in, const std::vector<regression>& all,
                const std::string& corpus_file) {
    for (const regression& each : all) print(line_of(each));
    const auto count = [&](auto is) {
        return std::to_string(std::count_if(all.begin(), all.end(), is));
    };
    print(counted(all.size(), all.empty() || all[0].program.empty() ? "counterexample" : "replay") +
          ": " + count([](const regression& each) { return each.done.reproduces(); }) +
          " reproduce, " + count([](const regression& each) {
              return exit_code_of(each.done) == exit_code::holds;
          }) +
          " fixed, " + count([](const regression& each) { return each.done.is_stale(); }) +
          " stale\n");
    for (const regression& each : all) {
        if (exit_code_of(each.done) != exit_code_for(all)) continue;
        if (exit_code_for(all) != exit_code::holds) print(replay_line(in, each, corpus_file));
        return;
    }
}

/// Keeps what the replays came to; says how many traces were those of another build. (Only what
/// still fails, with nothing repaired, is the same counterexample.)
std::size_t update(corpus& store, const std::vector<regression>& all) {
    std::size_t moved = 0;
    for (const regression& each : all) {
        const counterexample& stored = *each.from.finding;
        need(store.set_status(stored.id, status_of(each.done)));
        const std::uint64_t hash = each.done.outcome.report.trace_hash;
        const bool same = each.done.reproduces() && each.done.outcome.fit == replay_fit::exact;
        if (!same || hash == stored.trace_hash) continue;
        need(store.set_trace_hash(stored.id, hash));
        ++moved;
    }
    return moved;
}

int regress(const session& in, const regress_arguments& given) {
    if (given.from && given.corpus) throw failure("--from, --corpus: expected one of the two");
    if (given.from && given.target) throw failure("--from, ID: expected one of the two");
    const std::string corpus_file = given.corpus.value_or(corpus_usual);
    const bool elsewhere = !given.programs.empty();
    std::optional<corpus> store;
    if (!given.from && !(given.target && is_file(*given.target))) {
        // Read first: a corpus that is not there must not be made by a regression run.
        store = need(corpus::open(corpus_file, corpus::access::read));
    }
    std::size_t damaged = 0;
    std::vector<regression> all = given.target ? read_one(*given.target, corpus_file)
                                  : store      ? read_corpus(*store, damaged)
                                               : read_directory(*given.from);
    const interruptions taken_down;
    std::vector<regression> left_out;
    elsewhere ? replay_all_in(given.programs, all) : void(left_out = replay_all(in, all, given));
    if (given.junit) {
        std::vector<junit_case> cases;
        for (const regression& each : all) cases.push_back(test_case_of(in, each, corpus_file));
        for (const regression& each : left_out) {
            cases.push_back({each.name, each.from.schedule.application.name,
                             junit_case::result::skipped, "interrupted", "", 0});
        }
        write_file(*given.junit, junit_report(cases));
    }
    if (given.json) {
        std::vector<std::string> entries;
        for (const regression& each : all) entries.push_back(entry_json(each));
        print(json_array(entries) + "\n");
    } else {
        print_text(in, all, corpus_file);
    }
    if (store && !elsewhere) {
        store.reset();
        try {
            corpus writable = need(corpus::open(corpus_file, corpus::access::write));
            const std::size_t moved = update(writable, all);
            if (moved != 0 && !given.json)
                print(counted(moved, "stored trace") +
                      " replaced: this build writes them otherwise\n");
        } catch (const failure& error) {
            complain(std::string("warning: not saved: ") + error.what());
        }
    }
    if (!left_out.empty()) {
        complain("interrupted: " + counted(left_out.size(), "counterexample") + " not replayed");
        return exit_code::inconclusive;
    }
    const int code = exit_code_for(all);
    return damaged != 0 && code == exit_code::holds ? exit_code::inconclusive : code;
}

}  // namespace

void add_regress(declaration& to, session& in) {
    const auto given = std::make_shared<regress_arguments>();
    declaration command = to.sub("regress", "Replay all counterexamples; fail when one reproduces",
                                 in.program + " regress --from regressions --junit report.xml");
    command.word({"ID|FILE", "", "Only that one"}, given->target);
    command.words({"--programs", "", "Have these replay them: other builds of the application"},
                  given->programs);
    command.word({"--from", "DIR", "Exported files instead of a corpus"}, given->from);
    command.word({"--corpus", "FILE", "The store of counterexamples (partita.db)"}, given->corpus);
    command.word({"--junit", "FILE", "Write a JUnit report, too"}, given->junit);
    declare(command, given->workers, false);
    declare_progress(command, given->progress);
    command.toggle("--json", "Print JSON", given->json);
    command.chosen([&in, given] { in.chosen = [&in, given] { return regress(in, *given); }; });
}

}  // namespace partita::cli
