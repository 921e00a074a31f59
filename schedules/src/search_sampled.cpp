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

/// Two digits are all that an estimate has: `4,300,000`, `7.0e+21`.
std::string roughly(double count) {
    if (count < 100) return std::to_string(std::llround(count));
    char text[32];
    std::snprintf(text, sizeof text, "%.1e", count);
    constexpr double most_in_full = 1e15;
    return count < most_in_full ? grouped(static_cast<std::uint64_t>(std::stod(text))) : text;
}

/// A way down the tree of executions that takes one child of each node, by chance. The product of
/// the numbers of children that it passed, summed over its depths, is an estimate of the whole tree
/// that is right on average (Knuth, Estimating the Efficiency of Backtrack Programs, 1975).
struct walk {
    std::size_t number = 0;
    decision_set taken;
    std::vector<decision> offers;  ///< to go on with; empty: at its end
    double width = 1;
    double size = 1;

    void take(std::uint64_t chance) {
        width *= static_cast<double>(offers.size());
        size += width;
        taken.push_back(offers[chance % offers.size()]);
    }
};

/// What the walks say of the whole tree, each with its size or 0 when it was not finished. Those
/// behind the first unfinished one do not count: short ones would be too many among them.
///
/// The mean of few walks is mostly too small, for a few large sizes make the difference. But it is
/// seldom much too large: that a mean is more than twice the truth has a chance of at most a half
/// (Markov), and that ten of them are, of a thousandth.
std::string estimate(const std::vector<double>& sizes, std::uint64_t seen) {
    constexpr std::size_t groups = 10;
    std::array<double, groups> sums{};
    const auto finished =
        static_cast<std::size_t>(std::find(sizes.begin(), sizes.end(), 0.0) - sizes.begin());
    const std::size_t in_group = finished / groups;
    if (in_group == 0) return "a sample too small to say of how many schedules";
    for (std::size_t at = 0; at < in_group * groups; ++at) sums[at % groups] += sizes[at];
    const double mean =
        std::accumulate(sums.begin(), sums.end(), 0.0) / static_cast<double>(in_group * groups);
    const double least =
        *std::min_element(sums.begin(), sums.end()) / static_cast<double>(in_group) / 2;
    return "a sample of about " + roughly(std::max(mean, static_cast<double>(seen))) +
           " schedules (99.9 % sure: more than " + roughly(least) + ")";
}

std::uint64_t digest_of(const decision_set& set) {
    std::uint64_t digest = 0;
    for (const decision& each : set)
        digest = mix_bits(digest ^ mix_bits(each.site.value ^ mix_bits(each.action.value)));
    return digest;
}

}  // namespace

certificate exhaust_sampled(runner& trials, const schedule& base, const exhaust_options& options,
                            const progress_function& tell, const failing_function& failing) {
    const failing_function nobody;  // yet: the least ones are told first
    detail::recorder record(options, tell, nobody);
    const auto undisturbed = run_undisturbed(trials, base, record);
    if (!undisturbed || undisturbed->offers.empty()) {
        certificate found = record.finish();
        found.schedules = found.trials;
        return found;
    }

    detail::trial_batch batch(trials, base, wanted::offers);
    std::vector<double> sizes;
    std::vector<failing_trial> failed;
    std::vector<walk> walks;
    digest_table<std::vector<decision>> known;  // what sets offer that were run
    digest_table<bool> vain;
    std::uint64_t steps = 0;
    // Few enough that most of them get to their end. What a runner does at once changes nothing.
    const auto at_once = std::clamp<std::uint64_t>(options.trials_max / 100, 1, 512);
    while (!record.stopped() && steps < options.trials_max) {
        std::erase_if(walks, [&](const walk& each) {
            const bool ended =
                each.offers.empty() || deviations_of(each.taken) >= options.decisions_max;
            if (ended) sizes[each.number] = each.size;
            return ended;
        });
        while (walks.size() < at_once) {
            walks.push_back({sizes.size(), {}, undisturbed->offers});
            sizes.push_back(0);
        }
        std::vector<decision_set> fresh;
        for (walk& each : walks) {
            each.take(mix_bits(++steps));
            if (known.insert(digest_of(each.taken)).fresh) fresh.push_back(each.taken);
        }
        for (auto next = fresh.begin(); next != fresh.end() && !record.stopped();) {
            const auto first = next;
            while (next != fresh.end() && !batch.full(record.trials_left())) batch.add() = *next++;
            const auto take = [&](std::size_t index, const trial_report& report) {
                if (record.stopped()) return;
                const decision_set& set = first[static_cast<std::ptrdiff_t>(index)];
                detail::require_met(set, report);
                *known.find(digest_of(set)) = report.offers;
                if (report.vain) vain.insert(digest_of(set));
                record.count(set, report);
                if (report.verdict == verdict::violated)
                    failed.push_back(detail::kept_trial(set, report));
                record.tell_progress();
            };
            record.attempt([&] { batch.run(take); });
        }
        for (walk& each : walks) {
            each.offers = *known.find(digest_of(each.taken));
            if (vain.find(digest_of(each.taken)) != nullptr) each.size -= each.width;
        }
    }
    std::stable_sort(failed.begin(), failed.end(), [](const auto& one, const auto& other) {
        return one.decisions.size() < other.decisions.size();
    });
    for (const failing_trial& each : failed) {
        record.keep_if_minimal(each.decisions, each.report);
        if (failing) failing(each);
    }
    record.cut_by_stop();
    certificate found = record.finish();
    found.schedules = found.trials;
    found.bound += "; " + estimate(sizes, found.trials);
    return found;
}

}  // namespace partita
