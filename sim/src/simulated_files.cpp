#include "simulated_files.hpp"

#include <algorithm>
#include <cstring>
#include <iterator>

namespace partita {
namespace {

/// The maximum size of a simulated file, which is held in memory.
constexpr std::uint64_t file_bytes_max = std::uint64_t{1} << 30;

bool changes_directory(disk_verb verb) {
    return verb == disk_verb::create || verb == disk_verb::rename || verb == disk_verb::remove;
}

}  // namespace

class simulated_files::open_file final : public disk_file {
   public:
    open_file(simulated_files& disk, std::string_view name, file_number number)
        : disk_(disk), name_(name), number_(number) {}

    disk_result<std::size_t> read(std::uint64_t offset, std::span<std::byte> buffer) override {
        const std::string& all = disk_.visible_.files[number_];
        if (offset >= all.size()) return 0;
        const std::size_t count = std::min<std::size_t>(buffer.size(), all.size() - offset);
        std::memcpy(buffer.data(), all.data() + offset, count);
        return count;
    }
    disk_result<void> write(std::uint64_t offset, std::span<const std::byte> bytes) override {
        return disk_.submit({disk_verb::write,
                             name_,
                             number_,
                             offset,
                             {reinterpret_cast<const char*>(bytes.data()), bytes.size()}});
    }
    disk_result<void> resize(std::uint64_t bytes) override {
        return disk_.submit({disk_verb::resize, name_, number_, bytes, {}});
    }
    disk_result<std::uint64_t> size() override { return disk_.visible_.files[number_].size(); }
    disk_result<void> sync() override { return disk_.sync(name_, number_); }

   private:
    simulated_files& disk_;
    std::string name_;
    file_number number_;
};

// ---- changes -----------------------------------------------------------------------------------

void simulated_files::contents::write(file_number number, std::uint64_t offset,
                                      std::string_view bytes) {
    std::string& file = files[number];
    file.resize(std::max<std::size_t>(file.size(), offset + bytes.size()));
    file.replace(offset, bytes.size(), bytes);
}

void simulated_files::contents::apply(const change& edit) {
    if (edit.verb == disk_verb::write) return write(edit.file, edit.offset, edit.bytes);
    if (edit.verb == disk_verb::resize) return files[edit.file].resize(edit.offset);
    if (edit.verb == disk_verb::create) return void(names.insert_or_assign(edit.name, edit.file));
    // If earlier changes were lost, the name may refer to another file.
    const auto entry = names.find(edit.name);
    if (entry != names.end() && entry->second == edit.file) names.erase(entry);
    if (edit.verb == disk_verb::rename) names.insert_or_assign(edit.bytes, edit.file);
}

disk_operation simulated_files::operation_of(const change& edit) const {
    const bool writes = edit.verb == disk_verb::write;
    return {edit.verb, edit.name, edit.ordinal, edit.offset, writes ? edit.bytes.size() : 0};
}

void simulated_files::notify_watcher(disk_operation& operation) const {
    if (watcher_ != nullptr && *watcher_) (*watcher_)(node_, operation);
}

disk_result<void> simulated_files::submit(change&& edit) {
    edit.ordinal = ++ordinals_[{edit.verb, edit.name}];
    disk_operation operation = operation_of(edit);
    if (edit.offset > file_bytes_max || operation.bytes > file_bytes_max - edit.offset)
        return tl::unexpected(disk_error::full);
    notify_watcher(operation);
    if (operation.error) return tl::unexpected(*operation.error);
    if (operation.lost) return {};
    // Another actor may have created or renamed the file during notify_watcher().
    const auto entry = visible_.names.find(edit.name);
    if (edit.verb == disk_verb::create && entry != visible_.names.end()) return {};
    if ((edit.verb == disk_verb::rename || edit.verb == disk_verb::remove) &&
        (entry == visible_.names.end() || entry->second != edit.file))
        return tl::unexpected(disk_error::not_found);
    edit.offset = operation.offset;
    if (operation.flipped && !edit.bytes.empty()) {
        const std::uint64_t bit = *operation.flipped % (edit.bytes.size() * 8);
        edit.bytes[bit / 8] = static_cast<char>(edit.bytes[bit / 8] ^ (1 << bit % 8));
    }
    edit.number = ++change_count_;
    visible_.apply(edit);
    unsynced_.push_back(std::move(edit));
    return {};
}

// ---- what is durable ---------------------------------------------------------------------------

std::vector<simulated_files::change> simulated_files::take_unsynced(std::optional<file_number> file,
                                                                    std::uint64_t last) {
    const auto others = [file, last](const change& each) {
        return each.number > last ||
               (changes_directory(each.verb) ? file.has_value() : each.file != file);
    };
    const auto rest = std::stable_partition(unsynced_.begin(), unsynced_.end(), others);
    std::vector<change> changes(std::make_move_iterator(rest),
                                std::make_move_iterator(unsynced_.end()));
    unsynced_.erase(rest, unsynced_.end());
    return changes;
}

disk_result<void> simulated_files::sync(const std::string& name, std::optional<file_number> file) {
    disk_operation operation{disk_verb::sync, name, ++ordinals_[{disk_verb::sync, name}]};
    const std::uint64_t last = change_count_;  // changes made during this sync stay unsynced
    notify_watcher(operation);
    if (operation.lost) return {};
    // As on Linux, a failed write is not retried: readers still see the data, but later syncs do
    // not cover it.
    const std::vector<change> changes = take_unsynced(file, last);
    if (operation.error) {
        for (const change& each : changes) discard(each);
        return tl::unexpected(*operation.error);
    }
    for (const change& each : changes) durable_.apply(each);
    return {};
}

void simulated_files::discard(const change& edit) {
    disk_operation operation = operation_of(edit);
    operation.unsynced = true;
    notify_watcher(operation);
    if (!operation.kept) return;
    if (edit.verb != disk_verb::write) return durable_.apply(edit);
    std::uint64_t begin = 0;
    for (std::uint64_t sector = 1; begin < edit.bytes.size(); ++sector) {
        const std::uint64_t length = sector_bytes - (edit.offset + begin) % sector_bytes;
        if (operation.kept(sector)) {
            durable_.write(edit.file, edit.offset + begin,
                           std::string_view(edit.bytes).substr(begin, length));
        }
        begin += length;
    }
}

void simulated_files::lose_unsynced() {
    for (const change& each : std::exchange(unsynced_, {})) discard(each);
    visible_ = durable_;
}

// ---- names -------------------------------------------------------------------------------------

disk_result<std::unique_ptr<disk_file>> simulated_files::open(std::string_view name, bool create) {
    auto entry = visible_.names.find(name);
    if (entry == visible_.names.end()) {
        if (!create) return tl::unexpected(disk_error::not_found);
        const auto status = submit({disk_verb::create, std::string(name), ++file_count_, 0, {}});
        if (!status) return tl::unexpected(status.error());
        entry = visible_.names.find(name);
        // The create reported success but was lost.
        if (entry == visible_.names.end()) return tl::unexpected(disk_error::not_found);
    }
    return std::make_unique<open_file>(*this, name, entry->second);
}

disk_result<void> simulated_files::rename(std::string_view from, std::string_view to) {
    const auto entry = visible_.names.find(from);
    if (entry == visible_.names.end()) return tl::unexpected(disk_error::not_found);
    return submit({disk_verb::rename, std::string(from), entry->second, 0, std::string(to)});
}

disk_result<void> simulated_files::remove(std::string_view name) {
    const auto entry = visible_.names.find(name);
    if (entry == visible_.names.end()) return tl::unexpected(disk_error::not_found);
    return submit({disk_verb::remove, std::string(name), entry->second, 0, {}});
}

std::vector<std::string> simulated_files::names() const {
    std::vector<std::string> all;
    for (const auto& [name, file] : visible_.names) all.push_back(name);
    return all;
}

disk_result<void> simulated_files::sync_names() { return sync(".", std::nullopt); }

}  // namespace partita
