// Runs the advertisement counter of "Scaling Lasp" on a client-server and a peer-to-peer overlay.
// Measures the total traffic, the traffic of the busiest node and the duration of a trial.

#include <benchmark/benchmark.h>

#include <algorithm>
#include <map>
#include <string>

#include <partita/applications/advertisement.hpp>
#include <partita/trials/run.hpp>

namespace {

using namespace partita;

/// Counts the payload bytes that each node sends, including membership messages.
class traffic_counter final : public observer {
   public:
    event_id record(const trace_event& event) override {
        if (event.kind != event_kind::send || event.message == nullptr) return {};
        bytes_by_node_[event.node] += event.message->payload.size();
        return {};
    }
    [[nodiscard]] double total() const {
        double sum = 0;
        for (const auto& [node, bytes] : bytes_by_node_) sum += static_cast<double>(bytes);
        return sum;
    }
    [[nodiscard]] double maximum() const {
        std::uint64_t bytes_max = 0;
        for (const auto& [node, bytes] : bytes_by_node_) bytes_max = std::max(bytes_max, bytes);
        return static_cast<double>(bytes_max);
    }

   private:
    std::map<node_id, std::uint64_t> bytes_by_node_;
};

/// Counts 1,000 impressions. Each client makes at most one per minute.
void count_to_a_thousand(benchmark::State& state, const char* overlay) {
    const application counter = advertisement::counter();
    const schedule workload{{counter.name,
                             {{"nodes", std::to_string(state.range(0))},
                              {"overlay", overlay},
                              {"threshold", "1000"},
                              {"every", "60s"}}},
                            {wait_step{std::chrono::minutes(45)}},
                            {}};
    for (auto _ : state) {
        traffic_counter traffic;
        const outcome trial =
            run(counter, workload,
                {.detail = trace_detail::notes, .record_sites = false, .listener = &traffic});
        if (trial.verdict != verdict::holds) state.SkipWithError("the counters did not converge");
        constexpr double million = 1e6;
        state.counters["MB_sent"] = traffic.total() / million;
        state.counters["MB_sent_by_the_busiest"] = traffic.maximum() / million;
    }
}

BENCHMARK_CAPTURE(count_to_a_thousand, client_server, "client-server")
    ->RangeMultiplier(2)
    ->Range(32, 2048)
    ->Arg(10'000)
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(count_to_a_thousand, hyparview, "hyparview")
    ->RangeMultiplier(2)
    ->Range(32, 2048)
    ->Arg(10'000)
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond);

}  // namespace
