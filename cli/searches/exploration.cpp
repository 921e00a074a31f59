#include <cli/searches/exploration.hpp>

#include <algorithm>
#include <array>
#include <span>

#include <partita/runtime/trace_event.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/json.hpp>

#include <cli/report/certificate_text.hpp>
#include <cli/report/occurrences.hpp>
#include <cli/report/progress_bar.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::cli {

exploration explore_isolated(const exploration_request& request,
                             const isolation_options& isolation) {
    process_runner trials(request.of, {}, isolation);
    progress_bar bar(request.progress);
    exploration result;
    result.outcome = explore(request.of, request.reference, request.plan, request.options, trials,
                             [&](const progress& status) { bar.show(status); });
    result.seconds = bar.seconds();
    if (request.compares && !result.outcome.interrupted) trials.compare_with_twin();
    result.leak = trials.leak();
    if (!result.outcome.found || result.leak) return result;
    shrink_options shrink_config;
    if (!request.shrinks) shrink_config.trials_max = 1;
    // Weakening runs a trial in this process, so skip it if the trial kills its worker.
    const auto& problem = result.outcome.report->violation;
    if (!problem || problem->property != "no failures")
        shrink_config.weaken = weakenings(request.of, request.plan);
    shrink_config.last_resort = less_in_other_worlds;
    try {
        const schedule plain = request.shrinks
                                   ? steadied(*result.outcome.found, trials, &request.plan)
                                   : *result.outcome.found;
        result.smallest = shrink(plain, trials, shrink_config);
    } catch (const interrupted&) {
        result.smallest = shrink_outcome{*result.outcome.found, *result.outcome.report, 0, false};
    }
    result.shrink_seconds = bar.seconds() - result.seconds;
    return result;
}

std::optional<nondeterminism> leak_in(const application& application, const exploration& result,
                                      const isolation_options& isolation) {
    if (result.leak || !result.smallest || interruptions::came() != 0) return result.leak;
    const auto& problem = result.smallest->report.violation;
    if (problem && problem->property == "no failures") return std::nullopt;
    auto difference = isolated_determinism(application, result.smallest->smallest, isolation);
    if (!difference) return std::nullopt;
    return nondeterminism{result.smallest->smallest, std::move(*difference)};
}

// ---- coverage ----------------------------------------------------------------------------------

namespace {

constexpr std::array<std::string_view, 3> endings{"ok", "failed", "unknown"};
constexpr std::array<std::string_view, 8> effects{"lost",    "late",     "doubled", "altered",
                                                  "crashes", "restarts", "pauses",  "disk faults"};
constexpr std::size_t of_messages = 4;  // the first effects concern messages

constexpr std::uint32_t bit_of(event_kind kind) { return 1U << static_cast<unsigned>(kind); }

/// Names the event kinds in `bits`: `a timer, a disk operation`.
std::string kinds_in(std::uint32_t bits) {
    constexpr std::array<std::pair<event_kind, std::string_view>, 7> names{
        {{event_kind::deliver, "a received message"},
         {event_kind::send, "a sent message"},
         {event_kind::fire, "a timer"},
         {event_kind::disk, "a disk operation"},
         {event_kind::invoke, "the start of a command"},
         {event_kind::respond, "the end of a command"},
         {event_kind::restart, "a restart"}}};
    std::string text;
    for (const auto& [kind, name] : names) {
        if ((bits & bit_of(kind)) != 0) text += (text.empty() ? "" : ", ") + std::string(name);
    }
    return text;
}

std::string overlap_gap(const application& application, const explore_outcome& result) {
    if (result.overlap_violation) {
        return "commands that overlap: two violate '" + result.overlap_violation->property +
               "' without a fault; see clients_most";
    }
    if (result.most.clients > 1 || application.commands.empty()) return "";
    return application.clients_most == 1
               ? "commands that overlap: the application allows one client"
               : "commands that overlap";
}

/// Lists what the bounds allow but the search did not try.
std::vector<std::string> gaps_of(const application& application, const fault_plan& plan,
                                 const explore_outcome& result) {
    constexpr std::chrono::hours long_enough(24);
    const trial_tally& most = result.most;
    std::vector<std::string> gaps;
    if (most.time < long_enough) {
        gaps.push_back("more than " + to_text(std::chrono::ceil<std::chrono::seconds>(most.time)) +
                       " of virtual time in one trial");
    }
    if (result.abandoned != 0)
        gaps.push_back("the end of " + counted(result.abandoned, "trial") +
                       " with a long wait that reached a bound");
    if (const std::string gap = overlap_gap(application, result); !gap.empty()) gaps.push_back(gap);
    for (std::size_t index = 0; index < result.commands.size(); ++index) {
        if (result.commands[index] == std::array<std::uint64_t, 3>{})
            gaps.push_back("the command " + application.commands[index].name);
    }
    const std::string uncrashed =
        plan.allows(fault_kind::crash) ? kinds_in(most.kinds & ~most.crashed_after) : "";
    if (!uncrashed.empty()) gaps.push_back("a crash right after " + uncrashed);
    const std::uint32_t overtaken = bit_of(event_kind::deliver) | bit_of(event_kind::fire);
    const std::string unpassed =
        plan.reverses(fault_kind::order) || plan.reverses(fault_kind::reordering)
            ? kinds_in(most.kinds & overtaken & ~most.waited_for)
            : "";
    if (!unpassed.empty())
        gaps.push_back("a message that arrives after what its node met later: " + unpassed);
    return gaps;
}

/// A search is saturated if its last tenth showed no new behaviour.
bool is_saturated(const explore_outcome& result, const std::vector<std::string>& gaps) {
    constexpr std::uint64_t least = 1'000;
    return gaps.empty() && result.trials >= least &&
           result.last_fresh <= result.trials - result.trials / 10;
}

std::string joined_counts(std::span<const std::string_view> names,
                          std::span<const std::uint64_t> counts) {
    std::string text;
    for (std::size_t index = 0; index < names.size(); ++index) {
        if (counts[index] == 0) continue;
        text +=
            (text.empty() ? "" : ", ") + grouped(counts[index]) + " " + std::string(names[index]);
    }
    return text;
}

}  // namespace

std::string tested_in_words(const application& application, const fault_plan& plan,
                            const explore_outcome& result) {
    const std::vector<std::string> gaps = gaps_of(application, plan, result);
    std::vector<std::string> commands;
    std::uint64_t succeeded = 0;
    for (std::size_t index = 0; index < result.commands.size(); ++index) {
        const std::string counts = joined_counts(endings, result.commands[index]);
        succeeded += result.commands[index][0];
        if (!counts.empty()) commands.push_back(application.commands[index].name + " " + counts);
    }
    if (!commands.empty() && succeeded == 0) commands.emplace_back("NONE SUCCEEDED");
    const std::span<const std::uint64_t> all(result.effects);
    const std::string messages =
        joined_counts(std::span(effects).first(of_messages), all.first(of_messages));
    const std::string nodes =
        joined_counts(std::span(effects).subspan(of_messages), all.subspan(of_messages));
    const std::string trials =
        "up to " + to_text(std::chrono::ceil<std::chrono::seconds>(result.most.time)) +
        " of virtual time, " + counted(result.most.clients, "command") + " at a time";
    const std::string coverage = counted(result.behaviours, "behaviour") +
                                 ", the last new one in trial " + grouped(result.last_fresh) +
                                 (is_saturated(result, gaps) ? ": saturated" : ": not saturated");
    return fields("commands", commands) +
           fields("injected",
                  {messages.empty() ? "" : "messages " + messages,
                   messages.empty() && nodes.empty() ? "nothing into messages, nodes or disks"
                                                     : nodes}) +
           fields("trials", {trials}) + fields("coverage", {coverage}) + fields("not tried", gaps);
}

std::string json_of_tested(const application& application, const fault_plan& plan,
                           const explore_outcome& result) {
    const std::vector<std::string> gaps = gaps_of(application, plan, result);
    json_object commands;
    for (std::size_t index = 0; index < result.commands.size(); ++index) {
        json_object one;
        for (std::size_t kind = 0; kind < endings.size(); ++kind)
            one.number(endings[kind], result.commands[index][kind]);
        commands.raw(application.commands[index].name, one.done());
    }
    json_object faults;
    for (std::size_t index = 0; index < effects.size(); ++index) {
        std::string key(effects[index]);
        std::replace(key.begin(), key.end(), ' ', '_');
        faults.number(key, result.effects[index]);
    }
    return json_object{}
        .raw("commands", commands.done())
        .raw("faults", faults.done())
        .number("behaviours", result.behaviours)
        .number("last_new_behaviour", result.last_fresh)
        .flag("saturated", is_saturated(result, gaps))
        .number("virtual_ms_max",
                static_cast<std::uint64_t>(result.most.time / std::chrono::milliseconds(1)))
        .number("clients_max", result.most.clients)
        .raw("not_tried", json_texts(gaps))
        .done();
}

}  // namespace partita::cli
