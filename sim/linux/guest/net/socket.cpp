#include "socket.hpp"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include "../base/heap.hpp"
#include "../tasks/signals.hpp"
#include "interfaces.hpp"

namespace partita::guest {
namespace {

constinit shared_state<std::map<ino_t, socket*>> socket_registry;

long set_socket_timeout(long& timeout, std::string_view value) {
    if (value.size() < sizeof(timeval)) return -EINVAL;
    const auto time = from_raw_bytes<timeval>(value);
    if (time.tv_usec < 0 || time.tv_usec >= second / microsecond) return -EDOM;
    if (time.tv_sec < 0) {
        timeout = 0;
        return 0;
    }
    const long duration = nanoseconds(time);
    timeout = duration == 0 ? never : duration;
    return 0;
}

std::string socket_timeout_bytes(long timeout) {
    return option_bytes(to_timeval(timeout == never ? 0 : timeout));
}

}  // namespace

std::map<ino_t, socket*>& all_sockets() { return *socket_registry; }

socket::socket(const socket_kind& own, unsigned owner)
    : description(own_kind),
      family(own.family),
      type(own.type),
      protocol_number(own.protocol_number),
      creator(owner) {
    all_sockets().emplace(identity, this);
}

socket::~socket() { all_sockets().erase(identity); }

long socket::read(io_buffer& buffer) {
    if (buffer.remaining() == 0) return 0;
    socket_message message;
    return receive_message(buffer, message);
}

long socket::write(io_buffer& buffer) { return send_message(buffer, {}); }

long socket::control(unsigned request, long argument) {
    const user<int> number{argument};
    switch (request) {
        case FIONREAD:
            return is_listening() ? -EINVAL : number.write(as<int>(unread_bytes()));
        case SIOCOUTQ:
            return number.write(as<int>(unsent_bytes()));
        case FIOSETOWN:
        case SIOCSPGRP: {
            const int id = TRY(number.read());
            signal_owner = id < 0 ? f_owner_ex{F_OWNER_PGRP, -id} : f_owner_ex{F_OWNER_PID, id};
            return 0;
        }
        case FIOGETOWN:
        case SIOCGPGRP:
            return number.write(signal_owner.type == F_OWNER_PGRP ? -signal_owner.pid
                                                                  : signal_owner.pid);
        case SIOCATMARK:
        case SIOCOUTQNSD:
            return -ENOTTY;  // only TCP has these
        default:
            return control_interfaces(request, argument);
    }
}

struct stat socket::status() {
    struct stat fields = description::status();
    fields.st_mode = S_IFSOCK | ACCESSPERMS;
    fields.st_ino = identity;
    fields.st_uid = creator;
    return fields;
}

std::string socket::link_text() { return "socket:[" + std::to_string(identity) + "]"; }

long socket::check_level(int level) const {
    if (level == SOL_SOCKET) return 0;
    if (family == AF_UNIX) return -EOPNOTSUPP;
    const bool applies = family == AF_NETLINK ? level == SOL_NETLINK
                                              : level == SOL_IP || level == protocol_number ||
                                                    (level == SOL_IPV6 && family == AF_INET6);
    return applies ? 0 : -ENOPROTOOPT;
}

long socket::set_option(option_name key, std::string_view value) {
    if (key == option_name{SOL_SOCKET, SO_RCVTIMEO}) {
        return set_socket_timeout(receive_timeout, value);
    }
    if (key == option_name{SOL_SOCKET, SO_SNDTIMEO}) return set_socket_timeout(send_timeout, value);
    if (key == option_name{SOL_SOCKET, SO_BINDTODEVICE}) {
        if (value.empty() || value.front() == '\0') return 0;
        return missing_option_part(key, "binding to an interface", -EPERM);
    }
    TRY(options_.set(key, value));
    if (key.level != SOL_SOCKET || type != SOCK_STREAM) return 0;
    if (key.number == SO_RCVLOWAT && family == AF_UNIX && options_.low_water > 1) {
        return missing_option_part(key, "a low-water mark on a Unix stream", 0);
    }
    const bool is_timestamp = key.number == SO_TIMESTAMP || key.number == SO_TIMESTAMPNS;
    if (is_timestamp && family != AF_UNIX && options_.is_on(key)) {
        return missing_option_part(key, "timestamps on TCP", 0);
    }
    return 0;
}

result<std::string> socket::option(option_name key) {
    if (key.level != SOL_SOCKET) return options_.bytes_of(key);
    switch (key.number) {
        case SO_DOMAIN:
            return option_bytes(family);
        case SO_TYPE:
            return option_bytes(type);
        case SO_PROTOCOL:
            return option_bytes(protocol_number);
        case SO_ACCEPTCONN:
            return option_bytes(as<int>(is_listening()));
        case SO_ERROR:
            return option_bytes(as<int>(-take_error()));
        case SO_COOKIE:
            return option_bytes(std::uint64_t{identity});
        case SO_SNDLOWAT:
            return option_bytes(1);
        case SO_RCVTIMEO:
            return socket_timeout_bytes(receive_timeout);
        case SO_SNDTIMEO:
            return socket_timeout_bytes(send_timeout);
        case SO_BINDTODEVICE:
            return std::string();
        case SO_PEERCRED:
            return option_bytes(ucred{0, ~0U, ~0U});
        default:
            return options_.bytes_of(key);
    }
}

void socket::shut(int direction) {
    if (direction != SHUT_WR) is_receive_shut_ = true;
    if (direction != SHUT_RD) is_send_shut_ = true;
    notify();
}

unsigned socket::ending_events() const {
    unsigned bits = error_ != 0 ? POLLERR : 0;
    if (is_receive_shut_) bits |= readable | POLLRDHUP;
    if (is_receive_shut_ && is_send_shut_) bits |= POLLHUP;
    return bits;
}

long socket::broken_pipe(const socket_message& message) {
    if (!has(message.flags, MSG_NOSIGNAL)) signal_caller(SIGPIPE);
    return -EPIPE;
}

long socket::copy_datagram(std::string_view payload, io_buffer& buffer, socket_message& message) {
    const long count = TRY(buffer.fill(payload));
    if (as<std::size_t>(count) < payload.size()) message.result_flags |= MSG_TRUNC;
    return has(message.flags, MSG_TRUNC) ? as<long>(payload.size()) : count;
}

void socket::add_timestamp(socket_message& message, long arrival) const {
    if (options_.is_on({SOL_SOCKET, SO_TIMESTAMPNS})) {
        message.add_control(SOL_SOCKET, SCM_TIMESTAMPNS, to_timespec(arrival));
    } else if (options_.is_on({SOL_SOCKET, SO_TIMESTAMP})) {
        message.add_control(SOL_SOCKET, SCM_TIMESTAMP, to_timeval(arrival));
    }
}

}  // namespace partita::guest
