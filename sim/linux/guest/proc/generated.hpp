#pragma once

#include <optional>

#include "../files/file_tree.hpp"

// The files that describe the simulated machine and its processes.
namespace partita::guest {

/// Mounts /proc and /sys, and calls substitute_etc_files(). Call during the boot.
void mount_generated_files();
/// Gives the node its own users, hosts and resolver.
void substitute_etc_files();

/// A file of /proc/PID. `path` is the rest after that directory: empty, or such as `/fd/3`.
result<generated_file> process_file_at(process&, std::string_view path, bool with_content);
/// A file of /proc/net, with the rest of the path in the same form.
result<generated_file> network_file_at(std::string_view path);

/// Applies the table's row for this file, if it has one.
long enter_file_row(std::string_view name);
/// Removes the first name and its slash from a path such as `/fd/3`, and returns it.
std::string_view take_name(std::string_view& path);
/// Returns nothing unless the name is a decimal number without leading zeros.
std::optional<int> number_in(std::string_view name);

/// `0-3,6`.
std::string processor_list(unsigned long mask);

generated_file generated_text(std::string text, unsigned user = 0);
generated_file generated_link(std::string target, unsigned user = 0);
generated_file generated_directory(std::vector<std::string> names, unsigned user = 0);

}  // namespace partita::guest
