#include <engine/wording/json_report.hpp>

#include <engine/wording/trace_json.hpp>
#include <partita/sim/masked_events.hpp>
#include <partita/text/masks.hpp>

namespace partita::engine {

namespace {

struct operation_report {
    const operation& entry;
    std::string command = to_text(entry.command);
    std::string response = masked_output(to_text(entry.response));
    time_point invoked_ns = entry.invoked;
    time_point responded_ns = entry.responded;
};
PARTITA_PARTIAL_MESSAGE(operation_report, command, response, invoked_ns, responded_ns)

struct message_report {
    const traced_event& event;
    const trace& log;
    std::string_view type = event.type->name;
    std::string message = masked_message(log, event);
    node_id source = event.source.node;
    node_id destination = event.destination.node;
    std::optional<std::string_view> channel =
        only_if(!event.channel.name.empty(), event.channel.name);
    std::optional<std::uint64_t> ordinal = only_if(event.ordinal != 0, event.ordinal);
};
PARTITA_PARTIAL_MESSAGE(message_report, type, message, source, destination, channel, ordinal)

struct event_report {
    const traced_event& event;
    const trace& log;
    std::uint64_t id = event.id.value;
    time_point at_ns = event.at;
    node_id node = event.node;
    event_kind kind = event.kind;
    std::uint64_t cause = event.cause.value;
    flattened<message_report> message{
        report_on<message_report>(event.type != nullptr ? &event : nullptr, log)};
    std::optional<std::string> text = only_if(event.text_size != 0, masked_words(log, event));
    std::optional<std::string_view> reason = only_if(!log.reason(event).empty(), log.reason(event));
};
PARTITA_PARTIAL_MESSAGE(event_report, id, at_ns, node, kind, cause, message, text, reason)

}  // namespace

std::string to_json(const operation& entry) { return as_json(operation_report{entry}); }

std::string to_json(const trace& log) {
    return trace_json(log, [](const traced_event&, json_object&) {});
}

std::string trace_json(const trace& log,
                       const std::function<void(const traced_event&, json_object&)>& add_members) {
    const auto event_json = [&](const traced_event& event) {
        json_object object;
        add_member(object, "", flattened<event_report>{event_report{event, log}});
        add_members(event, object);
        return object.done();
    };
    return "[" + joined_names(log.events(), event_json, ",") + "]";
}

}  // namespace partita::engine
