#include "storage/directory_files.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storage/file_handle.hpp"

namespace partita::detail {
namespace {

tl::unexpected<disk_error> refused() {
    if (errno == ENOENT) return tl::unexpected(disk_error::not_found);
    const bool full = errno == ENOSPC || errno == EDQUOT || errno == EFBIG;
    return tl::unexpected(full ? disk_error::full : disk_error::failed);
}

/// Converts the status of a system call (0 on success).
disk_result<void> done(int status) {
    if (status < 0) return refused();
    return {};
}

class posix_file final : public disk_file {
   public:
    explicit posix_file(file_handle&& handle) : file_(std::move(handle)) {}

    disk_result<std::size_t> read(std::uint64_t offset, std::span<std::byte> buffer) override {
        std::size_t count = 0;
        while (count < buffer.size()) {
            const ssize_t length = uninterrupted([&] {
                return ::pread(file_.number(), buffer.data() + count, buffer.size() - count,
                               static_cast<off_t>(offset + count));
            });
            if (length < 0) return refused();
            if (length == 0) break;
            count += static_cast<std::size_t>(length);
        }
        return count;
    }
    disk_result<void> write(std::uint64_t offset, std::span<const std::byte> bytes) override {
        const std::string_view text(reinterpret_cast<const char*>(bytes.data()), bytes.size());
        if (file_.write(text, offset)) return {};
        return refused();
    }
    disk_result<void> resize(std::uint64_t bytes) override {
        return done(file_.cut_to(bytes) ? 0 : -1);
    }
    disk_result<std::uint64_t> size() override {
        struct stat info {};
        if (::fstat(file_.number(), &info) < 0) return refused();
        return static_cast<std::uint64_t>(info.st_size);
    }
    disk_result<void> sync() override { return done(file_.flush_data() ? 0 : -1); }

   private:
    file_handle file_;
};

class directory_files final : public file_port {
   public:
    directory_files(file_handle&& directory, bool temporary)
        : directory_(std::move(directory)), temporary_(temporary) {}
    ~directory_files() override {
        std::error_code ignored;
        if (temporary_) std::filesystem::remove_all(directory_.path(), ignored);
    }

    disk_result<std::unique_ptr<disk_file>> open(std::string_view name, bool create) override {
        const std::string plain(name);
        auto handle = file_handle::open_at(directory_.number(), plain.c_str(),
                                           create ? O_RDWR | O_CREAT : O_RDWR, plain);
        if (!handle) return refused();
        return std::make_unique<posix_file>(std::move(*handle));
    }
    disk_result<void> rename(std::string_view from, std::string_view to) override {
        return done(::renameat(directory_.number(), std::string(from).c_str(), directory_.number(),
                               std::string(to).c_str()));
    }
    disk_result<void> remove(std::string_view name) override {
        return done(::unlinkat(directory_.number(), std::string(name).c_str(), 0));
    }
    [[nodiscard]] std::vector<std::string> names() const override {
        std::vector<std::string> entries;
        std::error_code ignored;
        for (const auto& each : std::filesystem::directory_iterator(directory_.path(), ignored))
            entries.push_back(each.path().filename().string());
        std::sort(entries.begin(), entries.end());
        return entries;
    }
    disk_result<void> sync_names() override { return done(directory_.flush() ? 0 : -1); }
    [[nodiscard]] std::string_view directory() const override { return directory_.path(); }

   private:
    file_handle directory_;
    bool temporary_;
};

}  // namespace

result<std::unique_ptr<file_port>> open_files(const std::string& directory) {
    std::string path = directory;
    if (directory.empty()) {
        path = (std::filesystem::temp_directory_path() / "partita-XXXXXX").string();
        if (::mkdtemp(path.data()) == nullptr)
            return fail(error_code::unavailable,
                        "cannot create the directory " + path + ": " + reason_of(errno));
    } else if (::mkdir(path.c_str(), S_IRWXU | S_IRWXG | S_IRWXO) < 0 && errno != EEXIST) {
        return fail(error_code::unavailable,
                    "cannot create the directory " + path + ": " + reason_of(errno));
    }
    auto handle = file_handle::open_at(AT_FDCWD, path.c_str(), O_RDONLY | O_DIRECTORY,
                                       std::filesystem::absolute(path));
    if (!handle) return tl::unexpected(handle.error());
    if (!directory.empty()) {
        // Also if it existed: the process that created it may have ended before this flush.
        const auto status =
            file_handle::open_at(handle->number(), "..", O_RDONLY | O_DIRECTORY, path + "/..")
                .and_then([](const file_handle& parent) { return parent.flush(); });
        if (!status) return tl::unexpected(status.error());
    }
    return std::make_unique<directory_files>(std::move(*handle), directory.empty());
}

}  // namespace partita::detail
