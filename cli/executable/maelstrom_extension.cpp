#include "maelstrom_extension.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include <cli/options/reproduction.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

namespace partita::maelstrom {
PARTITA_MESSAGE(observation, verdict, violation, addresses_n0, statistics)
}  // namespace partita::maelstrom

namespace partita::cli {
namespace {

/// The real time that a trial may take after the time limit, and the least that a load gets.
constexpr std::chrono::seconds overrun_max(10);
/// A load may take this many times the time limit, because a partial one gives no statistics.
constexpr int load_time_factor = 3;
/// Stands in for a missing time limit.
constexpr std::chrono::seconds load_time_usual(60);

struct statistics_report : maelstrom::statistics {
    double messages_per_operation =
        static_cast<double>(messages) / static_cast<double>(std::max<std::uint64_t>(operations, 1));
};
PARTITA_PARTIAL_MESSAGE(statistics_report, load_ms, operations, messages, messages_per_operation,
                        stable_latency, request_latency)

std::string latency_line(const std::string& label,
                         const std::optional<maelstrom::latency_summary>& latency) {
    if (!latency) return "";
    return label + ": median " + grouped(latency->median_ms) + " ms, maximum " +
           grouped(latency->max_ms) + " ms";
}

formatted_report format_statistics(const statistics_report& report) {
    const double seconds = static_cast<double>(report.load_ms) / 1'000;
    return {fields("load", {counted(report.operations, "operation") + " in " +
                                with_decimals(seconds, 1) + " virtual seconds, without faults",
                            with_decimals(report.messages_per_operation, 2) +
                                " messages per operation, not counting those of clients",
                            latency_line("stable latency", report.stable_latency),
                            latency_line("request latency", report.request_latency)}),
            as_json(report)};
}

/// Whether Maelstrom's checkers let this kind of violation pass.
bool is_stricter_than_maelstrom(const std::optional<violation>& failure) {
    constexpr std::array<std::string_view, 5> kinds{"value never written", "duplicate element",
                                                    "unexpected element", "read out of bounds",
                                                    "wrong committed offset"};
    return failure && std::ranges::count(kinds, failure->kind) != 0;
}

/// Each such trial may wait for the watchdog, so it is not varied.
bool has_ended_worker(const maelstrom::observation& trial) {
    trial_report report;
    report.verdict = trial.verdict;
    report.violation = trial.violation;
    return may_kill_worker(report);
}

bool fails_like(const maelstrom::observation& trial, const violation& expected) {
    return trial.violation && same_failure(*trial.violation, expected);
}

/// Gives the commands and faults of each node to the next one, and those of the last to the first.
schedule on_next_nodes(const application& app, const schedule& input) {
    const std::vector<node_id> nodes = nodes_of(settings_of(app, input.application).value());
    name_map names;
    for (std::size_t index = 0; index < nodes.size(); ++index)
        names.emplace(nodes[index].name(), nodes[(index + 1) % nodes.size()].name());
    schedule moved = with_renamed_nodes(names, input);
    for (step& each : moved.steps) {
        auto* const request = std::get_if<command>(&each);
        if (request != nullptr && names.contains(request->node))
            request->node = names.at(request->node);
    }
    return moved;
}

bool is_storm(const maelstrom::observation& trial) {
    return trial.violation && trial.violation->kind == maelstrom::storm_kind;
}

}  // namespace

maelstrom::observation maelstrom_extension::observe(const schedule& input,
                                                    std::chrono::seconds bound) const {
    const auto start = std::chrono::steady_clock::now();
    const auto answer = call_in_worker<maelstrom::observation>(
        [&] {
            ::signal(SIGALRM, SIG_DFL);
            ::alarm(static_cast<unsigned>(bound.count()));
            return maelstrom::observe(target_->app, input);
        },
        isolation_.watchdog);
    if (answer) return *answer;
    maelstrom::observation result;
    if (bound.count() != 0 && std::chrono::steady_clock::now() - start >= bound) {
        result.verdict = verdict::inconclusive;
        result.violation = {"bounds", "time limit",
                            "it took more than " + to_text(duration(bound)) +
                                " of real time; raise --time-limit or lower --rate"};
    } else {
        result.verdict = verdict::violated;
        result.violation = violation_of(answer.error(), isolation_.watchdog);
    }
    return result;
}

search_extension::preparation maelstrom_extension::prepare(const subject& target,
                                                           const isolation_options& isolation) {
    using std::chrono::seconds;
    target_ = &target;
    isolation_ = isolation;
    preparation setup{.budget = options_.time_limit,
                      .overrun = overrun_max,
                      .suspect = {},
                      .excuses = options_.excuses};
    const bool has_load = options_.load != duration{0};
    if ((!has_load && !options_.resumes) || target.has_schedule) return setup;
    // Most wrong programs and unsuitable defaults show at once, which saves a load.
    const maelstrom::observation first = observe(target.base, overrun_max);
    check_defaults(target.base, first);
    if (first.verdict == verdict::violated) {
        undisturbed_failure_ = first.violation;
        return setup;
    }
    if (!has_load) return setup;
    // A schedule file without any step would get the usual workload.
    schedule input{target.base.application, {wait_step{1ms}}, {}};
    auto& parameters = input.application.parameters;
    parameters.erase("pace");
    parameters.try_emplace("load", to_text(options_.load));
    parameters.try_emplace("load-rate", options_.load_rate);
    parameters.try_emplace("load-clients", std::to_string(options_.load_clients));
    const auto start = std::chrono::steady_clock::now();
    const auto limit = std::chrono::ceil<seconds>(options_.time_limit.value_or(load_time_usual));
    load_ = observe(input, std::max(load_time_factor * limit, overrun_max));
    if (load_->verdict == verdict::violated || is_storm(*load_))
        setup.suspect = shortest_failing_load(input);
    check_defaults(setup.suspect.value_or(input), *load_);
    // The load counts towards the time limit, but the search keeps half of it.
    if (setup.budget) {
        *setup.budget -= std::min<std::chrono::nanoseconds>(
            std::chrono::steady_clock::now() - start, *setup.budget / 2);
    }
    return setup;
}

/// Tries ever longer beginnings of the load, which together take less time than all of it.
schedule maelstrom_extension::shortest_failing_load(const schedule& failing) const {
    constexpr int growth = 4;
    if (has_ended_worker(*load_)) return failing;
    const duration whole = *parse_duration(failing.application.parameters.at("load"));
    for (duration time = 10ms; time < whole / 2; time *= growth) {
        schedule shorter = failing;
        shorter.application.parameters["load"] = to_text(time);
        if (fails_like(observe(shorter, overrun_max), *load_->violation)) return shorter;
    }
    return failing;
}

void maelstrom_extension::screen(const schedule& failing) {
    if (!undisturbed_failure_) check_defaults(failing, observe(failing));
}

void maelstrom_extension::check_defaults(const schedule& input,
                                         const maelstrom::observation& trial) const {
    const auto renumbering = [](const std::string& reason) {
        return needs_parameter{
            "first-id", "0",
            reason +
                ", so programs know the nodes as n0, n1, ..., as in Maelstrom with "
                "--node-count (--first-id 0). Schedules still count from n1",
            excuse::first_id};
    };
    const auto is_open = [&](const char* name) {
        return !target_->base.application.parameters.contains(name);
    };
    const bool may_renumber = options_.may_renumber && is_open("first-id");
    if (may_renumber && trial.addresses_n0) throw renumbering("a node addresses n0");
    if (trial.verdict != verdict::violated || has_ended_worker(trial)) return;
    const auto helps = [&](const needs_parameter& change, schedule changed) {
        changed.application.parameters[change.name] = change.value;
        return !fails_like(observe(changed), *trial.violation);
    };
    // A program can also rely on n0 without a message to it, as an index or as its leader. One that
    // is wrong on its n1 is wrong in both numberings, but on different nodes of the schedule.
    if (may_renumber && options_.counts_nodes) {
        const auto change = renumbering("a trial fails only if the first node is n1");
        if (helps(change, input) && helps(change, on_next_nodes(target_->app, input)))
            throw needs_parameter(change);
    }
    // Programs that seed their random numbers with the date would all draw the same ones.
    if (options_.may_offset_clocks && is_open("clocks")) {
        const needs_parameter change{
            "clocks", "offset",
            "a trial fails only if all clocks agree to the nanosecond, so they now "
            "differ by microseconds, as those of real processes do (clocks=offset)",
            excuse::clock_offset};
        if (helps(change, input)) throw needs_parameter(change);
    }
}

bool maelstrom_extension::needs_faults(const schedule& input, const trial_report& report) const {
    if (!report.violation || fault_count(input) == 0) return false;
    schedule calm = input;
    calm.deviations.clear();
    std::erase_if(calm.steps,
                  [](const step& it) { return std::holds_alternative<fault_step>(it); });
    return !fails_like(observe(calm, overrun_max), *report.violation);
}

extension_report maelstrom_extension::conclude(const exploration& result) {
    extension_report report{.statistics = {}, .notes = options_.notes};
    if (load_ && load_->violation) {
        const violation& reason = *load_->violation;
        const bool is_named = reason.explanation.find(reason.kind) != std::string::npos;
        std::string text = "no statistics, because the trial under load is " +
                           std::string(to_text(load_->verdict)) + ": ";
        if (load_->verdict == verdict::violated) {
            text += reason.kind;
        } else {
            text += (is_named ? "" : reason.kind + ": ") + reason.explanation;
        }
        report.notes.push_back(std::move(text));
    } else if (load_) {
        report.statistics = format_statistics({load_->statistics});
    }
    if (interruptions::came() != 0) return report;
    if (result.outcome.interrupted) {
        report.notes.push_back("the time limit ended a trial that was still running " +
                               to_text(duration(overrun_max)) + " after it");
    }
    if (result.smallest && is_stricter_than_maelstrom(result.smallest->report.violation))
        report.notes.emplace_back("Maelstrom's checker for this workload lets this mistake pass");
    if (!options_.assumes_faults || target_->has_schedule || result.leak) return report;
    const auto& undecided = result.outcome.first_inconclusive;
    if (result.smallest ? needs_faults(result.smallest->smallest, result.smallest->report)
                        : undecided && needs_faults(undecided->first, undecided->second)) {
        report.notes.emplace_back(
            "this result needs a partition, which Maelstrom would not inject without --nemesis "
            "partition. If the program need not survive one, pass --nemesis none");
    }
    return report;
}

}  // namespace partita::cli
