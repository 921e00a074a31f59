#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "../common/replicas.hpp"

/// The versions of a key and their order. These functions use no actor, clock or disk.
namespace partita::kv {

/// The time of a write. Incarnation and node break ties, so timestamps are unique.
struct timestamp {
    std::int64_t time = 0;   ///< from 1; 0: none, which is earlier than any
    std::uint64_t life = 0;  ///< the incarnation of the writer
    node_id writer;
    [[nodiscard]] bool none() const { return time == 0; }
    auto operator<=>(const timestamp&) const = default;
};
PARTITA_MESSAGE(timestamp, time, life, writer)

/// The number of known writes per node (Parker et al. 1983). Counts may have gaps.
using version_vector = common::vector_clock;

/// A value or a tombstone.
struct version {
    std::string value;
    bool deleted = false;
    timestamp written;        ///< none() if corrupted by a fault
    version_vector past;      ///< the causal past, including this write
    std::uint64_t check = 0;  ///< see seal(); 0: none
    bool operator==(const version&) const = default;
};
PARTITA_MESSAGE(version, value, deleted, written, past, check)

/// The versions stored for a key: none, one or, with version vectors, sorted concurrent siblings.
struct object {
    std::vector<version> siblings;
    [[nodiscard]] bool absent() const { return siblings.empty(); }
    bool operator==(const object&) const = default;
};
PARTITA_MESSAGE(object, siblings)

/// Conflict resolution: the last writer wins (as in Dynamo and Partisan), or concurrent versions
/// are both kept.
enum class versioning : std::uint8_t { timestamps, vectors };

/// Merges two objects; commutative, associative and idempotent. A corrupted version without a
/// timestamp loses against any write.
[[nodiscard]] object merged(versioning, const object&, const object&);
/// Merges replies in arrival order, as a reader does. A value without a timestamp replaces all
/// earlier ones and is replaced by the next. This is Partisan's rule; it lets one corrupted replica
/// win.
[[nodiscard]] object folded(versioning, const object& before, const object& next);
/// Returns true if merging `other` into `holder` would change nothing.
[[nodiscard]] bool covers(versioning, const object& holder, const object& other);

/// Returns the join of the siblings' version vectors.
[[nodiscard]] version_vector past_of(const object&);
/// Returns the latest timestamp, or none() for an absent object.
[[nodiscard]] timestamp written_last(const object&);
/// Formats an object for a client: the value, siblings as `1 | 2`, or NOT FOUND.
[[nodiscard]] std::string text_of(const object&);

/// A hybrid logical clock (Kulkarni et al. 2014). A write gets the current time or one more than
/// the latest time observed, whichever is greater. A restarted node observes all versions on disk.
class write_clock {
   public:
    void observe(const object&);
    /// Returns a time later than any returned or observed before.
    [[nodiscard]] std::int64_t next(time_point now);

   private:
    std::int64_t last_ = 0;
};

/// Returns `time + 1`, saturating because a received time may have any value.
[[nodiscard]] std::int64_t after(std::int64_t time);

/// Sets the checksum, which covers the version and its key.
void seal(version&, std::string_view key);
/// Returns the object without the versions whose checksum is wrong or missing.
[[nodiscard]] object intact(object, std::string_view key);

}  // namespace partita::kv
