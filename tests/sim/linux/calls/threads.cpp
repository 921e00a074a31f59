#include <linux/futex.h>
#include <semaphore.h>

#include <list>

#include "support.hpp"

namespace conformance {
namespace {

long futex(void* word, int operation, int value, const timespec* time = nullptr,
           void* other = nullptr, long extra = 0) {
    return SYS(futex, word, operation, value, time, other, extra);
}

/// Requeueing and FUTEX_WAKE_OP take a count in place of the timeout.
long futex_pair(int* word, int operation, int count, long other_count, int* other, long extra) {
    return SYS(futex, word, operation, count, other_count, other, extra);
}

template <class Value>
Value* shared_value() {
    return static_cast<Value*>(
        mmap(nullptr, sizeof(Value), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
}

pthread_mutex_t* shared_mutex(int protocol, int robustness) {
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setprotocol(&attributes, protocol);
    pthread_mutexattr_setrobust(&attributes, robustness);
    auto* mutex = shared_value<pthread_mutex_t>();
    EQ(pthread_mutex_init(mutex, &attributes), 0);
    return mutex;
}

TEST(threads, threads_share_the_process_but_not_their_storage) {
    static thread_local int own = 0;
    const pid_t process = getpid();
    int file = -1;
    background([&] {
        CHECK(getpid() == process && gettid() != process);
        own = 1;
        file = create("a");
    }).join();
    EQ(own, 0);
    put(file, "x");
#ifdef SYS_arch_prctl
    void* base = nullptr;
    OK(SYS(arch_prctl, ARCH_GET_FS, &base));
    CHECK(base == __builtin_thread_pointer());
#endif
}

TEST(threads, a_process_outlives_its_first_thread) {
    EQ(run_child([] {
           static int is_running = 1;
           EQ(SYS(set_tid_address, &is_running), getpid());
           const background survivor([] {
               while (__atomic_load_n(&is_running, __ATOMIC_SEQ_CST) != 0)
                   futex(&is_running, FUTEX_WAIT, 1);
               _exit(8);
           });
           SYS(exit, 0);
       }),
       8);
}

TEST(threads, exit_ends_blocked_threads) {
    EQ(run_child([] {
           const background sleeper([] { pause(); });
           nap();
           _exit(2);
       }),
       2);
}

TEST(threads, fork_copies_only_the_calling_thread) {
    background([] {
        EQ(run_child([] { EQ(listing("/proc/self/task"), std::to_string(getpid())); }), 0);
    }).join();
}

TEST(threads, yielding_lets_other_threads_run) {
    std::atomic<bool> is_done = false;
    const auto setter = later([&] { is_done = true; });
    while (!is_done) OK(sched_yield());
}

TEST(threads, a_futex_wait_checks_its_word_and_times_out) {
    int words[2] = {1, 0};
    FAILS(futex(words, FUTEX_WAIT_PRIVATE, 0), EAGAIN);
    FAILS(futex(words, FUTEX_WAIT, 1, &malformed_time), EINVAL);
    FAILS(futex(reinterpret_cast<char*>(words) + 1, FUTEX_WAIT, 1), EINVAL);
    FAILS(futex(bad_address(), FUTEX_WAIT, 1), EFAULT);
    FAILS(futex(words, FUTEX_WAIT_BITSET, 1), EINVAL);
    FAILS(futex(words, FUTEX_WAIT, 1, &short_time), ETIMEDOUT);
    const timespec date = to_timespec(now(CLOCK_REALTIME) + 10 * millisecond);
    FAILS(futex(words, FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, 1, &date, nullptr, -1), ETIMEDOUT);
    CHECK(now(CLOCK_REALTIME) >= to_nanoseconds(date));
    EQ(futex(words, FUTEX_WAKE, 1), 0);
    interrupt_repeatedly();
    FAILS(futex(words, FUTEX_WAIT, 1), EINTR);
}

TEST(threads, a_futex_wake_selects_by_bits) {
    int word = 0;
    const background waiter([&] { OK(futex(&word, FUTEX_WAIT_BITSET, 0, nullptr, nullptr, 1)); });
    nap();
    EQ(futex(&word, FUTEX_WAKE_BITSET, 1, nullptr, nullptr, 2), 0);
    eventually([&] { return futex(&word, FUTEX_WAKE_BITSET, 1, nullptr, nullptr, 3) == 1; });
}

TEST(threads, waiters_move_to_another_futex) {
    int from = 0;
    int to = 0;
    const auto wait_once = [&] { OK(futex(&from, FUTEX_WAIT_PRIVATE, 0)); };
    const background one(wait_once);
    const background other(wait_once);
    FAILS(futex_pair(&from, FUTEX_CMP_REQUEUE_PRIVATE, 0, 2, &to, 1), EAGAIN);
    eventually([&] { return futex_pair(&from, FUTEX_CMP_REQUEUE_PRIVATE, 0, 1, &to, 0) == 1; });
    eventually([&] { return futex_pair(&from, FUTEX_REQUEUE_PRIVATE, 0, 1, &to, 0) == 1; });
    EQ(futex(&from, FUTEX_WAKE_PRIVATE, 2), 0);
    EQ(futex(&to, FUTEX_WAKE_PRIVATE, 1), 1);
    EQ(futex_pair(&from, FUTEX_WAKE_OP_PRIVATE, 1, 1, &to,
                  FUTEX_OP(FUTEX_OP_ADD, 5, FUTEX_OP_CMP_EQ, 0)),
       1);
    EQ(to, 5);
}

TEST(threads, a_futex_in_a_file_is_found_at_any_address) {
    const int file = create("a", std::string(4, '\0'));
    const auto view = [&] {
        return mmap(nullptr, page, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    };
    void* word = view();
    const pid_t child = spawn([&] { OK(futex(view(), FUTEX_WAIT, 0)); });
    eventually([&] { return futex(word, FUTEX_WAKE, 1) == 1; });
    EQ(finish(child), 0);
}

TEST(threads, private_memory_has_separate_futexes_after_fork) {
    static int word = 0;
    spawn([] { futex(&word, FUTEX_WAIT, 0); });
    nap();
    EQ(futex(&word, FUTEX_WAKE, 1), 0);
}

TEST(threads, a_semaphore_works_between_processes) {
    auto* semaphore = shared_value<sem_t>();
    OK(sem_init(semaphore, 1, 0));
    const pid_t child = spawn([&] {
        nap();
        OK(sem_post(semaphore));
    });
    OK(sem_wait(semaphore));
    EQ(finish(child), 0);
}

TEST(threads, mutexes_exclude_with_and_without_priority_inheritance) {
    for (const int protocol : {PTHREAD_PRIO_NONE, PTHREAD_PRIO_INHERIT}) {
        pthread_mutex_t* mutex = shared_mutex(protocol, PTHREAD_MUTEX_STALLED);
        int total = 0;
        const auto count = [&] {
            for (int round = 0; round < 20; ++round) {
                EQ(pthread_mutex_lock(mutex), 0);
                const int before = total;
                usleep(100);
                total = before + 1;
                EQ(pthread_mutex_unlock(mutex), 0);
            }
        };
        { const background threads[] = {background(count), background(count), background(count)}; }
        EQ(total, 60);
    }
}

TEST(threads, a_priority_futex_holds_the_id_of_its_owner) {
    int word = 0;
    OK(futex(&word, FUTEX_LOCK_PI, 0));
    EQ(word, gettid());
    FAILS(futex(&word, FUTEX_LOCK_PI, 0), EDEADLK);
    background([&] {
        const timespec date = to_timespec(now(CLOCK_REALTIME) + millisecond);
        FAILS(futex(&word, FUTEX_TRYLOCK_PI, 0), EAGAIN);
        FAILS(futex(&word, FUTEX_LOCK_PI, 0, &date), ETIMEDOUT);
        FAILS(futex(&word, FUTEX_UNLOCK_PI, 0), EPERM);
    }).join();
    OK(futex(&word, FUTEX_UNLOCK_PI, 0));
    EQ(word, 0);
}

TEST(threads, a_robust_mutex_reports_a_thread_that_ended) {
    pthread_mutex_t* mutex = shared_mutex(PTHREAD_PRIO_NONE, PTHREAD_MUTEX_ROBUST);
    background([&] { pthread_mutex_lock(mutex); }).join();
    EQ(pthread_mutex_lock(mutex), EOWNERDEAD);
    robust_list_head* head = nullptr;
    std::size_t size = 0;
    OK(SYS(get_robust_list, 0, &head, &size));
    CHECK(head != nullptr && size == sizeof *head);
    FAILS(SYS(set_robust_list, head, 1), EINVAL);
}

TEST(threads, a_robust_mutex_reports_a_process_that_was_killed) {
    for (const int protocol : {PTHREAD_PRIO_NONE, PTHREAD_PRIO_INHERIT}) {
        pthread_mutex_t* mutex = shared_mutex(protocol, PTHREAD_MUTEX_ROBUST);
        const auto ends = make_pipe();
        const pid_t child = spawn([&] {
            pthread_mutex_lock(mutex);
            put(ends.writer, "x");
            pause();
        });
        take(ends.reader);
        const auto killer = later([&] { kill(child, SIGKILL); });
        EQ(pthread_mutex_lock(mutex), EOWNERDEAD);
        EQ(finish(child), -SIGKILL);
    }
}

TEST(threads, a_blocked_thread_can_be_cancelled) {
    pthread_t thread{};
    EQ(pthread_create(
           &thread, nullptr,
           [](void*) -> void* {
               for (;;) pause();
           },
           nullptr),
       0);
    nap();
    EQ(pthread_cancel(thread), 0);
    void* result = nullptr;
    EQ(pthread_join(thread, &result), 0);
    CHECK(result == PTHREAD_CANCELED);
}

TEST(threads, a_wait_without_a_timeout_is_restarted) {
    int word = 0;
    block_signal(SIGALRM);
    auto waker = later([&] {
        word = 1;
        futex(&word, FUTEX_WAKE, 1);
    });
    unblock_signal(SIGALRM);
    interrupt_repeatedly(SA_RESTART);
    CHECK(futex(&word, FUTEX_WAIT, 0) == 0 || errno == EAGAIN);
    const timespec long_time{1000, 0};
    waker.join();
    FAILS(futex(&word, FUTEX_WAIT, 1, &long_time), EINTR);
}

TEST(threads, closing_a_descriptor_does_not_end_a_read_on_it) {
    const auto ends = make_pipe();
    const std::string state = "/proc/self/task/" + std::to_string(gettid()) + "/stat";
    const auto closer = later([&] {
        eventually([&] { return contains(contents(state), ") S "); });
        close(ends.reader);
        put(ends.writer, "x");
    });
    EQ(take(ends.reader), "x");
}

TEST(threads, a_change_of_user_applies_to_all_threads) {
    NEEDS_ROOT();
    const background other([] { eventually([] { return geteuid() == 12; }); });
    OK(setuid(12));
}

TEST(threads, many_threads_meet_at_a_barrier) {
    constexpr int count = 200;
    pthread_barrier_t barrier;
    pthread_barrier_init(&barrier, nullptr, count + 1);
    std::list<background> threads;
    for (int index = 0; index < count; ++index)
        threads.emplace_back([&] { pthread_barrier_wait(&barrier); });
    pthread_barrier_wait(&barrier);
}

}  // namespace
}  // namespace conformance
