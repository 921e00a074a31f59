#include "real_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <climits>

#include "heap.hpp"

namespace partita::guest {
namespace {

constexpr long chunk_bytes = 64 << 10;
/// A smaller file is copied as a whole, which saves a descriptor.
constexpr long chunked_file_bytes_min = 1 << 20;
/// A larger one is mostly holes, and its table of chunks would fill the heap.
constexpr long chunked_file_bytes_max = 64L << 30;

struct real_file_table {
    std::set<long> descriptors;
    std::uint64_t generation = 0;  ///< the number of forks since the boot
    ledger_member member = first_member;
};
constinit shared_state<real_file_table> real_files;

long create_memory_file(long bytes) {
    const long descriptor = check_real_descriptor(real(SYS_memfd_create, "file", 0));
    if (descriptor < 0 || (bytes > 0 && real(SYS_ftruncate, descriptor, bytes) != 0))
        end_with(shortage::memory);
    return descriptor;
}

long size_of_file(long descriptor) { return real(SYS_lseek, descriptor, 0, SEEK_END); }

/// The number of chunks that begin before the offset.
std::size_t chunks_before(long offset) {
    return as<std::size_t>(offset / chunk_bytes + (offset % chunk_bytes != 0 ? 1 : 0));
}

/// Holes stay holes.
void copy_file_part(long source, long copy, long start, long end) {
    for (long offset = real(SYS_lseek, source, start, SEEK_DATA); offset >= 0 && offset < end;
         offset = real(SYS_lseek, source, offset, SEEK_DATA)) {
        // The search for a hole visits each page up to it, which may be far beyond a chunk.
        const long stop = end - start <= chunk_bytes
                              ? std::min(end, offset + page_bytes)
                              : std::min(end, real(SYS_lseek, source, offset, SEEK_HOLE));
        real(SYS_lseek, copy, offset, SEEK_SET);
        while (offset < stop) {
            if (real(SYS_sendfile, copy, source, &offset, stop - offset) <= 0)
                end_with(shortage::memory);
        }
    }
}

}  // namespace

real_file::real_file(long descriptor) { acquire(descriptor); }

std::shared_ptr<real_file> real_file::in_memory(long bytes) {
    auto file = std::make_shared<real_file>(create_memory_file(bytes));
    file->is_in_memory_ = true;
    return file;
}

void real_file::acquire(long descriptor) {
    descriptor_ = descriptor;
    generation_ = real_files->generation;
    real_files->descriptors.insert(descriptor);
    enter_descriptor(descriptor, real_files->member);
}

void real_file::release() {
    real_files->descriptors.erase(descriptor_);
    if (generation_ != real_files->generation) return;
    if (real_files->member != first_member) remove_descriptor(descriptor_);
    real(SYS_close, descriptor_);
}

real_file::~real_file() {
    release();
    real_files->descriptors.erase(base_);
}

long real_file::for_change(long start, long end) {
    if (generation_ != real_files->generation) {
        const long bytes = size_of_file(descriptor_);
        const long copy = create_memory_file(bytes);
        if (base_ < 0 && !was_mapped_ && bytes >= chunked_file_bytes_min &&
            bytes <= chunked_file_bytes_max) {
            base_ = descriptor_;
            is_in_base_.assign(as<std::size_t>(bytes / chunk_bytes), true);
            copy_file_part(base_, copy, bytes - bytes % chunk_bytes, bytes);  // it may grow
        } else {
            copy_file_part(descriptor_, copy, 0, bytes);
            release();
        }
        acquire(copy);
    }
    const std::size_t last = std::min(chunks_before(end), is_in_base_.size());
    for (auto chunk = as<std::size_t>(start / chunk_bytes); chunk < last; ++chunk) {
        const long first_byte = as<long>(chunk) * chunk_bytes;
        for (; chunk < last && is_in_base_[chunk]; ++chunk) is_in_base_[chunk] = false;
        const long end_byte = as<long>(chunk) * chunk_bytes;
        if (end_byte > first_byte) copy_file_part(base_, descriptor_, first_byte, end_byte);
    }
    return descriptor_;
}

long real_file::for_mapping() {
    if (!is_in_memory_) return descriptor_;
    was_mapped_ = true;
    for_change(0, LONG_MAX);
    real_files->descriptors.erase(base_);
    base_ = -1;
    is_in_base_.clear();
    return descriptor_;
}

long real_file::read(char* buffer, long bytes, long offset) const {
    const auto chunk = as<std::size_t>(offset / chunk_bytes);
    if (chunk >= is_in_base_.size()) return real(SYS_pread64, descriptor_, buffer, bytes, offset);
    return real(SYS_pread64, is_in_base_[chunk] ? base_ : descriptor_, buffer,
                std::min(bytes, chunk_bytes - offset % chunk_bytes), offset);
}

void real_file::write(std::string_view bytes, long offset) {
    const long descriptor = for_change(offset, offset + std::ssize(bytes));
    if (real(SYS_pwrite64, descriptor, bytes.data(), bytes.size(), offset) != std::ssize(bytes))
        end_with(shortage::memory);
}

void real_file::resize(long bytes) {
    if (real(SYS_ftruncate, for_change(bytes, bytes), bytes) != 0) end_with(shortage::memory);
    is_in_base_.resize(std::min(is_in_base_.size(), chunks_before(bytes)));
}

void real_file::punch_hole(long offset, long bytes) {
    constexpr int mode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    if (real(SYS_fallocate, for_change(offset, offset + bytes), mode, offset, bytes) != 0)
        end_with(shortage::memory);
}

const std::set<long>& real_descriptors() { return real_files->descriptors; }

void inherit_real_files(ledger_member fork) {
    ++real_files->generation;
    real_files->member = fork;
}

ledger_member own_ledger_member() { return real_files->member; }

long check_real_descriptor(long outcome) {
    if (outcome == -EMFILE || outcome == -ENFILE) end_with(shortage::descriptors);
    if (outcome == -ENOMEM) end_with(shortage::memory);
    return outcome;
}

}  // namespace partita::guest
