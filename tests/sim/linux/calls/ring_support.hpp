#pragma once

#include <linux/io_uring.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace conformance {

inline std::uint64_t address_of(const void* pointer) {
    return reinterpret_cast<std::uint64_t>(pointer);
}

/// The fields of a submission that most operations use.
struct ring_entry {
    int file = -1;
    const void* address = nullptr;
    std::size_t length = 0;
    std::uint64_t offset = 0;
    std::uint8_t flags = 0;
};

/// An io_uring without liburing. It keeps all its state in the shared memory, so that the child of
/// a fork can use it too. Aborts if the kernel refuses the ring.
class ring {
   public:
    explicit ring(unsigned entries = 8, unsigned flags = 0) {
        parameters.flags = flags;
        descriptor = static_cast<int>(syscall(SYS_io_uring_setup, entries, &parameters));
        queues_ = map(parameters.sq_off.array + parameters.sq_entries * sizeof(unsigned),
                      IORING_OFF_SQ_RING);
        entries_ = reinterpret_cast<io_uring_sqe*>(
            map(parameters.sq_entries * sizeof(io_uring_sqe), IORING_OFF_SQES));
    }

    /// Queues a submission. Its `user_data` counts the submissions from 1.
    io_uring_sqe& add(std::uint8_t opcode, const ring_entry& fields = {}) {
        const unsigned tail = word(parameters.sq_off.tail);
        const unsigned index = tail % parameters.sq_entries;
        io_uring_sqe& entry = entries_[index];
        std::memset(&entry, 0, sizeof entry);
        entry.opcode = opcode;
        entry.fd = fields.file;
        entry.addr = address_of(fields.address);
        entry.len = static_cast<unsigned>(fields.length);
        entry.off = fields.offset;
        entry.flags = fields.flags;
        entry.user_data = tail + 1;
        word(parameters.sq_off.array + index * sizeof(unsigned)) = index;
        word(parameters.sq_off.tail) = tail + 1;
        return entry;
    }

    long enter(unsigned count, unsigned completions_min, unsigned flags,
               const void* argument = nullptr, std::size_t size = 0) const {
        return syscall(SYS_io_uring_enter, descriptor, count, completions_min, flags, argument,
                       size);
    }
    long submit() {
        return enter(word(parameters.sq_off.tail) - word(parameters.sq_off.head), 0, 0);
    }
    long control(unsigned command, const void* argument = nullptr, unsigned count = 0) const {
        return syscall(SYS_io_uring_register, descriptor, command, argument, count);
    }

    unsigned completions() { return word(parameters.cq_off.tail) - word(parameters.cq_off.head); }
    struct completion {
        std::uint64_t id;
        int result;
        unsigned flags;
    };
    /// Waits for the next completion, and removes it.
    completion next() {
        while (completions() == 0) enter(0, 1, IORING_ENTER_GETEVENTS);
        const unsigned index = word(parameters.cq_off.head) % parameters.cq_entries;
        const auto& entry =
            reinterpret_cast<io_uring_cqe*>(queues_ + parameters.cq_off.cqes)[index];
        const completion copy{entry.user_data, entry.res, entry.flags};
        ++word(parameters.cq_off.head);
        return copy;
    }
    /// Submits one operation and returns its result.
    int run(std::uint8_t opcode, const ring_entry& fields = {}) {
        add(opcode, fields);
        submit();
        return next().result;
    }

    std::atomic<unsigned>& word(std::size_t offset) {
        return *reinterpret_cast<std::atomic<unsigned>*>(queues_ + offset);
    }

    io_uring_params parameters{};
    int descriptor = -1;

   private:
    [[nodiscard]] char* map(std::size_t bytes, off_t offset) const {
        void* const start = descriptor < 0 ? MAP_FAILED
                                           : mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                                                  MAP_SHARED, descriptor, offset);
        if (start != MAP_FAILED) return static_cast<char*>(start);
        std::perror("io_uring");
        std::abort();
    }

    char* queues_ = nullptr;
    io_uring_sqe* entries_ = nullptr;
};

}  // namespace conformance
