#include <cli/real_cluster/cluster_member.hpp>

#include <signal.h>
#include <sys/wait.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <thread>

namespace partita::cli {
namespace {

/// SIGSTOP is asynchronous: the other threads stop only after one receives it.
void await_stop(pid_t process) {
    for (int waited = 0; waited < 2'000; ++waited) {
        siginfo_t found{};
        const int status = ::waitid(P_PID, static_cast<id_t>(process), &found, WSTOPPED | WNOHANG);
        if (status != 0 || found.si_pid != 0) return;
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
}

}  // namespace

void cluster_member::begin(time_point time) {
    address.clear();
    started = false;
    peers.clear();
    pending.reset();
    stopped.reset();
    open_orders = 0;
    frames_.clear();
    config_.start_time = time;
    config_.traces.emplace_back();
    process_ = std::make_unique<worker>(
        [this](pipe_end& pipe, heartbeat&) { run_cluster_node(config_, pipe); });
}

void cluster_member::send(const payload& frame) const {
    // read() detects a dead process.
    if (process_) (void)process_->pipe().write_all(frame.bytes());
}

void cluster_member::order(const payload& frame) {
    if (process_) ++open_orders;
    send(frame);
}

void cluster_member::set_paused(bool paused) {
    paused_ = paused;
    ::kill(process_->process(), paused ? SIGSTOP : SIGCONT);
    if (paused) await_stop(process_->process());
}

void cluster_member::kill() {
    if (!process_) return;
    (void)process_->kill_for({"crash"});
    while (process_->pipe().read_some(frames_.incoming()) == pipe_end::passage::some) {
    }
    forget_process();
}

std::optional<worker_end> cluster_member::read() {
    auto status = pipe_end::passage::some;
    while (status == pipe_end::passage::some)
        status = process_->pipe().read_some(frames_.incoming());
    if (status != pipe_end::passage::closed) return std::nullopt;
    worker_end end = process_->collect();
    forget_process();
    return end;
}

void cluster_member::forget_process() {
    process_.reset();
    is_asked = false;
    paused_ = false;
    started = false;
    peers.clear();
    open_orders = 0;
}

const traced_event& cluster_member::take_event(frame_reader& reader) {
    cli::take_event(reader, config_.traces.back());
    return config_.traces.back().events().back();
}

void cluster_member::take_stop(frame_reader& reader) {
    stopped = reader.take<time_point>();
    reader.take(config_.ordinals);
}

std::string cluster_member::last_printed() const {
    constexpr std::size_t bytes_max = 600;
    std::ifstream input(config_.output_file, std::ios::binary);
    std::string text{std::istreambuf_iterator<char>(input), {}};
    while (!text.empty() && text.back() == '\n') text.pop_back();
    if (text.size() > bytes_max) text.erase(0, text.size() - bytes_max);
    std::ranges::replace(text, '\n', ' ');
    return text;
}

}  // namespace partita::cli
