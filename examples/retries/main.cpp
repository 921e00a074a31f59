// A registry on n1 gives each key a number. A client repeats its request for almost a minute, which
// is the bound of a command, and several clients work at once. The application is correct.
#include <partita/cli/program.hpp>
#include <partita/partita.hpp>

#include <chrono>
#include <map>
#include <optional>
#include <string>

namespace app {

using namespace partita;
using namespace std::chrono_literals;

struct enrol {
    char key = 0;
};
PARTITA_MESSAGE(enrol, key)
struct enrolled {
    int number = 0;
};
PARTITA_MESSAGE(enrolled, number)

/// The number of a key is its position in one stored value, so a repeated request changes nothing.
struct registry {
    using accepts = messages<enrol>;

    static void on_message(context& self, const enrol& request) {
        std::string keys(self.storage().value_of("keys").value_or(""));
        if (keys.find(request.key) == std::string::npos) {
            keys += request.key;
            self.storage().put("keys", keys);
        }
        self.storage().sync();
        self.reply(self.caller(), enrolled{static_cast<int>(keys.find(request.key))});
    }
};

constexpr int keys_max = 9;

response run_enrol(fiber_context& self, const command& request) {
    constexpr int attempts_max = 50;
    constexpr duration timeout = 1s;
    constexpr duration backoff = 100ms;
    const enrol message{static_cast<char>('0' + request.number<int>(0, 1, keys_max))};
    const actor_id server = actor_id::named(node_id("n1"), "registry");
    for (int attempt = 0; attempt < attempts_max; ++attempt) {
        self.sleep(backoff);
        if (const auto reply = self.call<enrolled>(server, message, timeout))
            return response::ok(std::to_string(reply->number));
    }
    return response::unknown("timeout");
}

std::optional<finding> numbers_match_keys(const evidence& trial) {
    std::map<std::string, std::string> numbers;  // by key
    std::map<std::string, std::string> keys;     // by number
    for (const operation& each : trial.history) {
        if (each.response.kind != response_kind::ok) continue;
        const std::string& key = each.command.arguments.front();
        const std::string& number = each.response.value;
        if (numbers.try_emplace(key, number).first->second != number)
            return finding{"renumbered", "the key " + key + " has two numbers"};
        if (keys.try_emplace(number, key).first->second != key)
            return finding{"duplicate", "two keys have the number " + number};
    }
    return std::nullopt;
}

application definition() {
    return define_application("retries")
        .about("a registry whose clients retry")
        .on_start([](node& here, const settings&) {
            if (here.id() == node_id("n1")) here.spawn<registry>("registry");
        })
        .command({.usage = "enrol KEY", .run = run_enrol, .arguments = one_integer(1, keys_max)})
        .workload({"n2 enrol 1", "n3 enrol 2"})
        .clients_most(3)
        .always("numbers", "each key has one number, and each number one key", numbers_match_keys);
}

}  // namespace app

int main(int argc, char** argv) { return partita::run_program(argc, argv, {app::definition()}); }
