#include "socket_options.hpp"

#include <linux/netlink.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <climits>

#include "../tasks/gaps.hpp"
#include "../tasks/process.hpp"

namespace partita::guest {
namespace {

struct option_rule {
    option_name key;
    int initial = 0;
    int least = 0;
    int most = 0;  ///< 0: a flag, for which any value but 0 means 1
};

constexpr option_rule flag_option(int level, int number, int initial = 0) {
    return {{level, number}, initial};
}

struct option_range {
    int least = INT_MIN;
    int most = INT_MAX;
};

constexpr option_rule number_option(int level, int number, int initial, option_range range = {}) {
    return {.key = {level, number}, .initial = initial, .least = range.least, .most = range.most};
}

/// The defaults and ranges are those of Linux. Where IP accepts -1, it means the default.
constexpr option_rule option_rules[] = {
    flag_option(SOL_SOCKET, SO_REUSEADDR),
    flag_option(SOL_SOCKET, SO_REUSEPORT),
    flag_option(SOL_SOCKET, SO_KEEPALIVE),
    flag_option(SOL_SOCKET, SO_BROADCAST),
    flag_option(SOL_SOCKET, SO_OOBINLINE),
    flag_option(SOL_SOCKET, SO_PASSCRED),
    flag_option(SOL_SOCKET, SO_PASSSEC),
    flag_option(SOL_SOCKET, SO_TIMESTAMP),
    flag_option(SOL_SOCKET, SO_TIMESTAMPNS),
    flag_option(SOL_SOCKET, SO_DONTROUTE),
    flag_option(SOL_SOCKET, SO_DEBUG),
    flag_option(SOL_SOCKET, SO_NO_CHECK),
    number_option(SOL_SOCKET, SO_PRIORITY, 0),
    number_option(SOL_SOCKET, SO_MARK, 0),
    number_option(SOL_SOCKET, SO_BUSY_POLL, 0, {0, INT_MAX}),
    number_option(SOL_SOCKET, SO_INCOMING_CPU, -1),
    number_option(SOL_SOCKET, SO_MAX_PACING_RATE, -1),

    number_option(SOL_IP, IP_TOS, 0),
    number_option(SOL_IP, IP_TTL, 64, {-1, 255}),
    number_option(SOL_IP, IP_MTU_DISCOVER, IP_PMTUDISC_WANT, {0, IP_PMTUDISC_OMIT}),
    number_option(SOL_IP, IP_MULTICAST_TTL, 1, {-1, 255}),
    flag_option(SOL_IP, IP_MULTICAST_LOOP, 1),
    flag_option(SOL_IP, IP_MULTICAST_ALL, 1),
    flag_option(SOL_IP, IP_PKTINFO),
    flag_option(SOL_IP, IP_RECVTOS),
    flag_option(SOL_IP, IP_RECVTTL),
    flag_option(SOL_IP, IP_RECVERR),
    flag_option(SOL_IP, IP_FREEBIND),
    flag_option(SOL_IP, IP_BIND_ADDRESS_NO_PORT),

    number_option(SOL_IPV6, IPV6_TCLASS, 0, {-1, 255}),
    number_option(SOL_IPV6, IPV6_UNICAST_HOPS, 64, {-1, 255}),
    number_option(SOL_IPV6, IPV6_MULTICAST_HOPS, 1, {-1, 255}),
    number_option(SOL_IPV6, IPV6_MULTICAST_IF, 0, {0, INT_MAX}),
    number_option(SOL_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_WANT, {0, IPV6_PMTUDISC_OMIT}),
    flag_option(SOL_IPV6, IPV6_MULTICAST_LOOP, 1),
    flag_option(SOL_IPV6, IPV6_MULTICAST_ALL, 1),
    flag_option(SOL_IPV6, IPV6_V6ONLY),
    flag_option(SOL_IPV6, IPV6_RECVPKTINFO),
    flag_option(SOL_IPV6, IPV6_RECVHOPLIMIT),
    flag_option(SOL_IPV6, IPV6_RECVTCLASS),
    flag_option(SOL_IPV6, IPV6_RECVERR),
    flag_option(SOL_IPV6, IPV6_DONTFRAG),
    flag_option(SOL_IPV6, IPV6_FREEBIND),

    number_option(SOL_TCP, TCP_KEEPIDLE, 7200, {1, 32767}),
    number_option(SOL_TCP, TCP_KEEPINTVL, 75, {1, 32767}),
    number_option(SOL_TCP, TCP_KEEPCNT, 9, {1, 127}),
    number_option(SOL_TCP, TCP_SYNCNT, 6, {1, 127}),
    number_option(SOL_TCP, TCP_USER_TIMEOUT, 0, {0, INT_MAX}),
    number_option(SOL_TCP, TCP_MAXSEG, 536, {0, 32767}),
    number_option(SOL_TCP, TCP_LINGER2, 60),
    number_option(SOL_TCP, TCP_DEFER_ACCEPT, 0),
    number_option(SOL_TCP, TCP_WINDOW_CLAMP, 0),
    number_option(SOL_TCP, TCP_NOTSENT_LOWAT, 0),
    number_option(SOL_TCP, TCP_FASTOPEN, 0, {0, INT_MAX}),
    flag_option(SOL_TCP, TCP_FASTOPEN_CONNECT),
    flag_option(SOL_TCP, TCP_NODELAY),
    flag_option(SOL_TCP, TCP_CORK),
    number_option(SOL_TCP, TCP_INQ, 0, {0, 1}),
    flag_option(SOL_TCP, TCP_QUICKACK, 1),
    flag_option(SOL_TCP, TCP_THIN_LINEAR_TIMEOUTS),

    flag_option(SOL_NETLINK, NETLINK_EXT_ACK),
    flag_option(SOL_NETLINK, NETLINK_CAP_ACK),
    flag_option(SOL_NETLINK, NETLINK_NO_ENOBUFS),
    number_option(SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, 0),
    number_option(SOL_NETLINK, NETLINK_DROP_MEMBERSHIP, 0),
};

const option_rule* find_option_rule(option_name key) {
    for (const option_rule& rule : option_rules) {
        if (rule.key == key) return &rule;
    }
    return nullptr;
}

}  // namespace

long missing_option_part(option_name key, std::string_view part, long outcome) {
    return missing(row_family::socket_option, protocol::option_key(key.level, key.number), part,
                   outcome);
}

long socket_options::set(option_name key, std::string_view value) {
    // IPv4 also accepts a single byte.
    if (value.size() < sizeof(int) && key.level != SOL_IP) return -EINVAL;
    const int requested =
        from_raw_bytes<int>(value.size() < sizeof(int) ? value.substr(0, 1) : value);
    switch (key.level == SOL_SOCKET ? key.number : 0) {
        case SO_SNDBUF:
        case SO_RCVBUF:
        case SO_SNDBUFFORCE:
        case SO_RCVBUFFORCE:
            return set_buffer_size(key.number, requested);
        case SO_RCVLOWAT:
            low_water = requested < 0 ? INT_MAX : std::max(requested, 1);
            return 0;
        case SO_MARK:
            if (!this_process().credentials.can(CAP_NET_ADMIN)) return -EPERM;
            break;
        case SO_LINGER:
            if (value.size() < sizeof lingering) return -EINVAL;
            lingering = {requested != 0, requested != 0 ? from_raw_bytes<linger>(value).l_linger
                                                        : lingering.l_linger};
            if (lingering.l_onoff != 0 && lingering.l_linger != 0) {
                report_harmless("socket option SO_LINGER",
                                "close() returns at once, and the remaining data is sent later");
            }
            return 0;
        default:
            break;
    }
    const option_rule* const rule = find_option_rule(key);
    if (rule == nullptr) return -ENOPROTOOPT;
    if (rule->most == 0) {
        numbers_[key] = as<int>(requested != 0);
        return 0;
    }
    if (requested < rule->least || requested > rule->most) return -EINVAL;
    numbers_[key] = requested == -1 && rule->least == -1 ? rule->initial : requested;
    return 0;
}

/// Linux doubles the size, to leave space for its own bookkeeping.
long socket_options::set_buffer_size(int option, int requested) {
    constexpr unsigned send_bytes_min = 4608;
    constexpr unsigned receive_bytes_min = 2304;
    const bool is_forced = option == SO_SNDBUFFORCE || option == SO_RCVBUFFORCE;
    if (is_forced && !this_process().credentials.can(CAP_NET_ADMIN)) return -EPERM;
    const unsigned limit = is_forced ? INT_MAX / 2 : usual_buffer_bytes;
    const unsigned doubled = 2 * std::min(as<unsigned>(requested), limit);
    if (option == SO_SNDBUF || option == SO_SNDBUFFORCE) {
        send_bytes = as<int>(std::max(doubled, send_bytes_min));
        has_chosen_send_bytes = true;
    } else {
        receive_bytes = as<int>(std::max(doubled, receive_bytes_min));
    }
    return 0;
}

result<std::string> socket_options::bytes_of(option_name key) const {
    switch (key.level == SOL_SOCKET ? key.number : 0) {
        case SO_SNDBUF:
            return option_bytes(send_bytes);
        case SO_RCVBUF:
            return option_bytes(receive_bytes);
        case SO_RCVLOWAT:
            return option_bytes(low_water);
        case SO_LINGER:
            return option_bytes(lingering);
        default:
            break;
    }
    if (find_option_rule(key) == nullptr) return -ENOPROTOOPT;
    return option_bytes(number(key));
}

int socket_options::number(option_name key) const {
    if (const auto it = numbers_.find(key); it != numbers_.end()) return it->second;
    const option_rule* const rule = find_option_rule(key);
    GUEST_ASSERT(rule != nullptr);
    return rule->initial;
}

bool socket_options::is_on(option_name key) const {
    const auto it = numbers_.find(key);
    return it != numbers_.end() && it->second != 0;
}

}  // namespace partita::guest
