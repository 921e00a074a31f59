#pragma once

#include <cstdint>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

/// What a proxy in front of a program can do to a call; see docs/programs/calls.md.
enum class proxy_fault : std::uint8_t {
    reject,   ///< answers with an error, and keeps the request from the program
    replace,  ///< lets the program handle the request, and answers with an error in its place
    hang,     ///< lets the program handle the request, and passes no reply on
};

struct call_failure {
    proxy_fault fault = proxy_fault::reject;
    std::uint16_t status = 0;  ///< of HTTP; not used by `hang`
    bool operator==(const call_failure&) const = default;
};

/// A machine_port that also derives from this lets a fault affect the calls that it serves.
class call_port {
   public:
    /// Whether the node is about to receive the packet, and the fault can apply to a request in it.
    [[nodiscard]] virtual bool can_fail(proxy_fault, const envelope& packet) const = 0;
    /// Applies to all requests that begin in the packet. Requires: can_fail().
    virtual void fail_call(call_failure, const envelope& packet) = 0;
    /// Begins or ends the failure of all new calls of the peer, or of any node if it is empty.
    virtual void fail_calls(call_failure, node_id peer, bool enabled) = 0;
    /// Resets the connections on which a call hangs.
    virtual void end_hangs() = 0;

   protected:
    ~call_port() = default;
};

}  // namespace partita
