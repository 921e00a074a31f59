#include "hidden_clocks.hpp"

#include <partita/text/quote.hpp>

namespace partita::detail {
namespace {

/// The numbers and dates of a record and of its maps, by name: `now`, `meta.time`.
std::map<std::string, long double> numbers_in(const history_record& record,
                                              const record_times& times) {
    constexpr std::size_t numbers_max = 32;
    std::map<std::string, long double> numbers;
    const auto add = [&](const std::string& name, const history_value& value) {
        const auto number = time_in(value);
        if (number && numbers.size() < numbers_max) numbers.emplace(name, *number);
    };
    for (std::size_t index = 0; index < record.entries.size(); ++index) {
        const history_value& value = record.entries[index].second;
        if (times.is_setting(index) || record.entries[index].first.ends_with("id")) continue;
        add(times.spelling(index), value);
        if (!is_map(value)) continue;
        for (const history_value& each : *value.list())
            add(times.spelling(index) + "." + *each.list()->front().text(), each.list()->back());
    }
    return numbers;
}

}  // namespace

void hidden_clocks::add(const history_record& record, const record_times& times,
                        const history_value& process, bool is_invocation) {
    if (candidates_ && candidates_->empty()) return;
    const std::map<std::string, long double> numbers = numbers_in(record, times);
    if (!candidates_) {
        candidates_.emplace();
        for (const auto& [name, number] : numbers) (*candidates_)[name].latest = number;
    }
    for (auto entry = candidates_->begin(); entry != candidates_->end();) {
        candidate& clock = entry->second;
        const auto found = numbers.find(entry->first);
        const long double number = found == numbers.end() ? 0 : found->second;
        long double& previous = clock.latest_by_process.try_emplace(process, number).first->second;
        if (found == numbers.end() || number < previous) {
            entry = candidates_->erase(entry);
            continue;
        }
        const long double step = number - std::exchange(previous, number);
        clock.advances = clock.advances || (!is_invocation && step != 0 && step != 1);
        if (number < std::exchange(clock.latest, number) && clock.descent_line == 0)
            clock.descent_line = record.line;
        ++entry;
    }
}

void hidden_clocks::finish() const {
    if (!candidates_) return;
    for (const auto& [name, clock] : *candidates_) {
        if (clock.advances && clock.descent_line != 0)
            throw history_error{clock.descent_line, shown(name) + std::string(unordered_time)};
    }
}

}  // namespace partita::detail
