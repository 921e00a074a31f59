#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include <engine/explaining/disks/incidents.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::engine {

/// An fsync of the file or directory of a lost change. Calls are indices in file_log::calls.
struct missing_sync {
    std::size_t after = 0;                  ///< the change
    std::optional<std::size_t> survivor{};  ///< the first later change that has reached the disk
    std::optional<std::size_t> own_sync{};  ///< the program's next one, which has come too late
};
PARTITA_MESSAGE(missing_sync, after, survivor, own_sync)

/// Returns few and early syncs with which the trial holds, or none. That is the result of at most
/// 20 trials in a worker. A sync counts only where something follows that may rely on it; otherwise
/// the power loss could just as well come before the sync.
[[nodiscard]] std::vector<missing_sync> missing_syncs_of(const application&, const schedule&,
                                                         const outcome& original, const file_log&,
                                                         const std::vector<disk_incident>&,
                                                         const isolation_options&);

/// The file or directory whose sync covers the change.
[[nodiscard]] inline inode_number synced_inode(const disk_call& change) {
    return change.changes_name() ? change.directory : change.file;
}

}  // namespace partita::engine
