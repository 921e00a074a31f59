// The names of a volume's files in the labels of sites.

#include "simulated_volume.hpp"

namespace partita {

std::string simulated_volume::absolute_path(const entry_name& entry) const {
    std::string path = '/' + entry.name;
    for (auto it = inodes_.find(entry.directory); it != inodes_.end() && it->first != volume_root;
         it = inodes_.find(it->second.place.directory))
        path.insert(0, '/' + it->second.place.name);
    return path;
}

/// A path relative to the home, with `:` for `/`. `%` escapes `:` and itself.
std::string simulated_volume::label_text(const entry_name& entry, bool of_directory) const {
    if (entry.directory == flat_directory) return entry.name;
    std::string path = absolute_path(entry);
    if (path.starts_with(home_)) path.erase(0, home_.size());
    if (of_directory) path += '/';
    std::string text;
    for (const char each : path) {
        if (each == ':' || each == '%') text += '%';
        text += each == '/' ? ':' : each;
    }
    return text;
}

std::uint32_t simulated_volume::label_index(std::string_view text) {
    if (const auto it = label_indices_.find(text); it != label_indices_.end()) return it->second;
    const auto index = static_cast<std::uint32_t>(labels_.size());
    labels_.push_back({std::string(text)});
    label_indices_.emplace(text, index);
    return index;
}

std::uint32_t simulated_volume::label_of_file(inode_number file, std::string_view preferred) {
    return preferred.empty() ? inodes_.at(file).label : label_index(preferred);
}

const directory_entries& simulated_volume::labelled_inodes() const {
    if (labelled_) return *labelled_;
    labelled_.emplace();
    for (const auto& [place, inode] : all_entries()) {
        const inode_description& description = state_of(inode).description;
        if (!description.is_directory || description.target.empty())
            labelled_->emplace(label_text(place, description.is_directory), inode);
    }
    return *labelled_;
}

}  // namespace partita
