#include <cli/recordings/recording.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <engine/wording/json_report.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/workers/messages.hpp>

#include <cli/report/failure.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/json.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
namespace {

/// A node's inputs and actions. All other events follow from these.
constexpr std::array recorded_kinds{event_kind::send,   event_kind::deliver, event_kind::fire,
                                    event_kind::drop,   event_kind::crash,   event_kind::restart,
                                    event_kind::pause,  event_kind::resume,  event_kind::note,
                                    event_kind::invoke, event_kind::respond, event_kind::rewrite,
                                    event_kind::delay,  event_kind::failure, event_kind::arrive};

recorded_event recorded(const trace& trace, const traced_event& event) {
    recorded_event result;
    result.time = event.at;
    result.kind = event.kind;
    result.text = trace.text(event);
    if (event.type == nullptr) return result;
    result.type = event.type->name;
    result.channel = event.channel.name;
    result.ordinal = event.ordinal;
    if (event.kind != event_kind::note) {
        result.source = event.source.node.name();
        result.destination = event.destination.node.name();
    }
    const auto payload = trace.payload(event);
    result.payload.assign(payload.begin(), payload.end());
    return result;
}

/// Sets the time of each command to the spawn of its actor, which is when its node receives it.
void use_spawn_times(const trace& trace, std::vector<time_point>& times) {
    const std::vector<time_point> starts = times;
    std::map<std::string, std::ptrdiff_t, std::less<>> steps;  // by the name of the actor
    for (const traced_event& each : trace.events()) {
        if (each.kind != event_kind::invoke) continue;
        // The driver also takes steps that the schedule lacks, so only the time finds the step.
        const auto step = std::ranges::upper_bound(starts, each.at) - starts.begin() - 1;
        steps.emplace("command " + std::to_string(steps.size() + 1), step);
    }
    for (const traced_event& each : trace.events()) {
        const auto it = each.kind == event_kind::spawn ? steps.find(trace.text(each)) : steps.end();
        if (it != steps.end() && it->second >= 0) *(times.begin() + it->second) = each.at;
    }
}

// ---- writing -----------------------------------------------------------------------------------

struct stored_message : recorded_event {
    std::string payload = to_hex(recorded_event::payload);
};
PARTITA_PARTIAL_MESSAGE(stored_message, source, destination, channel, type, ordinal, payload)

struct stored_event {
    const recorded_event& event;
    time_point at_ns = event.time;
    event_kind kind = event.kind;
    flattened<stored_message> message{
        report_on<stored_message>(event.type.empty() ? nullptr : &event)};
    std::optional<std::string> text = only_if(!event.text.empty(), event.text);
};
PARTITA_PARTIAL_MESSAGE(stored_event, at_ns, kind, message, text)

struct stored_node {
    const recorded_node& source;
    std::string node = source.name;
    std::vector<stored_event> events = reports_on<stored_event>(source.events);
};
PARTITA_PARTIAL_MESSAGE(stored_node, node, events)

struct stored_recording {
    const recording& source;
    int partita_recording = recording_version;
    const partita::schedule& schedule = source.schedule;
    partita::verdict verdict = source.verdict;
    nullable<partita::violation> violation{source.violation};
    std::vector<time_point> step_times_ns = source.step_times;
    time_point end_ns = source.end;
    std::vector<recorded_response> responses = source.responses;
    std::vector<stored_node> nodes = reports_on<stored_node>(source.nodes);
};
PARTITA_PARTIAL_MESSAGE(stored_recording, partita_recording, schedule, verdict, violation,
                        step_times_ns, end_ns, responses, nodes)

// ---- reading -----------------------------------------------------------------------------------

event_kind kind_in(const json_reader& reader) {
    for (const event_kind each : recorded_kinds) {
        if (to_text(each) == reader.text()) return each;
    }
    reader.expected("the kind of an event: send, deliver, ...");
}

std::vector<std::byte> bytes_in(const json_reader& reader) {
    auto bytes = parse_hex_bytes(reader.text());
    if (!bytes) reader.expected("an even number of hexadecimal digits");
    return std::move(*bytes);
}

time_point time_in(const json_reader& reader) { return time_point(duration(reader.count())); }

recorded_event event_in(const json_reader& reader) {
    recorded_event result;
    result.time = time_in(reader["at_ns"]);
    result.kind = kind_in(reader["kind"]);
    if (reader.has("text")) result.text = reader["text"].text();
    if (!reader.has("type")) return result;
    result.type = reader["type"].text();
    result.source = reader["source"].text();
    result.destination = reader["destination"].text();
    result.channel = reader["channel"].text();
    result.ordinal = static_cast<std::uint64_t>(reader["ordinal"].count());
    result.payload = bytes_in(reader["payload"]);
    return result;
}

recording read_recording(const json_reader& reader) {
    const json_reader version = reader["partita_recording"];
    constexpr int oldest_version = 2;
    const auto number = version.count();
    if (number < oldest_version || number > recording_version) {
        version.expected("version " + std::to_string(oldest_version) + " to " +
                         std::to_string(recording_version) + ", which this build reads");
    }
    recording result;
    result.version = static_cast<int>(number);
    result.schedule = schedule_in(reader["schedule"]);
    result.verdict = verdict_in(reader["verdict"]);
    result.violation = violation_in(reader["violation"]);
    const json_reader times = reader["step_times_ns"];
    for (const json_reader& each : times.items()) result.step_times.push_back(time_in(each));
    result.end = time_in(reader["end_ns"]);
    for (const json_reader& each : reader["responses"].items()) {
        result.responses.push_back({each["command"].text(), each["response"].text()});
    }
    for (const json_reader& each : reader["nodes"].items()) {
        recorded_node& node = result.nodes.emplace_back(recorded_node{each["node"].text(), {}});
        for (const json_reader& event : each["events"].items())
            node.events.push_back(event_in(event));
    }
    return result;
}

}  // namespace

verdict verdict_in(const json_reader& reader) {
    for (const verdict each : {verdict::holds, verdict::violated, verdict::inconclusive}) {
        if (to_text(each) == reader.text()) return each;
    }
    reader.expected("holds, violated or inconclusive");
}

std::optional<violation> violation_in(const json_reader& reader) {
    if (reader.is_null()) return std::nullopt;
    return violation{reader["property"].text(), reader["kind"].text(),
                     reader["explanation"].text()};
}

recording recording_of(const schedule& input, const outcome& outcome,
                       const std::vector<node_id>& nodes, std::vector<time_point> step_times,
                       time_point end) {
    recording result{input, outcome.verdict, outcome.violation, std::move(step_times), end, {}, {}};
    use_spawn_times(outcome.trace, result.step_times);
    for (const operation& each : outcome.history) {
        result.responses.push_back({to_text(step{each.command}), to_text(each.response)});
    }
    for (const node_id id : nodes) {
        recorded_node& node = result.nodes.emplace_back();
        node.name = id.name();
        for (const traced_event& each : outcome.trace.events()) {
            if (each.node == id && std::ranges::count(recorded_kinds, each.kind) != 0) {
                node.events.push_back(recorded(outcome.trace, each));
            }
        }
    }
    return result;
}

std::string to_json(const recording& recording) {
    return as_json(stored_recording{recording}) + "\n";
}

recording parse_recording(std::string_view text, const std::string& source) {
    return value_or_throw(read_json(text, source, {.noun = "a recording"}, read_recording));
}

}  // namespace partita::cli
