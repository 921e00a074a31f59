// One application in several versions, selected by the environment variable VERSION.

#include <cstdlib>
#include <string>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>

using namespace partita;
using namespace std::chrono_literals;

struct keep {};
PARTITA_MESSAGE(keep)
struct kept {};
PARTITA_MESSAGE(kept)

struct keeper {
    using accepts = messages<keep>;
    void on_message(context& self, const keep&) {
        self.note(kept{});
        self.reply(self.caller(), kept{});
    }
};

/// Before version 3, `n1 keep` responds ok without a reply from n2; from version 3 on it retries.
/// Version 5 renames the command.
application keeping(int version) {
    const auto ask = [version](fiber_context& self, const command&) {
        const actor_id other = actor_id::named(node_id("n2"), "keeper");
        while (!self.call<kept>(other, keep{}, 1s) && version >= 3) {
        }
        return response::ok();
    };
    const std::string name = version < 5 ? "keep" : "store";
    return define_application("keeping")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .on_start([](node& here, const settings&) { here.spawn<keeper>("keeper"); })
        .command({.usage = name, .run = ask, .arguments = no_arguments()})
        .workload({"n1 " + name})
        .always("kept", "ok means that n2 has it",
                [](const evidence& trial) -> std::optional<finding> {
                    if (!trial.trace.notes<kept>().empty()) return std::nullopt;
                    return finding{"ok but not kept", "n2 never got it"};
                });
}

int main(int argc, char** argv) {
    const char* const version = std::getenv("VERSION");
    return run_program(argc, argv, {keeping(version == nullptr ? 1 : std::atoi(version))});
}
