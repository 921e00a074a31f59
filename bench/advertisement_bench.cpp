// The trade-off of the talk (Scaling Lasp): the same counter over a server and from peer to peer.
// Measures the traffic, in total and of the busiest node, and how long a trial takes.

#include <benchmark/benchmark.h>

#include <algorithm>
#include <map>
#include <string>

#include <partita/applications/advertisement.hpp>
#include <partita/trials/run.hpp>

namespace {

using namespace partita;

/// What each node sends, membership included.
class sent_bytes final : public observer {
   public:
    event_id record(const trace_event& event) override {
        if (event.kind != event_kind::send || event.message == nullptr) return {};
        by_node_[event.node] += event.message->payload.size();
        return {};
    }
    [[nodiscard]] double all() const {
        double sum = 0;
        for (const auto& [node, bytes] : by_node_) sum += static_cast<double>(bytes);
        return sum;
    }
    [[nodiscard]] double most() const {
        std::uint64_t found = 0;
        for (const auto& [node, bytes] : by_node_) found = std::max(found, bytes);
        return static_cast<double>(found);
    }

   private:
    std::map<node_id, std::uint64_t> by_node_;
};

/// A thousand impressions, one a client every minute at most.
void count_to_a_thousand(benchmark::State& state, const char* overlay) {
    const application counter = advertisement::counter();
    const schedule asked{{counter.name,
                          {{"nodes", std::to_string(state.range(0))},
                           {"overlay", overlay},
                           {"threshold", "1000"},
                           {"every", "60s"}}},
                         {wait_step{std::chrono::minutes(45)}},
                         {}};
    for (auto _ : state) {
        sent_bytes sent;
        const outcome done =
            run(counter, asked,
                {.detail = trace_detail::notes, .record_sites = false, .listener = &sent});
        if (done.verdict != verdict::holds) state.SkipWithError("not all agree in the end");
        constexpr double million = 1e6;
        state.counters["MB_sent"] = sent.all() / million;
        state.counters["MB_sent_by_the_busiest"] = sent.most() / million;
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
