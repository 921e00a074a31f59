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

tl::unexpected<disk_error> last_disk_error() {
    if (errno == ENOENT) return tl::unexpected(disk_error::not_found);
    const bool full = errno == ENOSPC || errno == EDQUOT || errno == EFBIG;
    return tl::unexpected(full ? disk_error::full : disk_error::failed);
}

disk_result<void> disk_status(bool succeeded) {
    if (!succeeded) return last_disk_error();
    return {};
}

class posix_file final : public disk_file {
   public:
    explicit posix_file(file_handle&& handle) : file_(std::move(handle)) {}

    disk_result<std::size_t> read(std::uint64_t offset, std::span<std::byte> buffer) override {
        if (const auto count = file_.read(buffer, offset)) return *count;
        return last_disk_error();
    }
    disk_result<void> write(std::uint64_t offset, std::span<const std::byte> bytes) override {
        const std::string_view text(reinterpret_cast<const char*>(bytes.data()), bytes.size());
        return disk_status(file_.write(text, offset).has_value());
    }
    disk_result<void> resize(std::uint64_t bytes) override {
        return disk_status(file_.resize(bytes).has_value());
    }
    disk_result<std::uint64_t> size() override {
        struct stat info {};
        if (::fstat(file_.number(), &info) < 0) return last_disk_error();
        return static_cast<std::uint64_t>(info.st_size);
    }
    disk_result<void> sync() override { return disk_status(file_.flush_data().has_value()); }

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
        auto handle = directory_.open_entry(std::string(name), create ? O_RDWR | O_CREAT : O_RDWR);
        if (!handle) return last_disk_error();
        return std::make_unique<posix_file>(std::move(*handle));
    }
    disk_result<void> rename(std::string_view from, std::string_view to) override {
        return disk_status(::renameat(directory_.number(), std::string(from).c_str(),
                                      directory_.number(), std::string(to).c_str()) == 0);
    }
    disk_result<void> remove(std::string_view name) override {
        return disk_status(::unlinkat(directory_.number(), std::string(name).c_str(), 0) == 0);
    }
    [[nodiscard]] std::vector<std::string> names() const override {
        std::vector<std::string> entries;
        std::error_code ignored;
        for (const auto& each : std::filesystem::directory_iterator(directory_.path(), ignored))
            entries.push_back(each.path().filename().string());
        std::sort(entries.begin(), entries.end());
        return entries;
    }
    disk_result<void> sync_names() override { return disk_status(directory_.flush().has_value()); }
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
        if (::mkdtemp(path.data()) == nullptr) return cannot_create_directory(path);
    } else if (::mkdir(path.c_str(), S_IRWXU | S_IRWXG | S_IRWXO) < 0 && errno != EEXIST) {
        return cannot_create_directory(path);
    }
    auto handle = file_handle::open_directory(std::filesystem::absolute(path));
    if (!handle) return tl::unexpected(handle.error());
    if (!directory.empty()) {
        // Also if it existed: the process that created it may have ended before this flush.
        if (auto status = flush_directory(path + "/.."); !status)
            return tl::unexpected(status.error());
    }
    return std::make_unique<directory_files>(std::move(*handle), directory.empty());
}

}  // namespace partita::detail
