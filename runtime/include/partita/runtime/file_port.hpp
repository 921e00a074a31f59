#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

namespace partita {

enum class disk_error : std::uint8_t {
    not_found,  ///< there is no such file (any more)
    full,       ///< nothing was written
    failed,     ///< I/O error; after a failed sync, durability is unknown
};

template <typename T>
using disk_result = tl::expected<T, disk_error>;

/// A node's file. Writes are readable immediately. Synced data survives a crash; unsynced data may
/// or may not.
class disk_file {
   public:
    virtual ~disk_file() = default;
    /// Returns the number of bytes read, which is short only at the end of the file.
    [[nodiscard]] virtual disk_result<std::size_t> read(std::uint64_t offset,
                                                        std::span<std::byte> buffer) = 0;
    /// Bytes between the former end and `offset` are 0.
    [[nodiscard]] virtual disk_result<void> write(std::uint64_t offset,
                                                  std::span<const std::byte>) = 0;
    [[nodiscard]] virtual disk_result<void> resize(std::uint64_t bytes) = 0;
    [[nodiscard]] virtual disk_result<std::uint64_t> size() = 0;
    /// Makes contents and size durable. The name needs file_port::sync_names().
    [[nodiscard]] virtual disk_result<void> sync() = 0;
};

/// The files of a node, in one directory. Names are those of POSIX without `/`.
class file_port {
   public:
    virtual ~file_port() = default;
    /// An open handle keeps referring to the same file after its name is removed or reused.
    [[nodiscard]] virtual disk_result<std::unique_ptr<disk_file>> open(std::string_view name,
                                                                       bool create) = 0;
    /// Replaces a file that has the new name.
    [[nodiscard]] virtual disk_result<void> rename(std::string_view from, std::string_view to) = 0;
    [[nodiscard]] virtual disk_result<void> remove(std::string_view name) = 0;
    /// In ascending order.
    [[nodiscard]] virtual std::vector<std::string> names() const = 0;
    /// Makes the directory entries durable.
    [[nodiscard]] virtual disk_result<void> sync_names() = 0;
    /// The directory in the file system; empty in simulation.
    [[nodiscard]] virtual std::string_view directory() const { return {}; }
};

}  // namespace partita
