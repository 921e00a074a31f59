#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <partita/schedules/trial.hpp>

namespace partita {

/// What the trials of a search have shown about one assertion in a program.
struct assertion_count {
    assertion_status declaration{};  ///< as the first trial that mentioned it has reported it
    std::uint64_t evaluated = 0;     ///< in this many trials
    std::uint64_t satisfied = 0;     ///< true in this many trials
    std::uint64_t mentioned = 0;     ///< declared or evaluated in this many trials
};

/// By name.
using assertion_counts = std::map<std::string, assertion_count>;

inline void count_assertions(assertion_counts& counts, const trial_report& report) {
    for (const assertion_status& each : report.assertions) {
        assertion_count& count = counts.try_emplace(each.name, assertion_count{each}).first->second;
        ++count.mentioned;
        count.evaluated += each.is_evaluated ? 1 : 0;
        count.satisfied += each.was_true ? 1 : 0;
    }
}

}  // namespace partita
