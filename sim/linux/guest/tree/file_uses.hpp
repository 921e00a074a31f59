#pragma once

#include "inode.hpp"

// Reports who uses the files of the disk; see protocol/file_use_records.hpp. Until
// start_reporting_uses(), and outside a system call, these functions send nothing.
namespace partita::guest::tree {

/// Call during the boot. The function sends the position of a thread.
void set_position_sender(void (*)(const thread&));
void start_reporting_uses();
[[nodiscard]] bool reports_uses();
/// The number of system calls that have ended.
[[nodiscard]] std::uint64_t serial_of_call();
/// Call at the end of each system call.
void end_uses_of_call();

/// Call just before a request that may be a site.
void report_request();
void report_read(const directory_entry&, long offset, long bytes, long result);
void report_mapping(const directory_entry&);
void report_listing(const directory_entry&);
/// `path` is absolute, and `argument` is what the program has passed.
void report_look_up(std::string_view path, std::string_view argument, bool is_found);

}  // namespace partita::guest::tree
