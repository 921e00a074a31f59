#pragma once

#include <cstring>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <partita/runtime/wire.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/trials/command_wire.hpp>
#include <partita/trials/run.hpp>

/// Wire encodings of the values exchanged between the parent and its workers.
namespace partita {

template <>
struct wire<site_label> {
    static void write(payload& out, const site_label& value) { encode(out, value.text()); }
    static bool read(wire_reader& reader, site_label& value) {
        std::string text;
        if (!wire<std::string>::read(reader, text)) return false;
        value = site_label(text);
        return true;
    }
};

/// Searches send millions of these.
template <>
struct wire<std::vector<decision>> {
    static_assert(std::has_unique_object_representations_v<decision>);
    static void write(payload& out, const std::vector<decision>& value) {
        wire<std::uint32_t>::write(out, static_cast<std::uint32_t>(value.size()));
        out.append(value.data(), value.size() * sizeof(decision));
    }
    static bool read(wire_reader& reader, std::vector<decision>& value) {
        std::uint32_t count = 0;
        if (!detail::read_count(reader, count) || count > reader.left() / sizeof(decision))
            return false;
        value.resize(count);
        return reader.take(value.data(), count * sizeof(decision));
    }
};

PARTITA_MESSAGE(site_id, value)
PARTITA_MESSAGE(application_reference, name, parameters)
PARTITA_MESSAGE(fault_step, name, arguments)
PARTITA_MESSAGE(wait_step, duration)
PARTITA_MESSAGE(await_step)
PARTITA_MESSAGE(check_step, property)
PARTITA_MESSAGE(deviation, action, site, arguments)
PARTITA_MESSAGE(schedule, application, steps, deviations)

PARTITA_MESSAGE(source_place, function, file, line, statement)
PARTITA_MESSAGE(reported_error, format, test, type, message, assertion, details, frames, is_cause)
PARTITA_MESSAGE(program_failure, description, program, signal, exit_code, errors, lines,
                omitted_digest, child_signals, defect)
PARTITA_MESSAGE(failure_identity, text, statements, lines)
PARTITA_MESSAGE(granted_excuse, id, subject)
PARTITA_MESSAGE(excused_trials, id, subjects, trials, example)
PARTITA_MESSAGE(excuse_counts, entries)
PARTITA_MESSAGE(violation, property, kind, explanation, identity, failure, event, excuse)
PARTITA_MESSAGE(function_outcomes, function, ok, failed, unknown)
PARTITA_MESSAGE(place_visits, node, place, kind, group, is_own_code, thread, first, last, has_more,
                earlier_stalls)
PARTITA_MESSAGE(output_mark, node, wording, time)
PARTITA_MESSAGE(site_traffic, request, connection, protocol, begins_request, begins_reply)
PARTITA_MESSAGE(children_mark, node, has_children, time)
PARTITA_MESSAGE(test_mark, name, time)
PARTITA_MESSAGE(trial_timeline, site_times, lines, traffic, request_names, children, tests,
                step_times, deviation_times)
PARTITA_MESSAGE(entered_code, file, addresses)
PARTITA_MESSAGE(trial_tally, behaviours, effects, commands, slowest, time, clients, events, kinds,
                crashed_after, waited_for, operations, places, timeline, initiator, acting_kinds,
                has_met_workload, later_effects, code, unshared, start_work, wakeups,
                has_acknowledged, setup_work, longest_outage, operated, longest_timer, uses_chance,
                examination_work, examined, client_work)
PARTITA_MESSAGE(label_list, lines)
PARTITA_MESSAGE(action_id, value)
PARTITA_MESSAGE(decision, site, action)
PARTITA_MESSAGE(possible_wait, decision, message, node, races, is_earlier)
PARTITA_MESSAGE(assertion_status, name, location, is_always, must_be_reached, is_evaluated,
                was_true, score, time)
PARTITA_MESSAGE(trial_report, verdict, violation, trace_hash, met, offers, lost, sites, occurred,
                tally, virtual_time, overlapping, vain, waits, contested, commuting, unobservable,
                named_holds, amendments, work, assertions, excuses, output_hash, is_timed_out,
                fixed_ordinals, has_drawn, drawn_arguments, drawn_stalls)
PARTITA_MESSAGE(operation, command, invoked, responded, response, invoked_position,
                responded_position, step, shown)
PARTITA_MESSAGE(counters, events, virtual_time)
PARTITA_MESSAGE(citation, operations, edges, by_line, event, words, subject)
PARTITA_MESSAGE(printed_line, node, at, events_before, text)
PARTITA_MESSAGE(unsynced_file, node, at, file, bytes, changes, is_partly_kept)
PARTITA_MESSAGE(trial_course, history, steps_taken, failed_check, counters, decided, step_starts,
                citation, printed, is_output_cut, unsynced)
PARTITA_MESSAGE(divergence, event, first, second)

}  // namespace partita
