// Measures the cost of an overlay of NODES nodes: they join in turn, run for some cycles, and one
// flood reaches them all. All nodes join within five cycles. Members keep running during the joins,
// so with a fixed pause ten times the nodes would do a hundred times the work. Each process
// measures one size, to isolate its memory use.
// usage: overlay_growth NODES [OVERLAY [CYCLES]]

#include <cstdio>
#include <cstdlib>
#include <string>

#include <partita/studies/overlay_study.hpp>
#include <partita/text/number.hpp>

#include "growth/usage.hpp"

namespace {

constexpr partita::duration join_period = std::chrono::seconds(50);

int report_error(const std::string& message) {
    (void)std::fprintf(stderr, "overlay_growth: %s\n", message.c_str());
    return 2;
}

}  // namespace

int main(int argc, char** argv) {
    using namespace partita;
    using namespace partita::bench;
    constexpr std::uint64_t nodes_max = 10'000'000;
    constexpr std::size_t cycles_max = 1'000'000;
    if (argc < 2 || argc > 4) return report_error("expected NODES [OVERLAY [CYCLES]]");
    const auto nodes = parse_number<std::uint64_t>(argv[1], 2, nodes_max);
    if (!nodes) return report_error("NODES: expected a number from 2 to 10000000");
    const auto overlay_choice = parse_overlay(argc >= 3 ? argv[2] : "hyparview");
    if (!overlay_choice) return report_error(overlay_choice.error());
    const auto cycles = parse_number<std::size_t>(argc == 4 ? argv[3] : "10", 0, cycles_max);
    if (!cycles) return report_error("CYCLES: expected a number from 0 to 1000000");

    overlay_study study(
        {.nodes = *nodes, .overlay = [&](const peer_spec& self, std::uint64_t incarnation) {
             return make_overlay(*overlay_choice, self, incarnation);
         }});
    study.join_all(overlay_study::contact::first, join_period / static_cast<std::int64_t>(*nodes));
    const double join_seconds = processor_seconds();
    study.run(*cycles);
    const std::size_t reached_count = study.flood().delivered;
    if (reached_count != *nodes)
        return report_error("a flood reached only " + std::to_string(reached_count) + " nodes");
    std::printf(
        "{\"nodes\": %llu, \"join_seconds\": %.3f, \"seconds\": %.3f, \"mebibytes\": %.1f}\n",
        static_cast<unsigned long long>(*nodes), join_seconds, processor_seconds(),
        peak_mebibytes());
    return 0;
}
