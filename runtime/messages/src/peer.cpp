#include <partita/runtime/peer.hpp>

namespace partita {

peer_spec contact_named(std::string_view name) {
    return peer_spec{node_id(name), std::string(name), {}, {}};
}

peer_spec contact_at(std::string_view address) {
    return peer_spec{{}, {}, std::string(address), {}};
}

}  // namespace partita
