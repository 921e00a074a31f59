#pragma once

#include "../base/real_file.hpp"
#include "inode.hpp"

// The bytes of regular files. Those of an image are in the machine's file, and those of an own file
// are in a sparse file in real memory. The simulator has all files of the disk too, so such a file
// is loaded only when a program reads or maps it, and can be dropped again.
namespace partita::guest::tree {

/// The size limit of ext4 with blocks of 4 KiB.
inline constexpr long file_bytes_max = (1L << 44) - page_bytes;

/// Sets `content`, and returns 0 or a negative errno. The content may be closed by the next call
/// for another inode, unless the caller keeps a copy of `content`. Fails only for an image.
long open_content(inode&);
void drop_content(inode&);
/// Keeps the content until the inode ends, because the disk's copy is out of date.
void pin_content(inode&);
void receive_content(const protocol::file_content&, std::string_view bytes);

/// A description or a mapping begins or ends to use the file.
inline void add_user(inode& node) { ++node.users; }
void remove_user(inode&);

// These check seals and RLIMIT_FSIZE, and set the file's times. Offsets are not negative.
long read_content(inode&, io_buffer&, long offset);
/// SIGKILL can cut it short, unless it is direct I/O.
long write_content(inode&, io_buffer&, long offset, bool is_direct = false);
long resize_content(inode&, long size);
/// `mode` is that of fallocate. Requires: the range is not empty and its end does not overflow.
long allocate_content(inode&, int mode, long offset, long bytes);
/// SEEK_DATA and SEEK_HOLE.
long seek_content(inode&, long offset, int whence);

}  // namespace partita::guest::tree
