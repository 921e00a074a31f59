#pragma once

#include <string>
#include <string_view>

#include "../common/clients.hpp"
#include "../common/members.hpp"
#include "object.hpp"

namespace partita::crdt {

inline constexpr std::string_view replica_name = "crdt";

// Between a client and the replica of its node.
struct client_update {
    request asked;
};
PARTITA_MESSAGE(client_update, asked)
struct client_read {};
PARTITA_MESSAGE(client_read)
struct client_refused {
    std::string why;
};
PARTITA_MESSAGE(client_refused, why)

// transport=state.
struct state_is {
    contents held;
    update_ids updates;  ///< the updates included in `held`
};
PARTITA_MESSAGE(state_is, held, updates)
/// Reply to state_is: the digest after the merge.
struct state_taken {
    std::uint64_t digest = 0;
};
PARTITA_MESSAGE(state_taken, digest)

// transport=op.
struct operation_is {
    effect what;
    vector_clock after;  ///< the updates that its origin had applied
    update_id id;
};
PARTITA_MESSAGE(operation_is, what, after, id)
/// Acknowledges the applied updates of each node.
struct operations_taken {
    vector_clock applied;
};
PARTITA_MESSAGE(operations_taken, applied)

/// A note: the value of a replica, and the updates that it includes.
struct replica_holds {
    std::string value;
    update_ids updates;
};
PARTITA_MESSAGE(replica_holds, value, updates)

/// A replica's state. With transport=state, this is also what it stores on disk.
struct saved_state {
    contents held;
    std::uint64_t dots_used = 0;
    update_ids updates;
};
PARTITA_MESSAGE(saved_state, held, dots_used, updates)

/// Spawns the actors of one node.
void start_node(node&, const settings&, const object_options&);

}  // namespace partita::crdt
