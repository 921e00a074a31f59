#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include <partita/runtime/fiber_context.hpp>
#include <partita/runtime/trace_event.hpp>

namespace partita::detail {

/// Whether a fiber's call waits for it. Replies to request() are treated as ordinary messages.
[[nodiscard]] bool is_reply_to_call(const envelope&);

/// The messages that a fiber has not received yet. Each type has a queue of its own, so that a
/// selective receive does not look at the others.
class mailbox {
   public:
    struct entry {
        envelope_ptr message;
        event_kind arrival = event_kind::deliver;
    };

    /// Keeps its weight added to `total`, which must outlive it.
    mailbox(envelope_pool& pool, std::uint64_t& total) : pool_(pool), total_(total) {}
    ~mailbox() { total_ -= bytes_; }
    mailbox(const mailbox&) = delete;
    mailbox& operator=(const mailbox&) = delete;

    void add(envelope_ptr, event_kind arrival);
    /// Adds a message `count` times. Equal notices share one entry, and weigh nothing: a fiber
    /// need not receive them.
    void add_notice(envelope_ptr, std::uint64_t count);
    /// The number of different notices.
    [[nodiscard]] std::size_t notices() const { return notices_.size(); }
    /// Removes the oldest message that matches. The result has none if there is no match.
    [[nodiscard]] entry take(const awaited&);
    void drop_replies();

    /// Both without notices.
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

   private:
    struct waiting {
        entry content;
        std::uint64_t position = 0;
        std::uint64_t repeats = 0;  // only of a notice
    };
    using queue = std::deque<waiting>;
    static constexpr std::uint64_t replies_key = 0;

    [[nodiscard]] entry remove(queue&, const queue::iterator&);

    envelope_pool& pool_;
    std::uint64_t& total_;
    std::map<std::uint64_t, queue> queues_;      // by the hash of the type
    std::map<std::uint64_t, waiting*> notices_;  // by the digest of the payload
    std::uint64_t last_position_ = 0;
    std::size_t size_ = 0;
    std::uint64_t bytes_ = 0;
};

}  // namespace partita::detail
