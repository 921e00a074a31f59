#include <cli/suites/task_pool.hpp>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>
#include <vector>

#include <cli/report/terminal.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::cli {
namespace {

// The exit codes of a task, which say what its bytes are.
constexpr int task_has_result = 0;
constexpr int task_has_error = 1;
constexpr int task_was_stopped = 2;

[[noreturn]] void run_task(const std::function<std::string()>& body, int pipe, pid_t parent) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(task_was_stopped);
    std::string bytes;
    int code = task_has_result;
    try {
        bytes = body();
    } catch (const interrupted&) {
        code = task_was_stopped;
    } catch (const std::exception& error) {
        bytes = error.what();
        code = task_has_error;
    }
    for (std::string_view rest = bytes; !rest.empty();) {
        const ssize_t count = ::write(pipe, rest.data(), rest.size());
        if (count < 0 && errno != EINTR) ::_exit(task_was_stopped);
        rest.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    }
    ::_exit(code);
}

}  // namespace

task_pool::~task_pool() {
    for (task& each : tasks_) {
        ::kill(each.process, SIGKILL);
        (void)finish(each);
    }
}

void task_pool::start(const std::function<std::string()>& body, clock::time_point deadline,
                      std::function<void(const task_end&)> done) {
    finish_output();  // otherwise the task would print the buffered output too
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0)
        throw std::system_error(errno, std::generic_category(), "pipe");
    const pid_t parent = ::getpid();
    const pid_t process = ::fork();
    if (process == 0) run_task(body, ends[1], parent);
    const int error = errno;
    ::close(ends[1]);
    if (process < 0) {
        ::close(ends[0]);
        throw std::system_error(error, std::generic_category(), "fork");
    }
    tasks_.push_back({.process = process,
                      .pipe = ends[0],
                      .start = clock::now(),
                      .deadline = deadline,
                      .done = std::move(done)});
}

void task_pool::stop_if_due(task& each) {
    constexpr std::chrono::seconds stop_time_max(20);
    const clock::time_point now = clock::now();
    const int signal = interruptions::came();
    if (each.stop_time) {
        if (now > *each.stop_time + stop_time_max) ::kill(each.process, SIGKILL);
    } else if (signal != 0 || now >= each.deadline) {
        // A terminal has sent its signal to the task too, which ignores a quick repetition.
        ::kill(each.process, signal != 0 ? signal : SIGTERM);
        each.stop_time = now;
        each.is_late = signal == 0;
    }
}

bool task_pool::read_from(task& each) {
    std::array<char, 1 << 16> buffer{};
    const ssize_t count = ::read(each.pipe, buffer.data(), buffer.size());
    if (count > 0) each.bytes.append(buffer.data(), static_cast<std::size_t>(count));
    return count == 0 || (count < 0 && errno != EINTR);
}

task_pool::task_end task_pool::finish(task& each) {
    int status = 0;
    while (::waitpid(each.process, &status, 0) < 0 && errno == EINTR) continue;
    ::close(each.pipe);
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : task_was_stopped;
    task_end end{
        .result = {}, .error = {}, .is_late = each.is_late, .time = clock::now() - each.start};
    if (code == task_has_result) end.result = std::move(each.bytes);
    if (code == task_has_error) end.error = std::move(each.bytes);
    if (WIFSIGNALED(status) && !each.stop_time)
        end.error = "its search was killed by signal " + std::to_string(WTERMSIG(status));
    return end;
}

void task_pool::wait() {
    constexpr int wait_ms_max = 100;
    std::vector<pollfd> pipes;
    for (task& each : tasks_) {
        stop_if_due(each);
        pipes.push_back({each.pipe, POLLIN, 0});
    }
    if (::poll(pipes.data(), pipes.size(), wait_ms_max) <= 0) return;
    auto next = tasks_.begin();
    for (const pollfd& each : pipes) {
        const auto current = next++;
        if (each.revents == 0 || !read_from(*current)) continue;
        const task_end end = finish(*current);
        const std::function<void(const task_end&)> done = std::move(current->done);
        tasks_.erase(current);
        done(end);
    }
}

}  // namespace partita::cli
