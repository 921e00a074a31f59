#include <memory>

#include <partita/schedules/codec.hpp>
#include <partita/trials/scenario.hpp>

#include <partita/options/files.hpp>
#include <partita/options/reproduction.hpp>
#include <partita/options/site_check.hpp>
#include <partita/options/trial_options.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/outcome_text.hpp>
#include <partita/report/scenario_text.hpp>
#include <partita/report/terminal.hpp>
#include <partita/text/json.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>
#include "commands.hpp"
#include "trial_here.hpp"

namespace partita::cli {
namespace {

struct run_arguments {
    trial_options trial;
    worker_options workers;
    bool rewrite = false;
    here_options here;
    bool twice = false;
    bool trace = false;
    bool all = false;
    bool json = false;
    bool no_color = false;
};

std::string json_text(const subject& what, const outcome& done,
                      const std::optional<nondeterminism>& leak, bool with_trace) {
    std::vector<std::string> unmet;
    for (std::size_t at = 0; at < done.met.size(); ++at) {
        if (!done.met[at]) unmet.push_back(to_text(what.base.deviations.at(at)));
    }
    json_object made;
    made.text("application", what.of.name).text("verdict", to_text(done.verdict));
    made.raw("violation", json_of(done.violation)).text("trace_hash", to_hex(done.trace_hash));
    made.raw("history", json_of(done.history)).number("events", done.counters.events);
    made.signed_number("virtual_time_ns", done.counters.virtual_time.count());
    made.raw("not_met", json_texts(unmet)).raw("schedule", to_json(what.base));
    if (what.story && what.story->has_expectations())
        made.flag("as_expected", !mismatch(*what.story, done));
    if (leak) made.raw("nondeterminism", json_of(*leak));
    if (with_trace) made.raw("trace", json_of(done.trace));
    return made.done() + "\n";
}

/// What a trial came to, without its trace.
struct course {
    trial_report report;
    trial_course taken;
    bool refused = false;  ///< an actor did not accept a message, which is told from the trace
};
PARTITA_MESSAGE(course, report, taken, refused)

class refusal_watch final : public observer {
   public:
    event_id record(const trace_event& event) override {
        seen = seen || (event.kind == event_kind::drop && event.message != nullptr &&
                        event.message->type != nullptr &&
                        is_refusal(*event.message->type, event.message->destination, event.text));
        return {};
    }
    bool seen = false;
};

/// Where nobody looks at the trace, millions of events need not come here one by one. Nothing when
/// one has to look after all.
std::optional<outcome> run_briefly(const subject& what, const isolation_options& with) {
    const auto done = call_in_worker<course>(
        [&] {
            refusal_watch refusals;
            // Which sites there were is told of deviations that met none.
            const outcome made = run(what.of, what.base,
                                     {.detail = trace_detail::notes,
                                      .record_sites = !what.base.deviations.empty(),
                                      .listener = &refusals});
            return course{made, made, refusals.seen};
        },
        with.watchdog);
    if (!done || done->refused) return std::nullopt;
    outcome made;
    static_cast<trial_report&>(made) = done->report;
    static_cast<trial_course&>(made) = done->taken;
    return made;
}

outcome trial_of(const subject& what, const run_arguments& given) {
    if (given.here.wanted()) return run_here(what.of, what.base, given.here);
    const isolation_options with = isolation_of(given.workers);
    std::optional<outcome> brief;
    const bool tells = !what.of.told.empty();  // of what only a trace has
    if (!what.story && !given.trace && !given.all && !tells) brief = run_briefly(what, with);
    outcome done = brief ? std::move(*brief) : run_isolated(what.of, what.base, with);
    process_runner trials(what.of, {}, with);
    need(check_message_types(what.of, what.base, done, trials));
    return done;
}

/// A trial whose worker died is told as it is; running it twice more would only take its time.
std::optional<nondeterminism> leak_in(const subject& what, const outcome& done,
                                      const isolation_options& with) {
    if (done.violation && done.violation->property == "no failures") return std::nullopt;
    auto where = isolated_determinism(what.of, what.base, with);
    if (!where) return std::nullopt;
    return nondeterminism{what.base, std::move(*where)};
}

int rewrite(const scenario& story, const outcome& done, const std::optional<nondeterminism>& leak) {
    if (leak) {
        print(in_words(*leak));
        return exit_code::nondeterministic;
    }
    const std::string text = rewritten(story, done);
    if (text != story.text) write_file(story.source, text);
    print(story.source + (text != story.text ? ": rewritten\n" : ": as it was\n"));
    return exit_code::holds;
}

int run(const session& in, const run_arguments& given) {
    const subject what = subject_of(in, given.trial);
    const bool compares = what.story && what.story->has_expectations();
    const outcome done = trial_of(what, given);
    if (done.violation && done.violation->kind == "bad argument")
        throw failure(done.violation->explanation);
    std::optional<nondeterminism> leak;
    if ((compares && !given.here.wanted()) || given.twice || given.rewrite)
        leak = leak_in(what, done, isolation_of(given.workers));
    if (given.rewrite) {
        if (!what.story || !is_unaltered(given.trial))
            throw failure("--rewrite: expected a scenario file, and no options");
        return rewrite(*what.story, done, leak);
    }
    int code = exit_code_of(done.verdict);
    if (compares) code = mismatch(*what.story, done) ? exit_code::violated : exit_code::holds;
    if (leak) code = exit_code::nondeterministic;
    if (given.json) {
        print(json_text(what, done, leak, given.trace));
        return code;
    }
    print(what.note);
    if (given.trace || given.all || given.here.until) {
        table_options table = table_for_output(given.no_color);
        table.all = given.all;
        end_at(given.here, table);
        print(table_of(what.of, what.base, done, table));
    }
    if (compares) {
        (void)tell(*what.story, done);
    } else {
        print(in_words(what.of, done, what.base));
    }
    if (leak) print(in_words(*leak));
    if (!compares && code != exit_code::holds) {
        std::vector<std::string> again = what.words;
        if (leak) again.emplace_back("--twice");
        print(run_line(in, again, {}));
    }
    return code;
}

}  // namespace

void add_run(declaration& to, session& in) {
    const auto given = std::make_shared<run_arguments>();
    given->trial.files = true;
    declaration command =
        to.sub("run", "Run one trial, or a scenario beside what it expects",
               in.program + " run lampson-2pc --with 'omit n1 -> n2 commit #1' --trace");
    declare(command, given->trial);
    declare(command, given->workers, false);
    command.toggle("--rewrite", "Put what a scenario shows in place of what it expects",
                   given->rewrite);
    declare(command, given->here);
    command.toggle("--twice", "Run it again and compare: exit 3 when it went otherwise",
                   given->twice);
    command.toggle("--trace", "Print what happened as a table with a column a node", given->trace);
    declare_all_events(command, given->all);
    command.toggle("--json", "Print JSON", given->json);
    command.toggle("--no-color", "No colours on a terminal either", given->no_color);
    command.chosen([&in, given] { in.chosen = [&in, given] { return run(in, *given); }; });
}

}  // namespace partita::cli
