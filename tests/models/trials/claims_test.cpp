// The results of a trial or a search must be true for every schedule. These small programs are
// regression tests for that.

#include <gtest/gtest.h>

#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/runtime/interposition.hpp>
#include <partita/runtime/node_events.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/explore.hpp>

#include "relay_application.hpp"

namespace claims_test {

using namespace partita;
using namespace partita::test;
using namespace std::chrono_literals;

using stored_list = std::vector<std::pair<std::int64_t, std::int64_t>>;

struct hello {};
PARTITA_MESSAGE(hello)
struct suspicion {
    node_id node;
};
PARTITA_MESSAGE(suspicion, node)

/// Uses all internal messages of the runtime: monitors, links, acknowledgements, connections.
struct greeter {
    using accepts = messages<hello, down, exited, node_up, node_down>;
    void on_start(context& self) {
        self.monitor_nodes();
        self.trap_exits(true);
        for (const char* each : {"n1", "n2", "n3"}) {
            if (self.node() == node_id(each)) continue;
            const actor_id other = self.peer(node_id(each));
            (void)self.monitor(other);
            self.link(other);
            self.send(other, hello{}, {.reliable = true});
        }
    }
    void on_message(context&, const hello&) {}
    void on_message(context&, const down&) {}
    void on_message(context&, const exited&) {}
    void on_message(context&, const node_up&) {}
    void on_message(context& self, const node_down& it) { self.note(suspicion{it.node}); }
};

application greeting() {
    return define_application("greeting")
        .nodes({.least = 2, .most = 3, .usual = 3})
        .on_start([](node& here, const settings&) { here.spawn<greeter>("greeter"); })
        .workload({"wait 30s"})
        .always("no node is wrongly suspected", "", [](const evidence& observed) {
            for (const auto& each : observed.trace.notes<suspicion>()) {
                if (std::ranges::find(observed.crashed, each.value.node) == observed.crashed.end())
                    return std::optional(finding{"false suspicion", each.value.node.name()});
            }
            return std::optional<finding>{};
        });
}

/// No code of a node runs after its crash, at any crash site. A violation can raise a signal.
TEST(claims, a_node_may_crash_at_any_event_of_any_message_of_the_runtime) {
    const application app = greeting();
    for (const char* overlay : {"none", "full-mesh", "client-server"}) {
        schedule base = schedule_of("app greeting overlay=" + std::string(overlay) + "\nwait 3s");
        std::size_t crashes = 0;
        for (const std::string_view label : run(app, base).sites) {
            if (label.find(" at ") == std::string::npos) continue;
            for (const char* back : {"", "1ms"}) {
                base.deviations = {{"crash", site_label(label), {}}};
                if (*back != 0) base.deviations[0].arguments = {"for", back};
                const outcome observed = run(app, base);
                EXPECT_NE(observed.verdict, verdict::inconclusive) << label;
                if (observed.violation) {
                    EXPECT_EQ(observed.violation->property, "no node is wrongly suspected")
                        << label;
                }
                ++crashes;
            }
        }
        EXPECT_GT(crashes, 50U) << overlay;
    }
}

TEST(claims, a_node_partitioned_or_paused_for_long_is_reported_down) {
    const application app = greeting();
    const auto after = [&](const std::string& lines) {
        const outcome observed = run(app, schedule_of("app greeting\n" + lines));
        return observed.violation ? observed.violation->kind
                                  : std::string(to_text(observed.verdict));
    };
    EXPECT_EQ(after("wait 30s"), "holds");
    EXPECT_EQ(after("wait 1s\nfault partition { n1 } { n2 n3 }\nwait 9s\nfault heal"), "holds");
    EXPECT_EQ(after("wait 1s\nfault partition { n1 } { n2 n3 }\nwait 11s"), "false suspicion");
    EXPECT_EQ(after("wait 1s\nfault one_way { n1 } { n2 n3 }\nwait 11s"), "false suspicion");
    EXPECT_EQ(after("wait 1s\nfault pause n2\nwait 11s\nfault resume n2"), "false suspicion");
    EXPECT_EQ(after("wait 1s\nfault crash n2\nwait 11s"), "holds");
}

TEST(claims, a_random_search_finds_a_false_suspicion) {
    for (const fault_kind kind : {fault_kind::partition, fault_kind::pause}) {
        const explore_outcome observed =
            explore(greeting(), {"greeting", {}}, fault_plan::of(kind), {.seed = 1});
        ASSERT_TRUE(observed.found) << to_text(kind);
        EXPECT_EQ(observed.report->violation->kind, "false suspicion");
    }
}

TEST(claims, both_deviations_at_one_message_happen) {
    const outcome observed = run(relay_application(), schedule_of("app relay\nn1 tell 1\n"
                                                                  "delay n1 -> n2 put #1 by 20ms\n"
                                                                  "duplicate n1 -> n2 put #1"));
    EXPECT_EQ(observed.met, (std::vector{true, true}));
    EXPECT_EQ(stored_at(observed), (stored_list{{1, 21}, {1, 21}}));
}

TEST(claims, a_fault_between_two_nodes_affects_relayed_messages) {
    const application app = relay_application();
    const auto answer = [&](const std::string& fault) {
        const outcome observed =
            run(app, schedule_of("app relay nodes=3 overlay=client-server\n" + fault + "n3 put 7"));
        return shown(observed.history.at(0).response);
    };
    EXPECT_EQ(answer(""), "7");
    EXPECT_EQ(answer("fault send_omission n3 n2\n"), "TIMEOUT");
    EXPECT_EQ(answer("fault send_omission n3 n1\n"), "7") << "it only relays";
    EXPECT_EQ(answer("fault partition { n3 } { n1 }\n"), "TIMEOUT") << "this is the link";
}

TEST(claims, the_trace_shows_errors_of_a_custom_fault) {
    const application relay = relay_application().custom_fault(
        {.usage = "broken NODE WHEN",
         .strike = [](node&, const auto& words, bool ends) -> result<void> {
             if (ends != (words.at(0) == "ending")) return {};
             return fail(error_code::bad_input, "out of order");
         }});
    for (const std::string line :
         {"strike n2 at receive n1 -> n2 put #1 with broken beginning", "fault broken n2 ending"}) {
        const outcome trial = run(relay, schedule_of("app relay\nn1 put 7\n" + line));
        const auto is_error = [&](const auto& it) {
            return trial.trace.text(it) == "out of order";
        };
        EXPECT_EQ(std::ranges::count_if(trial.trace.events(), is_error), 1) << line;
    }
}

TEST(claims, an_exhaustive_search_tries_the_faults_of_the_application) {
    const application app = relay_application().custom_fault(
        {.usage = "deaf NODE HOW",
         .strike = [](node& here, const auto&, bool ends) -> result<void> {
             if (ends) {
                 (void)here.hooks().remove("deaf");
                 return {};
             }
             here.hooks().install("deaf", [](direction way, const envelope&) {
                 return way == direction::receive ? disposition::drop("deaf") : disposition::pass();
             });
             return {};
         },
         .words = one_of({"left", "right"})});
    local_runner trials(app, fault_plan::of(fault_kind::custom, 1));
    const schedule base = undisturbed(app);
    std::vector<std::string> tried;
    const certificate observed = exhaust_dynamic(trials, base, {});
    // Two variants of the fault: at both ends of two messages, and on two nodes after three events.
    EXPECT_EQ(observed.schedules, 21U);
    const outcome deaf = run(
        app,
        schedule_of(
            "app relay\nn1 put 7\nn1 put 8\nstrike n2 at receive n1 -> n2 put #1 with deaf left"));
    EXPECT_EQ(deaf.met, (std::vector{true}));
    EXPECT_EQ(shown(deaf.history.at(0).response), "7") << "from then on";
    EXPECT_EQ(shown(deaf.history.at(1).response), "TIMEOUT");
    EXPECT_FALSE(check_schedule(app, schedule_of("app relay\nstrike n2 at receive n1 -> n2 put #1 "
                                                 "with mute left"))
                     .has_value());
    const auto built_in = check_schedule(
        app, schedule_of("app relay\nstrike n2 at receive n1 -> n2 put #1 with heal"));
    ASSERT_FALSE(built_in.has_value());
    EXPECT_EQ(built_in.error().code, error_code::unknown_name);
}

}  // namespace claims_test
