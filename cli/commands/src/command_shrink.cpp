#include <memory>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/explore.hpp>

#include <partita/options/replaying.hpp>
#include <partita/options/reproduction.hpp>
#include <partita/options/trial_options.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/outcome_text.hpp>
#include <partita/report/terminal.hpp>
#include <partita/searches/findings.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct shrink_arguments {
    std::string target;
    worker_options workers;
    std::optional<std::uint64_t> trials;
    std::string corpus;
    bool save = false;
    bool json = false;
};

std::string counts(const schedule& schedule) {
    const std::size_t faults = fault_count(schedule);
    return counted(faults, "fault") + " and " +
           counted(schedule.steps.size() + schedule.deviations.size() - faults, "other step");
}

std::string text_of(const schedule& before, const replayed& replay, const shrink_outcome& done) {
    return "before: " + counts(before) + "\n" + indented(before) + replay.note +
           (replay.outcome.edits.empty() ? "" : "repaired:\n" + details_of(replay.outcome)) +
           "after: " + counts(done.smallest) + ", in " + std::to_string(done.trials) + " trials" +
           (interruptions::came() != 0 ? ", interrupted" : "") +
           (done.minimal ? "" : ", not minimal yet") + "\n" + indented(done.smallest) +
           in_words(done.report.verdict, done.report.violation);
}

std::string json_text(const schedule& before, const replayed& replay, const shrink_outcome& done,
                      const std::string& id) {
    json_object made;
    made.raw("before", to_json(before)).raw("after", to_json(done.smallest));
    made.number("faults_before", fault_count(before))
        .number("faults_after", fault_count(done.smallest));
    made.number("trials", done.trials).flag("minimal", done.minimal);
    made.text("verdict", to_text(done.report.verdict))
        .raw("violation", json_of(done.report.violation));
    made.text("trace_hash", to_hex(done.report.trace_hash));
    made.raw("edits", json_texts(replay.outcome.edits));
    if (!id.empty()) made.text("id", id);
    return made.done() + "\n";
}

int shrink_one(const session& in, const shrink_arguments& given) {
    const stored_schedule from = find_schedule(given.target, given.corpus);
    const isolation_options with = isolation_of(given.workers);
    const interruptions taken_down;  // what it has by then is told and kept
    const replayed again = replay_stored(in, from, with);
    if (again.is_stale()) throw failure(from.name + ": stale: " + joined(again.outcome.edits));
    const schedule& before = from.schedule;
    if (again.outcome.report.verdict == verdict::holds) {
        throw failure(from.name + ": the schedule holds, there is nothing to shrink");
    }
    shrink_options options;
    if (given.trials) options.trials_max = *given.trials;
    // Weakening runs a trial in this process to see which messages were lost; what kills its worker
    // would kill the program.
    const bool survives = again.outcome.report.violation->property != "no failures";
    if (survives) options.weaken = weakenings(*again.of);
    options.last_resort = less_in_other_worlds;
    process_runner trials(*again.of, {}, with);
    const shrink_outcome done = shrink(again.outcome.replayed, trials, options);
    std::string id;
    std::string name;
    findings kept(*again.of, with, {given.corpus, given.save, 1, "shrink", {}});
    if (given.save) {
        const counterexample& saved = kept.add(done.smallest, done.report);
        kept.warn_if_unsaved();
        name = kept.name_of(saved).value_or("");
        if (!name.empty()) id = saved.id;
    }
    if (given.json) {
        print(json_text(before, again, done, id));
    } else {
        print(text_of(before, again, done));
        print(name.empty() ? "replay: " + run_document(in, done.smallest)
                           : replay_line(in, name, given.corpus));
    }
    return interruptions::came() != 0 ? exit_code::inconclusive : exit_code_of(done.report.verdict);
}

}  // namespace

void add_shrink(declaration& to, session& in) {
    const auto given = std::make_shared<shrink_arguments>();
    declaration command = to.sub("shrink", "Make a counterexample as small as it gets",
                                 in.program + " shrink 3f9c --save");
    command.word({"ID|FILE", "", "First digits of a counterexample's id, or a schedule file", true},
                 given->target);
    command.toggle("--save", "Add the result to the corpus", given->save);
    command.number({"--trials", "N", "Give up after N trials (100000)"}, {1, UINT64_MAX},
                   given->trials);
    declare(command, given->workers, false);
    declare_corpus(command, given->corpus);
    command.toggle("--json", "Print JSON", given->json);
    command.chosen([&in, given] { in.chosen = [&in, given] { return shrink_one(in, *given); }; });
}

}  // namespace partita::cli
