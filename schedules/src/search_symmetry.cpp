#include "search_symmetry.hpp"

#include <algorithm>
#include <set>

#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>

namespace partita::detail {
namespace {

std::uint64_t digest_of(const decision& one) {
    return mix_bits(one.site.value ^ mix_bits(one.action.value));
}

/// A trial as its nodes' names do not show it.
struct course {
    partita::verdict verdict;
    std::multiset<std::string> sites;
    bool operator==(const course&) const = default;
};

course course_of(runner& trials, const schedule& base, const decision_set& set,
                 const name_map& names) {
    const trial_report report = trials.run_one({&base, set, wanted::sites});
    course found{report.verdict, {}};
    for (const std::string_view label : report.sites) found.sites.insert(with_names(label, names));
    return found;
}

}  // namespace

std::string difference_at(const schedule& found) {
    std::vector<std::string> lines;
    for (const deviation& each : found.deviations) lines.push_back("'" + to_text(each) + "'");
    return "the nodes are not alike" + (lines.empty() ? "" : ": see " + joined(lines));
}

symmetry_filter::symmetry_filter(const runner& words, const std::vector<std::string>& alike)
    : words_(words), names_(alike) {
    names_.resize(std::min(names_.size(), names_max));
    std::sort(names_.begin(), names_.end());
    std::vector<std::string> order = names_;
    do {
        name_map& names = renamings_.emplace_back();
        for (std::size_t at = 0; at < names_.size(); ++at) names[names_[at]] = order[at];
    } while (std::next_permutation(order.begin(), order.end()));
}

const std::vector<std::uint64_t>& symmetry_filter::renamed(const decision& one) {
    const auto [digests, fresh] = digests_.insert(digest_of(one));
    if (fresh) {
        for (const name_map& names : renamings_)
            digests.push_back(digest_of(words_.renamed(one, names)));
    }
    return digests;
}

std::uint64_t symmetry_filter::key_of(std::span<const decision> set) {
    std::vector<std::uint64_t> sums(renamings_.size());
    for (const decision& each : set) {
        const std::vector<std::uint64_t>& digests = renamed(each);
        for (std::size_t at = 0; at < sums.size(); ++at) sums[at] += digests[at];
    }
    return *std::min_element(sums.begin(), sums.end());
}

bool symmetry_filter::is_new(std::span<const decision> set) {
    return endings_.insert(key_of(set)).fresh;
}

std::vector<decision_set> symmetry_filter::samples_of(std::span<const decision> set) {
    constexpr std::uint64_t first_ones = 32;
    constexpr std::size_t samples_max = 6;
    const std::uint64_t one_in = ++new_ / first_ones + 1;
    if (mix_bits(new_) % one_in != 0) return {};
    std::vector<decision_set> samples(std::min(renamings_.size() - 1, samples_max));
    for (std::size_t at = 0; at < samples.size(); ++at) {
        const std::size_t which = 1 + (mix_bits(new_) + at) % (renamings_.size() - 1);
        for (const decision& each : set)
            samples[at].push_back(words_.renamed(each, renamings_[which]));
    }
    return samples;
}

bool symmetry_filter::agrees(std::span<const decision> set, const trial_report& report) {
    const std::uint64_t kind = report.violation ? name_hash(report.violation->kind) : 0;
    const std::uint64_t ending = mix_bits(kind + static_cast<std::uint64_t>(report.verdict)) | 1;
    std::uint64_t& known = endings_.insert(key_of(set)).value;
    if (known == 0) known = ending;
    return known == ending;
}

std::string symmetry_filter::difference(runner& trials, const schedule& base,
                                        const trial_report& undisturbed) const {
    std::vector<decision_set> sets{{}};
    for (const decision& each : undisturbed.offers) {
        if (!is_wait(each)) sets.push_back({each});
    }
    for (std::size_t at = 0; at + 1 < names_.size(); ++at) {
        const name_map swapped{{names_[at], names_[at + 1]}, {names_[at + 1], names_[at]}};
        for (const decision_set& set : sets) {
            decision_set other;
            for (const decision& each : set) other.push_back(words_.renamed(each, swapped));
            if (course_of(trials, base, set, {}) == course_of(trials, base, other, swapped))
                continue;
            return difference_at(trials.describe({&base, set}));
        }
    }
    return {};
}

}  // namespace partita::detail
