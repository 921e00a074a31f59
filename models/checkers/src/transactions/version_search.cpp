// The problem is NP-complete (Papadimitriou 1979), but the order of responses is usually almost a
// solution. The search keeps one topological order (Pearce and Kelly 2006), decides the order of
// two versions only where that order contradicts a read, and jumps back to the cause of a conflict.

#include "version_search.hpp"

#include <array>
#include <map>
#include <queue>

namespace partita::detail {
namespace {

/// With snapshots a transaction is two nodes, its start and its commit; otherwise it is one.
class version_search {
   public:
    version_search(const transaction_view& view, bool snapshots, step_meter& meter)
        : view_(view),
          meter_(meter),
          width_(snapshots ? 2 : 1),
          nodes_(view.committed.size() * width_) {}

    std::optional<version_conflict> run(const graph_edges& dependencies) {
        if (!meter_.reserve(nodes_.size() * sizeof(node) + dependencies.size() * sizeof(arc)))
            return std::nullopt;
        arcs_.reserve(dependencies.size() + nodes_.size());
        for (std::uint32_t each = 0; width_ == 2 && each < view_.committed.size(); ++each)
            link({.edge = {each, each, 0}, .from = start(each), .to = commit(each)});
        for (const graph_edge& each : dependencies) link(arc_of(each, none));
        sort_nodes();
        index_versions();
        // Earlier versions first: decisions about one part of the history then stay together.
        while (!unchecked_.empty() && !meter_.spent()) {
            const auto [old_rank, key, version] = unchecked_.extract(unchecked_.begin()).value();
            const auto next = orders_[key].upper_bound(rank(key, version));
            if (next == orders_[key].end()) continue;
            const version_pair pair{key, version, next->second};
            if (fits(pair)) continue;
            unchecked_.insert({old_rank, key, version});
            if (auto reason = decide(pair)) return std::move(reason->proof);
        }
        return std::nullopt;
    }

   private:
    struct node {
        std::uint32_t position = 0;
        std::uint32_t last_out = none;
        std::uint32_t last_in = none;
        std::uint32_t reached_by = none;  ///< an arc, during reach()
    };
    struct arc {
        graph_edge edge;
        std::uint32_t from = 0;
        std::uint32_t to = 0;
        std::uint32_t decision = none;
        std::uint32_t previous_out = none;
        std::uint32_t previous_in = none;
    };
    struct version_pair {
        std::uint32_t key = 0;
        std::uint32_t earlier = 0;
        std::uint32_t later = 0;
        [[nodiscard]] version_pair reversed() const { return {key, later, earlier}; }
    };
    struct version_use {
        std::uint32_t key = 0;
        std::uint32_t version = 0;
        bool writes = false;
    };
    struct conflict {
        std::set<std::uint32_t> decisions;  ///< reversing one of these may avoid the conflict
        version_conflict proof;
    };
    struct decision {
        version_pair pair;
        std::size_t arcs_before = 0;
        std::optional<conflict> forced_by;  ///< what rules out the reverse order
    };

    [[nodiscard]] std::uint32_t start(std::uint32_t transaction) const {
        return transaction * width_;
    }
    [[nodiscard]] std::uint32_t commit(std::uint32_t transaction) const {
        return start(transaction) + width_ - 1;
    }
    [[nodiscard]] std::uint32_t position(std::uint32_t number) const {
        return nodes_[number].position;
    }
    [[nodiscard]] arc arc_of(const graph_edge& edge, std::uint32_t cause) const {
        const bool misses = edge.kind == read_write;
        return {.edge = edge,
                .from = misses ? start(edge.earlier) : commit(edge.earlier),
                .to = misses ? commit(edge.later) : start(edge.later),
                .decision = cause};
    }

    // ---- the graph and its order ----

    void link(arc new_arc) {
        const auto number = static_cast<std::uint32_t>(arcs_.size());
        new_arc.previous_out = std::exchange(nodes_[new_arc.from].last_out, number);
        new_arc.previous_in = std::exchange(nodes_[new_arc.to].last_in, number);
        arcs_.push_back(new_arc);
    }
    void unlink_to(std::size_t size) {
        for (; arcs_.size() > size; arcs_.pop_back()) {
            nodes_[arcs_.back().from].last_out = arcs_.back().previous_out;
            nodes_[arcs_.back().to].last_in = arcs_.back().previous_in;
        }
    }

    /// Sorts from the end, so that a stale read moves back and does not delay the writes it missed.
    void sort_nodes() {
        std::vector<std::uint32_t> successors(nodes_.size());
        for (const arc& each : arcs_) ++successors[each.from];
        std::priority_queue<std::pair<std::uint64_t, std::uint32_t>> ready;
        const auto offer = [&](std::uint32_t number) {
            if (successors[number] == 0)
                ready.emplace((*view_.history)[number / width_].responded, number);
        };
        for (std::uint32_t each = 0; each < nodes_.size(); ++each) offer(each);
        for (auto left = static_cast<std::uint32_t>(nodes_.size()); !ready.empty();) {
            node& last = nodes_[ready.top().second];
            ready.pop();
            last.position = --left;
            for (std::uint32_t each = last.last_in; each != none; each = arcs_[each].previous_in) {
                --successors[arcs_[each].from];
                offer(arcs_[each].from);
            }
        }
    }

    /// The nodes between the two ends of the last arc that follow it, or precede it.
    std::vector<std::uint32_t> reach(bool forward) {
        const arc& new_arc = arcs_.back();
        std::vector<std::uint32_t> reached{forward ? new_arc.to : new_arc.from};
        nodes_[reached.front()].reached_by = static_cast<std::uint32_t>(arcs_.size() - 1);
        for (std::size_t index = 0; index < reached.size(); ++index) {
            const node& current = nodes_[reached[index]];
            meter_.spend();
            for (std::uint32_t each = forward ? current.last_out : current.last_in; each != none;
                 each = forward ? arcs_[each].previous_out : arcs_[each].previous_in) {
                const std::uint32_t next = forward ? arcs_[each].to : arcs_[each].from;
                if (nodes_[next].reached_by != none || position(next) < position(new_arc.to) ||
                    position(next) > position(new_arc.from))
                    continue;
                nodes_[next].reached_by = each;
                reached.push_back(next);
                if (next == new_arc.from) return reached;
            }
        }
        return reached;
    }

    /// Adds the arc and repairs the order, unless it closes a cycle.
    std::optional<conflict> insert(const arc& new_arc) {
        link(new_arc);
        if (position(new_arc.from) < position(new_arc.to)) return std::nullopt;
        std::vector<std::uint32_t> later = reach(true);
        std::optional<conflict> cycle;
        if (later.back() == new_arc.from) cycle = trace_cycle(new_arc.from);
        for (const std::uint32_t each : later) nodes_[each].reached_by = none;
        if (cycle) return cycle;
        std::vector<std::uint32_t> moved = reach(false);
        const auto by_position = [this](std::uint32_t it) { return position(it); };
        std::ranges::sort(moved, {}, by_position);
        std::ranges::sort(later, {}, by_position);
        moved.insert(moved.end(), later.begin(), later.end());
        std::vector<std::uint32_t> positions(moved.size());
        std::ranges::transform(moved, positions.begin(), by_position);
        std::ranges::sort(positions);
        for (const std::uint32_t each : moved) remove_versions(each / width_);
        for (std::size_t index = 0; index < moved.size(); ++index) {
            nodes_[moved[index]].position = positions[index];
            nodes_[moved[index]].reached_by = none;
        }
        for (const std::uint32_t each : moved) add_versions(each / width_);
        return std::nullopt;
    }

    conflict trace_cycle(std::uint32_t last) {
        conflict cycle;
        std::uint32_t current = last;
        do {
            const arc& step = arcs_[nodes_[current].reached_by];
            current = step.from;
            if (step.edge.kind != 0) cycle.proof.cycle.push_back(step.edge);
            cycle.proof.transactions.insert(step.edge.earlier);
            if (step.decision == none) continue;
            const std::optional<conflict>& cause = decisions_[step.decision].forced_by;
            if (!cause) {
                cycle.decisions.insert(step.decision);
                continue;
            }
            meter_.spend(cause->decisions.size() + cause->proof.transactions.size());
            cycle.decisions.insert(cause->decisions.begin(), cause->decisions.end());
            cycle.proof.transactions.insert(cause->proof.transactions.begin(),
                                            cause->proof.transactions.end());
        } while (current != last);
        std::ranges::reverse(cycle.proof.cycle);
        return cycle;
    }

    // ---- versions ----

    [[nodiscard]] std::uint32_t writer(std::uint32_t key, std::uint32_t version) const {
        return view_.writer(view_.versions[key][version].append);
    }

    /// Calls `accept` with each dependency that follows from this order, until it returns false.
    template <typename Accept>
    bool all_edges(const version_pair& pair, Accept accept) {
        const std::uint32_t later = writer(pair.key, pair.later);
        const std::uint32_t append = view_.versions[pair.key][pair.later].append;
        const auto& readers = view_.versions[pair.key][pair.earlier].readers;
        meter_.spend(1 + readers.size() / 4);
        if (pair.earlier != 0 &&
            !accept({writer(pair.key, pair.earlier), later, write_write, append}))
            return false;
        return std::ranges::all_of(readers, [&](std::uint32_t reader) {
            return reader == later || accept({reader, later, read_write, append});
        });
    }

    bool fits(const version_pair& pair) {
        return all_edges(pair, [this](const graph_edge& edge) {
            const arc constraint = arc_of(edge, none);
            return position(constraint.from) < position(constraint.to);
        });
    }

    /// The initial version has rank 0.
    [[nodiscard]] std::uint32_t rank(std::uint32_t key, std::uint32_t version) const {
        return version == 0 ? 0 : position(commit(writer(key, version))) + 1;
    }

    void index_versions() {
        uses_.resize(view_.committed.size());
        orders_.assign(view_.versions.size(), {{0, 0}});
        for (std::uint32_t key = 0; key < view_.versions.size(); ++key) {
            for (std::uint32_t each = 0; each < view_.versions[key].size(); ++each) {
                if (each != 0) uses_[writer(key, each)].push_back({key, each, true});
                for (const std::uint32_t reader : view_.versions[key][each].readers)
                    uses_[reader].push_back({key, each, false});
            }
        }
        for (std::uint32_t each = 0; each < uses_.size(); ++each) add_versions(each);
    }

    void check_predecessor(const version_use& use) {
        const auto previous = std::prev(orders_[use.key].lower_bound(rank(use.key, use.version)));
        unchecked_.insert({previous->first, use.key, previous->second});
    }
    void remove_versions(std::uint32_t transaction) {
        for (const version_use& each : uses_[transaction]) {
            if (each.writes && orders_[each.key].erase(rank(each.key, each.version)) != 0)
                check_predecessor(each);
        }
    }
    void add_versions(std::uint32_t transaction) {
        for (const version_use& each : uses_[transaction]) {
            const std::uint32_t new_rank = rank(each.key, each.version);
            unchecked_.insert({new_rank, each.key, each.version});
            if (each.writes && orders_[each.key].emplace(new_rank, each.version).second)
                check_predecessor(each);
        }
    }

    /// Orders the pair, or reverses an earlier decision. Returns a conflict that none can avoid.
    std::optional<conflict> decide(const version_pair& pair) {
        decisions_.push_back({pair, arcs_.size(), std::nullopt});
        if (pair.earlier == 0) decisions_.back().forced_by.emplace();
        for (;;) {
            const auto number = static_cast<std::uint32_t>(decisions_.size() - 1);
            std::optional<conflict> cycle;
            all_edges(decisions_.back().pair, [&](const graph_edge& edge) {
                cycle = insert(arc_of(edge, number));
                return !cycle;
            });
            if (!cycle) return std::nullopt;
            // The order that was tried first is closer to real time, so it is the better example.
            if (const auto& first = decisions_.back().forced_by;
                first && !first->proof.cycle.empty())
                cycle->proof.cycle = first->proof.cycle;
            if (cycle->decisions.empty()) return cycle;
            decisions_.resize(cycle->decisions.extract(std::prev(cycle->decisions.end())).value() +
                              1);
            decision& cause = decisions_.back();
            unlink_to(cause.arcs_before);
            cause.pair = cause.pair.reversed();
            cause.forced_by = std::move(cycle);
        }
    }

    const transaction_view& view_;
    step_meter& meter_;
    std::uint32_t width_;  // nodes per transaction
    std::vector<node> nodes_;
    std::vector<arc> arcs_;
    std::vector<decision> decisions_;
    std::vector<std::vector<version_use>> uses_;                  // by transaction
    std::vector<std::map<std::uint32_t, std::uint32_t>> orders_;  // by key: versions by rank
    // Rank, key and version: those that may not fit the next version of their key.
    std::set<std::array<std::uint32_t, 3>> unchecked_;
};

}  // namespace

std::optional<version_conflict> search_version_orders(const transaction_view& view,
                                                      const graph_edges& dependencies,
                                                      bool snapshots, step_meter& meter) {
    if (std::ranges::all_of(view.versions, [](const auto& it) { return it.size() == 1; }))
        return std::nullopt;
    return version_search(view, snapshots, meter).run(dependencies);
}

}  // namespace partita::detail
