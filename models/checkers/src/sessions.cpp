#include <partita/checkers/sessions.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "registers.hpp"

namespace partita::detail {
namespace {

check_outcome check_write_order(const register_view& view, const graph_edges& edges,
                                step_meter& meter) {
    if (!meter.reserve(edges.size() * sizeof(graph_edge))) return bound_exceeded(meter);
    return check_acyclic(view, edges, {"no order of writes", "", overwritten | reads_from}, meter);
}

/// The writes of one process to one key so far.
struct own_writes {
    std::vector<std::uint32_t> writes;
    /// The own write that the process read last. It supersedes all own writes before that read.
    std::uint32_t newest = none;
    std::size_t before_newest = 0;
    /// By the source of a read: how many of the writes already have an edge to it.
    std::map<std::uint32_t, std::size_t> before_source;

    /// Adds the missing edges from the writes to the source of `read`.
    void order(const register_view& view, std::uint32_t read, graph_edges& edges,
               step_meter& meter) {
        const register_event& event = view.events[read];
        const std::uint32_t source = event.source;
        std::size_t next = std::exchange(before_source[source], writes.size());
        if (before_newest > next) {
            next = before_newest;
            if (newest != source) edges.push_back({newest, source, overwritten, read});
        }
        for (; next < writes.size() && meter.spend(); ++next) {
            if (writes[next] != source) edges.push_back({writes[next], source, overwritten, read});
        }
        if (view.events[source].chain != event.chain || source > read) return;
        newest = source;
        before_newest = writes.size();
    }
};

/// Checks read-your-writes alone: a read needs to see only the writes of its own process.
check_outcome check_own_writes(const register_view& view, step_meter& meter) {
    graph_edges edges;
    for (const std::vector<std::uint32_t>& chain : view.chains) {
        std::map<std::uint32_t, own_writes> by_key;
        for (const std::uint32_t number : chain) {
            const register_event& event = view.events[number];
            own_writes& own = by_key[event.key];
            if (!meter.spend()) return bound_exceeded(meter);
            if (event.write) {
                own.writes.push_back(number);
            } else if (event.source != none) {
                own.order(view, number, edges, meter);
            } else if (!own.writes.empty()) {
                return initial_read(view, number, own.writes.back(), causal_edges(view), meter);
            }
        }
    }
    return check_write_order(view, edges, meter);
}

/// Computes the smallest set of events that each event must see. The set holds a prefix of the
/// reads of each process and, with monotonic writes, a prefix of its writes. A write that is
/// visible without its predecessors is represented by the reads that returned it.
class session_order {
   public:
    /// Checks monotonic reads and `guarantee`. Requires: that is not read_your_writes alone.
    session_order(const register_view& view, session_guarantee guarantee, step_meter& meter)
        : view_(view), guarantee_(guarantee), meter_(meter), width_(2 * view.chains.size()) {}

    check_outcome check() {
        if (!meter_.reserve(std::uint64_t{sizeof(std::uint32_t)} * view_.events.size() * width_)) {
            return bound_exceeded(meter_);
        }
        number_events();
        add_visibility_edges();
        const check_outcome outcome = check_write_order(view_, edges_, meter_);
        if (outcome.verdict != verdict::holds) return outcome;
        compute_clocks();
        for (std::uint32_t event = 0; event < view_.events.size(); ++event) {
            if (view_.events[event].write) continue;
            order_writes(event);
            if (initial_after_write_ != none) {
                return initial_read(view_, event, initial_after_write_, edges_, meter_);
            }
            if (meter_.spent()) return bound_exceeded(meter_);
        }
        return check_write_order(view_, edges_, meter_);
    }

   private:
    using enum session_guarantee;
    /// The reads of one key by one process: their number among all its reads, and their event.
    using numbered_reads = std::vector<std::pair<std::uint32_t, std::uint32_t>>;

    [[nodiscard]] bool checks(session_guarantee part) const {
        return guarantee_ == part || guarantee_ == all;
    }

    /// Finds each event's preceding read and write, and numbers reads and writes per chain.
    void number_events() {
        const std::size_t events = view_.events.size();
        last_read_.assign(events, none);
        last_write_.assign(events, none);
        number_.assign(events, 0);
        reads_.resize(view_.writers.size());
        for (std::uint32_t index = 0; index < events; ++index) {
            const register_event& event = view_.events[index];
            if (event.previous != none) {
                const bool after_write = view_.events[event.previous].write;
                last_read_[index] = after_write ? last_read_[event.previous] : event.previous;
                last_write_[index] = after_write ? event.previous : last_write_[event.previous];
            }
            const std::uint32_t previous = event.write ? last_write_[index] : last_read_[index];
            const bool same_chain = previous != none && view_.events[previous].chain == event.chain;
            number_[index] = same_chain ? number_[previous] + 1 : 0;
            if (!event.write) reads_[event.key][event.chain].emplace_back(number_[index], index);
        }
    }

    /// Adds the edges that propagate visibility.
    void add_visibility_edges() {
        const auto join_if = [&](bool applies, std::uint32_t earlier, std::uint32_t later,
                                 edge_kinds kind) {
            if (applies && earlier != none) edges_.push_back({earlier, later, kind});
        };
        for (std::uint32_t index = 0; index < view_.events.size(); ++index) {
            const register_event& event = view_.events[index];
            join_if(true, event.source, index, reads_from);
            join_if(!event.write || checks(writes_follow_reads), last_read_[index], index,
                    same_process);
            join_if(event.write ? checks(monotonic_writes) : checks(read_your_writes),
                    last_write_[index], index, same_process);
        }
    }

    void compute_clocks() {
        const relation_graph graph(view_.events.size(), edges_);
        clocks_.assign(view_.events.size() * width_, 0);
        for (const std::uint32_t index : topological_order(graph, meter_)) {
            if (!meter_.spend(clock_steps(width_) - 1)) return;  // topological_order spent one
            const register_event& event = view_.events[index];
            if (!event.write || checks(monotonic_writes)) {
                const std::size_t part = event.write ? view_.chains.size() : 0;
                clock_of(index)[part + event.chain] = number_[index] + 1;
            }
            for (const graph_edge& edge : graph.edges_from(index)) {
                std::uint32_t* later = clock_of(edge.later);
                for (std::size_t part = 0; part < width_; ++part) {
                    later[part] = std::max(later[part], clock_of(index)[part]);
                }
            }
        }
    }
    std::uint32_t* clock_of(std::uint32_t event) {
        return clocks_.data() + std::size_t{event} * width_;
    }

    /// Orders the writes visible to `read` before its source.
    void order_writes(std::uint32_t read) {
        const register_event& event = view_.events[read];
        for (const auto& [chain, reads] : reads_[event.key]) {
            const bool own = chain == event.chain;
            const std::uint32_t count = own ? number_[read] : clock_of(read)[chain];
            const auto end = std::lower_bound(reads.begin(), reads.end(), std::pair{count, 0U});
            meter_.spend();
            if (end != reads.begin()) put_before(view_.events[(end - 1)->second].source, read);
        }
        for (const register_view::writer& writer : view_.writers[event.key]) {
            const std::uint32_t count = clock_of(read)[view_.chains.size() + writer.chain];
            const auto end = std::ranges::partition_point(
                writer.writes, [&](std::uint32_t write) { return number_[write] < count; });
            meter_.spend();
            if (end != writer.writes.begin()) put_before(*(end - 1), read);
        }
    }
    void put_before(std::uint32_t write, std::uint32_t read) {
        const std::uint32_t source = view_.events[read].source;
        if (write == none || write == source) return;
        if (source == none) {
            initial_after_write_ = write;
        } else {
            edges_.push_back({write, source, overwritten, read});
        }
    }

    const register_view& view_;
    session_guarantee guarantee_;
    step_meter& meter_;
    std::size_t width_;
    std::vector<std::uint32_t> last_read_;
    std::vector<std::uint32_t> last_write_;
    std::vector<std::uint32_t> number_;
    std::vector<std::map<std::uint32_t, numbered_reads>> reads_;  // by key, then chain
    graph_edges edges_;
    std::vector<std::uint32_t> clocks_;
    std::uint32_t initial_after_write_ = none;
};

check_outcome check_guarantee(const register_view& view, session_guarantee guarantee,
                              step_meter& meter) {
    using enum session_guarantee;
    // Weaker guarantees come first, because the first that fails names the violation.
    for (const auto part :
         {read_your_writes, monotonic_reads, monotonic_writes, writes_follow_reads, all}) {
        const bool is_included = part == monotonic_reads && guarantee != read_your_writes;
        if (part != guarantee && guarantee != all && !is_included) continue;
        check_outcome outcome = part == read_your_writes ? check_own_writes(view, meter)
                                                         : session_order(view, part, meter).check();
        if (outcome.verdict == verdict::violated) outcome.kind = to_text(part);
        if (outcome.verdict != verdict::holds) return outcome;
    }
    return holds(meter);
}

}  // namespace
}  // namespace partita::detail

namespace partita {

std::string_view to_text(session_guarantee guarantee) {
    constexpr std::array names{"read-your-writes", "monotonic-reads", "monotonic-writes",
                               "writes-follow-reads", "session"};
    return names.at(static_cast<std::size_t>(guarantee));
}

result<check_outcome> check_sessions(const client_history& operations, session_guarantee guarantee,
                                     const check_bounds& bounds) {
    return detail::check_registers(operations, bounds, [&](const auto& view, auto& meter) {
        return detail::check_guarantee(view, guarantee, meter);
    });
}

}  // namespace partita
