#pragma once

#include <algorithm>
#include <iterator>
#include <vector>

#include <partita/runtime/thread_site_port.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/text/duration.hpp>

/// Reads and changes the stalls of a valid schedule.
namespace partita::detail {

/// A delay on the loopback interface counts as a stall, because a timeout cannot tell them apart.
[[nodiscard]] inline bool is_stall_line(const deviation& line) {
    return line.action == "stall" ||
           (line.action == "delay" && line.site.parts().place().starts_with(loopback_prefix));
}

/// Requires: it is a stall.
[[nodiscard]] inline std::chrono::nanoseconds stall_length(const deviation& stall) {
    return parse_duration(stall.arguments.back()).value();
}

[[nodiscard]] inline std::vector<deviation> stalls_of(const schedule& input) {
    std::vector<deviation> stalls;
    std::ranges::copy_if(input.deviations, std::back_inserter(stalls), is_stall_line);
    return stalls;
}

[[nodiscard]] inline schedule with_stall_length(schedule input, const site_label& site,
                                                std::chrono::nanoseconds length) {
    for (deviation& each : input.deviations) {
        if (is_stall_line(each) && each.site == site) each.arguments.back() = to_text(length);
    }
    return input;
}

}  // namespace partita::detail
