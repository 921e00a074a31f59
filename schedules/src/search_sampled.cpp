#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <numeric>

#include <partita/schedules/search.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>

#include "search_branching.hpp"

namespace partita {
namespace {

/// Formats an estimate with two significant digits: `4,300,000`, `7.0e+21`.
std::string roughly(double count) {
    if (count < 100) return std::to_string(std::llround(count));
    char text[32];
    std::snprintf(text, sizeof text, "%.1e", count);
    constexpr double grouped_max = 1e15;
    return count < grouped_max ? grouped(static_cast<std::uint64_t>(std::stod(text))) : text;
}

/// The part of a trial's report that later walks need.
struct tree_node {
    std::vector<decision> offers;
    bool vain = false;
};

/// A random path down the tree of executions. The product of the branching factors, summed over all
/// depths, is an unbiased estimate of the tree size (Knuth, Estimating the Efficiency of Backtrack
/// Programs, 1975).
struct walk {
    std::size_t number = 0;
    decision_set decisions;
    std::vector<decision> offers;  ///< possible next steps; empty at a leaf
    double width = 1;
    double size = 1;

    void take(std::uint64_t bits) {
        width *= static_cast<double>(offers.size());
        size += width;
        decisions.push_back(offers[bits % offers.size()]);
    }
};

/// Estimates the tree size from the walks' sizes (0 if unfinished). Ignores the walks after the
/// first unfinished one, which are biased towards short paths.
///
/// The mean of a few walks is usually too small, because rare large sizes dominate. By Markov's
/// inequality, a mean exceeds twice the true size with probability at most 1/2, and ten means do
/// with probability below 0.001.
std::string estimate(const std::vector<double>& sizes, std::uint64_t trials) {
    constexpr std::size_t groups = 10;
    std::array<double, groups> sums{};
    const auto count =
        static_cast<std::size_t>(std::find(sizes.begin(), sizes.end(), 0.0) - sizes.begin());
    const std::size_t group_size = count / groups;
    if (group_size == 0) return "a sample too small to estimate the number of schedules";
    for (std::size_t index = 0; index < group_size * groups; ++index)
        sums[index % groups] += sizes[index];
    const double mean =
        std::accumulate(sums.begin(), sums.end(), 0.0) / static_cast<double>(group_size * groups);
    if (!std::isfinite(mean)) return "a sample of too many schedules to estimate their number";
    const double lower_bound =
        *std::min_element(sums.begin(), sums.end()) / static_cast<double>(group_size) / 2;
    return "a sample of about " + roughly(std::max(mean, static_cast<double>(trials))) +
           " schedules (99.9 % sure: more than " + roughly(lower_bound) + ")";
}

std::uint64_t digest_of(const decision_set& set) {
    std::uint64_t digest = 0;
    for (const decision& each : set) digest = mix_bits(digest ^ detail::digest_of(each));
    return digest;
}

}  // namespace

certificate exhaust_sampled(runner& trials, const schedule& base, const exhaust_options& options,
                            const progress_function& on_progress,
                            const failing_function& on_failure) {
    const failing_function no_callback;  // failures are reported at the end, smallest first
    detail::recorder record(options, on_progress, no_callback);
    const auto baseline = run_undisturbed(trials, base, record);
    if (!baseline || baseline->offers.empty()) {
        certificate summary = record.finish();
        summary.schedules = summary.trials;
        return summary;
    }

    detail::trial_batch batch(trials, base, record, wanted::offers);
    std::vector<double> sizes;
    std::vector<walk> walks;
    digest_table<tree_node> nodes;  // by the digest of their decisions
    const auto take = [&](std::size_t index, const trial_report& report) {
        detail::require_met(batch[index], report);
        *nodes.find(digest_of(batch[index])) = {report.offers, report.vain};
        record.record_unordered(batch[index], report);
        record.report_progress();
    };
    std::uint64_t steps = 0;
    // Few enough that most walks finish. Independent of the runner's batch size.
    const auto walks_max = std::clamp<std::uint64_t>(options.trials_max / 100, 1, 512);
    while (!record.stopped() && steps < options.trials_max) {
        std::erase_if(walks, [&](const walk& each) {
            const bool ended =
                each.offers.empty() || deviations_of(each.decisions) >= options.decisions_max;
            if (ended) sizes[each.number] = each.size;
            return ended;
        });
        while (walks.size() < walks_max) {
            walks.push_back({sizes.size(), {}, baseline->offers});
            sizes.push_back(0);
        }
        std::vector<decision_set> new_sets;
        for (walk& each : walks) {
            each.take(mix_bits(++steps));
            if (nodes.insert(digest_of(each.decisions)).fresh) new_sets.push_back(each.decisions);
        }
        for (auto next = new_sets.begin(); next != new_sets.end() && !record.stopped();) {
            while (next != new_sets.end() && !batch.full()) batch.add() = *next++;
            record.attempt([&] { batch.run(take); });
        }
        for (walk& each : walks) {
            const tree_node& node = *nodes.find(digest_of(each.decisions));
            each.offers = node.offers;
            if (node.vain) each.size -= each.width;
        }
    }
    for (const failing_trial& each : record.take_unordered()) {
        if (on_failure) on_failure(each);
    }
    record.cut_by_stop();
    certificate summary = record.finish();
    summary.schedules = summary.trials;
    summary.bound += "; " + estimate(sizes, summary.trials);
    return summary;
}

}  // namespace partita
