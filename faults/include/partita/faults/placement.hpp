#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/runtime/request_reader.hpp>

namespace rc {
template <typename T>
class Gen;
}  // namespace rc

/// The part of a fault's row that the random search reads: at which moments of a
/// measured trial it places the fault, and which lines of a schedule it writes there.
namespace partita {

enum class moment_kind : std::uint8_t {
    request,    ///< a client's data or connection arrives
    reply,      ///< data leaves for a client
    sync,       ///< of a file or a directory
    write,      ///< any other change of the disk
    message,    ///< between nodes, soon after one of the above or after new output
    heartbeat,  ///< any other packet between nodes
    output,     ///< the first event after a line that the node seldom prints
    idle,       ///< no event: between two packets of an open connection
    time,       ///< no event; some are spread over each trial
    event       ///< any site of an actor
};

/// Something that has happened at a node.
struct moment {
    duration time{0};  ///< from the first step
    node_id node;
    moment_kind kind = moment_kind::time;
    site_label site{};  ///< empty if there is no event
    node_id peer{};     ///< of a packet or a connection
    /// Identifies its class of site. Equal for the moments that repeat one activity: the same
    /// request between two services, or the same operation on one kind of file.
    std::uint64_t series = 0;
    std::uint32_t unsynced_writes = 0;  ///< of a sync: to its file
    /// Of an idle connection: 1 if it is the oldest with that peer, and so on. 0: not known.
    std::uint32_t connection_rank = 0;
    bool has_children = false;  ///< see child_port
    // Of a packet; see site_traffic.
    std::uint32_t connection = 0;
    request_protocol protocol = request_protocol::unknown;
    bool begins_request = false;
    bool begins_reply = false;

    /// Whether the node receives a request of another server.
    [[nodiscard]] bool receives_call() const {
        return begins_request && (kind == moment_kind::message || kind == moment_kind::heartbeat) &&
               site.parts().is_at_receive();
    }
};

/// One fault as lines of a schedule.
struct placed_fault {
    duration time{0};  ///< of the step, or of the deviation's site
    std::variant<fault_step, deviation> line;
    std::optional<duration> length;  ///< of its effect; nullopt: permanent
    /// Deviations that only change the effect of the line.
    std::vector<deviation> details{};
};

/// The inputs for placing one fault. Functions that take them must run within rc::gen::exec.
struct placement_draw {
    fault_kind kind;
    const moment& place;
    std::span<const moment> moments;  ///< of the trial that `place` belongs to, by time
    const fault_plan& plan;
    const std::vector<node_id>& nodes;
    const std::vector<fault_step>& custom;  ///< see fault_draw
    duration wanted_length;

    /// That, or one of the plan's sizes if it has any. Nullopt: permanent.
    [[nodiscard]] std::optional<duration> length() const;
    /// The peer of the moment, or any other node if that is a client. Requires: two nodes.
    [[nodiscard]] node_id peer() const;
    /// The time of a step that must be in effect at the moment.
    [[nodiscard]] duration just_before() const;
    /// `VERB SITE [KEYWORD LENGTH]`. Requires: the moment has a site.
    [[nodiscard]] placed_fault at_site(std::string verb, std::string keyword,
                                       std::optional<duration> length) const;
    /// `VERB SITE`, for a fault that takes no time. Requires: the moment has a site.
    [[nodiscard]] placed_fault at_site(std::string verb) const;
};

inline constexpr std::string_view torn_write_name = "torn write";

struct fault_placement {
    std::string_view name = detail::unstated;  ///< in the inventory of a search: `power loss`
    /// Whether the fault can act at that moment.
    bool (*suits)(const moment&) = detail::unstated;
    std::size_t nodes_min = detail::unstated;
    /// Whether a search applies it to several nodes at once, as node_step().
    bool hits_several_nodes = detail::unstated;
    /// Whether the search also tries it at the sites that only follow another fault.
    bool interrupts_recovery = detail::unstated;
    rc::Gen<placed_fault> (*generator)(const placement_draw&) = detail::unstated;
    /// Whether a plan that allows the kind allows this form of it. Null: always.
    bool (*is_in_plan)(const fault_plan&) = nullptr;
    /// Another form of the kind, which the inventory counts separately.
    const fault_placement* next = nullptr;
};

/// How long the action keeps its effect. Nullopt: until the trial settles.
[[nodiscard]] std::optional<duration> length_of(const site_action&);
/// `fault NAME NODE`, in the first form of the kind. Requires: it has a window_form.
[[nodiscard]] fault_step node_step(fault_kind, node_id);

// Parts that many rows share.
/// All but those of idle connections.
[[nodiscard]] bool suits_every_moment(const moment&);
/// Whether the node sends or receives data of a TCP connection.
[[nodiscard]] bool suits_stream_data(const moment&);
/// Whether the node receives a call in HTTP or gRPC that is not encrypted.
[[nodiscard]] bool suits_http_call(const moment&);
/// `VERB SITE for LENGTH` in the first form of the kind, or a step if the moment has no site.
[[nodiscard]] placed_fault place_at_node(const placement_draw&);

/// Whether the line makes an operation of a disk fail, which a server need not survive.
[[nodiscard]] bool is_disk_error(const fault_step&);
[[nodiscard]] bool is_disk_error(const deviation&);

/// A random part of the node's unsynced changes, for a power loss at the moment.
[[nodiscard]] std::vector<deviation> draw_kept_changes(const placement_draw&);
/// The latest writes are withheld, or only their sizes or only their data survive. Any number
/// selects one of those.
[[nodiscard]] std::vector<deviation> unordered_changes(const placement_draw&, std::uint64_t choice);
/// Damage to one file that the node has written, for a power loss at the moment. May be empty.
[[nodiscard]] std::vector<deviation> draw_damage_at_rest(const placement_draw&);
/// All unsynced changes but the last write, and a part of that. Empty if no write is unsynced.
[[nodiscard]] std::vector<deviation> draw_torn_changes(const placement_draw&);

}  // namespace partita
