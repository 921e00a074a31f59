#include <partita/searches/exploration.hpp>

#include <algorithm>
#include <array>
#include <span>

#include <partita/runtime/trace_event.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/json.hpp>

#include <partita/report/certificate_text.hpp>
#include <partita/report/occurrences.hpp>
#include <partita/report/progress_bar.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::cli {

exploration explore_isolated(const exploration_request& asked, const isolation_options& with) {
    process_runner trials(asked.of, {}, with);
    progress_bar bar(asked.progress);
    exploration done;
    done.outcome = explore(asked.of, asked.reference, asked.plan, asked.options, trials,
                           [&](const progress& at) { bar.show(at); });
    done.seconds = bar.seconds();
    if (asked.compares && !done.outcome.interrupted) trials.compare_with_twin();
    done.leak = trials.leak();
    if (!done.outcome.found || done.leak) return done;
    shrink_options smaller;
    if (!asked.shrinks) smaller.trials_max = 1;
    // What kills its worker would kill this process in a weakening's own trial.
    const auto& wrong = done.outcome.report->violation;
    if (!wrong || wrong->property != "no failures")
        smaller.weaken = weakenings(asked.of, asked.plan);
    smaller.last_resort = less_in_other_worlds;
    try {
        const schedule plain = asked.shrinks ? steadied(*done.outcome.found, trials, &asked.plan)
                                             : *done.outcome.found;
        done.smallest = shrink(plain, trials, smaller);
    } catch (const interrupted&) {
        done.smallest = shrink_outcome{*done.outcome.found, *done.outcome.report, 0, false};
    }
    done.shrink_seconds = bar.seconds() - done.seconds;
    return done;
}

std::optional<nondeterminism> leak_in(const application& application, const exploration& done,
                                      const isolation_options& with) {
    if (done.leak || !done.smallest || interruptions::came() != 0) return done.leak;
    const auto& wrong = done.smallest->report.violation;
    if (wrong && wrong->property == "no failures") return std::nullopt;
    auto where = isolated_determinism(application, done.smallest->smallest, with);
    if (!where) return std::nullopt;
    return nondeterminism{done.smallest->smallest, std::move(*where)};
}

// ---- what was tested ---------------------------------------------------------------------------

namespace {

constexpr std::array<std::string_view, 3> endings{"ok", "failed", "unknown"};
constexpr std::array<std::string_view, 8> effects{"lost",    "late",     "doubled", "altered",
                                                  "crashes", "restarts", "pauses",  "disk faults"};
constexpr std::size_t of_messages = 4;  // the first of them

constexpr std::uint32_t bit_of(event_kind kind) { return 1U << static_cast<unsigned>(kind); }

/// `a timer, a disk operation`: those of these kinds that are among the bits.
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

std::string overlap_gap(const application& application, const explore_outcome& done) {
    if (done.overlap_violation) {
        return "commands that overlap: two violate '" + done.overlap_violation->property +
               "' without a fault; see clients_most";
    }
    if (done.most.clients > 1 || application.commands.empty()) return "";
    return application.clients_most == 1
               ? "commands that overlap: the application allows one client"
               : "commands that overlap";
}

/// What a search did not try although its bounds allow it, a line each.
std::vector<std::string> gaps_of(const application& application, const fault_plan& plan,
                                 const explore_outcome& done) {
    constexpr std::chrono::hours long_enough(24);
    const trial_tally& most = done.most;
    std::vector<std::string> gaps;
    if (most.time < long_enough) {
        gaps.push_back("more than " + to_text(std::chrono::ceil<std::chrono::seconds>(most.time)) +
                       " of virtual time in one trial");
    }
    if (done.abandoned != 0)
        gaps.push_back("the end of " + counted(done.abandoned, "trial") +
                       " with a long wait that reached a bound");
    if (const std::string gap = overlap_gap(application, done); !gap.empty()) gaps.push_back(gap);
    for (std::size_t at = 0; at < done.commands.size(); ++at) {
        if (done.commands[at] == std::array<std::uint64_t, 3>{})
            gaps.push_back("the command " + application.commands[at].name);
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

/// A search in whose last tenth nothing new happened has seen what it is able to find.
bool is_saturated(const explore_outcome& done, const std::vector<std::string>& gaps) {
    constexpr std::uint64_t least = 1'000;
    return gaps.empty() && done.trials >= least &&
           done.last_fresh <= done.trials - done.trials / 10;
}

std::string joined_counts(std::span<const std::string_view> names,
                          std::span<const std::uint64_t> counts) {
    std::string text;
    for (std::size_t at = 0; at < names.size(); ++at) {
        if (counts[at] == 0) continue;
        text += (text.empty() ? "" : ", ") + grouped(counts[at]) + " " + std::string(names[at]);
    }
    return text;
}

}  // namespace

std::string tested_in_words(const application& application, const fault_plan& plan,
                            const explore_outcome& done) {
    const std::vector<std::string> gaps = gaps_of(application, plan, done);
    std::vector<std::string> commands;
    std::uint64_t succeeded = 0;
    for (std::size_t at = 0; at < done.commands.size(); ++at) {
        const std::string counts = joined_counts(endings, done.commands[at]);
        succeeded += done.commands[at][0];
        if (!counts.empty()) commands.push_back(application.commands[at].name + " " + counts);
    }
    if (!commands.empty() && succeeded == 0) commands.emplace_back("NONE SUCCEEDED");
    const std::span<const std::uint64_t> all(done.effects);
    const std::string messages =
        joined_counts(std::span(effects).first(of_messages), all.first(of_messages));
    const std::string nodes =
        joined_counts(std::span(effects).subspan(of_messages), all.subspan(of_messages));
    const std::string trials =
        "up to " + to_text(std::chrono::ceil<std::chrono::seconds>(done.most.time)) +
        " of virtual time, " + counted(done.most.clients, "command") + " at a time";
    const std::string coverage = counted(done.behaviours, "behaviour") +
                                 ", the last new one in trial " + grouped(done.last_fresh) +
                                 (is_saturated(done, gaps) ? ": saturated" : ": not saturated");
    return fields("commands", commands) +
           fields("injected",
                  {messages.empty() ? "" : "messages " + messages,
                   messages.empty() && nodes.empty() ? "nothing into messages, nodes or disks"
                                                     : nodes}) +
           fields("trials", {trials}) + fields("coverage", {coverage}) + fields("not tried", gaps);
}

std::string json_of_tested(const application& application, const fault_plan& plan,
                           const explore_outcome& done) {
    const std::vector<std::string> gaps = gaps_of(application, plan, done);
    json_object commands;
    for (std::size_t at = 0; at < done.commands.size(); ++at) {
        json_object one;
        for (std::size_t how = 0; how < endings.size(); ++how)
            one.number(endings[how], done.commands[at][how]);
        commands.raw(application.commands[at].name, one.done());
    }
    json_object faults;
    for (std::size_t at = 0; at < effects.size(); ++at) {
        std::string key(effects[at]);
        std::replace(key.begin(), key.end(), ' ', '_');
        faults.number(key, done.effects[at]);
    }
    return json_object{}
        .raw("commands", commands.done())
        .raw("faults", faults.done())
        .number("behaviours", done.behaviours)
        .number("last_new_behaviour", done.last_fresh)
        .flag("saturated", is_saturated(done, gaps))
        .number("virtual_ms_max",
                static_cast<std::uint64_t>(done.most.time / std::chrono::milliseconds(1)))
        .number("clients_max", done.most.clients)
        .raw("not_tried", json_texts(gaps))
        .done();
}

}  // namespace partita::cli
