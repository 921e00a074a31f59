#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/message.hpp>
#include <partita/runtime/trace_event.hpp>

namespace partita {

struct program_failure;

/// Which events a trace stores. The hash does not depend on this.
enum class trace_detail : std::uint8_t {
    notes,   ///< notes, commands, faults, failures and bounds
    events,  ///< every event, without message contents
    full,    ///< every event with its payload
};

/// A stored trace event.
struct traced_event {
    event_kind kind = event_kind::note;
    event_id id;  ///< its number in the whole trace, kept or not
    event_id cause;
    time_point at;
    node_id node;
    actor_id actor;
    // Set only for message events.
    const message_type* type = nullptr;
    actor_id source;
    actor_id destination;
    partita::channel channel;
    std::uint64_t ordinal = 0;
    std::uint32_t text_at = 0;
    std::uint32_t text_size = 0;
    std::uint32_t payload_at = 0;
    std::uint32_t payload_size = 0;
    std::uint32_t reason_size = 0;  ///< the reason follows the text
    node_id subject{};              ///< see trace_event
};

/// Returns the message's label in schedules, `n1 -> n2 commit #1`. A local message has no ordinal.
/// Requires: a message event.
[[nodiscard]] std::string message_label(const traced_event&);

/// The events of a trial, in order. An event depends on `cause` and on the previous event of its
/// node. The rolling hash covers the names, times and contents of all events, stored or not, and is
/// equal across processes and builds.
class trace {
   public:
    explicit trace(trace_detail detail = trace_detail::full) : detail_(detail) {}

    event_id append(const trace_event&);
    void clear(trace_detail);

    /// Attaches a failure to the last event. Unlike the content of a note, it is not part of the
    /// hash, so it can improve from release to release. Its machine may still complete it. A trace
    /// that comes from a worker process has none.
    void attach_failure(std::shared_ptr<const program_failure>);
    /// Null if the event has none.
    [[nodiscard]] const program_failure* failure_at(const traced_event&) const;

    [[nodiscard]] std::uint64_t hash() const;
    /// How many events happened.
    [[nodiscard]] std::uint64_t size() const { return count_; }
    [[nodiscard]] trace_detail detail() const { return detail_; }
    [[nodiscard]] std::span<const traced_event> events() const { return events_; }
    [[nodiscard]] std::string_view text(const traced_event&) const;
    /// The name of a fault (see trace_event), or why a message was lost. Empty for other events.
    [[nodiscard]] std::string_view reason(const traced_event&) const;
    [[nodiscard]] std::span<const std::byte> payload(const traced_event&) const;
    /// The message with its field names, or its type when the content was not kept.
    [[nodiscard]] std::string message_text(const traced_event&) const;
    /// One line: time, node, kind, message, text.
    [[nodiscard]] std::string line(const traced_event&) const;

    /// A note of type T with its node and time. notes() returns them in order.
    template <described T>
    struct noted {
        node_id node;
        time_point at;
        T value;
    };
    template <described T>
    [[nodiscard]] std::vector<noted<T>> notes() const {
        std::vector<noted<T>> matches;
        for (const traced_event& event : events_) {
            if (event.kind != event_kind::note || event.type->hash != message_type_of<T>.hash)
                continue;
            T value{};
            if (decode(payload(event), value))
                matches.push_back({event.node, event.at, std::move(value)});
        }
        return matches;
    }

   private:
    void keep(const trace_event&);

    trace_detail detail_;
    std::uint64_t hash_ = 0x7061727469746121ULL;
    std::uint64_t count_ = 0;
    std::vector<traced_event> events_;
    std::string texts_;
    std::vector<std::byte> payloads_;
    std::map<std::uint64_t, std::shared_ptr<const program_failure>> failures_;  // by event
};

/// The first difference between two traces: the event number and both events as lines ("(nothing)"
/// if a trace has ended).
struct divergence {
    std::uint64_t event = 0;
    std::string first;
    std::string second;
};
/// Returns nullopt for equal traces. Requires: both use trace_detail::full.
[[nodiscard]] std::optional<divergence> first_divergence(const trace&, const trace&);

}  // namespace partita
