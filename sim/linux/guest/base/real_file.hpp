#pragma once

#include <memory>
#include <set>
#include <vector>

#include "abi.hpp"
#include "descriptor_ledger.hpp"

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
    ~real_file();

    /// The descriptor for reading. It is valid until the next change. Requires: the file is not in
    /// memory, or for_mapping() has been called.
    long operator*() const { return descriptor_; }
    /// The descriptor for mappings. Copies all of an inherited file in memory.
    long for_mapping();
    /// As pread(): it may read less, and returns a negative errno on failure.
    long read(char* buffer, long bytes, long offset) const;
    [[nodiscard]] bool is_in_memory() const { return is_in_memory_; }

    // These require is_in_memory().
    void write(std::string_view bytes, long offset);
    void resize(long bytes);
    void punch_hole(long offset, long bytes);

   private:
    void acquire(long descriptor);
    void release();
    /// Returns a descriptor of this fork in which the range may be changed.
    long for_change(long start, long end);

    long descriptor_ = -1;
    std::uint64_t generation_ = 0;
    bool is_in_memory_ = false;
    bool was_mapped_ = false;
    // A fork copies only the chunks of a large file that it changes. The others are in the base.
    long base_ = -1;
    std::vector<bool> is_in_base_;  // by chunk; those beyond its end are not
};

/// The descriptors of all real_file objects.
const std::set<long>& real_descriptors();
/// Call in each fork of a snapshot: all present files count as inherited.
void inherit_real_files(ledger_member fork);
ledger_member own_ledger_member();

/// Returns its argument, the result of a real open(). Ends the trial if the real machine has run
/// out of descriptors or memory.
long check_real_descriptor(long outcome);

}  // namespace partita::guest
