#pragma once

#include <cerrno>
#include <cstdint>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/types.h>
#include <unistd.h>
#include <partita/text/result.hpp>

namespace partita::detail {

/// Retries `call` on EINTR.
template <typename Call>
auto uninterrupted(Call call) {
    auto status = call();
    while (status < 0 && errno == EINTR) status = call();
    return status;
}

inline std::string reason_of(int code) { return std::generic_category().message(code); }

/// Owns an open file or directory and its path for error messages. Closed on exec.
class file_handle {
   public:
    file_handle() = default;
    /// `name` is relative to `directory`; `path` appears in errors.
    [[nodiscard]] static result<file_handle> open_at(int directory, const char* name, int flags,
                                                     std::string path) {
        file_handle file;
        file.path_ = std::move(path);
        file.number_ = uninterrupted(
            [&] { return ::openat(directory, name, flags | O_CLOEXEC, S_IRUSR | S_IWUSR); });
        if (file.number_ < 0) return file.cannot("open");
        return file;
    }
    file_handle(file_handle&& other) noexcept
        : number_(std::exchange(other.number_, -1)), path_(std::move(other.path_)) {}
    file_handle& operator=(file_handle&& other) noexcept {
        std::swap(number_, other.number_);
        std::swap(path_, other.path_);
        return *this;
    }
    file_handle(const file_handle&) = delete;
    file_handle& operator=(const file_handle&) = delete;
    ~file_handle() {
        if (number_ >= 0) ::close(number_);
    }

    [[nodiscard]] int number() const { return number_; }
    [[nodiscard]] const std::string& path() const { return path_; }
    void renamed(std::string path) { path_ = std::move(path); }

    /// Formats errno as `cannot VERB FILE: REASON`.
    [[nodiscard]] tl::unexpected<error> cannot(const char* verb) const {
        const int code = errno;
        return fail(error_code::unavailable,
                    std::string("cannot ") + verb + " " + path_ + ": " + reason_of(code));
    }

    /// Reads up to `bytes` bytes from the start.
    [[nodiscard]] result<std::string> read(std::size_t bytes) const {
        std::string data(bytes, '\0');
        std::size_t offset = 0;
        while (offset < bytes) {
            const ssize_t count = uninterrupted([&] {
                return ::pread(number_, data.data() + offset, bytes - offset,
                               static_cast<off_t>(offset));
            });
            if (count < 0) return cannot("read");
            if (count == 0) break;
            offset += static_cast<std::size_t>(count);
        }
        data.resize(offset);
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

    [[nodiscard]] result<void> cut_to(std::uint64_t bytes) const {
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
    int number_ = -1;
    std::string path_;
};

}  // namespace partita::detail
