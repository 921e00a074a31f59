// `--here` and `--until`: one trial in the program itself, for a debugger.

#include <sys/ptrace.h>

#include "program_runs.hpp"

namespace partita::test::debugging_test {

TEST(debugging, the_table_and_why_give_a_fault_the_same_number) {
    const test_directory here;
    here.write("lost.schedule",
               "app lampson-2pc nodes=3\nn1 broadcast 42\nomit n1 -> n2 commit #1\n");
    const auto why = here.call(words("why lost.schedule"));
    EXPECT_TRUE(contains(why.out, "! 24 n1 -> n2 lost")) << why;
    const auto run = here.call(words("run lost.schedule --trace"));
    EXPECT_TRUE(contains(run.out, "x commit -> n2  OMITTED (event 24)")) << run;
}

TEST(debugging, without_a_debugger_the_table_ends_at_the_event) {
    const test_directory here;
    here.write("lost.schedule", lost_commit);
    const auto run = here.call(words("run lost.schedule --until 28"));
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_EQ(run.err, "no debugger is attached: the table ends at event 28\n");
    EXPECT_TRUE(contains(run.out, "\n 28      2.000 | x commit -> n2  OMITTED")) << run;
    EXPECT_TRUE(contains(run.out, "\nand 19 more events\nn1 broadcast 42")) << run;
    EXPECT_EQ(here.call(words("run lost.schedule --until 48")).code, 2);
}

TEST(debugging, a_counterexample_is_replayed_as_it_is_stored) {
    const test_directory here;
    here.write("lost.schedule", lost_commit);
    here.write("more.schedule",
               "app lampson-2pc nodes=4\nn1 broadcast 42\nomit n1 -> n3 abort #1\n");
    const auto exact = here.call(words("replay lost.schedule --here"));
    EXPECT_EQ(exact.code, 1) << exact;
    EXPECT_TRUE(contains(exact.out, "replay: exact\n")) << exact;
    EXPECT_TRUE(exact.out.starts_with("verdict: violated\n")) << exact;
    const auto other = here.call(words("replay more.schedule --here"));
    EXPECT_TRUE(contains(other.out, "without --here it may be repaired")) << other;
}

/// Acts as a debugger: starts the program, waits for it to stop, and continues it.
TEST(debugging, stops_at_the_event_under_a_debugger) {
    const test_directory here;
    here.write("lost.schedule", lost_commit);
    const pid_t child = ::fork();
    if (child == 0) {
        const int nowhere = ::open("/dev/null", O_WRONLY);
        ::dup2(nowhere, STDOUT_FILENO);
        const bool ready =
            ::chdir((here / "").c_str()) == 0 && ::ptrace(PTRACE_TRACEME, 0, nullptr, 0) == 0;
        if (ready) ::execl(program, "partita", "run", "lost.schedule", "--until", "28", nullptr);
        ::_exit(127);
    }
    int status = 0;
    ::waitpid(child, &status, 0);
    if (WIFEXITED(status)) GTEST_SKIP() << "this system lets nobody debug";
    ASSERT_TRUE(WIFSTOPPED(status) && WSTOPSIG(status) == SIGTRAP);  // at its start
    do {
        ::ptrace(PTRACE_CONT, child, nullptr, 0);
        ::waitpid(child, &status, 0);
    } while (WIFSTOPPED(status) && WSTOPSIG(status) == SIGCHLD);  // debuggers do not stop for it
    ASSERT_TRUE(WIFSTOPPED(status));
    EXPECT_EQ(WSTOPSIG(status), SIGTRAP);
    ::ptrace(PTRACE_CONT, child, nullptr, 0);
    ::waitpid(child, &status, 0);
    ASSERT_TRUE(WIFEXITED(status));
    EXPECT_EQ(WEXITSTATUS(status), 1);
}

}  // namespace partita::test::debugging_test
