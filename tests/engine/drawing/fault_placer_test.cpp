#include <gmock/gmock.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <partita/faults/kind.hpp>
#include <partita/faults/weaken.hpp>

#include "programs/fault_placer.hpp"
#include "sample_trials.hpp"

namespace partita::fault_placer_test {

using namespace std::chrono_literals;
using namespace sample_trials;
using namespace detail;
using testing::ElementsAre;
using testing::StartsWith;

class fault_placer_test : public testing::Test {
   protected:
    [[nodiscard]] const moment& moment_at(std::string_view label) const {
        return *std::ranges::find(trial.moments, site_label(label), &moment::site);
    }
    [[nodiscard]] std::vector<fault_kind> kinds_for(const moment& place) const {
        std::vector<fault_kind> kinds;
        for (const placement_rule& rule : placement_rules()) {
            if ((rule.kind == fault_kind::reset || rule.kind == fault_kind::segmentation) &&
                suits(rule, place))
                kinds.push_back(rule.kind);
        }
        return kinds;
    }

    const application app = of_programs();
    const std::vector<node_id> nodes = servers();
    const measured_trial trial = measure(replicated_write());
    fault_plan plan;
    random_source random{1};
    fault_placer placer{plan, nodes, random};
};

TEST_F(fault_placer_test, each_rule_writes_one_fault_of_its_kind_at_each_moment_that_suits_it) {
    application containers = app;
    containers.containers = {nodes.begin(), nodes.end()};
    moment call = moment_at("n2 at receive n1 -> n2 tcp_data #1");
    call.begins_request = true;
    call.protocol = request_protocol::http;
    for (const placement_rule& rule : placement_rules()) {
        std::set<fault_kind> kinds;
        std::vector<moment> places = trial.moments;
        places.push_back({.node = nodes[0], .kind = moment_kind::idle, .peer = nodes[1]});
        places.push_back({.node = nodes[0]});
        places.back().has_children = true;
        places.push_back(call);
        for (const moment& place : places) {
            if (!suits(rule, place)) continue;
            timed_faults faults(containers, trial);
            placed_fault fault = placer.draw(rule, place, trial, faults);
            fault.details.clear();
            faults.add(fault);
            ASSERT_EQ(faults.size(), 1U);
            const schedule output = faults.to_schedule();
            for (const deviation& each : output.deviations) {
                EXPECT_EQ(each.site, place.site);
                kinds.insert(parse_action(each).value().kind);
            }
            for (const step& each : output.steps) {
                const auto* const words = std::get_if<fault_step>(&each);
                if (words != nullptr && !parse_fault(*words).value().ends)
                    kinds.insert(parse_fault(*words)->kind);
            }
        }
        EXPECT_THAT(kinds, ElementsAre(rule.kind)) << to_text(rule.kind);
    }
}

TEST_F(fault_placer_test, the_faults_of_connections_need_data) {
    using enum fault_kind;
    EXPECT_THAT(kinds_for(moment_at("n2 at receive n1 -> n2 tcp_data #1")),
                ElementsAre(reset, segmentation));
    EXPECT_THAT(kinds_for(moment_at("n1 at send n1 -> n2 tcp_data #1")), ElementsAre(reset));
    moment opening = moment_at("n1 at receive c1 -> n1 tcp_data #1");
    opening.site = site_label("n1 at receive c1 -> n1 tcp_connect #1");
    EXPECT_THAT(kinds_for(opening), ElementsAre());
}

TEST_F(fault_placer_test, the_sizes_of_the_plan_replace_the_usual_lengths) {
    for (int each = 0; each < 100; ++each) {
        const duration length = placer.draw_length(fault_kind::kill).value();
        ASSERT_TRUE(length >= 1ms && length <= 30s);
    }
    plan.sized(fault_kind::kill, 42s);
    EXPECT_EQ(placer.draw_length(fault_kind::kill), 42s);
    plan.sized(fault_kind::kill, duration{0});
    EXPECT_EQ(placer.draw_length(fault_kind::kill), std::nullopt);
}

TEST_F(fault_placer_test, a_torn_write_keeps_the_unsynced_changes_and_a_part_of_the_last) {
    plan.sized(fault_kind::crash, 1s);
    timed_faults faults(app, trial);
    const placement_rule& tear =
        *std::ranges::find(placement_rules(), torn_write_name, &placement_rule::name);
    EXPECT_FALSE(suits(tear, moment_at("n1 at write index #1")));
    faults.add(placer.draw(tear, moment_at("n1 at sync log #2"), trial, faults));
    EXPECT_THAT(
        lines_of({{}, {}, faults.to_schedule().deviations}),
        testing::UnorderedElementsAre("crash n1 at sync log #2 for 1s", "keep n1 at write index #1",
                                      StartsWith("keep n1 at write log #2 sectors ")));
}

TEST(fault_rows, the_named_effects_are_those_of_their_kinds) {
    EXPECT_EQ(effect_index_of(fault_kind::kill), trial_tally::killed);
    EXPECT_EQ(effect_index_of(fault_kind::stop), trial_tally::stopped);
    EXPECT_EQ(effect_index_of(fault_kind::freeze), trial_tally::frozen);
    EXPECT_EQ(effect_index_of(fault_kind::reset), trial_tally::reset);
    EXPECT_EQ(effect_index_of(fault_kind::segmentation), trial_tally::segmented);
    EXPECT_EQ(effect_index_of(fault_kind::stall), trial_tally::stalled);
}

TEST(fault_rows, the_parts_of_each_row_agree) {
    for (const fault_kind kind : all_fault_kinds()) {
        SCOPED_TRACE(to_text(kind));
        const fault_row& row = row_of(kind);
        EXPECT_EQ(row.effect != nullptr, row.needs_program);
        EXPECT_TRUE(row.effect == nullptr || effect_index_of(kind) >= trial_tally::killed);
        EXPECT_TRUE(row.impact == node_impact::none || row.makes_faulty);
        std::size_t steps = 0;
        for (const milder_fault* each = row.milder; each != nullptr;
             each = row_of(each->kind).milder) {
            ASSERT_LT(++steps, fault_kinds) << "the milder kinds form a cycle";
            EXPECT_TRUE(with_milder_kinds(fault_plan::of(kind)).allows(each->kind));
        }
        for (const fault_sentence& each : row.sentences)
            EXPECT_EQ(find_fault_sentence(each.reason), &each);
    }
}

}  // namespace partita::fault_placer_test
