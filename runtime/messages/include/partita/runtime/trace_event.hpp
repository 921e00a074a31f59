#pragma once

#include <cstdint>
#include <string_view>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

/// Kinds of trace events, the same on sockets and in simulation.
enum class event_kind : std::uint8_t {
    send,       ///< a message left an actor for another node
    local,      ///< a message, or a timer set, that stays on its node
    deliver,    ///< a message reached its actor
    fire,       ///< a timer reached its actor
    drop,       ///< a message was dropped; `text` is the reason
    delay,      ///< interposition held a message back
    duplicate,  ///< interposition added copies of a message
    rewrite,    ///< interposition altered a message
    spawn,      ///< an actor began
    exit,       ///< an actor ended
    crash,      ///< the node stopped and lost its memory
    restart,    ///< the node came back with its storage
    pause,      ///< the node stalled
    resume,     ///< the node resumed
    note,       ///< an application note (context::note)
    invoke,     ///< a command of the workload began
    respond,    ///< a command of the workload ended
    fault,      ///< a fault began or ended
    failure,    ///< user code threw or broke a runtime rule; see `text`
    bound,      ///< a bound was reached; `text` names it
    arrive,     ///< external input; see socket_node_options::clock
    disk,       ///< a disk operation is starting; `text` is its label without the node
    disk_fault  ///< a fault affected a disk operation
};
[[nodiscard]] std::string_view to_text(event_kind);

/// One event. `message` and `text` are valid only while it is being recorded.
struct trace_event {
    event_kind kind = event_kind::note;
    time_point at;
    node_id node;
    actor_id actor;                     ///< invalid for node events
    const envelope* message = nullptr;  ///< for events of a message
    event_id cause;                     ///< in addition to the node's previous event
    std::string_view text;
    /// For programs that read a trace: the name of a fault, such as `kill`, `partition` or
    /// `end partition`. Unlike the text, it is not part of the hash.
    std::string_view reason{};
    node_id subject{};  ///< the node that a fault affects, if it is one
};

/// Receives trace events.
class observer {
   public:
    virtual ~observer() = default;
    virtual event_id record(const trace_event&) = 0;
    /// The trial begins again, and its events so far do not count; see application::amend.
    virtual void discard_events() {}
};

}  // namespace partita
