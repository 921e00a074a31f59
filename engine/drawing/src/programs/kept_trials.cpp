#include "kept_trials.hpp"

#include <algorithm>
#include <array>

#include "actors/generate.hpp"

namespace partita::detail {
namespace {

constexpr std::uint64_t whole_percent = 100;
constexpr std::uint32_t extensions_of_improved_trial = 8;
/// Drawn workloads differ in length, so they could improve a trial again and again.
constexpr std::uint32_t improvements_max = 3;

std::uint64_t sign_digest(sign_sort sort, std::uint64_t content) {
    return mix_bits(content + static_cast<std::uint64_t>(sort)) | 1U;
}

/// Halves after this many extensions.
std::uint64_t freshness_percent(const kept_trials::entry& trial) {
    constexpr std::uint64_t half_extensions = 32;
    constexpr std::uint64_t surpassed_divisor = 8;
    const std::uint64_t percent =
        whole_percent * half_extensions / (half_extensions + trial.extensions);
    return trial.is_surpassed ? percent / surpassed_divisor : percent;
}

/// Among the entries of one sort. At least 1.
std::uint64_t weight_in_sort(const kept_trials::entry& trial) {
    constexpr std::uint64_t half_sightings = 8;
    return 1 + whole_percent * freshness_percent(trial) * half_sightings /
                   (half_sightings + trial.sightings);
}

std::size_t room_after(const trial_sign& sign, const kept_trials::candidate& trial) {
    return static_cast<std::size_t>(trial.free_times.end() -
                                    std::ranges::upper_bound(trial.free_times, sign.time));
}

/// By a quarter. Extensions that failed with less room then say little about the new trial.
bool is_much_more(std::size_t room, std::size_t old_room) { return 4 * room > 5 * old_room; }

}  // namespace

sign_log::signs sign_log::read(const trial_report& report) {
    signs result;
    std::set<std::uint64_t> own;
    const auto add = [&](sign_sort sort, std::uint64_t content, duration time, bool may_be_new) {
        const trial_sign sign{sign_digest(sort, content), sort, time};
        if (!own.insert(sign.digest).second) return;
        result.all.push_back(sign);
        if (!may_be_new || !digests.insert(sign.digest).second) return;
        result.news.push_back(sign);
        unclaimed_.insert(sign.digest);
    };
    for (const output_mark& each : report.tally.timeline.lines)
        add(sign_sort::wording, each.wording, each.time, true);
    for (const assertion_status& each : report.assertions) {
        const std::uint64_t name = name_hash(each.name);
        if (each.was_true) add(sign_sort::condition, name, each.time, true);
        if (!each.score) continue;
        const auto [best, is_first] = best_scores_.emplace(each.name, *each.score);
        add(sign_sort::condition, mix_bits(name) + static_cast<std::uint64_t>(*each.score),
            each.time, is_first || *each.score > best->second);
        best->second = std::max(best->second, *each.score);
    }
    return result;
}

std::vector<trial_sign> sign_log::claim(std::span<const trial_sign> candidates) {
    std::vector<trial_sign> claimed;
    for (const trial_sign& each : candidates) {
        if (unclaimed_.erase(each.digest) != 0) claimed.push_back(each);
    }
    return claimed;
}

void kept_trials::learn(const candidate& next) {
    // The last of a chain of signs is the one that took most to reach.
    const auto rank_of = [](const trial_sign& it) { return std::pair(it.sort, it.time); };
    std::vector<trial_sign> gains(next.news.begin(), next.news.end());
    std::vector<std::pair<entry*, trial_sign>> shown;
    for (entry& each : entries_) {
        const auto sign = std::ranges::find(next.signs, each.sign.digest, &trial_sign::digest);
        if (sign != next.signs.end()) shown.emplace_back(&each, *sign);
    }
    const auto take_trial = [&](entry& target, const trial_sign& sign) {
        target.trial = next.trial;
        target.faults = next.faults;
        target.room = room_after(sign, next);
        target.sign = sign;
        target.first_news = sign.time;
        target.is_cleared = false;
        target.earlier_sites_after = duration{0};
        for (const auto& [other, own] : shown) {
            if (own.sort != sign_sort::fault_point && own.time < sign.time)
                target.earlier_sites_after = std::max(target.earlier_sites_after, own.time);
        }
    };
    for (const auto& [each, sign] : shown) {
        each->sightings += next.is_extension ? 0 : 1;
        const std::size_t room = room_after(sign, next);
        if (room < each->room || (room == each->room && next.faults >= each->faults)) continue;
        if (is_much_more(room, each->room) && ++each->improvements <= improvements_max) {
            gains.push_back(sign);
            each->is_surpassed = false;
            each->extensions = std::min(each->extensions, extensions_of_improved_trial);
            each->used.clear();
        }
        take_trial(*each, sign);
    }
    if (gains.empty()) return;
    const trial_sign best = std::ranges::max(gains, {}, rank_of);
    for (const auto& [each, sign] : shown)
        each->is_surpassed =
            each->is_surpassed || (best.sort >= sign.sort && best.time > sign.time);
    if (next.news.empty()) return;
    entry added{.extensions = next.extensions};
    take_trial(added, std::ranges::max(next.news, {}, rank_of));
    added.first_news = std::ranges::min(next.news, {}, &trial_sign::time).time;
    roots_[added.sign.sort] += next.is_extension ? 0 : 1;
    add(std::move(added));
}

void kept_trials::add(entry added) {
    constexpr std::ptrdiff_t entries_per_sort = 32;
    const sign_sort sort = added.sign.sort;
    const auto has_sort = [sort](const entry& it) { return it.sign.sort == sort; };
    if (std::ranges::count_if(entries_, has_sort) == entries_per_sort) {
        entries_.erase(std::ranges::min_element(entries_, {}, [&](const entry& it) {
            return has_sort(it) ? weight_in_sort(it) : UINT64_MAX;
        }));
    }
    entries_.push_back(std::move(added));
}

// A server that logs much prints a new wording after most of its first faults. The urgency halves
// with five such trials, and falls with the cube of their number.
std::uint32_t kept_trials::urgency_percent() const {
    constexpr std::uint64_t half_cube = 125;
    constexpr std::uint64_t roots_max = 1'000;
    std::uint64_t percent = 0;
    for (const entry& each : entries_) {
        if (each.sign.sort == sign_sort::fault_point) continue;
        const std::uint64_t roots = std::min(roots_.at(each.sign.sort), roots_max);
        // Most signs lead nowhere, so the other shapes must soon get their trials back.
        const std::uint64_t freshness =
            freshness_percent(each) * freshness_percent(each) / whole_percent;
        percent = std::max(percent, freshness * half_cube / (half_cube + roots * roots * roots));
    }
    return static_cast<std::uint32_t>(percent);
}

/// The sort comes first, so that many weak signs do not outweigh a strong one.
kept_trials::entry& kept_trials::take_turn(random_source& random) {
    constexpr std::array<std::uint64_t, 3> sort_weights{1, 16, 48};
    std::map<sign_sort, std::uint64_t> best;
    for (const entry& each : entries_)
        best[each.sign.sort] = std::max(best[each.sign.sort], 1 + freshness_percent(each));
    const sign_sort sort =
        pick_weighted(best, random, [&](const auto& it) {
            return it.second * sort_weights.at(static_cast<std::size_t>(it.first));
        }).first;
    const entry& chosen = pick_weighted(entries_, random, [sort](const entry& it) {
        return it.sign.sort == sort ? weight_in_sort(it) : 0;
    });
    return entries_[static_cast<std::size_t>(&chosen - entries_.data())];
}

}  // namespace partita::detail
