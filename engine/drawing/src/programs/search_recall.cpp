#include "search_recall.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <partita/schedules/codec.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::detail {

search_recall::search_recall(const application& app, const schedule& background,
                             const search_memory& memory, search_part part)
    : background_(background), memory_(memory) {
    memory_.drop_spent();
    for (auto& [digest, origin] : memory_.origins) {
        if (mix_bits(digest) % part.count != part.index) continue;
        remembered_trial whole = origin;
        application_reference& reference = whole.schedule.application;
        reference.name = background.application.name;
        for (const auto& [name, value] : background.application.parameters)
            reference.parameters[name] = value;
        // No other trial builds on a fault in the first start.
        const bool is_in_first_start =
            origin.sign != failure_sign &&
            origin.schedule.application.parameters.contains(std::string(first_start_parameter));
        origin.is_spent = is_in_first_start || !check_schedule(app, whole.schedule);
        if (!origin.is_spent) waiting_.emplace_back(digest, std::move(whole));
    }
    // Failures come first, then kept trials. Each sort is in the order of its worlds.
    std::ranges::stable_sort(waiting_, [](const auto& one, const auto& other) {
        const auto order_of = [](const remembered_trial& it) {
            return std::tuple(it.sign != failure_sign, it.sign == 0,
                              it.schedule.application.parameters);
        };
        return order_of(one.second) < order_of(other.second);
    });
}

std::pair<std::uint64_t, remembered_trial> search_recall::take() {
    auto next = std::move(waiting_.front());
    waiting_.pop_front();
    return next;
}

void search_recall::add_origin(search_memory& memory, remembered_trial trial) const {
    // They name the place of the project and the date, which may differ next time.
    for (const auto& [name, value] : background_.application.parameters)
        trial.schedule.application.parameters.erase(name);
    remembered_trial& entry = memory.origins[name_hash(to_text(trial.schedule))];
    if (trial.sign != 0 || entry.is_spent || entry.sign == 0) entry = std::move(trial);
}

void search_recall::note_failure(const schedule& failing, const violation& problem) {
    constexpr std::size_t failures_max = 16;
    const auto is_same = [&](const auto& it) { return same_failure(it.first, problem); };
    if (failures_.size() < failures_max && std::ranges::none_of(failures_, is_same))
        failures_.emplace_back(problem, failing);
}

void search_recall::add_failures(search_memory& memory) const {
    for (const auto& [problem, failing] : failures_) add_origin(memory, {failing, failure_sign});
}

}  // namespace partita::detail
