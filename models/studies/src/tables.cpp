#include <partita/studies/tables.hpp>

#include <algorithm>

#include "tables.hpp"

namespace partita {

std::size_t study_options::scaled(std::size_t whole) const {
    return std::max<std::size_t>(1, static_cast<std::size_t>(static_cast<double>(whole) * scale));
}

overlay_study study_of(const study_options& options, std::string_view overlay,
                       const broadcast_options& trees) {
    const overlay_options config = parse_overlay(overlay).value();
    return overlay_study({.nodes = options.scaled(10'000),
                          .overlay =
                              [config](const peer_spec& self, std::uint64_t incarnation) {
                                  return make_overlay(config, self, incarnation);
                              },
                          .seed = options.seed,
                          .broadcast = trees});
}

const std::vector<published_table>& published_tables() {
    static const std::vector all{
        hyparview_views_table,
        hyparview_crashes_table,
        xbot_table,
        plumtree_table,
        plumtree_churn_table,
        cyclon_table,
        cyclon_gossip_table,
        scamp_table,
        scamp_gossip_table,
        rumours_push_table,
        rumours_blind_table,
        rumours_pull_table,
        anti_entropy_table,
    };
    return all;
}

}  // namespace partita
