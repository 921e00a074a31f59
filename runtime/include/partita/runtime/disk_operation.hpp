#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <partita/runtime/file_port.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

/// Operations that modify a file or directory.
enum class disk_verb : std::uint8_t { create, write, resize, rename, remove, sync };
inline constexpr std::array<std::string_view, 6> disk_verbs{"create", "write",  "resize",
                                                            "rename", "remove", "sync"};
[[nodiscard]] constexpr std::string_view to_text(disk_verb verb) {
    return disk_verbs.at(static_cast<std::size_t>(verb));
}

/// The unit of atomic disk writes.
inline constexpr std::uint64_t sector_bytes = 512;

/// A pending disk operation that faults may inspect and modify.
struct disk_operation {
    disk_verb verb = disk_verb::write;
    std::string_view file;      ///< `.`: the directory; empty: see `of_storage`
    std::uint64_t ordinal = 1;  ///< per verb and file, across incarnations
    std::uint64_t offset = 0;   ///< of a write; may be altered
    std::uint64_t bytes = 0;    ///< length of a write
    /// The caller blocks until the operation completes.
    bool awaited = true;
    /// The node is crashing and this completed operation was not synced; see `kept`.
    bool unsynced = false;
    /// If `file` is empty: true for a sync of storage(), false for a context::write() batch.
    bool of_storage = false;

    // Set by faults.
    duration delay{0};                       ///< added latency
    std::optional<disk_error> error{};       ///< fails with this error
    bool lost = false;                       ///< silently skipped
    std::optional<std::uint64_t> flipped{};  ///< index of a written bit to flip
    /// Whether a sector (from 1) of an unsynced operation survives. Null: none does.
    std::function<bool(std::uint64_t)> kept{};

    /// The number of sectors touched; 1 if no bytes are written.
    [[nodiscard]] std::uint64_t sectors() const {
        return bytes == 0 ? 1 : (offset + bytes - 1) / sector_bytes - offset / sector_bytes + 1;
    }
};

/// Returns the label used after `NODE at` in schedules: `sync db #3`, or `sync #3` for
/// storage().sync(). To keep labels unique, spaces and backslashes are escaped (`\x20`) and a file
/// named `batch` becomes `./batch`.
[[nodiscard]] std::string label_of(const disk_operation&);

/// Called before each operation, and at a crash for each unsynced one.
using disk_watcher = std::function<void(node_id, disk_operation&)>;

}  // namespace partita
