#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/runtime/call_port.hpp>
#include <partita/runtime/request_reader.hpp>

/// The calls between the machines of one trial, as the machines that serve them see them. See
/// program::logs_calls. It is no part of the trace.
namespace partita {

/// Many events have the same time, so each also has a position, which counts from 1.
struct log_moment {
    std::uint64_t position = 0;
    time_point time{};
};

struct logged_call {
    node_id caller;
    node_id callee;
    std::string name;  ///< see request_part
    request_protocol protocol = request_protocol::unknown;
    bool is_idempotent = false;
    std::uint64_t content = 0;  ///< a digest of its beginning, without the headers
    log_moment begin{};
    /// When the callee's program began its reply, or ended the connection or itself.
    std::optional<log_moment> handled{};
    /// When the caller had an answer or an error on its way, or gave up.
    std::optional<log_moment> end{};
    std::optional<proxy_fault> fault{};
    /// The program has replied without an error, even if a fault has kept that from the caller.
    bool is_accepted = false;
    bool has_failed = false;  ///< for the caller: no reply, or 429 or a status from 500 on
    /// The caller has left before the reply. A server may then close, although its code goes on.
    bool is_abandoned = false;
    bool is_stream = false;  ///< the caller has sent further messages in this call of gRPC
};

struct logged_change {
    node_id node;
    std::uint64_t position = 0;
    bool is_sync = false;  ///< otherwise a file has been written
    time_point time{};
    /// Its name without the directory. Empty for the sync of a directory or of the whole disk.
    std::string file{};
    std::uint64_t content = 0;  ///< a digest of the offset and the bytes, or of the names
};

struct call_log {
    std::vector<logged_call> calls{};      ///< by their beginning
    std::vector<logged_change> changes{};  ///< of the disks, by position
    /// By caller and callee: when the caller last failed to connect, or lost a connection.
    std::map<std::pair<node_id, node_id>, time_point> broken_links{};
    std::uint64_t last_position = 0;

    [[nodiscard]] log_moment next(time_point now) { return {++last_position, now}; }
};

}  // namespace partita
