#include <functional>
#include <map>
#include <string>
#include <vector>

#include <partita/applications/commit.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/run.hpp>

// Provides the runner that the command-line searches use.
#include <partita/workers/isolation.hpp>
#include "report.hpp"
#include "sim_peer.hpp"

// Measures exhaustive searches over the omissions or the orders of a commit protocol's messages.
// Times include setup and the certificate. An iteration is a whole search; an item is a trial.

namespace partita::bench {
namespace {

struct expected_counts {
    std::uint64_t trials = 0;
    std::uint64_t failing = 0;
};

enum class branching { dynamic_search, static_search };

certificate search(runner& trials, const schedule& base, branching strategy) {
    return strategy == branching::static_search ? exhaust_static(trials, base)
                                                : exhaust_dynamic(trials, base);
}

/// Returns false and fails the benchmark if the search did not produce the golden counts.
bool check_counts(benchmark::State& state, const certificate& result,
                  const expected_counts& expected) {
    if (result.trials == expected.trials && result.failing == expected.failing) return true;
    state.SkipWithError("the search did not find the golden counts");
    return false;
}

void exhaust(benchmark::State& state, const application& target, branching strategy,
             const expected_counts& expected) {
    const schedule base = undisturbed(target, {{"nodes", "4"}});
    for (auto iteration : state) {
        local_runner trials(target, fault_plan::of(fault_kind::omission));
        if (!check_counts(state, search(trials, base, strategy), expected)) return;
    }
    state.SetItemsProcessed(state.iterations() * static_cast<std::int64_t>(expected.trials));
}

void two_phase_dynamic(benchmark::State& state) {
    exhaust(state, commit::lampson_2pc(), branching::dynamic_search, {729, 19});
}
void two_phase_static(benchmark::State& state) {
    exhaust(state, commit::lampson_2pc(), branching::static_search, {4'096, 56});
}
void cooperative_static(benchmark::State& state) {
    exhaust(state, commit::bernstein_ctp(), branching::static_search, {4'096, 0});
}
void three_phase_dynamic(benchmark::State& state) {
    exhaust(state, commit::skeen_3pc(), branching::dynamic_search, {1'431, 367});
}
BENCHMARK(two_phase_dynamic)->Unit(benchmark::kMillisecond);
BENCHMARK(two_phase_static)->Unit(benchmark::kMillisecond);
BENCHMARK(cooperative_static)->Unit(benchmark::kMillisecond);
BENCHMARK(three_phase_dynamic)->Unit(benchmark::kMillisecond);

/// Searches every order in which the coordinator can receive votes and acknowledgements, like
/// search_peer_simgrid. With omissions in `plan`, this is the search of
/// `partita exhaust lampson-2pc --kinds order,omission`.
void search_orders(benchmark::State& state, fault_plan plan, const expected_counts& expected) {
    const application target = commit::lampson_2pc();
    const std::string nodes = std::to_string(state.range(0) + 1);
    const schedule base = undisturbed(target, {{"nodes", nodes}});
    plan.allow(fault_kind::order);
    plan.skips_unobservable = true;
    for (auto iteration : state) {
        local_runner trials(target, plan);
        if (!check_counts(state, exhaust_dynamic(trials, base), expected)) return;
    }
    state.SetItemsProcessed(state.iterations() * static_cast<std::int64_t>(expected.trials));
}
void two_phase_orders(benchmark::State& state) {
    search_orders(state, {}, {state.range(0) == 3 ? 36U : 576U, 0});
}
void two_phase_orders_and_losses(benchmark::State& state) {
    search_orders(state, fault_plan::of(fault_kind::omission), {28'224, 2'472});
}
BENCHMARK(two_phase_orders)->ArgName("participants")->Arg(3)->Arg(4)->Unit(benchmark::kMillisecond);
BENCHMARK(two_phase_orders_and_losses)
    ->ArgName("participants")
    ->Arg(4)
    ->Unit(benchmark::kMillisecond);

/// Runs one trial of the undisturbed schedule per iteration, reusing its memory.
void two_phase_trial(benchmark::State& state) {
    const application target = commit::lampson_2pc();
    local_runner trials(target, fault_plan::of(fault_kind::omission));
    trials.prepare(undisturbed(target, {{"nodes", "4"}}));
    for (auto iteration : state) {
        benchmark::DoNotOptimize(trials.run_prepared({}, wanted::offers));
    }
    state.SetItemsProcessed(state.iterations());
}
BENCHMARK(two_phase_trial);

/// Searches like `partita exhaust --jobs N`: trials run in worker processes, and one in 64 runs
/// twice. Uses wall-clock time to show the speedup from more cores.
void three_phase_static(benchmark::State& state) {
    const application target = commit::skeen_3pc();
    const schedule base = undisturbed(target, {{"nodes", "4"}});
    cli::isolation_options options;
    options.jobs = static_cast<std::size_t>(state.range(0));
    for (auto iteration : state) {
        cli::process_runner trials(target, fault_plan::of(fault_kind::omission), options);
        if (!check_counts(state, search(trials, base, branching::static_search), {262'144, 0}))
            return;
    }
    state.SetItemsProcessed(state.iterations() * 262'144);
    state.counters["seconds"] =
        benchmark::Counter(static_cast<double>(state.iterations()),
                           benchmark::Counter::kIsRate | benchmark::Counter::kInvert);
}
BENCHMARK(three_phase_static)
    ->ArgName("jobs")
    ->Arg(1)
    ->Arg(2)
    ->UseRealTime()
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond);

std::vector<performance_target> make_targets(measurements& results) {
    add_peer_results(results, {"search_peer_simgrid", "checker", "traces"});
    const auto thousands = [&](const std::string& name) {
        const auto rate = results.median(name);
        return rate ? std::optional(*rate / 1'000) : std::nullopt;
    };
    return {
        {"2PC dynamic: schedules per second per core", thousands("two_phase_dynamic"), 50, false,
         "k/s"},
        {"2PC static: schedules per second per core", thousands("two_phase_static"), 50, false,
         "k/s"},
        {"3PC dynamic: schedules per second per core", thousands("three_phase_dynamic"), 50, false,
         "k/s"},
        {"2PC, orders and losses: executions per second per core",
         thousands("two_phase_orders_and_losses/participants:4"), 25, false, "k/s"},
        {"2PC, orders: executions per second / traces of SimGrid's model checker",
         results.ratio("two_phase_orders/participants:4",
                       "checker_two_phase_orders/participants:4"),
         30, false, "x"},
        {"3PC static, two jobs: the whole search",
         results.median("three_phase_static/jobs:2", "seconds"), 10, true, "s"},
        {"3PC static: rate of two jobs / of one",
         results.ratio("three_phase_static/jobs:2", "three_phase_static/jobs:1"), 1.8, false, "x"},
    };
}

}  // namespace
}  // namespace partita::bench

int main(int argc, char** argv) {
    return partita::bench::run_suite(argc, argv, partita::bench::make_targets);
}
