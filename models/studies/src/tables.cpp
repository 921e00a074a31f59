
#include "tables.hpp"

#include <algorithm>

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

void warm_up(overlay_study& study, std::size_t cycles) {
    study.join_all();
    study.run(cycles);
}

const std::vector<published_table>& published_tables() {
    static const std::vector<published_table> all{
        {.name = "hyparview",
         .about = "10,000 nodes after 50 cycles: views, paths, and what a flood costs",
         .source = "Leitao, Pereira, Rodrigues, DSN 2007, table 1 and section 5",
         .make = make_hyparview},
        {.name = "hyparview-crashes",
         .about = "delivery rate among 10,000 nodes after 10 to 95 % crash at once",
         .source = "Leitao, Pereira, Rodrigues, DSN 2007, figure 2",
         .make = make_hyparview_crashes},
        {.name = "xbot",
         .about = "10,000 nodes in a square exchange neighbours for nearer ones, for 100 cycles",
         .source = "Leitao, Marques, Pereira, Rodrigues, SRDS 2009",
         .make = make_xbot},
        {.name = "plumtree",
         .about = "10,000 nodes: what a broadcast costs once its tree has grown",
         .source = "Leitao, Pereira, Rodrigues, SRDS 2007, table 1 and figure 2",
         .make = make_plumtree},
        {.name = "plumtree-churn",
         .about =
             "50 of 10,000 nodes crash in each of 100 cycles, and a broadcast still reaches all",
         .source = "Leitao, Pereira, Rodrigues, SRDS 2007, the experiments with failures",
         .make = make_plumtree_churn},
        {.name = "routes",
         .about = "each of 10,000 HyParView nodes calls a random one, without a flood for each",
         .source = "Meiklejohn's talk on Partisan, which gives no figures",
         .make = make_routes},
        {.name = "cyclon",
         .about = "10,000 nodes: graph properties, and cycles until crashed nodes leave all views",
         .source = "Voulgaris, Gavidia, van Steen, JNSM 2005; Leitao et al., DSN 2007, table 1",
         .make = make_cyclon},
        {.name = "cyclon-gossip",
         .about = "delivery rate of gossip over Cyclon: 10,000 nodes, before and after half crash",
         .source = "Leitao, Pereira, Rodrigues, DSN 2007, figures 1 and 2",
         .make = make_cyclon_gossip},
        {.name = "scamp",
         .about = "10,000 nodes that join through any other: views of (c + 1) ln n",
         .source = "Ganesh, Kermarrec, Massoulie, NGC 2001",
         .make = make_scamp},
        {.name = "scamp-gossip",
         .about = "delivery rate of gossip over SCAMP: 10,000 nodes, c = 4",
         .source = "Leitao, Pereira, Rodrigues, DSN 2007, figure 1; NGC 2001 for the size of views",
         .make = make_scamp_gossip},
        {.name = "rumours-push",
         .about = "rumour mongering among 1,000 nodes: push, feedback, counter; 300 runs",
         .source = "Demers et al., PODC 1987, table 1",
         .make = make_rumours_push},
        {.name = "rumours-blind",
         .about = "rumour mongering among 1,000 nodes: push, blind, coin",
         .source = "Demers et al., PODC 1987, table 2",
         .make = make_rumours_blind},
        {.name = "rumours-pull",
         .about = "rumour mongering among 1,000 nodes: pull, feedback, counter",
         .source = "Demers et al., PODC 1987, table 3",
         .make = make_rumours_pull},
        {.name = "anti-entropy",
         .about = "anti-entropy among 10,000 nodes, with one partner per cycle; 30 runs",
         .source = "Demers et al., PODC 1987, section 1.3",
         .make = make_anti_entropy},
    };
    return all;
}

}  // namespace partita
