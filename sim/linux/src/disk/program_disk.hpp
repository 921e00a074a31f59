#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <partita/processes/cut_write.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/runtime/block_volume.hpp>
#include <partita/runtime/volume_port.hpp>

#include "../../protocol/records.hpp"

namespace partita::detail {

class conversation;

/// Translates between the guest kernel's disk records and the node's volume.
class program_disk {
   public:
    /// `home` is the absolute working directory. While `is_killed` returns true, the program has
    /// not yet received its SIGKILL: its operations are not done, and the reply is -EINTR.
    /// The clock must exist until the node crashes.
    program_disk(volume_port&, clock_port& real_clock, const program&, const std::string& home,
                 std::function<bool()> is_killed);

    [[nodiscard]] const volume_port& volume() const { return volume_; }
    /// Whether nothing was ever stored.
    [[nodiscard]] bool is_blank() const { return volume_.is_blank(); }
    /// Sends the restore_* records of a boot.
    void restore(conversation&);
    /// Handles the last record of the conversation, which has subject::disk. If it has an answer,
    /// calls `before_answer` and sends that. `killable_job` is the one that the fault `kill` ends.
    /// Returns the write, if that has cut it.
    std::optional<cut_write> apply(const protocol::record&, job_id killable_job, conversation&,
                                   const std::function<void()>& before_answer);
    /// Makes all changes durable. This is not a site.
    /// Returns whether any change was not durable yet.
    bool sync_all();

    /// Whether a request has failed or been shortened by the disk since the last call.
    [[nodiscard]] bool take_error() { return std::exchange(has_error_, false); }

    /// That a file had when it was created or mounted. Empty unless the program logs its calls.
    [[nodiscard]] std::string name_of(inode_number file) const {
        const auto name = names_.find(file);
        return name == names_.end() ? "" : name->second;
    }

   private:
    /// Returns the result for a reply.
    std::int64_t submit(const volume_request::any&, const shared_block& = nullptr);
    void follow_name(const volume_request::any&, inode_number result);
    void load(inode_number file, conversation&) const;

    volume_port& volume_;
    block_volume& blocks_;  // the same object
    duration sync_time_;
    std::function<bool()> is_killed_;
    bool has_error_ = false;
    bool keeps_names_;
    std::map<inode_number, std::string> names_;
};

}  // namespace partita::detail
