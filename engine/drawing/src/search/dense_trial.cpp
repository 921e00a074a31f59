#include "dense_trial.hpp"

#include <algorithm>

#include <rapidcheck.h>

#include <partita/faults/kind.hpp>

#include "site_noise.hpp"

namespace partita::detail {

using namespace std::chrono_literals;

trial_draft draw_dense_trial(const search_space& space, const search_worlds& worlds,
                             const command_overlap& overlap, round_options rounds,
                             const dense_options& options) {
    trial_draft draft(space);
    schedule written{*worlds.any(options.is_aged), space.user_lines.background().steps, {}};
    if (!space.times_work()) {
        random_source random(*gen::seed());
        if (space.app.draw_workload && !space.user_lines.has_workload())
            space.app.draw_workload(written, random);
        draft.work = timed_steps(space.app, written.steps);
        const duration span = space.work_end - space.work_begin;
        rounds.begin = rounds.end =
            space.work_begin - 1ms +
            *rc::gen::oneOf(gen::magnitude(1ms, span), gen::between(1ms, span));
    }
    draft.world = std::move(written.application);
    draft.odds = *odds_in(space, options.is_for_races);
    draft.pace = *gen::magnitude(1ms, draft.odds->scale);
    draft.keeps_evidence = !options.is_for_races && space.times_work() &&
                           space.offer.without_overwrites &&
                           *gen::one_in(odds::trials_per_lasting_keys);
    draft.clients = overlap.draw_clients();
    if (space.times_work() && space.offer.draw_calls) {
        const std::int64_t most = draft.odds->rounds_max;
        if (!options.is_early && rounds.calm_count == 0)
            rounds.calm_count = *gen::between(0, std::min(odds::rounds_min, most / 4) - 1);
        rounds.count = std::min(rounds.count, most);
    }
    rounds.has_changes = space.offer.draw_changes && *gen::seldom();
    // Under a low tolerance, the first of the two leaves little room for the other.
    const bool is_noise_first = space.plan.tolerance < space.nodes.size() && *gen::coin();
    const bool has_noise = options.has_noise && !space.is_off("noise");
    const bool is_heavy = has_noise && !draft.odds->has_ambushes && draft.odds->outages.empty();
    if (is_heavy && is_noise_first) space.noise->add_heavy(draft);
    add_rounds(space, draft, rounds);
    if (is_heavy && !is_noise_first) space.noise->add_heavy(draft);
    if (has_noise) space.noise->add_light(draft);
    // A fault that lasts for the whole trial may hide all others.
    if (*gen::seldom()) add_lasting_fault(space, draft);
    if (!overlap.allows_faults(draft.clients)) {
        (void)draft.take_faults();
        draft.noise.clear();
    }
    if (space.app.prologue && space.is_free(setup_sync_parameter) &&
        std::ranges::count(draft.faults(), fault_kind::crash, &drafted_fault::kind) != 0 &&
        *gen::one_in(odds::trials_per_unsynced_setup))
        draft.world.parameters.emplace(setup_sync_parameter,
                                       space.spared_starts.empty() ? "off" : spared_starts_value);
    return draft;
}

}  // namespace partita::detail
