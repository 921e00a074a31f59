#pragma once

#include "kernel.hpp"

// A node sees the machine's files, overlaid with its own changes. Those are kept in memory and
// repeated on the simulated disk, from which they are restored after a crash.
namespace partita::guest {

struct inode {
    inode() = default;
    inode(const inode&) = delete;
    inode& operator=(const inode&) = delete;
    ~inode() {
        if (content >= 0) real(SYS_close, content);
    }
    [[nodiscard]] bool is_directory() const { return S_ISDIR(status.st_mode); }
    /// Both require a file of the node.
    long write(std::string_view bytes, long offset);
    long resize(long size);

    struct stat status {};
    long content = -1;  ///< a real descriptor
    long number = 0;    ///< on the simulated disk; 0 for a file of the machine
};

struct open_file final : description {
    static constexpr category own_kind = category::file;
    ~open_file() override {
        if (lock != 0) wake_watchers();
    }
    long read(std::span<char>) override;
    long write(std::string_view) override;
    long read_at(std::span<char>, long position);
    long write_at(std::string_view, long position);

    std::shared_ptr<inode> node;
    std::string path;
    long offset = 0;
    int lock = 0;                                                ///< LOCK_SH or LOCK_EX of flock()
    std::vector<std::pair<std::string, unsigned char>> entries;  ///< of a directory, with types
};

/// Returns an absolute path without `.` and `..`.
std::string resolve(int directory, const char* name);
/// Follows the machine's symbolic links.
std::string real_path(const std::string& path);

long status_of(const std::string& path, struct stat&, int flags = 0);
long open_path(const std::string& path, int flags, unsigned mode, std::shared_ptr<open_file>&);
long create_path(const std::string& path, unsigned mode);
long remove_path(const std::string& path, bool is_directory);
long rename_path(const std::string& from, const std::string& to);
/// Sorted by name.
std::vector<std::pair<std::string, unsigned char>> entries_of(const std::string& directory);
void restore_file(const record&, std::string_view data);

/// Like mmap with a real descriptor, but chooses the same address on every machine.
long map_memory(long address, long size, int protection, int flags, long file = -1,
                long offset = 0);
/// Unmaps all memory of the program.
void clear_memory();
/// Returns the address of the vDSO.
long build_vdso();
long execute(const char* path, const char* const* arguments, const char* const* environment);

}  // namespace partita::guest
