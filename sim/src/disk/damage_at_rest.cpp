// What can happen to the files of programs while their machine has no power.

#include <climits>

#include "simulated_volume.hpp"

namespace partita {
namespace {

void flip(sparse_content& content, std::uint64_t bit) {
    bit %= content.size() * CHAR_BIT;
    char byte = 0;
    content.read(bit / CHAR_BIT, {&byte, 1});
    byte = static_cast<char>(byte ^ (1 << bit % CHAR_BIT));
    content.write(bit / CHAR_BIT, {&byte, 1});
}

}  // namespace

void simulated_volume::keep_older_copies() {
    if (watcher_ == nullptr) return;
    std::map<std::string, sparse_content> copies;
    for (const auto& [place, inode] : all_entries()) {
        if (!is_directory(inode)) copies.emplace(absolute_path(place), state_of(inode).content);
    }
    older_copies_ = std::make_shared<const decltype(copies)>(std::move(copies));
}

/// A file that was renamed has a site under each of its two names.
void simulated_volume::damage_files(const std::map<inode_number, std::uint32_t>& labels) {
    if (watcher_ == nullptr || !*watcher_) return;
    for (const volume_listing::entry& each : all_entries()) {
        if (state_of(each.inode).content.size() == 0) continue;
        const std::uint32_t label = label_index(label_text(each.place, false));
        damage_file(each, label);
        const auto former = labels.find(each.inode);
        if (former != labels.end() && former->second != label) damage_file(each, former->second);
    }
}

void simulated_volume::damage_file(const volume_listing::entry& entry, std::uint32_t label) {
    visible_inode& file = inodes_.at(entry.inode);
    sparse_content& content = file.state.content;
    site_label& name = labels_[label];
    disk_operation site{.verb = disk_verb::rest,
                        .file = name.text,
                        .ordinal = ++name.counts.at(static_cast<std::size_t>(disk_verb::rest)),
                        .bytes = content.size(),
                        .unsynced = true};
    (*watcher_)(node_, site);
    const std::uint64_t old_size = content.size();
    if (!site.error && !site.lost && !site.flipped && site.bytes == old_size) return;
    if (site.error) file.unreadable = site.offset;
    content.resize(site.bytes);
    if (site.lost) {
        const std::string path = absolute_path(entry.place);
        const bool has_copy = older_copies_ && older_copies_->contains(path);
        content = has_copy ? older_copies_->at(path) : sparse_content{};
    }
    if (site.flipped && content.size() != 0) flip(content, *site.flipped);
    durable_.content_of(entry.inode) = content;
    if (recorded_) record_damage(entry, site, old_size);
}

}  // namespace partita
