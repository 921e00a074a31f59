#pragma once

#include <list>
#include <set>

#include "ip_socket.hpp"

namespace partita::guest {

class udp_socket final : public ip_socket {
   public:
    udp_socket(int address_family, unsigned owner);

    long connect(const socket_address&) override;
    long shutdown(int direction) override;
    [[nodiscard]] result<socket_address> peer_name(bool even_if_ended) const override;

    long send_message(io_buffer&, const socket_message&) override;
    long receive_message(io_buffer&, socket_message&) override;
    unsigned events() override;
    long set_option(option_name, std::string_view value) override;
    result<std::string> option(option_name) override;

    [[nodiscard]] long unread_bytes() const override;
    [[nodiscard]] int linux_state() const override;

    /// Handles a record of the simulator about datagrams.
    static void receive_record(const protocol::record&);

   private:
    static constexpr int usual_hop_limit = 64;

    struct packet {
        ip_flow flow;  ///< as the socket that holds it sees it
        std::string payload;
        int hop_limit = usual_hop_limit;
        int traffic_class = 0;
        long arrival = 0;
    };

    /// The socket that receives a unicast datagram, or null.
    static udp_socket* find_receiver(const ip_flow&);
    /// Returns false if no socket receives it.
    static bool deliver(packet);
    static void deliver_to_group(const packet&);

    [[nodiscard]] result<ip_flow> checked_flow(const socket_address&) const;
    static long apply_control(const control_message&, packet&);
    long transmit(packet);
    [[nodiscard]] bool accepts(const ip_flow&) const;
    /// Returns false if the receive buffer is full.
    bool enqueue(std::list<packet>& queue, packet);
    void dequeue(std::list<packet>& queue);
    void on_refusal(packet);
    long receive_refusal(io_buffer&, socket_message&);
    void add_controls(const packet&, socket_message&) const;
    long change_membership(const ip_address& group, bool joins);

    bool is_connected_ = false;
    std::list<packet> received_;
    std::list<packet> refused_;  // for MSG_ERRQUEUE
    std::size_t queued_bytes_ = 0;
    std::set<ip_address> groups_;
    in_addr multicast_source_{};
};

}  // namespace partita::guest
