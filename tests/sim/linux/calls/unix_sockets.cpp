#include "socket_support.hpp"

namespace conformance {
namespace {

int unix_socket(int type = SOCK_STREAM) { return OK(socket(AF_UNIX, type, 0)); }

long send_descriptors(int end, const std::string& text, const std::vector<int>& descriptors) {
    const std::size_t size = descriptors.size() * sizeof(int);
    std::string control(CMSG_SPACE(size), '\0');
    iovec part = buffer_of(text);
    msghdr header{};
    header.msg_iov = &part;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
    const cmsghdr rights{
        .cmsg_len = CMSG_LEN(size), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    std::memcpy(control.data(), &rights, sizeof rights);
    std::memcpy(control.data() + CMSG_LEN(0), descriptors.data(), size);
    return sendmsg(end, &header, 0);
}

TEST(unix_sockets, a_bound_socket_has_a_name_and_a_file) {
    const int listener = listening_socket(unix_address("name"));
    const std::string terminated("name\0", 5);
    EQ(local_address(listener).host(), terminated);
    EQ(status("name").st_mode, S_IFSOCK | 0755);
    const auto ends = connection_to(listener);
    EQ(peer_address(ends.one).host(), terminated);
    EQ(local_address(ends.other).host(), terminated);
    EQ(peer_address(ends.other).host(), "");
    FAILS(bind_to(unix_socket(), unix_address("name")), EADDRINUSE);
    FAILS(bind_to(listener, unix_address("second")), EINVAL);
}

TEST(unix_sockets, a_connection_finds_the_listener_by_its_file) {
    drop_root();
    const int listener = listening_socket(unix_address("a"));
    OK(rename("a", "b"));
    OK(symlink("b", "link"));
    create("file");
    OK(connect_to(unix_socket(), unix_address("link")));
    FAILS(connect_to(unix_socket(), unix_address("a")), ENOENT);
    FAILS(connect_to(unix_socket(), unix_address("file")), ECONNREFUSED);
    FAILS(connect_to(unix_socket(SOCK_DGRAM), unix_address("b")), EPROTOTYPE);
    OK(bind_to(unix_socket(), unix_address("a")));
    FAILS(connect_to(unix_socket(), unix_address("a")), ECONNREFUSED);
    close(listener);
    FAILS(connect_to(unix_socket(), unix_address("b")), ECONNREFUSED);
    OK(chmod("b", 0500));
    FAILS(connect_to(unix_socket(), unix_address("b")), EACCES);
}

TEST(unix_sockets, an_abstract_name_lasts_as_long_as_its_socket) {
    const std::string name = '\0' + ("partita-conformance-" + std::to_string(getpid()));
    const int listener = listening_socket(unix_address(name));
    EQ(peer_address(client_of(listener)).host(), name);
    FAILS(bind_to(unix_socket(), unix_address(name)), EADDRINUSE);
    close(listener);
    OK(bind_to(unix_socket(), unix_address(name)));
    const std::string automatic = local_address(bound_socket(SOCK_DGRAM, unix_address(""))).host();
    CHECK(automatic.size() == 6 && automatic[0] == '\0');
    EQ(listing("."), "");
}

TEST(unix_sockets, a_full_backlog_refuses_a_nonblocking_connect) {
    const int listener = bound_socket(SOCK_STREAM, unix_address("a"));
    OK(listen(listener, 0));
    OK(connect_to(unix_socket(SOCK_STREAM | SOCK_NONBLOCK), unix_address("a")));
    FAILS(connect_to(unix_socket(SOCK_STREAM | SOCK_NONBLOCK), unix_address("a")), EAGAIN);
    const auto acceptor = later([&] { OK(accept(listener, nullptr, nullptr)); });
    client_of(listener);
}

TEST(unix_sockets, a_closed_peer_is_noticed_at_once) {
    const auto ends = unix_pair();
    put(ends.other, "ab");
    put(ends.other, "c");
    close(ends.other);
    EQ(ready(ends.one), POLLIN | POLLOUT | POLLHUP);
    FAILS(send(ends.one, "x", 1, MSG_NOSIGNAL), EPIPE);
    EQ(take(ends.one), "abc");
    EQ(take(ends.one), "");
    const auto others = unix_pair();
    put(others.one, "unread");
    close(others.other);
    EQ(take(others.one), "ECONNRESET");
}

TEST(unix_sockets, shutting_down_reading_stops_the_peer) {
    const auto ends = unix_pair();
    OK(shutdown(ends.one, SHUT_RD));
    FAILS(send(ends.other, "x", 1, MSG_NOSIGNAL), EPIPE);
    put(ends.one, "x");
    EQ(take(ends.other), "x");
}

TEST(unix_sockets, buffers_are_bounded) {
    for (const int type : {SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET}) {
        const auto ends = unix_pair(type | SOCK_NONBLOCK);
        const long total = fill(ends.one);
        EQ(ready(ends.one), 0);
        OK(fcntl(ends.one, F_SETFL, 0));
        set_timeout(ends.one, SO_SNDTIMEO);
        FAILS(write(ends.one, "x", 1), EAGAIN);
        EQ(take_all(ends.other).size(), static_cast<std::size_t>(total) + std::strlen("EAGAIN"));
        EQ(ready(ends.one), POLLOUT);
    }
}

TEST(unix_sockets, datagrams_and_packets_keep_their_boundaries) {
    for (const int type : {SOCK_DGRAM, SOCK_SEQPACKET}) {
        const auto ends = unix_pair(type);
        put(ends.one, "abc");
        put(ends.one, "d");
        EQ(take(ends.other, 2), "ab");
        EQ(take(ends.other, 2), "d");
        FAILS(write(ends.one, std::string(16 << 20, 'x').data(), 16 << 20), EMSGSIZE);
    }
}

TEST(unix_sockets, a_packet_socket_accepts_connections) {
    const int listener = bound_socket(SOCK_SEQPACKET, unix_address("a"));
    OK(listen(listener, 1));
    const auto ends = connection_to(listener);
    put(ends.one, "abc");
    close(ends.one);
    EQ(take_all(ends.other), "abc");
}

TEST(unix_sockets, a_datagram_carries_the_name_of_its_sender) {
    const int server = bound_socket(SOCK_DGRAM, unix_address("server"));
    const int client = bound_socket(SOCK_DGRAM, unix_address("client"));
    FAILS(write(client, "x", 1), ENOTCONN);
    OK(send_to(client, "question", unix_address("server")));
    OK(send_to(server, "answer", receive_message(server).source));
    EQ(take(client), "answer");
    put(client_of(server), "x");
    EQ(receive_message(server).source.size, 0);
    OK(connect_to(client, unix_address("server")));
    FAILS(send_to(unix_socket(SOCK_DGRAM), "x", unix_address("client")), EPERM);
    close(server);
    FAILS(write(client, "x", 1), ECONNREFUSED);
}

TEST(unix_sockets, a_descriptor_passes_to_another_process) {
    for (const int type : {SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET}) {
        const auto ends = unix_pair(type);
        EQ(run_child([&] { OK(send_descriptors(ends.one, "x", {create("a", "one")})); }), 0);
        const int file = receive_message(ends.other, {.flags = MSG_CMSG_CLOEXEC})
                             .control_value<int>(SOL_SOCKET, SCM_RIGHTS);
        EQ(fcntl(file, F_GETFD), FD_CLOEXEC);
        put(file, "two");
        EQ(contents("a"), "onetwo");
        FAILS(send_descriptors(ends.one, "x", {closed_descriptor}), EBADF);
    }
}

TEST(unix_sockets, a_read_ends_after_the_bytes_that_carry_descriptors) {
    const auto ends = unix_pair();
    put(ends.one, "a");
    OK(send_descriptors(ends.one, "b", {0, 0}));
    put(ends.one, "c");
    const message first = receive_message(ends.other);
    EQ(first.data, "ab");
    EQ(first.control_data(SOL_SOCKET, SCM_RIGHTS).size(), 2 * sizeof(int));
    EQ(receive_message(ends.other).control, "");
}

TEST(unix_sockets, descriptors_that_are_not_received_are_closed) {
    const auto ends = unix_pair();
    const pipe_ends pipes[] = {make_pipe(), make_pipe()};
    for (const pipe_ends& each : pipes) {
        OK(send_descriptors(ends.one, "x", {each.writer}));
        close(each.writer);
        EQ(ready(each.reader), 0);
    }
    EQ(receive_message(ends.other, {.control = 0}).flags, MSG_CTRUNC);
    close(ends.other);
    for (const pipe_ends& each : pipes) EQ(take(each.reader), "");
}

TEST(unix_sockets, the_credentials_of_the_peer_are_available) {
    const int listener = listening_socket(unix_address("a"));
    OK(set_option(listener, SOL_SOCKET, SO_PASSCRED, 1));
    const pid_t child = spawn([&] {
        put(client_of(listener), "x");
        pause();
    });
    const int server = OK(accept(listener, nullptr, nullptr));
    ucred peer{};
    socklen_t size = sizeof peer;
    OK(getsockopt(server, SOL_SOCKET, SO_PEERCRED, &peer, &size));
    CHECK(peer.pid == child && peer.uid == geteuid() && peer.gid == getegid());
    EQ(receive_message(server).control_value<ucred>(SOL_SOCKET, SCM_CREDENTIALS).pid, child);
}

}  // namespace
}  // namespace conformance
