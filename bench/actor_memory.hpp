#pragma once

#include <malloc.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <partita/sim/world.hpp>

#include "ping_pong.hpp"
#include "walks.hpp"

namespace partita::bench {

/// Actors of one world, spread evenly over nodes, all waiting for a message.
struct actor_population {
    std::size_t actors = 0;
    std::size_t nodes = 1;
    bool fibers = false;
};

struct actor_memory {
    double bytes_per_actor = 0;
    double peak_mib = 0;
    double start_s = 0;
    double teardown_s = 0;
};

namespace detail {

/// Returns the value of a field of /proc/self/status in KiB, or 0 if the field is missing.
inline double status_kib(const std::string& name) {
    std::ifstream status("/proc/self/status");
    for (std::string word; status >> word;) {
        double value = 0;
        if (word == name && status >> value) return value;
    }
    return 0;
}

inline double seconds_since(std::chrono::steady_clock::time_point start) {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

struct listener {
    using accepts = messages<ping>;
    void on_message(context&, const ping&) {}
};

inline void populate(world& simulation, const actor_population& population) {
    std::vector<node_id> nodes;
    for (std::size_t number = 1; number <= population.nodes; ++number) {
        nodes.emplace_back(std::string("n").append(std::to_string(number)));
    }
    simulation.start(nodes, [&](node& here) {
        for (std::size_t actor = 0; actor < population.actors / population.nodes; ++actor) {
            if (population.fibers) {
                here.spawn_fiber("", [](fiber_context& self) { (void)self.receive<ping>(); });
            } else {
                here.spawn<listener>("");
            }
        }
    });
}

/// Measures memory after the same number of messages as the SimGrid random-walk benchmark.
inline actor_memory measure_walks(std::size_t actors) {
    constexpr int messages = 200'000;
    actor_memory usage;
    malloc_trim(0);
    const double baseline_kib = status_kib("VmRSS:");
    const auto start = std::chrono::steady_clock::now();
    walks_world simulation(actors);
    usage.start_s = seconds_since(start);
    for (int remaining = messages; remaining > 0; --remaining) simulation.step();
    usage.bytes_per_actor =
        (status_kib("VmRSS:") - baseline_kib) * 1024 / static_cast<double>(actors);
    usage.peak_mib = status_kib("VmHWM:") / 1024;
    return usage;
}

inline actor_memory measure(const actor_population& population) {
    actor_memory usage;
    malloc_trim(0);  // releases memory that earlier benchmarks freed
    const double baseline_kib = status_kib("VmRSS:");
    auto space = std::make_unique<workspace>();
    world_options options;
    options.detail = trace_detail::notes;
    auto start = std::chrono::steady_clock::now();
    auto simulation = std::make_unique<world>(options, *space);
    populate(*simulation, population);
    usage.start_s = seconds_since(start);
    usage.bytes_per_actor =
        (status_kib("VmRSS:") - baseline_kib) * 1024 / static_cast<double>(population.actors);
    start = std::chrono::steady_clock::now();
    simulation.reset();
    usage.teardown_s = seconds_since(start);
    usage.peak_mib = status_kib("VmHWM:") / 1024;
    return usage;
}

}  // namespace detail

/// Measures in a separate process to isolate its memory use. Returns nothing if the process died.
template <typename Measure>
std::optional<actor_memory> measure_in_child(const Measure& measure) {
    int pipe_ends[2];
    if (pipe(pipe_ends) != 0) return std::nullopt;
    std::fflush(nullptr);
    const pid_t child = fork();
    if (child < 0) return std::nullopt;
    if (child == 0) {
        const actor_memory usage = measure();
        const bool write_succeeded = write(pipe_ends[1], &usage, sizeof usage) == sizeof usage;
        _exit(write_succeeded ? 0 : 1);
    }
    close(pipe_ends[1]);
    actor_memory usage;
    const bool read_succeeded = read(pipe_ends[0], &usage, sizeof usage) == sizeof usage;
    close(pipe_ends[0]);
    int status = 0;
    waitpid(child, &status, 0);
    if (!read_succeeded || !WIFEXITED(status) || WEXITSTATUS(status) != 0) return std::nullopt;
    return usage;
}

}  // namespace partita::bench
