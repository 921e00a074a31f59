#pragma once

#include <memory>
#include <set>

#include "abi.hpp"

namespace partita::guest {

/// Owns a real descriptor. A fork of a snapshot inherits it, and must neither close it nor change
/// its file, because the snapshot and later forks need both.
class real_file {
   public:
    /// For a file of the real machine, which is only read.
    explicit real_file(long descriptor);
    /// Returns a sparse file in real memory.
    static std::shared_ptr<real_file> in_memory(long bytes);
    real_file(const real_file&) = delete;
    real_file& operator=(const real_file&) = delete;
    ~real_file() { release(); }

    /// The descriptor for reading. It is valid until the next call of for_writing().
    long operator*() const { return descriptor_; }
    /// The descriptor for writing and for shared mappings. Copies an inherited file in memory.
    long for_writing();
    [[nodiscard]] bool is_in_memory() const { return is_in_memory_; }

    // These require is_in_memory().
    void write(std::string_view bytes, long offset);
    void resize(long bytes);
    void punch_hole(long offset, long bytes);

   private:
    void acquire(long descriptor);
    void release();

    long descriptor_ = -1;
    std::uint64_t generation_ = 0;
    bool is_in_memory_ = false;
};

/// The descriptors of all real_file objects.
const std::set<long>& real_descriptors();
/// Call in each fork of a snapshot: all present files count as inherited.
void inherit_real_files();

/// Returns its argument, the result of a real open(). Ends the trial if the real machine has run
/// out of descriptors or memory.
long check_real_descriptor(long outcome);

}  // namespace partita::guest
