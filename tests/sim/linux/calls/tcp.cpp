#include <linux/sockios.h>

#include "socket_support.hpp"

namespace conformance {
namespace {

tcp_info connection_info(int end) {
    tcp_info info{};
    socklen_t size = sizeof info;
    OK(getsockopt(end, IPPROTO_TCP, TCP_INFO, &info, &size));
    return info;
}

void await_bytes(int end, int count) {
    eventually([&] { return query(end, FIONREAD) == count; });
}

TEST(tcp, both_ends_agree_on_their_addresses) {
    const int listener = listening_socket();
    const int client = client_of(listener);
    address source;
    const int server =
        OK(accept4(listener, source.data(), &source.size, SOCK_CLOEXEC | SOCK_NONBLOCK));
    EQ(source.size, sizeof(sockaddr_in));
    EQ(source.text(), local_address(client).text());
    EQ(peer_address(server).text(), source.text());
    EQ(peer_address(client).text(), local_address(listener).text());
    EQ(fcntl(server, F_GETFD), FD_CLOEXEC);
    EQ(take(server), "EAGAIN");
    CHECK(S_ISSOCK(status(server).st_mode));
}

TEST(tcp, writes_join_into_one_stream) {
    const auto ends = tcp_pair();
    put(ends.one, "ab");
    put(ends.one, "cd");
    await_bytes(ends.other, 4);
    EQ(receive(ends.other, 3, MSG_PEEK), "abc");
    EQ(recv(ends.other, nullptr, 1, MSG_TRUNC), 1);
    EQ(take(ends.other), "bcd");
    EQ(receive(ends.other, 1, MSG_DONTWAIT), "EAGAIN");
}

TEST(tcp, a_large_transfer_arrives_complete) {
    const auto ends = tcp_pair();
    const std::string text = pattern(8'000'000);
    const background sender([&] { put(ends.one, text); });
    EQ(receive(ends.other, text.size(), MSG_WAITALL), text);
}

TEST(tcp, a_slow_reader_stops_the_writer) {
    const auto ends = tcp_pair();
    const std::string text(32 << 20, 'x');
    long total = OK(send(ends.one, text.data(), text.size(), MSG_DONTWAIT));
    CHECK(total < 32 << 20);
    total += fill(ends.one);
    CHECK(query(ends.one, SIOCOUTQ) > 0);
    const background reader([&] { EQ(take_all(ends.other).size(), total); });
    EQ(await(ends.one, POLLOUT), POLLOUT);
    close(ends.one);
}

TEST(tcp, an_unconnected_socket_refuses_transfers) {
    const int end = tcp_socket();
    address name;
    EQ(take(end), "ENOTCONN");
    FAILS(send(end, "x", 1, MSG_NOSIGNAL), EPIPE);
    FAILS(getpeername(end, name.data(), &name.size), ENOTCONN);
    FAILS(accept(end, nullptr, nullptr), EINVAL);
    EQ(ready(end), POLLOUT | POLLHUP);
    FAILS(shutdown(end, SHUT_RDWR), ENOTCONN);
    EQ(local_address(end).text(), "0.0.0.0 0");
    FAILS(listen(STDIN_FILENO, 1), ENOTSOCK);
    FAILS(socket(AF_INET, SOCK_STREAM, IPPROTO_UDP), EPROTONOSUPPORT);
}

TEST(tcp, a_port_without_a_listener_refuses) {
    const address name = local_address(bound_socket(SOCK_STREAM));
    FAILS(connect_to(tcp_socket(), name), ECONNREFUSED);
    const int end = tcp_socket(SOCK_NONBLOCK);
    FAILS(connect_to(end, name), EINPROGRESS);
    EQ(await(end, POLLOUT), POLLOUT | POLLERR | POLLHUP);
    EQ(option(end, SOL_SOCKET, SO_ERROR), ECONNREFUSED);
    EQ(option(end, SOL_SOCKET, SO_ERROR), 0);
}

TEST(tcp, a_nonblocking_connect_is_in_progress_first) {
    const address name = local_address(listening_socket());
    const int end = tcp_socket(SOCK_NONBLOCK);
    FAILS(connect_to(end, name), EINPROGRESS);
    EQ(await(end, POLLOUT), POLLOUT);
    EQ(option(end, SOL_SOCKET, SO_ERROR), 0);
    OK(connect_to(end, name));
    FAILS(connect_to(end, name), EISCONN);
    FAILS(listen(end, 1), EINVAL);
}

TEST(tcp, a_port_is_bound_once) {
    const int end = bound_socket(SOCK_STREAM);
    const address name = local_address(end);
    FAILS(bind_to(tcp_socket(), name), EADDRINUSE);
    FAILS(bind_to(tcp_socket(), ip_address("0.0.0.0", name.port())), EADDRINUSE);
    FAILS(bind_to(end, ip_address()), EINVAL);
    FAILS(bind(tcp_socket(), name.data(), 4), EINVAL);
    OK(bind_to(tcp_socket(), ip_address("127.0.0.2", name.port())));
}

TEST(tcp, a_port_in_time_wait_needs_so_reuseaddr) {
    const auto reusing = [] {
        const int end = tcp_socket();
        OK(set_option(end, SOL_SOCKET, SO_REUSEADDR, 1));
        return end;
    };
    const int listener = reusing();
    OK(bind_to(listener, ip_address()));
    OK(listen(listener, 1));
    const address name = local_address(listener);
    FAILS(bind_to(reusing(), name), EADDRINUSE);
    const auto ends = connection_to(listener);
    close(listener);
    close(ends.other);
    EQ(take(ends.one), "");
    close(ends.one);
    nap();
    FAILS(bind_to(tcp_socket(), name), EADDRINUSE);
    OK(bind_to(reusing(), name));
}

TEST(tcp, listeners_share_a_port_with_so_reuseport) {
    address name = ip_address();
    const int listeners[] = {tcp_socket(), tcp_socket()};
    for (const int listener : listeners) {
        OK(set_option(listener, SOL_SOCKET, SO_REUSEPORT, 1));
        OK(bind_to(listener, name));
        OK(listen(listener, SOMAXCONN));
        name = local_address(listener);
    }
    for (int count = 0; count < 40; ++count) client_of(listeners[0]);
    for (const int listener : listeners) EQ(await(listener), POLLIN);
}

TEST(tcp, each_direction_ends_separately) {
    const auto ends = tcp_pair();
    put(ends.one, "a");
    OK(shutdown(ends.one, SHUT_WR));
    await(ends.other, POLLRDHUP);
    EQ(ready(ends.other), POLLIN | POLLOUT);
    EQ(connection_info(ends.other).tcpi_state, TCP_CLOSE_WAIT);
    EQ(take_all(ends.other), "a");
    FAILS(send(ends.one, "x", 1, MSG_NOSIGNAL), EPIPE);
    put(ends.other, "b");
    OK(shutdown(ends.other, SHUT_WR));
    EQ(take_all(ends.one), "b");
    EQ(ready(ends.one), POLLIN | POLLOUT | POLLHUP);
    FAILS(shutdown(ends.one, 9), EINVAL);
}

TEST(tcp, the_first_write_after_the_peer_closes_succeeds) {
    const auto ends = tcp_pair();
    close(ends.other);
    EQ(take(ends.one), "");
    put(ends.one, "abc");
    EQ(await(ends.one, 0), POLLERR | POLLHUP);
    catch_signal(SIGPIPE);
    FAILS(write(ends.one, "x", 1), EPIPE);
    EQ(caught(SIGPIPE), 1);
}

TEST(tcp, closing_with_unread_data_resets) {
    const auto ends = tcp_pair();
    put(ends.one, "x");
    await(ends.other);
    close(ends.other);
    EQ(take(ends.one), "ECONNRESET");
    EQ(take(ends.one), "");
}

TEST(tcp, data_before_a_reset_can_be_read) {
    const auto ends = tcp_pair();
    put(ends.other, "x");
    await(ends.one);
    abort_connection(ends.other);
    await(ends.one, 0);
    EQ(take_all(ends.one), "xECONNRESET");
}

TEST(tcp, closing_a_listener_resets_its_queue) {
    const int listener = listening_socket();
    const int client = client_of(listener);
    await(listener);
    close(listener);
    EQ(take(client), "ECONNRESET");
}

TEST(tcp, shutdown_wakes_blocked_calls) {
    const int listener = listening_socket();
    const auto ends = connection_to(listener);
    const auto closer = later([&] {
        OK(shutdown(listener, SHUT_RD));
        nap();
        OK(shutdown(ends.one, SHUT_RD));
    });
    FAILS(accept(listener, nullptr, nullptr), EINVAL);
    EQ(take(ends.one), "");
}

TEST(tcp, a_full_backlog_delays_connections) {
    const int listener = bound_socket(SOCK_STREAM);
    OK(listen(listener, 0));
    client_of(listener);
    await(listener);
    const int waiting = tcp_socket(SOCK_NONBLOCK);
    FAILS(connect_to(waiting, local_address(listener)), EINPROGRESS);
    nap();
    FAILS(connect_to(waiting, local_address(listener)), EALREADY);
    OK(accept(listener, nullptr, nullptr));
    EQ(await(waiting, POLLOUT), POLLOUT);
}

TEST(tcp, an_accepted_socket_inherits_options_but_not_flags) {
    const int listener = listening_socket();
    set_timeout(listener, SO_RCVTIMEO);
    FAILS(accept(listener, nullptr, nullptr), EAGAIN);
    OK(set_option(listener, IPPROTO_TCP, TCP_NODELAY, 1));
    OK(set_option(listener, SOL_SOCKET, SO_KEEPALIVE, 1));
    OK(fcntl(listener, F_SETFL, O_NONBLOCK));
    const int server = connection_to(listener).other;
    EQ(fcntl(server, F_GETFL), O_RDWR);
    EQ(option(server, IPPROTO_TCP, TCP_NODELAY), 1);
    EQ(option(server, SOL_SOCKET, SO_KEEPALIVE), 1);
    EQ(take(server), "EAGAIN");
}

TEST(tcp, a_timeout_returns_the_progress_so_far) {
    const auto ends = tcp_pair();
    set_timeout(ends.other, SO_RCVTIMEO);
    put(ends.one, "abc");
    await_bytes(ends.other, 3);
    EQ(receive(ends.other, 10, MSG_WAITALL), "abc");
    set_timeout(ends.one, SO_SNDTIMEO);
    const std::string text(32 << 20, 'x');
    CHECK(OK(write(ends.one, text.data(), text.size())) < 32 << 20);
}

TEST(tcp, tcp_info_reports_the_state) {
    const auto ends = tcp_pair();
    EQ(connection_info(ends.one).tcpi_state, TCP_ESTABLISHED);
    EQ(connection_info(listening_socket()).tcpi_state, TCP_LISTEN);
    EQ(connection_info(tcp_socket()).tcpi_state, TCP_CLOSE);
    CHECK(connection_info(ends.one).tcpi_snd_mss > 0);
    CHECK(option(ends.one, IPPROTO_TCP, TCP_MAXSEG) > 0);
}

TEST(tcp, the_error_queue_does_not_hold_data) {
    const auto ends = tcp_pair();
    put(ends.one, "x");
    await(ends.other);
    EQ(receive(ends.other, 10, MSG_ERRQUEUE), "EAGAIN");
    EQ(take(ends.other), "x");
}

TEST(tcp, an_urgent_byte_is_not_part_of_the_stream) {
    const auto ends = tcp_pair();
    EQ(receive(ends.other, 1, MSG_OOB), "EINVAL");
    EQ(send(ends.one, "ab!", 3, MSG_OOB), 3);
    put(ends.one, "cd");
    close(ends.one);
    EQ(await(ends.other, POLLPRI), POLLPRI);
    EQ(receive(ends.other, 1, MSG_OOB), "!");
    EQ(query(ends.other, SIOCATMARK), 0);
    EQ(take(ends.other), "ab");
    EQ(query(ends.other, SIOCATMARK), 1);
    EQ(take_all(ends.other), "cd");
}

TEST(tcp, a_low_water_mark_delays_readiness) {
    const auto ends = tcp_pair();
    OK(set_option(ends.other, SOL_SOCKET, SO_RCVLOWAT, 3));
    put(ends.one, "ab");
    await_bytes(ends.other, 2);
    EQ(ready(ends.other, POLLIN), 0);
    put(ends.one, "c");
    EQ(await(ends.other), POLLIN);
}

TEST(tcp, epoll_reports_each_arrival_and_the_end) {
    const auto ends = tcp_pair();
    const int poller = OK(epoll_create1(0));
    epoll_event event{EPOLLRDNORM | EPOLLRDHUP | EPOLLET, {}};
    OK(epoll_ctl(poller, EPOLL_CTL_ADD, ends.other, &event));
    for (int round = 0; round < 2; ++round) {
        put(ends.one, "x");
        EQ(epoll_wait(poller, &event, 1, -1), 1);
        EQ(event.events, EPOLLRDNORM);
        EQ(epoll_wait(poller, &event, 1, 0), 0);
    }
    close(ends.one);
    EQ(epoll_wait(poller, &event, 1, -1), 1);
    EQ(event.events, EPOLLRDNORM | EPOLLRDHUP);
}

TEST(tcp, a_killed_process_closes_its_connections) {
    const int listener = listening_socket();
    const pid_t child = spawn([&] {
        client_of(listener);
        pause();
    });
    const int server = OK(accept(listener, nullptr, nullptr));
    OK(kill(child, SIGKILL));
    EQ(take(server), "");
}

}  // namespace
}  // namespace conformance
