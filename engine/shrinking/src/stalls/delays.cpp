// Measures the delay that a failure needs.

#include <partita/trials/delays.hpp>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include <partita/text/duration.hpp>
#include <partita/trials/reducer.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "stall_lengths.hpp"

namespace partita {
namespace detail {
namespace {

/// Of up to this many stalls, each is shortened by itself.
constexpr std::size_t measured_stalls_max = 4;

/// The lengths with two significant digits up to `limit`, in ascending order.
std::vector<duration> round_lengths_below(duration limit) {
    constexpr std::int64_t base = 10;
    std::vector<duration> lengths;
    duration step = delay_unit;
    for (duration length = delay_unit; length < limit; length += step) {
        lengths.push_back(length);
        if (length == step * base * base) step *= base;
    }
    return lengths;
}

class delay_reducer {
   public:
    delay_reducer(shrink_outcome& least, runner& trials)
        : least_(least), reducer_(least, trials, wanted::verdict) {}

    /// Stalls that order two threads depend on each other's lengths, so they are shortened together
    /// before each is shortened alone.
    void reduce() {
        if (stall_count(least_.smallest) == 0) return;
        remove_stalls();
        shorten(delay_of(least_.smallest),
                [](const schedule& it, duration total) { return with_delay_within(it, total); });
        if (stall_count(least_.smallest) > 1) merge_stalls();
        const std::vector<deviation> stalls = stalls_of(least_.smallest);
        if (stalls.size() < 2 || stalls.size() > measured_stalls_max) return;
        for (const deviation& each : stalls) {
            shorten(stall_length(each), [&](const schedule& it, duration length) {
                return with_stall_length(it, each.site, length);
            });
        }
    }

   private:
    /// Keeps the candidate if it fails in the same way, with no more delay.
    bool adopt(const schedule& candidate) {
        if (delay_of(candidate) > delay_of(least_.smallest)) return false;
        if (!reducer_.try_candidate(candidate)) return false;
        least_.smallest = without_unmet_stalls(least_.smallest, least_.report);
        return true;
    }

    /// Removes all, then halves, quarters and so on. If the stalls only add up to a timeout, few
    /// can go, so the attempts are bounded.
    void remove_stalls() {
        constexpr std::size_t misses_max = 24;
        std::size_t misses = 0;
        for (std::size_t size = stall_count(least_.smallest); size != 0; size /= 2) {
            for (std::size_t first = 0; first < stall_count(least_.smallest);) {
                schedule candidate = least_.smallest;
                std::size_t index = 0;
                std::erase_if(candidate.deviations, [&](const deviation& it) {
                    if (!is_stall_line(it)) return false;
                    const std::size_t position = index++;
                    return position >= first && position < first + size;
                });
                if (adopt(candidate)) continue;
                if (++misses == misses_max) return;
                first += size;
            }
        }
    }

    /// Gives the whole delay to one stall, which serves as well if it only outlasts a timeout.
    void merge_stalls() {
        const std::vector<deviation> stalls = stalls_of(least_.smallest);
        const duration total = delay_of(least_.smallest);
        schedule candidate = least_.smallest;
        const site_label longest = std::ranges::max_element(stalls, {}, stall_length)->site;
        std::erase_if(candidate.deviations,
                      [&](const deviation& it) { return is_stall_line(it) && it.site != longest; });
        if (!adopt(with_stall_length(std::move(candidate), longest, total))) return;
        shorten(total, [](const schedule& it, duration sum) { return with_delay_within(it, sum); });
    }

    /// Bisects the round lengths below `limit`. The shortest comes first, because it often serves.
    void shorten(duration limit, const auto& with_length) {
        const schedule origin = least_.smallest;
        const std::vector<duration> lengths = round_lengths_below(limit);
        if (lengths.empty() || adopt(with_length(origin, lengths.front()))) return;
        std::size_t passing = 0;
        std::size_t failing = lengths.size();
        while (failing - passing > 1) {
            const std::size_t middle = passing + (failing - passing) / 2;
            if (adopt(with_length(origin, lengths[middle]))) {
                failing = middle;
            } else {
                passing = middle;
            }
        }
    }

    shrink_outcome& least_;
    reducer reducer_;
};

}  // namespace
}  // namespace detail

std::optional<delay_threshold> delay_threshold_of(const application& app,
                                                  const application_reference& reference) {
    const auto definition =
        std::ranges::find(app.parameters, detail::delay_max_parameter, &parameter::name);
    if (!app.runs_programs || definition == app.parameters.end()) return std::nullopt;
    const auto setting = reference.parameters.find(definition->name);
    const std::string& value =
        setting == reference.parameters.end() ? definition->usual : setting->second;
    if (value == "off") return std::nullopt;
    if (value == automatic_value) return delay_threshold{};
    return delay_threshold{parse_duration(value).value(), false};
}

bool is_judged_by_delay(const application& app) { return delay_threshold_of(app, {}).has_value(); }

duration delay_of(const schedule& input) {
    duration total{0};
    for (const deviation& each : input.deviations) {
        // A user can write stalls whose sum has no representation.
        if (detail::is_stall_line(each))
            total += std::min(detail::stall_length(each), duration::max() - total);
    }
    return total;
}

schedule with_delay_within(schedule input, duration total) {
    const duration before = delay_of(input);
    if (before <= total) return input;
    // Each stall gets its unit first, so that rounding never exceeds the total.
    const auto count = static_cast<std::int64_t>(stall_count(input));
    const std::int64_t spare_units = std::max<std::int64_t>(total / delay_unit - count, 0);
    for (deviation& each : input.deviations) {
        if (!detail::is_stall_line(each)) continue;
        const double share = static_cast<double>(detail::stall_length(each).count()) /
                             static_cast<double>(before.count());
        const auto units = static_cast<std::int64_t>(share * static_cast<double>(spare_units));
        each.arguments.back() = to_text(delay_unit * (1 + units));
    }
    return input;
}

schedule without_unmet_stalls(schedule input, const trial_report& report) {
    // A trial that has ended its process does not report its sites.
    if (report.met.size() < input.deviations.size() || report.lost) return input;
    std::size_t index = 0;
    std::erase_if(input.deviations, [&](const deviation& it) {
        return !report.met[index++] && detail::is_stall_line(it);
    });
    return input;
}

bool fails_at_any_delay(const violation& problem) {
    if (is_one_of(kind_of(problem), violation_kind::deadlock, violation_kind::hang,
                  violation_kind::goroutine_leak))
        return true;
    if (!problem.failure) return false;
    const program_failure& failure = *problem.failure;
    const auto is_bad_access = [](const std::string& signal) {
        return signal == "SIGSEGV" || signal == "SIGBUS";
    };
    return is_bad_access(failure.signal) ||
           std::ranges::any_of(failure.child_signals, is_bad_access) ||
           failure.defect != program_defect::none;
}

shrink_outcome with_least_delay(const schedule& failing, const trial_report& report,
                                runner& trials) {
    shrink_outcome least{.smallest = without_unmet_stalls(failing, report), .report = report};
    try {
        detail::delay_reducer(least, trials).reduce();
        // With its sites, as the report of a shrink.
        least.report = trials.run_one({&least.smallest, {}, wanted::sites});
        ++least.trials;
    } catch (const interrupted&) {
        least.minimal = false;
    }
    return least;
}

}  // namespace partita
