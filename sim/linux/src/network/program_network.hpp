#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/machine_port.hpp>

#include "../../protocol/network_records.hpp"
#include "calls/served_connection.hpp"
#include "tcp_connection.hpp"

namespace partita::detail {

/// The network stack of a machine. It turns the guest kernel's records into messages to other
/// nodes, and their messages into records. An event costs time only for the connections it affects.
class program_network {
   public:
    /// `seed` selects how connections cut and join writes. While `is_killed` returns true, a fault
    /// has ended the program but the guest kernel does not know yet, so what it sends is dropped.
    program_network(std::vector<network_host> hosts, std::uint64_t seed,
                    std::function<bool()> is_killed = {});

    /// Requires: the record is from the guest kernel, and has the subject `network`.
    void apply(context&, const protocol::record&);
    /// apply() may hold a write back to join it with the next one. Call this before any other
    /// effect of the program that has a site, so that both keep their order.
    void send_held(context&);
    /// Handles a packet or the timer, and returns not_accepted for other messages.
    [[nodiscard]] handling receive(context&, const envelope&);
    /// Sends what waits, including acknowledgements that no packet has carried, and sets the timer.
    /// Call last in each event. needs_guest() may be true afterwards.
    void flush(context&);

    /// Requires: the list begins with the earlier hosts; see move_host().
    void set_hosts(std::vector<network_host> hosts) { hosts_ = std::move(hosts); }
    /// Call if the actor outlives this.
    void cancel_timer(context&);

    /// Whether a queued record must reach the guest kernel now.
    [[nodiscard]] bool needs_guest() const { return needs_guest_; }
    /// Appends the queued records. Call before each run of the guest kernel.
    void take_records(std::string& out);

    // See machine_port. These may be called during any other call, and take effect in the next one.
    [[nodiscard]] bool fits(stream_action, const envelope&) const;
    void alter_stream(stream_action, const envelope&, std::uint64_t bytes);
    void reset_connections(node_id peer, std::optional<std::uint64_t> rank);

    // The same holds for those of call_port.
    [[nodiscard]] bool can_fail(proxy_fault, const envelope&) const;
    void fail_call(call_failure, const envelope&);
    void fail_calls(call_failure, node_id peer, bool enabled);
    /// Returns whether there was any.
    [[nodiscard]] bool end_hangs();
    /// Applies to the connections that it accepts from now on.
    void log_calls(std::shared_ptr<call_log> log) { log_ = std::move(log); }

   private:
    using route = protocol::route;
    using port_key = std::pair<std::uint16_t, std::uint16_t>;  ///< port and is_ipv6

    struct endpoint {
        tcp::connection connection;
        std::uint64_t serial = 0;          ///< older connections have lower ones
        time_point deadline = tcp::never;  ///< its entry in deadlines_
        time_point expiry = tcp::never;    ///< its last entry in expiries_
        bool is_passive = false;
        bool has_connected = false;  ///< of an active one
        bool awaits_accept = false;
        bool awaits_space = false;
        bool is_touched = false;                      ///< it is in touched_
        std::unique_ptr<served_connection> served{};  ///< null unless it is passive
    };
    using endpoint_map = std::map<route, endpoint>;
    using entry = endpoint_map::iterator;

    struct alteration {
        stream_action action = stream_action::split;
        std::uint64_t bytes = 0;
    };
    struct routed_packet {
        protocol::route route;
        tcp::packet packet;
    };

    void begin(context&);
    [[nodiscard]] bool is_killed() const { return is_killed_ && is_killed_(); }
    [[nodiscard]] std::uint16_t host_of(node_id) const;
    [[nodiscard]] std::uint16_t host_of(node_id, const envelope& packet) const;
    [[nodiscard]] std::optional<routed_packet> inspect(const envelope&) const;

    void connect(context&, const protocol::tcp_connect&);
    void listen(const protocol::tcp_listen&);
    void write(context&, const route&, std::string_view bytes);
    void apply_to_connection(context&, const protocol::record&);
    template <typename Change>
    void change(context&, const route&, Change);

    void receive_tcp(context&, const route&, tcp::packet);
    void receive_stray(context&, const route&, const tcp::packet&);
    void run_timers(context&);
    [[nodiscard]] bool has_room(const route&) const;

    [[nodiscard]] tcp::opening opening_for(const route&, std::uint32_t receive_bytes) const;
    entry add(const route&, tcp::connection);
    void forget(entry);
    void leave_accept_queue(entry);
    void touch(entry);
    void settle(context&, entry);
    /// Returns whether the connection may have more to send now.
    [[nodiscard]] bool report_changes(entry);
    void report_data(const route&, std::string_view);
    template <typename Body>
    void report(const Body& body, std::string_view data = {}) {
        protocol::append_record(records_, body, data);
        needs_guest_ = true;
    }
    void transmit(context&, const route&, tcp::packet);
    void complete_handshake(context&);
    void schedule(entry, time_point deadline);
    void set_timer(context&);

    // served_calls.cpp
    void begin_serving(entry);
    void log_broken_link(entry);
    [[nodiscard]] std::optional<call_failure> lasting_failure_of(const route&) const;
    void pass_on(entry, const relayed_bytes&);
    /// Removes from the changes what the program must not learn. Returns as report_changes().
    [[nodiscard]] bool relay_arrivals(entry, tcp::socket_changes&);
    /// Returns false if the bytes are to be sent as they are.
    [[nodiscard]] bool relay_write(entry, std::string_view bytes);
    /// The program has ended its stream, or closed its socket. Returns whether that has no effect.
    [[nodiscard]] bool hides_end(entry, bool is_closed);

    std::vector<network_host> hosts_;
    std::uint64_t seed_;
    std::function<bool()> is_killed_;
    node_id node_;
    time_point now_;

    endpoint_map endpoints_;
    std::uint64_t serials_ = 0;
    tcp::position forgotten_end_ = 0;  ///< above all positions of forgotten connections
    std::map<port_key, protocol::tcp_listen> listeners_;
    std::map<port_key, std::uint32_t> accept_queues_;  ///< their lengths
    std::optional<route> held_;                        ///< see send_held()
    std::optional<route> connected_;                   ///< see complete_handshake()
    std::vector<route> touched_;                       ///< since the last flush()

    std::set<std::pair<time_point, route>> deadlines_;
    std::deque<std::pair<time_point, route>> expiries_;
    time_point timer_time_ = tcp::never;
    timer_id timer_;

    std::vector<route> resets_;  ///< by faults, not yet applied
    std::map<std::pair<route, tcp::position>, alteration> alterations_;
    std::vector<std::pair<node_id, call_failure>> lasting_failures_;  ///< by caller, oldest first
    std::shared_ptr<call_log> log_;                                   ///< may be null

    std::string records_;
    bool needs_guest_ = false;
};

}  // namespace partita::detail
