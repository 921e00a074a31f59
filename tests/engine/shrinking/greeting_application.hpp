#pragma once

#include <string>

#include <partita/partita.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/run.hpp>

/// The smallest system with a window for a fault, for the tests of engine/drawing/src/failures.
namespace greeting_application {

using namespace partita;
using namespace std::chrono_literals;

struct greeting {};
PARTITA_MESSAGE(greeting)
struct farewell {};
PARTITA_MESSAGE(farewell)

struct listener {
    using accepts = messages<greeting, farewell>;
    void on_message(context& self, const greeting& message) { self.note(message); }
    void on_message(context& self, const farewell& message) { self.note(message); }
};

/// n1 greets n2 after `delay`, and bids it farewell 100 ms later. A crash of n2 between the two
/// violates the property. Each message takes 1 ms.
inline application greetings(duration delay = 1s) {
    const auto speak = [delay](fiber_context& self) {
        const actor_id target = actor_id::named(node_id("n2"), "listener");
        self.sleep(delay);
        self.send(target, greeting{});
        self.sleep(100ms);
        self.send(target, farewell{});
    };
    return define_application("greetings")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .on_start([speak](node& here, const settings&) {
            here.spawn<listener>("listener");
            if (here.id() == node_id("n1")) here.spawn_fiber("speaker", speak);
        })
        .always(
            "polite", "a farewell follows each greeting",
            [](const evidence& facts) -> std::optional<finding> {
                if (facts.trace.notes<greeting>().size() <= facts.trace.notes<farewell>().size())
                    return std::nullopt;
                return finding{"no farewell", "n2 was only greeted"};
            });
}

inline schedule schedule_of(const std::string& lines, const std::string& parameters = "") {
    return parse_schedule("app greetings " + parameters + "\n" + lines, "test").value();
}

/// The steps and deviations, without the lines above them.
inline std::string lines_of(const schedule& input) {
    std::string text;
    for (const step& each : input.steps) text += to_text(each) + "\n";
    for (const deviation& each : input.deviations) text += to_text(each) + "\n";
    return text;
}

inline std::vector<std::string> lines_of(const std::vector<schedule>& all) {
    std::vector<std::string> texts;
    texts.reserve(all.size());
    for (const schedule& each : all) texts.push_back(lines_of(each));
    return texts;
}

}  // namespace greeting_application
