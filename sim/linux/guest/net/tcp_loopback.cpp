// The faults of a connection within one machine.

#include <algorithm>

#include "tcp_socket.hpp"

namespace partita::guest {
namespace {

/// As between two machines.
constexpr long split_time = 100 * microsecond;

constinit loopback_observer observe_loopback = nullptr;

}  // namespace

void set_loopback_observer(loopback_observer observer) { observe_loopback = observer; }

void tcp_socket::deliver_locally(std::size_t count) {
    tcp_socket& peer = *local_peer_;
    const bool is_behind = !peer.delayed_.empty();
    byte_queue& queue = is_behind ? peer.delayed_ : peer.received_;
    const std::string_view bytes = queue.view().substr(queue.size() - count);
    const protocol::loopback_fault fault =
        observe_loopback({.connection = connection_,
                          .bytes = as<std::uint32_t>(count),
                          .server_port = traffic_->is_client ? flow_.peer.port : flow_.local.port,
                          .is_of_client = traffic_->is_client},
                         bytes);
    if (fault.resets != 0) {
        queue.drop_last(count);
        peer.on_reset(ECONNRESET);
        return on_reset(ECONNRESET);
    }
    if (!is_behind && fault.delay == 0 && fault.first_bytes == 0)
        return peer.on_data(as<long>(count));
    if (!is_behind) {
        peer.delayed_.append(bytes);
        peer.received_.drop_last(count);
    }
    if (fault.first_bytes != 0)
        peer.first_delayed_bytes_ = peer.delayed_.size() - count + fault.first_bytes;
    const long arrival = now() + fault.delay;
    peer.arrival_timer_.set(is_behind ? std::max(arrival, peer.arrival_timer_.deadline())
                                      : arrival);
}

void tcp_socket::receive_delayed(bool takes_all) {
    const std::size_t first_bytes = std::exchange(first_delayed_bytes_, 0);
    const std::size_t count = takes_all || first_bytes == 0 ? delayed_.size() : first_bytes;
    arrival_timer_.cancel();
    if (count == 0) return;
    received_.append(delayed_.view().substr(0, count));
    delayed_.drop(count);
    if (!delayed_.empty()) arrival_timer_.set(now() + split_time);
    on_data(as<long>(count));
    if (delayed_.empty() && std::exchange(is_finish_delayed_, false)) on_finish();
}

}  // namespace partita::guest
