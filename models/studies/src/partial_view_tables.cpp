// Cyclon's and SCAMP's views.

#include <array>
#include <cmath>
#include <string>

#include "tables.hpp"

namespace partita {
namespace {

double standard_deviation(const std::vector<std::size_t>& numbers) {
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

std::size_t cycles_until_clean(const study_options& options, const std::string& text) {
    constexpr std::size_t limit = 300;
    overlay_study study = study_of(options, text);
    study.join_all();
    study.run(50);
    study.crash(0.5);
    std::size_t cycles = 0;
    while (cycles < limit && has_dead_entries(study)) {
        study.run(1);
        ++cycles;
    }
    return cycles;
}

void make_cyclon(const study_options& options) {
    overlay_study study = study_of(options, "cyclon:view=35,shuffle=14,connected=0");
    study.join_all();
    study.run(50);
    const view_graph views = study.known();
    const view_graph links = views.undirected();
    options.add("path length, mean", "2.60426", 2.58, 2.63, links.mean_path(30, study.random()), 3);
    options.add("path length along the views", "", 2.86, 2.92, views.mean_path(30, study.random()),
                3);
    options.add("clustering", "0.006836", 0.0065, 0.0072, links.clustering(), 5);

    std::array<double, 2> spreads{};
    for (const bool basic : {false, true}) {
        const std::string text = std::string("cyclon:connected=0") + (basic ? ",basic=yes" : "");
        overlay_study other = study_of(options, text);
        other.join_all();
        other.run(200);
        spreads[basic ? 1 : 0] = standard_deviation(other.known().in_degrees());
    }
    options.add("20 known: deviation of in-degrees", "", 1.2, 1.8, spreads[0], 2);
    options.add("times as much by the basic shuffle", "", 2, 10, spreads[1] / spreads[0], 2);
    options.add("half crash: cycles until all know only who is up", "", 1, 60,
                static_cast<double>(cycles_until_clean(options, "cyclon:connected=0")), 0);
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

}  // namespace

constinit const published_table cyclon_table{
    .name = "cyclon",
    .about = "10,000 nodes: graph properties, and cycles until crashed nodes leave all views",
    .source = "Voulgaris, Gavidia, van Steen, JNSM 2005; Leitao et al., DSN 2007, table 1",
    .make = make_cyclon};

constinit const published_table scamp_table{
    .name = "scamp",
    .about = "10,000 nodes that join through any other: views of (c + 1) ln n",
    .source = "Ganesh, Kermarrec, Massoulie, NGC 2001",
    .make = make_scamp};

}  // namespace partita
