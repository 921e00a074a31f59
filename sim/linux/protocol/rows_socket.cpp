#include "call_table.hpp"

#include <errno.h>
#include <linux/netlink.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace partita::protocol {
namespace {

constexpr int original_destination = 80;  // its header conflicts with those of the C library

constexpr std::string_view rare_send_flags = "MSG_OOB to another node; MSG_MORE with UDP";
constexpr std::string_view missing_parts_of_ip =
    "raw sockets; multicast and broadcast to other nodes";
constexpr std::string_view without_module = "as on a Linux without that module";
constexpr std::string_view optional_speedup = "programs work without this optimization";
constexpr std::string_view only_tunes = "it only tunes performance";
constexpr std::string_view has_no_routers = "the network has no routers";
constexpr std::string_view multicast_is_local =
    "multicast reaches only the members on the same node";

constexpr table_row socket_rows[] = {
    PARTITA_CALL(socket),
    PARTITA_CALL(socketpair),
    PARTITA_CALL(bind),
    PARTITA_CALL(listen),
    PARTITA_CALL(connect),
    PARTITA_CALL(accept),
    PARTITA_CALL(accept4),
    PARTITA_CALL(shutdown),
    PARTITA_CALL(getsockname),
    PARTITA_CALL(getpeername),
    PARTITA_CALL(setsockopt),
    PARTITA_CALL(getsockopt),
    PARTITA_CALL(sendto).partial(rare_send_flags),
    PARTITA_CALL(sendmsg).partial(rare_send_flags),
    PARTITA_CALL(sendmmsg).partial(rare_send_flags),
    PARTITA_CALL(recvfrom),
    PARTITA_CALL(recvmsg),
    PARTITA_CALL(recvmmsg),

    PARTITA_FAMILY(AF_UNIX),
    PARTITA_FAMILY(AF_INET).partial(missing_parts_of_ip),
    PARTITA_FAMILY(AF_INET6).partial(missing_parts_of_ip),
    PARTITA_FAMILY(AF_NETLINK).partial("everything except queries of links, addresses and routes"),
    PARTITA_FAMILY(AF_PACKET).absent(EPERM, "as without CAP_NET_RAW"),
    PARTITA_FAMILY(AF_ALG).absent(EAFNOSUPPORT, without_module),
    PARTITA_FAMILY(AF_APPLETALK).absent(EAFNOSUPPORT, without_module),
    PARTITA_FAMILY(AF_AX25).absent(EAFNOSUPPORT, without_module),
    PARTITA_FAMILY(AF_BLUETOOTH).absent(EAFNOSUPPORT, without_module),
    PARTITA_FAMILY(AF_CAN).absent(EAFNOSUPPORT, without_module),
    PARTITA_FAMILY(AF_IPX).absent(EAFNOSUPPORT, without_module),
    PARTITA_FAMILY(AF_QIPCRTR).absent(EAFNOSUPPORT, without_module),
    PARTITA_FAMILY(AF_RDS).absent(EAFNOSUPPORT, without_module),
    PARTITA_FAMILY(AF_TIPC).absent(EAFNOSUPPORT, without_module),
    PARTITA_FAMILY(AF_VSOCK).absent(EAFNOSUPPORT, without_module),
    PARTITA_FAMILY(AF_XDP).absent(EAFNOSUPPORT, without_module),

    PARTITA_IOCTL(SIOCOUTQ),
    PARTITA_IOCTL(SIOCOUTQNSD),
    PARTITA_IOCTL(SIOCATMARK),
    PARTITA_IOCTL(FIOSETOWN),
    PARTITA_IOCTL(FIOGETOWN),
    PARTITA_IOCTL(SIOCSPGRP),
    PARTITA_IOCTL(SIOCGPGRP),
    PARTITA_IOCTL(SIOCGIFCONF),
    PARTITA_IOCTL(SIOCGIFNAME),
    PARTITA_IOCTL(SIOCGIFINDEX),
    PARTITA_IOCTL(SIOCGIFFLAGS),
    PARTITA_IOCTL(SIOCGIFADDR),
    PARTITA_IOCTL(SIOCGIFDSTADDR),
    PARTITA_IOCTL(SIOCGIFBRDADDR),
    PARTITA_IOCTL(SIOCGIFNETMASK),
    PARTITA_IOCTL(SIOCGIFHWADDR),
    PARTITA_IOCTL(SIOCGIFMTU),
    PARTITA_IOCTL(SIOCGIFMETRIC),
    PARTITA_IOCTL(SIOCGIFMAP),
    PARTITA_IOCTL(SIOCGIFTXQLEN),
    PARTITA_IOCTL(SIOCETHTOOL)
        .absent(EOPNOTSUPP, "the driver of the interface has no such queries"),

    PARTITA_OPTION(SOL_SOCKET, SO_DOMAIN),
    PARTITA_OPTION(SOL_SOCKET, SO_TYPE),
    PARTITA_OPTION(SOL_SOCKET, SO_PROTOCOL),
    PARTITA_OPTION(SOL_SOCKET, SO_ACCEPTCONN),
    PARTITA_OPTION(SOL_SOCKET, SO_ERROR),
    PARTITA_OPTION(SOL_SOCKET, SO_COOKIE),
    PARTITA_OPTION(SOL_SOCKET, SO_REUSEADDR),
    PARTITA_OPTION(SOL_SOCKET, SO_REUSEPORT),
    PARTITA_OPTION(SOL_SOCKET, SO_KEEPALIVE),
    PARTITA_OPTION(SOL_SOCKET, SO_BROADCAST),
    PARTITA_OPTION(SOL_SOCKET, SO_OOBINLINE),
    PARTITA_OPTION(SOL_SOCKET, SO_SNDBUF),
    PARTITA_OPTION(SOL_SOCKET, SO_RCVBUF),
    PARTITA_OPTION(SOL_SOCKET, SO_SNDBUFFORCE),
    PARTITA_OPTION(SOL_SOCKET, SO_RCVBUFFORCE),
    PARTITA_OPTION(SOL_SOCKET, SO_SNDLOWAT),
    PARTITA_OPTION(SOL_SOCKET, SO_SNDTIMEO),
    PARTITA_OPTION(SOL_SOCKET, SO_RCVTIMEO),
    PARTITA_OPTION(SOL_SOCKET, SO_PASSCRED),
    PARTITA_OPTION(SOL_SOCKET, SO_PEERCRED),
    PARTITA_OPTION(SOL_SOCKET, SO_TIMESTAMP).partial("timestamps on TCP"),
    PARTITA_OPTION(SOL_SOCKET, SO_TIMESTAMPNS).partial("timestamps on TCP"),
    PARTITA_OPTION(SOL_SOCKET, SO_RCVLOWAT).partial("a low-water mark on a Unix stream"),
    PARTITA_OPTION(SOL_SOCKET, SO_LINGER).partial("close() does not wait until the data is sent"),
    PARTITA_OPTION(SOL_SOCKET, SO_PRIORITY).ignored(only_tunes),
    PARTITA_OPTION(SOL_SOCKET, SO_BUSY_POLL).ignored(only_tunes),
    PARTITA_OPTION(SOL_SOCKET, SO_INCOMING_CPU).ignored(only_tunes),
    PARTITA_OPTION(SOL_SOCKET, SO_MAX_PACING_RATE).ignored(only_tunes),
    PARTITA_OPTION(SOL_SOCKET, SO_DONTROUTE).ignored(has_no_routers),
    PARTITA_OPTION(SOL_SOCKET, SO_MARK).ignored(has_no_routers),
    PARTITA_OPTION(SOL_SOCKET, SO_DEBUG).ignored("it only affects the log of the kernel"),
    PARTITA_OPTION(SOL_SOCKET, SO_NO_CHECK).ignored("packets have no checksums"),
    PARTITA_OPTION(SOL_SOCKET, SO_PASSSEC).ignored("there are no security labels"),
    PARTITA_OPTION(SOL_SOCKET, SO_PEERSEC).absent(ENOPROTOOPT, "there are no security labels"),
    PARTITA_OPTION(SOL_SOCKET, SO_INCOMING_NAPI_ID).absent(ENOPROTOOPT, optional_speedup),
    PARTITA_OPTION(SOL_SOCKET, SO_ZEROCOPY).absent(EOPNOTSUPP, optional_speedup),
    PARTITA_OPTION(SOL_SOCKET, SO_BINDTODEVICE).partial("binding to an interface"),
    PARTITA_OPTION(SOL_SOCKET, SO_ATTACH_FILTER).refused(ENOPROTOOPT, "packet filters"),
    PARTITA_OPTION(SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF).refused(ENOPROTOOPT, "packet filters"),

    PARTITA_OPTION(SOL_IP, IP_PKTINFO),
    PARTITA_OPTION(SOL_IP, IP_RECVTOS),
    PARTITA_OPTION(SOL_IP, IP_RECVTTL),
    PARTITA_OPTION(SOL_IP, IP_RECVERR),
    PARTITA_OPTION(SOL_IP, IP_FREEBIND),
    PARTITA_OPTION(SOL_IP, IP_BIND_ADDRESS_NO_PORT),
    PARTITA_OPTION(SOL_IP, IP_MTU),
    PARTITA_OPTION(SOL_IP, IP_ADD_MEMBERSHIP),
    PARTITA_OPTION(SOL_IP, IP_DROP_MEMBERSHIP),
    PARTITA_OPTION(SOL_IP, IP_MULTICAST_LOOP),
    PARTITA_OPTION(SOL_IP, IP_OPTIONS).partial("options in the header of a packet"),
    PARTITA_ROW(socket_option, option_key(SOL_IP, original_destination),
                "socket option SO_ORIGINAL_DST")
        .absent(ENOPROTOOPT, without_module),
    PARTITA_OPTION(SOL_IP, IP_TOS).ignored(has_no_routers),
    PARTITA_OPTION(SOL_IP, IP_TTL).ignored(has_no_routers),
    PARTITA_OPTION(SOL_IP, IP_MULTICAST_TTL).ignored(has_no_routers),
    PARTITA_OPTION(SOL_IP, IP_MTU_DISCOVER).ignored(has_no_routers),
    PARTITA_OPTION(SOL_IP, IP_MULTICAST_IF).ignored(multicast_is_local),
    PARTITA_OPTION(SOL_IP, IP_MULTICAST_ALL).ignored(multicast_is_local),

    PARTITA_OPTION(SOL_IPV6, IPV6_V6ONLY),
    PARTITA_OPTION(SOL_IPV6, IPV6_RECVPKTINFO),
    PARTITA_OPTION(SOL_IPV6, IPV6_RECVHOPLIMIT),
    PARTITA_OPTION(SOL_IPV6, IPV6_RECVTCLASS),
    PARTITA_OPTION(SOL_IPV6, IPV6_RECVERR),
    PARTITA_OPTION(SOL_IPV6, IPV6_FREEBIND),
    PARTITA_OPTION(SOL_IPV6, IPV6_MTU),
    PARTITA_OPTION(SOL_IPV6, IPV6_JOIN_GROUP),
    PARTITA_OPTION(SOL_IPV6, IPV6_LEAVE_GROUP),
    PARTITA_OPTION(SOL_IPV6, IPV6_MULTICAST_LOOP),
    PARTITA_OPTION(SOL_IPV6, IPV6_TCLASS).ignored(has_no_routers),
    PARTITA_OPTION(SOL_IPV6, IPV6_UNICAST_HOPS).ignored(has_no_routers),
    PARTITA_OPTION(SOL_IPV6, IPV6_MULTICAST_HOPS).ignored(has_no_routers),
    PARTITA_OPTION(SOL_IPV6, IPV6_MTU_DISCOVER).ignored(has_no_routers),
    PARTITA_OPTION(SOL_IPV6, IPV6_DONTFRAG).ignored(has_no_routers),
    PARTITA_OPTION(SOL_IPV6, IPV6_MULTICAST_IF).ignored(multicast_is_local),
    PARTITA_OPTION(SOL_IPV6, IPV6_MULTICAST_ALL).ignored(multicast_is_local),

    PARTITA_OPTION(SOL_TCP, TCP_KEEPIDLE),
    PARTITA_OPTION(SOL_TCP, TCP_KEEPINTVL),
    PARTITA_OPTION(SOL_TCP, TCP_KEEPCNT),
    PARTITA_OPTION(SOL_TCP, TCP_USER_TIMEOUT),
    PARTITA_OPTION(SOL_TCP, TCP_SYNCNT),
    PARTITA_OPTION(SOL_TCP, TCP_INFO)
        .ignored("it counts bytes and idle times; round trips, windows and losses are constant"),
    PARTITA_OPTION(SOL_TCP, TCP_INQ),
    PARTITA_OPTION(SOL_TCP, TCP_NODELAY)
        .ignored("the simulator decides how a stream is cut and joined"),
    PARTITA_OPTION(SOL_TCP, TCP_CORK)
        .ignored("the simulator decides how a stream is cut and joined"),
    PARTITA_OPTION(SOL_TCP, TCP_MAXSEG)
        .ignored("the simulator decides how a stream is cut and joined"),
    PARTITA_OPTION(SOL_TCP, TCP_QUICKACK).ignored(only_tunes),
    PARTITA_OPTION(SOL_TCP, TCP_CONGESTION).ignored(only_tunes),
    PARTITA_OPTION(SOL_TCP, TCP_WINDOW_CLAMP).ignored(only_tunes),
    PARTITA_OPTION(SOL_TCP, TCP_NOTSENT_LOWAT).ignored(only_tunes),
    PARTITA_OPTION(SOL_TCP, TCP_LINGER2).ignored(only_tunes),
    PARTITA_OPTION(SOL_TCP, TCP_THIN_LINEAR_TIMEOUTS).ignored(only_tunes),
    PARTITA_OPTION(SOL_TCP, TCP_FASTOPEN).ignored(only_tunes),
    PARTITA_OPTION(SOL_TCP, TCP_FASTOPEN_CONNECT).ignored(only_tunes),
    PARTITA_OPTION(SOL_TCP, TCP_DEFER_ACCEPT)
        .ignored("accept() may return a connection without data on Linux too"),
    PARTITA_OPTION(SOL_TCP, TCP_ULP).absent(ENOENT, without_module),
    PARTITA_OPTION(SOL_UDP, UDP_SEGMENT).absent(ENOPROTOOPT, optional_speedup),
    PARTITA_OPTION(SOL_UDP, UDP_GRO).absent(ENOPROTOOPT, optional_speedup),

    PARTITA_OPTION(SOL_NETLINK, NETLINK_ADD_MEMBERSHIP).ignored("the interfaces never change"),
    PARTITA_OPTION(SOL_NETLINK, NETLINK_DROP_MEMBERSHIP).ignored("the interfaces never change"),
    PARTITA_OPTION(SOL_NETLINK, NETLINK_NO_ENOBUFS).ignored("the interfaces never change"),
    PARTITA_OPTION(SOL_NETLINK, NETLINK_EXT_ACK).ignored("an error has no optional parts"),
    PARTITA_OPTION(SOL_NETLINK, NETLINK_CAP_ACK).ignored("an error has no optional parts"),
    PARTITA_OPTION(SOL_NETLINK, NETLINK_GET_STRICT_CHK)
        .absent(ENOPROTOOPT, "programs then filter the lists themselves"),
};

}  // namespace

constinit const table_section socket_section{"Sockets", socket_rows};

}  // namespace partita::protocol
