#include "cluster_merge.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>

namespace partita::cli {
namespace {

/// Identifies a message across all processes.
using identity =
    std::tuple<node_id, node_id, std::uint64_t /*channel*/, std::uint64_t /*type*/, std::uint64_t>;

std::optional<identity> identity_of(const traced_event& event) {
    if (event.type == nullptr || event.ordinal == 0) return std::nullopt;
    return identity{event.source.node, event.destination.node, event.channel.hash, event.type->hash,
                    event.ordinal};
}

bool ends_message(event_kind kind) {
    return kind == event_kind::deliver || kind == event_kind::drop;
}

/// An event and the trace it came from.
struct merge_entry {
    time_point time;
    const trace* source = nullptr;
    const traced_event* event = nullptr;
    bool is_loss = false;  ///< stands for the unrecorded loss of the message that `event` sends
};

/// Returns when a message was lost because its destination was down, if it was.
std::optional<time_point> loss_time(const trace& parent, node_id receiver, time_point sent) {
    bool down = false;
    for (const traced_event& each : parent.events()) {
        if (each.node != receiver) continue;
        if (each.at >= sent && down) return sent;
        if (each.kind == event_kind::crash && each.at >= sent) return each.at;
        if (each.kind == event_kind::crash) down = true;
        if (each.kind == event_kind::restart) down = false;
    }
    return down ? std::optional(sent) : std::nullopt;
}

/// Moves each delivery after its send, and adds the losses. All processes share a clock, but CPUs
/// may differ by a few nanoseconds. Requires: the entries of each trace are consecutive.
void match_messages(std::vector<merge_entry>& entries, const trace& parent) {
    std::map<identity, merge_entry> sends;
    for (const merge_entry& each : entries) {
        const auto key = identity_of(*each.event);
        if (key && each.event->kind == event_kind::send) sends.emplace(*key, each);
    }
    std::set<identity> ended;
    const merge_entry* previous = nullptr;
    for (merge_entry& each : entries) {
        if (const auto key = identity_of(*each.event); key && ends_message(each.event->kind)) {
            ended.insert(*key);
            if (sends.contains(*key))
                each.time = std::max(each.time, sends.at(*key).time + duration{1});
        }
        if (previous != nullptr && previous->source == each.source)
            each.time = std::max(each.time, previous->time);
        previous = &each;
    }
    for (const auto& [key, send] : sends) {
        if (ended.contains(key)) continue;
        if (const auto time = loss_time(parent, send.event->destination.node, send.time))
            entries.push_back({*time, send.source, send.event, true});
    }
}

event_id append(trace& merged, const merge_entry& entry, event_id cause) {
    const traced_event& event = *entry.event;
    envelope message;
    message.source = event.source;
    message.destination = event.destination;
    message.type = event.type;
    message.channel = event.channel;
    message.ordinal = event.ordinal;
    message.payload.assign(entry.source->payload(event));
    if (entry.is_loss) {
        return merged.append({event_kind::drop, entry.time, event.destination.node,
                              event.destination, &message, cause, "node down"});
    }
    const bool has_message = event.type != nullptr || event.source.valid();
    return merged.append({event.kind, entry.time, event.node, event.actor,
                          has_message ? &message : nullptr, cause, entry.source->text(event)});
}

}  // namespace

trace merge(const trace& parent, const std::vector<const trace*>& traces, time_point end) {
    std::vector<merge_entry> entries;
    for (const traced_event& each : parent.events()) entries.push_back({each.at, &parent, &each});
    for (const trace* source : traces) {
        for (const traced_event& each : source->events()) {
            if (each.at <= end) entries.push_back({each.at, source, &each});
        }
    }
    match_messages(entries, parent);
    std::ranges::stable_sort(entries, {}, &merge_entry::time);

    trace merged;
    std::map<std::pair<const trace*, std::uint64_t>, event_id> new_ids;
    std::map<identity, event_id> send_ids;
    for (const merge_entry& each : entries) {
        const traced_event& event = *each.event;
        const auto key = identity_of(event);
        const bool follows_send =
            key && (each.is_loss || ends_message(event.kind)) && send_ids.contains(*key);
        const event_id cause =
            follows_send ? send_ids.at(*key) : new_ids[{each.source, event.cause.value}];
        const event_id id = append(merged, each, cause);
        if (each.is_loss) continue;
        new_ids[{each.source, event.id.value}] = id;
        if (key && event.kind == event_kind::send) send_ids[*key] = id;
    }
    return merged;
}

}  // namespace partita::cli
