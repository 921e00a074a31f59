#include "call_table.hpp"

#include <errno.h>

namespace partita::protocol {
namespace {

constexpr std::string_view unprivileged = "as in a container";
constexpr std::string_view constant_memory = "memory is not measured; its figures are constant";
constexpr std::string_view zero_counters = "statistics; its counters stay 0";
constexpr std::string_view not_generated = "the file is not simulated";

constexpr table_row machine_rows[] = {
    PARTITA_CALL(getrandom),
    PARTITA_CALL(uname),
    PARTITA_CALL(sysinfo).ignored(constant_memory),
    PARTITA_CALL(mount).absent(EPERM, unprivileged),
    PARTITA_CALL(umount2).absent(EPERM, unprivileged),
    PARTITA_CALL(pivot_root).absent(EPERM, unprivileged),
    PARTITA_CALL(swapon).absent(EPERM, unprivileged),
    PARTITA_CALL(swapoff).absent(EPERM, unprivileged),
    PARTITA_CALL(quotactl).absent(EPERM, unprivileged),
    PARTITA_CALL(acct).absent(EPERM, unprivileged),
    PARTITA_CALL(reboot).absent(EPERM, unprivileged),
    PARTITA_CALL(sethostname).absent(EPERM, unprivileged),
    PARTITA_CALL(setdomainname).absent(EPERM, unprivileged),
    PARTITA_CALL(syslog).absent(EPERM, unprivileged),
    PARTITA_CALL(init_module).absent(EPERM, unprivileged),
    PARTITA_CALL(finit_module).absent(EPERM, unprivileged),
    PARTITA_CALL(delete_module).absent(EPERM, unprivileged),
    PARTITA_CALL(kexec_load).absent(EPERM, unprivileged),
    PARTITA_CALL(iopl).absent(EPERM, unprivileged),
    PARTITA_CALL(ioperm).absent(EPERM, unprivileged),
    PARTITA_CALL(bpf).absent(EPERM, unprivileged),
    PARTITA_CALL(perf_event_open).absent(EPERM, unprivileged),
    PARTITA_CALL(add_key).absent(EPERM, unprivileged),
    PARTITA_CALL(request_key).absent(EPERM, unprivileged),
    PARTITA_CALL(keyctl).absent(EPERM, unprivileged),
    PARTITA_CALL(open_tree).absent(EPERM, unprivileged),
    PARTITA_CALL(move_mount).absent(EPERM, unprivileged),
    PARTITA_CALL(fsopen).absent(EPERM, unprivileged),
    PARTITA_CALL(fsconfig).absent(EPERM, unprivileged),
    PARTITA_CALL(fsmount).absent(EPERM, unprivileged),
    PARTITA_CALL(fspick).absent(EPERM, unprivileged),
    PARTITA_CALL(vhangup).absent(EPERM, unprivileged),
    PARTITA_CALL(landlock_create_ruleset).absent(ENOSYS, "newer than Linux 5.10"),
    PARTITA_CALL(mount_setattr).absent(ENOSYS, "newer than Linux 5.10"),
    PARTITA_FILE("/proc/cpuinfo"),
    PARTITA_FILE("/proc/uptime"),
    PARTITA_FILE("/proc/version"),
    PARTITA_FILE("/proc/cmdline"),
    PARTITA_FILE("/proc/filesystems"),
    PARTITA_FILE("/proc/swaps"),
    PARTITA_FILE("/proc/cgroups"),
    PARTITA_FILE("/proc/sys").ignored("has the common settings, read-only as in a container"),
    PARTITA_FILE("/proc/net")
        .ignored("has sockets, routes and interfaces; counters of traffic stay 0"),
    PARTITA_FILE("/proc/PID/cmdline"),
    PARTITA_FILE("/proc/PID/environ"),
    PARTITA_FILE("/proc/PID/auxv"),
    PARTITA_FILE("/proc/PID/comm"),
    PARTITA_FILE("/proc/PID/maps"),
    PARTITA_FILE("/proc/PID/limits"),
    PARTITA_FILE("/proc/PID/mounts"),
    PARTITA_FILE("/proc/PID/mountinfo"),
    PARTITA_FILE("/proc/PID/cgroup"),
    PARTITA_FILE("/proc/PID/oom_score_adj")
        .ignored("only read back; no process is killed for its memory"),
    PARTITA_FILE("/proc/PID/exe"),
    PARTITA_FILE("/proc/PID/cwd"),
    PARTITA_FILE("/proc/PID/root"),
    PARTITA_FILE("/proc/PID/fd"),
    PARTITA_FILE("/proc/PID/fdinfo").ignored("diagnostics; it has only the position and the flags"),
    PARTITA_FILE("/proc/PID/task"),
    PARTITA_FILE("/sys").ignored(
        "has only processors and interfaces; the rest is optional in Linux"),
    PARTITA_FILE("/proc/meminfo").ignored(constant_memory),
    PARTITA_FILE("/proc/PID/stat").ignored(constant_memory),
    PARTITA_FILE("/proc/PID/statm").ignored(constant_memory),
    PARTITA_FILE("/proc/PID/status").ignored(constant_memory),
    PARTITA_FILE("/proc/stat").ignored(zero_counters),
    PARTITA_FILE("/proc/loadavg").ignored(zero_counters),
    PARTITA_FILE("/proc/vmstat").ignored(zero_counters),
    PARTITA_FILE("/proc/diskstats").ignored(zero_counters),
    PARTITA_FILE("/proc/PID/io").ignored(zero_counters),
    PARTITA_FILE("/proc/1").absent(ENOENT, "process 1 is hidden, as with the mount option hidepid"),
    processor::has_mapping_sizes
        ? PARTITA_FILE("/proc/PID/smaps").ignored("diagnostics; its sizes are estimates")
        : PARTITA_FILE("/proc/PID/smaps").absent(ENOENT, "optional in Linux"),
    PARTITA_FILE("/proc/PID/smaps_rollup").absent(ENOENT, "optional in Linux"),
    PARTITA_FILE("/proc/PID/pagemap").absent(ENOENT, "optional in Linux"),
    PARTITA_FILE("/proc/PID/mem").refused(ENOENT, not_generated),
    PARTITA_FILE("/proc/locks").refused(ENOENT, not_generated),
    PARTITA_FILE("/proc/sysvipc").refused(ENOENT, not_generated),
};

}  // namespace

constinit const table_section machine_section{"The machine", machine_rows};

}  // namespace partita::protocol
