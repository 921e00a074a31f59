#include <linux/errqueue.h>

#include "socket_support.hpp"

namespace conformance {
namespace {

int udp_socket() { return OK(socket(AF_INET, SOCK_DGRAM, 0)); }

/// An address that refuses datagrams. A socket that accepts only its own datagrams holds the port.
address refusing_address() {
    const int holder = bound_socket(SOCK_DGRAM);
    OK(connect_to(holder, local_address(holder)));
    return local_address(holder);
}

TEST(udp, datagrams_keep_their_boundaries_and_their_source) {
    const int server = bound_socket(SOCK_DGRAM);
    const int client = client_of(server);
    for (const char* text : {"abc", "", "defg", "h"}) OK(send(client, text, std::strlen(text), 0));
    await(server);
    EQ(query(server, FIONREAD), 3);
    const message first = receive_message(server, {.data = 2});
    EQ(first.data, "ab");
    EQ(first.flags, MSG_TRUNC);
    EQ(first.source.text(), local_address(client).text());
    EQ(receive(server, 9, 0), "");
    EQ(recv(server, nullptr, 0, MSG_PEEK | MSG_TRUNC), 4);
    EQ(receive(server, 9, MSG_WAITALL), "defg");
    OK(send_to(server, take(server), first.source));
    EQ(take(client), "h");
}

TEST(udp, bad_datagrams_are_refused) {
    const int server = bound_socket(SOCK_DGRAM);
    const int client = client_of(server);
    constexpr std::size_t size_max = 65507;
    FAILS(write(server, "x", 1), EDESTADDRREQ);
    FAILS(send_to(client, pattern(size_max + 1), local_address(server)), EMSGSIZE);
    FAILS(send(client, "x", 1, MSG_OOB), EOPNOTSUPP);
    FAILS(listen(server, 1), EOPNOTSUPP);
    FAILS(bind_to(udp_socket(), local_address(server)), EADDRINUSE);
    put(client, pattern(size_max));
    EQ(take(server, 2 * size_max), pattern(size_max));
}

TEST(udp, a_connected_socket_receives_only_from_its_peer) {
    const int peer = bound_socket(SOCK_DGRAM);
    const int end = client_of(peer);
    OK(send_to(bound_socket(SOCK_DGRAM), "stranger", local_address(end)));
    OK(send_to(peer, "peer", local_address(end)));
    EQ(take(end), "peer");
    OK(connect_to(end, address{}));
    FAILS(write(end, "x", 1), EDESTADDRREQ);
}

TEST(udp, a_closed_port_refuses_a_connected_sender) {
    const int end = udp_socket();
    OK(connect_to(end, refusing_address()));
    put(end, "x");
    EQ(take(end), "ECONNREFUSED");
    put(end, "x");
    EQ(await(end), POLLERR);
    FAILS(write(end, "x", 1), ECONNREFUSED);
}

TEST(udp, an_unconnected_sender_learns_of_refusal_only_on_request) {
    const int end = bound_socket(SOCK_DGRAM);
    const address target = refusing_address();
    OK(send_to(end, "x", target));
    nap();
    EQ(ready(end), POLLOUT);
    OK(set_option(end, IPPROTO_IP, IP_RECVERR, 1));
    OK(send_to(end, "y", target));
    EQ(await(end), POLLERR);
    const message report = receive_message(end, {.flags = MSG_ERRQUEUE});
    EQ(report.source.text(), target.text());
    struct error_with_source {
        sock_extended_err error;
        sockaddr_in source;
    };
    EQ(report.control_value<error_with_source>(IPPROTO_IP, IP_RECVERR).error.ee_errno,
       ECONNREFUSED);
    EQ(ready(end), POLLOUT);
}

TEST(udp, a_full_buffer_drops_datagrams) {
    const int server = bound_socket(SOCK_DGRAM | SOCK_NONBLOCK);
    OK(set_option(server, SOL_SOCKET, SO_RCVBUF, 4096));
    const int client = client_of(server);
    for (int count = 0; count < 100; ++count) put(client, std::string(1000, 'x'));
    await(server);
    CHECK(take_all(server).size() < 50'000);
}

TEST(udp, several_datagrams_move_in_one_call) {
    const int server = bound_socket(SOCK_DGRAM);
    std::string texts[] = {"ab", "cde"};
    iovec parts[] = {buffer_of(texts[0]), buffer_of(texts[1])};
    mmsghdr headers[2]{};
    for (const int index : {0, 1}) {
        headers[index].msg_hdr.msg_iov = &parts[index];
        headers[index].msg_hdr.msg_iovlen = 1;
    }
    EQ(sendmmsg(client_of(server), headers, 2, 0), 2);
    EQ(headers[1].msg_len, 3);
    std::swap(parts[0], parts[1]);
    EQ(recvmmsg(server, headers, 2, 0, nullptr), 2);
    EQ(texts[0] + texts[1], "cdabe");
    put(client_of(server), "x");
    EQ(recvmmsg(server, headers, 2, MSG_WAITFORONE, nullptr), 1);
    const auto sender = later([&] { put(client_of(server), "x"); });
    EQ(recvmmsg(server, headers, 2, MSG_WAITFORONE, nullptr), 1);
}

TEST(udp, control_messages_describe_a_datagram) {
    const int server = bound_socket(SOCK_DGRAM);
    for (const int name : {IP_PKTINFO, IP_RECVTTL, IP_RECVTOS})
        OK(set_option(server, IPPROTO_IP, name, 1));
    OK(set_option(server, SOL_SOCKET, SO_TIMESTAMP, 1));
    const long start = now(CLOCK_REALTIME) / second;
    put(client_of(server), "x");
    const message datagram = receive_message(server);
    EQ(inet_ntoa(datagram.control_value<in_pktinfo>(IPPROTO_IP, IP_PKTINFO).ipi_addr), "127.0.0.1");
    EQ(datagram.control_value<int>(IPPROTO_IP, IP_TTL), option(server, IPPROTO_IP, IP_TTL));
    EQ(datagram.control_value<char>(IPPROTO_IP, IP_TOS), 0);
    CHECK(datagram.control_value<timeval>(SOL_SOCKET, SCM_TIMESTAMP).tv_sec >= start);
    put(client_of(server), "x");
    EQ(receive_message(server, {.control = 0}).flags, MSG_CTRUNC);
}

}  // namespace
}  // namespace conformance
