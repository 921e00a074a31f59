#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include <engine/explaining/disks/incidents.hpp>

/// Translates a kill or a failed call of a trial into the terms of `strace -e inject`, which counts
/// the calls of each thread separately, and acts before the call that it selects.
namespace partita::engine {

struct injection {
    disk_call call;  ///< that the fault precedes, or that gets the error
    /// For `-P`. Relative ones are in the working directory. Empty: all calls count.
    std::vector<std::string> paths{};
    std::uint64_t ordinal = 1;
    std::string action{};  ///< `signal=KILL`, `error=EIO`
    /// The bytes of `call` that the kill lets through. strace cannot do that.
    std::uint64_t torn_bytes = 0;
};

/// Runs a few variants of the schedule in this process. The error says why strace cannot inject the
/// fault. Requires: the incident is a kill or an error in the log of the amended() schedule.
[[nodiscard]] tl::expected<injection, std::string> injection_of(const application&, const schedule&,
                                                                const file_log&,
                                                                const disk_incident&);

}  // namespace partita::engine
