#pragma once

#include <cerrno>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <sys/types.h>
#include <unistd.h>
#include <partita/text/result.hpp>

#include "system.hpp"

namespace partita::detail {

/// Owns an open file or directory and its path for error messages. Closed on exec.
class file_handle {
   public:
    file_handle() = default;
    [[nodiscard]] static result<file_handle> open(const std::string& path, int flags) {
        return open_at(AT_FDCWD, path, flags, path);
    }
    [[nodiscard]] static result<file_handle> open_directory(const std::string& path) {
        return open(path, O_RDONLY | O_DIRECTORY);
    }
    /// Opens a file of this directory.
    [[nodiscard]] result<file_handle> open_entry(const std::string& name, int flags) const {
        return open_at(number_, name, flags, path_ + "/" + name);
    }
    file_handle(file_handle&& other) noexcept
        : number_(std::exchange(other.number_, -1)), path_(std::move(other.path_)) {}
    file_handle& operator=(file_handle&& other) noexcept {
        std::swap(number_, other.number_);
        std::swap(path_, other.path_);
        return *this;
    }
    ~file_handle() {
        if (number_ >= 0) ::close(number_);
    }

    [[nodiscard]] int number() const { return number_; }
    [[nodiscard]] const std::string& path() const { return path_; }
    void set_path(std::string path) { path_ = std::move(path); }

    /// Formats errno as `cannot VERB FILE: REASON`.
    [[nodiscard]] tl::unexpected<error> cannot(const char* verb) const {
        const int code = errno;
        return fail(error_code::unavailable,
                    std::string("cannot ") + verb + " " + path_ + ": " + reason_of(code));
    }

    /// Returns the number of bytes read. It is less than the buffer's size only at the end.
    [[nodiscard]] result<std::size_t> read(std::span<std::byte> buffer,
                                           std::uint64_t offset) const {
        std::size_t total = 0;
        while (total < buffer.size()) {
            const ssize_t count = uninterrupted([&] {
                return ::pread(number_, buffer.data() + total, buffer.size() - total,
                               static_cast<off_t>(offset + total));
            });
            if (count < 0) return cannot("read");
            if (count == 0) break;
            total += static_cast<std::size_t>(count);
        }
        return total;
    }

    /// Reads up to `bytes` bytes from the start.
    [[nodiscard]] result<std::string> read(std::size_t bytes) const {
        std::string data(bytes, '\0');
        const auto count = read(std::as_writable_bytes(std::span(data)), 0);
        if (!count) return tl::unexpected(count.error());
        data.resize(*count);
        return data;
    }

    /// Writes all bytes at `offset`. An error may leave a partial write.
    [[nodiscard]] result<void> write(std::string_view bytes, std::uint64_t offset) const {
        while (!bytes.empty()) {
            const ssize_t count = uninterrupted([&] {
                return ::pwrite(number_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
            });
            if (count < 0) return cannot("write");
            bytes.remove_prefix(static_cast<std::size_t>(count));
            offset += static_cast<std::uint64_t>(count);
        }
        return {};
    }

    [[nodiscard]] result<void> resize(std::uint64_t bytes) const {
        const auto size = static_cast<off_t>(bytes);
        if (uninterrupted([&] { return ::ftruncate(number_, size); }) < 0) return cannot("shorten");
        return {};
    }

    /// Makes the data and size durable.
    [[nodiscard]] result<void> flush_data() const {
        if (uninterrupted([&] { return ::fdatasync(number_); }) < 0) return cannot("flush");
        return {};
    }

    /// Makes the file and its metadata, or the directory's entries, durable.
    [[nodiscard]] result<void> flush() const {
        if (uninterrupted([&] { return ::fsync(number_); }) < 0) return cannot("flush");
        return {};
    }

   private:
    static result<file_handle> open_at(int directory, const std::string& name, int flags,
                                       std::string path) {
        file_handle file;
        file.path_ = std::move(path);
        file.number_ = uninterrupted([&] {
            return ::openat(directory, name.c_str(), flags | O_CLOEXEC, S_IRUSR | S_IWUSR);
        });
        if (file.number_ < 0) return file.cannot("open");
        return file;
    }

    int number_ = -1;
    std::string path_;
};

/// Makes the entries of a directory durable.
inline result<void> flush_directory(const std::string& path) {
    return file_handle::open_directory(path).and_then(
        [](const file_handle& it) { return it.flush(); });
}

/// Formats errno after a failed mkdir.
inline tl::unexpected<error> cannot_create_directory(const std::string& path) {
    const std::string reason = reason_of(errno);
    return fail(error_code::unavailable, "cannot create the directory " + path + ": " + reason);
}

}  // namespace partita::detail
