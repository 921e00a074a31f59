#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <tl/expected.hpp>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/membership_strategy.hpp>
#include <partita/runtime/message.hpp>
#include <partita/runtime/payload.hpp>
#include <partita/runtime/peer.hpp>

namespace partita {

// ---- events ------------------------------------------------------------------------------------

/// The first event; sent once.
struct overlay_started {
    std::uint64_t seed = 0;  ///< for the overlay's random choices
};
/// A request to join `contact`, whose `id` or `address` may be empty, but not both.
struct join_asked {
    peer_spec contact;
    bool is_down = false;  ///< a member of the previous overlay; join it when it is up again
};
/// A request to remove a node, possibly this one.
struct leave_asked {
    node_id who;
    std::uint64_t life = 0;  ///< ignored if the member's incarnation is later than this; 0: any
};
/// A connection to that node is up, asked for by either side.
struct peer_found {
    peer_spec peer;
    std::uint64_t incarnation = 0;
};
struct peer_lost {
    node_id peer;
    bool is_well = false;  ///< closed because neither side needs the connection
};
/// Identifies a contact that was dialled by address only. It may be connected already.
struct contact_known {
    std::string address;
    node_id id;
};
/// A message from another node's overlay.
struct peer_said {
    node_id from;
    const message_type* type = nullptr;
    const payload* content = nullptr;
};
struct overlay_tick {};
/// One of overlay_actions::timers has expired.
struct overlay_timer {
    std::uint32_t which = 0;
};
using overlay_event = std::variant<overlay_started, join_asked, leave_asked, peer_found, peer_lost,
                                   contact_known, peer_said, overlay_tick, overlay_timer>;

// ---- actions -----------------------------------------------------------------------------------

/// A message to another node's overlay. Each overlay defines its own types.
struct overlay_message {
    node_id to;
    const message_type* type = nullptr;
    payload content;
    /// A datagram needs no connection and goes to `address`, if set. Failure to deliver it is
    /// reported as peer_lost.
    bool is_letter = false;
    std::string address{};

    template <described T>
    [[nodiscard]] static overlay_message of(node_id peer, const T& message) {
        overlay_message result{.to = peer, .type = &message_type_of<T>, .content = {}};
        encode(result.content, message);
        return result;
    }
};

/// Actions, executed in field order.
struct overlay_actions {
    std::vector<overlay_message> messages;
    std::vector<peer_spec> connect;   ///< and keep connected
    std::vector<node_id> disconnect;  ///< close, even if incoming, and stop requesting
    std::vector<node_id> release;     ///< stop requesting; open while the peer requests it
    std::vector<node_id> joined;      ///< added to members()
    std::vector<node_id> left;        ///< removed from members()
    std::optional<duration> tick;     ///< delay until the next tick, if one is needed
    /// Each comes back as an overlay_timer of that number.
    std::vector<std::pair<duration, std::uint32_t>> timers;
    bool understood = true;  ///< false: unknown or undecodable message
};

/// Decides membership, connections and routing. Chosen when a node starts, independently of the
/// application. A state machine without ports: handle() returns the messages to send and the
/// connection changes. Owned by its node.
class overlay {
   public:
    virtual ~overlay() = default;
    /// The sorted members, including this node. Valid until the next handle().
    [[nodiscard]] virtual const std::vector<node_id>& members() const = 0;
    /// The next neighbour towards `destination`, or nullopt if there is no route.
    [[nodiscard]] virtual std::optional<node_id> next_hop(node_id destination) const = 0;
    /// The sorted nodes to connect to. Other incoming connections may also be accepted.
    [[nodiscard]] virtual std::vector<node_id> neighbours() const = 0;
    [[nodiscard]] virtual overlay_actions handle(const overlay_event&) = 0;
    /// Whether members() eventually lists all nodes. If not, broadcasts use a tree (plumtree.hpp).
    [[nodiscard]] virtual bool knows_all() const { return true; }
    /// This node as advertised to others; empty if it is not advertised.
    [[nodiscard]] virtual peer_spec self() const { return {}; }
    /// The most relays that a route needs. A message that exceeds both this and
    /// node_options::relays_max is assumed to be in a routing loop.
    [[nodiscard]] virtual std::size_t relays_most() const { return 0; }
    /// Whether the overlay sends datagrams and needs reports of unreachable nodes.
    [[nodiscard]] virtual bool writes_letters() const { return false; }
    /// See behaviour::expect.
    virtual void expect(bool later) const { (void)later; }
    /// Whether it has a protocol, and needs a membership actor to run it.
    [[nodiscard]] virtual bool dynamic() const { return true; }
    /// Sets the current time before each event.
    virtual void at(time_point) {}
    /// Fallback contacts for when all neighbours are lost.
    [[nodiscard]] virtual std::vector<peer_spec> contacts() const { return {}; }
    /// Members that are down and should be reconnected.
    [[nodiscard]] virtual std::vector<peer_spec> absent() const { return {}; }
    /// The strategy in use, or null.
    [[nodiscard]] virtual const membership_strategy* strategy() const { return nullptr; }
};

/// An overlay with members set at construction, direct routing and no protocol. Later joins and
/// leaves change only this node's view.
class preset_overlay final : public overlay {
   public:
    using member_list = std::shared_ptr<const std::vector<node_id>>;

    /// Members need not be sorted; `self` is added when missing.
    preset_overlay(node_id self, std::vector<node_id> members);
    /// Shares a sorted list that includes this node, copy-on-write, to avoid a copy per node.
    explicit preset_overlay(member_list sorted) : members_(std::move(sorted)) {}
    [[nodiscard]] const std::vector<node_id>& members() const override { return *members_; }
    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override;
    /// All members, this node included.
    [[nodiscard]] std::vector<node_id> neighbours() const override { return *members_; }
    [[nodiscard]] overlay_actions handle(const overlay_event&) override;
    [[nodiscard]] bool dynamic() const override { return false; }
    void join(node_id);
    void leave(node_id);

   private:
    member_list members_;
    mutable node_id last_;  // cached lookup; most messages repeat the last destination
};

/// Wraps a strategy as an overlay that sends directly to neighbours. Joins `contacts` at the start,
/// and every `interval` while the node has no neighbour.
[[nodiscard]] std::unique_ptr<overlay> make_strategy_overlay(
    std::unique_ptr<membership_strategy>, const peer_spec& self, std::uint64_t incarnation,
    std::vector<peer_spec> contacts, duration interval = std::chrono::seconds(10));

// ---- choosing one ------------------------------------------------------------------------------

/// The table of overlays. A new one is a row here, and a file runtime/src/overlays/NAME.cpp that
/// defines `const overlay_row NAME_overlay`; everything else reads these.
///
/// | kind            | who is connected                                    | membership        |
/// |-----------------|-----------------------------------------------------|-------------------|
/// | `full_mesh`     | all with all                                        | gossiped          |
/// | `client_server` | servers with all, clients with all servers they     | gossiped          |
/// |                 | know; servers relay what clients say to each other  | (guests: partial) |
/// | `static_links`  | who was joined with whom                            | own links, no more|
/// | `ring`          | each with the next that is up; messages go round    | given; gossiped   |
/// | `hyparview`     | each with a few; see hyparview.hpp                  | partial           |
/// | `cyclon`        | each with a few of a view that changes all the time | partial           |
/// | `scamp`, `scamp_v2`, `hiscamp` | each with some (c + 1) ln n; scamp.hpp | partial         |
// clang-format off
#define PARTITA_OVERLAYS(row) \
    row(full_mesh) \
    row(client_server) \
    row(static_links) \
    row(ring) \
    row(hyparview) \
    row(cyclon) \
    row(scamp) \
    row(scamp_v2) \
    row(hiscamp)
// clang-format on
enum class overlay_kind : std::uint8_t {
#define PARTITA_ENUMERATOR(name) name,
    PARTITA_OVERLAYS(PARTITA_ENUMERATOR)
#undef PARTITA_ENUMERATOR
};
/// A guest is a client that knows the servers only. It is itself known to servers and clients.
enum class overlay_role : std::uint8_t { none, server, client, guest };

struct overlay_options;
struct overlay_row {
    std::string_view name;  ///< `full-mesh`
    bool has_roles;         ///< servers and clients
    bool takes_all;         ///< contacts are all initial members
    std::unique_ptr<overlay> (*make)(peer_spec self, std::uint64_t incarnation,
                                     const overlay_options&);
    /// Returns the shortest form of the settings, or an error. Null if there are none.
    tl::expected<std::string, std::string> (*settings)(std::string_view) = nullptr;
    bool operator==(const overlay_row&) const = default;
};

/// An overlay as plain data.
struct overlay_options {
    overlay_kind kind = overlay_kind::full_mesh;
    overlay_role role = overlay_role::none;  ///< for client_server; none means client
    std::vector<peer_spec> contacts{};       ///< joined at the start; a node's own is skipped
    duration exchange_every = std::chrono::seconds(10);
    std::string settings{};            ///< validated by parse_overlay: `active=4`
    std::optional<overlay_row> own{};  ///< a custom overlay; overrides `kind`
    bool operator==(const overlay_options&) const = default;
};

#define PARTITA_DECLARE_OVERLAY(name) extern const overlay_row name##_overlay;
PARTITA_OVERLAYS(PARTITA_DECLARE_OVERLAY)
#undef PARTITA_DECLARE_OVERLAY
[[nodiscard]] const overlay_row& row_of(overlay_kind);
[[nodiscard]] inline const overlay_row& row_of(const overlay_options& options) {
    return options.own ? *options.own : row_of(options.kind);
}
/// In the order of the table.
[[nodiscard]] const std::vector<overlay_kind>& all_overlays();
/// `full-mesh`, `client-server`, ...
[[nodiscard]] std::vector<std::string> overlay_names();

/// The client role for a cluster of this size: guest above 500 nodes, because a client with full
/// membership uses about 0.7 KB per node.
[[nodiscard]] overlay_role client_among(std::size_t nodes);

/// `server`, `client` or `guest`; empty where nodes have no roles.
[[nodiscard]] std::string_view role_text(const overlay_options&);
/// Kind, role and settings: `full-mesh`, `client-server:server`, `hyparview:active=4,passive=20`.
[[nodiscard]] std::string to_text(const overlay_options&);
/// Returns the parsed options, without contacts, or a one-line error. `custom` adds rows to the
/// built-in table.
[[nodiscard]] tl::expected<overlay_options, std::string> parse_overlay(
    std::string_view text, std::span<const overlay_row> custom = {});

/// Creates the overlay for one incarnation of a node.
using overlay_factory =
    std::function<std::unique_ptr<overlay>(const peer_spec& self, std::uint64_t incarnation)>;
/// `self.role` is set from the options. Requires: `incarnation` increases with each restart.
[[nodiscard]] std::unique_ptr<overlay> make_overlay(const overlay_options&, peer_spec self,
                                                    std::uint64_t incarnation);

}  // namespace partita
