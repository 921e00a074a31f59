#include "parallel_replays.hpp"

#include <poll.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <utility>

#include <cli/report/failure.hpp>
#include <partita/workers/frame.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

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
};
PARTITA_MESSAGE(replay_answer, error, outcome, note, fails_differently, notices, seconds, property)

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
    } catch (const failure& error) {
        answer.error = error.what();
    } catch (const interrupted&) {
        answer.error = "interrupted";  // the signal came before the fork, so the parent has it too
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
    return replay;
}

using answer_function = std::function<replay_answer(std::size_t index)>;

/// A process that answers one index at a time. It serves many, because a fork takes longer the more
/// results its parent holds.
class replay_worker {
   public:
    explicit replay_worker(const answer_function& answer)
        : process_([&](pipe_end& pipe, heartbeat&) { serve(pipe, answer); }) {}

    [[nodiscard]] std::optional<std::size_t> index() const { return index_; }
    [[nodiscard]] int descriptor() const { return process_.pipe().descriptor(); }

    void start(std::size_t index) {
        index_ = index;
        payload request;
        put_frame(request, std::uint64_t{index});
        (void)process_.pipe().write_all(request.bytes());  // receive() notices a closed pipe
    }

    /// Does not wait. Returns the answer once it is complete, or an error if the process has ended.
    [[nodiscard]] std::optional<replay_answer> receive(const std::string& name) {
        using enum pipe_end::passage;
        auto status = some;
        while (status == some) status = process_.pipe().read_some(incoming_.incoming());
        const auto frame = incoming_.next();
        if (!frame && status != closed) return std::nullopt;
        index_.reset();
        if (frame) return frame_reader(*frame).take<replay_answer>();
        replay_answer answer;
        answer.error = name + ": its replay has ended without a result";
        return answer;
    }

   private:
    static void serve(const pipe_end& pipe, const answer_function& answer) {
        frame_buffer requests;
        while (pipe.read_more(requests.incoming())) {
            while (const auto frame = requests.next()) {
                payload reply;
                put_frame(reply, answer(frame_reader(*frame).take<std::uint64_t>()));
                if (!pipe.write_all(reply.bytes())) return;
            }
        }
    }

    worker process_;
    frame_buffer incoming_;
    std::optional<std::size_t> index_;  // of the replay in progress
};

/// Waits briefly for an answer to an index below `end`. Returns false if none is expected.
bool await_answer(const std::deque<replay_worker>& workers, std::size_t end) {
    constexpr int wait_ms = 200;
    std::vector<pollfd> pipes;
    for (const replay_worker& each : workers) {
        if (each.index().value_or(end) < end) pipes.push_back({each.descriptor(), POLLIN, 0});
    }
    if (pipes.empty()) return false;
    (void)::poll(pipes.data(), pipes.size(), wait_ms);
    return true;
}

}  // namespace

void replay_in_parallel(const session& invocation, std::vector<stored_schedule> inputs,
                        const isolation_options& isolation,
                        std::optional<std::size_t> neighbours_max,
                        const replay_listener& listener) {
    if (inputs.empty()) return;
    load_applications(invocation, inputs);
    isolation_options share = isolation;
    share.jobs = std::max<std::size_t>(1, isolation.jobs / inputs.size());
    const answer_function answer_at = [&](std::size_t index) {
        return answer_for(invocation, inputs[index], share, neighbours_max);
    };
    std::deque<replay_worker> workers;
    std::size_t next = 0;
    std::size_t end = inputs.size();  // or the index of the first error so far
    std::optional<std::string> error;
    while (next < std::min(end, isolation.jobs)) workers.emplace_back(answer_at).start(next++);
    for (bool is_stopped = false; !is_stopped && await_answer(workers, end);) {
        // After a signal, one more round collects the answers that have arrived.
        is_stopped = interruptions::came() != 0;
        for (replay_worker& each : workers) {
            const std::size_t index = each.index().value_or(end);
            const auto answer = index < end ? each.receive(inputs[index].name) : std::nullopt;
            if (!answer) continue;
            if (answer->error) {
                end = index;
                error = answer->error;
                continue;
            }
            if (next < end && !is_stopped) each.start(next++);
            listener.on_replay(index, replay_from(inputs[index], *answer), answer->seconds);
        }
        listener.on_wait();
    }
    // A signal to the process group also ends the workers.
    if (error && interruptions::came() == 0) throw failure(*error);
}

}  // namespace partita::cli
