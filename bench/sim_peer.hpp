#pragma once

#include <unistd.h>

#include <climits>
#include <cstdio>
#include <memory>
#include <sstream>
#include <string>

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
    const std::string command = "'" + program + "' --benchmark_format=csv 2>/dev/null </dev/null";
    const std::unique_ptr<FILE, int (*)(FILE*)> output(popen(command.c_str(), "r"), pclose);
    if (!output) return;
    char line[512];
    while (std::fgets(line, sizeof line, output.get()) != nullptr) {
        // name,iterations,real_time,cpu_time,time_unit,bytes_per_second,items_per_second,...
        if (line[0] != '"') continue;  // only the names of results are quoted
        std::istringstream fields(line);
        std::string field;
        std::string name;
        for (int column = 0; std::getline(fields, field, ','); ++column) {
            // ..., label, error_occurred, error_message, bytes_per_actor
            if (column == 10 && !field.empty()) {
                const std::string base_name = name.substr(0, name.find("/iterations:"));
                results.add(base_name.substr(0, base_name.find("/manual_time")), "bytes_per_actor",
                            std::stod(field));
            }
            if (column == 0) name = field.substr(1, field.find_last_not_of('"'));
            if (column == 6 && !field.empty() && name.starts_with(peer.prefix)) {
                const std::string base_name = name.substr(0, name.find("/iterations:"));
                results.add(base_name.substr(0, base_name.find("/manual_time")), "items_per_second",
                            std::stod(field));
                std::printf("SimGrid %-40s %14.0f %s/s\n", name.c_str(), std::stod(field),
                            peer.items.c_str());
            }
        }
    }
}

}  // namespace partita::bench
