#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/peer.hpp>

namespace partita {

class context;
class node;

/// Moves this node, and with it all others of its cluster, to another overlay while they run:
///
///     switch_overlay(self, "hyparview:active=4");
///
/// Each node forwards the change to its connected peers, including those that connect or restart
/// later. Of two concurrent changes, the same one wins everywhere. The old overlay keeps its
/// connections until all neighbours have switched and the new one has had time to form, so routes,
/// links and monitors are preserved. A partitioned node switches when it reconnects.
///
/// `servers` lists the servers of an overlay with roles, by name or address; the default is this
/// node. Fails if the text is not an overlay, or if the node is simulated without one.
tl::expected<void, std::string> switch_overlay(node&, std::string_view overlay,
                                               const std::vector<peer_spec>& servers = {});
tl::expected<void, std::string> switch_overlay(context&, std::string_view overlay,
                                               const std::vector<peer_spec>& servers = {});

struct overlay_state {
    std::string overlay;     ///< target of the last switch; empty if never switched
    bool is_moving = false;  ///< the old overlay still runs for peers that have not switched
};
[[nodiscard]] overlay_state overlay_state_of(const node&);

/// Parses an overlay for a whole cluster, so without a role: `client-server`. An error describes
/// the expected form.
[[nodiscard]] tl::expected<overlay_options, std::string> overlay_for_all(
    std::string_view text, std::span<const overlay_row> custom = {});

/// Registers custom overlays that this node can switch to. All nodes must register the same.
void know_overlays(node&, std::span<const overlay_row>);

/// Sent by switch_overlay to the local membership actor.
struct overlay_wish {
    std::string overlay;
    std::vector<peer_spec> servers;
};
PARTITA_MESSAGE(overlay_wish, overlay, servers)

/// Announces a switch to other nodes. The greatest version wins; 0 is the initial overlay.
struct overlay_change {
    std::uint64_t version = 0;
    std::string overlay;           ///< `hyparview:active=4`
    std::vector<peer_spec> given;  ///< the servers, or all members of a ring
    peer_spec from;                ///< the sender, as advertised
    bool links = false;            ///< the sender's new overlay connects to the receiver
    bool asks = false;             ///< requests an overlay_change in reply
    bool leaves = false;           ///< the sender is leaving all overlays
    std::uint64_t life = 0;        ///< the sender's incarnation
    std::uint64_t check = 0;       ///< see checked()
};
PARTITA_MESSAGE(overlay_change, version, overlay, given, from, links, asks, leaves, life, check)

}  // namespace partita
