#include <ucontext.h>
#include <cfenv>
#include <csetjmp>

#include "support.hpp"

namespace conformance {
namespace {

/// Waits for a stop or a continuation, and returns the status.
int next_change(pid_t child) {
    int code = 0;
    EQ(waitpid(child, &code, WUNTRACED | WCONTINUED), child);
    return code;
}

TEST(signals, a_handler_runs_before_kill_returns) {
    catch_signal(SIGUSR1);
    OK(kill(getpid(), SIGUSR1));
    EQ(caught(SIGUSR1), 1);
    EQ(last_caught().si_code, SI_USER);
    EQ(last_caught().si_pid, getpid());
    EQ(last_caught().si_uid, getuid());
    OK(SYS(tkill, gettid(), SIGUSR1));
    EQ(last_caught().si_code, SI_TKILL);
}

TEST(signals, bad_signals_and_targets_are_refused) {
    FAILS(kill(getpid(), NSIG), EINVAL);
    FAILS(kill(unused_pid, 0), ESRCH);
    FAILS(tgkill(getpid(), getppid(), 0), ESRCH);
    const long disposition[4]{};
    for (const int signal : {0, SIGKILL, SIGSTOP, NSIG})
        FAILS(SYS(rt_sigaction, signal, disposition, nullptr, mask_size), EINVAL);
    FAILS(SYS(rt_sigaction, SIGUSR1, disposition, nullptr, 4), EINVAL);
    FAILS(SYS(rt_sigprocmask, 9, disposition, nullptr, mask_size), EINVAL);
    block_signal(SIGKILL);
    CHECK(!is_blocked(SIGKILL));
}

TEST(signals, default_actions_end_the_process_or_do_nothing) {
    for (const int signal : {SIGHUP, SIGINT, SIGQUIT, SIGKILL, SIGALRM, SIGTERM, SIGIO, SIGRTMAX})
        EQ(run_child([&] { raise(signal); }), -signal);
    for (const int signal : {SIGCHLD, SIGURG, SIGWINCH, SIGCONT}) OK(raise(signal));
}

TEST(signals, a_blocked_signal_is_pending_once) {
    catch_signal(SIGUSR1);
    block_signal(SIGUSR1);
    for (int round = 0; round < 3; ++round) OK(kill(getpid(), SIGUSR1));
    CHECK(is_pending(SIGUSR1));
    EQ(run_child([] { CHECK(is_blocked(SIGUSR1) && !is_pending(SIGUSR1)); }), 0);
    unblock_signal(SIGUSR1);
    EQ(caught(SIGUSR1), 1);
}

TEST(signals, ignoring_discards_a_pending_signal) {
    block_signal(SIGUSR1);
    raise(SIGUSR1);
    signal(SIGUSR1, SIG_IGN);
    CHECK(!is_pending(SIGUSR1));
    raise(SIGUSR1);
    CHECK(is_pending(SIGUSR1));
}

TEST(signals, real_time_signals_queue_in_order) {
    const sigset_t set = signal_set({SIGRTMIN, SIGRTMIN + 1});
    OK(sigprocmask(SIG_BLOCK, &set, nullptr));
    OK(sigqueue(getpid(), SIGRTMIN + 1, {.sival_int = 3}));
    for (int value = 0; value < 3; ++value) OK(sigqueue(getpid(), SIGRTMIN, {.sival_int = value}));
    siginfo_t info{};
    for (int value = 0; value < 4; ++value) {
        OK(sigtimedwait(&set, &info, &no_time));
        EQ(info.si_int, value);
    }
    FAILS(sigtimedwait(&set, &info, &short_time), EAGAIN);
    EQ(pthread_sigqueue(pthread_self(), SIGRTMIN, {.sival_int = 9}), 0);
    EQ(take_signal(SIGRTMIN).si_int, 9);
    catch_signal(SIGRTMIN);
    for (int round = 0; round < 3; ++round) OK(kill(getpid(), SIGRTMIN));
    unblock_signal(SIGRTMIN);
    EQ(caught(SIGRTMIN), 3);
}

TEST(signals, a_handler_runs_with_its_mask) {
    struct sigaction disposition {};
    disposition.sa_mask = signal_set({SIGUSR2});
    disposition.sa_handler = [](int) { CHECK(is_blocked(SIGUSR1) && is_blocked(SIGUSR2)); };
    OK(sigaction(SIGUSR1, &disposition, nullptr));
    raise(SIGUSR1);
    CHECK(!is_blocked(SIGUSR1) && !is_blocked(SIGUSR2));
    set_handler(
        SIGUSR1, [](int, siginfo_t*, void*) { CHECK(!is_blocked(SIGUSR1)); },
        SA_NODEFER | static_cast<int>(SA_RESETHAND));
    raise(SIGUSR1);
    CHECK(signal(SIGUSR1, SIG_IGN) == SIG_DFL);
}

TEST(signals, a_handler_can_change_the_mask_that_is_restored) {
    set_handler(SIGUSR1, [](int, siginfo_t*, void* context) {
        sigaddset(&static_cast<ucontext_t*>(context)->uc_sigmask, SIGUSR2);
    });
    OK(kill(getpid(), SIGUSR1));
    CHECK(is_blocked(SIGUSR2));
}

TEST(signals, a_handler_has_its_own_floating_point_state) {
    set_handler(SIGUSR1, [](int, siginfo_t*, void*) {
        EQ(std::fegetround(), resets_rounding_for_handler ? FE_TONEAREST : FE_UPWARD);
        std::fesetround(FE_DOWNWARD);
    });
    std::fesetround(FE_UPWARD);
    raise(SIGUSR1);
    EQ(std::fegetround(), FE_UPWARD);
}

TEST(signals, a_handler_can_use_another_stack) {
    static char memory[64 * page];
    stack_t stack{memory, 0, 100};
    FAILS(sigaltstack(&stack, nullptr), ENOMEM);
    stack.ss_size = sizeof memory;
    stack_t previous{};
    OK(sigaltstack(&stack, &previous));
    EQ(previous.ss_flags, SS_DISABLE);
    const auto handler = [](int, siginfo_t*, void*) {
        stack_t current{};
        OK(sigaltstack(nullptr, &current));
        EQ(current.ss_flags, SS_ONSTACK);
        CHECK(&current > static_cast<void*>(memory) &&
              &current < static_cast<void*>(std::end(memory)));
        FAILS(sigaltstack(&current, nullptr), EPERM);
    };
    set_handler(SIGUSR1, handler, SA_ONSTACK);
    raise(SIGUSR1);
}

TEST(signals, a_fault_reports_its_address_and_can_be_repaired) {
    static auto* const guard =
        static_cast<char*>(mmap(nullptr, page, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    set_handler(SIGSEGV, [](int, siginfo_t* info, void*) {
        CHECK(info->si_addr == guard + 5 && info->si_code == SEGV_ACCERR);
        OK(mprotect(guard, page, PROT_READ | PROT_WRITE));
    });
    guard[5] = 1;
    EQ(guard[5], 1);
}

TEST(signals, a_handler_can_skip_an_illegal_instruction) {
    set_handler(SIGILL, [](int, siginfo_t*, void* context) {
        skip_illegal_instruction(*static_cast<ucontext_t*>(context), 42);
    });
    EQ(execute_illegal_instruction(), 42);
}

TEST(signals, a_read_is_interrupted_or_restarted) {
    const auto ends = make_pipe();
    interrupt_repeatedly();
    EQ(take(ends.reader), "EINTR");
    FAILS(OLD_SYS(pause), EINTR);
    interrupt_repeatedly(SA_RESTART);
    spawn([&] {
        nap();
        put(ends.writer, "x");
    });
    EQ(take(ends.reader), "x");
}

TEST(signals, sigsuspend_restores_the_mask) {
    catch_signal(SIGUSR1);
    block_signal(SIGUSR1);
    spawn([] { kill(getppid(), SIGUSR1); });
    const sigset_t empty = signal_set({});
    FAILS(sigsuspend(&empty), EINTR);
    EQ(caught(SIGUSR1), 1);
    CHECK(is_blocked(SIGUSR1));
}

TEST(signals, a_process_signal_goes_to_a_thread_that_accepts_it) {
    static std::atomic<pid_t> receiver = 0;
    set_handler(SIGUSR1, [](int, siginfo_t*, void*) { receiver = gettid(); });
    block_signal(SIGUSR1);
    const background thread([] {
        unblock_signal(SIGUSR1);
        eventually([] { return receiver != 0; });
        EQ(receiver.load(), gettid());
    });
    nap();
    OK(kill(getpid(), SIGUSR1));
}

TEST(signals, a_thread_signal_is_pending_only_for_its_thread) {
    block_signal(SIGUSR1);
    OK(tgkill(getpid(), gettid(), SIGUSR1));
    background([] { CHECK(!is_pending(SIGUSR1)); }).join();
    CHECK(is_pending(SIGUSR1));
}

TEST(signals, any_thread_can_wait_for_sigchld) {
    block_signal(SIGCHLD);
    EQ(run_shell("exit 3"), 3);
    background([] { EQ(take_signal(SIGCHLD).si_status, 3); }).join();
}

TEST(signals, a_signal_reaches_the_whole_group) {
    const pid_t children[] = {spawn_idle(), spawn_idle()};
    catch_signal(SIGTERM);
    OK(kill(0, SIGTERM));
    EQ(caught(SIGTERM), 1);
    for (const pid_t child : children) EQ(finish(child), -SIGTERM);
}

TEST(signals, stop_signals_stop_until_sigcont) {
    block_signal(SIGCHLD);
    const pid_t child = spawn_idle();
    for (const int signal : {SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU}) {
        OK(kill(child, signal));
        EQ(take_signal(SIGCHLD).si_code, CLD_STOPPED);
        EQ(next_change(child), W_STOPCODE(signal));
        EQ(waitpid(child, nullptr, WUNTRACED | WNOHANG), 0);
        OK(kill(child, SIGCONT));
        EQ(take_signal(SIGCHLD).si_code, CLD_CONTINUED);
        CHECK(WIFCONTINUED(next_change(child)));
    }
}

TEST(signals, a_stopped_process_reacts_only_to_sigkill) {
    const auto ends = make_pipe();
    const pid_t child = spawn([&] { take(ends.reader); });
    OK(kill(child, SIGSTOP));
    CHECK(WIFSTOPPED(next_change(child)));
    put(ends.writer, "x");
    OK(kill(child, SIGTERM));
    nap();
    EQ(waitpid(child, nullptr, WNOHANG), 0);
    EQ(query(ends.reader, FIONREAD), 1);
    OK(kill(child, SIGKILL));
    EQ(finish(child), -SIGKILL);
}

TEST(signals, a_stop_does_not_interrupt_a_sleep) {
    catch_signal(SIGCHLD, SA_NOCLDSTOP | SA_RESTART);
    const auto ends = make_pipe();
    const pid_t child = spawn([&] {
        OK(usleep(100'000));
        EQ(take(ends.reader), "x");
    });
    nap();
    OK(kill(child, SIGSTOP));
    CHECK(WIFSTOPPED(next_change(child)));
    OK(kill(child, SIGCONT));
    nap();
    EQ(caught(SIGCHLD), 0);
    put(ends.writer, "x");
    EQ(finish(child), 0);
}

TEST(signals, sigcont_and_stop_signals_cancel_each_other) {
    block_signal(SIGTSTP);
    block_signal(SIGCONT);
    raise(SIGTSTP);
    raise(SIGCONT);
    CHECK(!is_pending(SIGTSTP) && is_pending(SIGCONT));
    raise(SIGTSTP);
    CHECK(is_pending(SIGTSTP) && !is_pending(SIGCONT));
}

TEST(signals, a_user_cannot_signal_the_processes_of_root) {
    NEEDS_ROOT();
    EQ(run_child([] {
           drop_root();
           FAILS(kill(getppid(), 0), EPERM);
       }),
       0);
}

TEST(signals, a_finished_wait_does_not_attract_signals) {
    block_signal(SIGUSR1);
    const sigset_t set = signal_set({SIGUSR1});
    FAILS(sigtimedwait(&set, nullptr, &short_time), EAGAIN);
    catch_signal(SIGUSR1);
    const background thread([] {
        const sigset_t empty = signal_set({});
        FAILS(sigsuspend(&empty), EINTR);
    });
    nap();
    OK(kill(getpid(), SIGUSR1));
}

TEST(signals, a_stack_overflow_reaches_a_handler_on_another_stack) {
    EQ(run_child([] {
           static char memory[64 * page];
           const stack_t stack{memory, 0, sizeof memory};
           OK(sigaltstack(&stack, nullptr));
           set_handler(
               SIGSEGV, [](int, siginfo_t*, void*) { _exit(5); }, SA_ONSTACK);
           for (int pages = 0; pages < 1 << 20; ++pages)
               *static_cast<volatile char*>(alloca(page)) = 1;
       }),
       5);
}

TEST(signals, division_by_zero_and_breakpoints_raise_signals) {
    for (const int signal : {SIGFPE, SIGTRAP})
        set_handler(signal, [](int, siginfo_t* info, void*) { _exit(info->si_signo); });
#ifdef __x86_64__  // elsewhere the result is 0
    EQ(run_child([] { asm volatile("div %%ecx" : : "c"(0) : "rax", "rdx"); }), SIGFPE);
#endif
    EQ(run_child(hit_breakpoint), SIGTRAP);
}

TEST(signals, a_handler_can_jump_out_of_a_blocked_call) {
    static sigjmp_buf target;
    set_handler(SIGUSR1, [](int, siginfo_t*, void*) { siglongjmp(target, 1); });
    const auto ends = make_pipe();
    if (sigsetjmp(target, 1) == 0) {
        spawn([] {
            nap();
            kill(getppid(), SIGUSR1);
        });
        char byte = 0;
        OK(read(ends.reader, &byte, 1));
    }
    CHECK(!is_blocked(SIGUSR1));
    put(ends.writer, "x");
    EQ(take(ends.reader), "x");
}

TEST(signals, the_last_delivered_handler_runs_first) {
    static std::string order;
    const sigset_t set = signal_set({SIGHUP, SIGTERM});
    OK(sigprocmask(SIG_BLOCK, &set, nullptr));
    for (const int signal : {SIGTERM, SIGHUP}) {
        set_handler(signal,
                    [](int number, siginfo_t*, void*) { order += std::to_string(number) + " "; });
        OK(kill(getpid(), signal));
    }
    OK(sigprocmask(SIG_UNBLOCK, &set, nullptr));
    EQ(order, "15 1 ");
}

TEST(signals, an_orphaned_group_with_a_stopped_member_is_hung_up) {
    const auto ends = make_pipe();
    EQ(run_child([] {
           OK(setsid());
           const pid_t member = spawn([] {
               OK(setpgid(0, 0));
               raise(SIGSTOP);
               pause();
           });
           CHECK(WIFSTOPPED(next_change(member)));
       }),
       0);
    close(ends.writer);
    EQ(take(ends.reader), "");
}

TEST(signals, a_stop_includes_all_threads) {
    const auto ends = make_pipe(O_NONBLOCK);
    const pid_t child = spawn([&] {
        const background writer([&] {
            for (;; usleep(1000)) put(ends.writer, "x");
        });
        raise(SIGSTOP);
    });
    CHECK(WIFSTOPPED(next_change(child)));
    take_all(ends.reader);
    nap();
    EQ(ready(ends.reader), 0);
    OK(kill(child, SIGCONT));
    await(ends.reader);
}

TEST(signals, a_stop_interrupts_epoll_wait_and_a_partial_write) {
    const auto ends = make_pipe();
    const int set = OK(epoll_create1(0));
    const std::string text = pattern(1 << 20);
    const pid_t child = spawn([&] {
        const long count = write(ends.writer, text.data(), text.size());
        CHECK(count > 0 && count < std::ssize(text));
        epoll_event event{};
        FAILS(epoll_wait(set, &event, 1, -1), EINTR);
    });
    await(ends.reader);
    // A stop may come before the child blocks, so it is repeated.
    for (;; nap()) {
        OK(kill(child, SIGSTOP));
        int change = 0;
        OK(waitpid(child, &change, WUNTRACED));
        if (!WIFSTOPPED(change)) return EQ(change, 0);
        OK(kill(child, SIGCONT));
    }
}

}  // namespace
}  // namespace conformance
