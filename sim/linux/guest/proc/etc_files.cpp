// The files in /etc that describe the node instead of the real machine. They are ordinary files of
// the disk, so root can change and replace them.

#include <algorithm>

#include "../host/machine.hpp"
#include "../net/network.hpp"
#include "generated.hpp"

namespace partita::guest {
namespace {

std::vector<std::string> lines_in(std::string_view text) {
    std::vector<std::string> lines;
    while (!text.empty()) {
        lines.emplace_back(text.substr(0, text.find('\n')));
        text.remove_prefix(std::min(text.size(), lines.back().size() + 1));
    }
    return lines;
}

/// The machine's /etc/passwd or /etc/group with the line of `node`. The machine's own entry with
/// the number 1000 follows that line, so only a lookup by name finds it.
std::string with_usual_user(const char* path, std::string_view own_line) {
    constexpr std::string_view usual_number = ":1000:";
    std::string text;
    std::string same_number;
    for (const std::string& line : lines_in(read_machine_file(path))) {
        const std::size_t number = line.find(':', line.find(':') + 1);
        if (number == std::string::npos || line.starts_with("node:")) continue;
        const bool is_usual = std::string_view(line).substr(number).starts_with(usual_number);
        (is_usual ? same_number : text).append(line).append("\n");
    }
    return text.append(own_line).append(same_number);
}

std::string users_file() { return with_usual_user("/etc/passwd", "node:x:1000:1000::/:/bin/sh\n"); }
std::string groups_file() { return with_usual_user("/etc/group", "node:x:1000:\n"); }

/// A line without a password for each name. Only the real root could read the machine's passwords,
/// and a trial must not depend on who runs it.
std::string without_passwords(const std::string& accounts, std::string_view fields) {
    std::string text;
    for (const std::string& line : lines_in(accounts))
        text.append(line, 0, line.find(':')).append(fields);
    return text;
}

}  // namespace

void substitute_etc_files() {
    constexpr unsigned readable_mode = 0644;
    constexpr unsigned secret_mode = 0600;
    substitute_file("/etc/hosts", {readable_mode, hosts_file});
    substitute_file("/etc/resolv.conf", {readable_mode, resolver_file});
    substitute_file("/etc/hostname", {readable_mode, [] { return machine().host_name + "\n"; }});
    substitute_file("/etc/nsswitch.conf",
                    {readable_mode, []() -> std::string {
                         return "passwd: files\ngroup: files\nshadow: files\nhosts: files dns\n";
                     }});
    substitute_file("/etc/passwd", {readable_mode, users_file});
    substitute_file("/etc/group", {readable_mode, groups_file});
    substitute_file(
        "/etc/shadow",
        {secret_mode, [] { return without_passwords(users_file(), ":*:19000:0:99999:7:::\n"); }});
    substitute_file("/etc/gshadow",
                    {secret_mode, [] { return without_passwords(groups_file(), ":*::\n"); }});
    // The lock and the backups of useradd, which only the real root could open.
    for (const char* path :
         {"/etc/.pwd.lock", "/etc/passwd-", "/etc/group-", "/etc/shadow-", "/etc/gshadow-"})
        substitute_file(path, {secret_mode, [] { return std::string(); }});
}

}  // namespace partita::guest
