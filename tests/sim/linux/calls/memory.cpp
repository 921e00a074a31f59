#include <linux/membarrier.h>

#include "support.hpp"

namespace conformance {
namespace {

constexpr int read_write = PROT_READ | PROT_WRITE;
constexpr int anonymous = MAP_PRIVATE | MAP_ANONYMOUS;

char* map(std::size_t size, int flags = anonymous, int file = -1, off_t offset = 0) {
    void* start = mmap(nullptr, size, read_write, flags, file, offset);
    OK(start == MAP_FAILED ? -1 : 0);
    return static_cast<char*>(start);
}

long try_map(void* start, std::size_t size, int protection, int flags, int file = -1,
             off_t offset = 0) {
    return reinterpret_cast<long>(mmap(start, size, protection, flags, file, offset));
}

/// Writes the byte in a child. Returns the signal that the child catches, or 0.
int fault_at(char* byte) {
    return run_child([&] {
        for (const int signal : {SIGSEGV, SIGBUS})
            set_handler(signal, [](int number, siginfo_t*, void*) { _exit(number); });
        *static_cast<volatile char*>(byte) = 1;
    });
}

TEST(memory, fork_copies_private_memory_and_shares_shared_memory) {
    char* own = map(page);
    char* shared = map(page, MAP_SHARED | MAP_ANONYMOUS);
    own[0] = 1;
    EQ(run_child([&] { shared[0] = ++own[0]; }), 0);
    EQ(own[0], 1);
    EQ(shared[0], 2);
}

TEST(memory, protection_and_unmapping_apply_to_single_pages) {
    char* start = map(3 * page);
    OK(mprotect(start, page, PROT_READ));
    OK(munmap(start + page, 1));
    EQ(fault_at(start), SIGSEGV);
    EQ(fault_at(start + page), SIGSEGV);
    EQ(fault_at(start + 2 * page), 0);
    FAILS(read(open("/dev/zero", O_RDONLY), start, 1), EFAULT);
    FAILS(mprotect(start, 3 * page, PROT_READ), ENOMEM);
    FAILS(msync(start, 3 * page, MS_SYNC), ENOMEM);
    OK(munmap(start, 3 * page));
}

TEST(memory, bad_mappings_are_refused) {
    const int file = create("a", "abc");
    FAILS(try_map(nullptr, 0, PROT_READ, anonymous), EINVAL);
    FAILS(try_map(nullptr, page, PROT_READ, MAP_ANONYMOUS), EINVAL);
    FAILS(try_map(nullptr, 1UL << 60, PROT_READ, anonymous), ENOMEM);
    FAILS(try_map(nullptr, page, PROT_READ, MAP_SHARED, file, 1), EINVAL);
    FAILS(try_map(nullptr, page, PROT_READ, MAP_SHARED, closed_descriptor), EBADF);
    FAILS(try_map(nullptr, page, PROT_READ, MAP_SHARED, make_pipe().reader), ENODEV);
    FAILS(try_map(nullptr, page, PROT_READ, MAP_PRIVATE, open("a", O_WRONLY)), EACCES);
    FAILS(try_map(nullptr, page, read_write, MAP_SHARED, open("a", O_RDONLY)), EACCES);
    void* readable = mmap(nullptr, page, PROT_READ, MAP_SHARED, open("a", O_RDONLY), 0);
    FAILS(mprotect(readable, page, read_write), EACCES);
    FAILS(munmap(map(page) + 1, page), EINVAL);
    FAILS(msync(readable, page, MS_SYNC | MS_ASYNC), EINVAL);
}

TEST(memory, a_fixed_mapping_replaces_unless_that_is_forbidden) {
    char* start = map(page);
    start[0] = 1;
    FAILS(try_map(start, page, read_write, anonymous | MAP_FIXED_NOREPLACE), EEXIST);
    CHECK(mmap(start, page, read_write, anonymous, -1, 0) != start);
    CHECK(mmap(start, page, read_write, anonymous | MAP_FIXED, -1, 0) == start);
    EQ(start[0], 0);
}

TEST(memory, a_large_reservation_costs_nothing) {
    constexpr std::size_t size = 64UL << 30;
    auto* start =
        static_cast<char*>(mmap(nullptr, size, PROT_NONE, anonymous | MAP_NORESERVE, -1, 0));
    OK(mprotect(start + size / 2, page, read_write));
    EQ(start[size / 2], 0);
    OK(munmap(start, size));
}

TEST(memory, a_shared_mapping_and_its_file_agree) {
    const int file = create("a", std::string(page, '-') + "abc");
    char* view = map(page, MAP_SHARED, file, page);
    EQ(view, "abc");
    view[0] = 'x';
    EQ(contents("a").substr(page), "xbc");
    put(file, "d");
    EQ(view, "xbcd");
    OK(msync(view, page, MS_SYNC));
    close(file);
    EQ(run_child([&] { view[1] = 'y'; }), 0);
    OK(munmap(view, page));
    EQ(contents("a").substr(page), "xycd");
}

TEST(memory, a_private_mapping_does_not_change_its_file) {
    create("a", "abc");
    char* view = map(page, MAP_PRIVATE, open("a", O_RDONLY));
    view[0] = 'x';
    EQ(contents("a"), "abc");
    OK(madvise(view, page, MADV_DONTNEED));
    EQ(view, "abc");
}

TEST(memory, pages_after_the_end_of_a_file_raise_sigbus) {
    const int file = create("a", "abc");
    char* view = map(2 * page, MAP_SHARED, file);
    EQ(fault_at(view + page), SIGBUS);
    OK(ftruncate(file, 2 * page));
    EQ(fault_at(view + page), 0);
    OK(ftruncate(file, 0));
    EQ(fault_at(view), SIGBUS);
}

TEST(memory, mremap_keeps_the_contents) {
    char* start = map(2 * page);
    start[0] = 7;
    FAILS(SYS(mremap, start, page, 2 * page, 0), ENOMEM);
    auto* moved = static_cast<char*>(mremap(start, page, 100 * page, MREMAP_MAYMOVE));
    EQ(moved[0] + moved[99 * page], 7);
    CHECK(mremap(moved, 100 * page, page, 0) == moved);
    CHECK(mremap(moved, page, page, MREMAP_MAYMOVE | MREMAP_FIXED, start + page) == start + page);
    EQ(start[page], 7);
    FAILS(SYS(mremap, moved, page, page, 0), EFAULT);
}

TEST(memory, mremap_extends_a_shared_mapping) {
    const int file = create("a", "abc");
    char* view = map(page, MAP_SHARED, file);
    OK(ftruncate(file, 3 * page));
    view = static_cast<char*>(mremap(view, page, 3 * page, MREMAP_MAYMOVE));
    view[2 * page] = 'x';
    EQ(contents("a")[2 * page], 'x');
}

TEST(memory, advice_discards_or_keeps_pages) {
    char* start = map(page);
    start[0] = 1;
    for (const int advice :
         {MADV_NORMAL, MADV_RANDOM, MADV_SEQUENTIAL, MADV_WILLNEED, MADV_DONTDUMP})
        OK(madvise(start, page, advice));
    OK(madvise(start, page, MADV_WIPEONFORK));
    EQ(run_child([&] { EQ(start[0], 0); }), 0);
    EQ(start[0], 1);
    OK(madvise(start, page, MADV_DONTNEED));
    EQ(start[0], 0);
    OK(madvise(start, page, MADV_FREE));
    OK(madvise(start, page, MADV_DONTFORK));
    EQ(fault_at(start), SIGSEGV);
    FAILS(madvise(start, page, 999), EINVAL);
}

TEST(memory, a_page_is_resident_once_it_is_written) {
    for (const int sharing : {MAP_PRIVATE, MAP_SHARED}) {
        char* start = map(2 * page, sharing | MAP_ANONYMOUS);
        start[page] = 1;
        unsigned char residence[2] = {};
        OK(mincore(start, 2 * page, residence));
        EQ(residence[0] & 1, 0);
        EQ(residence[1] & 1, 1);
    }
}

TEST(memory, high_addresses_can_be_mapped) {
    for (const long address : {0x6000'0000'0000, 0x6100'0000'0000, 0x6f00'0000'0000}) {
        char* start = reinterpret_cast<char*>(address);
        EQ(try_map(start, page, read_write, anonymous | MAP_FIXED_NOREPLACE), address);
        OK(getcwd(start, page) == nullptr ? -1 : 0);
        OK(munmap(start, page));
    }
}

TEST(memory, locked_pages_are_resident) {
    char* start = map(page);
    unsigned char residence = 0;
    OK(SYS(mlock2, start, page, 0));
    OK(mlock(start, page));
    OK(mincore(start, page, &residence));
    EQ(residence & 1, 1);
    OK(munlock(start, page));
    OK(mlockall(MCL_FUTURE));
    OK(munlockall());
    FAILS(mlockall(0), EINVAL);
    OK(munmap(start, page));
    FAILS(mincore(start, page, &residence), ENOMEM);
    FAILS(mlock(start, page), ENOMEM);
}

TEST(memory, the_break_grows_and_shrinks) {
    const long start = SYS(brk, 0L);
    const long end = start + 100'000;
    EQ(SYS(brk, end), end);
    reinterpret_cast<char*>(end)[-1] = 1;
    EQ(SYS(brk, start), start);
    EQ(SYS(brk, end), end);
    EQ(reinterpret_cast<char*>(end)[-1], 0);
    EQ(SYS(brk, 1L << 60), end);
    EQ(SYS(brk, start), start);
}

TEST(memory, a_memfd_is_a_file_without_a_name) {
    const int file = OK(memfd_create("name", MFD_CLOEXEC));
    put(file, "abc");
    EQ(map(page, MAP_SHARED, file), "abc");
    EQ(link_target(descriptor_path(file)), "/memfd:name (deleted)");
    EQ(fcntl(file, F_GET_SEALS), F_SEAL_SEAL);
    FAILS(memfd_create("name", 1 << 10), EINVAL);
}

TEST(memory, seals_forbid_changes) {
    const int file = OK(memfd_create("name", MFD_ALLOW_SEALING));
    put(file, "abc");
    OK(fcntl(file, F_ADD_SEALS, F_SEAL_GROW | F_SEAL_SHRINK));
    FAILS(write(file, "d", 1), EPERM);
    FAILS(ftruncate(file, 1), EPERM);
    EQ(pwrite(file, "x", 1, 0), 1);
    OK(fcntl(file, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_SEAL));
    FAILS(pwrite(file, "x", 1, 0), EPERM);
    FAILS(try_map(nullptr, page, read_write, MAP_SHARED, file), EPERM);
    FAILS(fcntl(file, F_ADD_SEALS, F_SEAL_GROW), EPERM);
}

TEST(memory, posix_shared_memory_is_a_file_in_dev_shm) {
    const std::string name = "/partita-conformance-" + std::to_string(getpid());
    const int file = OK(shm_open(name.c_str(), O_CREAT | O_EXCL | O_RDWR, 0600));
    OK(ftruncate(file, page));
    EQ(run_child([&] { map(page, MAP_SHARED, shm_open(name.c_str(), O_RDWR, 0))[0] = 'x'; }), 0);
    EQ(status("/dev/shm" + name).st_size, page);
    OK(shm_unlink(name.c_str()));
    EQ(take(file, 1), "x");
}

TEST(memory, membarrier_works_after_registration) {
    const int commands = OK(SYS(membarrier, MEMBARRIER_CMD_QUERY, 0, 0));
    CHECK((commands & MEMBARRIER_CMD_PRIVATE_EXPEDITED) != 0);
    OK(SYS(membarrier, MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, 0, 0));
    OK(SYS(membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED, 0, 0));
    FAILS(SYS(membarrier, 3, 0, 0), EINVAL);
}

TEST(memory, generated_code_runs) {
    char* start = map(page);
    std::memcpy(start, code_of_getpid.data(), sizeof code_of_getpid);
    __builtin___clear_cache(start, start + sizeof code_of_getpid);
    OK(mprotect(start, page, PROT_READ | PROT_EXEC));
    EQ(reinterpret_cast<int (*)()>(start)(), getpid());
}

TEST(memory, hints_and_low_addresses_are_respected) {
    auto* const hint = reinterpret_cast<char*>(0xc0'0000'0000);
    CHECK(mmap(hint, page, read_write, anonymous, -1, 0) == hint);
#ifdef MAP_32BIT
    CHECK(reinterpret_cast<std::uintptr_t>(map(page, anonymous | MAP_32BIT)) < 1UL << 31);
#endif
    EQ(map(page, anonymous | MAP_POPULATE | MAP_STACK)[0], 0);
}

TEST(memory, the_limits_bound_new_mappings) {
    for (const int resource : {RLIMIT_AS, RLIMIT_DATA}) {
        EQ(run_child([&] {
               const rlimit limit{1 << 30, 1 << 30};
               OK(setrlimit(resource, &limit));
               FAILS(try_map(nullptr, 1 << 30, read_write, anonymous), ENOMEM);
               map(page);
           }),
           0);
    }
}

TEST(memory, a_private_mapping_sees_the_file_until_it_is_written) {
    const int file = create("a", "abc");
    const char* view = map(page, MAP_PRIVATE, file);
    EQ(pwrite(file, "x", 1, 0), 1);
    EQ(view, "xbc");
}

TEST(memory, a_mapping_is_a_buffer_for_its_own_file) {
    const int file = create("a", "abc");
    char* view = map(page, MAP_SHARED, file);
    EQ(write(file, view, 3), 3);
    EQ(pread(file, view, 1, 5), 1);
    EQ(contents("a"), "cbcabc");
}

TEST(memory, pages_that_regain_their_protection_can_be_remapped_together) {
    constexpr int access = PROT_READ | PROT_WRITE;
    auto* const start =
        static_cast<char*>(mmap(nullptr, 3 * page, access, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    start[0] = 'x';
    OK(mprotect(start + page, page, PROT_NONE));
    OK(mprotect(start, 3 * page, access));
    CHECK(mremap(start, 3 * page, 4 * page, MREMAP_MAYMOVE) != MAP_FAILED);
}

}  // namespace
}  // namespace conformance
