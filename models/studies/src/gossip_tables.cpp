// Plain gossip over the views of Cyclon and SCAMP: each node forwards a message once to a few
// random members of its view, without failure detection.

#include <algorithm>
#include <cmath>
#include <numeric>
#include <string>
#include <vector>

#include "tables.hpp"

namespace partita {
namespace {

/// Returns the percentage of live nodes that each message reaches, sorted.
std::vector<double> delivery_rates(overlay_study& study, const view_graph& views,
                                   std::size_t fanout, std::size_t messages) {
    const std::vector<bool> down = study.gone();
    const auto up = static_cast<double>(study.up());
    std::vector<double> all;
    for (; messages > 0; --messages) {
        const std::size_t reached = views.gossip(study.any_up(), fanout, down, study.random());
        all.push_back(100 * static_cast<double>(reached) / up);
    }
    std::sort(all.begin(), all.end());
    return all;
}

double mean_of(const std::vector<double>& numbers) {
    return std::accumulate(numbers.begin(), numbers.end(), 0.0) /
           static_cast<double>(numbers.size());
}

struct fanout_line {
    std::size_t fanout;
    std::string_view published;  ///< figure 1, read by eye
    double least;
    double most;
};

void make_cyclon_gossip(const study_options& options) {
    overlay_study study = study_of(options, "cyclon:view=35,shuffle=14,connected=0");
    study.join_all();
    study.run(50);
    const view_graph before = study.known();
    for (const fanout_line& each :
         {fanout_line{4, "98.4", 98, 98.8}, fanout_line{5, "99.5", 99.3, 99.7},
          fanout_line{6, "99.8", 99.7, 99.9}}) {
        options.row({"to " + std::to_string(each.fanout) + " each: delivered, %",
                     std::string(each.published), each.least, each.most,
                     mean_of(delivery_rates(study, before, each.fanout, 30)), 2});
    }
    study.crash(0.5);
    const std::vector<double> after = delivery_rates(study, study.known(), 4, 60);
    // Some messages die out in the first hops, so the median is more informative than the mean.
    options.add("half crash, to 4 each: mean, %", "73", 65, 82, mean_of(after), 1);
    options.add("half crash, to 4 each: median, %", "", 79, 83, after[after.size() / 2], 1);
}

void make_scamp_gossip(const study_options& options) {
    overlay_study study = study_of(options, "scamp:copies=4");
    study.join_all(overlay_study::contact::any);
    const view_graph views = study.views();
    const double formula = 5 * std::log(static_cast<double>(study.names().size()));
    options.add("view, mean, c = 4: share of 5 ln n", "1", 0.8, 1.05, views.mean_degree() / formula,
                3);
    options.add("to 4 each: delivered, %", "96.3", 95, 97.5,
                mean_of(delivery_rates(study, views, 4, 30)), 2);
    options.add("to all of the view: delivered, %", "", 100, 100,
                mean_of(delivery_rates(study, views, views.size(), 5)), 3);
}

}  // namespace

constinit const published_table cyclon_gossip_table{
    .name = "cyclon-gossip",
    .about = "delivery rate of gossip over Cyclon: 10,000 nodes, before and after half crash",
    .source = "Leitao, Pereira, Rodrigues, DSN 2007, figures 1 and 2",
    .make = make_cyclon_gossip};

constinit const published_table scamp_gossip_table{
    .name = "scamp-gossip",
    .about = "delivery rate of gossip over SCAMP: 10,000 nodes, c = 4",
    .source = "Leitao, Pereira, Rodrigues, DSN 2007, figure 1; NGC 2001 for the size of views",
    .make = make_scamp_gossip};

}  // namespace partita
