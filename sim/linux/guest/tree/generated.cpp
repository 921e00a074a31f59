// The file systems whose files a function computes, such as /proc.

#include "mounts.hpp"
#include "open_file.hpp"

namespace partita::guest::tree {
namespace {

class open_generated_file final : public open_file {
   public:
    open_generated_file(entry_pointer name, int open_flags, file_generator generator,
                        std::string text)
        : open_file(std::move(name), open_flags), generator_(generator), text_(std::move(text)) {}

    /// Programs keep such a file open, and read it again from its start for new values.
    long read_at(io_buffer& buffer, long offset) override {
        if (offset == 0 && was_read_) text_ = TRY(generator_(node().origin, true)).text;
        was_read_ = true;
        if (offset >= std::ssize(text_)) return 0;
        return buffer.fill(std::string_view(text_).substr(as<std::size_t>(offset)));
    }

    long write_at(io_buffer& buffer, long /*offset*/) override {
        const generated_file file = TRY(generator_(node().origin, false));
        if (file.write == nullptr) return -EINVAL;
        const std::string text = TRY(buffer.take(page_bytes));
        TRY(file.write(file.subject, text));
        return std::ssize(text);
    }

   private:
    file_generator generator_;
    std::string text_;
    bool was_read_ = false;
};

class generated_file_system final : public file_system {
   public:
    generated_file_system(file_generator generator, long type_number)
        : file_system(storage::computed, type_number), generator_(generator) {}

    result<inode_pointer> find(const std::string& path) override {
        // As on Linux, these files report no size.
        generated_file file = TRY(generator_(path, false));
        inode_pointer image = make_image(path, image_attributes(file.mode));
        image->attributes.user = file.user;
        if (file.user == 0) image->attributes.group = 0;
        if (image->is_link()) {
            image->link_target = std::move(file.text);
            image->link_object = file.target;
        }
        return image;
    }

    result<std::vector<listed_entry>> list(const std::string& path) override {
        std::vector<listed_entry> entries;
        const generated_file directory = TRY(generator_(path, true));
        for (const std::string& name : directory.names) {
            auto child = generator_(join_path(path, name), false);
            if (child.ok()) entries.push_back({name, as<unsigned char>(IFTODT(child->mode))});
        }
        return entries;
    }

    result<std::shared_ptr<description>> open(const entry_pointer& entry, int flags) override {
        generated_file file = TRY(generator_(entry->node->origin, true));
        return std::make_shared<open_generated_file>(entry, flags, generator_,
                                                     std::move(file.text));
    }

   private:
    file_generator generator_;
};

}  // namespace
}  // namespace partita::guest::tree

namespace partita::guest {

void mount_generated(std::string_view path, file_generator generator, long file_system_type) {
    tree::mount(path, std::make_unique<tree::generated_file_system>(generator, file_system_type));
}

}  // namespace partita::guest
