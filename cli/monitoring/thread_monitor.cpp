#include <cli/monitoring/thread_monitor.hpp>

#include <algorithm>
#include <bit>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <utility>
#include <vector>

#include <cli/report/terminal.hpp>
#include <partita/runtime/running_node.hpp>

namespace partita::cli {
namespace {

/// Time is counted in ticks, so that a process that was frozen as a whole reports nothing.
constexpr std::uint64_t ticks_per_second = 4;
constexpr auto monitor_tick = std::chrono::milliseconds(1'000 / ticks_per_second);
constexpr auto probe_wait_max = std::chrono::milliseconds(100);

}  // namespace

struct thread_monitor::shared_state {
    struct thread_state {
        bool is_probed = false;  ///< and has not answered yet
        std::uint64_t mailbox_bytes = 0;
        event_id handler;         ///< see node_watch::current_handler
        std::uint64_t ticks = 0;  ///< for which that handler has kept a probe waiting

        [[nodiscard]] bool is_blocked() const { return ticks >= ticks_per_second; }
    };

    std::mutex mutex;
    std::condition_variable changed;
    std::vector<thread_state> threads;
    std::size_t members = 0;
    std::size_t connected = 0;
    bool is_stopping = false;
};

thread_monitor::thread_monitor(socket_node& local, node_watch& watch, std::size_t threads)
    : node_(local), watch_(watch), state_(std::make_shared<shared_state>()) {
    state_->threads.resize(threads);
    thread_ = std::thread([this] { run(); });
}

thread_monitor::~thread_monitor() {
    {
        const std::lock_guard guard(state_->mutex);
        state_->is_stopping = true;
    }
    state_->changed.notify_all();
    thread_.join();
}

void thread_monitor::run() {
    std::unique_lock guard(state_->mutex);
    while (!state_->changed.wait_for(guard, monitor_tick, [this] { return state_->is_stopping; })) {
        for (std::size_t thread = 0; thread < state_->threads.size(); ++thread) {
            const std::string line = examine(thread);
            probe(thread);
            if (line.empty()) continue;
            guard.unlock();  // standard error may block
            complain(node_.self().name + ": " + line);
            guard.lock();
        }
    }
}

void thread_monitor::probe(std::size_t thread) {
    if (std::exchange(state_->threads[thread].is_probed, true)) return;
    node_.post_to(thread, [state = state_, &watch = watch_, thread](node& here) {
        watch.forget_handler(thread);
        const std::lock_guard guard(state->mutex);
        state->threads[thread].is_probed = false;
        // Every node that runs is a running_node.
        state->threads[thread].mailbox_bytes = static_cast<running_node&>(here).mailbox_bytes();
        if (thread == 0) {
            state->members = here.members().size();
            state->connected = here.connected().size();
        }
        state->changed.notify_all();
    });
}

std::string thread_monitor::examine(std::size_t thread) {
    shared_state::thread_state& state = state_->threads[thread];
    const std::string subject = "thread " + std::to_string(thread);
    const event_id handler = watch_.current_handler(thread);
    const bool is_same = std::exchange(state.handler, handler) == handler;
    if (!state.is_probed || !is_same) {
        const bool was_blocked = state.is_blocked();
        const std::uint64_t seconds = std::exchange(state.ticks, 0) / ticks_per_second;
        return was_blocked ? subject + " runs again after " + std::to_string(seconds) + " s" : "";
    }
    // After 1 s, 2 s, 4 s and so on.
    const std::uint64_t seconds = ++state.ticks / ticks_per_second;
    if (state.ticks % ticks_per_second != 0 || !std::has_single_bit(seconds)) return {};
    return subject + " has been blocked for " + std::to_string(seconds) + " s " +
           watch_.handler_text(thread);
}

node_status thread_monitor::status() {
    std::unique_lock guard(state_->mutex);
    for (std::size_t thread = 0; thread < state_->threads.size(); ++thread) probe(thread);
    state_->changed.wait_for(guard, probe_wait_max, [this] {
        return std::ranges::none_of(state_->threads, &shared_state::thread_state::is_probed);
    });
    node_status result{.members = state_->members, .connected = state_->connected};
    for (const shared_state::thread_state& each : state_->threads) {
        result.mailbox_bytes += each.mailbox_bytes;
        result.threads_blocked += each.is_blocked() ? 1 : 0;
    }
    return result;
}

}  // namespace partita::cli
