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

/// Operations that modify a file or directory. Those after `sync` are sites only at a power loss.
enum class disk_verb : std::uint8_t {
    create,
    write,
    resize,
    rename,
    remove,
    sync,
    attributes,  ///< a change of a mode, an owner or extended attributes
    clear,       ///< the zeros in a block of which a hole or a truncation takes only a part
    rest,        ///< a file that has survived
};
inline constexpr std::size_t disk_verb_count = static_cast<std::size_t>(disk_verb::rest) + 1;
/// Those that are sites when they happen.
inline constexpr std::array<std::string_view, 6> disk_verbs{"create", "write",  "resize",
                                                            "rename", "remove", "sync"};
[[nodiscard]] constexpr std::string_view to_text(disk_verb verb) {
    if (verb == disk_verb::attributes) return "attributes";
    if (verb == disk_verb::clear) return "clear";
    if (verb == disk_verb::rest) return "rest";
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
    /// The same, but the file does not get the operation's size.
    std::function<bool(std::uint64_t)> kept_data{};
    /// The file gets the size of this unsynced write, but at most this one, without its data.
    std::optional<std::uint64_t> kept_size{};
    bool withheld = false;   ///< it does not survive, although it is expected to
    std::uint64_t room = 0;  ///< with disk_error::full: how many bytes of a write still fit

    /// Set by the disk: this unsynced operation survives unless it is withheld.
    bool is_expected = false;

    /// The number of sectors touched; 1 if no bytes are written.
    [[nodiscard]] std::uint64_t sectors() const {
        return bytes == 0 ? 1 : (offset + bytes - 1) / sector_bytes - offset / sector_bytes + 1;
    }
};

// At disk_verb::rest, `bytes` is the size of the file, and a fault can lower it. `flipped` is a bit
// of the file, and `lost` brings back an older copy. With `error`, the block at `offset` cannot be
// read.

/// Returns the label used after `NODE at` in schedules: `sync db #3`, or `sync #3` for
/// storage().sync(). To keep labels unique, spaces and backslashes are escaped (`\x20`) and a file
/// named `batch` becomes `./batch`.
[[nodiscard]] std::string label_of(const disk_operation&);

/// Called before each operation, and at a crash for each unsynced one.
using disk_watcher = std::function<void(node_id, disk_operation&)>;

}  // namespace partita
