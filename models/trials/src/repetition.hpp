#pragma once

#include <partita/faults/event_site.hpp>
#include <partita/runtime/envelope.hpp>
#include <partita/runtime/trace_event.hpp>
#include <partita/text/digest_table.hpp>
#include <partita/text/hash.hpp>

namespace partita::detail {

/// Listens to a trial, and knows since when it only repeats itself: when a message, a timer or a
/// note last differed from the one before it of its type from there to there, or anything else
/// happened.
class repetition final : public observer {
   public:
    /// `next` is told of every event, too; it may be null.
    explicit repetition(observer* next) : next_(next) {}

    [[nodiscard]] observer* next() const { return next_; }
    void begin(time_point now) {
        since_ = now;
        listens_ = true;
    }
    [[nodiscard]] time_point since() const { return since_; }
    /// How many observable events there were.
    [[nodiscard]] const std::uint64_t& observable() const { return observable_; }

    event_id record(const trace_event& event) override {
        observable_ += site_of(event.kind).is_observable ? 1 : 0;
        if (listens_ && tells_news(event)) since_ = event.at;
        return next_ != nullptr ? next_->record(event) : event_id{};
    }

   private:
    [[nodiscard]] bool tells_news(const trace_event& event) {
        if (event.message == nullptr) return event.kind != event_kind::disk;
        const envelope& message = *event.message;
        const bool begins = event.kind == event_kind::send || event.kind == event_kind::local ||
                            event.kind == event_kind::note;
        if (!begins || message.type == nullptr) return false;
        const std::uint64_t ends = mix_bits(message.source.node.bits() ^ message.source.local) +
                                   (message.destination.node.bits() ^ message.destination.local);
        std::uint64_t& last = last_.insert(mix_bits(ends) ^ message.type->hash).value;
        const std::uint64_t before = std::exchange(last, digest_of(message.payload.bytes()));
        return before != last;
    }

    observer* next_;
    std::uint64_t observable_ = 0;
    bool listens_ = false;
    time_point since_;
    digest_table<std::uint64_t> last_;  // content, by type and ends
};

}  // namespace partita::detail
