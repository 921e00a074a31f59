#include <partita/faults/kind.hpp>
#include <partita/testing/fault_test.hpp>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <memory>
#include <set>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/run.hpp>

#include <cli/why/page.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/own_program.hpp>
#include <partita/text/quote.hpp>

namespace partita {
namespace cli {
namespace {

struct fault_class {
    std::string name;
    fault_plan plan;
};

std::vector<fault_class> fault_classes(const application& app, std::uint32_t faults_max) {
    std::vector<fault_class> all;
    for (const fault_kind kind : usual_fault_kinds()) {
        if (kind == fault_kind::backlog) continue;      // the class `restart` includes it
        if (kind == fault_kind::local_order) continue;  // the class `delay` includes it
        fault_plan plan = fault_plan::of(kind);
        if (kind == fault_kind::crash) (void)plan.sized(kind, duration{0});
        all.push_back({std::string(to_text(kind)), std::move(plan)});
    }
    fault_plan restarts = fault_plan::of(fault_kind::crash, faults_max).allow(fault_kind::backlog);
    std::vector<duration> downtimes{std::chrono::seconds(1)};
    std::ranges::remove_copy(restarts.sizes_of(fault_kind::crash), std::back_inserter(downtimes),
                             duration{0});
    all.push_back({"restart", restarts.sized(fault_kind::crash, std::move(downtimes))});
    if (!app.choices.empty()) all.push_back({"choice", fault_plan::of(fault_kind::choice)});
    return all;
}

/// A test whose body is the script of its application.
struct scripted_test {
    application app;
    schedule base;
    fault_test_options options;
};

constexpr const char* with_variable = "PARTITA_WITH";

/// Describes a failure. The replay command uses this program, as only it has the script.
std::string format_failure(const scripted_test& test, const schedule& failing,
                           const std::string& name) {
    const outcome result = run(test.app, failing);
    std::string text;
    std::vector<std::string> lines;
    for (const deviation& each : failing.deviations) lines.push_back(to_text(each));
    for (const std::string& each : lines) text += "with " + each + "\n";
    for (const operation& each : result.history)
        text += "    " + to_text(each.command) + " : " + each.shown + "\n";
    text += format_verdict(result.verdict, result.violation);
    const std::string program = find_own_program().name;
    const std::string filter = "--gtest_filter=" + name.substr(0, name.rfind('/')) + "/undisturbed";
    const std::string faults = lines.empty() ? ""
                                             : with_variable + std::string("=") +
                                                   legible_command({joined(lines, "\n")}) + " ";
    const std::string replay = faults + legible_command({program, filter});
    text += publish_failure(name, {.app = test.app, .schedule = failing, .replay = replay});
    return legible_lines(text) + "replay: " + replay + "\n";
}

/// Applies the faults in PARTITA_WITH, if set, to replay a failure.
fault_test::result run_undisturbed(const scripted_test& test, const std::string& name) {
    schedule base = test.base;
    const char* const lines = std::getenv(with_variable);
    if (lines != nullptr) {
        const auto read = parse_schedule("app " + test.app.name + "\n" + lines, with_variable);
        if (!read) return {read.error().message, "no trial", false};
        base.steps = read->steps;
        base.deviations = read->deviations;
        if (const auto usable = check_schedule(test.app, base); !usable)
            return {usable.error().message, "no trial", false};
    }
    const outcome result = run(test.app, base);
    if (result.verdict == verdict::holds) return {{}, "1 trial", false};
    return {format_failure(test, base, name), "1 trial", false};
}

/// Reports the first, and thus smallest, trial of each distinct failure.
fault_test::result run_class(const scripted_test& test, const fault_plan& plan,
                             const std::string& name) {
    local_runner trials(test.app, plan);
    exhaust_options options;
    // A backlog is a part of its restart, and the plan bounds those.
    if (!plan.allows(fault_kind::backlog)) options.decisions_max = test.options.faults_max;
    options.trials_max = test.options.trials_max;
    std::set<std::pair<std::string, std::string>> failing;  // property and kind
    fault_test::result result;
    const auto report = [&](const failing_trial& each) {
        const violation& problem = *each.report.violation;
        if (!failing.emplace(problem.property, problem.kind).second) return;
        const schedule described = trials.describe({&test.base, each.decisions});
        const schedule shown = with_named_events(described, run(test.app, described));
        result.wrong += format_failure(test, shown, name) + "\n";
    };
    const certificate all = exhaust_dynamic(trials, test.base, options, {}, report);
    result.told = counted(all.trials, "trial");
    result.cut_short = all.trials >= test.options.trials_max;
    if (result.cut_short) result.told += "; reached trials_max";
    if (result.wrong.empty() && all.inconclusive != 0) {
        result.wrong = counted(all.inconclusive, "trial") + " hit a bound\n";
    }
    if (!failing.empty()) {
        result.wrong += counted(all.failing, "failing trial") + " of " +
                        counted(all.trials, "trial") +
                        "; the smallest of each kind is shown above\n";
    }
    return result;
}

}  // namespace
}  // namespace cli

std::vector<fault_test> fault_tests(std::function<void(live_trial&)> body, application application,
                                    const fault_test_options& options) {
    application.script = std::move(body);
    schedule base{{application.name, options.parameters}, {}, {}};
    if (const auto usable = check_schedule(application, base); !usable) {
        return {{"application", [reason = usable.error().message](const std::string&) {
                     return fault_test::result{reason, "no trial", false};
                 }}};
    }
    const auto test = std::make_shared<const cli::scripted_test>(
        cli::scripted_test{std::move(application), std::move(base), options});
    std::vector<fault_test> all{{"undisturbed", [test](const std::string& name) {
                                     return cli::run_undisturbed(*test, name);
                                 }}};
    for (const cli::fault_class& each : cli::fault_classes(test->app, options.faults_max)) {
        all.push_back({each.name, [test, plan = each.plan](const std::string& name) {
                           return cli::run_class(*test, plan, name);
                       }});
    }
    return all;
}

}  // namespace partita
