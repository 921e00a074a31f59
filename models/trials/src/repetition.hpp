#pragma once

#include <partita/faults/event_site.hpp>
#include <partita/sim/event_groups.hpp>
#include <partita/text/digest_table.hpp>
#include <partita/text/hash.hpp>

namespace partita::detail {

/// Tracks since when a trial has only repeated itself. A message, timer or note is a repetition if
/// it equals the previous one with the same type, source and destination. Events without a message,
/// except disk operations, always count as new.
class repetition final : public observer {
   public:
    /// Forwards every event to `next`, which may be null.
    explicit repetition(observer* next) : next_(next) {}

    [[nodiscard]] observer* next() const { return next_; }
    void begin(time_point now) {
        since_ = now;
        is_active_ = true;
    }
    [[nodiscard]] time_point since() const { return since_; }
    /// How many observable events there were.
    [[nodiscard]] const std::uint64_t& observable() const { return observable_; }

    event_id record(const trace_event& event) override {
        // The order of a timer and a message that are due together follows that of their starts.
        const bool starts_timer = event.kind == event_kind::local && event.message->is_timer;
        observable_ += site_of(event.kind).is_observable || starts_timer ? 1 : 0;
        if (is_active_ && is_new_information(event)) since_ = event.at;
        return next_ != nullptr ? next_->record(event) : event_id{};
    }

   private:
    [[nodiscard]] bool is_new_information(const trace_event& event) {
        if (event.message == nullptr) return event.kind != event_kind::disk;
        const envelope& message = *event.message;
        const bool is_new_message =
            is_one_of(event.kind, event_kind::send, event_kind::local, event_kind::note);
        if (!is_new_message || message.type == nullptr) return false;
        const std::uint64_t endpoints =
            mix_bits(message.source.node.bits() ^ message.source.local) +
            (message.destination.node.bits() ^ message.destination.local);
        std::uint64_t& last = last_.insert(mix_bits(endpoints) ^ message.type->hash).value;
        const std::uint64_t previous = std::exchange(last, digest_of(message.payload.bytes()));
        return previous != last;
    }

    observer* next_;
    std::uint64_t observable_ = 0;
    bool is_active_ = false;
    time_point since_;
    digest_table<std::uint64_t> last_;  // payload digest, by type and endpoints
};

}  // namespace partita::detail
