#include "udp_socket.hpp"

#include <linux/errqueue.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <netinet/tcp.h>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../tasks/gaps.hpp"
#include "resolver.hpp"

namespace partita::guest {
namespace {

constinit shared_state<port_table> udp_ports;

/// Reads the value of a control message for a field of one byte.
long read_header_field(const control_message& control, int& field) {
    const bool is_byte = control.level == SOL_IP && control.data.size() == 1;
    if (!is_byte && control.data.size() != sizeof(int)) return -EINVAL;
    const int value = from_raw_bytes<int>(control.data);
    if (value < -1 || value > UINT8_MAX) return -EINVAL;
    if (value != -1) field = value;
    return 0;
}

long choose_datagram_source(const ip_address& wanted, ip_flow& flow) {
    if (wanted.is_any()) return 0;
    if (reach_of(wanted) != reach::own) return -EINVAL;
    flow.local.address = TRY(source_towards(flow.peer.address, wanted));
    return 0;
}

}  // namespace

udp_socket::udp_socket(int address_family, unsigned owner)
    : ip_socket({address_family, SOCK_DGRAM, IPPROTO_UDP}, owner, *udp_ports) {}

result<ip_flow> udp_socket::checked_flow(const socket_address& address) const {
    const ip_flow outgoing = TRY(flow_towards(address));
    const ip_address& peer = outgoing.peer.address;
    const bool is_broadcast = reach_of(peer) == reach::group && !peer.is_multicast();
    if (is_broadcast && !options_.is_on({SOL_SOCKET, SO_BROADCAST})) return -EACCES;
    return outgoing;
}

long udp_socket::connect(const socket_address& address) {
    if (!address.has_family()) return -EINVAL;
    if (address.family() == AF_UNSPEC) {
        is_connected_ = false;
        forget_flow();
        return 0;
    }
    if (ensure_port() < 0) return -EAGAIN;
    flow_ = TRY(checked_flow(address));
    is_connected_ = true;
    claim_port();
    return 0;
}

long udp_socket::shutdown(int direction) {
    shut(direction);  // Linux does so even when the call fails
    return is_connected_ ? 0 : -ENOTCONN;
}

result<socket_address> udp_socket::peer_name(bool) const {
    if (flow_.peer.port == 0) return -ENOTCONN;
    return flow_.peer.encode(family);
}

int udp_socket::linux_state() const { return is_connected_ ? TCP_ESTABLISHED : TCP_CLOSE; }

// ---- sending ----

long udp_socket::send_message(io_buffer& buffer, const socket_message& message) {
    if (has(message.flags, MSG_OOB)) return -EOPNOTSUPP;
    if (has(message.flags, MSG_MORE)) return missing("MSG_MORE with UDP", -EOPNOTSUPP);
    if (ensure_port() < 0) return -EAGAIN;
    if (message.address.empty() && !is_connected_) return -EDESTADDRREQ;
    packet outgoing{.flow = flow_, .payload = {}};
    if (!message.address.empty()) {
        outgoing.flow = TRY(checked_flow(message.address));
        if (outgoing.flow.peer.port == 0) return -EINVAL;
    }
    const bool is_ipv6 = outgoing.flow.peer.address.is_ipv6();
    const int level = is_ipv6 ? SOL_IPV6 : SOL_IP;
    outgoing.hop_limit = options_.number({level, is_ipv6 ? IPV6_UNICAST_HOPS : IP_TTL});
    outgoing.traffic_class = options_.number({level, is_ipv6 ? IPV6_TCLASS : IP_TOS}) & UINT8_MAX;
    for (const control_message& control : message.controls) {
        if (control.level == level || (control.level == SOL_IPV6 && control.type == IPV6_PKTINFO)) {
            TRY(apply_control(control, outgoing));
        }
    }
    const std::size_t size = buffer.remaining();
    if (size > protocol::packet_bytes_max) return -EMSGSIZE;
    TRY(take_error());
    if (is_send_shut_) return -EPIPE;
    outgoing.payload = TRY(buffer.take(size));
    TRY(transmit(std::move(outgoing)));
    return as<long>(size);
}

long udp_socket::apply_control(const control_message& control, packet& outgoing) {
    const bool is_ipv6 = control.level == SOL_IPV6;
    if (control.type == (is_ipv6 ? IPV6_HOPLIMIT : IP_TTL)) {
        return read_header_field(control, outgoing.hop_limit);
    }
    if (control.type == (is_ipv6 ? IPV6_TCLASS : IP_TOS)) {
        return read_header_field(control, outgoing.traffic_class);
    }
    if (control.type != (is_ipv6 ? IPV6_PKTINFO : IP_PKTINFO)) return -EINVAL;
    if (control.data.size() < (is_ipv6 ? sizeof(in6_pktinfo) : sizeof(in_pktinfo))) return -EINVAL;
    return choose_datagram_source(
        is_ipv6 ? ip_address::from(from_raw_bytes<in6_pktinfo>(control.data).ipi6_addr)
                : ip_address::from(from_raw_bytes<in_pktinfo>(control.data).ipi_spec_dst),
        outgoing.flow);
}

long udp_socket::transmit(packet outgoing) {
    const ip_flow sent = outgoing.flow;
    const reach distance = reach_of(sent.peer.address);
    if (distance == reach::remote) {
        send(protocol::datagram{route_of(sent)}, outgoing.payload);
    } else if (sent.peer == resolver_endpoint()) {
        std::string answer = answer_query(outgoing.payload);
        if (!answer.empty()) deliver({sent, std::move(answer)});
    } else if (distance == reach::group) {
        const option_name loops = sent.peer.address.is_ipv6()
                                      ? option_name{SOL_IPV6, IPV6_MULTICAST_LOOP}
                                      : option_name{SOL_IP, IP_MULTICAST_LOOP};
        outgoing.flow = sent.reversed();
        if (!sent.peer.address.is_multicast() || options_.number(loops) != 0) {
            deliver_to_group(outgoing);
        }
        if (machine().hosts.size() > 1) {
            return missing(row_family::socket_family, family,
                           "multicast and broadcast to other nodes", 0);
        }
    } else if (distance == reach::own) {
        if (find_receiver(sent.reversed()) == nullptr) {
            on_refusal(std::move(outgoing));
        } else {
            outgoing.flow = sent.reversed();
            deliver(std::move(outgoing));
        }
    }
    return 0;
}

// ---- delivery ----

bool udp_socket::accepts(const ip_flow& incoming) const {
    return !is_connected_ || flow_.peer == incoming.peer;
}

udp_socket* udp_socket::find_receiver(const ip_flow& incoming) {
    constexpr int connected_rank = 3;
    std::vector<udp_socket*> best;
    int best_rank = 0;
    for (const auto& [entry, other] : udp_ports->claims_of(incoming.local.port)) {
        auto* const candidate = static_cast<udp_socket*>(other.holder);
        if (!other.covers(incoming.local.address) || !candidate->accepts(incoming)) continue;
        const int rank = candidate->is_connected_ ? connected_rank : other.rank();
        if (rank < best_rank) continue;
        // Without SO_REUSEPORT, the newest socket receives everything.
        if (rank > best_rank || !other.reuses_port) best.clear();
        best_rank = rank;
        best.push_back(candidate);
    }
    return best.empty() ? nullptr : best[spread_by_peer(incoming.peer, best.size())];
}

bool udp_socket::deliver(packet incoming) {
    udp_socket* const receiver = find_receiver(incoming.flow);
    if (receiver == nullptr) return false;
    if (receiver->enqueue(receiver->received_, std::move(incoming))) receiver->notify(readable);
    return true;
}

void udp_socket::deliver_to_group(const packet& incoming) {
    const ip_address& group = incoming.flow.local.address;
    for (const auto& [entry, other] : udp_ports->claims_of(incoming.flow.local.port)) {
        auto& receiver = *static_cast<udp_socket*>(other.holder);
        if (!other.covers(group) || !receiver.accepts(incoming.flow)) continue;
        if (group.is_multicast() && !receiver.groups_.contains(group)) continue;
        if (receiver.enqueue(receiver.received_, incoming)) receiver.notify(readable);
    }
}

bool udp_socket::enqueue(std::list<packet>& queue, packet incoming) {
    if (queued_bytes_ > as<std::size_t>(options_.receive_bytes)) return false;
    queued_bytes_ += incoming.payload.size() + datagram_overhead;
    incoming.arrival = wall_time();
    queue.push_back(std::move(incoming));
    return true;
}

void udp_socket::dequeue(std::list<packet>& queue) {
    queued_bytes_ -= queue.front().payload.size() + datagram_overhead;
    queue.pop_front();
}

void udp_socket::on_refusal(packet outgoing) {
    const bool keeps_errors = outgoing.flow.peer.address.is_ipv6()
                                  ? options_.is_on({SOL_IPV6, IPV6_RECVERR})
                                  : options_.is_on({SOL_IP, IP_RECVERR});
    if (!accepts(outgoing.flow) || (!is_connected_ && !keeps_errors)) return;
    if (keeps_errors) enqueue(refused_, std::move(outgoing));
    error_ = ECONNREFUSED;
    notify();
}

void udp_socket::receive_record(const protocol::record& record) {
    const auto route = from_raw_bytes<protocol::route>(record.body);
    const ip_flow incoming = flow_of(route);
    if (record.is<protocol::datagram>()) {
        if (!deliver({incoming, std::string(record.data)})) send(protocol::datagram_refused{route});
    } else if (udp_socket* const sender = find_receiver(incoming)) {
        sender->on_refusal({incoming, {}});
    }
}

// ---- receiving ----

long udp_socket::receive_message(io_buffer& buffer, socket_message& message) {
    if (has(message.flags, MSG_ERRQUEUE)) return receive_refusal(buffer, message);
    TRY(take_error());
    if (received_.empty()) return is_receive_shut_ && may_block(message.flags) ? 0 : -EAGAIN;
    const packet& incoming = received_.front();
    message.address = incoming.flow.peer.encode(family);
    add_controls(incoming, message);
    const long count = copy_datagram(incoming.payload, buffer, message);
    if (!has(message.flags, MSG_PEEK)) dequeue(received_);
    return count;
}

void udp_socket::add_controls(const packet& incoming, socket_message& message) const {
    const auto add = [&](option_name request, int control_type, const auto& value) {
        if (options_.is_on(request)) message.add_control(request.level, control_type, value);
    };
    const ip_address& target = incoming.flow.local.address;
    const int index = target.is_loopback() ? network_interface::loopback_index
                                           : network_interface::ethernet_index;
    add_timestamp(message, incoming.arrival);
    add({SOL_IPV6, IPV6_RECVPKTINFO}, IPV6_PKTINFO,
        in6_pktinfo{target.to_ipv6(), as<unsigned>(index)});
    if (target.is_ipv6()) {
        add({SOL_IPV6, IPV6_RECVHOPLIMIT}, IPV6_HOPLIMIT, incoming.hop_limit);
        add({SOL_IPV6, IPV6_RECVTCLASS}, IPV6_TCLASS, incoming.traffic_class);
        return;
    }
    const ip_address own = target.is_loopback() ? target : host_address(machine().own_host, false);
    add({SOL_IP, IP_PKTINFO}, IP_PKTINFO, in_pktinfo{index, own.to_ipv4(), target.to_ipv4()});
    add({SOL_IP, IP_RECVTTL}, IP_TTL, incoming.hop_limit);
    add({SOL_IP, IP_RECVTOS}, IP_TOS, as<std::uint8_t>(incoming.traffic_class));
}

long udp_socket::receive_refusal(io_buffer& buffer, socket_message& message) {
    if (refused_.empty()) return -EAGAIN;
    const packet& outgoing = refused_.front();
    const bool is_ipv6 = outgoing.flow.peer.address.is_ipv6();
    sock_extended_err error{};
    error.ee_errno = ECONNREFUSED;
    error.ee_origin = is_ipv6 ? SO_EE_ORIGIN_ICMP6 : SO_EE_ORIGIN_ICMP;
    error.ee_type = is_ipv6 ? ICMP6_DST_UNREACH : ICMP_DEST_UNREACH;
    error.ee_code = is_ipv6 ? ICMP6_DST_UNREACH_NOPORT : ICMP_PORT_UNREACH;
    message.add_control(family == AF_INET ? SOL_IP : SOL_IPV6,
                        family == AF_INET ? IP_RECVERR : IPV6_RECVERR, error);
    message.controls.back().data +=
        ip_endpoint{0, outgoing.flow.peer.address}.encode(family).bytes();
    message.address = outgoing.flow.peer.encode(family);
    message.result_flags |= MSG_ERRQUEUE;
    const long count = copy_datagram(outgoing.payload, buffer, message);
    dequeue(refused_);
    error_ = refused_.empty() ? 0 : ECONNREFUSED;
    return count;
}

unsigned udp_socket::events() {
    return ending_events() | writable | (received_.empty() ? 0 : readable) |
           (refused_.empty() ? 0 : POLLERR);
}

long udp_socket::unread_bytes() const {
    return received_.empty() ? 0 : as<long>(received_.front().payload.size());
}

// ---- multicast ----

long udp_socket::set_option(option_name key, std::string_view value) {
    if (key.level == SOL_IP &&
        (key.number == IP_ADD_MEMBERSHIP || key.number == IP_DROP_MEMBERSHIP)) {
        if (value.size() < sizeof(ip_mreq)) return -EINVAL;
        return change_membership(ip_address::from(from_raw_bytes<in_addr>(value)),
                                 key.number == IP_ADD_MEMBERSHIP);
    }
    if (key.level == SOL_IPV6 &&
        (key.number == IPV6_JOIN_GROUP || key.number == IPV6_LEAVE_GROUP)) {
        if (value.size() < sizeof(ipv6_mreq)) return -EINVAL;
        return change_membership(ip_address::from(from_raw_bytes<in6_addr>(value)),
                                 key.number == IPV6_JOIN_GROUP);
    }
    if (key == option_name{SOL_IP, IP_MULTICAST_IF}) {
        if (value.size() < sizeof(in_addr)) return -EINVAL;
        multicast_source_ = value.size() < sizeof(ip_mreq)
                                ? from_raw_bytes<in_addr>(value)
                                : from_raw_bytes<ip_mreq>(value).imr_interface;
        return 0;
    }
    return ip_socket::set_option(key, value);
}

result<std::string> udp_socket::option(option_name key) {
    if (key == option_name{SOL_IP, IP_MULTICAST_IF}) return option_bytes(multicast_source_);
    return ip_socket::option(key);
}

long udp_socket::change_membership(const ip_address& group, bool joins) {
    if (!group.is_multicast()) return -EINVAL;
    if (joins) return groups_.insert(group).second ? 0 : -EADDRINUSE;
    return groups_.erase(group) != 0 ? 0 : -EADDRNOTAVAIL;
}

}  // namespace partita::guest
