// The views of Cyclon and SCAMP, and plain gossip over them: each node forwards a message once to a
// few random members of its view, without failure detection.

#include <algorithm>
#include <cmath>
#include <numeric>
#include <string>

#include "tables.hpp"

namespace partita {
namespace {

/// Returns the standard deviation of the in-degrees after 200 cycles.
double in_degree_deviation(const study_options& options, std::string_view overlay) {
    overlay_study study = study_of(options, overlay);
    warm_up(study, 200);
    const std::vector<std::size_t> numbers = study.known().in_degrees();
    const auto count = static_cast<double>(numbers.size());
    double sum = 0;
    double squares = 0;
    for (const std::size_t each : numbers) {
        sum += static_cast<double>(each);
        squares += static_cast<double>(each) * static_cast<double>(each);
    }
    return std::sqrt(squares / count - sum / count * sum / count);
}

/// Returns true if any view contains a crashed node.
bool has_dead_entries(overlay_study& study) {
    const view_graph views = study.known();
    return views.without(study.gone()).edges() < views.edges();
}

std::size_t cycles_until_clean(const study_options& options, std::string_view overlay) {
    constexpr std::size_t limit = 300;
    overlay_study study = study_of(options, overlay);
    warm_up(study);
    study.crash(0.5);
    std::size_t cycles = 0;
    while (cycles < limit && has_dead_entries(study)) {
        study.run(1);
        ++cycles;
    }
    return cycles;
}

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

}  // namespace

void make_cyclon(const study_options& options) {
    overlay_study study = study_of(options, "cyclon:view=35,shuffle=14,connected=0");
    warm_up(study);
    const view_graph views = study.known();
    const view_graph links = views.undirected();
    options.add("path length, mean", "2.60426", 2.58, 2.63, links.mean_path(30, study.random()), 3);
    options.add("path length along the views", "", 2.86, 2.92, views.mean_path(30, study.random()),
                3);
    options.add("clustering", "0.006836", 0.0065, 0.0072, links.clustering(), 5);

    const double enhanced = in_degree_deviation(options, "cyclon:connected=0");
    const double basic = in_degree_deviation(options, "cyclon:connected=0,basic=yes");
    options.add("20 known: deviation of in-degrees", "", 1.2, 1.8, enhanced, 2);
    options.add("times as much by the basic shuffle", "", 2, 10, basic / enhanced, 2);
    options.add("half crash: cycles until all know only who is up", "", 1, 60,
                static_cast<double>(cycles_until_clean(options, "cyclon:connected=0")), 0);
}

void make_cyclon_gossip(const study_options& options) {
    overlay_study study = study_of(options, "cyclon:view=35,shuffle=14,connected=0");
    warm_up(study);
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

void make_scamp(const study_options& options) {
    for (const int copies : {0, 1, 2}) {
        constexpr int seeds = 3;
        double mean = 0;
        for (int number = 0; number < seeds; ++number) {
            study_options config = options;
            config.seed += static_cast<std::uint64_t>(number);
            overlay_study study = study_of(config, "scamp:copies=" + std::to_string(copies));
            study.join_all(overlay_study::contact::any);
            mean += study.views().mean_degree() / seeds;
        }
        const double formula = (copies + 1) * std::log(static_cast<double>(options.scaled(10'000)));
        const auto tenths = std::to_string(std::lround(formula * 10));
        options.row({"view, mean, c = " + std::to_string(copies),
                     tenths.substr(0, tenths.size() - 1) + "." + tenths.back(),
                     formula * (copies < 2 ? 0.88 : 0.8), formula * (copies < 2 ? 1.12 : 1.05),
                     mean, 2});
    }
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

}  // namespace partita
