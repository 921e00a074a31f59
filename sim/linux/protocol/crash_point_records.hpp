#pragma once

#include "machine_records.hpp"

/// Records about changes that are no operation of the disk, and so have no site of their own. For a
/// crash test, the guest kernel stops all threads around them, so that a fault can come there.
namespace partita::protocol {

/// To the guest kernel, before each `start_job`. Without it, none of the records below is sent.
struct watch_changes {
    static constexpr record_kind kind = machine_record(60);
    std::uint32_t job = 0;  ///< that gets crash points; may be 0
};

enum class point_reason : std::uint32_t {
    before_change,  ///< the job starts, or is about to print or to change attributes
    output,         ///< it has written to standard output
    attributes,     ///< it has changed a mode, an owner or extended attributes on the disk
    memory,         ///< it has changed what outlives a kill but not a power loss
};

/// `idle` follows, although threads may be runnable. Its deadline has no meaning.
struct crash_point {
    static constexpr record_kind kind = machine_record(61);
    point_reason reason{};
};

enum class missed_point_reason : std::uint32_t {
    memory,   ///< as in point_reason, by another job or beyond the limit
    mapping,  ///< the job can store through a shared mapping
    limit,    ///< it has had too many crash points
    order,    ///< its asynchronous operations can complete in another order
};

/// A change that has no crash point.
struct missed_point {
    static constexpr record_kind kind = machine_record(62);
    missed_point_reason reason{};
};

}  // namespace partita::protocol
