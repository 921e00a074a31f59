#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/runtime/node.hpp>
#include <partita/sim/trace.hpp>

/// What the actors record about their messages. In a trial they write notes. A real node writes
/// files, which are complete even after SIGKILL.
namespace partita::traffic {

enum class method : std::uint8_t { send, call, broadcast, publish };
enum class guarantee : std::uint8_t { plain, reliable, causal, monotonic };
enum class reader : std::uint8_t { handler, fiber, slow };

inline constexpr duration call_timeout = std::chrono::minutes(2);

/// Numbered messages, from 1, of one actor that exists only to send them.
struct flow {
    actor_id sender;
    node_id target;   ///< of a send or call
    node_id witness;  ///< of causal order; see `hint` in actors.cpp
    traffic::method method = method::send;
    traffic::guarantee guarantee = guarantee::plain;
    traffic::reader reader = reader::handler;
    bool is_fiber = false;   ///< the sender
    bool knows_all = false;  ///< the sender's overlay
    std::uint32_t count = 0;
    std::uint32_t bytes = 0;
    std::int64_t gap_ns = 0;  ///< after every ten messages
};
PARTITA_MESSAGE(flow, sender, target, witness, method, guarantee, reader, is_fiber, knows_all,
                count, bytes, gap_ns)

/// Each topic lacks some subscribers, so that its trees have branches to prune.
[[nodiscard]] constexpr bool subscribes(std::size_t node_index, reader style) {
    return (node_index + static_cast<std::size_t>(style)) % 4 != 3;
}

enum class step : std::uint8_t {
    began,
    sent,
    finished,
    rejected,  ///< the runtime threw std::logic_error
    received,
    misattributed,  ///< sender() or its name was wrong, or a reply was for another call
    overtaken,      ///< received after a message that it causally precedes
    refused,        ///< `undelivered` without a try
    abandoned,      ///< `undelivered` after a try
    answered,
    unanswered,
    transmitted,  ///< the number is how many more times its reliable messages left the node
    dropped,      ///< by a fault or on its way, according to the trace
    discarded,    ///< by the node of its destination, for example as a duplicate
    relinked,     ///< of no flow: an overlay with partial views has opened or closed a connection
};

/// One step of a flow. The steps without a message of their own have the number 0.
struct entry {
    traffic::step step = step::began;
    actor_id sender;
    actor_id peer;  ///< the actor that received the message, or the destination of a lost one
    std::uint32_t number = 0;
};
PARTITA_MESSAGE(entry, step, sender, peer, number)

/// Entries that differ only in their numbers, which are consecutive or all 0.
struct entry_range {
    entry first;
    std::uint32_t count = 1;
    time_point time;  ///< of the first; the others follow within a second
};

/// The ranges of one step, sender and peer are in the order in which they happened.
struct journal {
    std::vector<flow> flows;
    std::vector<entry_range> ranges;
};

/// From now on, this process records into new files of that folder.
void record_into(const std::filesystem::path& folder, const node& here);
[[nodiscard]] bool is_simulated();
/// Thread-safe.
void record(context&, const flow&);
void record(context&, const entry&);

[[nodiscard]] journal journal_in(const std::filesystem::path& folder);
[[nodiscard]] journal journal_in(const trace&);

}  // namespace partita::traffic
