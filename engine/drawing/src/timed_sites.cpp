#include <partita/trials/timed_sites.hpp>

#include <algorithm>

#include <partita/schedules/site.hpp>

namespace partita {

std::vector<timed_site> timed_sites_of(const trial_report& report) {
    const auto& times = report.tally.timeline.site_times;
    std::vector<timed_site> sites;
    sites.reserve(times.size());
    for (const std::string_view label : report.sites) {
        if (sites.size() == times.size()) break;
        sites.push_back({std::string(label), times[sites.size()]});
    }
    return sites;
}

std::optional<timed_site> first_difference(std::span<const timed_site> one,
                                           std::span<const timed_site> other,
                                           std::chrono::nanoseconds begin) {
    const auto is_late = [begin](const timed_site& it) { return it.time >= begin; };
    const auto are_alike = [](const timed_site& left, const timed_site& right) {
        return left.time == right.time &&
               site_parts(left.site).stem() == site_parts(right.site).stem();
    };
    const auto [left, right] =
        std::mismatch(std::ranges::find_if(one, is_late), one.end(),
                      std::ranges::find_if(other, is_late), other.end(), are_alike);
    if (left == one.end()) return right == other.end() ? std::nullopt : std::optional(*right);
    return right == other.end() || left->time <= right->time ? *left : *right;
}

}  // namespace partita
