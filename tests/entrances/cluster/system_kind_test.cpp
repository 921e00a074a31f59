#include <gtest/gtest.h>

#include <partita/applications/processes.hpp>
#include <partita/applications/program_nodes.hpp>
#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/text/assert.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/system_kind.hpp>

namespace partita::detail::system_kind_test {

TEST(system_kind_of, the_released_members_of_an_application_select_the_parts) {
    application app = define_application("plain");
    EXPECT_EQ(system_of(app).judge, actor_system().judge);
    EXPECT_FALSE(check_fault_kind(app, fault_kind::kill));

    app = with_programs(app);
    EXPECT_NE(system_of(app).judge, actor_system().judge);
    EXPECT_EQ(system_of(app).budgets.determinism_reruns, 1U);
    EXPECT_EQ(system_of(app).faults, actor_system().faults);

    app.runs_programs = true;
    EXPECT_TRUE(check_fault_kind(app, fault_kind::kill));
    EXPECT_FALSE(check_fault_kind(app, fault_kind::local_order));
}

TEST(system_kind_of, only_a_command_that_can_be_drawn_gives_a_cluster_the_search_of_actors) {
    application app = process_cluster();
    EXPECT_TRUE(has_own_clients(app));
    const application extra = define_application("extra").command({.usage = "sleep SECONDS"});
    app.commands.push_back(extra.commands.front());
    app.commands.back().name = "inspect";
    EXPECT_TRUE(has_own_clients(app));
    app.commands.back().arguments = one_integer(1, 2);
    EXPECT_FALSE(has_own_clients(app));
}

TEST(assertion, a_failure_in_a_trial_blames_partita_and_prints_the_schedule) {
    const application app = define_application("broken").on_start(
        [](node&, const settings& parameters) { PARTITA_ASSERT(parameters.is("nodes", "0")); });
    EXPECT_EXIT((void)run(app, undisturbed(app)), testing::ExitedWithCode(4),
                "a defect of Partita.*parameters.is.*app broken");
}

}  // namespace partita::detail::system_kind_test
