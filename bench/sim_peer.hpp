#pragma once

#include <unistd.h>

#include <climits>
#include <cstdio>
#include <memory>
#include <string>

#include "peer_report.hpp"
#include "report.hpp"

namespace partita::bench {

/// Returns the path of the program `name` in the directory of this program.
inline std::string sibling_program_path(const std::string& name) {
    char path[PATH_MAX];
    const ssize_t size = readlink("/proc/self/exe", path, sizeof path);
    if (size <= 0) return name;
    const std::string self(path, static_cast<std::size_t>(size));
    return self.substr(0, self.rfind('/') + 1) + name;
}

/// A suite of the simulator that Partita is compared with.
struct peer_suite {
    std::string program;
    std::string prefix;  ///< selects the benchmarks to compare with
    std::string items;   ///< the unit of its rates, such as "messages"
};

/// Runs the peer, if it was built, and adds its results under its own benchmark names. The peer is
/// a separate program because SimGrid allows one engine per process and takes over contexts and
/// signals.
inline void add_peer_results(measurements& results, const peer_suite& peer) {
    const std::string program = sibling_program_path(peer.program);
    if (access(program.c_str(), X_OK) != 0) return;
    std::fflush(nullptr);
    const std::string command = "'" + program + "' --benchmark_format=json 2>/dev/null </dev/null";
    const std::unique_ptr<FILE, int (*)(FILE*)> output(popen(command.c_str(), "r"), pclose);
    if (!output) return;
    std::string report;
    for (int byte = 0; (byte = std::fgetc(output.get())) != EOF;) report += static_cast<char>(byte);
    const auto rows = read_peer_report(report, peer.program);
    if (!rows) {
        std::fprintf(stderr, "%s\n", rows.error().message.c_str());
        return;
    }
    for (const peer_row& row : *rows) {
        if (row.bytes_per_actor) results.add(row.name, "bytes_per_actor", *row.bytes_per_actor);
        if (!row.name.starts_with(peer.prefix)) continue;
        if (row.items_per_second) {
            results.add(row.name, "items_per_second", *row.items_per_second);
            std::printf("SimGrid %-40s %14.0f %s/s\n", row.name.c_str(), *row.items_per_second,
                        peer.items.c_str());
        } else {
            std::printf("SimGrid %-40s skipped: %s\n", row.name.c_str(), row.skip_reason.c_str());
        }
    }
}

}  // namespace partita::bench
