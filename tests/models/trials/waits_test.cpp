#include <gtest/gtest.h>

#include <set>
#include <string>

#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/run.hpp>
#include <published_programs.hpp>

/// The events that a message can wait for, and the orders that searches reach that way.
namespace waits_test {

using namespace partita;
using namespace std::chrono_literals;

struct symbol {
    std::string text;
};
PARTITA_MESSAGE(symbol, text)

/// Records each symbol, `+` and `-` when n3 connects and disconnects, and `^` when it restarts.
/// After `l` it sends `L` to itself. Ten minutes after `t` it sends itself `T`.
struct symbol_recorder {
    using accepts = messages<symbol, node_up, node_down>;
    bool restarted = false;
    [[nodiscard]] bool state() const { return restarted; }  // a getter, which declares nothing
    void on_start(context& self) {
        if (restarted) self.note(symbol{"^"});
    }
    void on_message(context& self, const symbol& message) {
        if (message.text == "monitor") return self.monitor_nodes();
        self.note(message);
        if (message.text == "l") self.send(self.local("scribe"), symbol{"L"});
        if (message.text == "t") self.send_after(10min, symbol{"T"});
    }
    void on_message(context& self, const node_up& peer) {
        if (peer.node == node_id("n3")) self.note(symbol{"+"});
    }
    void on_message(context& self, const node_down& peer) {
        if (peer.node == node_id("n3")) self.note(symbol{"-"});
    }
};

/// Notes two symbols at once, in the order of their arrival.
struct batcher {
    using accepts = messages<symbol>;
    std::string first;
    [[nodiscard]] auto state() const { return std::tie(first); }
    void on_message(context& self, const symbol& message) {
        if (first.empty()) return void(first = message.text);
        self.note(symbol{std::exchange(first, {})});
        self.note(message);
    }
};

/// Notes each symbol once time has passed.
struct late_recorder {
    using accepts = messages<symbol>;
    [[nodiscard]] auto state() const { return std::tie(); }
    void on_message(context& self, const symbol& message) {
        if (self.now() > time_point{}) self.note(message);
    }
};

/// Announces the first two symbols to itself, and then notes them and the number of all symbols.
struct quorum {
    using accepts = messages<symbol>;
    std::set<std::string> votes;
    std::string chosen;
    [[nodiscard]] auto state() const { return std::tie(votes, chosen); }
    void on_message(context& self, const symbol& message) {
        if (message.text == "!") return self.note(symbol{chosen + std::to_string(votes.size())});
        votes.insert(message.text);
        if (votes.size() != 2) return;
        chosen = *votes.begin() + *votes.rbegin();
        self.send(self.self(), symbol{"!"});
    }
};

/// After `l` (at once) or `t` (5 ms later), notes whether `b` has arrived.
struct inspector {
    using accepts = messages<symbol>;
    bool has_b = false;
    [[nodiscard]] auto state() const { return std::tie(has_b); }
    void on_message(context& self, const symbol& message) {
        if (message.text == "l") self.send(self.self(), symbol{"?"});
        if (message.text == "t") self.send_after(5ms, symbol{"?"});
        if (message.text == "?") self.note(symbol{has_b ? "yes" : "no"});
        has_b = has_b || message.text == "b";
    }
};

application recorder_application() {
    const auto send = [](fiber_context& self, const command& order) {
        self.send(actor_id::named(node_id("n1"), "scribe"), symbol{order.arguments[0]});
        return response::ok();
    };
    return define_application("scribes")
        .on_start([](node& here, const settings&) {
            if (here.id() == node_id("n1"))
                here.spawn<symbol_recorder>("scribe", symbol_recorder{here.incarnation() > 1});
        })
        .command({.usage = "send SYMBOL", .run = send});
}

schedule schedule_of(const std::string& lines) {
    return parse_schedule("app scribes nodes=3\n" + lines).value();
}

template <typename Actor>
application application_of() {
    application target = recorder_application();
    target.start = [](node& here, const settings&) { here.spawn<Actor>("scribe"); };
    return target;
}

std::string symbols_of(const schedule& trial, const application& target = recorder_application()) {
    std::string text;
    for (const auto& each : run(target, trial).trace.notes<symbol>()) text += each.value.text;
    return text;
}

using orders = std::set<std::string>;

orders search(const std::string& lines, const fault_plan& plan,
              const application& target = recorder_application()) {
    local_runner trials(target, plan);
    orders all;
    function_runner collecting([&](const trial_request& request) {
        const trial_report report = trials.run_one(request);
        if (!report.vain) all.insert(symbols_of(trials.describe(request), target));
        return report;
    });
    (void)exhaust_dynamic(collecting, schedule_of(lines));
    return all;
}

fault_plan any_order() { return fault_plan::of(fault_kind::order); }

TEST(waits, last_beyond_a_wait_step) {
    EXPECT_EQ(search("n2 send a\nwait 1h\nn3 send b", any_order()), (orders{"ab", "ba"}));
}
TEST(waits, let_a_local_message_pass) {
    EXPECT_EQ(search("n2 send l\nn2 send b", any_order()), (orders{"lbL", "lLb"}));
}
TEST(waits, separate_a_copy_from_its_original) {
    EXPECT_EQ(search("n2 send a\nn3 send b", any_order().allow(fault_kind::duplication, 1)),
              (orders{"ab", "ba", "aab", "aba", "baa", "abb", "bab", "bba"}));
}
TEST(waits, let_a_crash_notification_pass) {
    const std::string steps = "n1 send monitor\nwait 1s\nn2 send a\nwait 1s\nfault crash n3\n";
    EXPECT_EQ(search(steps, any_order()), (orders{"+a-", "+-a"}));
    EXPECT_EQ(symbols_of(schedule_of(steps + "hold n2 -> n1 symbol #1 until n1 at peer n3 #2")),
              "+-a");
}
TEST(waits, are_followed_by_sites_for_crashes) {
    EXPECT_EQ(search("n2 send a\nn3 send b",
                     any_order().allow(fault_kind::crash, 1).sized(fault_kind::crash, 0s)),
              (orders{"", "a", "b", "ab", "ba"}));
}
TEST(waits, outlast_the_settle_phase_while_nothing_happens) {
    EXPECT_EQ(search("n2 send t\nn2 send a", fault_plan::of(fault_kind::delay)),
              (orders{"ta", "tTa", "taT"}));
    EXPECT_EQ(symbols_of(schedule_of("n2 send a\ndelay n2 -> n1 symbol #1 by 6m")), "a");
}
TEST(waits, last_until_other_nodes_are_done) {
    const application target = test::routes();
    local_runner trials(target, fault_plan::of(fault_kind::delay, 1));
    const schedule base = parse_schedule("app routes\nn1 send n2\nn1 send n3").value();
    EXPECT_EQ(exhaust_dynamic(trials, base).executions, 2U);
}

fault_plan reduced_orders() {
    fault_plan plan = any_order();
    plan.skips_commuting = true;
    return plan;
}

template <typename Actor>
std::uint64_t orders_that_do_not_commute() {
    const application target = application_of<Actor>();
    local_runner trials(target, reduced_orders());
    return exhaust_dynamic(trials, schedule_of("n2 send a\nn3 send b")).executions;
}
TEST(receives, do_not_commute_if_their_effects_differ_in_order) {
    EXPECT_EQ(orders_that_do_not_commute<batcher>(), 2U);
}
TEST(receives, do_not_commute_if_a_handler_reads_the_time) {
    EXPECT_EQ(orders_that_do_not_commute<late_recorder>(), 2U);
}
TEST(receives, do_not_commute_if_the_first_causes_an_event_of_its_node) {
    for (const std::string first : {"n2 send l", "n2 send t"}) {
        EXPECT_EQ(
            search(first + "\nwait 20ms\nn3 send b", reduced_orders(), application_of<inspector>()),
            (orders{"no", "yes"}));
    }
}
TEST(receives, do_not_commute_if_the_rest_of_a_lane_can_pass_a_message_to_self) {
    const std::string steps = "n2 send a\nn2 send b\nwait 500us\nn3 send c";
    const orders all = search(steps, any_order(), application_of<quorum>());
    EXPECT_TRUE(all.contains("ac3"));
    EXPECT_EQ(search(steps, reduced_orders(), application_of<quorum>()), all);
}

TEST(sites, follow_a_restart) {
    EXPECT_EQ(symbols_of(schedule_of(
                  "fault crash n1\nfault restart n1\nrestart n1 after n1 at restart #1")),
              "^^");
}
TEST(connections, come_up_with_the_first_message_after_a_partition) {
    EXPECT_EQ(
        symbols_of(schedule_of("n1 send monitor\nwait 1s\nfault partition { n1 } { n3 }\nwait 20s\n"
                               "fault heal\nn3 send a\nwait 5ms\nfault crash n3")),
        "+-a+-");
}

}  // namespace waits_test
