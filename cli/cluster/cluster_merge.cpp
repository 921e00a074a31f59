#include "cluster_merge.hpp"

#include <algorithm>
#include <map>
#include <optional>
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
struct entry {
    time_point at;
    std::size_t stream = 0;
    const trace* source = nullptr;
    const traced_event* event = nullptr;
    std::string_view reason{};  ///< of a loss that no process recorded
};

class merger {
   public:
    merger(const trace& own, const std::vector<const trace*>& traces, time_point end) {
        add(own, time_point::max());
        for (const trace* each : traces) add(*each, end);
        for (const entry& each : entries_) take_down(each);
        order_after_sends();
        add_losses(own);
        std::stable_sort(entries_.begin(), entries_.end(),
                         [](const entry& one, const entry& other) { return one.at < other.at; });
    }

    [[nodiscard]] trace whole() {
        trace merged;
        for (const entry& each : entries_) append(each, merged);
        return merged;
    }

   private:
    void add(const trace& trace, time_point end) {
        for (const traced_event& each : trace.events()) {
            if (each.at <= end) entries_.push_back({each.at, streams_, &trace, &each});
        }
        ++streams_;
    }

    void take_down(const entry& each) {
        const auto key = identity_of(*each.event);
        if (!key) return;
        if (each.event->kind == event_kind::send) sends_.emplace(*key, each);
        if (ends_message(each.event->kind)) ended_[*key] = true;
    }

    /// All processes share a clock, but CPUs may differ by a few nanoseconds.
    void order_after_sends() {
        std::vector<time_point> latest(streams_);
        for (entry& each : entries_) {
            const auto key = identity_of(*each.event);
            if (key && ends_message(each.event->kind)) {
                const auto sent = sends_.find(*key);
                if (sent != sends_.end()) {
                    each.at = std::max(each.at, sent->second.at + duration{1});
                }
            }
            each.at = latest[each.stream] = std::max(each.at, latest[each.stream]);
        }
    }

    void add_losses(const trace& own) {
        for (const auto& [key, sent] : sends_) {
            if (ended_.contains(key)) continue;
            const auto lost = lost_at(own, std::get<1>(key), sent.at);
            if (lost) entries_.push_back({*lost, streams_, sent.source, sent.event, "node down"});
        }
    }

    /// Returns when a message was lost because its destination was down, if it was.
    [[nodiscard]] static std::optional<time_point> lost_at(const trace& own, node_id receiver,
                                                           time_point sent) {
        bool down = false;
        for (const traced_event& each : own.events()) {
            if (each.node != receiver) continue;
            if (each.at >= sent && down) return sent;
            if (each.kind == event_kind::crash && each.at >= sent) return each.at;
            if (each.kind == event_kind::crash) down = true;
            if (each.kind == event_kind::restart) down = false;
        }
        return down ? std::optional(sent) : std::nullopt;
    }

    void append(const entry& each, trace& out) {
        const traced_event& original = *each.event;
        envelope message;
        message.source = original.source;
        message.destination = original.destination;
        message.type = original.type;
        message.channel = original.channel;
        message.ordinal = original.ordinal;
        message.payload.assign(each.source->payload(original));
        trace_event event{original.kind, each.at, original.node, original.actor, nullptr, {}, {}};
        event.text = each.source->text(original);
        if (!each.reason.empty()) {
            event = {event_kind::drop,     each.at, original.destination.node,
                     original.destination, nullptr, {},
                     each.reason};
        }
        if (original.type != nullptr || original.source.valid()) event.message = &message;
        event.cause = cause_of(each, event.kind);
        const event_id id = out.append(event);
        numbers_[{each.stream, original.id.value}] = id;
        if (event.kind != event_kind::send) return;
        if (const auto key = identity_of(original)) sent_as_[*key] = id;
    }

    [[nodiscard]] event_id cause_of(const entry& each, event_kind kind) const {
        if (const auto key = identity_of(*each.event); key && ends_message(kind)) {
            const auto sent = sent_as_.find(*key);
            if (sent != sent_as_.end()) return sent->second;
        }
        const auto local = numbers_.find({each.stream, each.event->cause.value});
        return local == numbers_.end() ? event_id{} : local->second;
    }

    std::vector<entry> entries_;
    std::size_t streams_ = 0;
    std::map<identity, entry> sends_;
    std::map<identity, bool> ended_;
    std::map<std::pair<std::size_t, std::uint64_t>, event_id> numbers_;
    std::map<identity, event_id> sent_as_;
};

}  // namespace

trace merge(const trace& own, const std::vector<const trace*>& traces, time_point end) {
    return merger(own, traces, end).whole();
}

}  // namespace partita::cli
