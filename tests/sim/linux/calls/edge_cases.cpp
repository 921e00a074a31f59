#include <linux/futex.h>
#include <sys/sendfile.h>

#include "socket_support.hpp"

// Answers to unusual arguments, and at the limits of buffers.
namespace conformance {
namespace {

TEST(edge_cases, small_writes_leave_parts_of_the_pages_of_a_pipe_empty) {
    const auto [reader, writer] = make_pipe(O_NONBLOCK);
    const std::string piece = pattern(1000);
    int writes = 0;
    while (write(writer, piece.data(), piece.size()) > 0) ++writes;
    EQ(writes, 4 * OK(fcntl(writer, F_GETPIPE_SZ)) / static_cast<int>(page));
    put(writer, "x");
    EQ(take(reader, 3999).size(), 3999);
    EQ(ready(writer), 0);
    EQ(take(reader, 1).size(), 1);
    EQ(ready(writer), POLLOUT);
}

TEST(edge_cases, an_exclusive_interest_allows_only_some_events) {
    const int set = OK(epoll_create1(0));
    const int reader = make_pipe().reader;
    epoll_event event{EPOLLIN | EPOLLEXCLUSIVE | EPOLLONESHOT, {}};
    FAILS(epoll_ctl(set, EPOLL_CTL_ADD, reader, &event), EINVAL);
    event.events = EPOLLIN | EPOLLEXCLUSIVE;
    FAILS(epoll_ctl(set, EPOLL_CTL_ADD, OK(epoll_create1(0)), &event), EINVAL);
    OK(epoll_ctl(set, EPOLL_CTL_ADD, reader, &event));
}

TEST(edge_cases, a_raw_socket_needs_a_protocol) {
    FAILS(socket(AF_INET, SOCK_RAW, 0), EPROTONOSUPPORT);
}

TEST(edge_cases, sendfile_stores_its_offset_even_at_the_end_of_the_file) {
    void* const offset = mmap(nullptr, page, PROT_READ, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    const int source = create("a");
    FAILS(sendfile(create("b"), source, static_cast<off_t*>(offset), 1), EFAULT);
}

TEST(edge_cases, only_files_pipes_and_sockets_can_be_spliced) {
    const auto [reader, writer] = make_pipe();
    FAILS(splice(OK(open(".", O_RDONLY)), nullptr, writer, nullptr, 1, 0), EINVAL);
    FAILS(splice(reader, nullptr, OK(epoll_create1(0)), nullptr, 1, 0), EINVAL);
}

TEST(edge_cases, the_process_of_another_user_cannot_be_scheduled) {
    NEEDS_ROOT();
    const pid_t other = spawn_idle();
    OK(seteuid(12));
    const sched_param parameters{0};
    cpu_set_t set;
    OK(sched_getaffinity(other, sizeof set, &set));
    FAILS(sched_setaffinity(other, sizeof set, &set), EPERM);
    FAILS(sched_setparam(other, &parameters), EPERM);
    FAILS(setpriority(PRIO_PROCESS, static_cast<id_t>(other), 19), EPERM);
    FAILS(SYS(getpriority, PRIO_PROCESS, -1), ESRCH);
}

TEST(edge_cases, a_child_loses_the_flag_that_resets_its_policy) {
    const sched_param parameters{0};
    OK(sched_setscheduler(0, SCHED_BATCH | SCHED_RESET_ON_FORK, &parameters));
    EQ(run_child([] { EQ(sched_getscheduler(0), SCHED_BATCH); }), 0);
}

TEST(edge_cases, a_wait_for_a_non_blocking_process_descriptor_fails_at_once) {
    constexpr int by_descriptor = 3;
    const int process = OK(SYS(pidfd_open, spawn_idle(), O_NONBLOCK));
    siginfo_t details{};
    FAILS(SYS(waitid, by_descriptor, process, &details, WEXITED, nullptr), EAGAIN);
    FAILS(waitpid(INT_MIN, nullptr, 0), ESRCH);
}

TEST(edge_cases, a_shared_futex_needs_its_page) {
    FAILS(SYS(futex, bad_address(), FUTEX_WAKE, 1), EFAULT);
    EQ(SYS(futex, bad_address(), FUTEX_WAKE_PRIVATE, 1), 0);
}

TEST(edge_cases, shared_zeros_from_a_read_only_descriptor_stay_read_only) {
    const int zeros = OK(open("/dev/zero", O_RDONLY));
    FAILS(mprotect(mmap(nullptr, page, PROT_READ, MAP_SHARED, zeros, 0), page, PROT_WRITE), EACCES);
}

TEST(edge_cases, malformed_arguments_are_refused) {
    address source;
    msghdr header{};
    header.msg_name = source.data();
    header.msg_namelen = UINT_MAX;
    FAILS(recvmsg(unix_pair().one, &header, MSG_DONTWAIT), EINVAL);
    FAILS(prctl(PR_GET_THP_DISABLE, 1L, 0L, 0L, 0L), EINVAL);
    FAILS(SYS(clock_nanosleep, CLOCK_THREAD_CPUTIME_ID, 0, &short_time, nullptr), EOPNOTSUPP);
}

}  // namespace
}  // namespace conformance
