#include "actors/mailbox.hpp"

#include <algorithm>
#include <utility>

#include <partita/runtime/queue_limits.hpp>

#include "node_monitors.hpp"

namespace partita::detail {

bool is_reply_to_call(const envelope& message) {
    return message.is_reply && (message.correlation & node_requests::correlation_bit) == 0;
}

void mailbox::add(envelope_ptr message, event_kind arrival) {
    ++size_;
    bytes_ += weight_of(*message);
    total_ += weight_of(*message);
    queue& target = queues_[is_reply_to_call(*message) ? replies_key : message->type->hash];
    target.push_back({{std::move(message), arrival}, ++last_position_});
}

void mailbox::add_notice(envelope_ptr message, std::uint64_t count) {
    waiting*& slot = notices_[digest_of(message->payload.bytes())];
    if (slot == nullptr) {
        queue& target = queues_[message->type->hash];
        slot = &target.emplace_back(waiting{{std::move(message)}, ++last_position_});
    }
    slot->repeats += count;
}

mailbox::entry mailbox::take(const awaited& filter) {
    if (filter.correlation != 0) {
        const auto replies = queues_.find(replies_key);
        if (replies == queues_.end()) return {};
        const auto match = std::ranges::find_if(replies->second, [&](const waiting& each) {
            return each.content.message->correlation - filter.correlation < filter.correlations;
        });
        return match == replies->second.end() ? entry{} : remove(replies->second, match);
    }
    queue* oldest = nullptr;
    for (const std::uint64_t type : filter.types) {
        const auto it = queues_.find(type);
        if (it == queues_.end() || it->second.empty()) continue;
        if (oldest == nullptr || it->second.front().position < oldest->front().position)
            oldest = &it->second;
    }
    return oldest == nullptr ? entry{} : remove(*oldest, oldest->begin());
}

mailbox::entry mailbox::remove(queue& source, const queue::iterator& slot) {
    if (slot->repeats > 1) {
        --slot->repeats;
        envelope_ptr copy = pool_.copy(*slot->content.message);
        copy->is_copy = false;
        return {std::move(copy)};
    }
    entry result = std::move(slot->content);
    if (slot->repeats == 1) {
        notices_.erase(digest_of(result.message->payload.bytes()));
    } else {
        --size_;
        bytes_ -= weight_of(*result.message);
        total_ -= weight_of(*result.message);
    }
    source.erase(slot);
    return result;
}

void mailbox::drop_replies() {
    const auto it = queues_.find(replies_key);
    if (it == queues_.end()) return;
    while (!it->second.empty()) (void)remove(it->second, it->second.begin());
}

}  // namespace partita::detail
