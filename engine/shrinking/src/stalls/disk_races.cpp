// Computing takes no time, but a disk does. So a race with a flush or a checkpoint needs a stall
// that lasts until that work is due and done, however narrow its window is. Its least delay then
// says nothing about timeouts, and an experiment must show whether the program has any.

#include <partita/trials/delays.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/faults/thread_site.hpp>
#include <partita/trials/run.hpp>

#include "stall_lengths.hpp"

namespace partita {
namespace detail {
namespace {

struct traced_calls {
    /// The returns from all system calls since a second thread has appeared.
    std::vector<thread_site> all;
    /// For each stall during which another thread syncs, the last return of the stalled one.
    std::vector<thread_site> before_races;
};

traced_calls calls_in(const application& app, const trace& events) {
    traced_calls calls;
    std::map<std::pair<std::uint32_t, std::string>, std::uint64_t> counts;
    std::map<std::uint32_t, thread_site> last_calls;
    std::map<std::uint32_t, time_point> stall_ends;
    for (const traced_event& each : events.events()) {
        const std::optional<thread_step> step = app.thread_step_in(events, each);
        if (!step) continue;
        if (step->stall > duration{0}) {
            stall_ends[step->thread] = each.at + step->stall;
            continue;
        }
        last_calls[step->thread] = {.node = each.node.name(),
                                    .thread = step->thread,
                                    .place = "return from " + step->text,
                                    .ordinal = ++counts[{step->thread, step->text}]};
        if (last_calls.size() > 1) calls.all.push_back(last_calls[step->thread]);
        if (step->text != "fsync" && step->text != "fdatasync") continue;
        for (const auto& [thread, end] : std::exchange(stall_ends, {})) {
            if (thread != step->thread && each.at <= end && last_calls.contains(thread))
                calls.before_races.push_back(last_calls[thread]);
        }
    }
    return calls;
}

}  // namespace
}  // namespace detail

bool is_race_with_disk(const application& app, const schedule& failing, const traced_trial& traced,
                       runner& trials) {
    constexpr std::size_t races_max = 4;
    constexpr std::size_t samples = 24;
    constexpr int length_factor = 8;
    schedule detailed = failing;
    detailed.application.parameters[app.detail_parameter] = "on";
    const detail::traced_calls calls = detail::calls_in(app, traced(detailed).trace);
    if (calls.before_races.empty()) return false;
    std::vector<thread_site> sites = calls.before_races;
    sites.resize(std::min(sites.size(), races_max));
    for (std::size_t index = 0; index < samples; ++index)
        sites.push_back(calls.all[index * calls.all.size() / samples]);
    const std::string length =
        to_text(length_factor * std::min(delay_of(failing), drawn_delay_max));
    std::size_t met = 0;
    for (const thread_site& each : sites) {
        schedule probe = failing;
        std::erase_if(probe.deviations, detail::is_stall_line);
        probe.deviations.push_back({"stall", site_label(to_text(each)), {"for", length}});
        const trial_report report = trials.run_one({&probe, {}, wanted::verdict});
        if (report.verdict != verdict::holds) return false;
        met += !report.met.empty() && report.met.back() ? 1 : 0;
    }
    return met >= samples / 2;
}

}  // namespace partita
