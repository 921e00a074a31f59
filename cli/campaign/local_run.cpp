#include <cli/campaign/local_run.hpp>

#include <map>
#include <utility>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/task_pool.hpp>

namespace partita::cli {
namespace {

using outcomes_by_number = std::map<std::uint64_t, unit_outcome>;

/// They are all void if one has read a file that has changed since.
outcomes_by_number stored_outcomes(const campaign& work, resume_file& file) {
    outcomes_by_number outcomes;
    input_files inputs;
    while (const auto block = file.next()) {
        unit_outcome stored;
        if (!decode(*block, stored)) continue;
        inputs.insert(stored.inputs.begin(), stored.inputs.end());
        outcomes[stored.unit.number] = stored;
    }
    if (!changed_input(inputs, work.directory)) return outcomes;
    file.rewind();
    return {};
}

local_results results_of(const campaign& work, outcomes_by_number outcomes) {
    local_results all{empty_results(work, {}), outcomes.size() == work.units};
    for (std::uint64_t number = 0; number < work.units; ++number) {
        const auto [entry, is_missing] = outcomes.try_emplace(number);
        if (campaign_unit& unit = entry->second.unit; is_missing) {
            unit.number = number;
            unit.command = shell_line(unit_at(work, number).line->words);
            unit.end = unit_end::not_run;
        }
        add_outcome(all.results, std::move(entry->second));
    }
    return all;
}

}  // namespace

local_results run_locally(const session& invocation, const campaign& work,
                          const local_run_options& options, resume_file& file) {
    using clock = task_pool::clock;
    const clock::time_point deadline =
        options.budget ? clock::now() + *options.budget : clock::time_point::max();
    outcomes_by_number outcomes = stored_outcomes(work, file);
    isolation_options isolation = options.isolation;
    isolation.jobs = 1;
    const auto take = [&](frame_reader values) {
        (void)file.append(values.rest());  // otherwise the unit only runs again
        auto outcome = values.take<unit_outcome>();
        const std::uint64_t number = outcome.unit.number;
        outcomes[number] = std::move(outcome);
    };

    std::uint64_t failed = 0;
    task_pool pool;
    for (campaign_shard shard{1, options.shards}; shard.number <= shard.count; ++shard.number) {
        while (pool.size() >= options.isolation.jobs) pool.wait();
        if (interruptions::came() != 0 || clock::now() >= deadline) break;
        std::vector<std::uint64_t> numbers = units_of(shard, work.units);
        std::erase_if(numbers, [&](std::uint64_t it) { return outcomes.contains(it); });
        const auto run_its_units = [&](const task_output& output) {
            run_units(invocation, work, numbers, isolation,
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
    return results_of(work, std::move(outcomes));
}

}  // namespace partita::cli
