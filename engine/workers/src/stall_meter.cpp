#include <partita/workers/stall_meter.hpp>

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace partita::engine {
namespace {

/// The first fields of a file `stat`; see proc(5).
struct process_status {
    pid_t id = 0;
    char state = 0;
    pid_t parent = 0;
    pid_t group = 0;
};

std::optional<process_status> read_process_status(const std::string& folder, pid_t id) {
    const std::string path = folder + "/" + std::to_string(id) + "/stat";
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) return std::nullopt;
    std::array<char, 256> buffer{};
    const ssize_t count = ::read(file, buffer.data(), buffer.size());
    ::close(file);
    const std::string_view text(buffer.data(), count < 0 ? 0 : static_cast<std::size_t>(count));
    // The name before it can contain any character.
    const std::size_t name_end = text.rfind(')');
    if (name_end == std::string_view::npos) return std::nullopt;
    std::istringstream fields{std::string(text.substr(name_end + 1))};
    process_status status{.id = id};
    fields >> status.state >> status.parent >> status.group;
    return fields ? std::optional(status) : std::nullopt;
}

/// The processes of /proc, or the threads of a folder `task`.
std::vector<process_status> statuses_in(const std::string& folder) {
    std::vector<process_status> all;
    const std::unique_ptr<DIR, int (*)(DIR*)> entries(::opendir(folder.c_str()), &::closedir);
    if (!entries) return all;
    while (const dirent* const entry = ::readdir(entries.get())) {
        const std::string_view name(entry->d_name);
        pid_t id = 0;
        if (std::from_chars(name.data(), name.data() + name.size(), id).ec != std::errc()) continue;
        if (const auto status = read_process_status(folder, id)) all.push_back(*status);
    }
    return all;
}

std::set<pid_t> processes_of_trial(pid_t worker, pid_t awaited) {
    const std::vector<process_status> all = statuses_in("/proc");
    std::set<pid_t> members{worker};
    for (std::size_t count = 0; count != members.size();) {
        count = members.size();
        for (const process_status& each : all) {
            if (members.contains(each.parent)) members.insert(each.id);
        }
    }
    // Not with their descendants: the keeper is the parent of the machines of all workers.
    for (const process_status& each : all) {
        if (awaited != 0 && (each.id == awaited || each.group == awaited)) members.insert(each.id);
    }
    return members;
}

process_activity::state state_of_code(char code) {
    using enum process_activity::state;
    if (code == 'R') return runnable;
    return code == 'T' || code == 't' || code == 'D' ? stopped : asleep;
}

std::optional<std::chrono::nanoseconds> processor_time_of(pid_t process) {
    clockid_t clock{};
    timespec time{};
    if (::clock_getcpuclockid(process, &clock) != 0 || ::clock_gettime(clock, &time) != 0)
        return std::nullopt;
    return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

process_activity read_activity(pid_t worker, pid_t awaited) {
    process_activity activity;
    for (const pid_t process : processes_of_trial(worker, awaited)) {
        if (const auto time = processor_time_of(process)) activity.processor_times[process] = *time;
        const auto threads = statuses_in("/proc/" + std::to_string(process) + "/task");
        // If /proc hides the worker, it gets the most patience that has a bound.
        if (process == worker && threads.empty())
            activity.busiest = std::max(activity.busiest, process_activity::state::stopped);
        for (const process_status& each : threads)
            activity.busiest = std::max(activity.busiest, state_of_code(each.state));
    }
    return activity;
}

void stall_meter::add(process_activity activity, std::chrono::nanoseconds elapsed) {
    for (const auto& [process, time] : activity.processor_times) {
        // A process may have worked for other trials before it is first seen.
        const auto earlier = processor_times_.find(process);
        if (earlier != processor_times_.end()) computing_ += time - earlier->second;
    }
    processor_times_ = std::move(activity.processor_times);
    if (activity.busiest == process_activity::state::asleep) asleep_ += elapsed;
    if (activity.busiest == process_activity::state::stopped) stopped_ += elapsed;
}

std::optional<stall> stall_meter::overdue(std::chrono::nanoseconds watchdog) const {
    if (computing_ >= limit_of(stall::computing, watchdog)) return stall::computing;
    if (asleep_ >= limit_of(stall::asleep, watchdog)) return stall::asleep;
    if (stopped_ >= limit_of(stall::stopped, watchdog)) return stall::stopped;
    return std::nullopt;
}

std::chrono::nanoseconds stall_meter::limit_of(stall kind, std::chrono::nanoseconds watchdog) {
    // A short watchdog is meant for loops, and not for the waits of a slow computer.
    constexpr std::chrono::nanoseconds asleep_min = std::chrono::seconds(1);
    constexpr std::chrono::nanoseconds stopped_min = std::chrono::seconds(10);
    if (kind == stall::computing) return watchdog;
    return std::max(watchdog, kind == stall::asleep ? asleep_min : stopped_min);
}

}  // namespace partita::engine
