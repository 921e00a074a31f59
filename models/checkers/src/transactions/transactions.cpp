#include <partita/checkers/transactions.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "graph.hpp"
#include "version_search.hpp"

namespace partita::detail {
namespace {

// ---- cycles ----

/// A class of cycles. An edge of kind `start` begins it, and it has an edge of kind `extra` if that
/// is not 0.
struct cycle_class {
    /// How many read-write edges there may be: any, one, or more with another edge between any two.
    enum class spacing : std::uint8_t { any, one, apart };

    std::string kind;
    edge_kinds allowed = 0;
    edge_kinds start = 0;
    edge_kinds extra = 0;
    spacing read_writes = spacing::any;
};
using spacing = cycle_class::spacing;

/// The state of a walk: its node, whether it arrived by a read-write edge, and whether it has used
/// an edge of the extra kind.
struct walk_state {
    std::uint32_t node = 0;
    bool after_read_write = false;
    bool had_extra = false;

    [[nodiscard]] std::uint32_t number() const {
        return node * 4 + (after_read_write ? 1 : 0) + (had_extra ? 2 : 0);
    }
};

bool may_follow(const cycle_class& pattern, const walk_state& state, const graph_edge& edge) {
    if ((edge.kind & pattern.allowed) == 0) return false;
    if (edge.kind != read_write || pattern.read_writes == spacing::any) return true;
    return pattern.read_writes == spacing::apart && !state.after_read_write;
}
walk_state after(const cycle_class& pattern, const walk_state& state, const graph_edge& edge) {
    const bool counts = pattern.read_writes == spacing::apart && edge.kind == read_write;
    return {edge.later, counts, state.had_extra || (edge.kind & pattern.extra) != 0};
}

/// Looks for short cycles in one graph of transactions, class by class.
class cycle_finder {
   public:
    /// Discards nodes and edges that are not on a cycle.
    cycle_finder(std::size_t transactions, const graph_edges& edges, step_meter& meter)
        : meter_(meter) {
        const relation_graph graph(transactions, edges);
        const strong_components parts = components_of(graph, meter);
        if (meter.spent() || parts.acyclic()) return;
        std::vector<std::uint32_t> node_of(transactions, none);
        for (std::uint32_t each = 0; each < transactions; ++each) {
            if (parts.size[parts.component[each]] < 2) continue;
            node_of[each] = nodes_++;
            transaction_of_.push_back(each);
        }
        for (const graph_edge& edge : graph.edges()) {
            if (!parts.cyclic(edge)) continue;
            edges_.push_back({node_of[edge.earlier], node_of[edge.later], edge.kind, edge.reason});
        }
    }

    [[nodiscard]] bool acyclic() const { return edges_.empty(); }

    /// Returns a short cycle of the class, which begins with an edge of kind `start`. Empty if
    /// there is none, or if the meter is spent.
    [[nodiscard]] graph_edges find(const cycle_class& pattern) {
        const relation_graph graph(nodes_, edges_);
        graph_edges best;
        std::size_t attempts = 0;
        for (const graph_edge& start : starts(pattern, graph)) {
            if (attempts++ == (best.empty() ? starts_max : more_starts_max) || meter_.spent())
                break;
            graph_edges cycle = close(pattern, graph, start);
            if (cycle.empty()) continue;
            if (best.empty()) attempts = 0;
            if (best.empty() || cycle.size() < best.size()) best = std::move(cycle);
        }
        for (graph_edge& edge : best) {
            edge.earlier = transaction_of_[edge.earlier];
            edge.later = transaction_of_[edge.later];
        }
        return best;
    }

   private:
    /// Limits on the starts tried: to find any cycle, and then to find a shorter one.
    static constexpr std::size_t starts_max = 256;
    static constexpr std::size_t more_starts_max = 64;

    /// Returns the edges that can start a closed walk of the class. For spacing::one this is a
    /// superset: the starts for spacing::apart.
    graph_edges starts(const cycle_class& pattern, const relation_graph& graph) {
        const relation_graph walks = unfolded(pattern);
        const strong_components parts = components_of(walks, meter_);
        if (meter_.spent()) return {};
        std::vector<bool> has_extra(parts.size.size(), pattern.extra == 0);
        for (const graph_edge& edge : walks.edges()) {
            if ((edge.kind & pattern.extra) == 0 || !parts.cyclic(edge)) continue;
            has_extra[parts.component[edge.earlier]] = true;
        }
        graph_edges edges;
        for (const graph_edge& edge : graph.edges()) {
            if ((edge.kind & pattern.start) == 0) continue;
            const bool doubled = pattern.read_writes != spacing::any && edge.kind == read_write;
            const graph_edge walk{edge.earlier, edge.later + (doubled ? nodes_ : 0), edge.kind};
            if (parts.cyclic(walk) && has_extra[parts.component[walk.earlier]]) {
                edges.push_back(edge);
            }
        }
        return edges;
    }

    /// Returns a graph whose closed walks belong to the class. If read-write edges must be apart,
    /// each node has a copy for walks that arrive by such an edge.
    [[nodiscard]] relation_graph unfolded(const cycle_class& pattern) const {
        graph_edges edges;
        const bool twice = pattern.read_writes != spacing::any;
        for (const graph_edge& edge : edges_) {
            if ((edge.kind & pattern.allowed) == 0) continue;
            const bool doubled = twice && edge.kind == read_write;
            edges.push_back({edge.earlier, edge.later + (doubled ? nodes_ : 0), edge.kind});
            if (twice && !doubled) edges.push_back({edge.earlier + nodes_, edge.later, edge.kind});
        }
        return {twice ? nodes_ * 2 : nodes_, edges};
    }

    /// Completes `start` to a shortest cycle by breadth-first search.
    graph_edges close(const cycle_class& pattern, const relation_graph& graph,
                      const graph_edge& start) {
        struct arrival {
            const graph_edge* edge = nullptr;
            walk_state state;
        };
        const walk_state begin = after(pattern, {}, start);
        std::vector<arrival> arrivals(std::size_t{nodes_} * 4);  // the first in each state
        std::vector<walk_state> open{begin};
        for (std::size_t next = 0; next < open.size() && meter_.spend(); ++next) {
            const walk_state state = open[next];
            const bool whole = (state.had_extra || pattern.extra == 0) && !state.after_read_write;
            if (state.node == start.earlier && whole) {
                graph_edges cycle;
                for (std::uint32_t index = state.number(); index != begin.number();
                     index = arrivals[index].state.number()) {
                    cycle.push_back(*arrivals[index].edge);
                }
                cycle.push_back(start);
                std::reverse(cycle.begin(), cycle.end());
                return cycle;
            }
            for (const graph_edge& edge : graph.edges_from(state.node)) {
                if (!may_follow(pattern, state, edge)) continue;
                const walk_state successor = after(pattern, state, edge);
                arrival& first = arrivals[successor.number()];
                if (successor.number() == begin.number() || first.edge != nullptr) continue;
                first = {&edge, state};
                open.push_back(successor);
            }
        }
        return {};
    }

    step_meter& meter_;
    std::uint32_t nodes_ = 0;
    std::vector<std::uint32_t> transaction_of_;  // by node
    graph_edges edges_;                          // between nodes
};

/// Formats the last element that `transaction` appended to the same key before `append`.
std::string element_before(const transaction_view& view, const transaction_append& append,
                           std::uint32_t transaction) {
    const transaction_append* last = nullptr;
    for (const transaction_append& own : view.appends_of(transaction)) {
        const bool is_open = own.position == none && (last == nullptr || last->position == none);
        if (own.key == append.key && (own.position < append.position || is_open)) last = &own;
    }
    return last == nullptr ? "an element" : to_text(*last->value);
}

/// Explains an edge between the transactions with these names.
std::string dependency_text(const transaction_view& view, const graph_edge& edge,
                            const std::string& earlier, const std::string& later) {
    if (edge.kind == process_order)
        return client_of((*view.history)[edge.later]) + " did " + earlier + " before " + later;
    if (edge.kind == time_order) return earlier + " had ended when " + later + " began";
    const transaction_append& append = view.appends[edge.reason];
    const std::string noun = view.type == stored_type::lists ? "'s append of " : "'s write of ";
    const std::string write_text = noun + view.text_of(append);
    if (edge.kind == write_read) return later + " observed " + earlier + write_text;
    if (edge.kind == read_write) return earlier + " did not observe " + later + write_text;
    return later + write_text + " came after " + earlier + noun +
           element_before(view, append, edge.earlier);
}

/// Explains a cycle: `T1 is ... T1 < T2, because ... However, T2 < T1, because ...: a
/// contradiction`.
transaction_anomaly cycle_anomaly(const transaction_view& view, std::string kind,
                                  const graph_edges& cycle) {
    transaction_anomaly anomaly{std::move(kind), {}, {}};
    std::string& text = anomaly.explanation;
    quoter quote(*view.history);
    std::map<std::uint32_t, std::string> names;
    for (const graph_edge& edge : cycle) {
        if (!names.emplace(edge.earlier, "T" + std::to_string(names.size() + 1)).second) continue;
        anomaly.evidence.push_back(edge.earlier);
        text += names.at(edge.earlier) + " is " + quote(edge.earlier) + ". ";
    }
    for (const graph_edge& edge : cycle) {
        anomaly.edges.emplace_back(edge.earlier, edge.later);
        const std::string& earlier = names.at(edge.earlier);
        const std::string& later = names.at(edge.later);
        const std::string sentence =
            earlier + " < " + later + ", because " + dependency_text(view, edge, earlier, later);
        text +=
            &edge == &cycle.back() ? "However, " + sentence + ": a contradiction" : sentence + ". ";
    }
    return anomaly;
}

// ---- isolation levels ----

/// The order imposed on transactions in addition to their data dependencies.
enum class sessions : std::uint8_t { none, process, real_time };

/// An isolation level forbids the anomalies of its rank, including cycles with session edges.
struct level_rules {
    isolation_level level;
    std::string_view name;
    int rank;  ///< 0 read uncommitted, 1 read committed, 2 snapshot isolation, 3 serializable
    sessions order;
};
constexpr std::array<level_rules, 8> levels{{
    {isolation_level::read_uncommitted, "read-uncommitted", 0, sessions::none},
    {isolation_level::read_committed, "read-committed", 1, sessions::none},
    {isolation_level::snapshot_isolation, "snapshot-isolation", 2, sessions::none},
    {isolation_level::serializable, "serializable", 3, sessions::none},
    {isolation_level::strong_session_snapshot_isolation, "strong-session-snapshot-isolation", 2,
     sessions::process},
    {isolation_level::strong_session_serializable, "strong-session-serializable", 3,
     sessions::process},
    {isolation_level::strong_snapshot_isolation, "strong-snapshot-isolation", 2,
     sessions::real_time},
    {isolation_level::strict_serializable, "strict-serializable", 3, sessions::real_time},
}};

const level_rules& rules_of(isolation_level level) {
    return *std::ranges::find(levels, level, &level_rules::level);
}

/// The lowest rank that forbids an anomaly other than a cycle. Listed worst first.
struct ranked_kind {
    std::string_view kind;
    int rank;
};
constexpr std::array ranked_kinds{
    ranked_kind{"element never appended", 0},
    ranked_kind{"value never written", 0},
    ranked_kind{"duplicate elements", 0},
    ranked_kind{"incompatible orders", 1},
    ranked_kind{"dirty update", 1},
    ranked_kind{"G1a", 1},
    ranked_kind{"G1b", 1},
    ranked_kind{"internal", 2},
    ranked_kind{"future read", 2},
    ranked_kind{"lost update", 2},
};

/// The edge kinds that matter for a rank and session order.
edge_kinds edges_of(int rank, sessions order) {
    edge_kinds kinds = write_write;
    if (rank > 0) kinds |= write_read;
    if (rank > 1) kinds |= read_write;
    if (order != sessions::none) kinds |= process_order;
    if (order == sessions::real_time) kinds |= time_order;
    return kinds;
}

/// The cycles that a rank forbids, worst first. Each must have an edge of `order`, if there is one.
std::vector<cycle_class> classes_of(int rank, sessions order) {
    const bool processes = order == sessions::process;
    const bool times = order == sessions::real_time;
    const edge_kinds extra = processes ? process_order : times ? time_order : 0;
    const std::string suffix = processes ? "-process" : times ? "-realtime" : "";
    const edge_kinds all = edges_of(3, order);
    std::vector<cycle_class> classes{
        {"G0" + suffix, edges_of(0, order), write_write, extra, spacing::any},
        {"G1c" + suffix, edges_of(1, order), write_read, extra, spacing::any},
        {"G-single" + suffix, all, read_write, extra, spacing::one},
        {"G-nonadjacent" + suffix, all, read_write, extra, spacing::apart},
        {"G2-item" + suffix, all, read_write, extra, spacing::any},
    };
    constexpr std::array<std::size_t, 4> forbidden{1, 2, 4, 5};
    classes.resize(forbidden[static_cast<std::size_t>(rank)]);
    return classes;
}

std::string name_of_cycle(const graph_edges& cycle) {
    edge_kinds kinds = 0;
    bool adjacent = false;
    for (std::size_t index = 0; index < cycle.size(); ++index) {
        kinds |= cycle[index].kind;
        adjacent =
            adjacent || (cycle[index].kind & cycle[(index + 1) % cycle.size()].kind) == read_write;
    }
    const auto read_writes = std::ranges::count(cycle, read_write, &graph_edge::kind);
    std::string name = (kinds & write_read) != 0 ? "G1c" : "G0";
    if (read_writes > 0)
        name = read_writes == 1 ? "G-single" : adjacent ? "G2-item" : "G-nonadjacent";
    if ((kinds & time_order) != 0) return name + "-realtime";
    return (kinds & process_order) != 0 ? name + "-process" : name;
}

transaction_anomaly anomaly_of(const transaction_view& view, const version_conflict& conflict) {
    auto [kind, text, evidence, edges] =
        cycle_anomaly(view, name_of_cycle(conflict.cycle), conflict.cycle);
    evidence.insert(evidence.end(), conflict.transactions.begin(), conflict.transactions.end());
    return {kind, "Every order of the writes has a cycle. In one of them: " + text,
            without_repeats(evidence), edges};
}

void find_cycles(const transaction_view& view, const graph_edges& edges, const level_rules& rules,
                 step_meter& meter, std::vector<transaction_anomaly>& anomalies) {
    if (!meter.reserve(edges.size() * 2 * sizeof(graph_edge))) return;
    cycle_finder finder(view.committed.size(), edges, meter);
    if (finder.acyclic()) return;
    for (const sessions order : {sessions::none, sessions::process, sessions::real_time}) {
        bool has_cycle = false;
        for (const cycle_class& pattern : classes_of(rules.rank, order)) {
            const graph_edges cycle = finder.find(pattern);
            if (cycle.empty()) continue;
            has_cycle = true;
            anomalies.push_back(cycle_anomaly(view, pattern.kind, cycle));
            if (pattern.start == read_write) break;  // weaker classes add no information
        }
        // A cycle found without session edges need not be reported again with them.
        if (has_cycle || order == rules.order) return;
    }
}

/// Real time leaves few orders open, and most histories agree with it. If so, they also satisfy the
/// weaker level. Takes at most half of the remaining steps.
bool fits_real_time(const transaction_view& view, level_rules rules, step_meter& meter) {
    if (rules.order == sessions::real_time || view.type == stored_type::lists) return false;
    rules.order = sessions::real_time;
    step_meter attempt = meter.half();
    const graph_edges edges = find_dependencies(view, edges_of(rules.rank, rules.order), attempt);
    std::vector<transaction_anomaly> anomalies;
    find_cycles(view, edges, rules, attempt, anomalies);
    const bool fits = anomalies.empty() && !attempt.spent() &&
                      !search_version_orders(view, edges, rules.rank == 2, attempt);
    meter.spend(attempt.steps());
    return fits && !attempt.spent();
}

/// See check_as_elle.
enum class strictness : std::uint8_t { full, elle };

result<transaction_anomalies> anomalies_of(const client_history& history, stored_type type,
                                           isolation_level level, step_meter& meter,
                                           strictness mode = strictness::full) {
    const level_rules& rules = rules_of(level);
    auto view = view_transactions(history, type, meter);
    if (!view) return tl::unexpected(view.error());
    transaction_anomalies report;
    for (const ranked_kind& ranked : ranked_kinds) {
        if (mode == strictness::elle && ranked.kind == "value never written") continue;
        for (transaction_anomaly& each : view->anomalies) {
            if (each.kind != ranked.kind || ranked.rank > rules.rank) continue;
            report.found.push_back(std::move(each));
        }
    }
    const auto edges = find_dependencies(*view, edges_of(rules.rank, rules.order), meter);
    find_cycles(*view, edges, rules, meter, report.found);
    if (mode == strictness::full && report.found.empty() && rules.rank >= 2 && !meter.spent() &&
        !fits_real_time(*view, rules, meter)) {
        if (const auto conflict = search_version_orders(*view, edges, rules.rank == 2, meter))
            report.found.push_back(anomaly_of(*view, *conflict));
    }
    report.complete = !meter.spent();
    report.no_memory = meter.no_memory();
    report.steps = meter.steps();
    return report;
}

result<check_outcome> check_transactions(const client_history& operations, stored_type type,
                                         isolation_level level, const check_bounds& bounds,
                                         strictness mode = strictness::full) {
    step_meter meter(bounds);
    const auto anomalies = anomalies_of(operations, type, level, meter, mode);
    if (!anomalies) return tl::unexpected(anomalies.error());
    if (anomalies->found.empty()) {
        return anomalies->complete ? holds(meter) : bound_exceeded(meter);
    }
    const transaction_anomaly& worst = anomalies->found.front();
    std::string text = worst.explanation;
    for (std::size_t other = 1; other < anomalies->found.size(); ++other) {
        text += (other == 1 ? ". Also found: " : ", ") + anomalies->found[other].kind;
    }
    check_outcome outcome = violated(worst.kind, text, worst.evidence, meter);
    outcome.edges = worst.edges;
    return outcome;
}

}  // namespace

result<check_outcome> check_as_elle(const client_history& operations, stored_type type,
                                    std::string_view level, const check_bounds& bounds) {
    const auto* const rules = std::ranges::find(levels, level, &level_rules::name);
    if (rules == levels.end())
        return fail(error_code::unknown_name, "no isolation level " + std::string(level));
    return check_transactions(operations, type, rules->level, bounds, strictness::elle);
}

}  // namespace partita::detail

namespace partita {

std::string_view to_text(isolation_level level) { return detail::rules_of(level).name; }

result<transaction_anomalies> find_anomalies(const client_history& operations,
                                             isolation_level level, const check_bounds& bounds) {
    detail::step_meter meter(bounds);
    return detail::anomalies_of(operations, detail::stored_type::lists, level, meter);
}

result<check_outcome> check_isolation(const client_history& operations, isolation_level level,
                                      const check_bounds& bounds) {
    return detail::check_transactions(operations, detail::stored_type::lists, level, bounds);
}

result<check_outcome> check_register_isolation(const client_history& operations,
                                               isolation_level level, const check_bounds& bounds) {
    return detail::check_transactions(operations, detail::stored_type::registers, level, bounds);
}

}  // namespace partita
