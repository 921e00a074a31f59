#pragma once

#include <cstdint>
#include <set>
#include <string>

#include <partita/schedules/codec.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/rewrite.hpp>
#include <partita/trials/run.hpp>
#include <small_world.hpp>

namespace partita::test {

struct put {
    std::int64_t value = 0;
};
PARTITA_MESSAGE(put, value)
struct stored {
    std::int64_t value = 0;
};
PARTITA_MESSAGE(stored, value)

/// Notes each put that it receives, and replies to the sender.
struct store {
    using accepts = messages<put>;
    void on_message(context& self, const put& request) {
        self.note(number{request.value});
        self.reply(self.caller(), stored{request.value});
    }
};

/// The smallest application with a message to lose. `n1 put VALUE` calls the store of n2 with a 1 s
/// timeout, and responds ok or unknown ("timeout"). `n1 tell VALUE` casts to the store.
[[nodiscard]] inline application_builder relay_application() {
    command_definition puts;
    puts.usage = "put VALUE";
    puts.run = [](fiber_context& self, const command& it) {
        const auto reply =
            self.call<stored>(actor_at("n2", "store"), put{std::stoll(it.arguments[0])}, 1s);
        return reply ? response::ok(std::to_string(reply->value)) : response::unknown("timeout");
    };
    puts.arguments = one_of({"7"});
    command_definition tells = puts;
    tells.usage = "tell VALUE";
    tells.arguments = {};
    tells.run = [](fiber_context& self, const command& it) {
        self.send(actor_at("n2", "store"), put{std::stoll(it.arguments[0])});
        return response::ok();
    };
    return define_application("relay")
        .nodes({.least = 2, .most = 5, .usual = 2})
        .on_start([](node& here, const settings&) { here.spawn<store>("store"); })
        .command(puts)
        .command(tells)
        .workload({"n1 put 7"})
        .rewrite<put>("negative", [](put& altered) { altered.value = -altered.value; });
}

/// Parses these lines as a schedule.
[[nodiscard]] inline schedule schedule_of(const std::string& text) {
    return parse_schedule(text).value();
}

/// The numbers that n2 stored, with the virtual milliseconds at which it did.
[[nodiscard]] inline std::vector<std::pair<std::int64_t, std::int64_t>> stored_at(
    const outcome& trial) {
    std::vector<std::pair<std::int64_t, std::int64_t>> all;
    for (const auto& each : trial.trace.notes<number>()) {
        all.emplace_back(each.value.value, each.at.time_since_epoch() / 1ms);
    }
    return all;
}

}  // namespace partita::test
