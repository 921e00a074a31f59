#pragma once

#include <sys/mman.h>

#include <map>
#include <memory>
#include <string>

#include "../files/file_tree.hpp"
#include "call_stubs.hpp"
#include "covered_memory.hpp"
#include "layout.hpp"

namespace partita::guest {

class watched_code;

/// What a range of memory was mapped from.
struct mapping_source {
    std::string name;  ///< for /proc/PID/maps
    ino_t inode = 0;
    /// Identifies shared memory, for futexes and System V segments. 0 for private memory.
    std::uint64_t object = 0;
    bool may_write = true;
    std::shared_ptr<file_mapping> file{};  ///< of a shared mapping
    long file_bytes = 0;
    std::shared_ptr<real_file> content{};  ///< null for private anonymous memory with a name
    mutable watched_code* code = nullptr;  ///< set by sites/breakpoints.cpp
};
/// Returns a value for mapping_source::object that no file has.
std::uint64_t new_memory_object();

struct mapping {
    enum class fork_advice : std::uint8_t { copy, leave_out, wipe };

    long end = 0;
    int protection = PROT_NONE;
    fork_advice on_fork = fork_advice::copy;
    bool is_populated = false;                     ///< by mlock or MAP_POPULATE
    long offset = 0;                               ///< in its source
    std::shared_ptr<const mapping_source> source;  ///< null for private anonymous memory

    [[nodiscard]] bool is_shared() const { return source && source->object != 0; }
};

struct map_request {
    long address = 0;
    long bytes = 0;
    int protection = PROT_READ | PROT_WRITE;
    int flags = MAP_PRIVATE;  ///< of mmap; MAP_ANONYMOUS is implied if the source has no content
    long offset = 0;
    std::shared_ptr<const mapping_source> source{};
};

/// The memory of a process. The real kernel maps it, at addresses that are chosen here so that they
/// are the same on every machine. All functions that change it must run in its carrier, and take
/// ranges of whole pages.
class address_space {
   public:
    address_space();
    /// For a fork.
    address_space(const address_space&);
    address_space& operator=(const address_space&) = delete;

    /// Requires: nothing is mapped yet.
    void set_layout(const memory_layout&);
    [[nodiscard]] const memory_layout& layout() const { return layout_; }

    /// Returns the address.
    long map(const map_request&);
    long unmap(long address, long bytes);
    long protect(long address, long bytes, int protection);
    long remap(long address, long bytes, long new_bytes, int flags, long target);
    long set_fork_advice(long address, long bytes, mapping::fork_advice);
    void set_populated(long address, long bytes, bool is_populated);
    /// Call in a new copy, before its thread first runs.
    void apply_fork_advice();
    /// Call in a fork of a snapshot, which has its own copies of shared memory.
    void map_shared_again() const;
    /// Returns the new end of the heap, or the old one on failure.
    long set_break(long address);

    /// Returns the range that contains the address, or end().
    using iterator = std::map<long, mapping>::const_iterator;
    [[nodiscard]] iterator find(long address) const;
    [[nodiscard]] const std::map<long, mapping>& ranges() const { return ranges_; }
    [[nodiscard]] bool is_mapped(long address, long bytes) const;
    [[nodiscard]] long total_bytes() const { return total_bytes_; }
    [[nodiscard]] std::uint64_t identity() const { return identity_; }

    /// The version of the breakpoints that it has. It becomes 0 when memory becomes executable.
    std::uint64_t breakpoint_version = 0;

    /// A file has become executable since the last control_new_code().
    bool has_uncontrolled_code = false;

    call_stubs stubs;
    covered_memory covered;
    /// The last measurement of memory_use.hpp, and how much of it a fork has inherited.
    long touched_bytes = 0;
    long inherited_bytes = 0;

    // As the last execve left them, for /proc.
    std::string arguments;
    std::string environment;
    std::string auxiliary_vector;
    long first_stack_pointer = 0;

    bool has_sanitizer_thread = false;  ///< see is_thread_of_sanitizer()
    /// The instruction and the descriptor with which a sanitizer has begun a report.
    std::pair<long, int> report_writer{0, -1};

   private:
    [[nodiscard]] bool is_free(long address, long bytes) const;
    /// Whether RLIMIT_DATA forbids that this range becomes private and writable.
    [[nodiscard]] bool exceeds_data_limit(long address, long bytes) const;
    [[nodiscard]] long find_gap(long address, long bytes) const;
    [[nodiscard]] long choose_address(const map_request&);
    void split_at(long address);
    void forget(long address, long bytes);
    void remember(long address, const mapping&);
    void merge_at(long address);
    void merge_within(long address, long bytes);

    std::map<long, mapping> ranges_;  // by their first address
    long total_bytes_ = 0;
    memory_layout layout_ = usual_layout;
    long next_address_ = layout_.stack_top;
    long break_ = layout_.break_start();
    std::uint64_t identity_;
};

}  // namespace partita::guest
