#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/json.hpp>
#include <partita/trials/run.hpp>

namespace partita::cli {

/// One recorded event of a node. Message fields are not written for events without a message.
struct recorded_event {
    time_point time;  ///< since the start
    event_kind kind = event_kind::note;
    std::string source;       ///< node
    std::string destination;  ///< node
    std::string channel;
    std::string type;
    std::uint64_t ordinal = 0;
    std::vector<std::byte> payload;
    std::string text;
};

struct recorded_node {
    std::string name;
    std::vector<recorded_event> events;
};

struct recorded_response {
    std::string command;
    std::string response;
};
PARTITA_MESSAGE(recorded_response, command, response)

/// The first difference between a recording and its replay, in one place.
struct recording_difference {
    std::string where;     ///< `n2, event 7`, `response 1`, `verdict`
    std::string recorded;  ///< "(nothing)" if absent
    std::string replayed;
};
PARTITA_MESSAGE(recording_difference, where, recorded, replayed)

/// Version 2 lacks the firing times of timers. Up to version 3, all nodes shared the tree of a
/// topic, and the messages of trees had other payloads.
inline constexpr int recording_version = 4;

/// A trial on real nodes, in enough detail to replay it in simulation.
struct recording {
    partita::schedule schedule;
    partita::verdict verdict = partita::verdict::holds;
    std::optional<partita::violation> violation;
    std::vector<time_point> step_times;  ///< see recorded_network
    time_point end;                      ///< see recorded_network
    std::vector<recorded_response> responses;
    std::vector<recorded_node> nodes;
    int version = recording_version;
};

/// Builds the recording of a trial.
[[nodiscard]] recording recording_of(const schedule&, const outcome&,
                                     const std::vector<node_id>& nodes,
                                     std::vector<time_point> step_times, time_point end);

/// The file form: JSON, with payloads in hexadecimal digits.
///
///     {"partita_recording":4,"schedule":{..},"verdict":"..","violation":null,
///      "step_times_ns":[..],"end_ns":..,"responses":[{"command":"..","response":".."}],
///      "nodes":[{"node":"n1","events":[{"at_ns":..,"kind":"send","source":"n1",
///        "destination":"n2","channel":"","type":"prepare","ordinal":1,"payload":"2a00"}]}]}
[[nodiscard]] std::string to_json(const recording&);
/// These also read the JSON reports of other builds. They throw json_refusal.
[[nodiscard]] verdict verdict_in(const json_reader&);
[[nodiscard]] std::optional<violation> violation_in(const json_reader&);
/// Throws failure: `rec.json:3:7: not JSON: ...` or `rec.json: $.nodes[1].events[3].kind: ...`.
[[nodiscard]] recording parse_recording(std::string_view text, const std::string& source);

}  // namespace partita::cli
