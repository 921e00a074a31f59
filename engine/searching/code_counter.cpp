#include <engine/searching/code_counter.hpp>

#include <partita/schedules/schedule.hpp>

namespace partita::engine {

runner::sink code_counter::collecting(std::span<const trial_request> requests,
                                      const sink& callback) {
    return [this, requests, &callback](std::size_t index, const trial_report& report) {
        if (!report.tally.code.empty())
            uncounted_.push_back({report.tally.code, fault_count(*requests[index].base) != 0});
        callback(index, report);
    };
}

void code_counter::count_as(std::uint64_t trial) {
    counts_.trials = trial;
    if (!uncounted_.empty() && !uncounted_.back().has_faults) ++counts_.trials_without_faults;
    for (const auto& [code, has_faults] : uncounted_) {
        for (const auto& [file, addresses] : code) {
            code_counts::point_table& points = counts_.files[file];
            auto next = points.begin();
            for (const std::uint64_t address : addresses) {
                next = points.try_emplace(next, address, point_entries{trial});
                point_entries& entries = (next++)->second;
                entries.is_without_faults = entries.is_without_faults || !has_faults;
            }
        }
    }
    uncounted_.clear();
}

}  // namespace partita::engine
