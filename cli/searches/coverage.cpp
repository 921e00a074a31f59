#include <cli/searches/coverage.hpp>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/runtime/trace_event.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/legible.hpp>
#include <partita/trials/programs.hpp>

#include <cli/report/certificate_text.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/trials/drawn_arguments.hpp>

namespace partita::cli {
namespace {

/// The effects that are trace events, in the order of trial_tally::effect.
constexpr fault_effect event_effects[] = {{"lost", "lost message", "lost messages"},
                                          {"late", "delayed message", "delayed messages"},
                                          {"doubled", "duplicated message", "duplicated messages"},
                                          {"altered", "corrupted message", "corrupted messages"},
                                          {"crashes", "crash", "crashes"},
                                          {"restarts", "restart", "restarts"},
                                          {"pauses", "pause", "pauses"},
                                          {"disk_faults", "disk fault", "disk faults"}};
static_assert(std::size(event_effects) == trial_tally::event_effect_count);

/// Requires: an event or a row of the table of faults has this key.
const fault_effect& effect_named(std::string_view key) {
    for (const fault_kind kind : all_fault_kinds()) {
        const fault_effect* const effect = row_of(kind).effect;
        if (effect != nullptr && effect->key == key) return *effect;
    }
    const fault_effect* const match = std::ranges::find(event_effects, key, &fault_effect::key);
    PARTITA_ASSERT(match != std::end(event_effects));
    return *match;
}

struct place_kind_names {
    const char* key;
    const char* singular;
    const char* plural;
};
/// In the order of place_kind.
constexpr place_kind_names place_names[place_kinds] = {
    {"calls", "place at a system call", "places at system calls"},
    {"locks", "lock operation", "lock operations"},
    {"atomics", "atomic instruction", "atomic instructions"},
    {"accesses", "memory access", "memory accesses"}};

std::vector<std::string> stall_lines(const coverage_report& report) {
    std::vector<std::string> lines;
    for (std::size_t kind = 0; report.stall_places && kind < place_kinds; ++kind) {
        const keyed<std::uint64_t>& counts = report.stall_places->at(kind).second;
        const std::uint64_t reached = counts.back().second;
        if (reached == 0) continue;
        lines.push_back("at " + grouped(counts.front().second) + " of " + grouped(reached) +
                        " reached " +
                        (reached == 1 ? place_names[kind].singular : place_names[kind].plural));
    }
    if (report.stall_places && lines.empty())
        return {"none: no survey has seen two threads at once"};
    return lines;
}

/// One line for each fault, and the first few points that were not reached.
std::vector<std::string> inventory_lines(const std::vector<point_counts>& inventory) {
    constexpr std::size_t names_max = 3;
    std::vector<std::string> lines;
    std::vector<std::string> names;
    std::uint64_t missing = 0;
    std::string_view fault;
    for (const point_counts& each : inventory) {
        const bool is_next_fault = std::exchange(fault, each.fault) != each.fault;
        if (is_next_fault) lines.push_back(each.fault);
        lines.back() += (is_next_fault ? ": " : ", ") + grouped(each.tried) + " of " +
                        grouped(each.total) + " " + each.sites;
        missing += each.not_reached.size();
        if (!each.not_reached.empty() && names.size() < names_max)
            names.push_back(each.fault + " at " + legible_lines(each.not_reached.front()));
    }
    if (missing > names.size())
        names.push_back(grouped(missing - names.size()) + " more, which --json names");
    if (missing != 0) lines.push_back("not reached: " + joined(names, "; "));
    return lines;
}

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
    std::vector<std::string_view> present;
    for (const auto& [kind, name] : names) {
        if ((bits & bit_of(kind)) != 0) present.push_back(name);
    }
    return joined(present);
}

std::string overlap_gap(const application& application, const explore_outcome& result) {
    if (result.most.clients > 1 || application.commands.empty()) return "";
    return application.clients_most == 1
               ? "commands that overlap: the application allows one client"
               : "commands that overlap";
}

/// The bounds that trials have reached, and the parts of the workload that have not run.
std::vector<std::string> shortfalls_of(const application& application,
                                       const explore_outcome& result) {
    std::vector<std::string> gaps;
    if (result.without_success != 0)
        gaps.push_back("the history of " + counted(result.without_success, "trial") +
                       " whose faults let no operation succeed");
    if (result.abandoned != 0)
        gaps.push_back("the end of " + counted(result.abandoned, "trial") + " with a wait of " +
                       to_text(long_wait) + " or more: ended after " +
                       grouped(long_wait_events_max) +
                       " events in that wait, or at one of the limits; to try a whole wait, write "
                       "a line such as 'wait 1h' into a schedule and use run");
    // The clients of programs need no commands.
    if (!result.draws_commands) return gaps;
    if (const std::string gap = overlap_gap(application, result); !gap.empty()) gaps.push_back(gap);
    for (std::size_t index = 0; index < result.commands.size(); ++index) {
        if (result.commands[index] == std::array<std::uint64_t, 3>{} &&
            !partita::detail::is_model_command(application.commands[index]))
            gaps.push_back("the command " + application.commands[index].name);
    }
    return gaps;
}

/// A program whose threads have shared no code needs no check of races.
std::vector<std::string> missing_checks_in(const subject& target, const explore_outcome& result) {
    if (!target.app.missing_checks || !result.stalls ||
        result.stalls->at(static_cast<std::size_t>(place_kind::access)).reached == 0)
        return {};
    return target.app.missing_checks(settings_of(target.app, target.base.application).value());
}

/// Lists what the bounds allow but the search did not try.
std::vector<std::string> gaps_of(const application& application, const fault_plan& plan,
                                 const explore_outcome& result) {
    constexpr std::chrono::hours long_enough(24);
    const trial_tally& most = result.most;
    std::vector<std::string> gaps = result.left_out;
    if (most.time < long_enough) {
        gaps.push_back("more than " + rounded_time(most.time) + " of virtual time in one trial");
    }
    std::ranges::move(shortfalls_of(application, result), std::back_inserter(gaps));
    // Programs have no events of actors.
    if (!result.draws_commands) return gaps;
    const std::string uncrashed =
        plan.allows(fault_kind::crash) ? kinds_in(most.kinds & ~most.crashed_after) : "";
    if (!uncrashed.empty()) gaps.push_back("a crash right after " + uncrashed);
    const std::uint32_t overtaken = bit_of(event_kind::deliver) | bit_of(event_kind::fire);
    const std::string unpassed =
        plan.reverses(fault_kind::order) || plan.reverses(fault_kind::reordering)
            ? kinds_in(most.kinds & overtaken & ~most.waited_for)
            : "";
    if (!unpassed.empty()) gaps.push_back("a message delayed until after " + unpassed);
    return gaps;
}

std::uint64_t effect_total(const explore_outcome& result, std::size_t index) {
    if (index < trial_tally::effect_count) return result.effects.at(index);
    const std::size_t later = index - trial_tally::effect_count;
    return later < result.later_effects.size() ? result.later_effects[later] : 0;
}

/// Whether the kind acts on connections to localhost, and the search has seen none.
bool needs_missing_localhost(fault_kind kind, const explore_outcome& result) {
    return std::ranges::count(row_of(kind).sites, site_place::loopback, &site_form::place) != 0 &&
           std::ranges::count(result.left_out_kinds, kind) != 0;
}

/// A line for the kinds that the plan allows, but of which no fault has acted, unless the search
/// has given a reason.
std::vector<std::string> idle_kinds(const fault_plan& plan, const explore_outcome& result) {
    std::vector<fault_kind> kinds = kinds_of(plan);
    std::erase_if(kinds, [&](fault_kind kind) {
        return has_acted(kind, result) || std::ranges::count(result.left_out_kinds, kind) != 0;
    });
    if (kinds.empty()) return {};
    return {"kinds that are on, but have not acted: " + joined(names_of(kinds))};
}

}  // namespace

fault_plan searched_part_of(fault_plan plan, const explore_outcome& result) {
    for (const fault_kind kind : kinds_of(plan)) {
        if (!has_acted(kind, result)) (void)plan.allow(kind, 0);
    }
    return plan;
}

coverage_report coverage_of(const subject& target, const fault_plan& plan,
                            const explore_outcome& result) {
    const application& app = target.app;
    coverage_report report;
    for (std::size_t index = 0; index < result.commands.size(); ++index) {
        if (partita::detail::is_model_command(app.commands[index])) continue;
        const auto [ok, failed, unknown] = result.commands[index];
        report.commands.push_back(
            {app.commands[index].name, {{"ok", ok}, {"failed", failed}, {"unknown", unknown}}});
    }
    report.operations = only_if(!result.operations.empty(), keyed_operations(result.operations));
    if (result.stalls) {
        report.stall_places.emplace();
        for (std::size_t kind = 0; kind < place_kinds; ++kind) {
            const auto [reached, used] = result.stalls->at(kind);
            report.stall_places->push_back(
                {place_names[kind].key, {{"used", used}, {"reached", reached}}});
        }
    }
    for (std::size_t index = 0; index < std::size(event_effects); ++index)
        report.faults.emplace_back(event_effects[index].key, result.effects[index]);
    for (const fault_kind kind : all_fault_kinds(app)) {
        if (const fault_effect* const effect = row_of(kind).effect)
            report.faults.emplace_back(effect->key, effect_total(result, effect_index_of(kind)));
    }
    report.behaviours = result.behaviours;
    report.work = result.work;
    for (const auto& [name, trials, work, fresh, finds] : result.shapes) {
        report.shapes.push_back(
            {name, {{"trials", trials}, {"work", work}, {"new", fresh}, {"finds", finds}}});
    }
    // Scripts may read these keys, which searches of actors had up to 0.5.
    for (const char* const name :
         {"no faults", "story", "acts", "rotation", "split", "quorums", "one object",
          "at the leader", "variation", "between events", "half done", "after a crash",
          "broadcasts", "local wait", "around the schedule", "fault point"}) {
        if (result.draws_commands)
            report.shapes.push_back({name, {{"trials", 0}, {"work", 0}, {"new", 0}, {"finds", 0}}});
    }
    report.inventory = result.inventory;
    report.earlier_points = result.earlier_points;
    report.growth_max = result.growth_max;
    report.outage_ms_max = result.longest_outage / std::chrono::milliseconds(1);
    for (const auto& [name, ok, failed, unknown] : result.operated)
        report.operated.push_back({name, {{"ok", ok}, {"failed", failed}, {"unknown", unknown}}});
    report.last_new_behaviour = result.last_fresh;
    report.virtual_ms_max = result.most.time / std::chrono::milliseconds(1);
    report.clients_max = result.most.clients;
    report.not_tried = gaps_of(app, plan, result);
    report.saturated = result.is_saturated;
    report.shortfalls = result.shortfalls;
    std::ranges::move(shortfalls_of(app, result), std::back_inserter(report.shortfalls));
    if (plan.allows(fault_kind::disk) && plan.has_only_slow_disks)
        report.shortfalls.emplace_back("full and failing disks (--kinds usual,disk)");
    for (const std::string& each : missing_checks_in(target, result))
        report.shortfalls.push_back(report.not_tried.emplace_back(each));
    if (misses_workload(result))
        report.shortfalls.push_back(
            report.not_tried.emplace_back("faults while a client was running"));
    std::vector<fault_kind> untried = possible_kinds(target);
    std::erase_if(untried, [&](fault_kind it) { return has_acted(it, result); });
    for (const fault_kind kind : untried) {
        if (!needs_missing_localhost(kind, result))
            (plan.allows(kind) ? report.idle_kinds : report.kinds_off).emplace_back(to_text(kind));
    }
    std::ranges::move(idle_kinds(plan, result), std::back_inserter(report.not_tried));
    std::ranges::move(faults_left_off(plan, target), std::back_inserter(report.not_tried));
    report.disturbed_trials = result.disturbed;
    report.examined_trials = result.examined;
    report.kinds = names_of(result.acting_kinds);
    return report;
}

namespace {

/// The commands that start the operations of programs always succeed, and take no time.
bool shows_commands(const coverage_report& report) {
    return !report.commands.empty() && !report.operations;
}

std::vector<std::string> command_lines(const coverage_report& report) {
    if (!shows_commands(report)) return {};
    std::vector<std::string> commands;
    std::uint64_t succeeded = 0;
    for (const auto& [name, responses] : report.commands) {
        std::vector<std::string> counts;
        for (const auto& [kind, count] : responses)
            if (count != 0) counts.push_back(grouped(count) + " " + kind);
        succeeded += responses.front().second;
        if (!counts.empty()) commands.push_back(name + " " + joined(counts));
    }
    if (!commands.empty() && succeeded == 0) commands.emplace_back("NONE SUCCEEDED");
    return commands;
}

std::vector<std::string> function_lines(const coverage_report& report) {
    return report.operations ? operation_lines(*report.operations) : std::vector<std::string>{};
}

/// `upgrade 12 ok; admin snapshot 30 ok, 2 failed`.
std::string operated_text(const coverage_report& report) {
    std::vector<std::string> parts;
    for (const auto& [name, outcomes] : report.operated) {
        std::vector<std::string> counts;
        for (const auto& [outcome, count] : outcomes) {
            if (count != 0) counts.push_back(grouped(count) + " " + outcome);
        }
        parts.push_back(name + " " + joined(counts));
    }
    return joined(parts, "; ");
}

/// Single failures are usual, and say nothing.
std::string outage_text(const coverage_report& report) {
    const std::chrono::milliseconds longest(report.outage_ms_max);
    if (longest < std::chrono::seconds(1)) return "";
    return "updates failed for " + rounded_time(longest) + " while most servers had no fault";
}

std::string effects_text(const coverage_report& report) {
    std::vector<std::string> totals;  // a partition appears as the messages that it drops
    for (const auto& [key, count] : report.faults) {
        const fault_effect& effect = effect_named(key);
        const std::string noun(count == 1 ? effect.singular : effect.plural);
        if (count != 0) totals.push_back(grouped(count) + " " + noun);
    }
    return totals.empty() ? "no message, node or disk faults" : joined(totals);
}

/// `12 of 14 fault points; 40 of 90 places for stalls`.
std::string reached_text(const coverage_report& report) {
    struct ratio {
        std::uint64_t tried = 0;
        std::uint64_t total = 0;
    };
    ratio at_calls;
    ratio at_pairs;
    ratio at_others;
    for (const point_counts& each : report.inventory) {
        ratio& sum = each.sites == call_sites        ? at_calls
                     : each.sites == call_pair_sites ? at_pairs
                                                     : at_others;
        sum.tried += each.tried;
        sum.total += each.total;
    }
    const auto [tried, points] = at_others;
    std::uint64_t used = 0;
    std::uint64_t places = 0;
    for (std::size_t kind = 0; report.stall_places && kind < place_kinds; ++kind) {
        used += report.stall_places->at(kind).second.front().second;
        places += report.stall_places->at(kind).second.back().second;
    }
    std::vector<std::string> parts;
    if (at_calls.total != 0)
        parts.push_back(grouped(at_calls.tried) + " of " + counted(at_calls.total, "fault") +
                        " at calls");
    if (at_pairs.total != 0)
        parts.push_back(grouped(at_pairs.tried) + " of " + counted(at_pairs.total, "pair") +
                        " of calls");
    if (points != 0) parts.push_back(grouped(tried) + " of " + counted(points, "fault point"));
    // Faults may have happened all the same, at times that were not aimed at a point.
    if (points != 0 && tried == 0) parts.back() += " (no fault was aimed at one yet)";
    if (points != 0 && report.earlier_points != 0)
        parts.back() += ", " + grouped(report.earlier_points) + " of them only in earlier searches";
    if (places != 0)
        parts.push_back(grouped(used) + " of " + counted(places, "place") + " for stalls");
    return joined(parts, "; ");
}

}  // namespace

std::string format_coverage_summary(const coverage_report& report) {
    // A long list is of kinds that hardly apply, such as partitions for one program.
    constexpr std::size_t named_kinds_max = 8;
    std::vector<std::string> untried;
    if (report.idle_kinds.size() > named_kinds_max) {
        untried.push_back(counted(report.idle_kinds.size(), "kind") +
                          " of faults that are on, but did not occur; see --verbose");
    } else if (!report.idle_kinds.empty()) {
        untried.push_back("faults that did not occur: " + joined(report.idle_kinds));
    }
    if (report.kinds_off.size() > named_kinds_max) {
        untried.emplace_back("other kinds of faults, which --kinds switches on");
    } else if (!report.kinds_off.empty()) {
        untried.push_back("faults that are off (--kinds): " + joined(report.kinds_off));
    }
    std::ranges::copy(report.shortfalls, std::back_inserter(untried));
    untried.emplace_back("more or longer faults than the search allows; see --verbose");
    return fields("commands", {joined(command_lines(report), "; ")}) +
           fields("operations", {joined(function_lines(report), "; ")}) +
           fields("operated", {operated_text(report)}) + fields("outage", {outage_text(report)}) +
           fields("effects", {effects_text(report)}) + fields("tried", {reached_text(report)}) +
           fields("not tried", untried);
}

std::string format_coverage(const coverage_report& report) {
    using namespace std::chrono;
    const std::string trials =
        "up to " + rounded_time(report.virtual_ms_max * 1ms) + " of virtual time" +
        (shows_commands(report) ? ", " + counted(report.clients_max, "command") + " at a time"
                                : "");
    const std::string coverage =
        counted(report.behaviours, "behaviour") + ", the last new one in trial " +
        grouped(report.last_new_behaviour) + (report.saturated ? ": saturated" : ": not saturated");
    return fields("commands", command_lines(report)) +
           fields("operations", function_lines(report)) +
           fields("operated", {operated_text(report)}) + fields("outage", {outage_text(report)}) +
           fields("effects", {effects_text(report)}) +
           fields("inventory", inventory_lines(report.inventory)) +
           fields("stalls", stall_lines(report)) +
           fields("trials",
                  {grouped(report.disturbed_trials) + " in which a fault met the running workload",
                   trials}) +
           fields("coverage", {coverage}) + fields("not tried", report.not_tried);
}

}  // namespace partita::cli
