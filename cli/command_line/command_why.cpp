#include <algorithm>
#include <iostream>

#include <cli/options/trial_options.hpp>
#include <cli/recordings/incident_replay.hpp>
#include <cli/recordings/recording_replay.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/replay_text.hpp>
#include <cli/report/terminal.hpp>
#include <cli/why/exports.hpp>
#include <cli/why/page.hpp>
#include <engine/replaying/replaying.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/legible.hpp>
#include "stored_commands.hpp"

namespace partita::cli {
namespace {

struct why_arguments {
    std::string target;
    std::vector<std::string> more;
    std::optional<std::string> html;
    std::string format = "text";
    std::uint64_t connection = 0;
    bool json = false;
    bool log_stderr = false;
    worker_options workers;
    std::string corpus;
};

int explain(const session& invocation, const why_arguments& args) {
    if (args.json && args.format != "text" && args.format != "json")
        throw failure("--json: expected no other --format");
    const isolation_options isolation = isolation_of(args.workers);
    why_subject trial;
    int code = exit_code::holds;
    const std::vector<std::string> tapes = node_recordings_in(args.target, args.more);
    const auto text = tapes.empty() ? recording_in(args.target) : std::nullopt;
    if (text || !tapes.empty()) {
        if (args.log_stderr) throw failure("--log-stderr: expected a schedule, not a recording");
        std::tie(trial, code) = text ? recorded_subject(invocation, *text, args.target, isolation)
                                     : incident_subject(invocation, tapes, isolation);
    } else {
        stored_schedule input = find_schedule(args.target, args.corpus);
        if (args.log_stderr) log_programs(invocation, input);
        const replayed replay = replay_stored(invocation, input, isolation);
        trial = replayed_subject(invocation, input, replay, args.corpus, isolation);
        if (args.log_stderr && !trial.words.empty()) trial.words.emplace_back("--log-stderr");
        code = exit_code_of(replay);
    }
    const why_format& format =
        *std::ranges::find(why_formats(), args.json ? "json" : args.format, &why_format::name);
    // An export has no place for notices, such as that the schedule was repaired.
    if (!format.file.empty()) std::ranges::for_each(trial.notices, complain);
    trial.connection = static_cast<std::uint32_t>(args.connection);
    const bool needs_findings = args.html || format.has_findings || args.connection != 0;
    const diagnosis why = (needs_findings ? diagnose : describe_trial)(trial);
    if (args.html) write_page(*args.html, why);
    std::cout << legible_lines(finished_export(format, why));
    return why.is_deterministic ? code : exit_code::nondeterministic;
}

}  // namespace

void add_why(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("why", "Explain a counterexample as text or as a page", "3f9c --html why.html");
    auto& args = command.runs<why_arguments>(invocation, explain);
    command.path(
        {"ID|FILE", "", "A counterexample, schedule file, cluster file or recording", true},
        args.target);
    command.words({"MORE", "", "The recordings of further nodes (see node)"}, args.more);
    declare_html(command, args.html);
    std::vector<std::string> formats;
    for (const why_format& each : why_formats()) formats.emplace_back(each.name);
    command.choice({"--format", "FORMAT", "One of " + joined(formats)}, formats, args.format);
    command.number({"--connection", "N", "List all requests of this TCP connection"},
                   {1, UINT32_MAX}, args.connection);
    command.toggle("--json", "Short for --format json", args.json);
    command.toggle("--log-stderr", "Include the standard error of nodes that are programs",
                   args.log_stderr);
    declare(command, args.workers, true);
    declare_corpus(command, args.corpus);
}

}  // namespace partita::cli
