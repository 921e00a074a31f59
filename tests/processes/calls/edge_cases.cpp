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

}  // namespace
}  // namespace conformance
