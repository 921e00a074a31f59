#pragma once

#include <string_view>

#include <partita/studies/overlay_study.hpp>
#include <partita/studies/tables.hpp>

namespace partita {

/// Returns a study of 10,000 nodes, scaled, on an overlay such as `cyclon:view=35`.
[[nodiscard]] overlay_study study_of(const study_options&, std::string_view overlay,
                                     const broadcast_options& = {});

/// Joins all nodes and runs `cycles`. The papers on HyParView and Plumtree measure after 50.
void warm_up(overlay_study&, std::size_t cycles = 50);

// One function for each of published_tables().
void make_hyparview(const study_options&);
void make_hyparview_crashes(const study_options&);
void make_xbot(const study_options&);
void make_plumtree(const study_options&);
void make_plumtree_churn(const study_options&);
void make_routes(const study_options&);
void make_cyclon(const study_options&);
void make_cyclon_gossip(const study_options&);
void make_scamp(const study_options&);
void make_scamp_gossip(const study_options&);
void make_rumours_push(const study_options&);
void make_rumours_blind(const study_options&);
void make_rumours_pull(const study_options&);
void make_anti_entropy(const study_options&);

}  // namespace partita
