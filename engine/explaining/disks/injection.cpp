#include <engine/explaining/disks/injection.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include <engine/explaining/disks/recorded_trial.hpp>
#include <partita/text/number.hpp>

namespace partita::engine {
namespace {

/// The largest number that strace accepts for `when`.
constexpr std::uint64_t strace_ordinal_max = 65'535;

using call_list = std::vector<disk_call>;

call_list calls_of_job(const file_log& log, std::size_t job) {
    call_list calls;
    for (const disk_call& each : log.calls) {
        if (each.origin && each.origin->job == job) calls.push_back(each);
    }
    return calls;
}

file_log log_of_variant(const application& app, const schedule& variant, node_id id,
                        duration added_uptime = duration{0}) {
    file_recording recording{.logged_nodes = {id}, .added_uptime = added_uptime};
    (void)run_recorded(app, variant, recording);
    return std::move(recording.log);
}

/// The calls of a killed job and those that it would have made next: its calls in a trial without
/// one of the kills. Returns `calls` if no such trial has more.
call_list continued(const application& app, const schedule& input, const disk_incident& incident,
                    call_list calls) {
    constexpr std::size_t variants_max = 4;
    std::vector<schedule> variants;
    for (std::size_t index = input.deviations.size(); index-- > 0;) {
        if (input.deviations[index].action != "kill") continue;
        auto& lines = variants.emplace_back(input).deviations;
        lines.erase(lines.begin() + static_cast<std::ptrdiff_t>(index));
    }
    for (std::size_t index = input.steps.size(); index-- > 0;) {
        const auto* const fault = std::get_if<fault_step>(&input.steps[index]);
        if (fault == nullptr || fault->name != "kill") continue;
        auto& steps = variants.emplace_back(input).steps;
        steps.erase(steps.begin() + static_cast<std::ptrdiff_t>(index));
    }
    const auto is_same = [](const disk_call& one, const disk_call& other) {
        return one.action == other.action && one.label == other.label && one.path == other.path;
    };
    for (const schedule& each :
         std::span(variants).first(std::min(variants.size(), variants_max))) {
        call_list longer = calls_of_job(log_of_variant(app, each, incident.node), *incident.job);
        if (longer.size() > calls.size() &&
            std::equal(calls.begin(), calls.end(), longer.begin(), is_same))
            return longer;
    }
    return calls;
}

/// Tells the names that a program also uses on Linux from those that have random letters, the time
/// or a process id in them.
class stable_names {
   public:
    /// Runs the schedule without its faults, with other random numbers and at another time.
    stable_names(const application& app, schedule input, node_id id) {
        constexpr duration added_uptime = std::chrono::microseconds(7'654'321);
        std::string& seed = input.application.parameters["seed"];
        seed = std::to_string(parse_number(seed).value_or(1) + 1);
        input.deviations.clear();
        for (const disk_call& each : log_of_variant(app, input, id, added_uptime).calls) {
            paths_.insert(each.path);
            actions_.insert(each.action);
            if (each.origin) process_ids_.insert(std::to_string(each.origin->process));
        }
    }

    [[nodiscard]] bool has_name_of(const disk_call& call) const {
        // A run without the faults may never reach the call, so only a different name counts.
        return !has_process_id(call.path) &&
               (paths_.contains(call.path) || !actions_.contains(call.action));
    }

   private:
    [[nodiscard]] bool has_process_id(const std::string& path) const {
        constexpr const char* digits = "0123456789";
        for (std::size_t begin = path.find_first_of(digits); begin != std::string::npos;) {
            const std::size_t end = path.find_first_not_of(digits, begin);
            if (process_ids_.contains(path.substr(begin, end - begin))) return true;
            begin = path.find_first_of(digits, end);
        }
        return false;
    }

    std::set<std::string> paths_;
    std::set<file_action> actions_;
    std::set<std::string> process_ids_;
};

/// Whether a log has all calls of that name, and not only those on the files of the disk.
bool is_only_for_files(const std::string& system_call) {
    constexpr std::array names{"pwrite64", "pwritev",  "fsync",     "fdatasync", "ftruncate",
                               "rename",   "renameat", "renameat2", "link",      "linkat",
                               "unlink",   "unlinkat", "mkdir",     "mkdirat",   "rmdir",
                               "sync",     "syncfs",   "msync"};
    return std::ranges::count(names, system_call) != 0;
}

/// Counts as strace does. Returns nullopt if another thread reaches the count first. strace
/// compares the path of a descriptor, or else the text of the first path that a call names.
std::optional<injection> counted_injection(const call_list& calls, std::size_t target,
                                           bool uses_path) {
    const call_origin& origin = *calls[target].origin;
    const auto is_first_of_call = [&](std::size_t index) {
        return index == 0 || calls[index - 1].origin->serial != calls[index].origin->serial;
    };
    const auto name_of = [](const disk_call& it) -> const std::string& {
        return it.action == file_action::look_up ? it.origin->argument : it.path;
    };
    std::size_t first = target;
    while (!is_first_of_call(first)) --first;
    injection result{calls[target]};
    if (uses_path) result.paths = {name_of(calls[first])};
    std::map<std::int32_t, std::uint64_t> counts;  // by thread
    for (std::size_t index = 0; index < first; ++index) {
        const disk_call& each = calls[index];
        if (is_first_of_call(index) && !each.origin->submission &&
            each.origin->system_call == origin.system_call &&
            (!uses_path || name_of(each) == result.paths.front()))
            ++counts[each.origin->thread];
    }
    result.ordinal = counts[origin.thread] + 1;
    const auto is_earlier = [&](const auto& it) { return it.second >= result.ordinal; };
    if (result.ordinal > strace_ordinal_max || std::ranges::any_of(counts, is_earlier))
        return std::nullopt;
    return result;
}

std::optional<injection> injection_at(const stable_names& names, const call_list& calls,
                                      std::size_t target) {
    const disk_call& call = calls[target];
    const std::string& name = call.origin->system_call;
    // These name no file, or not as their first path.
    const bool has_path = call.file != 0 || call.action != file_action::sync;
    if (has_path && name != "msync" && !name.starts_with("symlink") && names.has_name_of(call)) {
        if (auto result = counted_injection(calls, target, true)) return result;
    }
    return is_only_for_files(name) ? counted_injection(calls, target, false) : std::nullopt;
}

}  // namespace

tl::expected<injection, std::string> injection_of(const application& app, const schedule& input,
                                                  const file_log& log,
                                                  const disk_incident& incident) {
    const auto cannot_select = tl::unexpected<std::string>(
        "strace cannot select the call: its file has a random name, or another thread or process "
        "makes as many such calls before it");
    const auto is_asynchronous = tl::unexpected<std::string>(
        "the fault is at an operation of io_uring or native AIO, which strace does not see");
    call_list calls = calls_of_job(log, *incident.job);
    const stable_names names(app, input, incident.node);
    const bool is_kill = incident.kind == incident_kind::kill;
    const auto faulty = std::ranges::find_if(calls, [&](const disk_call& it) {
        return is_kill ? it.fault == call_fault::cut : it.is_site() && it.event == incident.event;
    });
    // A temporary file cannot matter before it gets its name, so the kill can also come then.
    const auto is_temporary = [&](const disk_call& it) {
        return (it.action == file_action::create || it.action == file_action::write) &&
               !names.has_name_of(it);
    };
    std::size_t next = static_cast<std::size_t>(faulty - calls.begin());
    if (faulty != calls.end() &&
        !(is_kill && faulty->action == file_action::create && is_temporary(*faulty))) {
        if (faulty->origin->submission) return is_asynchronous;
        if (faulty->fault == call_fault::full && faulty->done_bytes != 0)
            return tl::unexpected<std::string>(
                "strace cannot shorten a write. Run the program on a file system that is nearly "
                "full, such as a small tmpfs");
        const auto target = static_cast<std::size_t>(faulty - calls.begin());
        std::optional<injection> result = injection_at(names, calls, target);
        if (!result) return cannot_select;
        result->action = is_kill                             ? "signal=KILL"
                         : faulty->fault == call_fault::full ? "error=ENOSPC"
                                                             : "error=EIO";
        // Each MiB of a call is a write of its own, and those before the cut one are whole.
        for (std::size_t index = target + 1; is_kill && index-- > 0;) {
            const disk_call& piece = calls[index];
            if (piece.origin->serial != faulty->origin->serial ||
                piece.action != file_action::write)
                break;
            result->call.range.begin = piece.range.begin;
            result->torn_bytes += piece.done_bytes;
        }
        return *result;
    }
    // A kill lets the call at its site complete, so strace must stop the next one.
    calls = continued(app, input, incident, std::move(calls));
    for (; next < calls.size(); ++next) {
        if (!calls[next].is_site()) continue;
        if (calls[next].origin->submission) return is_asynchronous;
        if (std::optional<injection> result = injection_at(names, calls, next)) {
            result->action = "signal=KILL";
            return *result;
        }
        if (calls[next].action != file_action::sync && !is_temporary(calls[next]))
            return cannot_select;
    }
    return tl::unexpected<std::string>(
        "the program makes no further disk call at which strace could stop it. Send SIGKILL at any "
        "time after the last call in calls.txt");
}

}  // namespace partita::engine
