// The simulated machine: one processor, 4 GiB, one user, and seeded random bytes.

#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/statfs.h>
#include <sys/sysinfo.h>
#include <sys/times.h>
#include <sys/utsname.h>

#include <partita/text/hash.hpp>

#include "kernel.hpp"

namespace partita::guest {
namespace {

long resource_limit(int resource, rlimit* limit) {
    const rlim_t value = resource == RLIMIT_STACK    ? stack_bytes
                         : resource == RLIMIT_NOFILE ? descriptors_max
                                                     : RLIM_INFINITY;
    if (limit != nullptr) *limit = {value, value};
    return 0;
}

long describe_system(utsname* system) {
    *system = {.sysname = "Linux",
               .nodename = "",
               .release = "5.10.0",
               .version = "Partita",
               .machine = "x86_64",
               .domainname = ""};
    state().host_name.copy(system->nodename, sizeof system->nodename - 1);
    return 0;
}

long describe_memory(struct sysinfo* memory) {
    std::memset(memory, 0, sizeof *memory);
    memory->totalram = memory->freeram = 4UL << 30;
    memory->mem_unit = 1;
    return 0;
}

long describe_disk(long, struct statfs* disk) {
    *disk = {};
    disk->f_type = 0xef53;  // ext4
    disk->f_bsize = disk->f_frsize = page_bytes;
    disk->f_blocks = disk->f_bfree = disk->f_bavail = disk->f_files = disk->f_ffree = 1 << 24;
    disk->f_namelen = 255;
    return 0;
}

long control_process(int option, char* name) {
    if (option == PR_GET_NAME) *name = '\0';
    const bool is_harmless = option == PR_SET_NAME || option == PR_GET_NAME ||
                             option == PR_SET_DUMPABLE || option == PR_SET_THP_DISABLE ||
                             option == PR_SET_NO_NEW_PRIVS || option == PR_SET_TIMERSLACK;
    return is_harmless ? 0 : -EINVAL;
}

}  // namespace

std::uint64_t next_random() { return mix_bits(state().random += golden_step); }

long fill_random(std::span<char> bytes) {
    for (char& byte : bytes) byte = as<char>(next_random());
    return std::ssize(bytes);
}

std::optional<std::string> machine_file(const std::string& path) {
    if (path == "/etc/hosts") {
        std::string text = "127.0.0.1 localhost\n";
        for (std::size_t index = 0; index < state().hosts.size(); ++index)
            text += "10.0.0." + std::to_string(index + 1) + " " + state().hosts[index] + "\n";
        return text;
    }
    if (path == "/etc/hostname") return state().host_name + "\n";
    static constexpr std::pair<std::string_view, const char*> files[] = {
        {"/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n"},
        {"/etc/resolv.conf", ""},
        {"/etc/passwd", "root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/:/bin/sh\n"},
        {"/proc/cpuinfo", "processor\t: 0\n"},
        {"/proc/meminfo", "MemTotal: 4194304 kB\nMemFree: 4194304 kB\nMemAvailable: 4194304 kB\n"},
        // The C library looks up the bounds of the first stack here.
        {"/proc/self/maps", "1fffff800000-200000000000 rw-p 00000000 00:00 0 [stack]\n"},
        {"/proc/self/stat", "1 (node) R 1 1 1 0 0 0 0 0 0 0 0 0 0 0 20 0 1 0 0 4096 1 0 0 0 0\n"},
        {"/sys/devices/system/cpu/online", "0\n"},
        {"/sys/devices/system/cpu/possible", "0\n"}};
    for (const auto& [name, text] : files) {
        if (path == name) return text;
    }
    return std::nullopt;
}

void add_machine_calls() {
    on(SYS_getrandom, [](char* bytes, unsigned size) { return fill_random({bytes, size}); });
    on(SYS_uname, describe_system);
    on(SYS_sysinfo, describe_memory);
    on({SYS_statfs, SYS_fstatfs}, describe_disk);
    on(SYS_prctl, control_process);
    on(SYS_getrlimit, resource_limit);
    on(SYS_prlimit64,
       [](int, int kind, long, rlimit* limit) { return resource_limit(kind, limit); });
    on({SYS_getuid, SYS_geteuid, SYS_getgid, SYS_getegid}, [] { return user_id; });
    on({SYS_getresuid, SYS_getresgid}, [](int* actual, int* effective, int* stored) {
        *actual = *effective = *stored = user_id;
        return 0;
    });
    on(SYS_getrusage, [](int, rusage* usage) {
        *usage = {};
        return 0;
    });
    on(SYS_times, [](tms* usage) {
        if (usage != nullptr) *usage = {};
        return read_clock(CLOCK_MONOTONIC) / (10 * millisecond);
    });
    on(SYS_sched_getaffinity, [](int, std::size_t size, long* processors) {
        if (size < sizeof(long)) return -EINVAL;
        *processors = 1;
        return int{sizeof(long)};
    });
    on(SYS_getcpu, [](unsigned* processor, unsigned* socket) {
        if (processor != nullptr) *processor = 0;
        if (socket != nullptr) *socket = 0;
        return 0;
    });
    on(SYS_sched_getparam, [](int, int* priority) { return *priority = 0; });
    on(SYS_umask, [] { return 022; });
    on(SYS_getpriority, [] { return 20; });

    // These have no effect on a machine with one processor and one user.
    on({SYS_set_robust_list,
        SYS_setrlimit,
        SYS_sched_setaffinity,
        SYS_sched_getscheduler,
        SYS_sched_get_priority_min,
        SYS_sched_get_priority_max,
        SYS_setpriority,

        SYS_getgroups,
        SYS_mlock,
        SYS_munlock,
        SYS_mlockall,
        SYS_munlockall,
        SYS_fadvise64,
        SYS_readahead,
        SYS_sync_file_range,
        SYS_chown,
        SYS_fchown,
        SYS_lchown,
        SYS_fchownat,
        SYS_setuid,
        SYS_setgid,
        SYS_setresuid,
        SYS_setresgid},
       [] { return 0; });
    // Programs expect that a kernel may lack these, and use other calls instead.
    on({SYS_clone3,          SYS_rseq,          SYS_statx,
        SYS_openat2,         SYS_epoll_pwait2,  SYS_io_uring_setup,
        SYS_io_setup,        SYS_membarrier,    SYS_pidfd_open,
        SYS_copy_file_range, SYS_splice,        SYS_capget,
        SYS_pkey_alloc,      SYS_get_mempolicy, SYS_mbind,
        SYS_inotify_init,    SYS_inotify_init1, SYS_memfd_create,
        SYS_mincore,         SYS_sendmmsg,      SYS_recvmmsg,
        SYS_preadv2,         SYS_pwritev2},
       [] { return -ENOSYS; });
    on({SYS_getxattr, SYS_setxattr, SYS_lgetxattr, SYS_fgetxattr, SYS_listxattr, SYS_llistxattr,
        SYS_flistxattr, SYS_fsetxattr},
       [] { return -ENOTSUP; });
}

}  // namespace partita::guest
