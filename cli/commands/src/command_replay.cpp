#include <algorithm>
#include <filesystem>
#include <memory>

#include <partita/schedules/codec.hpp>

#include <partita/cluster/recording_replay.hpp>
#include <partita/options/files.hpp>
#include <partita/options/replaying.hpp>
#include <partita/options/reproduction.hpp>
#include <partita/options/trial_options.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/outcome_text.hpp>
#include <partita/report/terminal.hpp>
#include <partita/text/json.hpp>
#include <partita/text/number.hpp>
#include "commands.hpp"
#include "trial_here.hpp"

namespace partita::cli {
namespace {

struct replay_arguments {
    std::string target;
    worker_options workers;
    std::string corpus;
    here_options here;
    bool trace = false;
    bool all = false;
    bool json = false;
    bool no_color = false;
};

/// What a replay is told with: the trial it ended with, once more with its whole trace.
struct told {
    const stored_schedule& from;
    const replayed& done;
    std::optional<outcome> whole;
    std::optional<nondeterminism> leak;
};

std::string json_text(const told& answer, bool with_trace) {
    const replay_outcome& done = answer.done.outcome;
    json_object made;
    if (answer.from.finding) made.text("id", answer.from.finding->id);
    made.text("application", answer.from.schedule.application.name);
    made.text("replay", to_text(done.fit)).raw("edits", json_texts(done.edits));
    made.text("verdict", to_text(done.report.verdict))
        .raw("violation", json_of(done.report.violation));
    made.text("trace_hash", to_hex(done.report.trace_hash));
    if (answer.from.finding) {
        made.text("stored_trace_hash", to_hex(answer.from.finding->trace_hash));
        made.flag("same_trace", answer.from.finding->trace_hash == done.report.trace_hash);
    }
    made.number("neighbours", done.neighbours)
        .number("trials", done.trials)
        .raw("schedule", to_json(done.replayed));
    if (answer.leak) made.raw("nondeterminism", json_of(*answer.leak));
    if (with_trace && answer.whole) made.raw("trace", json_of(answer.whole->trace));
    return made.done() + "\n";
}

std::string text_of(const told& answer, const replay_arguments& given) {
    std::string text = indented(answer.done.outcome.replayed);
    if (answer.whole && (given.trace || given.all || given.here.until)) {
        table_options options = table_for_output(given.no_color);
        options.all = given.all;
        end_at(given.here, options);
        text += table_of(*answer.done.of, answer.done.outcome.replayed, *answer.whole, options);
    }
    text += in_words(answer.done);
    text += answer.whole ? in_words(*answer.done.of, *answer.whole, answer.done.outcome.replayed)
                         : in_words(answer.done.outcome.report.verdict,
                                    answer.done.outcome.report.violation);
    if (answer.from.finding && answer.whole &&
        answer.from.finding->trace_hash != answer.whole->trace_hash) {
        text += "the trace is another than the stored one (" +
                to_hex(answer.from.finding->trace_hash) + "): the program changed\n";
    }
    return answer.leak ? text + in_words(*answer.leak) : text;
}

void look_closer(told& answer, const isolation_options& with) {
    if (!answer.done.of) return;
    answer.whole = run_isolated(*answer.done.of, answer.done.outcome.replayed, with);
    if (answer.whole->violation && answer.whole->violation->property == "no failures") return;
    if (auto where = isolated_determinism(*answer.done.of, answer.done.outcome.replayed, with)) {
        answer.leak = nondeterminism{answer.done.outcome.replayed, std::move(*where)};
    }
}

/// A file that is a recording of real nodes, and no schedule.
std::optional<std::string> recording_in(const std::string& target) {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(target, ignored)) return std::nullopt;
    std::string text = read_text_file(target).text;
    return is_recording(text) ? std::optional(std::move(text)) : std::nullopt;
}

/// The schedule as it is stored, once.
told replay_here(const session& in, const stored_schedule& from, replayed& done,
                 const here_options& options) {
    const application& of = *need(find_application(in, from.schedule.application.name));
    need(check_schedule(of, from.schedule));
    done.of = from.finding ? focused(of, from.finding->violation.property).value_or(of) : of;
    done.outcome.replayed = meant_by(of, from);
    done.note = note_on_steps(of, from);
    outcome made = run_here(*done.of, done.outcome.replayed, options);
    done.outcome.report = made;
    done.outcome.trials = 1;
    const bool fits = std::find(made.met.begin(), made.met.end(), false) == made.met.end();
    done.outcome.fit = fits ? replay_fit::exact : replay_fit::stale;
    if (!fits)
        done.outcome.edits = {
            "not all of its deviations were met; without --here it may be repaired"};
    return {from, done, std::move(made), {}};
}

int replay_one(const session& in, const replay_arguments& given) {
    if (const auto text = recording_in(given.target)) {
        if (given.here.wanted())
            throw failure("--here, --until: expected a schedule, no recording");
        const auto watchdog = isolation_of(given.workers).watchdog;
        return replay_recording(in, *text, given.target,
                                {watchdog, given.trace, given.json, given.no_color});
    }
    const stored_schedule from = find_schedule(given.target, given.corpus);
    const isolation_options with = isolation_of(given.workers);
    replayed done;
    if (!given.here.wanted()) done = replay_stored(in, from, with);
    told result =
        given.here.wanted() ? replay_here(in, from, done, given.here) : told{from, done, {}, {}};
    if (!given.here.wanted()) look_closer(result, with);
    print(given.json ? json_text(result, given.trace) : text_of(result, given));
    const int code = result.leak ? exit_code::nondeterministic : exit_code_of(done);
    if (code != exit_code::holds && !given.json) print(replay_line(in, given.target, given.corpus));
    return code;
}

}  // namespace

void add_replay(declaration& to, session& in) {
    const auto given = std::make_shared<replay_arguments>();
    declaration command =
        to.sub("replay", "Run a stored counterexample again", in.program + " replay 3f9c --trace");
    command.word(
        {"ID|FILE", "",
         "First digits of a counterexample's id, a schedule file, or a recording (see cluster)",
         true},
        given->target);
    declare(command, given->workers, false);
    declare_corpus(command, given->corpus);
    declare(command, given->here);
    command.toggle("--trace", "Print what happened as a table with a column a node", given->trace);
    declare_all_events(command, given->all);
    command.toggle("--json", "Print JSON", given->json);
    command.toggle("--no-color", "No colours on a terminal either", given->no_color);
    command.chosen([&in, given] { in.chosen = [&in, given] { return replay_one(in, *given); }; });
}

}  // namespace partita::cli
