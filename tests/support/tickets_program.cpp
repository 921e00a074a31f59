// The actors of the test of entrances: a server that must not issue a ticket twice. It syncs its
// counter only in the build with PARTITA_TEST_FIXED=1.

#include <optional>
#include <set>
#include <string>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>

namespace tickets {

using namespace partita;
using namespace std::chrono_literals;

constexpr bool syncs = PARTITA_TEST_FIXED != 0;

struct take {};
PARTITA_MESSAGE(take)
struct ticket {
    int number = 0;
};
PARTITA_MESSAGE(ticket, number)

struct server {
    using accepts = messages<take>;

    void on_message(context& self, const take&) const {
        const int number = parse_number<int>(self.storage().value_of("next").value_or("1")).value();
        self.storage().put("next", std::to_string(number + 1));
        if (syncs) self.storage().sync();
        self.reply(self.caller(), ticket{number});
    }
};

response run_take(fiber_context& self, const command&) {
    const auto reply = self.call<ticket>(actor_id::named(node_id("n1"), "server"), take{}, 1s);
    return reply ? response::ok(std::to_string(reply->number)) : response::unknown("timeout");
}

std::optional<finding> repeated_ticket(const evidence& trial) {
    std::set<std::string> numbers;
    for (const operation& each : trial.history) {
        if (each.response.kind == response_kind::ok && !numbers.insert(each.response.value).second)
            return finding{"repeated ticket", each.response.value + " was issued twice"};
    }
    return std::nullopt;
}

application definition() {
    return define_application("tickets")
        .on_start([](node& here, const settings&) {
            if (here.id() == node_id("n1")) here.spawn<server>("server");
        })
        .command({.usage = "take", .run = run_take, .arguments = no_arguments()})
        .workload({"n2 take", "n3 take"})
        .always("unique", "no ticket is issued twice", repeated_ticket);
}

}  // namespace tickets

int main(int argc, char** argv) {
    return partita::run_program(argc, argv, {tickets::definition()});
}
