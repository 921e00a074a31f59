#include <partita/checkers/sessions.hpp>

#include <algorithm>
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

/// Checks read-your-writes alone: a read needs to see only the writes of its own process.
class own_writes_check {
   public:
    own_writes_check(const register_view& view, step_meter& meter) : view_(view), meter_(meter) {}

    check_outcome run() {
        for (const std::vector<std::uint32_t>& chain : view_.chains) {
            std::map<std::uint32_t, own_writes> by_key;
            for (const std::uint32_t number : chain) {
                const register_event& event = view_.events[number];
                own_writes& own = by_key[event.key];
                if (!meter_.spend()) return bound_exceeded(meter_);
                if (event.write) {
                    own.writes.push_back(number);
                } else if (event.source != none) {
                    order(own, number, event.source);
                } else if (!own.writes.empty()) {
                    return initial_read(view_, number, own.writes.back(), causal_edges(view_),
                                        meter_);
                }
            }
        }
        return check_write_order(view_, edges_, meter_);
    }

   private:
    /// The writes of one process to one key so far.
    struct own_writes {
        std::vector<std::uint32_t> writes;
        /// The own write that the process read last. It supersedes all own writes before that read.
        std::uint32_t newest = none;
        std::size_t before_newest = 0;
        /// How many of the writes are known to come before another's write.
        std::map<std::uint32_t, std::size_t> before_other;
    };

    /// Adds the missing edges from the process's writes to `source`.
    void order(own_writes& own, std::uint32_t read, std::uint32_t source) {
        std::size_t& done = own.before_other[source];
        std::size_t next = done;
        if (own.newest != none && own.before_newest > next) {
            next = own.before_newest;
            if (own.newest != source) edges_.push_back({own.newest, source, overwritten, read});
        }
        for (; next < own.writes.size() && meter_.spend(); ++next) {
            if (own.writes[next] == source) continue;
            edges_.push_back({own.writes[next], source, overwritten, read});
        }
        done = own.writes.size();
        const register_event& write = view_.events[source];
        const register_event& event = view_.events[read];
        if (write.chain != event.chain || write.position > event.position) return;
        own.newest = source;
        own.before_newest = own.writes.size();
    }

    const register_view& view_;
    step_meter& meter_;
    graph_edges edges_;
};

/// The guarantees to check in addition to monotonic reads. `read_your_writes` requires
/// `monotonic_writes`.
struct session_rules {
    bool read_your_writes = false;
    bool monotonic_writes = false;
    bool writes_follow_reads = false;
};

/// Computes the smallest set of events that each event must see. The set holds a prefix of the
/// reads of each process and, with monotonic writes, a prefix of its writes. A write that is
/// visible without its predecessors is represented by the reads that returned it.
class session_order {
   public:
    session_order(const register_view& view, const session_rules& rules, step_meter& meter)
        : view_(view), rules_(rules), meter_(meter), width_(2 * view.chains.size()) {}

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
    /// Reads of one process of one key, by their number among its reads.
    using numbered = std::vector<std::pair<std::uint32_t, std::uint32_t>>;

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
            join_if(!event.write || rules_.writes_follow_reads, last_read_[index], index,
                    same_process);
            join_if(event.write ? rules_.monotonic_writes : rules_.read_your_writes,
                    last_write_[index], index, same_process);
        }
    }

    void compute_clocks() {
        const relation_graph graph(view_.events.size(), edges_);
        clocks_.assign(view_.events.size() * width_, 0);
        for (const std::uint32_t index : topological_order(graph, meter_)) {
            if (!meter_.spend(clock_steps(width_) - 1)) return;  // topological_order spent one
            const register_event& event = view_.events[index];
            if (!event.write || rules_.monotonic_writes) {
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
    session_rules rules_;
    step_meter& meter_;
    std::size_t width_;
    std::vector<std::uint32_t> last_read_;
    std::vector<std::uint32_t> last_write_;
    std::vector<std::uint32_t> number_;
    std::vector<std::map<std::uint32_t, numbered>> reads_;  // by key, then chain
    graph_edges edges_;
    std::vector<std::uint32_t> clocks_;
    std::uint32_t initial_after_write_ = none;
};

/// The checks for a guarantee, in order. The first that fails names the violation.
std::vector<session_guarantee> parts_of(session_guarantee guarantee) {
    switch (guarantee) {
        case session_guarantee::monotonic_writes:
        case session_guarantee::writes_follow_reads:
            return {session_guarantee::monotonic_reads, guarantee};
        case session_guarantee::all:
            return {session_guarantee::read_your_writes, session_guarantee::monotonic_reads,
                    session_guarantee::monotonic_writes, session_guarantee::writes_follow_reads,
                    guarantee};
        default:
            return {guarantee};
    }
}

check_outcome check_part(const register_view& view, session_guarantee part, step_meter& meter) {
    if (part == session_guarantee::read_your_writes) return own_writes_check(view, meter).run();
    const bool all = part == session_guarantee::all;
    const session_rules rules{
        .read_your_writes = all,
        .monotonic_writes = all || part == session_guarantee::monotonic_writes,
        .writes_follow_reads = all || part == session_guarantee::writes_follow_reads};
    return session_order(view, rules, meter).check();
}

}  // namespace
}  // namespace partita::detail

namespace partita {

std::string_view to_text(session_guarantee guarantee) {
    switch (guarantee) {
        case session_guarantee::read_your_writes:
            return "read-your-writes";
        case session_guarantee::monotonic_reads:
            return "monotonic-reads";
        case session_guarantee::monotonic_writes:
            return "monotonic-writes";
        case session_guarantee::writes_follow_reads:
            return "writes-follow-reads";
        case session_guarantee::all:
            break;
    }
    return "session";
}

result<check_outcome> check_sessions(const client_history& operations, session_guarantee guarantee,
                                     const check_bounds& bounds) {
    detail::step_meter meter(bounds);
    const auto view = detail::view_registers(operations, meter);
    if (!view) return tl::unexpected(view.error());
    if (view->impossible_read) return *view->impossible_read;
    for (const session_guarantee part : detail::parts_of(guarantee)) {
        check_outcome outcome = detail::check_part(*view, part, meter);
        if (outcome.verdict == verdict::violated) outcome.kind = to_text(part);
        if (outcome.verdict != verdict::holds) return outcome;
    }
    return detail::holds(meter);
}

}  // namespace partita
