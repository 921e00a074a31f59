#include <partita/studies/view_graph.hpp>

#include <algorithm>

namespace partita {

view_graph::view_graph(std::vector<std::vector<place>> views) : views_(std::move(views)) {
    for (std::vector<place>& each : views_) {
        std::sort(each.begin(), each.end());
        each.erase(std::unique(each.begin(), each.end()), each.end());
    }
}

view_graph view_graph::undirected() const {
    std::vector<std::vector<place>> both = views_;
    for (place from = 0; from < size(); ++from) {
        for (const place to : views_[from]) both[to].push_back(from);
    }
    return view_graph(std::move(both));
}

view_graph view_graph::without(const std::vector<bool>& down) const {
    std::vector<std::vector<place>> left = views_;
    for (place node = 0; node < size(); ++node) {
        if (down[node]) left[node].clear();
        std::erase_if(left[node], [&](place peer) { return down[peer]; });
    }
    return view_graph(std::move(left));
}

std::size_t view_graph::edges() const {
    std::size_t all = 0;
    for (const auto& each : views_) all += each.size();
    return all;
}

double view_graph::mean_degree() const {
    return static_cast<double>(edges()) / static_cast<double>(size());
}

std::vector<std::size_t> view_graph::in_degrees() const {
    std::vector<std::size_t> all(size(), 0);
    for (const auto& each : views_) {
        for (const place peer : each) ++all[peer];
    }
    return all;
}

double view_graph::share_with_degree(std::size_t degree) const {
    const auto count =
        std::ranges::count_if(views_, [&](const auto& each) { return each.size() == degree; });
    return static_cast<double>(count) / static_cast<double>(size());
}

double view_graph::symmetry() const {
    std::size_t both = 0;
    for (place from = 0; from < size(); ++from) {
        for (const place to : views_[from]) {
            if (std::binary_search(views_[to].begin(), views_[to].end(), from)) ++both;
        }
    }
    return edges() == 0 ? 1 : static_cast<double>(both) / static_cast<double>(edges());
}

std::vector<std::uint32_t> view_graph::distances(place source) const {
    std::vector<std::uint32_t> steps(size(), unreached);
    std::vector<place> queue{source};
    steps[source] = 0;
    for (std::size_t next = 0; next < queue.size(); ++next) {
        const place node = queue[next];
        for (const place peer : views_[node]) {
            if (steps[peer] != unreached) continue;
            steps[peer] = steps[node] + 1;
            queue.push_back(peer);
        }
    }
    return steps;
}

double view_graph::mean_path(std::size_t sources, random_source random) const {
    double sum = 0;
    double paths = 0;
    for (std::size_t left = sources; left > 0; --left) {
        const auto source = static_cast<place>(random.below(size()));
        for (const std::uint32_t steps : distances(source)) {
            if (steps == 0 || steps == unreached) continue;
            sum += steps;
            ++paths;
        }
    }
    return paths == 0 ? 0 : sum / paths;
}

std::vector<std::size_t> view_graph::parts() const {
    const view_graph both = undirected();
    std::vector<bool> marks(size(), false);
    std::vector<std::size_t> sizes;
    std::vector<place> part;
    for (place first = 0; first < size(); ++first) {
        if (marks[first]) continue;
        marks[first] = true;
        part.assign(1, first);
        for (std::size_t next = 0; next < part.size(); ++next) {
            const place node = part[next];
            for (const place peer : both.views_[node]) {
                if (!marks[peer]) part.push_back(peer);
                marks[peer] = true;
            }
        }
        sizes.push_back(part.size());
    }
    return sizes;
}

std::size_t view_graph::gossip(place source, std::size_t fanout, const std::vector<bool>& down,
                               random_source& random) const {
    std::vector<bool> marks(size(), false);
    marks[source] = true;
    std::vector<place> queue{source};
    for (std::size_t next = 0; next < queue.size(); ++next) {
        std::vector<place> view = views_[queue[next]];
        random.shuffle(view);
        view.resize(std::min(view.size(), fanout));
        for (const place peer : view) {
            if (!marks[peer] && !down[peer]) queue.push_back(peer);
            marks[peer] = true;
        }
    }
    return queue.size();
}

double view_graph::clustering() const {
    double sum = 0;
    double nodes = 0;
    for (const std::vector<place>& view : views_) {
        if (view.size() < 2) continue;
        std::size_t linked = 0;
        for (const place one : view) {
            for (const place other : view) {
                if (std::binary_search(views_[one].begin(), views_[one].end(), other)) ++linked;
            }
        }
        const auto degree = static_cast<double>(view.size());
        sum += static_cast<double>(linked) / (degree * (degree - 1));
        ++nodes;
    }
    return nodes == 0 ? 0 : sum / nodes;
}

}  // namespace partita
