#include <gtest/gtest.h>

#include <partita/faults/kind.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/text/duration.hpp>

#include <relay_application.hpp>

namespace clock_fault_test {

using namespace partita;
using namespace partita::test;

/// `n1 nap 2s` sleeps, and answers with the milliseconds on the node's clock before and after.
application sleepers() {
    command_definition naps{.usage = "nap DURATION"};
    naps.run = [](fiber_context& self, const command& it) {
        const auto now_text = [&] { return std::to_string(self.now().time_since_epoch() / 1ms); };
        const std::string before = now_text();
        self.sleep(parse_duration(it.arguments[0]).value());
        return response::ok(before + "-" + now_text());
    };
    return define_application("sleepers").nodes({.least = 2, .most = 2, .usual = 2}).command(naps);
}

std::string naps(const std::string& lines) {
    const application app = sleepers();
    const outcome observed = run(app, schedule_of("app sleepers\n" + lines));
    std::string all = observed.violation ? observed.violation->explanation : "";
    for (const operation& each : observed.history) all += each.response.value + " ";
    return all;
}

TEST(clock_fault, shifts_the_time_of_a_node_until_it_ends) {
    EXPECT_EQ(naps("fault clock n1 +3s\nn1 nap 1s\nn2 nap 1s\nfault end clock n1\nn1 nap 1s"),
              "3000-4000 1000-2000 2000-3000 ");
    EXPECT_EQ(naps("wait 5s\nfault clock n1 -2s\nn1 nap 1s"), "3000-4000 ");
    EXPECT_EQ(naps("wait 1s\nfault clock n1 -3s\nn1 nap 1s\nn1 nap 2s"), "0-1000 1000-3000 ");
}

TEST(clock_fault, changes_the_rate_of_the_clock_and_its_timers) {
    EXPECT_EQ(naps("wait 1s\nfault clock n1 x2\nn1 nap 1s\nn2 nap 1s"), "1000-2000 1500-2500 ");
    EXPECT_EQ(naps("fault clock n1 x0.5\nn1 nap 1s\nn2 nap 0s"), "0-1000 2000-2000 ");
    EXPECT_EQ(naps("fault clock n1 x1.000001\nn1 nap 50s\nn2 nap 0s"), "0-50000 49999-49999 ");
}

TEST(clock_fault, survives_a_restart_and_the_latest_one_applies) {
    EXPECT_EQ(naps("fault clock n1 +3s\nfault crash n1\nfault restart n1\nn1 nap 0s"),
              "3000-3000 ");
    EXPECT_EQ(naps("fault clock n1 +3s\nfault clock n1 +7s\nn1 nap 0s\nfault end clock n1 +7s\n"
                   "n1 nap 0s\nfault end clock n1\nn1 nap 0s"),
              "7000-7000 3000-3000 0-0 ");
}

TEST(clock_fault, invalid_arguments_are_refused) {
    for (const char* word :
         {"3s", "+", "-", "+3", "x", "x0", "x0.05", "x11", "x1.0000001", "x1.", "x-1", "now", ""}) {
        EXPECT_NE(naps("fault clock n1 " + std::string(word)).find("expected a shift"),
                  std::string::npos)
            << word;
    }
}

/// n1 grants n2 a lease for one second of clock time, and takes it back 100 ms after it expires.
application lease() {
    command_definition lends{.usage = "lend"};
    lends.run = [](fiber_context& self, const command&) {
        const time_point until = self.now() + 1s;
        self.send(actor_at("n2", "borrower"), put{until.time_since_epoch().count()});
        self.sleep(until + 100ms - self.now());
        self.note(stored{});
        return response::ok();
    };
    const auto borrow = [](fiber_context& self) {
        const duration until(self.receive<put>()->value);
        self.sleep(std::max(until - self.now().time_since_epoch(), duration{0}));
        self.note(put{});
    };
    return define_application("lease")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .on_start([borrow](node& here, const settings&) {
            if (is(here, "n2")) here.spawn_fiber("borrower", borrow);
        })
        .command(lends)
        .workload({"n1 lend"})
        .always("alone", "no other node has it when n1 takes it back",
                [](const evidence& observed) {
                    const auto released = observed.trace.notes<put>();
                    const auto taken = observed.trace.notes<stored>();
                    const bool late =
                        !released.empty() && !taken.empty() && taken[0].at < released[0].at;
                    return late ? std::optional<finding>({"both have it", ""}) : std::nullopt;
                });
}

TEST(clock_fault, can_be_injected_at_an_event_of_a_node) {
    const application app = lease();
    const auto verdict_of = [&](const std::string& shift) {
        return run(app, schedule_of(
                            "app lease\nwait 1s\nn1 lend\nskew n2 at receive n1 -> n2 put #1 by " +
                            shift + "\n"))
            .verdict;
    };
    EXPECT_EQ(verdict_of("-200ms"), verdict::violated);
    EXPECT_EQ(verdict_of("+200ms"), verdict::holds);
    EXPECT_EQ(verdict_of("x0.8"), verdict::violated);
}

TEST(clock_fault, is_found_and_shrinks_to_the_least_shift_that_matters) {
    const application app = lease();
    const explore_outcome observed =
        explore(app, {"lease", {}}, fault_plan::of(fault_kind::clock), {.seed = 1});
    ASSERT_TRUE(observed.found);
    local_runner trials(app);
    const auto least = shrink(schedule_of("app lease\nfault clock n1 +3s\nn1 lend\n"), trials,
                              {.weaken = weakenings(app)});
    EXPECT_EQ(to_text(least.smallest),
              "partita schedule 1\napp lease\nfault clock n1 +187ms\nn1 lend\n");
}

}  // namespace clock_fault_test
