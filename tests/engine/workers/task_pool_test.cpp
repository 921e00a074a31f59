#include <gtest/gtest.h>

#include <unistd.h>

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

TEST(task_pool, other_tasks_begin_together) {
    const engine::interruptions signals;
    task_pool pool;
    start_and_wait(pool, [] {});
    EXPECT_TRUE(pool.has_room());
}

}  // namespace partita::task_pool_test
