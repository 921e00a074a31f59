// random_calls SEED: fuzzes the guest kernel with random system calls. Runs only in the simulator.

#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <climits>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <iterator>
#include <random>

// A call that this processor lacks has an invalid number.
#include "../../../sim/linux/processor/facts.hpp"

namespace {

struct call {
    long number;
    /// Descriptor, name, buffer, address, vector, message, time, flags, size or integer.
    const char* arguments;
};
constexpr call calls[] = {{SYS_open, "nfi"},
                          {SYS_open, "nfi"},
                          {SYS_openat, "dnfi"},
                          {SYS_close, "d"},
                          {SYS_close, "d"},
                          {SYS_read, "dbs"},
                          {SYS_write, "dbs"},
                          {SYS_readv, "dvi"},
                          {SYS_writev, "dvi"},
                          {SYS_pread64, "dbss"},
                          {SYS_pwrite64, "dbss"},
                          {SYS_preadv, "dvis"},
                          {SYS_pwritev, "dvis"},
                          {SYS_lseek, "dsi"},
                          {SYS_ftruncate, "ds"},
                          {SYS_truncate, "ns"},
                          {SYS_fallocate, "diss"},
                          {SYS_fsync, "d"},
                          {SYS_sync, ""},
                          {SYS_mkdir, "ni"},
                          {SYS_rmdir, "n"},
                          {SYS_unlink, "n"},
                          {SYS_rename, "nn"},
                          {SYS_stat, "nb"},
                          {SYS_fstat, "db"},
                          {SYS_getdents64, "dbs"},
                          {SYS_readlink, "nbs"},
                          {SYS_chmod, "ni"},
                          {SYS_getcwd, "bs"},
                          {SYS_sendfile, "ddts"},
                          {SYS_dup, "d"},
                          {SYS_dup2, "dd"},
                          {SYS_fcntl, "dif"},
                          {SYS_pipe2, "bf"},
                          {SYS_eventfd2, "if"},
                          {SYS_socket, "2i"},
                          {SYS_socket, "21"},
                          {SYS_socketpair, "1iib"},
                          {SYS_bind, "das"},
                          {SYS_listen, "di"},
                          {SYS_connect, "das"},
                          {SYS_accept4, "dbtf"},
                          {SYS_shutdown, "di"},
                          {SYS_sendto, "dbsias"},
                          {SYS_recvfrom, "dbsibt"},
                          {SYS_sendmsg, "dmi"},
                          {SYS_recvmsg, "dmi"},
                          {SYS_getsockopt, "d1ibt"},
                          {SYS_setsockopt, "d1dts"},
                          {SYS_getpeername, "dbt"},
                          {SYS_epoll_create1, "f"},
                          {SYS_epoll_ctl, "didt"},
                          {SYS_epoll_wait, "dbii"},
                          {SYS_poll, "tii"},
                          {SYS_select, "dtbbt"},
                          {SYS_timerfd_create, "if"},
                          {SYS_timerfd_settime, "ditb"},
                          {SYS_nanosleep, "tb"},
                          {SYS_futex, "tiit"},
                          {SYS_wait4, "ibib"},
                          {SYS_getrandom, "bs"},
                          {SYS_mmap, "0siid0"},
                          {SYS_execve, "n00"},
                          {SYS_clock_gettime, "ib"}};

constexpr std::size_t buffer_bytes = 1 << 17;
std::mt19937_64 generator;
char* memory = nullptr;

template <typename T>
T pick(std::initializer_list<T> values) {
    return values.begin()[generator() % values.size()];
}
long address_of(const void* pointer) { return reinterpret_cast<long>(pointer); }

/// Writable arguments are in `memory`, so that a wrong size cannot damage this program.
template <typename T>
T* store(std::size_t slot, const T& value) {
    return static_cast<T*>(std::memcpy(memory + slot * 256, &value, sizeof value));
}

long argument(char kind) {
    if (kind <= '9') return kind - '0';
    if (generator() % 24 == 0) return pick({0L, -1L, 1L, LONG_MAX, LONG_MIN, long{INT_MAX}});
    char* const buffer = memory + pick<std::size_t>({4096, 4096, buffer_bytes - 3});
    const auto size = pick<std::size_t>({0, 1, 8, 16, 16, 100, 70'000});
    const timespec time{pick({0, 1, 5}), pick({0, 5'000'000})};
    msghdr message{};
    message.msg_iov = store(0, iovec{buffer, size});
    message.msg_iovlen = 1;
    switch (kind) {
        case 'd':
            return static_cast<long>(3 + generator() % 18);
        case 'n':
            return address_of(pick({"a", "b", "a/b", "a/b/..", "a:%", "original", "a/b/c", ""}));
        case 'b':
            return address_of(buffer);
        case 'v':
            return address_of(message.msg_iov);
        case 'm':
            return address_of(store(1, message));
        case 't':
            return address_of(store(2, itimerspec{time, time}));
        case 'a':
            return address_of(store(3, sockaddr_in{AF_INET,
                                                   htons(pick<std::uint16_t>({1, 2})),
                                                   {htonl(pick({0U, 0x7f000001U, 0x0a000002U}))},
                                                   {}}));
        case 'f':
            return pick({0, O_RDWR, O_RDWR | O_CREAT}) | pick({0, O_NONBLOCK, O_TRUNC, O_APPEND});
        case 's':
            return static_cast<long>(size);
        default:
            return static_cast<long>(generator() % 5);
    }
}

}  // namespace

int main(int count, char** words) {
    utsname system{};
    uname(&system);
    if (count != 2 || std::strstr(system.version, "Partita") == nullptr) return 2;
    generator.seed(std::strtoull(words[1], nullptr, 10));
    memory = static_cast<char*>(
        mmap(nullptr, 2 * buffer_bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    mprotect(memory, buffer_bytes, PROT_READ | PROT_WRITE);
    // The alarm ends calls that would wait indefinitely.
    struct sigaction action {};
    action.sa_handler = [](int) {};
    sigaction(SIGALRM, &action, nullptr);
    sigaction(SIGPIPE, &action, nullptr);
    const itimerval period{{0, 1000}, {0, 1000}};
    setitimer(ITIMER_REAL, &period, nullptr);
    for (int round = 0; round < 10'000; ++round) {
        if (round % 200 == 0) closefrom(3);
        const call& next = calls[generator() % std::size(calls)];
        long values[6] = {};
        for (int index = 0; next.arguments[index] != '\0'; ++index)
            values[index] = argument(next.arguments[index]);
        if (next.number == SYS_mmap) values[3] &= MAP_TYPE;
        syscall(next.number, values[0], values[1], values[2], values[3], values[4], values[5]);
    }
    // The kernel must still work.
    int ends[2] = {};
    char byte = 0;
    return pipe(ends) == 0 && write(ends[1], "x", 1) == 1 && read(ends[0], &byte, 1) == 1 &&
                   byte == 'x'
               ? 0
               : 1;
}
