#include "plain_trials.hpp"

#include "rounds.hpp"
#include "site_noise.hpp"

namespace partita::detail {
namespace {

constexpr std::int64_t plain_rounds = odds::rounds_max / 2;

}  // namespace

std::uint64_t plain_share(const search_space& space, std::uint64_t work, const shape_counts& own,
                          std::uint64_t work_per_dense_fault) {
    if (space.times_work() && has_plain_noise(space)) {
        // Dense trials must first show the types of message that only a fault causes. Plain ones
        // vary little, so they find soon what they can.
        if (std::cmp_less(work, 3 * odds::reading_credit)) return 0;
        return std::cmp_less(work, odds::early_work) ? 2 * odds::dense_share
                                                     : odds::dense_share / 2;
    }
    if (!space.times_work() || !space.offer.is_replicated()) return 0;
    // Trials with a bare majority wait for each election, so they come first if they are allowed.
    const bool lacks_swaps = space.offer.servers.size() > 2 && space.minority() == 0;
    if (!lacks_swaps && std::cmp_less(work, odds::early_work)) return 0;
    const bool is_waiting_cheap = own.work <= work_per_dense_fault * own.trials * plain_rounds;
    return is_waiting_cheap ? odds::dense_share : odds::sweep_share;
}

trial_draft plain_trial(const search_space& space, application_reference world,
                        std::size_t clients) {
    trial_draft draft(space);
    draft.world = std::move(world);
    draft.odds = *plain_odds_in(space);
    if (draft.odds->has_plain_noise) {
        draft.clients = clients;
        add_rounds(space, draft,
                   {.count = *gen::between(odds::rounds_min, odds::later_rounds_max)});
        space.noise->add_light(draft);
        return draft;
    }
    draft.keeps_evidence = true;
    add_rounds(space, draft, {.count = plain_rounds});
    return draft;
}

}  // namespace partita::detail
