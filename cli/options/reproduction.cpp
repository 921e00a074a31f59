#include <cli/options/reproduction.hpp>

#include <ctime>

#include <partita/schedules/codec.hpp>

#include <cli/report/outcome_text.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {
namespace {

std::string now_in_utc() {
    const std::time_t now = std::time(nullptr);
    std::tm parts{};
    ::gmtime_r(&now, &parts);
    char text[32];
    const std::size_t size = std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts);
    return std::string(text, size);
}

}  // namespace

std::string build_in_words() {
#if defined(__clang__)
    const std::string compiler = "clang " __clang_version__;
#else
    const std::string compiler = "g++ " __VERSION__;
#endif
    std::string text = "partita " PARTITA_VERSION ", " + compiler;
    text.resize(text.find_last_not_of(' ') + 1);
    return text;
}

counterexample counterexample_of(schedule input, const trial_report& report, std::string strategy,
                                 std::string seed) {
    const violation problem = report.violation.value_or(violation{"bounds", "inconclusive", ""});
    return make_counterexample(
        std::move(input), report.verdict, problem, report.trace_hash,
        {std::move(strategy), std::move(seed), build_in_words(), now_in_utc()});
}

std::string short_id(const corpus& store, const std::string& id) {
    for (std::size_t digits = 4; digits < id.size(); ++digits) {
        if (store.find(id.substr(0, digits))) return id.substr(0, digits);
    }
    return id;
}

std::string replay_line(const session& invocation, const std::string& id_or_file,
                        const std::string& corpus_file) {
    std::vector<std::string> words{invocation.program, "replay", id_or_file, "--trace"};
    if (corpus_file != corpus_usual) words.insert(words.end(), {"--corpus", corpus_file});
    return "replay: " + shell_line(words) + "\n";
}

std::string run_line(const session& invocation, const subject& target, const schedule& trial,
                     const std::string& flag) {
    const bool is_base = trial.deviations == target.base.deviations;
    if (target.words.empty() || !(is_base || target.base.deviations.empty()))
        return "replay: " + run_document(invocation, trial, target.property, flag);
    std::vector<std::string> words{invocation.program, "run"};
    words.insert(words.end(), target.words.begin(), target.words.end());
    for (const deviation& each : trial.deviations) {
        if (!is_base) words.insert(words.end(), {"--with", to_text(each)});
    }
    if (flag != "--trace") words.push_back(flag);
    words.emplace_back("--trace");
    return "replay: " + shell_line(words) + "\n";
}

std::string run_document(const session& invocation, const schedule& whole,
                         const std::optional<std::string>& property, const std::string& flag) {
    std::vector<std::string> words{invocation.program, "run", "-", flag};
    if (property) words.insert(words.end(), {"--property", *property});
    return shell_line(words) + " <<'.'\n" + to_text(whole) + ".\n";
}

bool may_kill_worker(const trial_report& report) {
    return report.violation && report.violation->property == "no failures";
}

std::optional<nondeterminism> find_nondeterminism(const application& app, const schedule& input,
                                                  const trial_report& report,
                                                  const isolation_options& isolation) {
    if (may_kill_worker(report)) return std::nullopt;
    auto difference = isolated_determinism(app, input, isolation);
    if (!difference) return std::nullopt;
    return nondeterminism{input, std::move(*difference)};
}

std::string in_words(const nondeterminism& leak) {
    return "nondeterministic: two runs of one schedule differ, first at event " +
           std::to_string(leak.where.event) + "\n  one: " + leak.where.first +
           "\n  other: " + leak.where.second + "\nin the schedule\n" + indented(leak.schedule);
}

std::string format_nondeterminism(const session& invocation, const nondeterminism& leak,
                                  const std::optional<std::string>& property) {
    return in_words(leak) +
           "replay: " + run_document(invocation, leak.schedule, property, "--twice");
}

struct divergence_report : divergence {
    const partita::schedule& schedule;
};
PARTITA_PARTIAL_MESSAGE(divergence_report, event, first, second, schedule)

std::string to_json(const nondeterminism& leak) {
    return as_json(divergence_report{leak.where, leak.schedule});
}

}  // namespace partita::cli
