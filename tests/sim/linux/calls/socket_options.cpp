#include <linux/netlink.h>
#include <linux/sockios.h>

#include "socket_support.hpp"

namespace conformance {
namespace {

constexpr int unchecked = INT_MIN;

/// An option whose value is an int.
struct stored_option {
    int name;
    int initial;
    int value;
};

void expect_stored(int end, int level, std::initializer_list<stored_option> options) {
    for (const stored_option& each : options) {
        SCOPED_TRACE("option " + std::to_string(each.name));
        if (each.initial != unchecked) EQ(option(end, level, each.name), each.initial);
        EQ(set_option(end, level, each.name, each.value), 0);
        EQ(option(end, level, each.name), each.value);
    }
}

std::string option_bytes(int end, int level, int name) {
    char bytes[64];
    socklen_t size = sizeof bytes;
    OK(getsockopt(end, level, name, bytes, &size));
    return {bytes, size};
}

bool has_ipv6() { return bind_to(socket(AF_INET6, SOCK_DGRAM, 0), ip_address("::1")) == 0; }

TEST(socket_options, a_socket_describes_itself) {
    const int listener = listening_socket();
    EQ(option(listener, SOL_SOCKET, SO_DOMAIN), AF_INET);
    EQ(option(listener, SOL_SOCKET, SO_TYPE), SOCK_STREAM);
    EQ(option(listener, SOL_SOCKET, SO_PROTOCOL), IPPROTO_TCP);
    EQ(option(listener, SOL_SOCKET, SO_ACCEPTCONN), 1);
    EQ(option(listener, SOL_SOCKET, SO_SNDLOWAT), 1);
    CHECK(option_bytes(listener, SOL_SOCKET, SO_COOKIE) !=
          option_bytes(tcp_socket(), SOL_SOCKET, SO_COOKIE));
    EQ(option_bytes(listener, SOL_SOCKET, SO_BINDTODEVICE), "");
    EQ(option_bytes(listener, SOL_IP, IP_OPTIONS), "");
    EQ(option(client_of(listener), SOL_IP, IP_MTU), 65535);
    FAILS(set_option(listener, SOL_SOCKET, SO_TYPE, SOCK_DGRAM), ENOPROTOOPT);
}

TEST(socket_options, general_options_read_back) {
    expect_stored(OK(socket(AF_INET, SOCK_DGRAM, 0)), SOL_SOCKET,
                  {{SO_REUSEADDR, 0, 1},
                   {SO_REUSEPORT, 0, 1},
                   {SO_KEEPALIVE, 0, 1},
                   {SO_BROADCAST, 0, 1},
                   {SO_OOBINLINE, 0, 1},
                   {SO_TIMESTAMP, 0, 1},
                   {SO_TIMESTAMPNS, 0, 1},
                   {SO_RCVLOWAT, 1, 9},
                   {SO_PRIORITY, 0, 3},
                   {SO_BUSY_POLL, unchecked, 0},
                   {SO_INCOMING_CPU, -1, 0},
                   {SO_MAX_PACING_RATE, -1, 1000},
                   {SO_DONTROUTE, 0, 1},
                   {SO_DEBUG, 0, 0},
                   {SO_NO_CHECK, 0, 1}});
    expect_stored(unix_pair().one, SOL_SOCKET, {{SO_PASSCRED, 0, 1}, {SO_PASSSEC, 0, 1}});
}

TEST(socket_options, ip_options_read_back) {
    expect_stored(OK(socket(AF_INET, SOCK_DGRAM, 0)), SOL_IP,
                  {{IP_PKTINFO, 0, 1},
                   {IP_RECVTOS, 0, 1},
                   {IP_RECVTTL, 0, 1},
                   {IP_RECVERR, 0, 1},
                   {IP_FREEBIND, 0, 1},
                   {IP_BIND_ADDRESS_NO_PORT, 0, 1},
                   {IP_MULTICAST_LOOP, 1, 0},
                   {IP_TOS, 0, 16},
                   {IP_TTL, 64, 5},
                   {IP_MULTICAST_TTL, 1, 2},
                   {IP_MTU_DISCOVER, unchecked, IP_PMTUDISC_DO},
                   {IP_MULTICAST_IF, 0, static_cast<int>(htonl(INADDR_LOOPBACK))},
                   {IP_MULTICAST_ALL, 1, 0}});
}

TEST(socket_options, ipv6_options_read_back) {
    if (!has_ipv6()) GTEST_SKIP() << "needs IPv6 on loopback";
    expect_stored(OK(socket(AF_INET6, SOCK_DGRAM, 0)), SOL_IPV6,
                  {{IPV6_V6ONLY, 0, 1},
                   {IPV6_RECVPKTINFO, 0, 1},
                   {IPV6_RECVHOPLIMIT, 0, 1},
                   {IPV6_RECVTCLASS, 0, 1},
                   {IPV6_RECVERR, 0, 1},
                   {IPV6_FREEBIND, 0, 1},
                   {IPV6_MULTICAST_LOOP, 1, 0},
                   {IPV6_TCLASS, 0, 16},
                   {IPV6_UNICAST_HOPS, 64, 5},
                   {IPV6_MULTICAST_HOPS, 1, 2},
                   {IPV6_MTU_DISCOVER, unchecked, IPV6_PMTUDISC_DO},
                   {IPV6_DONTFRAG, 0, 1},
                   {IPV6_MULTICAST_IF, 0, 1},
                   {IPV6_MULTICAST_ALL, 1, 0}});
    EQ(option(client_of(bound_socket(SOCK_DGRAM, ip_address("::1"))), SOL_IPV6, IPV6_MTU), 65536);
}

TEST(socket_options, tcp_options_read_back) {
    const int end = tcp_socket();
    expect_stored(end, SOL_TCP,
                  {{TCP_KEEPIDLE, unchecked, 5},
                   {TCP_KEEPINTVL, unchecked, 6},
                   {TCP_KEEPCNT, unchecked, 7},
                   {TCP_USER_TIMEOUT, 0, 800},
                   {TCP_SYNCNT, unchecked, 2},
                   {TCP_NODELAY, 0, 1},
                   {TCP_CORK, 0, 1},
                   {TCP_MAXSEG, 536, 1000},
                   {TCP_QUICKACK, 1, 0},
                   {TCP_WINDOW_CLAMP, 0, 10'000},
                   {TCP_NOTSENT_LOWAT, 0, 100},
                   {TCP_LINGER2, unchecked, 10},
                   {TCP_THIN_LINEAR_TIMEOUTS, 0, 1},
                   {TCP_FASTOPEN, 0, 5},
                   {TCP_DEFER_ACCEPT, 0, 1}});
    EQ(option(end, SOL_TCP, TCP_FASTOPEN_CONNECT), 0);
    OK(setsockopt(end, SOL_TCP, TCP_CONGESTION, "reno", 4));
    EQ(option_bytes(end, SOL_TCP, TCP_CONGESTION).substr(0, 5), std::string("reno") + '\0');
}

TEST(socket_options, a_tcp_receiver_can_ask_for_the_remaining_bytes) {
    const int listener = listening_socket();
    const int client = client_of(listener);
    const int server = OK(accept(listener, nullptr, nullptr));
    expect_stored(server, IPPROTO_TCP, {{TCP_INQ, 0, 1}});
    const auto remaining_after = [&](std::size_t bytes) {
        return receive_message(server, {.data = bytes}).control_value<int>(SOL_TCP, TCP_CM_INQ);
    };
    put(client, "abcde");
    EQ(remaining_after(2), 3);
    EQ(remaining_after(3), 0);
    OK(shutdown(client, SHUT_WR));
    EQ(remaining_after(1), 1);
}

TEST(socket_options, netlink_options_are_accepted) {
    const int route = OK(socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE));
    for (const int name : {NETLINK_ADD_MEMBERSHIP, NETLINK_DROP_MEMBERSHIP, NETLINK_NO_ENOBUFS,
                           NETLINK_EXT_ACK, NETLINK_CAP_ACK})
        OK(set_option(route, SOL_NETLINK, name, 1));
}

TEST(socket_options, buffer_sizes_are_doubled) {
    const int end = tcp_socket();
    for (const int name : {SO_SNDBUF, SO_RCVBUF}) {
        OK(set_option(end, SOL_SOCKET, name, 10'000));
        EQ(option(end, SOL_SOCKET, name), 20'000);
        OK(set_option(end, SOL_SOCKET, name, 1));
        CHECK(option(end, SOL_SOCKET, name) > 2000);
    }
}

TEST(socket_options, some_options_need_privileges) {
    drop_root();
    for (const int name : {SO_SNDBUFFORCE, SO_RCVBUFFORCE, SO_MARK})
        FAILS(set_option(tcp_socket(), SOL_SOCKET, name, 1), EPERM);
}

TEST(socket_options, structures_read_back) {
    const int end = tcp_socket();
    const auto expect_echo = [&](int name, const auto& value) {
        OK(setsockopt(end, SOL_SOCKET, name, &value, sizeof value));
        EQ(option_bytes(end, SOL_SOCKET, name),
           std::string(reinterpret_cast<const char*>(&value), sizeof value));
    };
    expect_echo(SO_LINGER, linger{1, 5});
    expect_echo(SO_RCVTIMEO, timeval{2, 500'000});
    expect_echo(SO_SNDTIMEO, timeval{3, 0});
    const timeval malformed{0, 1'000'000};
    FAILS(setsockopt(end, SOL_SOCKET, SO_RCVTIMEO, &malformed, sizeof malformed), EDOM);
}

TEST(socket_options, bad_values_are_refused) {
    const int end = tcp_socket();
    FAILS(setsockopt(end, SOL_SOCKET, SO_REUSEADDR, "", 1), EINVAL);
    FAILS(setsockopt(end, SOL_SOCKET, SO_REUSEADDR, bad_address(), sizeof(int)), EFAULT);
    FAILS(set_option(end, SOL_TCP, TCP_KEEPIDLE, 0), EINVAL);
    FAILS(set_option(end, SOL_IP, IP_TTL, 256), EINVAL);
    FAILS(set_option(end, SOL_IPV6, IPV6_V6ONLY, 1), ENOPROTOOPT);
    FAILS(set_option(unix_pair().one, SOL_TCP, TCP_NODELAY, 1), EOPNOTSUPP);
    FAILS(set_option(bound_socket(SOCK_DGRAM), SOL_TCP, TCP_NODELAY, 1), ENOPROTOOPT);
}

template <class Request>
void expect_membership(int family, int level, std::pair<int, int> names, const Request& group) {
    const int end = OK(socket(family, SOCK_DGRAM, 0));
    OK(setsockopt(end, level, names.first, &group, sizeof group));
    FAILS(setsockopt(end, level, names.first, &group, sizeof group), EADDRINUSE);
    OK(setsockopt(end, level, names.second, &group, sizeof group));
    FAILS(setsockopt(end, level, names.second, &group, sizeof group), EADDRNOTAVAIL);
}

TEST(socket_options, a_multicast_group_is_joined_and_left_once) {
    ip_mreqn four{};
    four.imr_ifindex = 1;
    inet_pton(AF_INET, "239.1.2.3", &four.imr_multiaddr);
    expect_membership(AF_INET, SOL_IP, {IP_ADD_MEMBERSHIP, IP_DROP_MEMBERSHIP}, four);
    if (!has_ipv6()) return;
    ipv6_mreq six{{}, 1};
    inet_pton(AF_INET6, "ff11::123", &six.ipv6mr_multiaddr);
    expect_membership(AF_INET6, SOL_IPV6, {IPV6_JOIN_GROUP, IPV6_LEAVE_GROUP}, six);
}

TEST(socket_options, ioctls_set_the_owner_and_count_unsent_bytes) {
    const int end = tcp_pair().one;
    int owner = getpid();
    OK(ioctl(end, FIOSETOWN, &owner));
    EQ(query(end, SIOCGPGRP), owner);
    owner = -getpgrp();
    OK(ioctl(end, SIOCSPGRP, &owner));
    EQ(query(end, FIOGETOWN), owner);
    EQ(query(end, SIOCOUTQNSD), 0);
}

}  // namespace
}  // namespace conformance
