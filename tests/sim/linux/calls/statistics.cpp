#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/statfs.h>
#include <sys/xattr.h>

#include "socket_support.hpp"

// What the kernel reports about file systems, files, connections and itself.
namespace conformance {
namespace {

struct statfs working_file_system() {
    struct statfs system {};
    OK(statfs(".", &system));
    return system;
}

/// A field of TCP_INFO that the C library may not declare.
std::uint64_t tcp_counter(int socket, std::size_t offset) {
    std::uint64_t words[32]{};
    socklen_t size = sizeof words;
    OK(getsockopt(socket, IPPROTO_TCP, TCP_INFO, words, &size));
    return words[offset / sizeof words[0]];
}

TEST(statistics, free_space_follows_what_is_written_and_removed) {
    // Other programs may use the real disk at the same time, so one attempt must show it.
    constexpr std::size_t bytes = 1 << 20;
    eventually([] {
        const auto free_bytes = [] {
            const struct statfs system = working_file_system();
            return system.f_bavail * static_cast<std::size_t>(system.f_bsize);
        };
        const std::size_t empty = free_bytes();
        const int file = create("a", pattern(bytes));
        OK(fsync(file));
        const std::size_t filled = free_bytes();
        OK(close(file));
        OK(unlink("a"));
        return filled + bytes / 2 <= empty && filled + bytes / 2 <= free_bytes();
    });
}

TEST(statistics, a_file_keeps_its_time_of_birth_and_its_generation) {
    const int file = create("a");
    int generation = 0;
    // An overlay or a file system in memory may have neither.
    if (working_file_system().f_type != EXT4_SUPER_MAGIC) GTEST_SKIP() << "needs ext4";
    OK(ioctl(file, FS_IOC_GETVERSION, &generation));
    const long created = to_nanoseconds(status(file).st_mtim);
    nap();
    put(file, "abc");
    OK(rename("a", "b"));
    struct statx extended {};
    OK(statx(AT_FDCWD, "b", 0, STATX_BTIME, &extended));
    CHECK((extended.stx_mask & STATX_BTIME) != 0);
    const long birth = extended.stx_btime.tv_sec * second + extended.stx_btime.tv_nsec;
    CHECK(birth <= created && birth > created - second);
    EQ(query(OK(open("b", O_RDONLY)), FS_IOC_GETVERSION), generation);
    CHECK(query(create("c"), FS_IOC_GETVERSION) != generation);
    FAILS(getxattr("b", "system.posix_acl_access", nullptr, 0), ENODATA);
}

TEST(statistics, a_connection_counts_its_bytes_and_its_idle_time) {
    constexpr std::size_t bytes_acked = 120;
    constexpr std::size_t bytes_received = 128;
    constexpr std::size_t bytes_sent = 200;
    const auto [client, server] = tcp_pair();
    put(server, pattern(1000));
    put(client, "abc");
    eventually([socket = server] { return tcp_counter(socket, bytes_acked) == 1000; });
    eventually([socket = client] { return tcp_counter(socket, bytes_acked) == 4; });  // with SYN
    EQ(tcp_counter(client, bytes_received), 1000);
    EQ(tcp_counter(client, bytes_sent), 3);
    OK(usleep(100'000));
    tcp_info info{};
    socklen_t size = sizeof info;
    OK(getsockopt(client, IPPROTO_TCP, TCP_INFO, &info, &size));
    CHECK(info.tcpi_last_data_recv >= 80 && info.tcpi_last_data_sent >= 80);
}

TEST(statistics, the_common_settings_and_counters_exist) {
    for (const char* name : {"fs/inotify/max_user_watches", "fs/epoll/max_user_watches",
                             "net/ipv4/tcp_rmem", "net/ipv4/tcp_fin_timeout", "vm/dirty_ratio"}) {
        SCOPED_TRACE(name);
        CHECK(std::stol(contents(std::string("/proc/sys/") + name)) >= 0);
    }
    tcp_pair();
    CHECK(contains(contents("/proc/net/snmp"), "\nTcp: 1 200 120000 -1 "));
    CHECK(contents("/proc/net/netstat").starts_with("TcpExt: SyncookiesSent "));
    const std::string sockets = contents("/proc/net/sockstat");
    CHECK(contains(sockets, "\nTCP: inuse ") && !contains(sockets, "\nTCP: inuse 0 "));
}

TEST(statistics, a_coarse_clock_has_a_coarse_resolution_and_no_timers) {
    timespec resolution{};
    OK(SYS(clock_getres, CLOCK_MONOTONIC_COARSE, &resolution));
    CHECK(resolution.tv_nsec >= millisecond);
    for (const clockid_t clock : {CLOCK_MONOTONIC_RAW, CLOCK_REALTIME_COARSE}) {
        int timer = 0;
        FAILS(SYS(timer_create, clock, nullptr, &timer), EOPNOTSUPP);
        FAILS(SYS(clock_nanosleep, clock, 0, &short_time, nullptr), EOPNOTSUPP);
    }
}

}  // namespace
}  // namespace conformance
