#pragma once

#include <unistd.h>

#include <list>
#include <map>

#include <protocol/disk_records.hpp>

#include "../files/file_tree.hpp"
#include "../files/pipe.hpp"
#include "page_set.hpp"

// The objects of the tree of files. An inode is a file, and a directory entry is one of its names.
namespace partita::guest::tree {

class file_system;
class store_tracker;
struct directory_entry;
struct inotify_watch;
struct lock_table;

using inode_pointer = std::shared_ptr<inode>;
using entry_pointer = std::shared_ptr<directory_entry>;

/// A description keeps its entry, so it knows its path after a rename or a removal.
struct directory_entry {
    std::string name;
    entry_pointer parent;  ///< null for the root, and for a file that is in no directory
    inode_pointer node;
    bool is_removed = false;
};

}  // namespace partita::guest::tree

namespace partita::guest {

struct mount_point;

/// A file of any type. It starts either as the node's own file, or as an image of something outside
/// the tree, usually a file of the real machine. Before its first change, an image is adopted: the
/// same object becomes the node's own file.
class inode : public std::enable_shared_from_this<inode> {
   public:
    inode(tree::file_system& owner, const protocol::inode_attributes& first, ino_t serial_number)
        : system(owner), attributes(first), serial(serial_number) {}
    inode(const inode&) = delete;
    inode& operator=(const inode&) = delete;
    ~inode();

    [[nodiscard]] unsigned type() const { return attributes.mode & S_IFMT; }
    [[nodiscard]] bool is_directory() const { return type() == S_IFDIR; }
    [[nodiscard]] bool is_regular() const { return type() == S_IFREG; }
    [[nodiscard]] bool is_link() const { return type() == S_IFLNK; }
    [[nodiscard]] bool is_own() const { return number != 0; }
    /// Whether the simulator's disk has it.
    [[nodiscard]] bool is_on_disk() const;
    /// Makes it an own inode of its file system, whose space it then uses.
    void take_number(std::uint64_t);

    tree::file_system& system;
    protocol::inode_attributes attributes;
    ino_t serial;              ///< st_ino
    std::uint64_t number = 0;  ///< in its file system; 0 for an image
    long size = 0;
    unsigned links = 0;        ///< how many names it has
    bool is_linkable = false;  ///< by O_TMPFILE: it may get a name although it has none
    std::map<std::string, std::string> extended;

    /// The absolute path of an image. An adopted directory keeps it, and still shows its entries.
    std::string origin;
    tree::inode_pointer origin_directory;  ///< contains the image
    /// Of an image with hard links, each of whose names has an inode of its own here.
    unsigned other_names = 0;

    // ---- in a container ----
    const mount_point* mount = nullptr;  ///< null for /proc, /dev and the like
    /// In a shared volume: its newest name, by which the other machines know it.
    std::weak_ptr<tree::directory_entry> shared_name;
    /// Another machine has made this socket or FIFO, or has mapped this file for writing.
    bool is_used_elsewhere = false;

    // ---- a directory ----
    /// A null entry records that the origin has no such name.
    std::map<std::string, tree::entry_pointer, std::less<>> children;
    unsigned subdirectories = 0;

    // ---- a regular file; see content.hpp ----
    std::shared_ptr<real_file> content;  ///< null until it is needed
    /// Its place among the contents that can be dropped and loaded again.
    std::optional<std::list<inode*>::iterator> cache_position;
    tree::page_set pages;
    bool has_unknown_holes = false;  ///< after a boot, until the content is loaded
    bool has_unseen_stores = false;  ///< a mapping may have changed it, and nothing tracks that
    long unreadable_block = never;   ///< its offset, after the fault `spoil`
    tree::store_tracker* tracker = nullptr;
    unsigned seals = F_SEAL_SEAL;
    int users = 0;    ///< descriptions and mappings
    int writers = 0;  ///< descriptions that can write
    int shared_mappings = 0;
    int writable_mappings = 0;  ///< shared ones that may get PROT_WRITE

    // ---- other types ----
    std::string link_target;
    std::weak_ptr<description> link_object;  ///< of a link in /proc/PID/fd
    std::weak_ptr<pipe_buffer> fifo;         ///< while an end is open
    std::shared_ptr<description> foreign;    ///< the pipe or socket that this inode represents

    std::shared_ptr<tree::lock_table> locks;
    std::vector<tree::inotify_watch*> watches;
};

}  // namespace partita::guest

namespace partita::guest::tree {

inline constexpr unsigned permission_bits = 07777;
inline constexpr long sector_bytes = 512;
/// The times of an image whose real times would change between trials: the start of 2000.
inline constexpr long image_time = 946'684'800 * second;

/// The attributes of an image, which belongs to the user of the jobs.
protocol::inode_attributes image_attributes(unsigned mode);
struct stat status_of(inode&);

inline const credentials& caller() { return this_process().credentials; }
/// Whether the caller owns the file or may act as its owner.
bool is_owner(const inode&);
/// Fails with -EROFS in a read-only mount.
long check_writable_mount(const inode&);
/// `wanted` has bits of R_OK, W_OK and X_OK. Fails with -EACCES or -EROFS.
long check_access(const inode&, int wanted);

/// Adopts the file, applies the attributes and sets its change time.
long change_attributes(const entry_pointer&, protocol::inode_attributes);
/// Repeats the attributes on the disk.
void store_attributes(inode&);
/// Returns the mode without the set-ID bits that a write or a new owner removes.
unsigned without_set_id(unsigned mode);
/// Updates the access time as the mount option `relatime` does.
void mark_accessed(inode&);
inline void mark_modified(inode& node, long time) {
    node.attributes.modify_time = node.attributes.change_time = time;
}

/// Gives the inode a name in the directory, replacing a null entry.
entry_pointer add_entry(const entry_pointer& directory, std::string_view name, inode_pointer);
void attach(const entry_pointer& directory, std::string_view name, const entry_pointer&);
/// Takes the entry out of its directory. It keeps its name and its parent.
void detach(const directory_entry&);

std::string join_path(std::string_view directory, std::string_view name);
/// The absolute path below `root`, or below the root of the tree if the entry is outside `root`.
std::string path_of(const directory_entry&, const directory_entry* root = nullptr);
/// Removes the working directory of the jobs from the start of the path.
std::string_view without_home(std::string_view path);
std::uint64_t hash_name(std::string_view, std::uint64_t seed);

}  // namespace partita::guest::tree
