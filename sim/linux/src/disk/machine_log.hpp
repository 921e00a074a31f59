#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/file_log.hpp>

#include "../../protocol/records.hpp"

namespace partita::detail {

/// Adds the jobs of one boot, their reads and the callers of their disk operations to a recording.
class machine_log {
   public:
    /// `directory` is the real working directory. The references must outlive this.
    machine_log(file_recording&, node_id, const volume_port&, const std::string& directory);

    /// Adds the record that makes the guest kernel report the uses of files, if they are wanted.
    void add_request(std::string& records) const;
    /// Requires: the record is a `file_use`.
    void add_use(const protocol::record&, const std::vector<stack_frame>&);
    /// The volume has handled a record, so the caller that add_use() has named is out of date.
    void end_request() { recording_.origin.reset(); }
    /// Programs have used this file of the real machine.
    void add_input(std::string_view real_file);

    void start_job(job_id, const program&, const std::vector<std::string>& command,
                   bool is_program);
    void add_job_input(job_id, std::string_view bytes);
    void add_job_output(job_id, output_stream, std::string_view bytes);
    void end_job(job_id, int status, bool is_by_fault);

   private:
    [[nodiscard]] logged_job& job_of(job_id job) { return recording_.log.jobs[jobs_.at(job)]; }
    [[nodiscard]] std::uint64_t index_of(const std::vector<stack_frame>&);

    file_recording& recording_;
    node_id node_;
    const volume_port& volume_;
    bool logs_calls_;
    std::map<job_id, std::size_t> jobs_;  // indices in the log
    std::map<std::vector<std::string>, std::uint64_t> stacks_;
};

}  // namespace partita::detail
