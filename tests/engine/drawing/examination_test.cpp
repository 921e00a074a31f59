#include <gtest/gtest.h>

#include <partita/applications/processes.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>

#include "programs/examination.hpp"

namespace partita::detail::examination_test {

const std::string three_servers =
    "node a: true\nnode b: true\nnode c: true\nworkload: kv\nadapter: true\n";
const std::string kill_of_n2 = "fault kill n2\nwait 1s\nfault restart n2\n";

fault_plan with_full_stops(fault_plan plan) {
    plan.allows_full_stop = true;
    return plan;
}

/// The steps, separated by semicolons; empty without an examination.
std::string examined(const std::string& file, const fault_plan& plan, const std::string& steps) {
    const application app = process_cluster().load({"a.cluster", "app processes\n" + file}).value();
    const schedule input = parse_schedule("app processes\n" + steps, "").value();
    const explore_options options;
    random_source random(1);
    const auto result = with_examination({app, input.application, plan, options, input}, input,
                                         examination_order::disks_first, random);
    std::string text;
    for (const step& each : result ? result->schedule.steps : std::vector<step>{})
        text += to_text(each) + "; ";
    return text;
}

TEST(examination, keeps_the_victim_down_and_starts_it_in_a_bare_majority) {
    EXPECT_EQ(
        examined(three_servers,
                 with_full_stops(fault_plan::of(fault_kind::kill).allow(fault_kind::crash)),
                 kill_of_n2),
        "fault kill n2; wait 1s; operations all; examine; fault resolve_all; fault crash n2; fault "
        "crash n3; fault crash n1; fault restart n2; fault restart n3; reads; fault resolve_all; ");
}

TEST(examination, restarts_one_server_at_a_time_under_at_most) {
    const auto turn = [](const std::string& node) {
        return "reads; wait 10s; fault kill " + node + "; reads; fault resolve_all; ";
    };
    EXPECT_EQ(
        examined(three_servers, fault_plan::of(fault_kind::kill), kill_of_n2),
        "fault kill n2; wait 1s; fault restart n2; operations all; examine; fault resolve_all; " +
            turn("n2") + turn("n3") + turn("n1"));
}

TEST(examination, lets_all_servers_catch_up_and_start_together_for_a_cold_start) {
    EXPECT_EQ(
        examined(three_servers + "cold-start: true\n",
                 with_full_stops(fault_plan::of(fault_kind::kill)), kill_of_n2),
        "fault kill n2; wait 1s; fault restart n2; operations all; examine; fault resolve_all; "
        "reads; fault kill n2; fault kill n3; fault kill n1; fault resolve_all; ");
}

TEST(examination, uses_only_the_faults_that_are_left) {
    EXPECT_EQ(
        examined(three_servers, with_full_stops(fault_plan::of(fault_kind::kill, 1)), kill_of_n2),
        "");
    EXPECT_EQ(examined(three_servers, fault_plan::of(fault_kind::delay), ""), "");
}

TEST(examination, keeps_to_a_given_number_and_length) {
    const fault_plan plan =
        fault_plan::of(fault_kind::kill, 2).sized(fault_kind::kill, std::chrono::seconds(1));
    EXPECT_EQ(examined(three_servers, with_full_stops(plan), kill_of_n2),
              "fault kill n2; wait 1s; fault restart n2; operations all; examine; fault "
              "resolve_all; reads; wait 10s; fault kill n2; wait 1s; fault resolve_all; ");
}

TEST(examination, restarts_no_store_that_need_not_be_durable) {
    EXPECT_EQ(examined(three_servers + "durable: off\n", fault_plan::of(fault_kind::kill), ""), "");
}

TEST(examination, leaves_an_outage_to_the_promise_of_availability) {
    EXPECT_EQ(examined(three_servers + "available: 5s\n", fault_plan::of(fault_kind::kill),
                       "fault kill n2\n"),
              "");
}

}  // namespace partita::detail::examination_test
