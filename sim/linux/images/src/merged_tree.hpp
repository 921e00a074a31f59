#pragma once

#include <chrono>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <partita/images/index_format.hpp>

#include "tar_stream.hpp"

namespace partita::images {

/// The files of an image, in memory, while its layers are applied. Contents go to numbered files.
/// So no name or link of a layer reaches the real file system until the tree is complete, and then
/// each directory is one that write() has just created.
class merged_tree {
   public:
    /// Works in this directory, which is empty.
    explicit merged_tree(std::filesystem::path directory);

    void add_layer(tar_stream&);
    /// Leaves `index_file` and `root_directory` in the directory. Call once.
    void write();

    // These are set by write().
    std::uint64_t bytes = 0;
    std::uint64_t files = 0;
    std::chrono::sys_seconds newest_time{};

   private:
    struct node;
    struct named_node {
        std::shared_ptr<node> file;
        std::size_t layer = 0;  ///< the last one that has this name, or a name below it
    };
    struct node {
        entry_header header{};
        std::string target{};
        std::string extended{};
        std::uint64_t content = 0;   ///< the number of the file that has it
        std::size_t path_bytes = 0;  ///< of a directory
        std::size_t depth = 0;       ///< the same
        std::map<std::string, named_node> children{};
    };
    using name_list = std::vector<std::string>;

    void add_entry(tar_stream&, archive_entry*);
    [[nodiscard]] std::shared_ptr<node> linked_file(const std::string& path);
    void add_name(node& directory, const std::string& name, std::shared_ptr<node>);
    [[nodiscard]] name_list resolved(const name_list&) const;
    [[nodiscard]] node* directory_at(const name_list&, bool creates);
    void remove_lower_layers(node& directory) const;
    [[nodiscard]] std::filesystem::path content_file(std::uint64_t number) const;

    block_place write_directory(node&, name_list& path, std::string& index);
    void write_file(const node&, const name_list& path, const std::filesystem::path& real);

    std::filesystem::path directory_;
    node root_;
    std::size_t layer_ = 0;
    std::uint64_t entries_ = 0;
    std::uint64_t content_bytes_ = 0;
    std::uint32_t last_identity_ = 0;
};

}  // namespace partita::images
