#include <spawn.h>
#include <sys/auxv.h>
#include <sys/ptrace.h>

#include "support.hpp"

namespace conformance {
namespace {

void create_program(const std::string& path, const std::string& text) {
    close(create(path, text));
    OK(chmod(path.c_str(), 0755));
}

int query_prctl(int request) {
    int value = -1;
    OK(prctl(request, &value));
    return value;
}

/// Returns the status of wait().
int wait_for_any() {
    int code = 0;
    OK(wait(&code));
    return code;
}

long execute(const char* path) { return execl(path, "name", "argument", nullptr); }

TEST(processes, a_child_knows_its_parent_and_reports_its_code) {
    const pid_t parent = getpid();
    const int child = OK(OLD_SYS(fork));
    if (child == 0) SYS(exit_group, getppid() == parent && gettid() == getpid() ? 0x107 : 0);
    EQ(finish(child), 7);
    FAILS(wait(nullptr), ECHILD);
}

TEST(processes, a_zombie_exists_until_it_is_reaped) {
    const pid_t child = spawn([] { _exit(3); });
    siginfo_t info{};
    OK(waitid(P_ALL, 0, &info, WEXITED | WNOWAIT));
    EQ(info.si_pid, child);
    EQ(info.si_uid, getuid());
    EQ(info.si_code, CLD_EXITED);
    EQ(info.si_status, 3);
    OK(kill(child, SIGKILL));
    rusage usage{};
    int code = 0;
    EQ(wait4(-1, &code, 0, &usage), child);
    EQ(code, 3 << 8);
    FAILS(kill(child, 0), ESRCH);
}

TEST(processes, waiting_can_return_at_once) {
    const pid_t child = spawn_idle();
    EQ(waitpid(child, nullptr, WNOHANG), 0);
    siginfo_t info{};
    info.si_pid = 1;
    OK(waitid(P_ALL, 0, &info, WEXITED | WNOHANG));
    EQ(info.si_pid, 0);
    FAILS(waitid(P_ALL, 0, &info, WNOHANG), EINVAL);
    FAILS(waitpid(child, nullptr, WNOWAIT), EINVAL);
    FAILS(waitpid(getppid(), nullptr, 0), ECHILD);
    interrupt_repeatedly();
    FAILS(wait(nullptr), EINTR);
}

TEST(processes, waiting_selects_by_process_group) {
    const pid_t child = spawn_idle();
    OK(setpgid(child, 0));
    EQ(getpgid(child), child);
    FAILS(waitpid(0, nullptr, 0), ECHILD);
    OK(kill(-child, SIGTERM));
    EQ(waitpid(-child, nullptr, 0), child);
    FAILS(kill(-child, 0), ESRCH);
}

TEST(processes, children_are_reaped_when_sigchld_is_ignored) {
    signal(SIGCHLD, SIG_IGN);
    const pid_t child = spawn(nap);
    FAILS(wait(nullptr), ECHILD);
    eventually([&] { return kill(child, 0) < 0; });
    catch_signal(SIGCHLD, SA_NOCLDWAIT | SA_RESTART);
    spawn(nap);
    FAILS(wait(nullptr), ECHILD);
    eventually([] { return caught(SIGCHLD) == 1; });
}

TEST(processes, a_subreaper_adopts_orphans) {
    OK(prctl(PR_SET_CHILD_SUBREAPER, 1));
    EQ(query_prctl(PR_GET_CHILD_SUBREAPER), 1);
    const pid_t reaper = getpid();
    EQ(run_child([&] {
           spawn([&] {
               eventually([&] { return getppid() == reaper; });
               _exit(5);
           });
       }),
       0);
    EQ(WEXITSTATUS(wait_for_any()), 5);
}

TEST(processes, a_child_can_ask_for_a_signal_when_its_parent_ends) {
    OK(prctl(PR_SET_CHILD_SUBREAPER, 1));
    EQ(run_child([] {
           const auto ends = make_pipe();
           spawn([&] {
               OK(prctl(PR_SET_PDEATHSIG, SIGUSR1));
               EQ(query_prctl(PR_GET_PDEATHSIG), SIGUSR1);
               put(ends.writer, "x");
               pause();
           });
           take(ends.reader);
       }),
       0);
    EQ(wait_for_any(), SIGUSR1);
    FAILS(prctl(PR_SET_PDEATHSIG, 999), EINVAL);
}

TEST(processes, only_a_process_that_leads_no_group_starts_a_session) {
    EQ(OLD_SYS(getpgrp), getpid());
    FAILS(setsid(), EPERM);
    EQ(run_child([] {
           EQ(getsid(0), getsid(getppid()));
           EQ(setsid(), getpid());
           EQ(getsid(0), getpid());
           EQ(getpgid(0), getpid());
           FAILS(setpgid(0, getppid()), EPERM);
           FAILS(open("/dev/tty", O_RDWR), ENXIO);
       }),
       0);
    FAILS(setpgid(0, unused_pid), EPERM);
    FAILS(setpgid(getppid(), 0), ESRCH);
    FAILS(getsid(unused_pid), ESRCH);
}

TEST(processes, exec_passes_arguments_and_environment) {
    const char* arguments[] = {"sh",   "-c",   "echo $$ $0 \"$1\" $NAME > out",
                               "zero", "a  b", nullptr};
    const char* environment[] = {"NAME=value", nullptr};
    const pid_t child = spawn([&] { OK(SYS(execve, "/bin/sh", arguments, environment)); });
    EQ(finish(child), 0);
    EQ(contents("out"), std::to_string(child) + " zero a  b value\n");
}

TEST(processes, exec_closes_marked_descriptors_and_keeps_ignored_signals) {
    OK(dup2(create("open"), 7));
    OK(dup3(create("closed"), 8, O_CLOEXEC));
    EQ(run_shell("exec 2> /dev/null; echo a >&7; echo b >&8; true"), 0);
    EQ(contents("open") + contents("closed"), "a\n");
    signal(SIGUSR1, SIG_IGN);
    catch_signal(SIGUSR2);
    EQ(run_shell("kill -USR1 $$; kill -USR2 $$"), -SIGUSR2);
}

TEST(processes, a_script_runs_with_its_interpreter) {
    create_program("inner", "#! /bin/sh -e\necho $0 $@ > out; exit 4\n");
    create_program("outer", "#!./inner one word\n");
    EQ(run_child([] { OK(execute("./outer")); }), 4);
    EQ(contents("out"), "./inner one word ./outer argument\n");
}

TEST(processes, a_copied_program_runs) {
    create_program("copy", contents("/bin/false"));
    EQ(run_child([] {
           execute("./copy");
           _exit(9);
       }),
       1);
}

TEST(processes, a_failed_exec_returns) {
    create("plain", "#!/bin/sh\n");
    create_program("text", "no format\n");
    create_program("orphan", "#!/missing\n");
    FAILS(execute("missing"), ENOENT);
    FAILS(execute("plain"), EACCES);
    FAILS(execute("."), EACCES);
    FAILS(execute("text"), ENOEXEC);
    FAILS(execute("orphan"), ENOENT);
    FAILS(execl("/bin/false", std::string(200'000, 'x').c_str(), nullptr), E2BIG);
    FAILS(SYS(execve, "/bin/false", bad_address(), nullptr), EFAULT);
}

TEST(processes, execveat_runs_an_open_file) {
    const char* arguments[] = {"sh", "-c", "exit 6", nullptr};
    EQ(run_child([&] {
           OK(SYS(execveat, open("/bin/sh", O_PATH), "", arguments, environ, AT_EMPTY_PATH));
       }),
       6);
    EQ(run_child([&] { OK(SYS(execveat, open("/bin", O_PATH), "sh", arguments, environ, 0)); }), 6);
}

TEST(processes, exec_in_a_thread_takes_over_the_process) {
    const pid_t child = spawn([] {
        const background thread([] { execl("/bin/sh", "sh", "-c", "echo $$ > out", nullptr); });
    });
    EQ(finish(child), 0);
    EQ(contents("out"), std::to_string(child) + "\n");
}

TEST(processes, vfork_shares_memory_and_suspends_the_parent) {
    static volatile int value = 0;
    const pid_t child = vfork();
    if (child == 0) {
        nap();
        value = 1;
        _exit(2);
    }
    EQ(value, 1);
    EQ(finish(child), 2);
}

TEST(processes, posix_spawn_applies_actions_and_reports_errors) {
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "out", O_CREAT | O_WRONLY, 0600);
    char name[] = "echo";
    char* arguments[] = {name, name, nullptr};
    pid_t child = 0;
    EQ(posix_spawn(&child, "/bin/echo", &actions, nullptr, arguments, environ), 0);
    EQ(finish(child), 0);
    EQ(contents("out"), "echo\n");
    EQ(posix_spawn(&child, "missing", nullptr, nullptr, arguments, environ), ENOENT);
    FAILS(wait(nullptr), ECHILD);
}

TEST(processes, clone_returns_a_pidfd_and_checks_its_flags) {
    int process = -1;
    const int child = OK(SYS(clone, CLONE_PIDFD | SIGCHLD, nullptr, &process, nullptr, 0L));
    if (child == 0) _exit(3);
    EQ(await(process), POLLIN);
    EQ(finish(child), 3);
    FAILS(SYS(clone, CLONE_THREAD, nullptr, nullptr, nullptr, 0L), EINVAL);
    FAILS(SYS(clone, CLONE_SIGHAND, nullptr, nullptr, nullptr, 0L), EINVAL);
}

TEST(processes, the_auxiliary_vector_describes_the_process) {
    EQ(getauxval(AT_PAGESZ), page);
    EQ(getauxval(AT_CLKTCK), 100);
    EQ(getauxval(AT_UID), getuid());
    CHECK(getauxval(AT_RANDOM) != 0 && getauxval(AT_EXECFN) != 0);
}

TEST(processes, many_children_come_and_go) {
    for (int code = 0; code < 100; ++code) EQ(run_child([&] { _exit(code); }), code);
    EQ(run_shell("timeout .01 sleep 100"), 124);
}

TEST(processes, clone_shares_descriptors_until_unshare) {
    const int child = OK(SYS(clone, CLONE_FILES | SIGCHLD, nullptr, nullptr, nullptr, 0L));
    if (child == 0) {
        OK(dup2(0, 10));
        if (unshare(CLONE_FILES) == 0) OK(dup2(0, 11));  // a container may refuse it
        _exit(0);
    }
    EQ(finish(child), 0);
    OK(close(10));
    FAILS(close(11), EBADF);
}

TEST(processes, exec_keeps_pending_signals_and_the_alarm) {
    block_signal(SIGUSR1);
    EQ(run_child([] {
           raise(SIGUSR1);
           execl("/bin/grep", "grep", "-q", "^SigPnd:.0*200$", "/proc/self/status", nullptr);
       }),
       0);
    EQ(run_child([] {
           ualarm(100'000, 0);
           execl("/bin/sleep", "sleep", "1000", nullptr);
       }),
       -SIGALRM);
}

TEST(processes, a_file_that_is_open_for_writing_cannot_run) {
    create_program("script", "#!/bin/sh\n");
    const int writer = OK(open("script", O_WRONLY));
    EQ(run_child([] {
           FAILS(execute("./script"), ETXTBSY);
           _exit(3);
       }),
       3);
    close(writer);
}

TEST(processes, any_thread_can_reap_a_child) {
    pid_t child = 0;
    background([&] {
        child = spawn([] {
            nap();
            _exit(4);
        });
    }).join();
    EQ(finish(child), 4);
}

TEST(processes, the_signal_for_the_end_of_the_parent_follows_its_thread) {
    pid_t child = 0;
    background([&] {
        const auto ends = make_pipe();
        child = spawn([&] {
            OK(prctl(PR_SET_PDEATHSIG, SIGKILL));
            put(ends.writer, "x");
            pause();
        });
        take(ends.reader);
    }).join();
    EQ(finish(child), -SIGKILL);
}

TEST(processes, a_fatal_signal_ends_a_parent_that_waits_for_vfork) {
    const auto ends = make_pipe();
    const pid_t parent = spawn([&] {
        if (vfork() != 0) return;
        SYS(write, ends.writer, "x", 1);
        OLD_SYS(pause);
        _exit(0);
    });
    take(ends.reader);
    OK(kill(parent, SIGTERM));
    EQ(finish(parent), -SIGTERM);
}

TEST(processes, no_debugger_attaches_to_a_process_that_has_ended) {
    const pid_t child = spawn([] {});
    EQ(finish(child), 0);
    FAILS(SYS(ptrace, PTRACE_ATTACH, child, 0, 0), ESRCH);
}

TEST(processes, an_invalid_exit_signal_is_not_sent) {
    const long child = SYS(clone, CSIGNAL, nullptr, nullptr, nullptr, 0);
    if (child < 0) return EQ(errno, EINVAL);  // newer versions refuse it
    if (child == 0) _exit(0);
    EQ(waitpid(-1, nullptr, __WALL), child);
}

}  // namespace
}  // namespace conformance
