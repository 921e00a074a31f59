#include <cli/campaign/local_run.hpp>

#include <memory>
#include <vector>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/task_pool.hpp>

namespace partita::cli {
namespace {

/// Lets all shards share what their programs have booted, and one budget of memory.
std::vector<std::shared_ptr<void>> share_machines(const campaign& work, std::size_t jobs) {
    std::vector<std::shared_ptr<void>> machines;
    for (const campaign_line& each : work.lines) {
        if (const auto* const search = std::get_if<random_search>(&each.search))
            machines.push_back(warm_scope::include(search->target.app, jobs));
    }
    return machines;
}

}  // namespace

void run_locally(const session& invocation, const campaign& work, const local_run_options& options,
                 unit_progress& progress) {
    using clock = task_pool::clock;
    const clock::time_point deadline =
        options.budget ? clock::now() + *options.budget : clock::time_point::max();
    const auto machines = share_machines(work, options.isolation.jobs);
    isolation_options isolation = options.isolation;
    isolation.jobs = 1;
    const auto take = [&](frame_reader values) { progress.add(values.take<unit_outcome>()); };

    std::uint64_t failed = 0;
    task_pool pool(task_pool::beginning::after_first_trial);
    for (campaign_shard shard{1, options.shards}; shard.number <= shard.count; ++shard.number) {
        while (pool.size() >= options.isolation.jobs || !pool.has_room()) pool.wait();
        if (interruptions::came() != 0 || clock::now() >= deadline) break;
        const auto run_its_units = [&](const task_output& output) {
            run_units(invocation, work, shard, progress, isolation,
                      [&](const unit_outcome& it) { output.send(it); });
        };
        const auto on_end = [&failed, shard](const task_end& end) {
            if (end.is_complete && errors_on_terminal())
                complain("shard " + to_text(shard) + " is done");
            if (end.error.empty()) return;
            complain(end.error);
            ++failed;
        };
        pool.start(
            {.body = run_its_units, .on_values = take, .on_end = on_end, .deadline = deadline});
    }
    while (pool.size() != 0) pool.wait();
    if (failed != 0 && interruptions::came() == 0)
        throw failure(counted(failed, "shard") +
                      " failed; the same command continues with the units that are left");
}

}  // namespace partita::cli
