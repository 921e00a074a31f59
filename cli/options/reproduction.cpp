#include <cli/options/reproduction.hpp>

#include <cli/report/json_report.hpp>
#include <partita/schedules/codec.hpp>

#include <cli/options/trial_options.hpp>
#include <cli/report/outcome_text.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {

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

std::string run_line(const session& invocation, std::vector<std::string> words,
                     const std::vector<deviation>& deviations) {
    words.insert(words.begin(), {invocation.program, "run"});
    for (const deviation& each : deviations) words.insert(words.end(), {"--with", to_text(each)});
    words.emplace_back("--trace");
    return "replay: " + shell_line(words) + "\n";
}

std::string run_document(const session& invocation, const schedule& whole,
                         const std::string& flag) {
    return shell_line({invocation.program, "run", "-", flag}) + " <<'.'\n" + to_text(whole) + ".\n";
}

std::optional<nondeterminism> find_nondeterminism(const application& app, const schedule& input,
                                                  const trial_report& report,
                                                  const isolation_options& isolation) {
    if (report.violation && report.violation->property == "no failures") return std::nullopt;
    auto difference = isolated_determinism(app, input, isolation);
    if (!difference) return std::nullopt;
    return nondeterminism{input, std::move(*difference)};
}

std::string in_words(const nondeterminism& leak) {
    return "nondeterministic: two runs of one schedule differ, first at event " +
           std::to_string(leak.where.event) + "\n  one: " + leak.where.first +
           "\n  other: " + leak.where.second + "\nin the schedule\n" + indented(leak.schedule);
}

struct divergence_report : divergence {
    const partita::schedule& schedule;
};
PARTITA_PARTIAL_MESSAGE(divergence_report, event, first, second, schedule)

std::string to_json(const nondeterminism& leak) {
    return as_json(divergence_report{leak.where, leak.schedule});
}

}  // namespace partita::cli
