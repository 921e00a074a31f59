#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/workers/isolation.hpp>

/// Shows what the threads of a node did around its stalls.
namespace partita::engine {

/// A stall, or the system calls that one thread completed without a switch.
struct thread_turn {
    duration time_ns{0};
    std::uint32_t thread = 0;  ///< 0: turns are left out here
    std::string text;
    bool is_stall = false;
};
PARTITA_MESSAGE(thread_turn, time_ns, thread, text, is_stall)

struct thread_lanes {
    std::string node;
    std::vector<thread_turn> turns;
};
PARTITA_MESSAGE(thread_lanes, node, turns)

/// Runs the trial once more with its system calls. Returns an entry for each node with a stall.
[[nodiscard]] std::vector<thread_lanes> thread_lanes_of(const application&, const schedule&,
                                                        const isolation_options&);

/// Returns a paragraph for each of the first stalls of a failing schedule, which names the two
/// operations whose order it has changed. Runs some tens of trials.
[[nodiscard]] std::vector<std::string> changed_order_paragraphs(const application&, const schedule&,
                                                                const isolation_options&);

/// A table with a column for each thread, in lines of at most this width.
[[nodiscard]] std::string format_lanes(const thread_lanes&, std::size_t columns);

}  // namespace partita::engine
