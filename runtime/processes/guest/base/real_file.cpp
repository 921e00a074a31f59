#include "real_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include "heap.hpp"

namespace partita::guest {
namespace {

struct real_file_table {
    std::set<long> descriptors;
    std::uint64_t generation = 0;  ///< the number of forks since the boot
};
constinit shared_state<real_file_table> real_files;

[[noreturn]] void run_out_of_file_memory() {
    reach_limit("memory limit: the real machine has no memory for a node's files");
}

long create_memory_file(long bytes) {
    const long descriptor = check_real_descriptor(real(SYS_memfd_create, "file", 0));
    if (descriptor < 0 || (bytes > 0 && real(SYS_ftruncate, descriptor, bytes) != 0))
        run_out_of_file_memory();
    return descriptor;
}

/// Holes stay holes.
long copy_memory_file(long source) {
    const long copy = create_memory_file(real(SYS_lseek, source, 0, SEEK_END));
    for (long offset = real(SYS_lseek, source, 0, SEEK_DATA); offset >= 0;
         offset = real(SYS_lseek, source, offset, SEEK_DATA)) {
        const long end = real(SYS_lseek, source, offset, SEEK_HOLE);
        real(SYS_lseek, copy, offset, SEEK_SET);
        while (offset < end) {
            if (real(SYS_sendfile, copy, source, &offset, end - offset) <= 0)
                run_out_of_file_memory();
        }
    }
    return copy;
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
}

void real_file::release() {
    real_files->descriptors.erase(descriptor_);
    if (generation_ == real_files->generation) real(SYS_close, descriptor_);
}

long real_file::for_writing() {
    if (!is_in_memory_ || generation_ == real_files->generation) return descriptor_;
    const long copy = copy_memory_file(descriptor_);
    release();
    acquire(copy);
    return descriptor_;
}

void real_file::write(std::string_view bytes, long offset) {
    if (real(SYS_pwrite64, for_writing(), bytes.data(), bytes.size(), offset) != std::ssize(bytes))
        run_out_of_file_memory();
}

void real_file::resize(long bytes) {
    if (real(SYS_ftruncate, for_writing(), bytes) != 0) run_out_of_file_memory();
}

void real_file::punch_hole(long offset, long bytes) {
    constexpr int mode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    if (real(SYS_fallocate, for_writing(), mode, offset, bytes) != 0) run_out_of_file_memory();
}

const std::set<long>& real_descriptors() { return real_files->descriptors; }

void inherit_real_files() { ++real_files->generation; }

long check_real_descriptor(long outcome) {
    if (outcome == -EMFILE || outcome == -ENFILE)
        reach_limit("file limit: a node needs more real descriptors than this machine allows");
    if (outcome == -ENOMEM) run_out_of_file_memory();
    return outcome;
}

}  // namespace partita::guest
