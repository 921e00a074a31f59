#include <cli/options/reproduction.hpp>

#include <partita/schedules/codec.hpp>

#include <cli/report/failure.hpp>
#include <engine/replaying/default_need.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <engine/wording/layout.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/host_names.hpp>

namespace partita::cli {

std::string format_model_need(const application& app, const schedule& input,
                              const trial_report& report, const isolation_options& isolation) try {
    if (report.verdict != verdict::violated || !report.violation) return "";
    const auto need = default_need(
        app, input, report, [&](const schedule& it) { return run_warm(app, it, isolation); });
    std::string text = need ? wrapped(*need) : "";
    for (const auto& [name, value] : app.former_defaults) {
        schedule milder = input;
        const auto entry = milder.application.parameters.extract(name);
        if (!entry || entry.mapped() != value) continue;
        const outcome result = run_warm(app, milder, isolation);
        const std::string usual =
            name + "=" + value_or_throw(settings_of(app, milder.application)).value(name);
        if (result.violation && same_failure(*result.violation, *report.violation)) {
            text += "this schedule also fails with " + usual + "\n";
        } else if (result.verdict == verdict::holds) {
            text += "this schedule needs " + name + "=" + value + ": it holds with " + usual + "\n";
        }
    }
    return text;
} catch (const interrupted&) {
    return "";  // the result must be printed without it
}

std::string replay_line(const session& invocation, const std::string& id_or_file,
                        const std::string& corpus_file) {
    std::vector<std::string> words{invocation.program, "replay", id_or_file, "--trace"};
    if (corpus_file != corpus_usual) words.insert(words.end(), {"--corpus", corpus_file});
    return "replay: " + legible_command(words) + "\n";
}

std::string explain_line(const session& invocation, const std::string& id,
                         const std::string& corpus_file) {
    std::vector<std::string> words{invocation.program, "why", id};
    if (corpus_file != corpus_usual) words.insert(words.end(), {"--corpus", corpus_file});
    return "explain: " + legible_command(words) + "\n";
}

std::string run_line(const session& invocation, const subject& target, const schedule& trial,
                     const std::string& flag) {
    const name_map& hosts = target.app.host_names;
    const bool is_base = trial.deviations == target.base.deviations;
    if (target.words.empty() || !(is_base || target.base.deviations.empty()))
        return "replay: " +
               run_document(invocation, with_host_names(hosts, trial), target.property, flag);
    std::vector<std::string> words{invocation.program, "run"};
    words.insert(words.end(), target.words.begin(), target.words.end());
    for (const deviation& each : trial.deviations) {
        if (!is_base) words.insert(words.end(), {"--with", to_text(with_host_names(hosts, each))});
    }
    if (flag != "--trace") words.push_back(flag);
    words.emplace_back("--trace");
    return "replay: " + legible_command(words) + "\n";
}

std::string run_document(const session& invocation, const schedule& whole,
                         const std::optional<std::string>& property, const std::string& flag) {
    return document_for(invocation.program, whole, property, flag);
}

std::string format_nondeterminism(const session& invocation, const nondeterminism& leak,
                                  const std::optional<std::string>& property) {
    return in_words(leak) +
           "replay: " + run_document(invocation, leak.schedule, property, "--twice");
}

}  // namespace partita::cli
