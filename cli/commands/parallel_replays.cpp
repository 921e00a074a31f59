#include "parallel_replays.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include <cli/report/failure.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/task_pool.hpp>

namespace partita::cli {
namespace {

struct sent_outcome : replay_outcome {};
PARTITA_PARTIAL_MESSAGE(sent_outcome, fit, replayed, edits, report, trials, neighbours, undecided,
                        trace_changed, overlapping, nearby_violation, nearby_failing)

/// The parts of a replay that its process has computed.
struct replay_answer {
    std::optional<std::string> error;  ///< why there is no outcome
    sent_outcome outcome;
    std::string note;
    bool fails_differently = false;
    std::vector<std::string> notices;
    double seconds = 0;
    std::optional<std::string> property;
    excuse_counts excuses;
    std::uint64_t whole_trials = 0;
};
PARTITA_MESSAGE(replay_answer, error, outcome, note, fails_differently, notices, seconds, property,
                excuses, whole_trials)

/// Loads each application once, and refuses a bad file before any replay has taken time.
void load_applications(const session& invocation, std::vector<stored_schedule>& inputs) {
    for (stored_schedule& each : inputs) {
        if (!each.finding) {
            check_file(application_of(invocation, each), each);
        } else if (stored_schedule loaded = each; resolve(invocation, loaded)) {
            each = std::move(loaded);
        }
    }
}

replay_answer answer_for(const session& invocation, const stored_schedule& input,
                         const isolation_options& isolation,
                         std::optional<std::size_t> neighbours_max) {
    const auto start = std::chrono::steady_clock::now();
    replay_answer answer;
    try {
        replayed replay = replay_stored(invocation, input, isolation, neighbours_max);
        answer.outcome = {std::move(replay.outcome)};
        answer.property = std::move(replay.property);
        answer.note = std::move(replay.note);
        answer.fails_differently = replay.fails_differently;
        answer.notices = std::move(replay.notices);
        answer.excuses = std::move(replay.excuses);
        answer.whole_trials = replay.whole_trials;
    } catch (const failure& error) {
        answer.error = error.what();
    }
    answer.seconds =
        std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
    return answer;
}

replayed replay_from(const stored_schedule& input, const replay_answer& answer) {
    replayed replay =
        input.app != nullptr ? prepare_replay(*input.app, input, answer.property) : replayed{};
    replay.outcome = answer.outcome;
    replay.note = answer.note;
    replay.fails_differently = answer.fails_differently;
    replay.notices = answer.notices;
    replay.excuses = answer.excuses;
    replay.whole_trials = answer.whole_trials;
    return replay;
}

/// A fork takes longer the more results its parent holds, so one task has several replays. Towards
/// the end it has fewer, so that all jobs finish together.
std::size_t replays_per_task(std::size_t left, std::size_t jobs) {
    constexpr std::size_t tasks_per_job = 16;
    return std::max<std::size_t>(1, left / (tasks_per_job * jobs));
}

}  // namespace

void replay_in_parallel(const session& invocation, std::vector<stored_schedule> inputs,
                        const isolation_options& isolation,
                        std::optional<std::size_t> neighbours_max,
                        const replay_listener& listener) {
    if (inputs.empty()) return;
    load_applications(invocation, inputs);
    for (const stored_schedule& each : inputs) {
        if (each.app != nullptr) (void)warm_scope::include(*each.app, isolation.jobs);
    }
    isolation_options share = isolation;
    share.jobs = std::max<std::size_t>(1, isolation.jobs / inputs.size());
    std::size_t end = inputs.size();  // or the index of the first error so far
    std::optional<std::string> error;
    std::set<std::size_t> awaited;
    const auto fail_at = [&](std::size_t index, const std::string& text) {
        if (index < end) error = text;
        end = std::min(end, index);
    };
    const auto take = [&](frame_reader values) {
        const auto index = values.take<std::uint64_t>();
        const auto answer = values.take<replay_answer>();
        awaited.erase(index);
        if (answer.error) fail_at(index, *answer.error);
        if (index < end)
            listener.on_replay(index, replay_from(inputs[index], answer), answer.seconds);
    };

    const bool has_machines = std::ranges::any_of(inputs, [](const stored_schedule& it) {
        return it.app != nullptr && it.app->share_machines;
    });
    task_pool pool(has_machines ? task_pool::beginning::after_first_trial
                                : task_pool::beginning::together);
    for (std::size_t next = 0;;) {
        const bool may_start = next < end && interruptions::came() == 0;
        if (!may_start && (pool.size() == 0 || awaited.empty() || *awaited.begin() >= end)) break;
        if (!may_start || pool.size() >= isolation.jobs || !pool.has_room()) {
            pool.wait();
            listener.on_wait();
            continue;
        }
        const std::size_t first =
            std::exchange(next, next + replays_per_task(end - next, isolation.jobs));
        for (std::size_t index = first; index < next; ++index) awaited.insert(index);
        const auto replay_all = [&](const task_output& output) {
            for (std::uint64_t index = first; index < next; ++index)
                output.send(index, answer_for(invocation, inputs[index], share, neighbours_max));
        };
        const auto check_end = [&, first, last = next](const task_end& ending) {
            const auto lost = awaited.lower_bound(first);
            if (lost != awaited.end() && *lost < last && interruptions::came() == 0)
                fail_at(*lost, inputs[*lost].name +
                                   ": its replay has ended without a result: " + ending.error);
        };
        pool.start({.body = replay_all, .on_values = take, .on_end = check_end});
    }
    if (error && interruptions::came() == 0) throw failure(*error);
}

}  // namespace partita::cli
