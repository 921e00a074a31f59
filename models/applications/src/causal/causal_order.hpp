#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "../common/replicas.hpp"
#include "bugs.hpp"

namespace partita::causal_broadcast {

using message_id = common::deed;

/// A message with its sender's vector clock, which includes the message itself.
struct text {
    node_id from;
    common::vector_clock clock;
    std::string value;
    message_id id;

    [[nodiscard]] std::uint64_t number() const { return common::count_of(clock, from); }
};
PARTITA_MESSAGE(text, from, clock, value, id)

/// One node's vector clock of delivered messages, and its buffer of waiting ones. Does no I/O.
class causal_order {
   public:
    explicit causal_order(bug planted = {}) : bug_(planted) {}

    [[nodiscard]] const common::vector_clock& clock() const { return clock_; }
    /// Returns true if the clock covers the message.
    [[nodiscard]] bool has(const text& message) const {
        return message.number() <= common::count_of(clock_, message.from);
    }
    /// The clock of the next message of `self`.
    [[nodiscard]] common::vector_clock next(node_id self) const {
        common::vector_clock result = clock_;
        ++result[self];
        return result;
    }

    /// Buffers a message. Duplicates are dropped.
    void receive(const text& message) {
        if (has(message)) return;
        waiting_[{message.from, message.number()}] = message;
        if (bug_ != "receipt-counts") return;
        for (const auto& [node, count] : message.clock) {
            if (node != message.from) common::advance(clock_, node, count);
        }
    }

    /// Returns a deliverable message, if any, and marks it as delivered.
    [[nodiscard]] std::optional<text> take() {
        std::erase_if(waiting_, [this](const auto& each) { return has(each.second); });
        const auto due = std::ranges::find_if(
            waiting_, [this](const auto& each) { return is_deliverable(each.second); });
        if (due == waiting_.end()) return std::nullopt;
        text message = std::move(due->second);
        waiting_.erase(due);
        deliver(message);
        return message;
    }

    /// Marks a message as delivered without checking its dependencies.
    void deliver(const text& message) {
        if (bug_ == "overwritten-clock") {
            clock_ = message.clock;
        } else {
            common::join(clock_, message.clock);
        }
    }

   private:
    /// Returns true if this is the sender's next message and its dependencies are delivered.
    /// Requires: !has(message).
    [[nodiscard]] bool is_deliverable(const text& message) const {
        const bool is_next = message.number() == common::count_of(clock_, message.from) + 1;
        if (!is_next && bug_ != "gaps-allowed") return false;
        if (bug_ == "fifo-only") return true;
        return std::ranges::all_of(message.clock, [&](const auto& each) {
            return each.first == message.from ||
                   each.second <= common::count_of(clock_, each.first);
        });
    }

    bug bug_;
    common::vector_clock clock_;
    std::map<std::pair<node_id, std::uint64_t>, text> waiting_;
};

}  // namespace partita::causal_broadcast
