#include <partita/checkers/causal.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "registers.hpp"

namespace partita::detail {
namespace {

/// Returns the last write of `writer` that `clock` includes; none if there is none, or if `read`
/// returned its value. Takes one step.
std::uint32_t rival_write(const register_view& view, const register_view::writer& writer,
                          const register_event& read, const std::uint32_t* clock,
                          step_meter& meter) {
    meter.spend();
    const auto end = std::ranges::partition_point(writer.writes, [&](std::uint32_t it) {
        return view.events[it].position < clock[writer.chain];
    });
    return end == writer.writes.begin() || end[-1] == read.source ? none : end[-1];
}

/// A vector clock for each event: the number of events per chain in its causal past, including
/// itself. Complete unless the causal order has a cycle or the meter is spent.
class causal_clocks {
   public:
    causal_clocks(const register_view& view, step_meter& meter) : width_(view.chains.size()) {
        const std::size_t events = view.events.size();
        if (!meter.reserve(std::uint64_t{sizeof(std::uint32_t)} * events * width_)) return;
        clocks_.resize(events * width_);
        const auto sequence = topological_order({events, causal_edges(view)}, meter);
        if (sequence.size() < events) return;
        for (const std::uint32_t number : sequence) {
            const register_event& event = view.events[number];
            std::uint32_t* clock = clocks_.data() + std::size_t{number} * width_;
            for (const std::uint32_t past : {event.previous, event.source}) {
                for (std::size_t chain = 0; past != none && chain < width_; ++chain) {
                    clock[chain] = std::max(clock[chain], (*this)[past][chain]);
                }
            }
            clock[event.chain] = event.position + 1;
            meter.spend(clock_steps(width_));
        }
        complete_ = !meter.spent();
    }

    [[nodiscard]] bool complete() const { return complete_; }
    [[nodiscard]] const std::uint32_t* operator[](std::uint32_t event) const {
        return clocks_.data() + std::size_t{event} * width_;
    }

   private:
    std::size_t width_;
    std::vector<std::uint32_t> clocks_;
    bool complete_ = false;
};

check_outcome overwritten_read(const register_view& view, std::uint32_t read, std::uint32_t newer,
                               step_meter& meter) {
    const relation_graph graph(view.events.size(), causal_edges(view));
    const std::uint32_t source = view.events[read].source;
    const auto operation = [&](std::uint32_t event) { return view.events[event].operation; };
    quoter quote(*view.history);
    std::string text = quote(operation(read));
    text += " returned the value of " + quote(operation(source));
    text += ", although it knew of the later " + quote(operation(newer)) + ". ";
    text += path_text(view, shortest_path(graph, source, newer, meter), quote) + ". ";
    text += path_text(view, shortest_path(graph, newer, read, meter), quote);
    check_outcome outcome = violated("read of an overwritten value", text,
                                     {operation(read), operation(newer), operation(source)}, meter);
    outcome.edges = {{operation(newer), operation(read)}};
    return outcome;
}

/// Checks that no write in the causal past of a read overwrote the value that it returned.
check_outcome check_weak(const register_view& view, const causal_clocks& clocks,
                         step_meter& meter) {
    for (std::uint32_t read = 0; read < view.events.size(); ++read) {
        const register_event& event = view.events[read];
        if (event.write) continue;
        for (const register_view::writer& writer : view.writers[event.key]) {
            const std::uint32_t rival = rival_write(view, writer, event, clocks[read], meter);
            if (rival == none) continue;
            if (event.source == none)
                return initial_read(view, read, rival, causal_edges(view), meter);
            const register_event& source = view.events[event.source];
            if (clocks[rival][source.chain] > source.position)
                return overwritten_read(view, read, rival, meter);
        }
        if (meter.spent()) return bound_exceeded(meter);
    }
    return holds(meter);
}

check_outcome check_convergence(const register_view& view, const causal_clocks& clocks,
                                step_meter& meter) {
    graph_edges edges = causal_edges(view);
    for (std::uint32_t number = 0; number < view.events.size() && !meter.spent(); ++number) {
        const register_event& event = view.events[number];
        if (event.source == none) continue;
        for (const register_view::writer& writer : view.writers[event.key]) {
            const std::uint32_t rival = rival_write(view, writer, event, clocks[number], meter);
            if (rival != none) edges.push_back({rival, event.source, overwritten, number});
        }
    }
    if (!meter.reserve(edges.size() * 2 * sizeof(graph_edge))) return bound_exceeded(meter);
    return check_acyclic(
        view, edges, {"no order of writes", "No one order of the writes explains what was read. "},
        meter);
}

/// Checks causal memory for one process (Bouajjani et al., POPL 2017, section 5). Extends the
/// causal order: if a write precedes a read of the process, it also precedes the write that the
/// read returned. The check fails if the transitive closure has a cycle, or puts a write before a
/// read of the initial value.
///
/// The past of each operation of the process is a vector clock. New orders between writes make the
/// clocks grow, up to a fixed point.
class process_memory {
   public:
    process_memory(const register_view& view, const causal_clocks& clocks,
                   const std::vector<std::uint32_t>& own, step_meter& meter)
        : view_(view), own_(own), clocks_(clocks), width_(view.chains.size()), meter_(meter) {
        past_.reserve(own.size() * width_);
        for (const std::uint32_t event : own) {
            past_.insert(past_.end(), clocks[event], clocks[event] + width_);
        }
    }

    check_outcome check() {
        for (bool changed = true; changed;) {
            changed = observe();
            if (violation_) return *violation_;
            changed = propagate() || changed;
            if (meter_.spent()) return bound_exceeded(meter_);
        }
        const auto process = (*view_.history)[view_.events[own_.front()].operation].process;
        const std::string preface =
            "No order of the writes explains what process " + std::to_string(process) + " read. ";
        return check_acyclic(view_, all_edges(), {"no order of writes for a process", preface},
                             meter_);
    }

   private:
    /// The newest write of a chain that must precede another write, and the read that proves it.
    struct predecessor {
        std::uint32_t write = none;
        std::uint32_t read = none;
    };

    std::uint32_t* past(std::size_t own) { return past_.data() + own * width_; }

    /// Propagates clocks along the process and orders writes by its reads. Starts at the first
    /// operation whose clock grew since the last call.
    bool observe() {
        bool changed = false;
        std::size_t own = std::exchange(first_grown_, own_.size());
        for (; own < own_.size() && !meter_.spent(); ++own) {
            if (own > 0) changed = merge_clock(past(own), past(own - 1)) || changed;
            if (!view_.events[own_[own]].write) changed = order_writes(own) || changed;
            if (violation_) return true;
        }
        return changed;
    }

    bool order_writes(std::size_t own) {
        const register_event& read = view_.events[own_[own]];
        bool changed = false;
        for (const register_view::writer& writer : view_.writers[read.key]) {
            const std::uint32_t rival = rival_write(view_, writer, read, past(own), meter_);
            if (rival == none) continue;
            if (read.source == none) {
                violation_ = initial_read(view_, own_[own], rival, all_edges(), meter_);
                return true;
            }
            predecessor& newest = predecessors_[{read.source, writer.chain}];
            if (newest.write != none && newest.write >= rival) continue;  // a chain's events ascend
            newest = {rival, own_[own]};
            changed = true;
        }
        return changed;
    }

    /// Adds the predecessors of each write to the first clock that includes the write.
    bool propagate() {
        bool changed = false;
        for (const auto& [later, earlier] : predecessors_) {
            const std::size_t first = first_observer(later.first);
            meter_.spend();
            if (!merge_clock(past(first), clocks_[earlier.write])) continue;
            first_grown_ = std::min(first_grown_, first);
            changed = true;
        }
        return changed;
    }
    std::size_t first_observer(std::uint32_t write) {
        const register_event& event = view_.events[write];
        std::size_t low = 0;
        for (std::size_t high = own_.size() - 1; low < high;) {
            const std::size_t middle = (low + high) / 2;
            if (past(middle)[event.chain] > event.position) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
    bool merge_clock(std::uint32_t* clock, const std::uint32_t* other) {
        bool changed = false;
        meter_.spend(clock_steps(width_));
        for (std::size_t chain = 0; chain < width_; ++chain) {
            changed = changed || clock[chain] < other[chain];
            clock[chain] = std::max(clock[chain], other[chain]);
        }
        return changed;
    }

    [[nodiscard]] graph_edges all_edges() const {
        graph_edges edges = causal_edges(view_);
        for (const auto& [later, earlier] : predecessors_) {
            edges.push_back({earlier.write, later.first, overwritten, earlier.read});
        }
        return edges;
    }

    const register_view& view_;
    const std::vector<std::uint32_t>& own_;
    const causal_clocks& clocks_;
    std::size_t width_;
    step_meter& meter_;
    std::size_t first_grown_ = 0;
    std::vector<std::uint32_t> past_;  // a clock for each own operation
    /// By the later write and the chain of the earlier.
    std::map<std::pair<std::uint32_t, std::uint32_t>, predecessor> predecessors_;
    std::optional<check_outcome> violation_;
};

check_outcome check_memory(const register_view& view, const causal_clocks& clocks,
                           step_meter& meter) {
    const std::uint64_t entries = view.events.size() * view.chains.size();
    if (!meter.reserve(sizeof(std::uint32_t) * entries)) return bound_exceeded(meter);
    for (const std::vector<std::uint32_t>& own : view.chains) {
        const bool reads = std::ranges::any_of(
            own, [&](std::uint32_t event) { return !view.events[event].write; });
        if (!reads) continue;
        check_outcome outcome = process_memory(view, clocks, own, meter).check();
        if (outcome.verdict != verdict::holds) return outcome;
    }
    return holds(meter);
}

check_outcome check_level(const register_view& view, causal_level level, step_meter& meter) {
    const causal_clocks clocks(view, meter);
    if (meter.spent()) return bound_exceeded(meter);
    if (!clocks.complete()) {
        return check_acyclic(view, causal_edges(view), {"causal cycle", "", reads_from}, meter);
    }
    check_outcome outcome = check_weak(view, clocks, meter);
    if (outcome.verdict != verdict::holds || level == causal_level::weak) return outcome;
    return level == causal_level::memory ? check_memory(view, clocks, meter)
                                         : check_convergence(view, clocks, meter);
}

}  // namespace
}  // namespace partita::detail

namespace partita {

result<check_outcome> check_causal(const client_history& operations, causal_level level,
                                   const check_bounds& bounds) {
    return detail::check_registers(operations, bounds, [&](const auto& view, auto& meter) {
        return detail::check_level(view, level, meter);
    });
}

}  // namespace partita
