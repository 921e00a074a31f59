#pragma once

#include "command_overlap.hpp"
#include "rounds.hpp"
#include "search_worlds.hpp"

namespace partita::detail {

struct dense_options {
    bool is_aged = false;
    bool is_for_races = false;
    bool is_early = false;  ///< one of the first trials of a search, which stay short
    bool has_noise = false;
};

/// A trial with odds of its own. Call within rc::gen::exec.
[[nodiscard]] trial_draft draw_dense_trial(const search_space&, const search_worlds&,
                                           const command_overlap&, round_options,
                                           const dense_options&);

}  // namespace partita::detail
