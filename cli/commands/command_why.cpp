#include <algorithm>
#include <memory>

#include <cli/cluster/recording_replay.hpp>
#include <cli/options/replaying.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <cli/why/exports.hpp>
#include <cli/why/page.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct why_arguments {
    std::string target;
    std::optional<std::string> html;
    std::string format = "text";
    worker_options workers;
    std::string corpus;
};

int explain(const session& invocation, const why_arguments& args) {
    const isolation_options isolation = isolation_of(args.workers);
    why_subject trial;
    int code = exit_code::holds;
    if (const auto text = recording_in(args.target)) {
        std::tie(trial, code) = recorded_subject(invocation, *text, args.target, isolation);
    } else {
        const stored_schedule input = find_schedule(args.target, args.corpus);
        const replayed replay = replay_stored(invocation, input, isolation);
        trial = replayed_subject(invocation, input, replay, args.corpus, isolation);
        code = exit_code_of(replay);
    }
    const diagnosis why = diagnose(std::move(trial));
    if (args.html) write_page(*args.html, why);
    print(std::ranges::find(why_formats(), args.format, &why_format::name)->write(why));
    return why.is_deterministic ? code : exit_code::nondeterministic;
}

}  // namespace

void add_why(declaration& parser, session& invocation) {
    const auto args = std::make_shared<why_arguments>();
    declaration command = parser.sub("why", "Explain a counterexample as text or as a page",
                                     invocation.program + " why 3f9c --html why.html");
    command.word({"ID|FILE", "", "A counterexample, schedule file or recording", true},
                 args->target);
    declare_html(command, args->html);
    std::vector<std::string> formats;
    for (const why_format& each : why_formats()) formats.emplace_back(each.name);
    command.choice({"--format", "FORMAT", "One of " + joined(formats)}, formats, args->format);
    declare(command, args->workers, false);
    declare_corpus(command, args->corpus);
    command.runs(invocation, args, explain);
}

}  // namespace partita::cli
