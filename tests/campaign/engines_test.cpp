// Which shard a process is, by the environment that its engine gives it.

#include <map>
#include <string>

#include <gtest/gtest.h>

#include <cli/campaign/engines.hpp>
#include <cli/report/failure.hpp>

namespace partita::cli::engines_test {

using variables = std::map<std::string, std::string>;

std::string told(const variables& environment) {
    try {
        const auto found = shard_of_engine([&](const char* name) {
            const auto place = environment.find(name);
            return place == environment.end() ? std::nullopt : std::optional(place->second);
        });
        return found ? to_text(found->shard) + " " + found->engine : "none";
    } catch (const failure& refused) {
        return refused.what();
    }
}

TEST(engines, tell_a_process_its_shard) {
    EXPECT_EQ(told({}), "none");
    EXPECT_EQ(told({{"PARTITA_SHARDS", "8"}}), "none");
    EXPECT_EQ(told({{"JOB_COMPLETION_INDEX", "0"}, {"PARTITA_SHARDS", "8"}}),
              "1/8 Kubernetes Indexed Job");
    EXPECT_EQ(told({{"SLURM_ARRAY_TASK_ID", "7"}, {"SLURM_ARRAY_TASK_COUNT", "8"}}),
              "8/8 Slurm array");
    EXPECT_EQ(told({{"OMPI_COMM_WORLD_RANK", "2"}, {"OMPI_COMM_WORLD_SIZE", "3"}}), "3/3 Open MPI");
    EXPECT_EQ(told({{"PARALLEL_SEQ", "1"}, {"PARTITA_SHARDS", "2"}}), "1/2 GNU parallel");
    EXPECT_EQ(told({{"CI_NODE_INDEX", "4"}, {"CI_NODE_TOTAL", "4"}}), "4/4 GitLab CI");
}

TEST(engines, may_be_told_how_many_shards_there_are) {
    // An array of which one task is submitted again counts one task.
    const variables again{{"SLURM_ARRAY_TASK_ID", "3"}, {"SLURM_ARRAY_TASK_COUNT", "1"}};
    EXPECT_EQ(told(again),
              "SLURM_ARRAY_TASK_ID=3: expected a number from 0 to 0 for 1 shards; "
              "PARTITA_SHARDS sets the count");
    variables said = again;
    said["PARTITA_SHARDS"] = "8";
    EXPECT_EQ(told(said), "4/8 Slurm array");
}

variables slurm_task(int id, int first, int last, int step, int count) {
    return {{"SLURM_ARRAY_TASK_ID", std::to_string(id)},
            {"SLURM_ARRAY_TASK_MIN", std::to_string(first)},
            {"SLURM_ARRAY_TASK_MAX", std::to_string(last)},
            {"SLURM_ARRAY_TASK_STEP", std::to_string(step)},
            {"SLURM_ARRAY_TASK_COUNT", std::to_string(count)}};
}

TEST(engines, number_their_tasks_in_their_own_ways) {
    EXPECT_EQ(told(slurm_task(1, 1, 8, 1, 8)), "1/8 Slurm array");
    EXPECT_EQ(told(slurm_task(16, 10, 16, 2, 4)), "4/4 Slurm array");
    EXPECT_EQ(told({{"AWS_BATCH_JOB_ARRAY_INDEX", "0"}, {"AWS_BATCH_JOB_ARRAY_SIZE", "8"}}),
              "1/8 AWS Batch");
}

TEST(engines, inside_others_decide_unless_they_start_one_process) {
    variables nested = slurm_task(0, 0, 1, 1, 2);
    nested.insert({{"PMI_RANK", "0"}, {"PMI_SIZE", "1"}});
    EXPECT_EQ(told(nested), "1/2 Slurm array");
    nested.insert({{"OMPI_COMM_WORLD_RANK", "3"}, {"OMPI_COMM_WORLD_SIZE", "4"}});
    EXPECT_EQ(told(nested), "4/4 Open MPI");
}

TEST(engines, that_would_leave_a_shard_undone_are_refused_in_every_task) {
    EXPECT_TRUE(
        told(slurm_task(0, 0, 7, 1, 3)).starts_with("Slurm array: 3 tasks numbered 0 to 7"));
    EXPECT_TRUE(told({{"PMI_RANK", "0"}, {"PMI_SIZE", "4"}, {"PARTITA_SHARDS", "8"}})
                    .ends_with("no task would run shard 5"));
}

TEST(engines, that_say_nonsense_are_refused) {
    EXPECT_EQ(told({{"JOB_COMPLETION_INDEX", "0"}}),
              "Kubernetes Indexed Job provides the process index (JOB_COMPLETION_INDEX) but not "
              "the count: set PARTITA_SHARDS");
    EXPECT_EQ(told({{"PARALLEL_SEQ", "0"}, {"PARTITA_SHARDS", "2"}}),
              "PARALLEL_SEQ=0: expected a number from 1 to 2 for 2 shards; "
              "PARTITA_SHARDS sets the count");
    EXPECT_EQ(told({{"PMI_RANK", "1"}, {"PMI_SIZE", "many"}}),
              "PMI_SIZE=many: expected a number from 1 to 1000000");
}

TEST(shards, are_read_as_people_write_them) {
    EXPECT_EQ(parse_shard("--shard", "3/8"), (campaign_shard{3, 8}));
    for (const char* const wrong : {"", "3", "0/8", "9/8", "3/", "/8", "3/8/1", "-1/8", "3 /8"})
        EXPECT_THROW((void)parse_shard("--shard", wrong), failure) << wrong;
}

}  // namespace partita::cli::engines_test
