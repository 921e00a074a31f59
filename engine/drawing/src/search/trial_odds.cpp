#include "trial_odds.hpp"

#include <algorithm>

#include <rapidcheck.h>

#include <partita/faults/kind.hpp>

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

enum class length_sort : std::uint8_t { any, outlasting, several_rounds, count };

/// About half of them become 0, but not all. Empty if all are 0.
rc::Gen<trial_odds::weights> some_of(const trial_odds::weights& all) {
    return rc::gen::exec([all] {
        if (std::ranges::count(all, 0U) == std::ssize(all)) return trial_odds::weights{};
        trial_odds::weights some = all;
        const std::size_t survivor = *gen::weighted_index(all);
        for (std::size_t index = 0; index < some.size(); ++index) {
            if (index != survivor && some[index] != 0 && *gen::coin()) some[index] = 0;
        }
        return some;
    });
}

rc::Gen<trial_odds::weights> some_among(auto count) {
    return some_of(trial_odds::weights(static_cast<std::size_t>(count), 1));
}

std::uint64_t weight_in_rounds(const fault_form& form) {
    // An error that lasts meets only the first operation, after which most servers exit.
    if (!form.has_step || (form.kind == fault_kind::disk && form.interrupts())) return 0;
    if (form.kind == fault_kind::partition) return odds::partition_weight;
    if (form.ends_suddenly()) return odds::end_weight;
    return row_of(form.kind).makes_faulty && form.kind != fault_kind::stop ? odds::loss_weight : 1;
}

std::uint64_t weight_as_outage(const fault_form& form) {
    const bool takes_node_out =
        form.kind == fault_kind::partition ||
        (row_of(form.kind).impact != node_impact::none && form.kind != fault_kind::stop);
    return takes_node_out ? weight_in_rounds(form) : 0;
}

rc::Gen<trial_odds::weights> some_forms(const search_space& space,
                                        std::uint64_t (*weight_of)(const fault_form&)) {
    trial_odds::weights all;
    std::ranges::transform(space.forms, std::back_inserter(all), weight_of);
    return some_of(all);
}

/// A long fault outlasts more timeouts, but is worth less the more its idle time costs.
trial_odds::weights scale_weights(const search_space& space) {
    constexpr std::uint64_t whole = 1 << 8;
    search_space::round_costs all{1, 1};
    for (const auto& each : space.costs_by_scale)
        all = {all.work + each.work, all.rounds + each.rounds};
    const std::uint64_t mean = 1 + all.work / all.rounds;
    trial_odds::weights weights;
    for (const auto& each : space.costs_by_scale) {
        // As if one more trial had run, with a cost that rises slowly with the scale.
        const std::uint64_t assumed = odds::rounds_max * mean * (weights.size() + 2) / 4;
        const std::uint64_t rounds =
            1 + whole * mean * (each.rounds + odds::rounds_max) / (each.work + assumed);
        weights.push_back(rounds * rounds * rounds * (2 * weights.size() + 1));
    }
    return weights;
}

void draw_load(const search_space& space, trial_odds& own) {
    own.commands = *some_among(space.commands.size());
    own.bursts = *some_among(burst_sort::count);
    // Otherwise the application bounds the commands of a whole trial.
    own.round_calls = odds::round_calls_max;
    if (space.offer.draw_calls) own.round_calls = *gen::magnitude(2, odds::round_calls_max);
    if (space.offer.draw_calls)
        own.rounds_per_busy_round = *gen::magnitude(1, odds::later_rounds_max);
    if (own.rounds_per_busy_round > 1) own.round_calls *= 2;
    own.calls.size_max = *gen::coin() ? *gen::magnitude(odds::size_min, odds::size_max) : 0;
    if (space.offer.draw_calls && *gen::one_in(odds::trials_per_flood)) {
        const bool has_bytes = own.calls.size_max != 0;
        own.round_calls =
            has_bytes ? 1 : *gen::magnitude(odds::round_calls_max, odds::flood_calls_max);
        if (has_bytes) own.calls.size_max = *gen::magnitude(odds::size_max, odds::flood_bytes_max);
    }
    const auto size = static_cast<std::int64_t>(own.calls.size_max.value());
    own.rounds_max =
        1 + std::min(odds::flood_calls_max * own.rounds_per_busy_round / own.round_calls,
                     odds::flood_bytes_max / (1 + size * (own.round_calls + 4)));
    if (space.offer.draw_admin) own.rounds_per_admin = *gen::between(0, odds::rounds_per_admin_max);
    if (*gen::coin()) own.calls.keys_max = UINT64_MAX;
    own.reads_back = *gen::coin();
    // The reads of the mix would mostly repeat those.
    own.calls.only_updates = own.reads_back;
    own.calls.has_few_clients = *gen::coin();
    own.keeps_object = *gen::coin();
}

}  // namespace

rc::Gen<std::shared_ptr<const trial_odds>> odds_in(const search_space& space, bool is_for_races) {
    return rc::gen::exec([&space, is_for_races] {
        trial_odds own;
        own.forms = *some_forms(space, weight_in_rounds);
        // A spare replica hides what another has lost, but many bugs need all of them running.
        if (space.minority() != 0 && !space.is_off("majority") && *gen::coin())
            own.outages = *some_forms(space, weight_as_outage);
        own.gaps = *some_among(gap_sort::count);
        own.lengths = *some_among(length_sort::count);
        own.victims = *some_among(victim_sort::count);
        const bool can_read = space.times_work() && space.offer.can_be_read && !is_for_races;
        // A step that waits makes the faults longer than the user may have allowed.
        own.is_paced =
            can_read && !space.is_off("pace") &&
            std::ranges::none_of(space.forms,
                                 [&](const fault_form& it) { return space.has_sizes(it.kind); }) &&
            !*gen::seldom();
        if (can_read && space.app.find_command(verify_command) != nullptr &&
            !space.is_off("verify") && !*gen::seldom())
            own.rounds_per_verify = odds::rounds_per_verify * (own.outages.empty() ? 1 : 2);
        const rc::Gen<std::size_t> doublings = gen::weighted_index(scale_weights(space));
        own.doublings = *doublings;
        // Its calls already wait for the elections.
        if (own.is_paced) own.doublings = std::min(own.doublings, *doublings);
        const duration least = space.period * (odds::periods_min << own.doublings);
        own.scale = *gen::between(least, 2 * least);
        own.has_ambushes = !space.is_off("ambushes") && !*gen::seldom();
        own.has_groups = *gen::coin();
        own.strands_work = space.offer.draw_calls && *gen::coin();
        draw_load(space, own);
        if (is_for_races) {
            own.calls = {.size_max = 0, .keys_max = 2};
            own.round_calls = odds::round_calls_max;
            own.rounds_per_admin = space.offer.draw_admin ? 1 : 0;
            own.rounds_per_busy_round = 1;
            own.has_ambushes = own.reads_back = false;
        }
        return std::make_shared<const trial_odds>(std::move(own));
    });
}

bool has_plain_noise(const search_space& space) {
    return !space.commands.empty() && !space.offer.draw_calls && space.minority() != 0 &&
           !space.is_off("noise") &&
           space.plan.most_of(fault_kind::omission) == fault_plan::unbounded;
}

rc::Gen<std::shared_ptr<const trial_odds>> plain_odds_in(const search_space& space) {
    return rc::gen::exec([&space] {
        const auto even = [](auto count) {
            return trial_odds::weights(static_cast<std::size_t>(count), 1);
        };
        trial_odds own;
        std::ranges::transform(space.forms, std::back_inserter(own.forms), weight_as_outage);
        if (std::ranges::count(own.forms, 0U) == std::ssize(own.forms))
            own.forms = *some_forms(space, weight_in_rounds);
        own.gaps = even(gap_sort::count);
        own.lengths = even(length_sort::count);
        own.victims = even(victim_sort::count);
        own.bursts = even(burst_sort::count);
        const duration least = space.period * (odds::periods_min << (odds::scale_doublings - 1));
        own.scale = *gen::between(least, 2 * least);
        own.rounds_max = odds::rounds_max;
        own.calls = {.size_max = 0, .only_updates = true, .has_few_clients = true};
        if (has_plain_noise(space)) {
            const std::shared_ptr<const trial_odds> usual = *odds_in(space);
            own.scale = usual->scale;
            own.commands = usual->commands;
            own.round_calls = usual->round_calls;
            own.gaps.at(static_cast<std::size_t>(gap_sort::during)) = 0;
            std::ranges::fill(own.lengths, 0);
            own.lengths.at(static_cast<std::size_t>(length_sort::outlasting)) = 1;
            own.has_plain_noise = true;
        }
        return std::make_shared<const trial_odds>(std::move(own));
    });
}

rc::Gen<duration> fault_length(const trial_odds& own, fault_kind kind) {
    const auto of_sort = [scale = own.scale](std::size_t index) {
        const auto sort = static_cast<length_sort>(index);
        if (sort == length_sort::any)
            return gen::magnitude(scale / odds::scale_per_short_length, scale);
        return gen::between(scale / 2, sort == length_sort::outlasting ? scale : 2 * scale);
    };
    const rc::Gen<duration> usual = rc::gen::mapcat(gen::weighted_index(own.lengths), of_sort);
    // A restart that no other node notices is a fault of its own.
    return row_of(kind).impact == node_impact::ends
               ? rc::gen::oneOf(rc::gen::just<duration>(1ms), usual)
               : usual;
}

}  // namespace partita::detail
