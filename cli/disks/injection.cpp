#include <cli/disks/injection.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include <cli/disks/recorded_trial.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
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

file_log log_of_variant(const application& app, const schedule& variant, node_id id) {
    file_recording recording{.logged_nodes = {id}};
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

/// Whether the file has the same name with other random numbers. One from mkstemp() has not.
bool has_stable_name(const application& app, schedule input, const disk_call& call) {
    std::string& seed = input.application.parameters["seed"];
    seed = std::to_string(parse_number(seed).value_or(1) + 1);
    input.deviations.clear();
    const file_log other = log_of_variant(app, input, call.node);
    // A run without the faults may never reach the call, so only a different name counts.
    const auto is_elsewhere = [&](const disk_call& it) { return it.action == call.action; };
    return std::ranges::count(other.calls, call.path, &disk_call::path) != 0 ||
           std::ranges::none_of(other.calls, is_elsewhere);
}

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
        if (is_first_of_call(index) && each.origin->system_call == origin.system_call &&
            (!uses_path || name_of(each) == result.paths.front()))
            ++counts[each.origin->thread];
    }
    result.ordinal = counts[origin.thread] + 1;
    const auto is_earlier = [&](const auto& it) { return it.second >= result.ordinal; };
    if (result.ordinal > strace_ordinal_max || std::ranges::any_of(counts, is_earlier))
        return std::nullopt;
    return result;
}

std::optional<injection> injection_at(const application& app, const schedule& input,
                                      const call_list& calls, std::size_t target) {
    const disk_call& call = calls[target];
    const std::string& name = call.origin->system_call;
    // These name no file, or not as their first path.
    const bool has_path = call.file != 0 || call.action != file_action::sync;
    if (has_path && name != "msync" && !name.starts_with("symlink") &&
        has_stable_name(app, input, call)) {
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
    call_list calls = calls_of_job(log, *incident.job);
    const bool is_kill = incident.kind == incident_kind::kill;
    const auto faulty = std::ranges::find_if(calls, [&](const disk_call& it) {
        return is_kill ? it.fault == call_fault::cut : it.is_site() && it.event == incident.event;
    });
    if (faulty != calls.end()) {
        const auto target = static_cast<std::size_t>(faulty - calls.begin());
        std::optional<injection> result = injection_at(app, input, calls, target);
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
    std::size_t next = calls.size();
    calls = continued(app, input, incident, std::move(calls));
    for (; next < calls.size(); ++next) {
        if (!calls[next].is_site()) continue;
        if (std::optional<injection> result = injection_at(app, input, calls, next)) {
            result->action = "signal=KILL";
            return *result;
        }
        if (calls[next].action != file_action::sync) return cannot_select;
    }
    return tl::unexpected<std::string>(
        "the program makes no further disk call at which strace could stop it. Send SIGKILL at any "
        "time after the last call in calls.txt");
}

}  // namespace partita::cli
