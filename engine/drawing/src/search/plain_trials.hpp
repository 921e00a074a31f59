#pragma once

#include "trial_draft.hpp"

/// A *plain* trial has many long outages and few calls. It outlasts a timeout that is far above the
/// period of the heartbeats, as few dense trials do.
namespace partita::detail {

/// Like odds::dense_share. `work` is that of the whole search, and `own` counts the plain trials.
[[nodiscard]] std::uint64_t plain_share(const search_space&, std::uint64_t work,
                                        const shape_counts& own,
                                        std::uint64_t work_per_dense_fault);
/// Call within rc::gen::exec. Requires: its share is not 0.
[[nodiscard]] trial_draft plain_trial(const search_space&, application_reference world,
                                      std::size_t clients);

}  // namespace partita::detail
