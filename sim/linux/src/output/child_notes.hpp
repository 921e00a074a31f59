#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <partita/processes/process_actor.hpp>

#include "../../protocol/machine_records.hpp"
#include "job_output.hpp"
#include "machine/machine_files.hpp"

/// The notes about processes that have failed, with their attached failures.
namespace partita::detail {

/// Notes the child_crash of a record `process_crashed`. A process that aborts has just printed why,
/// so `job` is the one that has printed last. It and `crash` may be null.
void note_child_crash(context&, const protocol::record&, const job_output* job,
                      const crash_backtrace* crash, time_point now, const machine_files&);

/// Notes a child_finding or a program_finding for the first report of each process.
class finding_reader {
   public:
    /// For a record `sanitizer_output`.
    void add(context&, const protocol::record&, const machine_files&);
    /// The job has no processes any more, so a report that lacks its end counts too.
    void end_job(context&, job_id, const machine_files&);

   private:
    struct reporter {
        protocol::sanitizer_output origin;
        std::string program;
        job_output output{};
        bool is_noted = false;
    };

    static void note_finding(context&, reporter&, const machine_files&);

    std::map<std::int32_t, reporter> reporters_;  // by process
};

}  // namespace partita::detail
