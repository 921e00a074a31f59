#include <engine/replaying/counterexamples.hpp>

#include <ctime>
#include <filesystem>
#include <memory>
#include <utility>

#include <engine/replaying/application_files.hpp>
#include <engine/replaying/lost_checks.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <engine/replaying/stored_inputs.hpp>
#include <engine/replaying/stored_secrets.hpp>
#include <engine/replaying/version.hpp>
#include <engine/wording/failure.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/masks.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::engine {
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
    std::string text = "partita " + std::string(version_and_commit) + ", " + compiler;
    text.resize(text.find_last_not_of(' ') + 1);
    return text;
}

counterexample counterexample_of(const application& app, schedule input, const trial_report& report,
                                 std::string strategy, std::string seed,
                                 const search_origin& origin) {
    const violation problem = report.violation.value_or(violation{"bounds", "inconclusive", ""});
    counterexample finding =
        make_counterexample(std::move(input), report.verdict, problem, report.trace_hash,
                            {std::move(strategy), std::move(seed), build_in_words(), now_in_utc()});
    if (app.file) {
        finding.inputs[app.file_parameter] = app.file->text;
        warn_of_unmasked(app.file->secrets);
    }
    if (detail::system_of(app).budgets.records_inputs && !may_kill_worker(report))
        add_program_inputs(app, finding);
    store_origin(origin, finding);
    store_property(app, finding);
    assertion_counts assertions = origin.assertions;
    count_assertions(assertions, report);
    store_assertion(app, assertions, finding);
    if (problem.failure) store_assertion_text(app, *problem.failure, finding);
    if (app.former_defaults.empty()) return without_secrets(app, finding);
    const settings parameters = value_or_throw(settings_of(app, finding.schedule.application));
    for (const auto& [name, former] : app.former_defaults)
        finding.inputs[name] = parameters.value(name);
    return without_secrets(app, finding);
}

traced_trial traced_in(process_runner& trials) {
    return [&trials](const schedule& input) {
        if (interruptions::came() != 0) throw interrupted{};
        return trials.run_traced(input);
    };
}

traced_trial traced_in_worker(const application& app, const isolation_options& isolation) {
    const auto trials = std::make_shared<process_runner>(app, fault_plan{}, isolation);
    return [trials](const schedule& input) { return traced_in(*trials)(input); };
}

counterexample for_corpus(const application& app, const counterexample& finding,
                          const std::string& corpus_file) {
    if (!app.file) return finding;
    schedule moved = finding.schedule;
    std::string& path = moved.application.parameters[app.file_parameter];
    path = path_from(std::filesystem::path(corpus_file).parent_path(), path);
    return with_schedule(finding, std::move(moved));
}

std::string short_id(const corpus& store, const std::string& id) {
    for (std::size_t digits = 4; digits < id.size(); ++digits) {
        if (store.find(id.substr(0, digits))) return id.substr(0, digits);
    }
    return id;
}

void excuse_real_time(const application& app, const schedule& input, trial_report& report) {
    if (!report.is_timed_out || report.verdict != verdict::violated ||
        !partita::detail::system_of(app).budgets.shares_worker ||
        refused_excuses::in(input.application).contains(excuse::real_time))
        return;
    report.verdict = verdict::inconclusive;
    report.violation = bound_violation(
        "limit of processor time",
        report.violation.value().explanation + "; if it only computes for long, raise --watchdog");
    report.excuses.push_back({excuse::real_time});
}

bool may_kill_worker(const trial_report& report) { return may_end_process(report); }

std::optional<nondeterminism> find_nondeterminism(const application& app, const schedule& input,
                                                  const trial_report& report,
                                                  const isolation_options& isolation) {
    if (may_kill_worker(report)) return std::nullopt;
    std::optional<divergence> hashes;
    if (detail::system_of(app).budgets.confirms_by_hash) {
        const outcome again = run_isolated(app, input, isolation);
        if (is_same_run(again, report) || may_kill_worker(again)) return std::nullopt;
        hashes = {0, "trace hash " + to_hex(report.trace_hash),
                  "trace hash " + to_hex(again.trace_hash)};
    }
    auto difference = isolated_determinism(app, input, isolation);
    if (!difference) difference = hashes;
    if (!difference) return std::nullopt;
    return nondeterminism{input, std::move(*difference)};
}

std::string in_words(const nondeterminism& leak) {
    return "nondeterministic: two runs of one schedule differ, first at event " +
           std::to_string(leak.where.event) + "\n  one: " + masked_quotes(leak.where.first) +
           "\n  other: " + masked_quotes(leak.where.second) + "\nin the schedule\n" +
           indented(leak.schedule);
}

struct divergence_report : divergence {
    const partita::schedule& schedule;
};
PARTITA_PARTIAL_MESSAGE(divergence_report, event, first, second, schedule)

std::string to_json(const nondeterminism& leak) {
    return as_json(divergence_report{
        {leak.where.event, masked_quotes(leak.where.first), masked_quotes(leak.where.second)},
        leak.schedule});
}

}  // namespace partita::engine
