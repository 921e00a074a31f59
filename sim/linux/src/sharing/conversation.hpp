#pragma once

#include <string>
#include <string_view>

#include <partita/runtime/trial_sharing.hpp>

#include "../../protocol/disk_records.hpp"
#include "conversation_tree.hpp"

namespace partita::detail {

/// The records between the simulator and the guest kernel of one machine. While they are those of
/// an earlier trial, the answers come from the trial's cache, and the machine has no real process.
class conversation {
   public:
    /// Without a cache, all answers come from a new process. `is_new`: the machine has neither
    /// crashed nor got files from elsewhere, so other trials probably begin in the same way.
    conversation(trial_cache*, std::string host, bool is_new);
    conversation(const conversation&) = delete;
    conversation& operator=(const conversation&) = delete;
    ~conversation();

    // These may buffer until the next receive(). Requires: the guest kernel waits for records.
    // Only send_content() may send a file_content.
    template <protocol::record_body Body>
    void send(const Body& body, std::string_view data = {}) {
        end_exchange();
        protocol::append_record(input_.bytes, body, data);
        limit_input();
    }
    void send_encoded(std::string_view records);
    void send_content(const protocol::file_content&, block_part);

    /// The record is valid until the next call of receive().
    [[nodiscard]] protocol::record receive();
    /// Contains the data of that record, or is null.
    [[nodiscard]] const shared_block& last_block() const { return last_block_; }

   private:
    /// See trial_sharing::keep_setup.
    [[nodiscard]] static std::string keep_setup(conversation_tree&);
    /// Returns why later trials cannot continue from here, or nothing.
    [[nodiscard]] std::string keep_own_setup();

    [[nodiscard]] sharing_phase phase() const {
        return is_new_ ? sharing_->phase : sharing_phase::other;
    }
    [[nodiscard]] bool has_room() const;
    [[nodiscard]] bool wants_snapshot() const;
    [[nodiscard]] block_part part_with(std::string_view bytes);
    void limit_input();
    void begin_exchange();
    void end_exchange();
    void need_process();
    protocol::fork_obstacle keep_snapshot(bool ends_setup);
    /// Ends the real process, and shares what it has answered.
    void finish();
    [[noreturn]] void give_up_cache();

    trial_cache* cache_;
    std::string host_;
    bool is_new_;
    std::shared_ptr<trial_sharing> sharing_;   // null without a cache
    std::shared_ptr<conversation_tree> tree_;  // the same
    bool is_recorded_ = false;
    tree_position position_;  // after the last exchange that is in the tree
    // Of the exchanges that it has added to the tree since the set-up.
    std::size_t added_bytes_ = 0;
    std::size_t added_data_bytes_ = 0;  // in blocks, also in those that the tree had
    std::chrono::nanoseconds added_cost_{0};
    running_machine machine_;
    bool is_after_start_ = false;  // the last record has ended what many trials share
    bool has_job_ended_ = false;   // since all threads last waited

    // The current exchange.
    record_list input_;
    bool has_begun_ = false;
    record_span cached_output_;  // the rest of it, while there is no process
    record_list output_;
    shared_block last_block_;
    exchange details_;
    std::chrono::nanoseconds start_{0};  // see real_time()
};

}  // namespace partita::detail
