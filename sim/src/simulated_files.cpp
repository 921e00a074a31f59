#include "simulated_files.hpp"

#include <algorithm>

namespace partita {
namespace {

/// The maximum size of an actor's file.
constexpr std::uint64_t file_bytes_max = std::uint64_t{1} << 30;

disk_result<void> submit_to(simulated_volume& volume, const volume_request::any& request) {
    const disk_result<inode_number> result = volume.submit(request);
    if (!result) return tl::unexpected(result.error());
    return {};
}

entry_name flat_entry(std::string_view name) { return {flat_directory, std::string(name)}; }

class simulated_file final : public disk_file {
   public:
    simulated_file(simulated_volume& volume, std::string_view name, inode_number inode)
        : volume_(volume), name_(name), inode_(inode) {}

    disk_result<std::size_t> read(std::uint64_t offset, std::span<std::byte> buffer) override {
        return volume_.state_of(inode_).content.read(
            offset, {reinterpret_cast<char*>(buffer.data()), buffer.size()});
    }
    disk_result<void> write(std::uint64_t offset, std::span<const std::byte> bytes) override {
        if (offset > file_bytes_max || bytes.size() > file_bytes_max - offset)
            return tl::unexpected(disk_error::full);
        const std::string_view text(reinterpret_cast<const char*>(bytes.data()), bytes.size());
        return submit_to(
            volume_,
            volume_request::write{.file = inode_, .offset = offset, .bytes = text, .label = name_});
    }
    disk_result<void> resize(std::uint64_t bytes) override {
        if (bytes > file_bytes_max) return tl::unexpected(disk_error::full);
        return submit_to(volume_,
                         volume_request::resize{.file = inode_, .size = bytes, .label = name_});
    }
    disk_result<std::uint64_t> size() override { return volume_.state_of(inode_).content.size(); }
    disk_result<void> sync() override {
        return submit_to(volume_, volume_request::sync{.inode = inode_, .label = name_});
    }

   private:
    simulated_volume& volume_;
    std::string name_;
    inode_number inode_;
};

}  // namespace

disk_result<std::unique_ptr<disk_file>> simulated_files::open(std::string_view name, bool create) {
    disk_result<inode_number> inode = volume_.find(flat_directory, name);
    if (*inode == 0) {
        const directory_entries& others = volume_.labelled_inodes();
        if (const auto it = others.find(name); it != others.end()) {
            inode = it->second;
        } else if (create) {
            inode = volume_.submit(volume_request::create{.entry = flat_entry(name)});
        } else {
            return tl::unexpected(disk_error::not_found);
        }
    }
    if (!inode) return tl::unexpected(inode.error());
    return std::make_unique<simulated_file>(volume_, name, *inode);
}

disk_result<void> simulated_files::rename(std::string_view from, std::string_view to) {
    return submit_to(volume_,
                     volume_request::rename{.from = flat_entry(from), .to = flat_entry(to)});
}

disk_result<void> simulated_files::remove(std::string_view name) {
    return submit_to(volume_, volume_request::remove{.entry = flat_entry(name)});
}

std::vector<std::string> simulated_files::names() const {
    std::vector<std::string> all;
    for (const auto& [name, file] : volume_.state_of(flat_directory).entries) all.push_back(name);
    const auto own_count = std::ssize(all);
    for (const auto& [label, file] : volume_.labelled_inodes()) {
        if (volume_.find(flat_directory, label) == 0) all.push_back(label);
    }
    std::inplace_merge(all.begin(), all.begin() + own_count, all.end());
    return all;
}

disk_result<void> simulated_files::sync_names() {
    return submit_to(volume_, volume_request::sync{.inode = flat_directory});
}

}  // namespace partita
