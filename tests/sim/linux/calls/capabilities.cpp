#include <linux/capability.h>
#include <linux/securebits.h>
#include <sys/statvfs.h>

#include "support.hpp"

// The tests use only capabilities that root has in a container.
namespace conformance {
namespace {

constexpr unsigned may_chown = 1U << CAP_CHOWN;
constexpr unsigned may_kill = 1U << CAP_KILL;

/// The lower half of each set.
__user_cap_data_struct own_capabilities() {
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    __user_cap_data_struct sets[2]{};
    OK(SYS(capget, &header, sets));
    return sets[0];
}

long take_capabilities(const __user_cap_data_struct& lower) {
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    __user_cap_data_struct sets[2]{lower, {}};
    return SYS(capset, &header, sets);
}

/// Returns a descriptor of a copy of `cat`. Other users cannot reach the test's directory.
int copy_of_cat(uid_t owner, mode_t mode) {
    const int file = create("cat", contents("/bin/cat"));
    OK(fchown(file, owner, owner));
    OK(fchmod(file, mode));
    OK(close(file));
    return OK(open("cat", O_RDONLY));
}

/// The file /proc/self/status of a child that prepares itself and then executes a `cat`.
std::string status_after_execve(int program, const action& prepare) {
    const pipe_ends output = make_pipe();
    const pid_t child = spawn([&] {
        prepare();
        OK(dup2(output.writer, STDOUT_FILENO));
        const char* const words[] = {"cat", "/proc/self/status", nullptr};
        OK(SYS(execveat, program, "", words, environ, AT_EMPTY_PATH));
    });
    OK(close(output.writer));
    std::string text = take_all(output.reader);
    EQ(finish(child), 0);
    return text;
}

bool honours_set_id_bits() {
    struct statvfs system {};
    OK(statvfs(".", &system));
    return (system.f_flag & ST_NOSUID) == 0 && prctl(PR_GET_NO_NEW_PRIVS, 0L, 0L, 0L, 0L) == 0;
}

TEST(capabilities, they_can_be_kept_across_a_change_of_user) {
    NEEDS_ROOT();
    const unsigned permitted = own_capabilities().permitted;
    OK(prctl(PR_SET_KEEPCAPS, 1L));
    OK(setresuid(12, 12, 12));
    EQ(own_capabilities().effective, 0);
    EQ(own_capabilities().permitted, permitted);
    FAILS(setresgid(34, 34, 34), EPERM);
    OK(take_capabilities(
        {.effective = 1U << CAP_SETGID, .permitted = permitted, .inheritable = 0}));
    OK(setresgid(34, 34, 34));
    FAILS(setuid(0), EPERM);
}

TEST(capabilities, each_one_allows_only_its_own_operations) {
    NEEDS_ROOT();
    const int file = create("a");
    OK(take_capabilities({may_chown, may_chown, 0}));
    OK(fchown(file, 12, 12));
    FAILS(fchmod(file, 0600), EPERM);
    FAILS(open("a", O_WRONLY), EACCES);
    FAILS(take_capabilities({may_kill, may_chown, 0}), EPERM);
    FAILS(take_capabilities({0, may_chown | may_kill, 0}), EPERM);
    FAILS(take_capabilities({0, may_chown, may_kill}), EPERM);
    OK(take_capabilities({0, may_chown, 0}));
    FAILS(fchown(file, 0, 0), EPERM);
}

TEST(capabilities, those_for_files_follow_the_id_for_files) {
    NEEDS_ROOT();
    SYS(setfsuid, 12);
    EQ(own_capabilities().effective & (may_chown | may_kill), may_kill);
    SYS(setfsuid, 0);
    EQ(own_capabilities().effective & (may_chown | may_kill), may_chown | may_kill);
}

TEST(capabilities, only_ambient_ones_survive_the_execve_of_a_user) {
    NEEDS_ROOT();
    const std::string text = status_after_execve(OK(open("/bin/cat", O_RDONLY)), [] {
        OK(prctl(PR_SET_KEEPCAPS, 1L));
        OK(setresuid(12, 12, 12));
        OK(take_capabilities({0, may_chown | may_kill, may_kill}));
        FAILS(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_CHOWN, 0L, 0L), EPERM);
        OK(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_KILL, 0L, 0L));
    });
    CHECK(contains(text, "CapPrm:\t0000000000000020\nCapEff:\t0000000000000020\n"));
}

TEST(capabilities, the_bounding_set_limits_root_after_execve) {
    NEEDS_ROOT();
    OK(take_capabilities({own_capabilities().effective, own_capabilities().permitted, 0}));
    OK(prctl(PR_CAPBSET_DROP, CAP_CHOWN));
    EQ(prctl(PR_CAPBSET_READ, CAP_CHOWN), 0);
    OK(fchown(create("a"), 12, 12));
    EQ(run_shell("chown 13 a 2>/dev/null"), 1);
}

TEST(capabilities, secure_bits_stop_the_adjustments_and_can_be_locked) {
    NEEDS_ROOT();
    OK(prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP | SECBIT_KEEP_CAPS_LOCKED));
    FAILS(prctl(PR_SET_KEEPCAPS, 1L), EPERM);
    FAILS(prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP), EPERM);
    OK(setresuid(12, 12, 12));
    EQ(own_capabilities().effective & may_kill, may_kill);
}

TEST(capabilities, a_set_id_program_runs_as_its_owner) {
    NEEDS_ROOT();
    if (!honours_set_id_bits()) GTEST_SKIP() << "needs set-user-ID programs";
    const int program = copy_of_cat(0, 06755);
    const auto become_user = [] {
        OK(setresgid(34, 34, 34));
        OK(setresuid(12, 12, 12));
    };
    const std::string raised = status_after_execve(program, become_user);
    CHECK(contains(raised, "Uid:\t12\t0\t0\t0\nGid:\t34\t0\t0\t0\n"));
    CHECK(!contains(raised, "CapEff:\t0000000000000000\n"));
    const std::string confined = status_after_execve(program, [&] {
        become_user();
        OK(prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L));
    });
    CHECK(contains(confined, "Uid:\t12\t12\t12\t12\nGid:\t34\t34\t34\t34\n"));
    CHECK(contains(confined, "CapEff:\t0000000000000000\n"));
}

}  // namespace
}  // namespace conformance
