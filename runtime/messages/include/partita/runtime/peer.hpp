#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

/// The information needed to reach a node.
struct peer_spec {
    node_id id;
    std::string name;
    std::string address;  ///< `host:port`; empty in simulation
    std::string role;     ///< in the overlay: `server`, `client`
    bool operator==(const peer_spec&) const = default;
};
PARTITA_MESSAGE(peer_spec, id, name, address, role)

/// Create a contact from its name, or from `host:port` alone.
[[nodiscard]] peer_spec contact_named(std::string_view name);
[[nodiscard]] peer_spec contact_at(std::string_view address);

/// Why sync_join failed. `refused`: one of the two does not connect to nodes of the other's role,
/// or the contact has left.
enum class join_error : std::uint8_t { timeout, refused };

}  // namespace partita
