#pragma once

#include <deque>
#include <map>
#include <vector>

#include "guest_process.hpp"

namespace partita::detail {

struct guest_packet {
    guest::record header;
    std::string data;
};

/// Carries a program's packets as messages. For TCP it adds sequence numbers, acknowledgements and
/// retransmission with the timeouts of Linux, but no flow control.
class guest_network {
   public:
    explicit guest_network(std::vector<network_host> hosts) : hosts_(std::move(hosts)) {}

    void send(context&, const guest_packet&);
    /// Handles a packet or the retransmission timer, and appends the packets for the program.
    [[nodiscard]] handling receive(context&, const envelope&, std::vector<guest_packet>& arrivals);
    /// Sends the acknowledgements that no packet has carried and sets the timer. Call last.
    void flush(context&);

   private:
    struct connection {
        std::uint64_t first = 0;         ///< the first sequence number
        std::uint64_t acknowledged = 0;  ///< the sequence number of unacknowledged.front()
        std::deque<guest_packet> unacknowledged;
        std::size_t unacknowledged_bytes = 0;
        std::uint64_t received = 0;
        std::map<std::uint64_t, guest_packet> early;
        bool owes_acknowledgement = false;
        int finishes = 0;  ///< sent and received
        int retries = 0;
        time_point last_attempt;

        [[nodiscard]] bool is_connecting() const;
        [[nodiscard]] time_point retry_time() const;
    };
    void transmit(context&, const guest_packet&, std::uint64_t sequence);
    void retransmit(context&, std::vector<guest_packet>& arrivals);

    std::vector<network_host> hosts_;
    std::map<guest::route, connection> connections_;
    time_point timer_time_ = time_point::max();
    timer_id timer_;
};

}  // namespace partita::detail
