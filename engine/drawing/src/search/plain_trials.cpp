#include "plain_trials.hpp"

#include "rounds.hpp"

namespace partita::detail {
namespace {

constexpr std::int64_t plain_rounds = odds::rounds_max / 2;

}  // namespace

std::uint64_t plain_share(const search_space& space, std::uint64_t work, const shape_counts& own,
                          std::uint64_t work_per_dense_fault) {
    if (!space.times_work() || !space.offer.is_replicated()) return 0;
    // Trials with a bare majority wait for each election, so they come first if they are allowed.
    const bool lacks_swaps = space.offer.servers.size() > 2 && space.minority() == 0;
    if (!lacks_swaps && std::cmp_less(work, odds::early_work)) return 0;
    const bool is_waiting_cheap = own.work <= work_per_dense_fault * own.trials * plain_rounds;
    return is_waiting_cheap ? odds::dense_share : odds::sweep_share;
}

trial_draft plain_trial(const search_space& space, application_reference world) {
    trial_draft draft(space);
    draft.world = std::move(world);
    draft.odds = *plain_odds_in(space);
    draft.keeps_evidence = true;
    add_rounds(space, draft, {.count = plain_rounds});
    return draft;
}

}  // namespace partita::detail
