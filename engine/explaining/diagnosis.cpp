#include <engine/explaining/diagnosis.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include <engine/explaining/decisive_events.hpp>
#include <engine/explaining/disk_sentences.hpp>
#include <engine/explaining/disks/recorded_trial.hpp>
#include <engine/explaining/runtime_views.hpp>
#include <engine/replaying/counterexamples.hpp>
#include <engine/replaying/subject.hpp>
#include <engine/wording/failure.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {
namespace {

constexpr std::size_t neighbours_max = 32;
// The limit for all neighbours together. Each 200 bytes of content count as one more event.
constexpr std::size_t neighbour_events_max = 200'000;
constexpr std::size_t quote_bytes_max = 110;

std::vector<neighbour_run> neighbours_of(const schedule& input, const name_map& hosts) {
    const schedule named = with_host_names(hosts, input);
    std::vector<neighbour_run> all;
    const auto add = [&](auto lines, std::size_t index, bool fault, std::size_t step_number) {
        if (all.size() > neighbours_max) return;
        all.push_back({legible(to_text((named.*lines)[index])), fault, input});
        all.back().step = step_number;
        auto& rest = all.back().schedule.*lines;
        rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(index));
    };
    for (std::size_t index = 0; index < input.deviations.size(); ++index)
        add(&schedule::deviations, index, true, 0);
    for (const bool faults : {true, false}) {
        for (std::size_t index = 0; index < input.steps.size(); ++index) {
            const step& each = input.steps[index];
            // Without its check or its only command, a trial holds trivially.
            if (std::holds_alternative<fault_step>(each) == faults &&
                !std::holds_alternative<check_step>(each) && (faults || input.steps.size() > 1))
                add(&schedule::steps, index, faults, index + 1);
        }
    }
    return all;
}

bool fails_equally(const outcome& one, const outcome& other) {
    return one.violation && other.violation && same_failure(*one.violation, *other.violation);
}

std::string verdict_sentence(const diagnosis& why, const neighbour_run& neighbour,
                             const outcome& result) {
    const std::string text = "Without " + quoted_line(neighbour) + ", ";
    if (!result.violation) {
        const std::size_t event = neighbour.difference.result;
        // Another stall of the schedule is no result.
        const bool is_stall = event > 1 && (neighbour.run[event].reason == "stall" ||
                                            neighbour.run[event - 1].reason == "stall");
        return text +
               (event == 0 || is_stall
                    ? ""
                    : in_prose(neighbour.run[event], quote_bytes_max) + " and ") +
               (why.result.violation ? "the property holds." : "the property still holds.");
    }
    const std::string kind =
        " (" + clipped(legible(result.violation->kind), quote_bytes_max) + ").";
    if (result.verdict == verdict::inconclusive) return text + "the trial is inconclusive" + kind;
    if (fails_equally(why.result, result)) return text + "the trial still fails.";
    return text + "the trial fails" + (why.result.violation ? " differently" : "") + kind;
}

std::string difference_sentence(const timeline& original, const neighbour_run& neighbour) {
    const std::size_t left = neighbour.difference.original;
    const std::size_t right = neighbour.difference.neighbour;
    if (left == 0 && right == 0) return " All nodes behave the same.";
    // The timers and handshakes of a simulated machine mean nothing to the reader.
    if (original.hides_details && (left == 0 ? neighbour.run[right] : original[left]).minor)
        return "";
    // Nor does the event that only repeats a kept change.
    if (original.hides_details && left > 1 && original[left - 1].reason == "keep") return "";
    // Without a lost change, the first difference is always that loss.
    if (original.hides_details && left > 1 && original[left - 1].reason == "withhold") return "";
    const auto quote = [](const timeline_event& event) {
        return in_prose(event, quote_bytes_max) + " at " + format_ms(event.at.time_since_epoch());
    };
    if (left == 0) {
        const timeline_event& event = neighbour.run[right];
        return " The runs first differ at " + format_ms(event.at.time_since_epoch()) +
               ": only without it, " + in_prose(event, quote_bytes_max) + ".";
    }
    const std::string text = " The runs first differ at event " + std::to_string(left) + ": ";
    if (right == 0 || original[left].fault || quote(original[left]) == quote(neighbour.run[right]))
        return text + in_prose(original[left], quote_bytes_max) + ".";
    return text + quote(original[left]) + "; without it, " + quote(neighbour.run[right]) + ".";
}

void add_neighbour(diagnosis& why, neighbour_run each, const outcome& result) {
    const why_subject& subject = why.subject;
    each.verdict = result.verdict;
    each.run = timeline_of(subject.app, each.schedule, result);
    mark_causal_past(each.run, result);
    if (!subject.recorded) each.difference = difference_of(why.run, each.run, why.because);
    each.text = verdict_sentence(why, each, result);
    // Without a stall, the first difference is always that stall.
    const bool lacks_stall = stall_count(each.schedule) < stall_count(subject.schedule);
    if (!subject.recorded && !fails_equally(why.result, result) && !lacks_stall)
        each.text += difference_sentence(why.run, each);
    const std::vector<std::string> unmet = unmet_deviations(result, each.schedule);
    const auto is_unmet = [&](const deviation& it) {
        return std::ranges::count(unmet, to_text(it)) != 0;
    };
    if (std::erase_if(each.schedule.deviations, is_unmet) != 0)
        each.text += " That also removes the effect of " + counted(unmet.size(), "other line") +
                     " of the schedule.";
    why.neighbours.push_back(std::move(each));
}

void run_neighbours(diagnosis& why) {
    why_subject& subject = why.subject;
    const std::vector<neighbour_run> all = neighbours_of(subject.schedule, subject.app.host_names);
    std::vector<schedule> schedules;
    for (const neighbour_run& each : std::span(all).first(std::min(all.size(), neighbours_max)))
        schedules.push_back(each.schedule);
    std::size_t events = 0;
    const auto take = [&](std::size_t index, const outcome& result) {
        add_neighbour(why, all[index], result);
        for (const timeline_event& event : why.neighbours.back().run.events)
            events += 1 + event.content.size() / 200;
        // Each further hang would take another watchdog period.
        if (has_kind(result, violation_kind::hang)) events += neighbour_events_max / 2;
        return events < neighbour_events_max;
    };
    run_each_isolated(subject.app, schedules, subject.isolation, take);
    if (why.neighbours.size() < all.size()) {
        subject.notices.push_back("The trial is large or slow: removal was tried for only " +
                                  counted(why.neighbours.size(), "line") + ".");
    }
}

/// A recording includes the effects of its faults, so only a simulation can remove one. That is
/// meaningful if the simulated schedule has the recorded result.
bool compare_with_simulation(diagnosis& why) {
    why_subject& subject = why.subject;
    const outcome simulated = run_isolated(subject.app, subject.schedule, subject.isolation);
    const bool same =
        fails_equally(why.result, simulated) || (!why.result.violation && !simulated.violation);
    subject.notices.emplace_back(
        same ? "This run has the recorded timing. Runs without a line use simulated timing."
             : "The result depends on the recorded timing, so no line can be removed.");
    return same;
}

/// Makes the events of the story visible in diagrams, and returns them.
std::vector<std::size_t> reveal_story(diagnosis& why) {
    for (const std::size_t number : why.story->events) {
        timeline_event& event = why.run[number];
        event.minor = false;
        event.past = true;
        if (event.origin != 0) why.run[event.origin].minor = false;
    }
    return why.story->events;
}

std::vector<std::size_t> with_decisive_events(diagnosis& why,
                                              const std::vector<std::size_t>& chain) {
    std::vector<std::size_t> decisive = necessary_faults(why);
    // A shorter chain has the whole causal past.
    if (chain.size() == chain_events_max && why.is_deterministic && !why.subject.recorded &&
        !why.result.lost && !partita::detail::system_of(why.subject.app).budgets.shares_worker)
        std::ranges::copy(damaging_deliveries(why), std::back_inserter(decisive));
    std::set<std::size_t> all(chain.begin(), chain.end());
    for (const std::size_t number : decisive) {
        why.run[number].past = true;
        all.insert(number);
    }
    return {all.begin(), all.end()};
}

std::vector<std::size_t> chain_in(diagnosis& why) {
    const timeline none;
    const timeline* passing = &none;
    std::size_t first = 0;
    for (neighbour_run& each : why.neighbours) {
        const std::size_t event = each.difference.original;
        if (!each.fault || each.verdict != verdict::holds || event == 0) continue;
        mark_difference(why.run, event);
        if (first != 0 && first < event) continue;
        first = event;
        passing = &each.run;
    }
    if (!why.subject.app.read_requests)
        return with_decisive_events(why, chain_of(why.run, *passing, first));
    why.story = tell_story(why.run, why.result, *passing, why.disks, why.subject.app.host_names);
    const auto is_at_operation = [](const deviation& it) {
        return it.site.parts().names_message() && it.site.parts().type() == "op_request";
    };
    if (std::ranges::any_of(why.subject.schedule.deviations, is_at_operation)) {
        why.story->paragraphs.emplace_back(
            "In the schedule, `workload -> X operation #N` is the Nth call that the clients make "
            "to X.");
    }
    return reveal_story(why);
}

std::string headline_of(const application& app, const outcome& result) {
    // The user has not named an application of programs.
    const std::string name = app.host_names.empty() ? app.name : "The trial";
    if (!result.violation) return name + ": all properties hold.";
    const violation& problem = *result.violation;
    if (result.verdict == verdict::inconclusive)
        return name + " is inconclusive: " + problem.kind + ".";
    if (problem.kind == "assertion failed")
        return "The assertion \"" + problem.property + "\" fails.";
    return name + " violates \"" + problem.property + "\": " + problem.kind + ".";
}

std::string first_three(std::vector<std::string> words) {
    if (words.size() > 3) {
        words[3] = "and " + std::to_string(words.size() - 3) + " more";
        words.resize(4);
    }
    return joined(words);
}

/// Describes the storage of a node at its restart, and what the crash has changed.
std::string restart_summary(const diagnosis& why, const timeline_event& restart) {
    const std::string& node = why.run.columns[restart.column].name;
    std::map<std::string, std::string> entries;  // with their value if it is short text
    std::vector<std::string> changes;
    for (const stored_value& each : *why.storage) {
        if (each.node != node || each.event > restart.number) continue;
        const std::string value = each.value.value_or("");
        const bool is_short =
            !value.empty() && value.size() <= 20 && value.find('\\') == value.npos;
        entries[each.key] = each.key + (is_short ? " (" + value + ")" : "");
        if (!each.value) entries.erase(each.key);
        if (!each.by_crash || each.event < restart.number) continue;
        changes.push_back(each.key +
                          (each.value ? " is " + clipped(*each.value, 30) : " is missing"));
    }
    std::vector<std::string> keys;
    keys.reserve(entries.size());
    for (const auto& [key, text] : entries) keys.push_back(text);
    const std::string text = node + " restarts at event " + std::to_string(restart.number) +
                             " with " + (keys.empty() ? "nothing" : first_three(keys)) +
                             " in its storage.";
    return changes.empty() ? text : text + " Changed by the crash: " + first_three(changes) + ".";
}

/// Names the most frequent message types of a long trial, which a list of events cannot show.
std::optional<std::string> traffic_summary(const trace& log) {
    std::map<std::string_view, std::size_t> counts;
    std::size_t total = 0;
    for (const traced_event& each : log.events()) {
        if (each.kind != event_kind::send || each.type == nullptr) continue;
        ++counts[each.type->name];
        ++total;
    }
    if (total < 1'000) return std::nullopt;
    std::vector<std::string> frequent;
    while (frequent.size() < 4 && !counts.empty()) {
        const auto most =
            std::ranges::max_element(counts, {}, &decltype(counts)::value_type::second);
        frequent.push_back(legible(most->first) + " (" + grouped(most->second) + ")");
        counts.erase(most);
    }
    return "Most frequent of " + counted(total, "message") + ": " + joined(frequent) + ".";
}

/// Names the commands and waits without which the property holds. Those whose removal also keeps
/// the run from reaching a fault are named separately, because that alone may be the reason.
std::string needed_steps_summary(const diagnosis& why) {
    std::vector<std::string> with_faults;
    std::vector<std::string> without_faults;
    for (const neighbour_run& each : why.neighbours) {
        if (each.fault || each.verdict != verdict::holds) continue;
        const auto& steps = why.subject.schedule.steps;
        const bool is_repeated = std::ranges::count(steps, steps.at(each.step - 1)) > 1;
        const bool has_all_faults = fault_count(each.schedule) == fault_count(why.subject.schedule);
        (has_all_faults ? with_faults : without_faults)
            .push_back(quoted_line(each) +
                       (is_repeated ? " (step " + std::to_string(each.step) + ")" : ""));
    }
    const auto any_of = [](const std::vector<std::string>& lines) {
        return (lines.size() == 1 ? "" : "any one of ") + joined(lines);
    };
    std::string text;
    if (!with_faults.empty()) text = "The property holds without " + any_of(with_faults) + ".";
    if (without_faults.empty()) return text;
    return text + (text.empty() ? "The property holds without " : " It also holds without ") +
           any_of(without_faults) + ", but then the run does not reach every fault.";
}

std::string replay_command(const why_subject& subject) {
    if (!subject.replay.empty()) return subject.replay + "\n";
    if (subject.words.empty())
        return document_for(subject.program,
                            with_host_names(subject.app.host_names, subject.schedule),
                            subject.property);
    return legible_command({subject.program}) + " " + legible_command(subject.words) + " --trace\n";
}

diagnosis first_run_of(why_subject input) {
    diagnosis why{std::move(input)};
    const why_subject& subject = why.subject;
    why.result = subject.recorded ? subject.recorded(subject.app)
                                  : run_warm(subject.app, subject.schedule, subject.isolation);
    refuse_bad_input(why.result);
    why.run = timeline_of(subject.app, subject.schedule, why.result);
    mark_causal_past(why.run, why.result);
    why.headline = clipped(legible(headline_of(subject.app, why.result)), 300);
    if (!subject.has_schedule && !why.result.violation)
        why.headline = legible(subject.app.name) + ": no actor fails in the recording.";
    why.replay = replay_command(subject);
    for (const std::string& each : subject.app.remarks)
        why.subject.notices.push_back("Note: " + each);
    if (shows_uncontrolled(subject.app, subject.schedule))
        why.subject.notices.push_back("Not controlled: " + subject.app.uncontrolled);
    if (why.result.violation)
        why.because = clipped(legible_lines(why.result.violation->explanation), 2'000);
    return why;
}

void check_determinism(diagnosis& why) {
    const why_subject& subject = why.subject;
    if (!subject.has_schedule) return;
    why.is_deterministic =
        !find_nondeterminism(subject.app, subject.schedule, why.result, subject.isolation);
}

}  // namespace

std::string quoted_line(const neighbour_run& neighbour) {
    return "`" + clipped(neighbour.line, quote_bytes_max) + "`";
}

diagnosis describe_trial(why_subject input) {
    diagnosis why = first_run_of(std::move(input));
    check_determinism(why);
    return why;
}

diagnosis diagnose(why_subject input) {
    diagnosis why = first_run_of(std::move(input));
    const why_subject& subject = why.subject;
    const bool hangs = has_kind(why.result, violation_kind::hang);
    // The trial for the log of files starts cold and must have the same trace. So it is the check
    // of determinism too, and programs boot once less.
    std::optional<file_log> files;
    if (!subject.recorded && !hangs)
        files = file_log_of(subject.app, subject.schedule, why.result, subject.isolation);
    if (!files) check_determinism(why);
    if (!subject.recorded && !hangs && why.run.events.size() < neighbour_events_max)
        why.storage = storage_log_of(subject.app, subject.schedule, why.result, subject.isolation);
    if (!subject.recorded)
        why.threads = thread_lanes_of(subject.app, subject.schedule, subject.isolation);
    if (why.is_deterministic && subject.has_schedule &&
        (!subject.recorded || compare_with_simulation(why)))
        run_neighbours(why);
    if (why.is_deterministic && !subject.recorded && !hangs)
        why.changed_orders =
            changed_order_paragraphs(subject.app, subject.schedule, subject.isolation);
    if (why.is_deterministic && !subject.recorded && !hangs) {
        why.runtime_views =
            runtime_paragraphs(subject.app, subject.schedule, why.result, subject.isolation);
        why.disks = disk_story_of(subject.app, subject.schedule, why.result, std::move(files),
                                  subject.isolation);
        // Only now, because the runs of the neighbours are compared by the words of their events.
        describe_disk_events(why.run, why.result.trace, why.disks);
    }
    if (!why.is_deterministic) {
        why.subject.notices.emplace_back(
            "Two runs of this schedule differ, so no line was removed. Replay it for details.");
    }
    if (why.result.violation) why.chain = chain_in(why);
    if (subject.connection != 0) {
        if (!why.story) why.story = program_story{};
        follow_connection(*why.story, why.run, subject.connection);
        why.chain = reveal_story(why);
    }
    return why;
}

std::vector<std::string> paragraphs_of(const diagnosis& why) {
    std::vector<std::string> paragraphs;
    const bool fails = why.result.verdict == verdict::violated;
    if (fails && why.subject.has_schedule && fault_count(why.subject.schedule) == 0)
        paragraphs.emplace_back("The schedule contains no fault.");
    // These name the user's code, where the lines of stalls name only the runtime's.
    std::ranges::copy(why.runtime_views, std::back_inserter(paragraphs));
    for (const neighbour_run& each : why.neighbours) {
        if (each.fault) paragraphs.push_back(each.text);
    }
    std::ranges::copy(why.changed_orders, std::back_inserter(paragraphs));
    if (std::string steps = needed_steps_summary(why); fails && !steps.empty())
        paragraphs.push_back(std::move(steps));
    if (why.story) std::ranges::copy(why.story->paragraphs, std::back_inserter(paragraphs));
    for (const std::size_t number : why.chain) {
        if (why.storage && why.result.unsynced.empty() && why.disks.findings.empty() &&
            why.run[number].kind == event_kind::restart)
            paragraphs.push_back(restart_summary(why, why.run[number]));
    }
    if (const auto traffic = traffic_summary(why.result.trace); traffic && fails && !why.story)
        paragraphs.push_back(*traffic);
    for (const std::string& each : why.subject.notices) paragraphs.push_back(legible(each));
    return paragraphs;
}

}  // namespace partita::engine
