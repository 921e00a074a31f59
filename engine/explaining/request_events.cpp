#include <engine/explaining/request_events.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include <engine/wording/outcome_text.hpp>
#include <partita/runtime/packet_types.hpp>
#include <partita/sim/event_groups.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/masks.hpp>
#include <partita/trials/causes.hpp>
#include <partita/trials/requests.hpp>

namespace partita::engine {
namespace {

/// The source, the destination, the name and the ordinal of a request.
using request_key = std::tuple<node_id, node_id, std::string, std::uint64_t>;

request_key key_of(const traced_event& event, const request_part& part) {
    return {event.source.node, event.destination.node, part.name, part.ordinal};
}

class request_describer {
   public:
    request_describer(timeline& run, const application& app, const trace& log)
        : run_(run), requests_(app, log) {
        for (const traced_event& each : log.events()) {
            for (const request_part& part : requests_.in(each)) {
                if (part.ends) complete_.insert(key_of(each, part));
            }
        }
    }

    void describe(const traced_event& packet) {
        timeline_event& event = run_[packet.id.value];
        const std::span<const request_part> parts = requests_.in(packet);
        event.content = packet_text(packet, parts);
        event.clause.clear();
        const bool is_loss = packet.kind == event_kind::drop;
        if (packet.type->name == "tcp_reset" || (packet.type->name == "tcp_connect" && is_loss))
            event.request = event.content;
        event.is_reset = event.is_reply = packet.type->name == "tcp_reset";
        for (const request_part& part : parts) {
            // A request appears when it is complete, unless it is a stream that never ends.
            const bool is_stream = !complete_.contains(key_of(packet, part));
            const bool is_news = (part.ends || is_loss)
                                     ? shown_.emplace(packet.kind, key_of(packet, part)).second
                                     : is_stream && !part.is_repeat && !part.text.empty();
            if (!is_news || !event.request.empty()) continue;
            event.request = masked_output(part.name);
            event.is_reply = part.is_reply;
        }
        event.minor = event.request.empty();
    }

   private:
    timeline& run_;
    packet_requests requests_;
    std::set<request_key> complete_;
    std::set<std::pair<event_kind, request_key>> shown_;
};

/// Servers that send each other the same words again and again are not working on anything new.
void fold_heartbeats(timeline& run, const trace& log) {
    constexpr std::size_t heartbeats_min = 8;
    using series = std::tuple<node_id, node_id, std::uint32_t>;
    std::map<series, std::vector<std::size_t>> events;
    std::map<series, std::size_t> sends;
    std::set<node_id> clients;
    for (const traced_event& each : log.events()) {
        const timeline_event& event = run[each.id.value];
        if (each.kind == event_kind::spawn && event.column >= run.first_client)
            clients.insert(each.node);
        if (event.request.empty() || clients.contains(each.source.node) ||
            clients.contains(each.destination.node))
            continue;
        const series key{each.source.node, each.destination.node, wording_of(event.content)};
        events[key].push_back(event.number);
        sends[key] += each.kind == event_kind::send ? 1 : 0;
    }
    for (const auto& [key, numbers] : events) {
        if (sends[key] < heartbeats_min) continue;
        for (const std::size_t number : numbers)
            run[number].minor = run[number].is_heartbeat = true;
    }
}

void number_connections(timeline& run, const application& app, const trace& log) {
    if (!app.read_requests) return;
    const auto reader = app.read_requests();
    reader->omit_texts();
    for (const traced_event& each : log.events()) {
        timeline_event& event = run[each.id.value];
        if (each.type == nullptr) continue;
        if (each.kind == event_kind::send) {
            (void)reader->read(each.source.node, each.destination.node, *each.type,
                               log.payload(each));
            event.connection = reader->last_connection();
        } else if (event.origin != 0) {
            event.connection = run[event.origin].connection;
        }
    }
}

}  // namespace

bool is_request(const timeline_event& event) {
    return !event.request.empty() && is_one_of(event.kind, event_kind::deliver, event_kind::drop) &&
           event.origin != 0;
}

void describe_requests(timeline& run, const application& app, const outcome& result) {
    using enum event_kind;
    const trace& log = result.trace;
    request_describer packets(run, app, log);
    for (const traced_event& each : log.events()) {
        timeline_event& event = run[each.id.value];
        if (each.kind == note) {
            // The others are in words by now.
            if (event.text.ends_with(" notes")) event.minor = true;
        } else if (each.type != nullptr && std::ranges::count(packet_types, each.type->name) != 0) {
            packets.describe(each);
        } else if (is_one_of(each.kind, fire, send, deliver)) {
            event.minor = true;
        }
    }
    number_connections(run, app, log);
    fold_heartbeats(run, log);
    // Rows of the diagram that are hidden have no place at which an arrow could begin.
    for (const timeline_event& each : run.events) {
        if (!each.minor && each.origin != 0) run[each.origin].minor = false;
    }
    const std::uint64_t cited = result.citation.event;
    if (cited == 0 || cited > run.events.size() || !run[cited].clause.empty()) return;
    run[cited].text = run[cited].clause =
        run.columns[run[cited].column].name + ": " + legible(result.violation->kind);
    run[cited].content.clear();
}

}  // namespace partita::engine
