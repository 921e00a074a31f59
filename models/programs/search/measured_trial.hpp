#pragma once

#include <string>
#include <vector>

#include <partita/schedules/trial.hpp>
#include <partita/trials/application.hpp>

namespace partita::detail {

enum class moment_kind : std::uint8_t {
    request,    ///< a client's data or connection arrives
    reply,      ///< data leaves for a client
    sync,       ///< of a file or a directory
    write,      ///< any other change of the disk
    message,    ///< between nodes, soon after one of the above or after new output
    heartbeat,  ///< any other packet between nodes
    output,     ///< the first event after a line that the node seldom prints
    time        ///< no event; some are spread over each trial
};
inline constexpr std::size_t moment_kinds = 8;

/// Something that has happened at a node.
struct moment {
    duration time{0};  ///< from the first step
    node_id node;
    moment_kind kind = moment_kind::time;
    std::string site{};  ///< empty for moment_kind::time
    node_id peer{};      ///< of a packet
    /// Equal for the moments of one node with the same peer and type, or the same verb and file.
    std::uint64_t series = 0;
};

/// When and where the programs of one trial were active.
struct measured_trial {
    measured_trial() = default;
    /// Requires: the report has a timeline. `nodes` are those that can fail.
    measured_trial(partita::schedule input, const trial_report&, const std::vector<node_id>& nodes);

    partita::schedule schedule;
    std::vector<moment> moments;  ///< by time
    /// From the first packet of a client to the last. The whole trial if there is none.
    duration work_begin{0};
    duration work_end{0};
    bool has_clients = false;
    bool has_datagrams = false;
    /// The time of each deviation's site, or the maximum if it was not met.
    std::vector<duration> deviation_times;
};

}  // namespace partita::detail
