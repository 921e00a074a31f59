// A server on n1 hands out numbers. No number may be handed out twice.
#include <partita/cli/program.hpp>
#include <partita/partita.hpp>

#include <set>
#include <string>

namespace app {

using namespace partita;
using namespace std::chrono_literals;

struct reserve {
    int count = 0;
};
PARTITA_MESSAGE(reserve, count)
struct reserved {
    int first = 0;
};
PARTITA_MESSAGE(reserved, first)

class number_server {
   public:
    using accepts = messages<reserve>;
    explicit number_server(bool syncs) : syncs_(syncs) {}

    void on_message(context& self, const reserve& request) {
        const int first = parse_number<int>(self.storage().value_of("next").value_or("1")).value();
        self.storage().put("next", std::to_string(first + request.count));
        if (syncs_) self.storage().sync();  // a crash loses what is not synced
        self.reply(self.caller(), reserved{first});
    }

   private:
    bool syncs_;
};

response run_reserve(fiber_context& self, const command& request) {
    const reserve message{request.number<int>(0, 1, 1000)};
    const auto reply = self.call<reserved>(actor_id::named(node_id("n1"), "server"), message, 1s);
    return reply ? response::ok(std::to_string(reply->first)) : response::unknown("timeout");
}

std::optional<finding> numbers_are_unique(const evidence& trial) {
    std::set<int> numbers;
    for (const operation& each : trial.history) {
        if (each.command.name != "reserve" || each.response.kind != response_kind::ok) continue;
        const int first = parse_number<int>(each.response.value).value();
        for (int number = first; number < first + each.command.number<int>(0); ++number) {
            if (!numbers.insert(number).second)
                return finding{"duplicate", std::to_string(number) + " was handed out twice"};
        }
    }
    return std::nullopt;
}

application definition() {
    return define_application("starter")
        .about("a server that hands out unique numbers")
        .option({.name = "sync",
                 .usual = "yes",
                 .about = "syncs before it replies",
                 .choices = {"yes", "no"}})
        .on_start([](node& here, const settings& parameters) {
            if (here.id() == node_id("n1"))
                here.spawn<number_server>("server", parameters.is("sync", "yes"));
        })
        .command({.usage = "reserve COUNT", .run = run_reserve, .arguments = one_integer(1, 5)})
        .workload({"n2 reserve 1", "n3 reserve 2"})
        .always("unique", "no number is handed out twice", numbers_are_unique);
}

}  // namespace app

int main(int argc, char** argv) { return partita::run_program(argc, argv, {app::definition()}); }
