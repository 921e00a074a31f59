// Time that faults add does not use up the bound of a command, and a bound does not end a search.

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

namespace partita {
namespace {

using namespace std::chrono_literals;

struct knock {};
PARTITA_MESSAGE(knock)

struct door {
    using accepts = messages<knock>;
    static void on_message(context& self, const knock& request) {
        self.reply(self.caller(), request);
    }
};

/// `nap` takes the given seconds. `knock` retries until n1 answers.
application door_application() {
    const auto nap = [](fiber_context& self, const command& request) {
        for (int left = request.number<int>(0, 0, 1000); left > 0; --left) self.sleep(1s);
        return response::ok();
    };
    const auto retry = [](fiber_context& self, const command&) {
        while (!self.call<knock>(actor_id::named(node_id("n1"), "door"), knock{}, 1s)) {
        }
        return response::ok();
    };
    return define_application("door")
        .on_start([](node& here, const settings&) { here.spawn<door>("door"); })
        .command({.usage = "nap SECONDS", .run = nap, .arguments = one_integer(50, 70)})
        .command({.usage = "knock", .run = retry})
        .workload({"n2 nap 1"});
}

verdict verdict_at_door(const std::string& lines) {
    return run(door_application(), parse_schedule("app door\n" + lines).value()).verdict;
}

TEST(added_time, of_a_hold_that_ends_during_another_command_does_not_count) {
    EXPECT_EQ(verdict_at_door("n2 nap 55 &\nn3 nap 20 &\nhold n3 at timer wake #2 until quiet"),
              verdict::holds);
}

TEST(added_time, of_a_delay_or_a_pause_does_not_count) {
    EXPECT_EQ(verdict_at_door("n2 knock\ndelay n2 -> n1 knock #1 by 5m"), verdict::holds);
    EXPECT_EQ(verdict_at_door("n2 nap 50 &\nfault pause n2\nwait 2m\nfault resume n2"),
              verdict::holds);
}

TEST(added_time, does_not_lift_the_bound) {
    EXPECT_EQ(verdict_at_door("n2 nap 70"), verdict::inconclusive);
    EXPECT_EQ(verdict_at_door("fault egress_delay n1 2s\nn2 knock"), verdict::inconclusive);
}

TEST(added_time, a_search_counts_the_trials_that_reach_a_bound_and_goes_on) {
    explore_options options;
    options.trials_max = 100;
    const explore_outcome result =
        explore(door_application(), {"door", {}}, fault_plan::of(fault_kind::omission), options);
    EXPECT_EQ(result.trials, 100U);
    EXPECT_FALSE(result.found);
    EXPECT_GT(result.inconclusive, 1U);
    ASSERT_TRUE(result.first_inconclusive);
    EXPECT_EQ(result.first_inconclusive->second.violation->kind, "command bound");
}

}  // namespace
}  // namespace partita
