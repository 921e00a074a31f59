#pragma once

#include "file_system.hpp"

// How inodes get onto the simulator's disk, and back into the tree at a boot.
namespace partita::guest::tree {

/// Makes an image and its ancestors the node's own inodes. Call before any change.
long adopt(inode&);
/// Repeats the extended attributes on the disk.
void store_extended(const inode&);
/// The reverse. The index of an image has the same format.
void load_extended(inode&, std::string_view data);

/// fsync and fdatasync. `msync` and a synchronous write cover only the bytes from `start` to `end`.
long sync_inode(inode&, bool data_only, long start = 0, long end = never);
/// See volume_request::write_out.
struct write_out_steps {
    bool starts = false;
    bool waits = false;
    bool is_direct = false;
};
void write_out(const inode&, long offset, long bytes, write_out_steps);
/// sync and syncfs.
long sync_disk();

/// Joins two parts of a record's data with a null byte.
std::string join_data(std::string_view first, std::string_view rest);
void receive_disk_record(const protocol::record&);

}  // namespace partita::guest::tree
