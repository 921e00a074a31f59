#include <grp.h>
#include <linux/capability.h>
#include <linux/securebits.h>
#include <sys/personality.h>
#include <sys/random.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>

#include "support.hpp"

namespace conformance {
namespace {

/// The real, effective and saved id.
std::string three_ids(long call) {
    unsigned ids[3]{};
    OK(syscall(call, &ids[0], &ids[1], &ids[2]));
    return std::to_string(ids[0]) + " " + std::to_string(ids[1]) + " " + std::to_string(ids[2]);
}

TEST(identity, a_user_keeps_its_ids) {
    drop_root();
    const uid_t user = getuid();
    const gid_t group = getgid();
    CHECK(geteuid() == user && getegid() == group);
    for (const long call : {SYS_setuid, SYS_setreuid, SYS_setresuid}) {
        OK(syscall(call, user, user, user));
        FAILS(syscall(call, 0, 0, 0), EPERM);
    }
    for (const long call : {SYS_setgid, SYS_setregid, SYS_setresgid}) {
        OK(syscall(call, group, group, group));
        FAILS(syscall(call, 54321, 54321, 54321), EPERM);
    }
    EQ(three_ids(SYS_getresuid).find(std::to_string(user) + " "), 0);
    EQ(three_ids(SYS_getresgid).find(std::to_string(group) + " "), 0);
    FAILS(setgroups(0, nullptr), EPERM);
    EQ(SYS(setfsuid, 0), user);
    EQ(SYS(setfsuid, -1), user);
    EQ(SYS(setfsgid, group), group);
    OK(getgroups(0, nullptr));
}

TEST(identity, root_can_return_while_an_id_is_saved) {
    NEEDS_ROOT();
    OK(seteuid(12));
    EQ(three_ids(SYS_getresuid), "0 12 0");
    FAILS(setgid(34), EPERM);
    OK(setuid(0));
    OK(setregid(34, 35));
    EQ(three_ids(SYS_getresgid), "34 35 35");
    OK(setuid(12));
    EQ(three_ids(SYS_getresuid), "12 12 12");
    FAILS(setuid(0), EPERM);
}

TEST(identity, supplementary_groups_grant_access) {
    NEEDS_ROOT();
    const int file = create("a", "abc");
    OK(fchown(file, 0, 34));
    OK(fchmod(file, 0040));
    OK(chmod(".", 0755));
    gid_t groups[] = {35, 34};
    OK(setgroups(2, groups));
    FAILS(getgroups(1, groups), EINVAL);
    EQ(getgroups(2, groups), 2);
    EQ(groups[0], 34);
    OK(setuid(12));
    EQ(contents("a"), "abc");
}

TEST(identity, a_user_has_no_capabilities) {
    drop_root();
    __user_cap_header_struct header{};
    OK(SYS(capget, &header, nullptr));
    EQ(header.version, _LINUX_CAPABILITY_VERSION_3);
    __user_cap_data_struct sets[2]{{1, 1, 1}, {1, 1, 1}};
    OK(SYS(capget, &header, sets));
    EQ(sets[0].effective | sets[0].permitted, 0);
    OK(SYS(capset, &header, sets));
    sets[0].permitted = 1;
    FAILS(SYS(capset, &header, sets), EPERM);
}

TEST(identity, limits_are_stored_and_inherited) {
    drop_root();
    rlimit limit{100, 200};
    OK(SYS(setrlimit, RLIMIT_NOFILE, &limit));
    EQ(run_shell("test $(ulimit -Sn),$(ulimit -Hn) = 100,200"), 0);
    limit = {100, 201};
    FAILS(setrlimit(RLIMIT_NOFILE, &limit), EPERM);
    limit = {151, 150};
    FAILS(setrlimit(RLIMIT_NOFILE, &limit), EINVAL);
    OK(SYS(getrlimit, RLIMIT_CORE, &limit));
    EQ(limit.rlim_max, 0);
    OK(prlimit(spawn_idle(), RLIMIT_NOFILE, nullptr, &limit));
    EQ(limit.rlim_cur, 100);
    for (int resource = 0; resource < RLIM_NLIMITS; ++resource)
        OK(SYS(getrlimit, resource, &limit));
    FAILS(SYS(getrlimit, RLIM_NLIMITS, &limit), EINVAL);
    FAILS(prlimit(unused_pid, RLIMIT_NOFILE, nullptr, &limit), ESRCH);
}

TEST(identity, a_user_can_only_lower_its_priority) {
    drop_root();
    const rlimit none{0, 0};
    OK(setrlimit(RLIMIT_NICE, &none));
    OK(setpriority(PRIO_PROCESS, 0, 99));
    EQ(getpriority(PRIO_PROCESS, 0), 19);
    EQ(run_child([] { EQ(SYS(getpriority, PRIO_PROCESS, 0), 1); }), 0);
    FAILS(setpriority(PRIO_PROCESS, 0, 0), EACCES);
    FAILS(SYS(getpriority, 9, 0), EINVAL);
    FAILS(SYS(getpriority, PRIO_PROCESS, unused_pid), ESRCH);
}

TEST(identity, a_user_can_choose_among_the_normal_policies) {
    drop_root();
    const rlimit none{0, 0};
    OK(setrlimit(RLIMIT_RTPRIO, &none));
    sched_param parameters{0};
    OK(sched_setscheduler(0, SCHED_OTHER, &parameters));
    OK(sched_setscheduler(0, SCHED_BATCH, &parameters));
    EQ(sched_getscheduler(0), SCHED_BATCH);
    OK(sched_setparam(0, &parameters));
    parameters.sched_priority = 1;
    FAILS(sched_setparam(0, &parameters), EINVAL);
    FAILS(sched_setscheduler(0, SCHED_FIFO, &parameters), EPERM);
    OK(sched_getparam(0, &parameters));
    EQ(parameters.sched_priority, 0);
    EQ(sched_get_priority_min(SCHED_RR), 1);
    EQ(sched_get_priority_max(SCHED_FIFO), 99);
    FAILS(sched_get_priority_max(99), EINVAL);
    FAILS(sched_getscheduler(unused_pid), ESRCH);
    timespec slice{};
    OK(sched_rr_get_interval(0, &slice));
}

TEST(identity, a_thread_runs_on_a_processor_of_its_affinity) {
    cpu_set_t set;
    OK(sched_getaffinity(0, sizeof set, &set));
    unsigned processor = 0;
    OK(SYS(getcpu, &processor, nullptr, nullptr));
    CHECK(CPU_ISSET(processor, &set) && CPU_COUNT(&set) <= get_nprocs());
    CPU_ZERO(&set);
    FAILS(sched_setaffinity(0, sizeof set, &set), EINVAL);
    CPU_SET(processor, &set);
    OK(sched_setaffinity(0, sizeof set, &set));
    OK(sched_getaffinity(0, sizeof set, &set));
    EQ(CPU_COUNT(&set), 1);
    EQ(sched_getcpu(), processor);
    FAILS(sched_getaffinity(0, 1, &set), EINVAL);
}

TEST(identity, the_priority_for_input_and_output_is_stored) {
    constexpr int of_process = 1;
    constexpr int lowest_best_effort = 2 << 13 | 7;
    OK(SYS(ioprio_set, of_process, 0, lowest_best_effort));
    EQ(SYS(ioprio_get, of_process, 0), lowest_best_effort);
}

TEST(identity, each_thread_has_a_short_name) {
    OK(prctl(PR_SET_NAME, "a name of more than 15 bytes"));
    background([] { OK(prctl(PR_SET_NAME, "other")); }).join();
    char name[16];
    OK(prctl(PR_GET_NAME, name));
    EQ(name, "a name of more ");
    EQ(contents("/proc/self/comm"), "a name of more \n");
}

TEST(identity, process_flags_read_back) {
    struct flag {
        int setter;
        int getter;
        long value;
    };
    for (const flag& each : {flag{PR_SET_DUMPABLE, PR_GET_DUMPABLE, 0},
                             {PR_SET_KEEPCAPS, PR_GET_KEEPCAPS, 1},
                             {PR_SET_NO_NEW_PRIVS, PR_GET_NO_NEW_PRIVS, 1},
                             {PR_SET_THP_DISABLE, PR_GET_THP_DISABLE, 1},
                             {PR_SET_TIMERSLACK, PR_GET_TIMERSLACK, 1000}}) {
        SCOPED_TRACE(each.setter);
        OK(prctl(each.setter, each.value, 0L, 0L, 0L));
        EQ(prctl(each.getter, 0L, 0L, 0L, 0L), each.value);
    }
    FAILS(prctl(PR_SET_DUMPABLE, 5L), EINVAL);
    EQ(prctl(PR_GET_SECUREBITS), SECBIT_KEEP_CAPS);
    OK(prctl(PR_CAPBSET_READ, CAP_CHOWN));
    EQ(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0L, 0L, 0L), 0);
    EQ(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, CAP_CHOWN, 0L, 0L), 0);
    if (geteuid() != 0) {
        FAILS(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_CHOWN, 0L, 0L), EPERM);
        FAILS(prctl(PR_CAPBSET_DROP, CAP_CHOWN), EPERM);
        FAILS(prctl(PR_SET_SECUREBITS, 0L), EPERM);
    }
    FAILS(prctl(PR_CAPBSET_READ, 99L), EINVAL);
    EQ(personality(0xffffffff) & PER_MASK, PER_LINUX);
}

TEST(identity, the_machine_describes_itself) {
    utsname names{};
    OK(uname(&names));
    EQ(names.sysname, "Linux");
    EQ(names.machine, std::string(machine_name));
    EQ(contents("/proc/sys/kernel/hostname"), names.nodename + std::string("\n"));
    EQ(contents("/proc/sys/kernel/osrelease"), names.release + std::string("\n"));
    struct sysinfo totals {};
    OK(sysinfo(&totals));
    CHECK(totals.freeram > 0 && totals.freeram <= totals.totalram && totals.procs > 0);
}

TEST(identity, random_bytes_differ_between_calls_and_processes) {
    const auto draw = [] {
        std::string bytes(32, '\0');
        EQ(SYS(getrandom, bytes.data(), bytes.size(), GRND_NONBLOCK), 32);
        return bytes;
    };
    CHECK(draw() != draw());
    EQ(run_child([&] { create("a", draw()); }), 0);
    CHECK(draw() != contents("a"));
    FAILS(SYS(getrandom, nullptr, 0, 0x100), EINVAL);
}

}  // namespace
}  // namespace conformance
