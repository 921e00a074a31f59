#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "../common/replicas.hpp"
#include "bugs.hpp"

/// The state, updates and specification of a replicated object, independent of transport.
namespace partita::crdt {

using common::vector_clock;

enum class object_type : std::uint8_t { g_counter, pn_counter, g_set, or_set, lww_register };
enum class transport_kind : std::uint8_t { state, op };

/// The parameters of an object, read once when a node starts.
struct object_options {
    object_type type = object_type::or_set;
    transport_kind transport = transport_kind::state;
    bug planted{};

    [[nodiscard]] bool has(bug defect) const { return planted == defect; }
};

enum class update_kind : std::uint8_t { increment, decrement, add, remove, write };

/// A client's update.
struct request {
    update_kind what = update_kind::add;
    std::string value;        ///< of sets and the register
    std::int64_t amount = 0;  ///< of counters
};
PARTITA_MESSAGE(request, what, value, amount)

/// Identifies an update by its node and a sequence number, from 1, that is never reused.
struct dot {
    node_id node;
    std::uint64_t number = 0;
    auto operator<=>(const dot&) const = default;
};
PARTITA_MESSAGE(dot, node, number)

[[nodiscard]] bool covers(const vector_clock&, const dot&);

/// What one update does at every replica, as its origin prepared it.
struct effect {
    dot by;
    request asked;
    std::vector<dot> observed{};  ///< remove: the tags to delete
    std::uint64_t time = 0;       ///< write: its Lamport time
};
PARTITA_MESSAGE(effect, by, asked, observed, time)

/// A register value; the later write wins.
struct written {
    std::uint64_t time = 0;
    node_id by;
    std::string value;
    bool operator==(const written&) const = default;
};
PARTITA_MESSAGE(written, time, by, value)

/// A replica's state, with fields for every type. A product of semilattices is a semilattice, so
/// one merge serves all types.
struct contents {
    std::map<node_id, std::int64_t> up;    ///< counters: the increments at each node
    std::map<node_id, std::int64_t> down;  ///< and the decrements
    std::set<std::string> elements;        ///< g-set
    std::map<dot, std::string> tagged;     ///< or-set: the adds that were not removed
    vector_clock seen;                     ///< or-set: all adds known, removed or not
    written last;                          ///< lww-register
    bool operator==(const contents&) const = default;
};
PARTITA_MESSAGE(contents, up, down, elements, tagged, seen, last)

/// Computes the effect of a request from the state at its origin.
[[nodiscard]] effect prepared(const object_options&, const contents&, const request&, dot id);
/// Returns an error if the type does not support the update or there is nothing to remove.
[[nodiscard]] std::optional<std::string> refusal(object_type, const effect&);
/// Runs at every replica, including the origin.
void apply(const object_options&, contents&, const effect&);
/// Computes the least upper bound in place.
void merge(const object_options&, contents&, const contents& other);
/// Formats the value for a read: `7`, `{a b}`, `nothing`.
[[nodiscard]] std::string value_of(object_type, const contents&);

// ---- the specification -------------------------------------------------------------------------

using update_id = common::deed;
using update_ids = std::set<update_id>;

/// A note: a replica accepted an update from its client.
struct update_made {
    update_id id;
    request asked;
    update_ids saw;  ///< the updates visible at its origin
};
PARTITA_MESSAGE(update_made, id, asked, saw)
/// All updates of a trial, with their visibility relation.
using update_history = std::map<update_id, update_made>;

/// Returns the values allowed at a replica that has exactly the updates `ids`. Uses only updates
/// and visibility, not replicas, clocks or tags (Burckhardt, Gotsman, Yang, Zawirski, POPL 2014,
/// section 2). A register may hold any write that no other has observed. Unknown ids are ignored.
[[nodiscard]] std::set<std::string> values_of(object_type, const update_history&,
                                              const update_ids& ids);

}  // namespace partita::crdt
