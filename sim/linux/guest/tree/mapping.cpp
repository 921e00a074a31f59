// Gives mmap the real file that holds a file's content.

#include "../tasks/gaps.hpp"
#include "content.hpp"
#include "disk.hpp"
#include "file_uses.hpp"
#include "open_file.hpp"
#include "shared_volumes.hpp"
#include "stores.hpp"

namespace partita::guest::tree {
namespace {

constexpr int device_shift = 48;  // above any inode number

class content_mapping final : public file_mapping {
   public:
    /// Requires: the content is open.
    content_mapping(inode& node, bool is_shared, bool can_write)
        : node_(node.shared_from_this()), is_shared_(is_shared) {
        content = node.content;
        may_write = can_write;
        add_user(node);
        if (is_shared) ++node.shared_mappings;
        if (may_write) ++node.writable_mappings;
    }
    ~content_mapping() override {
        if (allows_stores_) end_stores(*node_);
        if (is_shared_) --node_->shared_mappings;
        if (may_write) --node_->writable_mappings;
        remove_user(*node_);
    }

    long sync(long offset, long bytes) override {
        return may_write ? sync_inode(*node_, true, offset, offset + bytes) : 0;
    }
    void allow_stores() override {
        if (!may_write || allows_stores_) return;
        allows_stores_ = true;
        begin_stores(*node_);
        publish(*node_, {.action = protocol::shared_action::map});
    }

   private:
    inode_pointer node_;
    bool is_shared_;
    bool allows_stores_ = false;
};

class zero_mapping final : public file_mapping {
   public:
    long sync(long /*offset*/, long /*bytes*/) override { return 0; }
};

result<std::shared_ptr<file_mapping>> map_content(open_file& file, bool is_shared, bool writes) {
    inode& node = file.node();
    const bool is_sealed = has(node.seals, F_SEAL_WRITE | F_SEAL_FUTURE_WRITE);
    if (is_shared && writes && is_sealed) return -EPERM;
    // A mapping of the machine's file would not show later changes.
    if (is_shared && node.writers > 0) TRY(adopt(node));
    if (node.unreadable_block != never) missing("a file with a block that cannot be read", 0);
    TRY(open_content(node));
    node.content->for_mapping();
    report_mapping(*file.entry);
    auto mapping = std::make_shared<content_mapping>(node, is_shared,
                                                     is_shared && file.is_writable() && !is_sealed);
    if (writes) mapping->allow_stores();
    return mapping;
}

}  // namespace
}  // namespace partita::guest::tree

namespace partita::guest {

result<std::shared_ptr<file_mapping>> map_file(description& target, bool is_shared, bool writes) {
    if (!target.is_readable() || (is_shared && writes && !target.is_writable())) return -EACCES;
    auto* const file = as_kind<tree::open_file>(target);
    if (file == nullptr) return -ENODEV;
    inode& node = file->node();
    std::shared_ptr<file_mapping> mapping;
    if (tree::is_zero_device(node)) {
        mapping = std::make_shared<tree::zero_mapping>();
        mapping->may_write = is_shared && target.is_writable();
    } else if (node.is_regular() && node.system.accepts_changes()) {
        mapping = TRY(tree::map_content(*file, is_shared, writes));
    } else {
        return -ENODEV;
    }
    mapping->object = node.system.device << tree::device_shift | node.serial;
    mapping->path = file->link_text();
    mapping->status = file->status();
    return mapping;
}

}  // namespace partita::guest
