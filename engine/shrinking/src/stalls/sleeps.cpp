// A test that sleeps instead of waiting and one that waits with a timeout both fail if stalls last
// beyond some moment. They differ if the stalls end earlier. The test that waits then ends earlier
// too. The one that sleeps does not, because its sleep always expires. So the time by which the
// stalls can end earlier without that effect is the length of the sleep.

#include <partita/trials/delays.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>

#include <partita/trials/run.hpp>

#include "stall_lengths.hpp"

namespace partita {
namespace detail {
namespace {

/// Ends the stalls of a trial at chosen moments.
class stall_cutter {
   public:
    stall_cutter(const schedule& failing, runner& trials) : failing_(failing) {
        const trial_report report = trials.run_one({&failing, {}, wanted::tally});
        const std::vector<deviation> stalls = stalls_of(failing);
        std::size_t index = 0;
        for (const std::string_view label : report.sites) {
            if (index == report.tally.timeline.site_times.size()) break;
            const duration time = report.tally.timeline.site_times[index++];
            const auto stall = std::ranges::find(
                stalls, label, [](const deviation& it) { return it.site.text(); });
            if (stall == stalls.end() || !starts_.emplace(stall->site.id(), time).second) continue;
            first = std::min(first, time);
            last = std::max(last, time + stall_length(*stall));
        }
    }

    [[nodiscard]] schedule cut_at(duration end) const {
        schedule cut = failing_;
        std::erase_if(cut.deviations, [&](const deviation& it) {
            const auto start = starts_.find(it.site.id());
            return is_stall_line(it) &&
                   (start == starts_.end() || start->second + delay_unit > end);
        });
        for (deviation& each : cut.deviations) {
            if (!is_stall_line(each)) continue;
            const duration left = (end - starts_.at(each.site.id())) / delay_unit * delay_unit;
            each.arguments.back() = to_text(std::min(stall_length(each), left));
        }
        return cut;
    }

    duration first = duration::max();  ///< when a stall begins
    duration last{0};                  ///< when one ends

   private:
    const schedule& failing_;
    std::map<site_id, duration> starts_;
};

/// The last moment from `begin` to `end` at which the condition is true, to 1 % of that time. It
/// must be true of `begin`.
duration last_moment_with(duration begin, duration end, const auto& condition) {
    constexpr int halvings = 7;
    for (int count = 0; count < halvings; ++count) {
        const duration middle = begin + (end - begin) / 2;
        (condition(middle) ? begin : end) = middle;
    }
    return begin;
}

/// The end of a program is the last note of its trial.
duration end_of_program(const outcome& result) {
    duration end{0};
    for (const traced_event& each : result.trace.events()) {
        if (each.kind == event_kind::note) end = each.at.time_since_epoch();
    }
    return end;
}

/// Programmers choose round numbers, so this has one significant digit if that is near enough, and
/// otherwise two.
duration rounded_sleep(duration length) {
    constexpr std::int64_t base = 10;
    constexpr std::int64_t parts_per_error = 16;
    duration unit = delay_unit;
    while (unit * base <= length) unit *= base;
    const auto rounded = [&](duration step) { return (length + step / 2) / step * step; };
    const bool is_near = std::chrono::abs(rounded(unit) - length) <= length / parts_per_error;
    return rounded(is_near ? unit : unit / base);
}

}  // namespace
}  // namespace detail

std::optional<duration> sleep_relied_on(const schedule& failing, const traced_trial& traced,
                                        runner& trials) {
    // A shorter stall also races with the time that clock reads and disks take.
    constexpr duration sleep_min = std::chrono::microseconds(500);
    // A test that polls until a timeout also sleeps, but for a small part of that time.
    constexpr int time_per_sleep_max = 4;
    // Event loops round their timers to milliseconds, so the end of a runner varies a little.
    constexpr int time_per_tolerance = 12;
    if (delay_of(failing) < sleep_min) return std::nullopt;
    const detail::stall_cutter stalls(failing, trials);
    if (stalls.first >= stalls.last) return std::nullopt;
    const duration limit = detail::last_moment_with(stalls.first, stalls.last, [&](duration it) {
        const schedule cut = stalls.cut_at(it);
        return trials.run_one({&cut, {}, wanted::verdict}).verdict == verdict::holds;
    });
    const duration span = limit - stalls.first;
    if (span < sleep_min) return std::nullopt;
    const duration usual_end = detail::end_of_program(traced(stalls.cut_at(limit)));
    const duration tolerance = span / time_per_tolerance;
    const auto ends_as_late = [&](duration earlier) {
        const outcome result = traced(stalls.cut_at(limit - earlier));
        return result.verdict == verdict::holds &&
               usual_end - detail::end_of_program(result) <= tolerance;
    };
    const duration least = std::max(span / time_per_sleep_max, sleep_min);
    if (!ends_as_late(least)) return std::nullopt;
    const duration sleep = detail::rounded_sleep(
        ends_as_late(span) ? span
                           : detail::last_moment_with(least, span, ends_as_late) - tolerance);
    // A sleep does not explain a stall that is several times as long. The sum of all stalls would
    // say little, because those of several threads overlap.
    const auto is_explained = [&](const deviation& it) {
        return detail::stall_length(it) <= 2 * sleep + delay_max_usual;
    };
    if (!std::ranges::all_of(detail::stalls_of(failing), is_explained)) return std::nullopt;
    return sleep;
}

}  // namespace partita
