// Runs one schedule without the command line, and prints the responses.
#include <partita/partita.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/run.hpp>

#include <iostream>

namespace app {

using namespace partita;
using namespace std::chrono_literals;

struct ping {};
PARTITA_MESSAGE(ping)

struct echo_server {
    using accepts = messages<ping>;
    static void on_message(context& self, const ping& request) {
        self.reply(self.caller(), request);
    }
};

response run_ping(fiber_context& self, const command&) {
    const auto reply = self.call<ping>(actor_id::named(node_id("n1"), "echo"), ping{}, 1s);
    return reply ? response::ok("pong") : response::unknown("timeout");
}

application definition() {
    return define_application("echo")
        .on_start([](node& here, const settings&) { here.spawn<echo_server>("echo"); })
        .command({.usage = "ping", .run = run_ping});
}

}  // namespace app

int main() {
    const auto schedule = partita::parse_schedule(R"(
        app echo nodes=2
        n2 ping
        n2 ping
        omit n2 -> n1 ping #2
    )");
    const partita::outcome outcome = partita::run(app::definition(), schedule.value());
    for (const partita::operation& each : outcome.history) std::cout << each.response.value << '\n';
}
