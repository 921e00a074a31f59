#include "interleaving.hpp"

#include <algorithm>

#include <partita/faults/generators.hpp>

#include "search/odds.hpp"

namespace partita::detail {
namespace {

using thread_visits_list = std::vector<const place_visits*>;

std::uint64_t count_of(const place_visits& visits) { return visits.last - visits.first + 1; }

/// Which places an interleaving has.
class place_filter {
   public:
    place_filter(const place_table& table, trial_purpose purpose)
        : is_own_only_(table.has_own_code()) {
        if (purpose == trial_purpose::survey) return;
        takes_only_calls_ = *gen::seldom();
        takes_calls_ = *gen::seldom() && *gen::seldom();
        takes_accesses_ = *gen::seldom();
        is_own_only_ = is_own_only_ && !*gen::seldom();
    }

    [[nodiscard]] bool takes(const place_visits& place) const {
        const auto kind = static_cast<place_kind>(place.kind);
        // A window opens if one thread waits at a call while the others pass different ones.
        if (takes_only_calls_) return kind == place_kind::call && *gen::one_in(odds::few_places);
        if (kind == place_kind::call) return takes_calls_;
        return (place.is_own_code || !is_own_only_) &&
               (kind != place_kind::access || takes_accesses_);
    }

   private:
    bool takes_only_calls_ = false;
    bool takes_calls_ = false;
    bool takes_accesses_ = false;
    bool is_own_only_;
};

/// Returns the places of each thread. Goroutines move between threads, so sometimes all threads
/// count as one.
std::vector<thread_visits_list> draw_places(const place_table& table, trial_purpose purpose) {
    const place_filter filter(table, purpose);
    const bool is_by_thread = *gen::coin();
    std::map<std::uint32_t, thread_visits_list> by_thread;
    for (const auto& [name, place] : table.places()) {
        if (!filter.takes(place.front())) continue;
        for (const place_visits& each : place) {
            if ((each.thread != 0) == is_by_thread) by_thread[each.thread].push_back(&each);
        }
    }
    std::vector<thread_visits_list> threads;
    threads.reserve(by_thread.size());
    for (auto& [number, places] : by_thread) threads.push_back(std::move(places));
    return threads;
}

/// Adds all visits if they fit into `share`, and otherwise a sample in which each place counts
/// the same.
void add_visits(const thread_visits_list& places, std::uint64_t share,
                std::vector<site_label>& labels) {
    std::uint64_t total = 0;
    for (const place_visits* each : places) total += count_of(*each);
    if (total > share) {
        for (std::uint64_t index = 0; index < share; ++index) {
            const place_visits& each = *gen::pick(places);
            labels.push_back(label_of(each, each.first + draw_offset(count_of(each))));
        }
        return;
    }
    // A thread that skips some stalls overtakes the others.
    const bool skips = *gen::coin();
    for (const place_visits* each : places) {
        for (std::uint64_t ordinal = each->first; ordinal <= each->last; ++ordinal) {
            if (!skips || *gen::coin()) labels.push_back(label_of(*each, ordinal));
        }
    }
}

}  // namespace

// Threads that race were often started together, and after those of the runtime.
std::vector<site_label> draw_interleaving(const place_table& table, trial_purpose purpose) {
    const std::vector<thread_visits_list> threads = draw_places(table, purpose);
    if (threads.empty()) return {};
    const std::uint64_t count = std::min<std::uint64_t>(2 + *gen::below(3), threads.size());
    const std::uint64_t first_max = threads.size() - count;
    const std::uint64_t first = first_max - draw_offset(first_max + 1);
    std::vector<site_label> labels;
    for (std::uint64_t index = first; index < first + count; ++index)
        add_visits(threads[index], odds::stalls_max / count, labels);
    return labels;
}

}  // namespace partita::detail
