#pragma once

#include <string>
#include <vector>

#include <partita/processes/process_actor.hpp>

#include "hosts.hpp"
#include "machine_files.hpp"

// What the guest kernel needs to know of this machine to start a command.
namespace partita::detail {

inline constexpr std::string_view usual_search_path =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The PATH of the user who runs Partita.
[[nodiscard]] std::string users_search_path();
/// The files of the program's machine. Only this function decides where a machine's root is.
[[nodiscard]] machine_files files_of(const program&, node_id self = {});
/// See the public function of this name.
[[nodiscard]] std::string directories_for(const std::vector<std::vector<std::string>>& commands,
                                          const machine_files&);
/// The part of check_program() that depends on the machine's files.
[[nodiscard]] result<void> check_program_files(const program&, const machine_files&);

/// `USER[:GROUP]` of the machine, or an empty text.
[[nodiscard]] const std::string& user_of(const program&);
[[nodiscard]] result<std::uint32_t> group_named(const machine_files&, const std::string& name);

/// See protocol::configure.
struct boot_mode {
    bool is_first = false;
    bool is_debugged = false;
};

/// Returns the `configure` record and those of the hosts.
[[nodiscard]] std::string configuration_records(const program&, const machine_files&, node_id self,
                                                boot_mode);

struct job_request {
    node_id node;
    job_id job = 0;
    bool is_program = false;
    std::string user{};     ///< see job_options
    job_id joined_job = 0;  ///< see protocol::start_job
    bool keeps_children = false;
};

/// Returns the `start_job` record for a command of the program's node.
[[nodiscard]] std::string job_record(const program&, const machine_files&,
                                     const std::vector<std::string>& command, const job_request&);

/// Appends as many job_input records as the bytes need.
void append_job_input(std::string& records, job_id, std::string_view bytes);

}  // namespace partita::detail
