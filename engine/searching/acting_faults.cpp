#include <engine/searching/acting_faults.hpp>

#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita::engine {

bool misses_workload(const explore_outcome& result) {
    return !result.acting_kinds.empty() && result.disturbed == 0;
}

bool has_acted(fault_kind kind, const explore_outcome& result) {
    return std::ranges::count(result.acting_kinds, kind) != 0;
}

std::vector<std::string> names_of(const std::vector<fault_kind>& kinds) {
    std::vector<std::string> names;
    names.reserve(kinds.size());
    for (const fault_kind kind : kinds) names.emplace_back(to_text(kind));
    return names;
}

std::vector<fault_kind> kinds_of(const fault_plan& plan) {
    std::vector<fault_kind> kinds = all_fault_kinds();
    std::erase_if(kinds, [&](fault_kind kind) { return !plan.allows(kind); });
    return kinds;
}

std::optional<violation> lack_of_faults(const fault_plan& plan,
                                        const std::vector<fault_kind>& named,
                                        const explore_outcome& result, bool is_out_of_time) {
    const auto reason = [](const std::string& text) {
        return violation{"bounds", "no fault acted", text};
    };
    if (result.trials == 0 && is_out_of_time)
        return reason("the budget ended during the first trial");
    if (result.lacks_survey && result.acting_kinds.empty())
        return reason(
            "the survey was dropped, so stalls had no place, and no other fault has "
            "acted in " +
            counted(result.trials, "trial"));
    if (result.is_idle && !kinds_of(plan).empty())
        return reason("all " + counted(result.trials, "trial") +
                      " were the same, and none had a place for the kinds of fault that are on. "
                      "--kinds chooses others, --budget tries more random numbers, and "
                      "crash-test tries the files that a command writes");
    if (is_out_of_time && result.acting_kinds.empty() && !kinds_of(plan).empty())
        return reason("the budget ended after " + counted(result.trials, "trial") +
                      ", before any fault had acted");
    // A few trials may miss the workload by chance. Clients that always run have tested the system
    // even if all faults came after them.
    constexpr std::uint64_t trials_min = 16;
    if (result.starts_clients && misses_workload(result) && result.trials >= trials_min) {
        return violation{"bounds", "no workload met",
                         "no fault met a running workload in " + counted(result.trials, "trial")};
    }
    std::vector<fault_kind> allowed = named;
    std::erase_if(allowed, [&](fault_kind kind) { return !plan.allows(kind); });
    // A search of one trial is a request for the undisturbed one.
    if (allowed.empty() || result.trials <= 1 ||
        std::ranges::any_of(allowed, [&](fault_kind kind) { return has_acted(kind, result); }))
        return std::nullopt;
    return reason("none of the kinds that were named has acted in " +
                  counted(result.trials, "trial") + ": " + joined(names_of(allowed)));
}

}  // namespace partita::engine
