#include "parallel_replays.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <map>
#include <string>
#include <system_error>
#include <utility>

#include <cli/campaign/processes.hpp>
#include <cli/report/failure.hpp>
#include <partita/workers/frame.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/messages.hpp>

namespace partita::cli {
namespace {

struct sent_outcome : replay_outcome {};
PARTITA_PARTIAL_MESSAGE(sent_outcome, fit, replayed, edits, report, trials, neighbours, undecided,
                        trace_changed, overlapping)

/// The parts of a replay that its process has computed.
struct replay_answer {
    std::optional<std::string> error;  ///< the text of a failure; then nothing else is set
    sent_outcome outcome;
    std::string note;
    bool fails_differently = false;
    std::vector<std::string> notices;
    double seconds = 0;
};
PARTITA_MESSAGE(replay_answer, error, outcome, note, fails_differently, notices, seconds)

/// A file in memory to which all processes append their answers. Unlike a pipe, it takes an answer
/// of any size in one write, and no process waits for the reader.
class answer_file {
   public:
    answer_file() : descriptor_(::memfd_create("replays", MFD_CLOEXEC)) {
        if (descriptor_ < 0 || ::fcntl(descriptor_, F_SETFL, O_APPEND) != 0) refuse();
    }
    ~answer_file() { ::close(descriptor_); }
    answer_file(const answer_file&) = delete;
    answer_file& operator=(const answer_file&) = delete;
    answer_file(answer_file&&) = delete;
    answer_file& operator=(answer_file&&) = delete;

    void append(std::uint64_t index, const replay_answer& answer) const {
        payload frame;
        put_frame(frame, index, answer);
        if (std::cmp_not_equal(::write(descriptor_, frame.bytes().data(), frame.size()),
                               frame.size()))
            refuse();
    }

    /// Adds the answers that have arrived since the last call.
    void read_into(std::map<std::uint64_t, replay_answer>& answers) {
        constexpr std::size_t block_bytes = 1 << 16;
        std::array<std::byte, block_bytes> block{};
        std::vector<std::byte>& bytes = frames_.incoming();
        for (;;) {
            const ssize_t count = ::pread(descriptor_, block.data(), block.size(), offset_);
            if (count < 0) refuse();
            if (count == 0) break;
            bytes.insert(bytes.end(), block.begin(), block.begin() + count);
            offset_ += count;
        }
        while (const auto frame = frames_.next()) {
            frame_reader reader(*frame);
            reader.take(answers[reader.take<std::uint64_t>()]);
        }
    }

   private:
    [[noreturn]] static void refuse() {
        throw failure("cannot collect the replays: " + std::generic_category().message(errno));
    }

    int descriptor_;
    off_t offset_ = 0;
    frame_buffer frames_;
};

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
        answer.note = std::move(replay.note);
        answer.fails_differently = replay.fails_differently;
        answer.notices = std::move(replay.notices);
    } catch (const failure& error) {
        answer.error = error.what();
    }
    answer.seconds =
        std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
    return answer;
}

replayed replay_from(const stored_schedule& input, const replay_answer& answer) {
    if (answer.error) throw failure(*answer.error);
    replayed replay = input.app != nullptr ? prepare_replay(*input.app, input) : replayed{};
    replay.outcome = answer.outcome;
    replay.note = answer.note;
    replay.fails_differently = answer.fails_differently;
    replay.notices = answer.notices;
    return replay;
}

}  // namespace

void replay_in_parallel(const session& invocation, std::vector<stored_schedule> inputs,
                        const isolation_options& isolation,
                        std::optional<std::size_t> neighbours_max, const replay_sink& done) {
    if (inputs.empty()) return;
    load_applications(invocation, inputs);
    isolation_options share = isolation;
    share.jobs = std::max<std::size_t>(1, isolation.jobs / inputs.size());
    answer_file file;
    const auto replay_one = [&](std::uint64_t index) {
        ::prctl(PR_SET_PDEATHSIG, SIGTERM);
        file.append(index, answer_for(invocation, inputs[index], share, neighbours_max));
    };
    std::map<std::uint64_t, replay_answer> waiting;  // for the answers of earlier inputs
    std::uint64_t next = 0;
    const auto pass_first = [&] {
        const auto first = waiting.extract(waiting.begin());
        const replay_answer& answer = first.mapped();
        done(first.key(), replay_from(inputs[first.key()], answer), answer.seconds);
    };
    const auto on_end = [&](std::uint64_t index) {
        file.read_into(waiting);
        if (index >= next && !waiting.contains(index) && interruptions::came() == 0)
            throw failure(inputs[index].name + ": its replay has ended without a result");
        for (; waiting.contains(next); ++next) pass_first();
    };
    try {
        (void)run_in_processes(inputs.size(), isolation.jobs, replay_one, on_end);
    } catch (const interrupted&) {
        // The inputs without an answer stay without one.
    }
    while (!waiting.empty()) pass_first();
}

}  // namespace partita::cli
