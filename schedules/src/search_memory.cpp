#include <partita/schedules/search_memory.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

namespace partita {

void search_memory::merge(const search_memory& other) {
    trials = std::max(trials, other.trials);
    for (const auto& [point, turns] : other.tried_points)
        tried_points[point] = std::max(tried_points[point], turns);
    std::vector<std::uint64_t> all_signs;
    std::ranges::set_union(signs, other.signs, std::back_inserter(all_signs));
    signs = std::move(all_signs);
    for (const auto& [digest, origin] : other.origins) {
        remembered_trial& own = origins.try_emplace(digest, origin).first->second;
        own.sign = std::max(own.sign, origin.sign);
        own.extensions = std::max(own.extensions, origin.extensions);
        own.is_spent = own.is_spent || origin.is_spent;
    }
}

search_memory search_memory::changes_since(const search_memory& start) const {
    const auto add_changed = [](const auto& present, const auto& earlier, auto& changed) {
        for (const auto& [key, value] : present) {
            const auto old = earlier.find(key);
            if (old == earlier.end() || old->second != value) changed.emplace(key, value);
        }
    };
    search_memory changes{trials};
    add_changed(tried_points, start.tried_points, changes.tried_points);
    add_changed(origins, start.origins, changes.origins);
    std::ranges::set_difference(signs, start.signs, std::back_inserter(changes.signs));
    return changes;
}

void search_memory::drop_spent() {
    std::erase_if(origins, [](const auto& it) { return it.second.is_spent; });
}

void merge(search_memories& total, const search_memories& added) {
    for (const auto& [system, memory] : added) total[system].merge(memory);
}

}  // namespace partita
