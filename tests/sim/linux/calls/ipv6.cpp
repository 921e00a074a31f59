#include "socket_support.hpp"

namespace conformance {
namespace {

class ipv6 : public testing::Test {
    void SetUp() override {
        if (bind_to(socket(AF_INET6, SOCK_DGRAM, 0), ip_address("::1")) < 0)
            GTEST_SKIP() << "needs IPv6 on loopback";
    }
};

int six_socket(int type, int is_only_six) {
    const int end = OK(socket(AF_INET6, type, 0));
    OK(set_option(end, IPPROTO_IPV6, IPV6_V6ONLY, is_only_six));
    return end;
}

TEST_F(ipv6, a_stream_connects_on_loopback) {
    const auto ends = connection_to(listening_socket(ip_address("::1")));
    EQ(peer_address(ends.other).size, sizeof(sockaddr_in6));
    EQ(peer_address(ends.other).text(), local_address(ends.one).text());
    EQ(peer_address(ends.one).host(), "::1");
    put(ends.one, "x");
    EQ(take(ends.other), "x");
}

TEST_F(ipv6, a_datagram_reports_its_source_and_destination) {
    const int server = bound_socket(SOCK_DGRAM, ip_address("::1"));
    for (const int name : {IPV6_RECVPKTINFO, IPV6_RECVHOPLIMIT, IPV6_RECVTCLASS})
        OK(set_option(server, IPPROTO_IPV6, name, 1));
    const int client = client_of(server);
    put(client, "x");
    const message datagram = receive_message(server);
    EQ(datagram.source.text(), local_address(client).text());
    EQ(datagram.control_value<in6_pktinfo>(IPPROTO_IPV6, IPV6_PKTINFO).ipi6_addr.s6_addr[15], 1);
    CHECK(datagram.control_value<int>(IPPROTO_IPV6, IPV6_HOPLIMIT) > 0);
    EQ(datagram.control_value<int>(IPPROTO_IPV6, IPV6_TCLASS), 0);
}

TEST_F(ipv6, a_mapped_address_reaches_ipv4) {
    const int listener = listening_socket();
    const address mapped = ip_address("::ffff:127.0.0.1", local_address(listener).port());
    const int client = six_socket(SOCK_STREAM, 0);
    OK(connect_to(client, mapped));
    EQ(local_address(client).host(), "::ffff:127.0.0.1");
    EQ(peer_address(OK(accept(listener, nullptr, nullptr))).host(), "127.0.0.1");
    FAILS(connect_to(six_socket(SOCK_STREAM, 1), mapped), ENETUNREACH);
}

TEST_F(ipv6, a_dual_listener_sees_ipv4_clients_as_mapped) {
    const int listener = six_socket(SOCK_STREAM, 0);
    OK(bind_to(listener, ip_address("::ffff:127.0.0.1")));
    OK(listen(listener, 1));
    OK(connect_to(tcp_socket(), ip_address("127.0.0.1", local_address(listener).port())));
    EQ(peer_address(OK(accept(listener, nullptr, nullptr))).host(), "::ffff:127.0.0.1");
}

TEST_F(ipv6, the_wildcard_includes_ipv4_unless_it_is_restricted) {
    const address wildcard = ip_address("::", local_address(bound_socket(SOCK_STREAM)).port());
    FAILS(bind_to(six_socket(SOCK_STREAM, 0), wildcard), EADDRINUSE);
    const int end = six_socket(SOCK_STREAM, 1);
    OK(bind_to(end, wildcard));
    FAILS(set_option(end, IPPROTO_IPV6, IPV6_V6ONLY, 0), EINVAL);
    FAILS(bind_to(six_socket(SOCK_STREAM, 0), ip_address()), EINVAL);
}

}  // namespace
}  // namespace conformance
