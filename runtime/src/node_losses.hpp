#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include <partita/runtime/delivery.hpp>
#include <partita/runtime/envelope.hpp>

#include "deadline_timer.hpp"

namespace partita::detail {

class live_node;

/// Passes `undelivered` to the actors whose messages this thread has lost. Notices are counted for
/// a moment first, so that they cannot flood a link, nor make a sender that retries spin. Those for
/// other nodes are sent reliably.
class node_losses {
   public:
    explicit node_losses(live_node& home) : home_(home) {}

    void notify(actor_id sender, const undelivered&);
    /// Returns false if the message is neither a report of another thread nor the timer.
    [[nodiscard]] static bool handle(live_node&, const envelope&);

   private:
    /// The sender, and the destination, type and reason of its messages.
    using subject = std::tuple<actor_id, actor_id, std::string, std::string>;

    struct tally {
        std::uint64_t count = 0;
        event_id cause{};  // of the first
    };

    void notify_here(actor_id sender, const undelivered&, std::uint64_t count);
    void send_reports();
    void report_later();

    live_node& home_;
    std::map<subject, tally> unreported_;
    deadline_timer timer_;
};

}  // namespace partita::detail
