#include <algorithm>
#include <string>
#include <vector>

#include "tables.hpp"

namespace partita {
namespace {

/// Marks a random `share` of the nodes.
std::vector<bool> random_subset(std::size_t all, double share, random_source& random) {
    std::vector<char> down(all, 0);
    std::fill_n(down.begin(), static_cast<std::size_t>(share * static_cast<double>(all)), 1);
    random.shuffle(down);
    return {down.begin(), down.end()};
}

/// Measures a flood before failures are detected: it reaches the component of its source. A random
/// graph of degree 5 keeps a giant component until three quarters of the nodes fail.
void add_unrepaired(const study_options& options, const view_graph& views, random_source& random) {
    struct level {
        int percent;
        std::string_view published;  ///< figure 6a, read by eye
        double least;
        double most;
    };
    constexpr std::size_t draws = 10;
    for (const level& each : {level{40, "98.7", 97.9, 99.5}, level{50, "95", 93.8, 96.8},
                              level{60, "56..84", 80.2, 88.2}, level{80, "0", 0, 1}}) {
        double reached = 0;
        for (std::size_t left = draws; left > 0; --left) {
            const std::vector<bool> down =
                random_subset(views.size(), each.percent / 100.0, random);
            const auto up = static_cast<double>(std::count(down.begin(), down.end(), false));
            const std::vector<std::size_t> parts = views.without(down).parts();
            // Use the giant component if there is one, otherwise the mean over all sources.
            double largest = 0;
            double mean = 0;
            for (const std::size_t part : parts) {
                const double share = static_cast<double>(part) / up;
                largest = std::max(largest, share);
                mean += share * share;
            }
            // Exclude failed nodes, which are components of size one.
            mean -= static_cast<double>(views.size()) / up / up - 1 / up;
            reached += 100 * (largest > 0.5 ? largest : mean) / draws;
        }
        options.row({std::to_string(each.percent) + " % gone, not noticed: reached, %",
                     std::string(each.published), each.least, each.most, reached, 2});
    }
}

struct crash_level {
    int percent;
    std::string_view published;
    double least;
    double healed = 0;             ///< delivery rate that counts as recovery, %; 0: not measured
    std::string_view cycles = {};  ///< until recovery, as published (section 5.3, figure 4)
};

/// Figure 2 of the paper, read by eye.
constexpr crash_level levels[] = {{10, "100", 99.9},
                                  {20, "100", 99.9},
                                  {30, "100", 99.9},
                                  {40, "100", 99.9},
                                  {50, "100", 99.9, 100, "1..2"},
                                  {60, "100", 99.9},
                                  {70, "100", 99.9},
                                  {80, "99.9", 99.5, 100, "1..2"},
                                  {90, "99.9", 98, 99, "4"},
                                  {95, "91", 80}};

}  // namespace

void make_hyparview(const study_options& options) {
    overlay_study study = study_of(options, "hyparview");
    warm_up(study);
    const view_graph views = study.views();
    options.add("nodes with five neighbours, %", "nearly all", 99.5, 100,
                100 * views.share_with_degree(5), 2);
    options.add("neighbours, mean", "", 4.99, 5, views.mean_degree(), 4);
    options.add("links known to both ends, %", "100", 100, 100, 100 * views.symmetry(), 2);
    options.add("path length, mean", "6.38542", 6.30, 6.50, views.mean_path(30, study.random()), 3);
    options.add("clustering", "0.00092", 0, 0.003, views.clustering(), 5);

    constexpr std::size_t floods = 20;
    double delivered = 0;
    double redundancy = 0;
    double hops = 0;
    bool exact = true;
    for (std::size_t left = floods; left > 0; --left) {
        const auto each = study.flood();
        delivered += static_cast<double>(each.delivered);
        redundancy += each.redundancy();
        hops += static_cast<double>(each.hops);
        const std::size_t edges = study.views().edges();
        exact = exact && each.messages == edges - (each.delivered - 1);
    }
    const auto nodes = static_cast<double>(study.up());
    options.add("flood: delivered, %", "100", 100, 100, 100 * delivered / floods / nodes, 3);
    options.add("flood: redundant messages a delivery", "3", 2.99, 3, redundancy / floods, 3);
    options.add("flood: hops to the last", "9", 8, 10, hops / floods, 1);
    options.add("flood: 2E - (N - 1) messages", "", 1, 1, exact ? 1 : 0, 0);
    add_unrepaired(options, views, study.random());
}

void make_hyparview_crashes(const study_options& options) {
    for (const crash_level& each : levels) {
        overlay_study study = study_of(options, "hyparview");
        warm_up(study);
        study.crash(each.percent / 100.0);
        // Let nodes replace lost neighbours before the first message.
        study.run_for(std::chrono::seconds(1));
        constexpr std::size_t floods = 50;
        const std::string crash = std::to_string(each.percent) + " % crash: ";
        options.row({crash + "delivered, %", std::string(each.published), each.least, 100,
                     100 * study.reliability(floods), 2});
        if (each.healed == 0) continue;
        std::size_t cycles = 0;
        while (cycles < 10 && study.reliability(10) < each.healed / 100) {
            study.run(1);
            ++cycles;
        }
        options.row({crash + "cycles until " + (each.healed < 100 ? "99 %" : "all") + " get it",
                     std::string(each.cycles), 0, each.percent <= 80 ? 2.0 : 4.0,
                     static_cast<double>(cycles), 0});
    }
}

}  // namespace partita
