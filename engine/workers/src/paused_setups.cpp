#include "paused_setups.hpp"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>
#include <utility>

#include <partita/trials/side_trials.hpp>

namespace partita::detail {
PARTITA_MESSAGE(undisturbed_facts, effort, time, services, holding)
PARTITA_MESSAGE(undisturbed_cache, entries, answers)
}  // namespace partita::detail

namespace partita::engine {
namespace {

/// Each fork would otherwise repeat the side trials of the earlier ones.
template <typename Value>
using with_measurements = std::pair<Value, partita::detail::undisturbed_cache>;

/// A fork of a worker and its end take a few milliseconds.
constexpr std::chrono::milliseconds paused_time_min(10);
constexpr std::size_t paused_copies_max = 4;

/// Returns as fork() does. The child dies with its parent.
pid_t fork_dependent() {
    const pid_t parent = getpid();
    const pid_t child = fork();
    if (child != 0) return child;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(EXIT_FAILURE);
    return 0;
}

bool exits_normally(pid_t process) {
    int status = 0;
    return TEMP_FAILURE_RETRY(waitpid(process, &status, 0)) == process && status == 0;
}

/// Nothing once the other end is closed. Requires: it sends no frame unasked.
template <typename Value>
std::optional<Value> read_value(const pipe_end& pipe) {
    frame_buffer frames;
    while (pipe.read_more(frames.incoming())) {
        if (const auto frame = frames.next()) return frame_reader(*frame).take<Value>();
    }
    return std::nullopt;
}

}  // namespace

// It first reaps its last fork, whose processor time then counts as that of the command.
paused_setups::paused_copy::~paused_copy() {
    if (process <= 0) return;
    shutdown(pipe.descriptor(), SHUT_RDWR);
    (void)exits_normally(process);
}

trial_report paused_setups::run(const single_order& order, observer* listener) {
    if (std::optional<trial_report> report = run_in_copy(order)) return std::move(*report);
    contents_ = order.contents;
    start_ = std::chrono::steady_clock::now();
    try {
        trial_report report = trials_.run_with_pause(order.contents, listener, *this);
        if (to_worker_) on_end(report);
        return report;
    } catch (...) {
        if (to_worker_) _exit(EXIT_FAILURE);  // the worker runs the trial again, and reports it
        throw;
    }
}

std::optional<trial_report> paused_setups::run_in_copy(const single_order& order) {
    const auto copy = std::ranges::find_if(copies_, [&](const paused_copy& it) {
        return trials_.setup_identity(order.contents, it.uses_late_seed) == it.identity;
    });
    if (copy == copies_.end()) return std::nullopt;
    copies_.splice(copies_.begin(), copies_, copy);
    std::optional<with_measurements<single_reply>> answer;
    if (copy->pipe.write_all(frame_of(std::pair(order.schedule, trials_.measurements())).bytes()))
        answer = read_value<with_measurements<single_reply>>(copy->pipe);
    if (!answer) {
        copies_.pop_front();
        return std::nullopt;
    }
    auto& [reply, measurements] = *answer;
    trials_.measurements() = std::move(measurements);
    for (auto& [site, label] : reply.labels) trials_.words().add(site, std::move(label));
    return std::move(reply.report);
}

bool paused_setups::on_pause(bool has_used_late_seed) try {
    constexpr int saving_factor_max = 4;
    const std::chrono::nanoseconds saving = std::chrono::steady_clock::now() - start_;
    if (saving < paused_time_min) return false;
    if (copies_.size() == paused_copies_max) {
        // The many short set-ups of a search must not displace that of an aged system.
        const auto last = std::find_if(copies_.rbegin(), copies_.rend(), [&](const auto& it) {
            return it.saving < saving_factor_max * saving;
        });
        copies_.erase(std::prev(last == copies_.rend() ? copies_.end() : last.base()));
    }
    pipe_pair ends = make_pipe();
    const pid_t process = fork_dependent();
    if (process == 0) {
        ends.ours.close();
        to_worker_ = std::move(ends.workers);
        serve_forks();
        return true;
    }
    if (process < 0) return false;
    paused_copy& copy = copies_.emplace_front();
    copy.identity = trials_.setup_identity(contents_, has_used_late_seed).value();
    copy.uses_late_seed = has_used_late_seed;
    copy.saving = saving;
    copy.process = process;
    copy.pipe = std::move(ends.ours);
    return false;
} catch (const std::system_error&) {
    return false;  // no descriptor is left, so later trials repeat the set-up
}

void paused_setups::serve_forks() {
    while (const auto next = read_value<with_measurements<schedule>>(*to_worker_)) {
        trials_.measurements() = next->second;
        const pid_t process = fork_dependent();
        if (process == 0) return trials_.prepare(next->first);
        if (process < 0 || !exits_normally(process)) break;
    }
    _exit(0);
}

void paused_setups::on_end(const trial_report& report) {
    const with_measurements<single_reply> reply{{report, trials_.words().take_fresh()},
                                                trials_.measurements()};
    _exit(to_worker_.value().write_all(frame_of(reply).bytes()) ? 0 : EXIT_FAILURE);
}

}  // namespace partita::engine
