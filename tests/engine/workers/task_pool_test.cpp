#include <gtest/gtest.h>

#include <unistd.h>

#include <chrono>
#include <thread>
#include <vector>

#include <partita/workers/interruptions.hpp>
#include <partita/workers/task_pool.hpp>

namespace partita::task_pool_test {

using engine::task_output;
using engine::task_pool;

/// Starts a task that never ends, and waits until it has done its work.
void start_and_wait(task_pool& pool, const std::function<void()>& work) {
    const auto has_worked = std::make_shared<bool>(false);
    pool.start({.body =
                    [&](const task_output& output) {
                        work();
                        output.send(true);
                        for (;;) ::pause();
                    },
                .on_values = [has_worked](engine::frame_reader it) { it.take(*has_worked); },
                .on_end = [](const engine::task_end&) { FAIL() << "the task has ended"; }});
    while (!*has_worked && pool.size() != 0) pool.wait();
}

TEST(task_pool, a_second_task_waits_for_the_first_trial) {
    const engine::interruptions signals;
    task_pool booting(task_pool::beginning::after_first_trial);
    EXPECT_TRUE(booting.has_room());
    start_and_wait(booting, [] {});
    EXPECT_FALSE(booting.has_room());

    task_pool booted(task_pool::beginning::after_first_trial);
    start_and_wait(booted, engine::note_trial_of_task);
    EXPECT_TRUE(booted.has_room());
}

TEST(task_pool, only_a_task_without_a_trial_is_stopped_at_the_deadline_for_that) {
    const engine::interruptions signals;
    task_pool pool;
    const auto deadline = task_pool::clock::now() + std::chrono::seconds(2);
    std::vector<bool> are_late(2);
    for (const bool has_trial : {false, true}) {
        pool.start({.body =
                        [&](const task_output&) {
                            if (has_trial) engine::note_trial_of_task();
                            std::this_thread::sleep_until(deadline + std::chrono::seconds(1));
                        },
                    .on_values = [](engine::frame_reader) {},
                    .on_end =
                        [&, has_trial](const engine::task_end& it) {
                            are_late[has_trial ? 1 : 0] = it.is_late;
                        },
                    .first_trial_deadline = deadline});
    }
    while (pool.size() != 0) pool.wait();
    EXPECT_EQ(are_late, (std::vector{true, false}));
}

TEST(task_pool, other_tasks_begin_together) {
    const engine::interruptions signals;
    task_pool pool;
    start_and_wait(pool, [] {});
    EXPECT_TRUE(pool.has_room());
}

}  // namespace partita::task_pool_test
