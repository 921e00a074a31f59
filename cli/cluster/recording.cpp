#include <cli/cluster/recording.hpp>

#include <algorithm>
#include <array>
#include <utility>

#include <partita/schedules/codec.hpp>

#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <partita/text/json.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
namespace {

constexpr int recording_version = 3;

/// A node's inputs and actions. All other events follow from these.
constexpr std::array kept_kinds{event_kind::send,   event_kind::deliver, event_kind::fire,
                                event_kind::drop,   event_kind::crash,   event_kind::restart,
                                event_kind::pause,  event_kind::resume,  event_kind::note,
                                event_kind::invoke, event_kind::respond, event_kind::rewrite,
                                event_kind::delay,  event_kind::failure, event_kind::arrive};

bool is_kept(event_kind kind) {
    return std::find(kept_kinds.begin(), kept_kinds.end(), kind) != kept_kinds.end();
}

recorded_event recorded(const trace& trace, const traced_event& event) {
    recorded_event result;
    result.at = event.at;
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

/// A command begins for its node when its actor is spawned there, a little after it was invoked.
void move_to_spawns(const trace& trace, const schedule& input, std::vector<time_point>& times) {
    std::size_t commands = 0;
    auto time = times.begin();
    for (auto step = input.steps.begin(); step != input.steps.end() && time != times.end();
         ++step) {
        if (std::holds_alternative<await_step>(*step)) continue;  // has no time of its own
        if (std::holds_alternative<command>(*step)) {
            const std::string name = "command " + std::to_string(++commands);
            for (const traced_event& each : trace.events()) {
                if (each.kind == event_kind::spawn && trace.text(each) == name) *time = each.at;
            }
        }
        ++time;
    }
}

// ---- writing -----------------------------------------------------------------------------------

std::string event_json(const recorded_event& event) {
    json_object json;
    json.signed_number("at_ns", event.at.time_since_epoch().count())
        .text("kind", to_text(event.kind));
    if (!event.type.empty()) {
        json.text("source", event.source).text("destination", event.destination);
        json.text("channel", event.channel)
            .text("type", event.type)
            .number("ordinal", event.ordinal);
        json.text("payload", to_hex(event.payload));
    }
    if (!event.text.empty()) json.text("text", event.text);
    return json.done();
}

std::string node_json(const recorded_node& node) {
    std::vector<std::string> events;
    for (const recorded_event& each : node.events) events.push_back(event_json(each));
    return json_object{}.text("node", node.name).raw("events", json_array(events)).done();
}

// ---- reading -----------------------------------------------------------------------------------

event_kind kind_in(const json_reader& reader) {
    for (const event_kind each : kept_kinds) {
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
    result.at = time_in(reader["at_ns"]);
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

recorded_node node_in(const json_reader& reader) {
    recorded_node result{reader["node"].text(), {}};
    for (const json_reader& each : reader["events"].items())
        result.events.push_back(event_in(each));
    return result;
}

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

recording recording_in(const json_reader& reader) {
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
    if (result.step_times.size() > result.schedule.steps.size() + 1) {
        times.refuse("expected at most one time for each step, and one for the end");
    }
    result.end = time_in(reader["end_ns"]);
    for (const json_reader& each : reader["responses"].items()) {
        result.responses.push_back({each["command"].text(), each["response"].text()});
    }
    for (const json_reader& each : reader["nodes"].items()) result.nodes.push_back(node_in(each));
    return result;
}

}  // namespace

recording recording_of(const schedule& input, const outcome& outcome,
                       const std::vector<node_id>& nodes, std::vector<time_point> step_times,
                       time_point end) {
    recording result{input, outcome.verdict, outcome.violation, std::move(step_times), end, {}, {}};
    move_to_spawns(outcome.trace, input, result.step_times);
    for (const operation& each : outcome.history) {
        result.responses.push_back({to_text(step{each.command}), to_text(each.response)});
    }
    for (const node_id id : nodes) {
        recorded_node& node = result.nodes.emplace_back();
        node.name = id.name();
        for (const traced_event& each : outcome.trace.events()) {
            if (each.node == id && is_kept(each.kind)) {
                node.events.push_back(recorded(outcome.trace, each));
            }
        }
    }
    return result;
}

std::string to_json(const recording& recording) {
    std::vector<std::string> times;
    for (const time_point each : recording.step_times) {
        times.push_back(std::to_string(each.time_since_epoch().count()));
    }
    std::vector<std::string> responses;
    for (const recorded_response& each : recording.responses) {
        responses.push_back(
            json_object{}.text("command", each.command).text("response", each.response).done());
    }
    std::vector<std::string> nodes;
    for (const recorded_node& each : recording.nodes) nodes.push_back(node_json(each));
    json_object json;
    json.number("partita_recording", recording_version)
        .raw("schedule", to_json(recording.schedule));
    json.text("verdict", to_text(recording.verdict)).raw("violation", json_of(recording.violation));
    json.raw("step_times_ns", json_array(times));
    json.signed_number("end_ns", recording.end.time_since_epoch().count());
    json.raw("responses", json_array(responses));
    return json.raw("nodes", json_array(nodes)).done() + "\n";
}

bool is_recording(std::string_view text) {
    constexpr std::string_view key = "\"partita_recording\"";
    constexpr std::string_view blanks = " \t\r\n";
    const std::size_t begin = text.find_first_not_of(blanks);
    const std::size_t offset = text.find(key);
    if (begin == std::string_view::npos || text[begin] != '{') return false;
    if (offset == std::string_view::npos) return false;
    const std::size_t next = text.find_first_not_of(blanks, offset + key.size());
    // It must be a key: a schedule may contain the same word.
    return next == std::string_view::npos || text[next] == ':';
}

recording parse_recording(std::string_view text, const std::string& source) {
    return value_or_throw(read_json(text, source, {.noun = "a recording"}, recording_in));
}

}  // namespace partita::cli
