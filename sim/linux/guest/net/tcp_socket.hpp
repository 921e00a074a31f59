#pragma once

#include <list>

#include <protocol/thread_records.hpp>

#include "../base/byte_queue.hpp"
#include "ip_socket.hpp"

namespace partita::guest {

/// Sees a write to a socket of the same machine before its peer does, and returns what happens to
/// the bytes. It must set protocol::loopback_write::thread.
using loopback_observer = protocol::loopback_fault (*)(protocol::loopback_write, std::string_view);
/// Call during the boot.
void set_loopback_observer(loopback_observer);

/// A TCP socket. It exchanges a few events with its peer: data, the end of the stream, a reset, and
/// free space. To another node they travel as records, and the simulator runs the protocol. To a
/// socket of this node they are calls of the on_ functions.
///
/// tcp_connections.cpp begins and ends connections; tcp_socket.cpp transfers their data, and
/// tcp_loopback.cpp applies faults to it within the machine.
class tcp_socket final : public ip_socket {
   public:
    tcp_socket(int address_family, unsigned owner);
    ~tcp_socket() override;

    long connect(const socket_address&) override;
    long listen(std::size_t queue_max) override;
    result<std::shared_ptr<socket>> accept() override;
    long shutdown(int direction) override;
    [[nodiscard]] result<socket_address> peer_name(bool even_if_ended) const override;

    long send_message(io_buffer&, const socket_message&) override;
    long receive_message(io_buffer&, socket_message&) override;
    unsigned events() override;
    long control(unsigned request, long argument) override;
    long set_option(option_name, std::string_view value) override;
    result<std::string> option(option_name) override;

    [[nodiscard]] bool is_listening() const override { return phase_ == phase::listening; }
    [[nodiscard]] long unread_bytes() const override;
    [[nodiscard]] long unsent_bytes() const override;
    [[nodiscard]] int linux_state() const override;

    /// Handles a record of the simulator about TCP.
    static void receive_record(const protocol::record&);

   private:
    enum class phase { closed, listening, connecting, connected };
    /// What the next connect() finds. It reports the end of a handshake once.
    enum class attempt { none, unreported, reported };

    /// Repeats a handshake that gets no answer and does not involve the simulator.
    struct handshake_timer final : timer {
        explicit handshake_timer(tcp_socket& client) : target(client) {}
        void on_expiry() override { target.try_handshake(); }
        tcp_socket& target;
    };

    struct arrival_timer final : timer {
        explicit arrival_timer(tcp_socket& receiver) : target(receiver) {}
        void on_expiry() override { target.receive_delayed(false); }
        tcp_socket& target;
    };

    /// The last byte that was sent with MSG_OOB. It stays in the buffer until reading passes it.
    struct urgent_byte {
        std::size_t offset = 0;
        bool is_read = false;
    };

    struct data_count {
        long bytes = 0;
        long segments = 0;
        long last_time = 0;  ///< at first that of the handshake
    };
    /// For TCP_INFO.
    struct traffic_counts {
        data_count sent;
        data_count received;
        long last_acknowledgement = 0;
        bool is_client = false;
    };

    /// The listeners that Linux prefers for a destination; several only with SO_REUSEPORT.
    static std::vector<tcp_socket*> listeners_for(const ip_endpoint&);
    static tcp_socket* find_listener(const ip_flow&);
    /// Reports to the simulator whether other nodes can connect to the port.
    static void announce_port(std::uint16_t);
    void stop_listening();
    /// Queues a new connection for accept().
    tcp_socket& admit(const ip_flow&);

    long begin_connection(const socket_address&);
    void try_handshake();
    void enter_flow(const ip_flow&);
    void announce_options();
    /// Ends the connection at this end, without an event for the peer.
    void detach();
    void abort();
    /// Makes the socket usable for another connection.
    void disconnect();
    void finish();

    void on_connected();
    /// The bytes are already in `received_`.
    void on_data(long bytes);
    void on_finish();
    void on_reset(int error);
    void on_space();

    /// Lets the local peer read the last `count` bytes of one of its two queues, now or later.
    void deliver_locally(std::size_t count);
    /// Without `takes_all`, the rest of a split write keeps waiting.
    void receive_delayed(bool takes_all);

    long transmit(io_buffer&, std::size_t limit);
    long receive_stream(io_buffer&, const socket_message&);
    long receive_urgent(io_buffer&, socket_message&);
    void consume(std::size_t count);
    /// Requests on_space() if the socket is not writable.
    void await_space();
    [[nodiscard]] bool has_space() const;
    [[nodiscard]] std::size_t hidden_bytes() const;
    [[nodiscard]] std::size_t wanted_bytes() const;
    [[nodiscard]] int segment_bytes() const;
    [[nodiscard]] long segments_for(long bytes) const;
    void count_data(data_count&, long bytes) const;
    [[nodiscard]] std::string statistics() const;

    phase phase_ = phase::closed;
    attempt attempt_ = attempt::none;

    std::list<std::shared_ptr<tcp_socket>> unaccepted_;
    std::size_t queue_max_ = 0;

    bool is_remote_ = false;
    tcp_socket* local_peer_ = nullptr;  // null once it is closed
    handshake_timer handshake_timer_{*this};
    int handshakes_ = 0;
    bool has_announced_options_ = false;
    bool uses_reno_ = false;

    std::optional<traffic_counts> traffic_;  // from the end of the handshake
    byte_queue received_;
    std::uint32_t connection_ = 0;  // numbers the connections within the machine
    // What a fault keeps from arriving, with all that the local peer has sent since.
    byte_queue delayed_;
    std::size_t first_delayed_bytes_ = 0;  // unless 0, these arrive before the others
    bool is_finish_delayed_ = false;
    arrival_timer arrival_timer_{*this};
    std::optional<urgent_byte> urgent_;
    long unacknowledged_ = 0;  // bytes that the simulator holds
    bool awaits_space_ = false;
    bool has_sent_finish_ = false;
    bool has_received_finish_ = false;
    bool has_finished_first_ = false;
};

}  // namespace partita::guest
