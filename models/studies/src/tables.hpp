#pragma once

#include <string_view>

#include <partita/studies/overlay_study.hpp>
#include <partita/studies/tables.hpp>

namespace partita {

/// Cycles before anything is measured, as in the papers on HyParView and Plumtree.
inline constexpr std::size_t warm_up = 50;

/// Returns a study of 10,000 nodes, scaled, on an overlay such as `cyclon:view=35`.
[[nodiscard]] overlay_study study_of(const study_options&, std::string_view overlay,
                                     const broadcast_options& = {});

extern const published_table hyparview_views_table;
extern const published_table hyparview_crashes_table;
extern const published_table plumtree_table;
extern const published_table plumtree_churn_table;
extern const published_table cyclon_table;
extern const published_table scamp_table;
extern const published_table cyclon_gossip_table;
extern const published_table scamp_gossip_table;
extern const published_table xbot_table;
extern const published_table rumours_push_table;
extern const published_table rumours_blind_table;
extern const published_table rumours_pull_table;
extern const published_table anti_entropy_table;

}  // namespace partita
