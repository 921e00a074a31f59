#include "unix_socket.hpp"

#include <sys/un.h>

#include "../base/heap.hpp"
#include "../files/file_tree.hpp"
#include "../host/machine.hpp"

namespace partita::guest {
namespace {

struct unix_name_tables {
    std::map<const inode*, unix_socket*> by_file;  ///< never iterated
    /// Each type of socket has its own abstract names.
    std::map<std::pair<int, std::string>, unix_socket*> by_abstract_name;
};
constinit shared_state<unix_name_tables> unix_names;

result<std::string> parse_unix_name(const socket_address& address) {
    if (address.size() <= sizeof(sa_family_t) || address.size() > sizeof(sockaddr_un) ||
        address.family() != AF_UNIX) {
        return -EINVAL;
    }
    const std::string_view name = address.bytes().substr(sizeof(sa_family_t));
    return std::string(name.front() == '\0' ? name : name.substr(0, name.find('\0')));
}

/// Checks the credentials of SCM_CREDENTIALS. Only root may name those of another process.
long check_claimed_credentials(const ucred& claimed) {
    const process& sender = this_process();
    const auto includes = [](const identity& own, unsigned id) {
        return id == own.real || id == own.effective || id == own.saved;
    };
    const credentials& own = sender.credentials;
    if ((claimed.pid != sender.id && !own.can(CAP_SYS_ADMIN)) ||
        (!includes(own.user, claimed.uid) && !own.can(CAP_SETUID)) ||
        (!includes(own.group, claimed.gid) && !own.can(CAP_SETGID)))
        return -EPERM;
    return find_process(claimed.pid) == nullptr ? -ESRCH : 0;
}

}  // namespace

unix_socket::unix_socket(int socket_type, unsigned owner)
    : socket({AF_UNIX, socket_type, 0}, owner) {}

unix_socket::~unix_socket() {
    watcher_.leave();
    if (file_ != nullptr) {
        unix_names->by_file.erase(file_.get());
    } else if (owns_name_) {
        unix_names->by_abstract_name.erase({type, name_});
    }
}

// ---- names ----

socket_address unix_socket::address_of(std::string_view name) {
    std::string bytes = option_bytes(sa_family_t{AF_UNIX}).append(name);
    if (!name.empty() && name.front() != '\0') bytes += '\0';
    return socket_address(bytes);
}

long unix_socket::bind(const socket_address& address) {
    if (address.size() == sizeof(sa_family_t) && address.family() == AF_UNIX) {
        return bind_automatically();
    }
    const std::string wanted = TRY(parse_unix_name(address));
    if (!name_.empty()) return -EINVAL;
    if (wanted.front() == '\0') return bind_abstract(wanted);
    result<std::shared_ptr<inode>> file = create_socket_file(wanted);
    if (!file.ok()) return file.error() == -EEXIST ? -EADDRINUSE : file.error();
    file_ = *file;
    unix_names->by_file.emplace(file_.get(), this);
    name_ = wanted;
    return 0;
}

long unix_socket::bind_abstract(const std::string& wanted) {
    if (!unix_names->by_abstract_name.emplace(std::pair(type, wanted), this).second) {
        return -EADDRINUSE;
    }
    name_ = wanted;
    owns_name_ = true;
    return 0;
}

/// Chooses an abstract name of five hexadecimal digits.
long unix_socket::bind_automatically() {
    constexpr int name_bits = 20;
    if (!name_.empty()) return 0;
    const std::uint64_t start = next_random();
    for (std::uint64_t i = 0; i < 1U << name_bits; ++i) {
        std::string candidate(1, '\0');
        for (int shift = name_bits - 4; shift >= 0; shift -= 4) {
            candidate += "0123456789abcdef"[(start + i) >> shift & 0xf];
        }
        if (bind_abstract(candidate) == 0) return 0;
    }
    return -ENOSPC;
}

long unix_socket::ensure_name() {
    return options_.is_on({SOL_SOCKET, SO_PASSCRED}) ? bind_automatically() : 0;
}

result<unix_socket*> unix_socket::find_named(const socket_address& address) const {
    const std::string wanted = TRY(parse_unix_name(address));
    if (wanted.front() == '\0') {
        const auto it = unix_names->by_abstract_name.find({type, wanted});
        if (it == unix_names->by_abstract_name.end()) return -ECONNREFUSED;
        return it->second;
    }
    const auto it = unix_names->by_file.find(TRY(find_socket_file(wanted)).get());
    if (it == unix_names->by_file.end()) return -ECONNREFUSED;
    if (it->second->type != type) return -EPROTOTYPE;
    return it->second;
}

// ---- the peer ----

ucred unix_socket::connecting_credentials() {
    const process& caller = this_process();
    return {caller.id, caller.credentials.user.effective, caller.credentials.group.effective};
}

void unix_socket::pair(unix_socket& one, unix_socket& other) {
    one.set_peer(other);
    other.set_peer(one);
    one.peer_credentials_ = other.peer_credentials_ = connecting_credentials();
}

void unix_socket::set_peer(unix_socket& other) {
    disconnect();
    peer_ = &other;
    is_connected_ = true;
    other.departures_.add(watcher_);
    peer_name_ = other.name_;
}

void unix_socket::disconnect() {
    watcher_.leave();
    peer_ = nullptr;
    is_connected_ = false;
}

void unix_socket::peer_watcher::on_wake(unsigned) {
    if (target.has_space()) target.notify(writable);
}

void unix_socket::peer_watcher::on_close() {
    target.peer_ = nullptr;
    target.notify(writable);
}

result<socket_address> unix_socket::peer_name(bool) const {
    if (!is_connected_) return -ENOTCONN;
    return address_of(peer_ != nullptr ? peer_->name_ : peer_name_);
}

result<std::string> unix_socket::option(option_name key) {
    if (key == option_name{SOL_SOCKET, SO_PEERCRED}) return option_bytes(peer_credentials_);
    return socket::option(key);
}

// ---- packets ----

result<unix_socket::packet> unix_socket::begin_packet(const socket_message& message) const {
    const process& sender = this_process();
    packet outgoing;
    outgoing.rights = message.rights;
    outgoing.credentials = {sender.id, sender.credentials.user.real, sender.credentials.group.real};
    outgoing.sender = name_;
    outgoing.arrival = wall_time();
    for (const control_message& control : message.controls) {
        if (control.level != SOL_SOCKET) continue;
        if (control.type != SCM_CREDENTIALS || control.data.size() != sizeof(ucred)) return -EINVAL;
        outgoing.credentials = from_raw_bytes<ucred>(control.data);
        TRY(check_claimed_credentials(outgoing.credentials));
    }
    return outgoing;
}

long unix_socket::send_packet(unix_socket& receiver, io_buffer& buffer,
                              const socket_message& message) {
    packet outgoing = TRY(begin_packet(message));
    const long count = TRY(outgoing.bytes.append(buffer, buffer.remaining()));
    receiver.queued_bytes_ += as<std::size_t>(count) + datagram_overhead;
    receiver.received_.push_back(std::move(outgoing));
    receiver.notify(readable);
    return count;
}

long unix_socket::receive_packet(io_buffer& buffer, socket_message& message) {
    packet& incoming = received_.front();
    add_timestamp(message, incoming.arrival);
    describe_packet(incoming, message);
    const long count = copy_datagram(incoming.bytes.view(), buffer, message);
    if (has(message.flags, MSG_PEEK)) return count;
    queued_bytes_ -= incoming.bytes.size() + datagram_overhead;
    received_.pop_front();
    departures_.wake();
    return count;
}

void unix_socket::describe_packet(packet& incoming, socket_message& message) const {
    if (!incoming.sender.empty()) message.address = address_of(incoming.sender);
    if (options_.is_on({SOL_SOCKET, SO_PASSCRED})) {
        message.add_control(SOL_SOCKET, SCM_CREDENTIALS, incoming.credentials);
    }
    message.rights = incoming.rights;
    if (!has(message.flags, MSG_PEEK)) incoming.rights.clear();
}

bool unix_socket::is_too_long(const io_buffer& buffer) const {
    constexpr int reserved_bytes = 32;
    return buffer.remaining() > as<std::size_t>(options_.send_bytes - reserved_bytes);
}

bool unix_socket::fits_in(const unix_socket& receiver) const {
    return receiver.queued_bytes_ < as<std::size_t>(options_.send_bytes);
}

/// As on Linux, three quarters of the buffer must be free.
bool unix_socket::has_space() const { return 4 * unsent_bytes() <= options_.send_bytes; }

long unix_socket::unsent_bytes() const {
    return peer_ == nullptr ? 0 : as<long>(peer_->queued_bytes_);
}

long unix_socket::unread_bytes() const {
    if (type == SOCK_DGRAM) return received_.empty() ? 0 : as<long>(received_.front().bytes.size());
    return as<long>(queued_bytes_ -
                    (type == SOCK_STREAM ? 0 : received_.size() * datagram_overhead));
}

}  // namespace partita::guest
