#pragma once

#include <cstdint>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

enum class program_action : std::uint8_t {
    kill,    ///< SIGKILL to all processes of the program
    stop,    ///< SIGTERM to its first process, and `kill` after the grace period
    start,   ///< starts it again after `kill` or `stop`, as soon as it has ended
    freeze,  ///< SIGSTOP to all its processes
    thaw,    ///< SIGCONT to all its processes
};

enum class stream_action : std::uint8_t {
    reset,  ///< both ends of the packet's connection see a reset
    split,  ///< the program can read the first bytes of the packet before the rest arrives
    join,   ///< the packet's data becomes readable together with that of the next packet
};

/// The operating system of a node that runs a program, as faults see it. The functions may be
/// called from any code of the trial. They take effect before the program runs any further.
class machine_port {
   public:
    /// The rate of a clock that is right.
    static constexpr std::int64_t right_rate = 1'000'000;

    /// `grace` applies to `stop`. An action that does not fit the program's state has no effect.
    virtual void control(program_action, duration grace) = 0;
    /// Whether the program has started, and no fault is ending it or has ended it.
    [[nodiscard]] virtual bool is_running() const = 0;
    /// Whether the action applies to this message, which the node sends or is about to receive.
    [[nodiscard]] virtual bool fits(stream_action, const envelope& packet) const = 0;
    /// Requires: fits(). `split` and `join` are for the receiving node. `bytes` is the length of
    /// the first part for `split`; 0 selects the middle.
    virtual void alter_stream(stream_action, const envelope& packet, std::uint64_t bytes) = 0;
    /// Resets the oldest established connection with the peer, or with any node if it is empty.
    virtual void reset_connection(node_id peer) = 0;
    /// Call after node::set_clock(). `rate` is the microseconds that pass per real second.
    virtual void clock_changed(std::int64_t rate) = 0;

   protected:
    ~machine_port() = default;
};

}  // namespace partita
