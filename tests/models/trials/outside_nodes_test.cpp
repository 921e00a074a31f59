// Nodes of clients and services, which no fault affects.

#include <gtest/gtest.h>

#include <partita/faults/kind.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/deployment.hpp>
#include <partita/trials/live_trial.hpp>
#include <partita/trials/run.hpp>

namespace outside_nodes_test {

using namespace partita;

struct probe {};
PARTITA_MESSAGE(probe)

struct echo_server {
    using accepts = messages<probe>;
    void on_message(context& self, const probe&) { self.reply(self.caller(), probe{}); }
};

application with_service() {
    const auto ping = [](fiber_context& self, const command& request) {
        const auto target = actor_id::named(node_id(request.arguments[0]), "echo");
        return self.call<probe>(target, probe{}, std::chrono::seconds(1))
                   ? response::ok()
                   : response::unknown("timeout");
    };
    application app =
        define_application("pings")
            .on_start([](node& host, const settings&) { host.spawn<echo_server>("echo"); })
            .command({.usage = "ping TARGET", .run = ping})
            .workload({"n1 ping service"});
    app.outside_nodes = [](const settings&) { return std::vector{node_id("service")}; };
    return app;
}

TEST(outside_nodes, are_reached_by_an_isolated_node_in_the_epilogue) {
    application app = with_service();
    app.epilogue = [](live_trial& trial, const settings&) { trial.take("n1 ping service"); };
    const outcome result = run(
        app,
        *parse_schedule("app pings\nn1 ping n2\nisolate n1 at send n1 -> n2 probe #1\n", "test"));
    ASSERT_EQ(result.history.size(), 2U);
    EXPECT_EQ(result.history[0].response, response::unknown("timeout"));
    EXPECT_EQ(result.history[1].response, response::ok());
}

TEST(outside_nodes, have_no_messages_that_a_search_loses_or_delays) {
    const application app = with_service();
    local_runner trials(app, fault_plan::of(fault_kind::omission).allow(fault_kind::delay));
    EXPECT_EQ(exhaust_dynamic(trials, undisturbed(app), {}).trials, 1U);
}

TEST(outside_nodes, are_refused_on_real_nodes) {
    EXPECT_FALSE(deployed_settings_of(with_service(), {}));
}

}  // namespace outside_nodes_test
