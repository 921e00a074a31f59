#include "search_symmetry.hpp"

#include <algorithm>
#include <set>

#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>

#include "search_recorder.hpp"

namespace partita::detail {
namespace {

/// The verdict and sites of a trial after renaming its nodes.
struct trial_summary {
    partita::verdict verdict;
    std::multiset<std::string> sites;
    bool operator==(const trial_summary&) const = default;
};

trial_summary summarize(runner& trials, const schedule& base, const decision_set& set,
                        const name_map& names) {
    const trial_report report = trials.run_one({&base, set, wanted::sites});
    trial_summary outcome{report.verdict, {}};
    for (const std::string_view label : report.sites)
        outcome.sites.insert(with_names(label, names));
    return outcome;
}

}  // namespace

std::string asymmetry_message(const schedule& witness) {
    std::vector<std::string> lines;
    for (const deviation& each : witness.deviations) lines.push_back("'" + to_text(each) + "'");
    return "the nodes are not alike" + (lines.empty() ? "" : ": see " + joined(lines));
}

symmetry_filter::symmetry_filter(const runner& trials, const std::vector<std::string>& nodes)
    : runner_(trials), names_(nodes) {
    names_.resize(std::min(names_.size(), alike_max));
    std::sort(names_.begin(), names_.end());
    std::vector<std::string> order = names_;
    do {
        name_map& names = renamings_.emplace_back();
        for (std::size_t index = 0; index < names_.size(); ++index)
            names[names_[index]] = order[index];
    } while (std::next_permutation(order.begin(), order.end()));
}

const std::vector<std::uint64_t>& symmetry_filter::renamed(const decision& choice) {
    const auto [digests, is_first] = digests_.insert(digest_of(choice));
    if (is_first) {
        for (const name_map& names : renamings_)
            digests.push_back(digest_of(runner_.renamed(choice, names)));
    }
    return digests;
}

std::uint64_t symmetry_filter::key_of(std::span<const decision> set) {
    std::vector<std::uint64_t> sums(renamings_.size());
    for (const decision& each : set) {
        const std::vector<std::uint64_t>& digests = renamed(each);
        for (std::size_t index = 0; index < sums.size(); ++index) sums[index] += digests[index];
    }
    return *std::min_element(sums.begin(), sums.end());
}

bool symmetry_filter::is_new(std::span<const decision> set) {
    return verdicts_.insert(key_of(set)).fresh;
}

std::vector<decision_set> symmetry_filter::samples_of(std::span<const decision> set) {
    constexpr std::uint64_t threshold = 32;
    constexpr std::size_t samples_max = 6;
    const std::uint64_t period = ++new_sets_ / threshold + 1;
    if (mix_bits(new_sets_) % period != 0) return {};
    std::vector<decision_set> samples(std::min(renamings_.size() - 1, samples_max));
    for (std::size_t index = 0; index < samples.size(); ++index) {
        const std::size_t permutation = 1 + (mix_bits(new_sets_) + index) % (renamings_.size() - 1);
        for (const decision& each : set)
            samples[index].push_back(runner_.renamed(each, renamings_[permutation]));
    }
    return samples;
}

bool symmetry_filter::agrees(std::span<const decision> set, const trial_report& report) {
    const std::uint64_t kind = report.violation ? name_hash(report.violation->kind) : 0;
    const std::uint64_t verdict_digest =
        mix_bits(kind + static_cast<std::uint64_t>(report.verdict)) | 1;
    std::uint64_t& reference = verdicts_.insert(key_of(set)).value;
    if (reference == 0) reference = verdict_digest;
    return reference == verdict_digest;
}

std::string symmetry_filter::difference(runner& trials, const schedule& base,
                                        const trial_report& baseline) const {
    std::vector<decision_set> sets{{}};
    for (const decision& each : baseline.offers) {
        if (!is_wait(each)) sets.push_back({each});
    }
    for (std::size_t index = 0; index + 1 < names_.size(); ++index) {
        const name_map swap{{names_[index], names_[index + 1]}, {names_[index + 1], names_[index]}};
        for (const decision_set& set : sets) {
            decision_set other;
            for (const decision& each : set) other.push_back(runner_.renamed(each, swap));
            if (summarize(trials, base, set, {}) == summarize(trials, base, other, swap)) continue;
            return asymmetry_message(trials.describe({&base, set}));
        }
    }
    return {};
}

}  // namespace partita::detail
