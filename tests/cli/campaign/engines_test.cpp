// Derives the shard of a process from the environment that its engine sets.

#include <map>
#include <string>

#include <gtest/gtest.h>

#include <cli/campaign/engines.hpp>
#include <cli/report/failure.hpp>

namespace partita::cli::engines_test {

using variables = std::map<std::string, std::string>;

std::string shard_text(const variables& environment) {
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

TEST(engines, provide_the_shard_of_a_process) {
    EXPECT_EQ(shard_text({}), "none");
    EXPECT_EQ(shard_text({{"PARTITA_SHARDS", "8"}}), "none");
    EXPECT_EQ(shard_text({{"JOB_COMPLETION_INDEX", "0"}, {"PARTITA_SHARDS", "8"}}),
              "1/8 Kubernetes Indexed Job");
    EXPECT_EQ(shard_text({{"SLURM_ARRAY_TASK_ID", "7"}, {"SLURM_ARRAY_TASK_COUNT", "8"}}),
              "8/8 Slurm array");
    EXPECT_EQ(shard_text({{"OMPI_COMM_WORLD_RANK", "2"}, {"OMPI_COMM_WORLD_SIZE", "3"}}),
              "3/3 Open MPI");
    EXPECT_EQ(shard_text({{"PARALLEL_SEQ", "1"}, {"PARTITA_SHARDS", "2"}}), "1/2 GNU parallel");
    EXPECT_EQ(shard_text({{"CI_NODE_INDEX", "4"}, {"CI_NODE_TOTAL", "4"}}), "4/4 GitLab CI");
}

TEST(engines, allow_overriding_the_shard_count) {
    // When one task of an array is resubmitted, Slurm reports a count of one.
    const variables again{{"SLURM_ARRAY_TASK_ID", "3"}, {"SLURM_ARRAY_TASK_COUNT", "1"}};
    EXPECT_EQ(shard_text(again),
              "SLURM_ARRAY_TASK_ID=3: expected a number from 0 to 0 for 1 shards; "
              "PARTITA_SHARDS sets the count");
    variables with_count = again;
    with_count["PARTITA_SHARDS"] = "8";
    EXPECT_EQ(shard_text(with_count), "4/8 Slurm array");
}

variables slurm_task(int id, int first, int last, int step, int count) {
    return {{"SLURM_ARRAY_TASK_ID", std::to_string(id)},
            {"SLURM_ARRAY_TASK_MIN", std::to_string(first)},
            {"SLURM_ARRAY_TASK_MAX", std::to_string(last)},
            {"SLURM_ARRAY_TASK_STEP", std::to_string(step)},
            {"SLURM_ARRAY_TASK_COUNT", std::to_string(count)}};
}

TEST(engines, number_their_tasks_in_their_own_ways) {
    EXPECT_EQ(shard_text(slurm_task(1, 1, 8, 1, 8)), "1/8 Slurm array");
    EXPECT_EQ(shard_text(slurm_task(16, 10, 16, 2, 4)), "4/4 Slurm array");
    EXPECT_EQ(shard_text({{"AWS_BATCH_JOB_ARRAY_INDEX", "0"}, {"AWS_BATCH_JOB_ARRAY_SIZE", "8"}}),
              "1/8 AWS Batch");
}

TEST(engines, prefer_the_inner_engine_unless_it_starts_one_process) {
    variables nested = slurm_task(0, 0, 1, 1, 2);
    nested.insert({{"PMI_RANK", "0"}, {"PMI_SIZE", "1"}});
    EXPECT_EQ(shard_text(nested), "1/2 Slurm array");
    nested.insert({{"OMPI_COMM_WORLD_RANK", "3"}, {"OMPI_COMM_WORLD_SIZE", "4"}});
    EXPECT_EQ(shard_text(nested), "4/4 Open MPI");
}

TEST(engines, that_would_skip_a_shard_are_refused_in_every_task) {
    EXPECT_TRUE(
        shard_text(slurm_task(0, 0, 7, 1, 3)).starts_with("Slurm array: 3 tasks numbered 0 to 7"));
    EXPECT_TRUE(shard_text({{"PMI_RANK", "0"}, {"PMI_SIZE", "4"}, {"PARTITA_SHARDS", "8"}})
                    .ends_with("no task would run shard 5"));
}

TEST(engines, with_invalid_variables_are_refused) {
    EXPECT_EQ(shard_text({{"JOB_COMPLETION_INDEX", "0"}}),
              "Kubernetes Indexed Job provides the process index (JOB_COMPLETION_INDEX) but not "
              "the count: set PARTITA_SHARDS");
    EXPECT_EQ(shard_text({{"PARALLEL_SEQ", "0"}, {"PARTITA_SHARDS", "2"}}),
              "PARALLEL_SEQ=0: expected a number from 1 to 2 for 2 shards; "
              "PARTITA_SHARDS sets the count");
    EXPECT_EQ(shard_text({{"PMI_RANK", "1"}, {"PMI_SIZE", "many"}}),
              "PMI_SIZE=many: expected a number from 1 to 1000000");
}

TEST(shards, are_parsed_as_number_slash_count) {
    EXPECT_EQ(parse_shard("--shard", "3/8"), (campaign_shard{3, 8}));
    for (const char* const wrong : {"", "3", "0/8", "9/8", "3/", "/8", "3/8/1", "-1/8", "3 /8"})
        EXPECT_THROW((void)parse_shard("--shard", wrong), failure) << wrong;
}

}  // namespace partita::cli::engines_test
