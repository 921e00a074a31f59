#pragma once

#include <partita/runtime/trial_resources.hpp>

#include "conversation_tree.hpp"

namespace partita::detail {

/// The records between the simulator and the guest kernel of one machine. While they are those of
/// an earlier trial, the answers come from the trial's cache, and the machine has no real process.
class conversation {
   public:
    /// Without a cache, all answers come from a new process.
    explicit conversation(trial_cache*);
    conversation(const conversation&) = delete;
    conversation& operator=(const conversation&) = delete;
    ~conversation();

    // These may buffer until the next receive(). Requires: the guest kernel waits for records.
    template <protocol::record_body Body>
    void send(const Body& body) {
        end_exchange();
        protocol::append_record(input_, body);
    }
    void send_encoded(std::string_view records);
    /// The record is valid until the next call of receive().
    [[nodiscard]] protocol::record receive();

   private:
    void begin_exchange();
    void end_exchange();
    void need_process();
    void stop_recording();

    trial_cache* cache_;
    std::shared_ptr<conversation_tree> tree_;  // null without a cache
    tree_position position_;                   // has no strand unless exchanges are recorded
    std::unique_ptr<guest_process> process_;

    // The current exchange.
    std::string input_;
    bool has_begun_ = false;
    std::size_t cached_offset_ = 0;  // in its output, while there is no process
    std::string output_;
    exchange details_;
    std::chrono::nanoseconds start_{0};  // see real_time()
};

}  // namespace partita::detail
