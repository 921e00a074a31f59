#include <array>
#include <memory>
#include <string>
#include <vector>

#include <partita/sim/world.hpp>

#include "actor_memory.hpp"
#include "all_to_all.hpp"
#include "floor/floor.hpp"
#include "ping_pong.hpp"
#include "report.hpp"
#include "sim_peer.hpp"
#include "walks.hpp"

// Measures messages between actors through the whole runtime: spawning, addressing, encoding,
// interposition, network, event queue, trace hash and decoding. An iteration is one batch of
// messages in a world that runs indefinitely.

namespace partita::bench {
namespace {

constexpr int batch_size = 10'000;

template <typename Simulator>
void run_batches(benchmark::State& state, Simulator& simulator) {
    for (int warmup = 0; warmup < batch_size; ++warmup) simulator.step();
    for (auto iteration : state) {
        for (int message = 0; message < batch_size; ++message) simulator.step();
    }
    state.SetItemsProcessed(state.iterations() * batch_size);
}

std::size_t pairs_of(const benchmark::State& state) {
    return static_cast<std::size_t>(state.range(0));
}

void handlers(benchmark::State& state) {
    ping_pong_world world({.pairs = pairs_of(state)});
    run_batches(state, world);
}
void fibers(benchmark::State& state) {
    ping_pong_world world({.pairs = pairs_of(state), .fibers = true});
    run_batches(state, world);
}
void handlers_with_interposer(benchmark::State& state) {
    ping_pong_world world({.pairs = pairs_of(state), .interposer = true});
    run_batches(state, world);
}
void handlers_random_latency(benchmark::State& state) {
    ping_pong_world world({.pairs = pairs_of(state), .random_latency = true});
    run_batches(state, world);
}
void handlers_all_to_all(benchmark::State& state) {
    all_to_all_world world(static_cast<std::size_t>(state.range(0)), false);
    run_batches(state, world);
}
void fibers_all_to_all(benchmark::State& state) {
    all_to_all_world world(static_cast<std::size_t>(state.range(0)), true);
    run_batches(state, world);
}
void handlers_walks(benchmark::State& state) {
    walks_world world(static_cast<std::size_t>(state.range(0)));
    run_batches(state, world);
}
void floor_handlers(benchmark::State& state) {
    floor_simulator floor(pairs_of(state), floor_simulator::actors::handlers);
    run_batches(state, floor);
}
void floor_fibers(benchmark::State& state) {
    floor_simulator floor(pairs_of(state), floor_simulator::actors::fibers);
    run_batches(state, floor);
}

BENCHMARK(floor_handlers)->ArgName("pairs")->Arg(1)->Arg(64)->Arg(5'000);
BENCHMARK(handlers)->ArgName("pairs")->Arg(1)->Arg(64)->Arg(5'000);
BENCHMARK(handlers_with_interposer)->ArgName("pairs")->Arg(64);
BENCHMARK(handlers_random_latency)->ArgName("pairs")->Arg(64);
BENCHMARK(handlers_all_to_all)->ArgName("actors")->Arg(3)->Arg(16)->Arg(64);
BENCHMARK(fibers_all_to_all)->ArgName("actors")->Arg(3)->Arg(16)->Arg(64);
BENCHMARK(handlers_walks)->ArgName("actors")->Arg(1'000)->Arg(10'000);
BENCHMARK(floor_fibers)->ArgName("pairs")->Arg(1)->Arg(64)->Arg(5'000);
BENCHMARK(fibers)->ArgName("pairs")->Arg(1)->Arg(64)->Arg(5'000);

// ---- memory ------------------------------------------------------------------------------------

template <typename Measure>
void report_measured_memory(benchmark::State& state, const Measure& measure) {
    for (auto iteration : state) {
        const auto usage = measure_in_child(measure);
        if (!usage) return state.SkipWithError("the measuring process died");
        state.counters["bytes_per_actor"] = usage->bytes_per_actor;
        state.counters["peak_mib"] = usage->peak_mib;
        state.counters["start_s"] = usage->start_s;
        state.counters["teardown_s"] = usage->teardown_s;
    }
}
void report_memory(benchmark::State& state, const actor_population& population) {
    report_measured_memory(state, [&] { return detail::measure(population); });
}
void memory_walks(benchmark::State& state) {
    report_measured_memory(state, [&] { return detail::measure_walks(pairs_of(state)); });
}
void memory_handlers(benchmark::State& state) {
    report_memory(state, {.actors = 1'000'000, .nodes = static_cast<std::size_t>(state.range(0))});
}
void memory_fibers(benchmark::State& state) {
    report_memory(
        state,
        {.actors = 100'000, .nodes = static_cast<std::size_t>(state.range(0)), .fibers = true});
}
BENCHMARK(memory_walks)
    ->ArgName("actors")
    ->Arg(1'000)
    ->Arg(10'000)
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond);
BENCHMARK(memory_handlers)
    ->ArgName("nodes")
    ->Arg(1'000)
    ->Arg(1'000'000)
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond);
BENCHMARK(memory_fibers)
    ->ArgName("nodes")
    ->Arg(100)
    ->Arg(100'000)
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond);

// ---- targets -----------------------------------------------------------------------------------

std::optional<double> millions(std::optional<double> rate) {
    return rate ? std::optional(*rate / 1e6) : std::nullopt;
}

std::vector<performance_target> make_targets(measurements& results) {
    add_peer_results(results, {"sim_peer_simgrid", "constant", "messages"});
    std::vector<performance_target> targets{
        {"handler actors, 64 pairs: messages per second",
         millions(results.median("handlers/pairs:64")), 5, false, "M/s"},
        {"fiber actors, 64 pairs: messages per second", millions(results.median("fibers/pairs:64")),
         3, false, "M/s"},
        {"handler actors: rate of 64 pairs / of 1",
         results.ratio("handlers/pairs:64", "handlers/pairs:1"), 0.4, false, "x"},
        {"fiber actors: rate of 64 pairs / of 1",
         results.ratio("fibers/pairs:64", "fibers/pairs:1"), 0.4, false, "x"},
        {"handler actors: rate of 5,000 pairs / of 1",
         results.ratio("handlers/pairs:5000", "handlers/pairs:1"), 0.2, false, "x"},
        {"fiber actors: rate of 5,000 pairs / of 1",
         results.ratio("fibers/pairs:5000", "fibers/pairs:1"), 0.2, false, "x"},
        {"a million handlers, 1,000 nodes: peak",
         results.median("memory_handlers/nodes:1000", "peak_mib"), 4'096, true, "MiB"},
        {"a million handlers, a node each: peak",
         results.median("memory_handlers/nodes:1000000", "peak_mib"), 4'096, true, "MiB"},
        {"100,000 fibers, 100 nodes: peak", results.median("memory_fibers/nodes:100", "peak_mib"),
         4'096, true, "MiB"},
        {"100,000 fibers, a node each: peak",
         results.median("memory_fibers/nodes:100000", "peak_mib"), 4'096, true, "MiB"},
    };
    for (const std::string actors : {"1000", "10000"}) {
        const std::string peer_name = "constant_walks/actors:" + actors;
        targets.push_back({"handlers_walks/actors:" + actors + " / SimGrid's " + peer_name,
                           results.ratio("handlers_walks/actors:" + actors, peer_name), 5, false,
                           "x"});
        const auto bytes = results.median("memory_walks/actors:" + actors, "bytes_per_actor");
        const auto peer_bytes = results.median(peer_name, "bytes_per_actor");
        targets.push_back({"the same: bytes per actor",
                           bytes && peer_bytes ? std::optional(*bytes / *peer_bytes) : std::nullopt,
                           0.2, true, "x"});
    }
    for (const std::string actor_kind : {"handlers", "fibers"}) {
        const auto compare_with_peer = [&](const std::string& suffix,
                                           const std::string& peer_name) {
            targets.push_back({actor_kind + suffix + " / SimGrid's " + peer_name,
                               results.ratio(actor_kind + suffix, peer_name), 10, false, "x"});
        };
        compare_with_peer("/pairs:64", "constant_ping_pong");
        compare_with_peer("/pairs:1", "constant_ping_pong");
        for (const std::string actors : {"3", "16", "64"}) {
            compare_with_peer("_all_to_all/actors:" + actors,
                              "constant_all_to_all/actors:" + actors);
        }
    }
    return targets;
}

/// Prints the time per message of Partita and of the floor, and their ratio.
void print_floor(const measurements& results) {
    std::printf("\n%-28s %10s %10s %8s\n", "ns per message", "Partita", "floor", "ratio");
    for (const std::string actor_kind : {"handlers", "fibers"}) {
        for (const std::string pairs : {"/pairs:1", "/pairs:64", "/pairs:5000"}) {
            const auto partita_rate = results.median(actor_kind + pairs);
            const auto floor_rate = results.median("floor_" + actor_kind + pairs);
            if (!partita_rate || !floor_rate) continue;
            std::printf("%-28s %10.1f %10.1f %7.2fx\n", (actor_kind + pairs).c_str(),
                        1e9 / *partita_rate, 1e9 / *floor_rate, *floor_rate / *partita_rate);
        }
    }
}

}  // namespace
}  // namespace partita::bench

int main(int argc, char** argv) {
    using namespace partita::bench;
    return run_suite(argc, argv, [](measurements& results) {
        auto targets = make_targets(results);
        print_floor(results);
        return targets;
    });
}
