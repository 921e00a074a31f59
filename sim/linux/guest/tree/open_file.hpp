#pragma once

#include "file_system.hpp"

// The descriptions of the files in the tree.
namespace partita::guest::tree {

/// By itself, a description with O_PATH. Each type of file derives from it.
class open_file : public description {
   public:
    static constexpr category own_kind = category::file;
    open_file(entry_pointer name, int open_flags);
    ~open_file() override;

    /// Requires: the offset is not negative.
    virtual long read_at(io_buffer&, long /*offset*/) { return -EINVAL; }
    virtual long write_at(io_buffer&, long /*offset*/) { return -EINVAL; }
    /// lseek. Requires: `whence` is valid.
    virtual long seek(long offset, int whence);

    long read(io_buffer&) final;
    long write(io_buffer&) final;
    unsigned events() final { return readable | writable; }
    long control(unsigned request, long argument) override;
    struct stat status() final {
        return status_of(node());
    }
    std::string link_text() final;

    [[nodiscard]] inode& node() const { return *entry->node; }

    const entry_pointer entry;
    long position = 0;

   protected:
    /// Call after each read.
    void mark_read();
};

class open_directory final : public open_file {
   public:
    using open_file::open_file;
    long read_at(io_buffer&, long /*offset*/) override { return -EISDIR; }
    long seek(long offset, int whence) override;
    /// getdents64, or with `is_old` getdents.
    long read_entries(io_buffer&, bool is_old);

   private:
    long load();

    std::vector<listed_entry> entries_;  // by offset; empty until the first read after a rewind
};

/// The buffer of a FIFO while an end is open.
struct fifo_buffer : pipe_buffer {
    entry_pointer entry;
};

/// openat, up to the new descriptor. May return `blocked` for a FIFO.
result<std::shared_ptr<description>> open_path(int directory, std::string_view path, int flags,
                                               unsigned mode);
/// Opens a file without checking permissions. `flags` are those of open().
result<std::shared_ptr<description>> open_entry(const entry_pointer&, int flags);
/// truncate and ftruncate, after their checks.
long truncate_file(const directory_entry&, long size);

result<std::shared_ptr<description>> open_device(const entry_pointer&, int flags);
bool is_zero_device(const inode&);

}  // namespace partita::guest::tree
