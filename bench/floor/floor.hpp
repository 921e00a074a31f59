#pragma once

#include <boost/context/fiber.hpp>
#include <boost/context/fixedsize_stack.hpp>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <queue>
#include <utility>
#include <vector>

/// The floor: a minimal actor simulator that gives a lower bound for the cost of a message. Each
/// message takes a binary heap operation, a malloc and a free, a seeded fault decision, a trace
/// append and, with fibers, two context switches. There is no addressing, encoding, interposition
/// or hashing, so the difference to Partita is the cost of those features.
namespace partita::bench {

/// Pairs of actors that exchange 64 bytes indefinitely.
class floor_simulator {
   public:
    enum class actors { handlers, fibers };

    floor_simulator(std::size_t pairs, actors kind) : mailboxes_(2 * pairs) {
        trace_.reserve(trace_records_max);
        if (kind == actors::fibers) start_fibers();
        for (std::uint32_t pair = 0; pair < pairs; ++pair) send(2 * pair, 2 * pair + 1, {});
    }
    ~floor_simulator() {
        for (; !queue_.empty(); queue_.pop()) std::free(queue_.top().payload);
    }
    floor_simulator(const floor_simulator&) = delete;
    floor_simulator& operator=(const floor_simulator&) = delete;

    /// Delivers one message.
    void step() {
        const event next = queue_.top();
        queue_.pop();
        now_ = next.time;
        const std::uint32_t destination = next.payload->destination;
        if (fibers_.empty()) {
            reply(*next.payload);
        } else {
            mailboxes_[destination] = next.payload;
            fibers_[destination] = std::move(fibers_[destination]).resume();
        }
        std::free(next.payload);
    }

   private:
    struct body {
        char bytes[64] = {};
    };
    struct message {
        std::uint32_t source;
        std::uint32_t destination;
        body content;
    };
    struct event {
        std::uint64_t time;
        std::uint64_t sequence;
        message* payload;
        bool operator<(const event& other) const {
            return time != other.time ? time > other.time : sequence > other.sequence;
        }
    };
    struct record {
        std::uint64_t time;
        std::uint32_t source;
        std::uint32_t destination;
        std::uint32_t lost;
    };
    static constexpr std::size_t trace_records_max = 1u << 20;

    void start_fibers() {
        for (std::size_t index = 0; index < mailboxes_.size(); ++index) {
            auto serve = [this, index](boost::context::fiber&& resumer) {
                for (;;) {
                    resumer = std::move(resumer).resume();
                    reply(*mailboxes_[index]);
                }
                return std::move(resumer);
            };
            fibers_.emplace_back(std::allocator_arg, boost::context::fixedsize_stack(32 * 1024),
                                 serve);
            fibers_.back() = std::move(fibers_.back()).resume();
        }
    }
    void reply(const message& received) {
        send(received.destination, received.source, received.content);
    }
    void send(std::uint32_t source, std::uint32_t destination, const body& content) {
        auto* const outgoing = static_cast<message*>(std::malloc(sizeof(message)));
        *outgoing = {source, destination, content};
        const std::uint64_t random_bits = next_random();
        const std::uint64_t delay = 1'000 + random_bits % 1'000;
        if (trace_.size() == trace_records_max) trace_.clear();
        trace_.push_back({now_, source, destination, (random_bits >> 40) % 1'000'000 == 0});
        queue_.push({now_ + delay, sequence_++, outgoing});
    }
    /// splitmix64.
    std::uint64_t next_random() {
        std::uint64_t bits = (random_ += 0x9e3779b97f4a7c15ULL);
        bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9ULL;
        bits = (bits ^ (bits >> 27)) * 0x94d049bb133111ebULL;
        return bits ^ (bits >> 31);
    }

    std::priority_queue<event> queue_;
    std::uint64_t now_ = 0;
    std::uint64_t sequence_ = 0;
    std::uint64_t random_ = 1;
    std::vector<record> trace_;
    std::vector<const message*> mailboxes_;
    std::vector<boost::context::fiber> fibers_;
};

}  // namespace partita::bench
