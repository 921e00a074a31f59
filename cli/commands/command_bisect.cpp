#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/replay_text.hpp>
#include <cli/report/terminal.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"
#include "other_programs.hpp"

namespace partita::cli {
namespace {

struct bisect_arguments {
    std::string target;
    std::vector<std::string> programs;
    std::string corpus;
    bool json = false;
};

struct program_replay : replay_fields {
    std::string program;
    bool fails_differently = false;
};
PARTITA_PARTIAL_MESSAGE(program_replay, program, replay, edits, trace_changed, neighbours, verdict,
                        violation, fails_differently, nearby_violation)

struct bisect_report {
    nullable<std::string> fixed_by;
    std::vector<program_replay> asked;
};
PARTITA_MESSAGE(bisect_report, fixed_by, asked)

/// Returns the last program that fails and the first that holds; any between them are inconclusive.
/// Requires: the first fails, the last holds.
std::pair<std::size_t, std::size_t> narrow(const auto& replay_at, std::size_t count) {
    std::size_t fails = 0;
    std::size_t holds = count - 1;
    std::vector<std::size_t> between;
    for (std::size_t index = 1; index < holds; ++index) between.push_back(index);
    while (!between.empty()) {
        const auto middle = between.begin() + static_cast<std::ptrdiff_t>(between.size() / 2);
        const int code = replay_at(*middle);
        if (code == exit_code::violated) {
            fails = *middle;
            between.erase(between.begin(), middle + 1);
        } else if (code == exit_code::holds) {
            holds = *middle;
            between.erase(middle, between.end());
        } else {
            between.erase(middle);
        }
    }
    return {fails, holds};
}

int bisect(const session& invocation, const bisect_arguments& args) {
    const std::vector<std::string>& programs = args.programs;
    if (programs.size() < 2)
        throw failure("--programs: expected at least two, the oldest build first");
    const interruptions signal_guard;
    const std::vector inputs{find_schedule(args.target, args.corpus)};
    bisect_report report;
    const auto replay_at = [&](std::size_t index) {
        const replayed result = replay_in(invocation, {programs[index]}, inputs).front();
        if (!args.json)
            print(programs[index] + "  " + replay_summary(result) + "\n" + details_of(result));
        report.asked.push_back({{result.outcome}, programs[index], result.fails_differently});
        return exit_code_of(result);
    };
    const int first = replay_at(0);
    if (first == exit_code::holds) {
        throw failure(programs[0] + ": the failure does not occur; the first build must fail");
    }
    const int last = replay_at(programs.size() - 1);
    std::string line;
    if (first == exit_code::violated && last == exit_code::holds) {
        const auto [fails, holds] = narrow(replay_at, programs.size());
        report.fixed_by = {programs[holds]};
        line = "fixed by " + programs[holds] + "; " + programs[fails] + " still fails";
        if (holds - fails > 1)
            line += "; inconclusive between them: " + counted(holds - fails - 1, "program");
        if (report.asked.size() < programs.size())
            line += " (ran " + std::to_string(report.asked.size()) + " of " +
                    counted(programs.size(), "program") +
                    ", assuming that the failure was fixed only once)";
    } else {
        line = "no fix found: the first program must fail and the last must pass";
    }
    print(args.json ? as_json(report) + "\n" : wrapped(line));
    return first == exit_code::inconclusive ? first : last;
}

}  // namespace

void add_bisect(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("bisect", "Find the first of several builds that fixes a failure",
                   "3f9c --programs ./v1 ./v2 ./v3 ./v4");
    auto& args = command.runs<bisect_arguments>(invocation, bisect);
    command.path({"ID|FILE", "",
                  "First digits of a counterexample's id, a schedule file or a cluster file", true},
                 args.target);
    command.words({"--programs", "", "Builds of the application, the oldest first", true},
                  args.programs);
    declare_corpus(command, args.corpus);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
