#include <cli/report/replay_text.hpp>

#include <sstream>

#include <cli/report/failure.hpp>
#include <engine/replaying/base_build.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/host_names.hpp>

namespace partita::cli {
namespace {

std::string failure_in_words(const violation& problem) {
    constexpr std::size_t bytes_max = 300;
    // Two failures of programs can differ only in their explanations.
    return without_controls(problem.property + ": " + problem.kind + ": " + problem.explanation,
                            bytes_max);
}

std::string neighbours_in_words(const replay_outcome& outcome) {
    if (outcome.neighbours == 0) return "";
    const std::string text =
        "    tried " + counted(outcome.neighbours, "similar schedule") + ": the failure " +
        (outcome.overlapping == 0 ? "does not occur\n"
                                  : "occurs only in " + grouped(outcome.overlapping) +
                                        " whose faults overlap, unlike the stored ones\n");
    if (outcome.undecided == 0) return text;
    return text + "    inconclusive or failing in another way: " + grouped(outcome.undecided) +
           " of them\n";
}

/// `exact` would suggest the stored run, so it is kept for that.
std::string fit_in_words(const replay_outcome& outcome) {
    const bool is_other_run = outcome.fit == replay_fit::exact && outcome.trace_changed;
    return is_other_run ? "trace changed" : std::string(to_text(outcome.fit));
}

}  // namespace

std::string format_replay(const replayed& replayed) {
    std::string text = replayed.note;
    for (const std::string& each : replayed.notices) text += wrapped(each);
    return text + "replay: " + fit_in_words(replayed.outcome) + "\n" + details_of(replayed);
}

std::string schedule_text(const replayed& replayed, const schedule& input) {
    return to_text(replayed.app ? with_host_names(replayed.app->host_names, input) : input);
}

std::string details_of(const replayed& replayed) {
    const replay_outcome& outcome = replayed.outcome;
    std::string text;
    for (const std::string& edit : outcome.edits) text += "    " + edit + "\n";
    if (replayed.fails_differently && outcome.report.violation) {
        return text + "    fails differently: " + failure_in_words(*outcome.report.violation) +
               "\n";
    }
    if (replayed.whole_trials != 0 && !replayed.reproduces())
        text += "    ran the whole test: " + counted(replayed.whole_trials, "state") + "\n";
    text += neighbours_in_words(outcome);
    if (!outcome.nearby_violation) return text;
    text += "    a similar schedule has another failure: " +
            failure_in_words(*outcome.nearby_violation) + "\n";
    if (!outcome.nearby_failing) return text;
    std::istringstream lines(schedule_text(replayed, *outcome.nearby_failing));
    for (std::string line; std::getline(lines, line);) text += "        " + line + "\n";
    return text;
}

std::string replay_summary(const replayed& replayed) {
    if (replayed.is_stale()) return "stale";
    const std::string fit = fit_in_words(replayed.outcome);
    if (replayed.reproduces())
        return fit + (replayed.fails_differently ? ", fails differently" : ", reproduces");
    if (replayed.holds_on_base) return fit + ", " + std::string(holds_on_base_text);
    if (replayed.outcome.report.verdict != verdict::holds) return fit + ", inconclusive";
    return fit + (replayed.outcome.nearby_violation ? ", fixed, but a similar schedule fails"
                                                    : ", fixed");
}

int exit_code_of(const replayed& result) {
    return exit_code_of(conclude(facts_of(result)).verdict);
}

}  // namespace partita::cli
