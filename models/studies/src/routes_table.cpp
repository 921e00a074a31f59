// Calls between nodes that are not neighbours, for the talk's claim of 10,000 nodes.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tables.hpp"

namespace partita {
namespace {

struct route_ping {};
PARTITA_MESSAGE(route_ping)

struct route_echo {
    using accepts = messages<route_ping>;
    void on_message(context& self, const route_ping&) { self.reply(self.caller(), route_ping{}); }
};

/// Each node that is up calls a random one, all at the same time.
void add_round(const study_options& options, overlay_study& study, const std::string& label) {
    constexpr duration timeout = std::chrono::seconds(6);
    std::vector<node_id> live;
    for (const node_id each : study.names()) {
        if (study.nodes().find(each) != nullptr) live.push_back(each);
    }
    std::size_t ended = 0;
    std::size_t answered = 0;
    const std::uint64_t events = study.nodes().events_handled();
    for (const node_id each : live) {
        const actor_id target = actor_id::named(live[study.random().below(live.size())], "echo");
        study.nodes().find(each)->spawn_fiber("", [&, target](fiber_context& self) {
            answered += self.call<route_ping>(target, route_ping{}, timeout) ? 1 : 0;
            ++ended;
        });
    }
    study.nodes().run_until([&] { return ended == live.size(); }, time_point::max());
    const auto calls = static_cast<double>(live.size());
    options.add(label + ": answered, %", "100", 100, 100,
                100 * static_cast<double>(answered) / calls, 2);
    // A flood for each destination would take about four events for each node and call.
    options.add("  events for each call", "", 0, 300,
                static_cast<double>(study.nodes().events_handled() - events) / calls, 0);
}

}  // namespace

void make_routes(const study_options& options) {
    constexpr std::size_t cycles = 3;
    overlay_study study = study_of(options, "hyparview");
    warm_up(study, cycles);
    for (const node_id each : study.names()) study.nodes().find(each)->spawn<route_echo>("echo");
    add_round(options, study, "first calls");
    add_round(options, study, "other destinations");
    study.crash(0.2);
    study.run(1);
    add_round(options, study, "after a fifth has crashed");
}

}  // namespace partita
