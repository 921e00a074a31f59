#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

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
struct client_done {};
PARTITA_MESSAGE(client_done)
struct client_refused {
    std::string why;
};
PARTITA_MESSAGE(client_refused, why)
struct client_value {
    std::string value;
};
PARTITA_MESSAGE(client_value, value)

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
    vector_clock after;  ///< all that its origin had applied
    update_id id;
};
PARTITA_MESSAGE(operation_is, what, after, id)
/// Acknowledges the applied updates of each node.
struct operations_taken {
    vector_clock applied;
};
PARTITA_MESSAGE(operations_taken, applied)

// The retransmission timer.
struct tell_again {};
PARTITA_MESSAGE(tell_again)

// A note.
struct replica_holds {
    std::string value;
    update_ids updates;
};
PARTITA_MESSAGE(replica_holds, value, updates)

/// What a replica with transport=state has on disk.
struct saved_state {
    contents held;
    std::uint64_t dots_used = 0;
    update_ids updates;
};
PARTITA_MESSAGE(saved_state, held, dots_used, updates)

/// A replica that sends its whole state (state-based, CvRDT). It tolerates loss, delay and
/// duplication: merging is idempotent, commutative and associative, and the state is resent until
/// the peer reports an equal one.
class state_replica {
   public:
    using accepts =
        messages<client_update, client_read, state_is, state_taken, tell_again, common::others_are>;

    state_replica(const object_options& options, std::uint64_t incarnation,
                  std::vector<node_id> others)
        : options_(options), incarnation_(incarnation), others_(std::move(others)) {}

    void on_start(context&);
    void on_message(context&, const client_update&);
    void on_message(context&, const client_read&);
    void on_message(context&, const state_is&);
    void on_message(context&, const state_taken&);
    void on_message(context&, const tell_again&);
    void on_message(context&, const common::others_are&);

   private:
    /// Persists the state, then notes the client's update, if any.
    void keep(context&, const update_made* by_client = nullptr);
    void tell(context&);
    [[nodiscard]] bool holds_the_same(node_id) const;
    void arm_unless_equal(context&);

    object_options options_;
    std::uint64_t incarnation_;
    std::vector<node_id> others_;
    std::uint64_t updates_made_ = 0;  // in this incarnation
    saved_state state_;
    std::uint64_t digest_ = 0;                  // of what state_ holds
    std::map<node_id, std::uint64_t> digests_;  // of what others hold, as last heard
    common::slowing_timer<tell_again> timer_{std::chrono::milliseconds(500)};
};

/// A replica that sends its updates (op-based, CmRDT). Each is applied once, in causal order.
/// Updates are never discarded and are forwarded to peers that lack them, so they spread even if
/// their origin fails.
class op_replica {
   public:
    using accepts = messages<client_update, client_read, operation_is, operations_taken, tell_again,
                             common::others_are>;

    op_replica(const object_options& options, std::uint64_t incarnation,
               std::vector<node_id> others)
        : options_(options), incarnation_(incarnation), others_(std::move(others)) {}

    void on_start(context&);
    void on_message(context&, const client_update&);
    void on_message(context&, const client_read&);
    void on_message(context&, const operation_is&);
    void on_message(context&, const operations_taken&);
    void on_message(context&, const tell_again&);
    void on_message(context&, const common::others_are&);

   private:
    void take(const operation_is&);
    void carry_out(context&, const operation_is&, const update_made* by_client = nullptr);
    void carry_out_waiting(context&);
    [[nodiscard]] bool is_due(const operation_is&) const;
    void say(context&);
    void tell(context&, node_id peer);
    void arm_if_pending(context&);

    object_options options_;
    std::uint64_t incarnation_;
    std::vector<node_id> others_;
    std::uint64_t updates_made_ = 0;  // in this incarnation
    std::uint64_t dots_used_ = 0;
    contents held_;
    update_ids updates_;
    std::vector<operation_is> applied_;  // in this order; all on disk
    vector_clock clock_;                 // of applied_
    std::map<dot, operation_is> waiting_;
    std::map<node_id, vector_clock> peer_clocks_;  // last known
    common::slowing_timer<tell_again> timer_{std::chrono::milliseconds(500)};
};

}  // namespace partita::crdt
