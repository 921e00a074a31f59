#include "program_network.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/context_access.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/text/assert.hpp>

#include "packets.hpp"

namespace partita::detail {
namespace {

struct wire_type {
    std::uint64_t hash;
    void (*send)(context&, node_id, wire::fields&&);
};

template <typename Message>
constexpr wire_type wire_type_of{message_type_of<Message>.hash,
                                 [](context& self, node_id to, wire::fields&& content) {
                                     self.send(self.peer(to), Message{std::move(content)});
                                 }};

/// In the order of tcp::packet_kind.
constexpr std::array tcp_wire_types{wire_type_of<wire::tcp_connect>, wire_type_of<wire::tcp_accept>,
                                    wire_type_of<wire::tcp_data>,    wire_type_of<wire::tcp_close>,
                                    wire_type_of<wire::tcp_reset>,   wire_type_of<wire::tcp_ack>};

template <typename Message>
bool has_wire_type(const envelope& message) {
    return message.type != nullptr && message.type->hash == message_type_of<Message>.hash;
}

std::optional<tcp::packet_kind> tcp_kind_of(const envelope& message) {
    if (message.type == nullptr) return std::nullopt;
    const auto it = std::ranges::find(tcp_wire_types, message.type->hash, &wire_type::hash);
    if (it == tcp_wire_types.end()) return std::nullopt;
    return static_cast<tcp::packet_kind>(it - tcp_wire_types.begin());
}

/// Returns nothing for a corrupted message.
std::optional<wire::fields> intact_fields(const envelope& message) {
    wire::fields content;
    if (!partita::decode(message.payload, content) || content.checksum != content.sum())
        return std::nullopt;
    return content;
}

/// The route at the receiver of a packet from `host`.
protocol::route arrival_route(std::uint16_t host, const wire::fields& content) {
    return {.peer_host = host,
            .peer_port = static_cast<std::uint16_t>(content.from_port),
            .port = static_cast<std::uint16_t>(content.to_port),
            .is_ipv6 = content.is_ipv6};
}

/// A packet to an address that no host has is lost.
void send_fields(context& self, const std::vector<network_host>& hosts, const wire_type& type,
                 const protocol::route& route, wire::fields content) {
    if (route.peer_host == 0 || route.peer_host > hosts.size() ||
        hosts[route.peer_host - 1U].node == node_id{})
        return;
    content.from_port = route.port;
    content.to_port = route.peer_port;
    content.is_ipv6 = route.is_ipv6 != 0;
    content.checksum = content.sum();
    type.send(self, hosts[route.peer_host - 1U].node, std::move(content));
}

tcp::options tcp_options_of(const protocol::tcp_options& record) {
    return {.keepalive_idle = std::chrono::seconds(record.keepalive_idle_s),
            .keepalive_interval = std::chrono::seconds(std::max(record.keepalive_interval_s, 1U)),
            .keepalive_probes = record.keepalive_probes,
            .user_timeout = std::chrono::milliseconds(record.user_timeout_ms),
            .connect_retries = record.connect_retries};
}

}  // namespace

program_network::program_network(std::vector<network_host> hosts, std::uint64_t seed,
                                 std::function<bool()> is_killed)
    : hosts_(std::move(hosts)), seed_(seed), is_killed_(std::move(is_killed)) {}

/// Reads the clock, and does what has become due without an event of its own.
void program_network::begin(context& self) {
    node_ = self.node();
    now_ = context_access::node_of(self).real_clock().now();
    for (; !expiries_.empty() && expiries_.front().first <= now_; expiries_.pop_front()) {
        const auto it = endpoints_.find(expiries_.front().second);
        if (it != endpoints_.end() && it->second.connection.expiry() <= now_) forget(it);
    }
    for (const route& each : std::exchange(resets_, {})) {
        change(self, each, [this](entry it) {
            // A connection whose handshake has not ended reports no error.
            const auto& served = it->second.served;
            if (served && served->recorder) served->recorder->on_reset(now_);
            it->second.connection.abort(ECONNRESET);
        });
    }
}

/// Returns 0 for a node that is not a host.
std::uint16_t program_network::host_of(node_id node) const {
    const auto it = std::ranges::find(hosts_, node, &network_host::node);
    return static_cast<std::uint16_t>(it == hosts_.end() ? 0 : it - hosts_.begin() + 1);
}

/// The host that the node had when the packet was sent.
std::uint16_t program_network::host_of(node_id node, const envelope& packet) const {
    const auto it = std::ranges::find_if(hosts_, [&](const network_host& each) {
        return each.node == node || (each.former_node == node && packet.cause < each.moved_at);
    });
    return static_cast<std::uint16_t>(it == hosts_.end() ? 0 : it - hosts_.begin() + 1);
}

// ---- records from the guest kernel ----

/// The guest kernel may name a connection whose end it has not yet been notified of.
template <typename Change>
void program_network::change(context& self, const route& key, Change action) {
    if (held_ == key) send_held(self);
    const auto it = endpoints_.find(key);
    if (it == endpoints_.end()) return;
    action(it);
    settle(self, it);
}

void program_network::apply(context& self, const protocol::record& record) {
    PARTITA_ASSERT(record.kind.subject == protocol::subject::network);
    begin(self);
    if (record.is<protocol::tcp_data>())
        return write(self, record.as<protocol::tcp_data>().route, record.data);
    // The guest kernel may report reads between two writes.
    if (!record.is<protocol::tcp_consumed>()) send_held(self);
    if (record.is<protocol::tcp_listen>()) {
        listen(record.as<protocol::tcp_listen>());
    } else if (record.is<protocol::tcp_connect>()) {
        if (!is_killed()) connect(self, record.as<protocol::tcp_connect>());
    } else if (record.is<protocol::datagram>()) {
        if (is_killed()) return;
        complete_handshake(self);
        send_fields(self, hosts_, wire_type_of<wire::udp>, record.as<protocol::datagram>().route,
                    {.data = std::string(record.data)});
    } else if (record.is<protocol::datagram_refused>()) {
        send_fields(self, hosts_, wire_type_of<wire::udp_refused>,
                    record.as<protocol::datagram_refused>().route, {});
    } else {
        apply_to_connection(self, record);
    }
}

void program_network::apply_to_connection(context& self, const protocol::record& record) {
    if (record.is<protocol::tcp_consumed>()) {
        const auto body = record.as<protocol::tcp_consumed>();
        const auto it = endpoints_.find(body.route);
        if (it == endpoints_.end() || (it->second.served && it->second.served->is_relayed)) return;
        it->second.connection.consume(body.bytes, body.receive_bytes);
        touch(it);
    } else if (record.is<protocol::tcp_options>()) {
        const auto body = record.as<protocol::tcp_options>();
        change(self, body.route,
               [&](entry it) { it->second.connection.configure(tcp_options_of(body), now_); });
    } else if (record.is<protocol::tcp_finish>()) {
        change(self, record.as<protocol::tcp_finish>().route, [&](entry it) {
            if (!hides_end(it, false)) it->second.connection.finish();
        });
    } else if (record.is<protocol::tcp_release>()) {
        change(self, record.as<protocol::tcp_release>().route, [&](entry it) {
            leave_accept_queue(it);
            if (!hides_end(it, true)) it->second.connection.release(now_);
        });
    } else if (record.is<protocol::tcp_reset>()) {
        change(self, record.as<protocol::tcp_reset>().route, [&](entry it) {
            leave_accept_queue(it);
            if (hides_end(it, true)) return;
            it->second.connection.abort(0);
            it->second.connection.release(now_);
        });
    } else if (record.is<protocol::tcp_accepted>()) {
        change(self, record.as<protocol::tcp_accepted>().route,
               [&](entry it) { leave_accept_queue(it); });
    } else {
        PARTITA_ASSERT(record.is<protocol::tcp_awaits_space>());
        change(self, record.as<protocol::tcp_awaits_space>().route,
               [](entry it) { it->second.awaits_space = true; });
    }
}

void program_network::listen(const protocol::tcp_listen& record) {
    const port_key key{record.port, record.is_ipv6};
    if (record.queue_max == 0) {
        listeners_.erase(key);
    } else {
        listeners_[key] = record;
    }
}

void program_network::connect(context& self, const protocol::tcp_connect& record) {
    if (const auto old = endpoints_.find(record.route); old != endpoints_.end()) {
        const tcp::connection& previous = old->second.connection;
        if (!previous.has_delivered_all() && !previous.is_pending())
            return report(protocol::tcp_reset{record.route, EADDRNOTAVAIL});
        forget(old);
    }
    settle(self, add(record.route, {opening_for(record.route, record.receive_bytes), now_}));
}

void program_network::write(context& self, const route& key, std::string_view bytes) {
    if (held_ != key) send_held(self);
    const auto it = endpoints_.find(key);
    if (it == endpoints_.end() || is_killed()) return;
    if (!it->second.served || !relay_write(it, bytes)) it->second.connection.write(bytes, now_);
    held_ = key;
    if (!it->second.connection.joins()) send_held(self);
}

void program_network::send_held(context& self) {
    if (!held_) return;
    const auto it = endpoints_.find(*held_);
    held_.reset();
    if (it != endpoints_.end()) settle(self, it);
}

// ---- messages from other nodes ----

handling program_network::receive(context& self, const envelope& message) {
    if (message.is_timer && has_wire_type<wire::tcp_retry>(message)) {
        run_timers(self);
        return handling::handled;
    }
    const std::optional<tcp::packet_kind> kind = tcp_kind_of(message);
    const bool is_datagram = has_wire_type<wire::udp>(message);
    if (!kind && !is_datagram && !has_wire_type<wire::udp_refused>(message))
        return handling::not_accepted;
    const std::uint16_t host = host_of(message.source.node, message);
    if (host == 0) return handling::not_accepted;
    begin(self);
    const bool is_for_old_address = host_of(node_, message) != host_of(node_);
    if (is_for_old_address) return handling::handled;
    std::optional<wire::fields> content = intact_fields(message);
    if (!content) return handling::handled;
    const route key = arrival_route(host, *content);
    if (kind) {
        receive_tcp(self, key,
                    {.kind = *kind,
                     .sequence = content->sequence,
                     .acknowledged = content->acknowledged,
                     .window = content->window,
                     .data = std::move(content->data)});
    } else if (is_datagram) {
        report(protocol::datagram{key}, content->data);
    } else {
        report(protocol::datagram_refused{key});
    }
    return handling::handled;
}

void program_network::receive_tcp(context& self, const route& key, tcp::packet arrival) {
    const auto altered = arrival.kind == tcp::packet_kind::data
                             ? alterations_.extract({key, arrival.sequence})
                             : decltype(alterations_)::node_type{};
    const auto it = endpoints_.find(key);
    if (it == endpoints_.end()) return receive_stray(self, key, arrival);
    tcp::connection& connection = it->second.connection;
    const bool has_lost_listener =
        connection.is_pending() && !listeners_.contains({key.port, key.is_ipv6});
    if (has_lost_listener || connection.yields_to(arrival)) {
        if (!connection.is_pending() && !connection.is_released())
            report(protocol::tcp_reset{key, 0});
        forget(it);
        return receive_stray(self, key, arrival);
    }
    // The handshake completes when a repeated packet finds room.
    if (connection.is_pending() && arrival.kind != tcp::packet_kind::reset && !has_room(key))
        return;
    const tcp::position start = arrival.sequence;
    connection.receive(std::move(arrival), now_);
    if (altered && altered.mapped().action == stream_action::split) {
        connection.split_at(start + altered.mapped().bytes, now_);
    } else if (altered) {
        connection.join_with_next(now_);
    }
    settle(self, it);
}

/// Handles a packet that belongs to no connection.
void program_network::receive_stray(context& self, const route& key, const tcp::packet& arrival) {
    if (arrival.kind == tcp::packet_kind::reset) return;
    const auto listener = listeners_.find({key.port, key.is_ipv6});
    if (arrival.kind != tcp::packet_kind::connect || listener == listeners_.end())
        return transmit(self, key, tcp::reset_for(arrival));
    if (!has_room(key)) return;
    settle(self, add(key, {opening_for(key, listener->second.receive_bytes), arrival, now_}));
}

/// Requires: the port is listening.
bool program_network::has_room(const route& key) const {
    const port_key port{key.port, key.is_ipv6};
    const auto queue = accept_queues_.find(port);
    return queue == accept_queues_.end() || queue->second < listeners_.at(port).queue_max;
}

// ---- connections ----

tcp::opening program_network::opening_for(const route& key, std::uint32_t receive_bytes) const {
    // The choice depends on nothing but the route, so a fault elsewhere does not change it.
    std::uint64_t bits = seed_;
    for (const std::uint16_t each : {key.peer_host, key.peer_port, key.port})
        bits = mix_bits(bits) ^ each;
    random_source random(bits);
    // The first position grows with time, so it also exceeds those of earlier incarnations.
    const auto clock = static_cast<tcp::position>(now_.time_since_epoch().count());
    return {.first = std::max(clock, forgotten_end_) + 1,
            .receive_bytes = receive_bytes,
            .cuts = random.chance(1, 2),
            .joins = random.chance(1, 2),
            .seed = random.next()};
}

program_network::entry program_network::add(const route& key, tcp::connection connection) {
    PARTITA_ASSERT(!endpoints_.contains(key));
    const bool is_passive = connection.is_pending();
    endpoint fresh{
        .connection = std::move(connection), .serial = ++serials_, .is_passive = is_passive};
    const entry added = endpoints_.emplace(key, std::move(fresh)).first;
    if (is_passive) begin_serving(added);
    return added;
}

void program_network::forget(entry it) {
    leave_accept_queue(it);
    schedule(it, tcp::never);
    forgotten_end_ = std::max(forgotten_end_, it->second.connection.sent_end());
    endpoints_.erase(it);
}

void program_network::leave_accept_queue(entry it) {
    if (!std::exchange(it->second.awaits_accept, false)) return;
    const port_key port{it->first.port, it->first.is_ipv6};
    if (--accept_queues_.at(port) == 0) accept_queues_.erase(port);
}

void program_network::touch(entry it) {
    if (!std::exchange(it->second.is_touched, true)) touched_.push_back(it->first);
}

/// Passes on all results of a connection but its acknowledgement. May invalidate `it`.
void program_network::settle(context& self, entry it) {
    tcp::connection& connection = it->second.connection;
    do {
        while (std::optional<tcp::packet> next = connection.next_packet(now_)) {
            transmit(self, it->first, std::move(*next));
            if (is_killed()) connection.discard_new_writes();
        }
    } while (report_changes(it));
    if (connection.is_closed()) return forget(it);
    touch(it);
}

void program_network::transmit(context& self, const route& key, tcp::packet content) {
    if (connected_ == key) connected_.reset();
    complete_handshake(self);
    send_fields(self, hosts_, tcp_wire_types.at(static_cast<std::size_t>(content.kind)), key,
                {.data = std::move(content.data),
                 .sequence = content.sequence,
                 .acknowledged = content.acknowledged,
                 .window = content.window});
}

/// The third packet of a handshake waits for the connection's first data. Linux sends it before
/// connect() returns, so no packet of another socket may overtake it.
void program_network::complete_handshake(context& self) {
    if (!connected_) return;
    const auto it = endpoints_.find(*connected_);
    connected_.reset();
    if (it == endpoints_.end()) return;
    if (std::optional<tcp::packet> owed = it->second.connection.next_acknowledgement())
        transmit(self, it->first, std::move(*owed));
}

void program_network::flush(context& self) {
    // A fault at the site of a packet may ask for a reset. Each one ends a connection.
    do {
        begin(self);
        send_held(self);
        for (const route& key : touched_) {
            const auto it = endpoints_.find(key);
            if (it == endpoints_.end()) continue;
            endpoint& end = it->second;
            end.is_touched = false;
            if (std::optional<tcp::packet> owed = end.connection.next_acknowledgement())
                transmit(self, key, std::move(*owed));
            schedule(it, end.connection.deadline());
            if (end.expiry == end.connection.expiry()) continue;
            end.expiry = end.connection.expiry();
            expiries_.emplace_back(end.expiry, key);
        }
        touched_.clear();
    } while (!resets_.empty());
    set_timer(self);
}

// ---- records to the guest kernel ----

void program_network::report_data(const route& key, std::string_view data) {
    for (std::size_t done = 0; done < data.size(); done += protocol::data_bytes_max)
        report(protocol::tcp_data{key}, data.substr(done, protocol::data_bytes_max));
}

bool program_network::report_changes(entry it) {
    auto& [key, end] = *it;
    tcp::socket_changes changes = end.connection.take_changes();
    if (changes.is_connected && end.is_passive) {
        end.awaits_accept = true;
        ++accept_queues_[{key.port, key.is_ipv6}];
        report(protocol::tcp_connect{key});
    } else if (changes.is_connected) {
        connected_ = key;
        end.has_connected = true;
        report(protocol::tcp_connected{key});
    }
    if (changes.error != 0 || (end.connection.is_closed() && !end.has_connected))
        log_broken_link(it);
    const bool has_more = end.served && relay_arrivals(it, changes);
    if (changes.acknowledged_bytes != 0) {
        const auto bytes = static_cast<std::uint32_t>(changes.acknowledged_bytes);
        protocol::append_record(records_, protocol::tcp_acknowledged{key, bytes});
        if (std::exchange(end.awaits_space, false)) needs_guest_ = true;
    }
    report_data(key, changes.data);
    if (changes.is_finished) report(protocol::tcp_finish{key});
    if (changes.error != 0) report(protocol::tcp_reset{key, changes.error});
    return has_more;
}

void program_network::take_records(std::string& out) {
    out += records_;
    records_.clear();
    needs_guest_ = false;
}

// ---- the timer ----

void program_network::schedule(entry it, time_point deadline) {
    const time_point previous = std::exchange(it->second.deadline, deadline);
    if (previous == deadline) return;
    if (previous != tcp::never) deadlines_.erase({previous, it->first});
    if (deadline != tcp::never) deadlines_.emplace(deadline, it->first);
}

void program_network::run_timers(context& self) {
    const time_point expected = std::exchange(timer_time_, tcp::never);
    begin(self);
    // With a drifting clock the timer may fire early.
    if (expected != tcp::never) now_ = std::max(now_, expected);
    while (!deadlines_.empty() && deadlines_.begin()->first <= now_) {
        const auto it = endpoints_.find(deadlines_.begin()->second);
        schedule(it, tcp::never);
        it->second.connection.advance(now_);
        settle(self, it);
    }
}

void program_network::cancel_timer(context& self) {
    if (std::exchange(timer_time_, tcp::never) != tcp::never) self.cancel(timer_);
}

void program_network::set_timer(context& self) {
    const time_point next = deadlines_.empty() ? tcp::never : deadlines_.begin()->first;
    // Most packets postpone a deadline. A timer that still covers half of the wait is kept, so it
    // is seldom restarted, and seldom fires in vain.
    const bool is_good =
        next != tcp::never && timer_time_ <= next && timer_time_ - now_ >= next - timer_time_;
    if (next == timer_time_ || is_good) return;
    cancel_timer(self);
    timer_time_ = next;
    if (next != tcp::never)
        timer_ = self.send_after(std::max(next - now_, duration{}), wire::tcp_retry{});
}

// ---- faults ----

/// Returns the packet and its route at this node, if it belongs to a connection that is in use.
auto program_network::inspect(const envelope& message) const -> std::optional<routed_packet> {
    const std::optional<tcp::packet_kind> kind = tcp_kind_of(message);
    if (!kind || kind == tcp::packet_kind::connect || kind == tcp::packet_kind::accept ||
        kind == tcp::packet_kind::reset)
        return std::nullopt;
    std::optional<wire::fields> content = intact_fields(message);
    if (!content) return std::nullopt;
    const bool is_own = message.source.node == node_;
    route key = arrival_route(
        is_own ? host_of(message.destination.node) : host_of(message.source.node, message),
        *content);
    if (is_own) std::swap(key.port, key.peer_port);
    const auto it = endpoints_.find(key);
    if (it == endpoints_.end()) return std::nullopt;
    const tcp::connection& connection = it->second.connection;
    if (!connection.is_established() && !connection.is_pending()) return std::nullopt;
    return routed_packet{
        key, {.kind = *kind, .sequence = content->sequence, .data = std::move(content->data)}};
}

bool program_network::fits(stream_action action, const envelope& message) const {
    if (action == stream_action::reset) return inspect(message).has_value();
    if (!has_wire_type<wire::tcp_data>(message) || message.source.node == node_) return false;
    const std::optional<routed_packet> found = inspect(message);
    return found && (action == stream_action::join || found->packet.data.size() > 1);
}

void program_network::alter_stream(stream_action action, const envelope& message,
                                   std::uint64_t bytes) {
    const std::optional<routed_packet> found = inspect(message);
    if (!found) return;
    if (action == stream_action::reset) {
        served_connection* const served = endpoints_.at(found->route).served.get();
        if (served != nullptr && served->recorder && message.source.node != node_)
            served->recorder->on_lost_bytes(found->packet.data);
        return resets_.push_back(found->route);
    }
    const std::uint64_t size = found->packet.data.size();
    alterations_[{found->route, found->packet.sequence}] = {
        action, bytes == 0 ? size / 2 : std::min(bytes, size - 1)};
}

void program_network::reset_connections(node_id peer, std::optional<std::uint64_t> rank) {
    std::vector<const endpoint_map::value_type*> open;
    for (const auto& each : endpoints_) {
        const auto& [key, end] = each;
        if (!end.connection.is_established() || end.connection.is_released()) continue;
        if (peer != node_id{} && key.peer_host != host_of(peer)) continue;
        if (std::ranges::find(resets_, key) != resets_.end()) continue;
        open.push_back(&each);
    }
    std::ranges::stable_sort(open, {}, [](const auto* it) { return it->second.serial; });
    if (rank && !open.empty()) open = {open[(*rank - 1) % open.size()]};
    for (const auto* const each : open) resets_.push_back(each->first);
}

}  // namespace partita::detail

bool partita::carries_data(const message_type& packet) {
    return packet.hash == message_type_of<detail::wire::tcp_data>.hash ||
           packet.hash == message_type_of<detail::wire::udp>.hash;
}

std::optional<partita::stream_part> partita::stream_part_in(const envelope& message) {
    namespace wire = detail::wire;
    const auto is = [&](const message_type& other) { return message.type->hash == other.hash; };
    const bool is_reset = is(message_type_of<wire::tcp_reset>);
    wire::fields packet;
    if (!(is_reset || is(message_type_of<wire::tcp_data>) ||
          is(message_type_of<wire::tcp_close>)) ||
        !decode(message.payload, packet))
        return std::nullopt;
    return stream_part{.from_port = packet.from_port,
                       .to_port = packet.to_port,
                       .has_data = !packet.data.empty(),
                       .is_reset = is_reset};
}
