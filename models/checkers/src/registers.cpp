#include "registers.hpp"

#include <algorithm>
#include <map>

namespace partita::detail {
namespace {

/// Builds the view in three passes: add_access() for each operation, find_sources(), finish().
class register_reader {
   public:
    register_reader(const client_history& history, step_meter& meter)
        : history_(history), meter_(meter) {
        view_.history = &history;
    }

    /// Adds the next operation. Returns an error message, or an empty string.
    std::string add_access(const client_operation& operation) {
        const std::size_t index = accesses_.size();
        const std::string& function = operation.function;
        const bool write = function == "write" || function == "put";
        meter_.spend();
        if (!write && function != "read" && function != "get")
            return unknown_function(operation, "read or write");
        accesses_.push_back({keys_(operation.key), write});
        if (!write) return is_plain_read(operation) ? "" : "a read takes no argument";
        if (operation.argument.nothing()) return "cannot write null, which is the initial value";
        const bool failed = operation.outcome == response_kind::fail;
        const auto [first, fresh] =
            (failed ? failed_ : written_)
                .try_emplace({accesses_[index].key, operation.argument}, index);
        if (fresh || failed) return {};
        return "writes " + to_text(operation.argument) + " again, after " +
               location(history_, first->second) +
               "; each value may be written once, so that reads identify its writer";
    }

    /// Finds the write of each read. Returns a violation if there is none.
    std::optional<check_outcome> find_sources() {
        for (std::size_t index = 0; index < history_.size(); ++index) {
            const client_operation& operation = history_[index];
            const bool succeeded = operation.outcome == response_kind::ok;
            if (accesses_[index].write || !succeeded || operation.result.nothing()) continue;
            const auto match = written_.find({accesses_[index].key, operation.result});
            if (match == written_.end()) return impossible(index);
            accesses_[index].source = match->second;
            accesses_[match->second].read = true;
        }
        return std::nullopt;
    }

    register_view finish() {
        view_.writers.resize(keys_.size());
        for (std::size_t index = 0; index < history_.size(); ++index) {
            if (happened(index)) processes_[history_[index].process].last_operation = index;
        }
        for (std::size_t index = 0; index < history_.size(); ++index) {
            if (happened(index)) add(index);
        }
        // A read may precede its source in the history, so all events must exist first.
        for (register_event& each : view_.events) {
            const std::size_t source = accesses_[each.operation].source;
            if (source != absent) each.source = accesses_[source].event;
        }
        return std::move(view_);
    }

   private:
    struct access {
        std::uint32_t key = 0;
        bool write = false;
        std::size_t source = absent;  ///< of a read: the write operation
        bool read = false;            ///< of a write: some read returned it
        std::uint32_t event = none;
    };
    struct process_state {
        std::size_t last_operation = absent;  ///< in the whole history
        std::uint32_t latest_event = none;    ///< so far
        std::uint32_t chain = none;
    };

    check_outcome impossible(std::size_t read) {
        quoter quote(history_);
        const auto failed = failed_.find({accesses_[read].key, history_[read].result});
        if (failed == failed_.end()) {
            return violated("read of a value never written",
                            quote(read) + " returned a value that nobody wrote", {read}, meter_);
        }
        return violated("read of a failed write",
                        quote(read) + " returned what " + quote(failed->second) +
                            " wrote, which is said not to have happened",
                        {read, failed->second}, meter_);
    }

    [[nodiscard]] bool happened(std::size_t index) const {
        if (history_[index].outcome == response_kind::ok) return true;
        return accesses_[index].write && accesses_[index].read &&
               history_[index].outcome == response_kind::unknown;
    }

    void add(std::size_t index) {
        const auto number = static_cast<std::uint32_t>(view_.events.size());
        process_state& process = processes_.at(history_[index].process);
        register_event event{.operation = index,
                             .key = accesses_[index].key,
                             .write = accesses_[index].write,
                             .previous = process.latest_event,
                             .chain = process.chain};
        const bool is_detached =
            history_[index].outcome == response_kind::unknown && process.last_operation != index;
        if (is_detached || event.chain == none) {
            event.chain = static_cast<std::uint32_t>(view_.chains.size());
            view_.chains.emplace_back();
        }
        if (!is_detached) process = {process.last_operation, number, event.chain};
        event.position = static_cast<std::uint32_t>(view_.chains[event.chain].size());
        view_.chains[event.chain].push_back(number);
        accesses_[index].event = number;
        view_.events.push_back(event);
        if (event.write) add_write(event, number);
    }

    void add_write(const register_event& event, std::uint32_t number) {
        auto& writers = view_.writers[event.key];
        const auto [entry, fresh] =
            writer_indexes_.try_emplace({event.key, event.chain}, writers.size());
        if (fresh) writers.push_back({event.chain, {}});
        writers[entry->second].writes.push_back(number);
    }

    const client_history& history_;
    step_meter& meter_;
    register_view view_;
    value_numbers keys_;
    std::vector<access> accesses_;  // by operation
    keyed_values<std::size_t> written_;
    keyed_values<std::size_t> failed_;
    std::map<std::int64_t, process_state> processes_;
    std::map<std::pair<std::uint32_t, std::uint32_t>, std::size_t> writer_indexes_;
};

std::string reason_of(const register_view& view, const graph_edge& edge, quoter& quote) {
    const auto client = [&](std::uint32_t event) {
        return client_of((*view.history)[view.events[event].operation]);
    };
    if (edge.kind == reads_from) return "it returned the value written there";
    if (edge.kind == same_process) {
        return client(edge.later) + " did them in this order";
    }
    return quote(view.events[edge.reason].operation) + " returned the value of the second when " +
           client(edge.reason) + " knew of both";
}

std::string cycle_text(const register_view& view, const graph_edges& cycle, quoter& quote) {
    std::string text = path_text(view, {cycle.begin(), cycle.end() - 1}, quote);
    text += text.empty() ? "" : ". However, ";
    return text + path_text(view, {cycle.back()}, quote) + ": a contradiction";
}

std::vector<std::size_t> cycle_evidence(const register_view& view, const graph_edges& cycle) {
    std::vector<std::size_t> reasons;
    std::vector<std::size_t> rest;
    for (const graph_edge& edge : cycle) {
        if (edge.reason != none) {
            reasons.push_back(view.events[edge.reason].operation);
        } else if (edge.kind == reads_from) {
            reasons.push_back(view.events[edge.later].operation);
        }
        rest.push_back(view.events[edge.earlier].operation);
    }
    std::sort(reasons.rbegin(), reasons.rend());
    reasons.insert(reasons.end(), rest.begin(), rest.end());
    return reasons;
}

}  // namespace

result<check_outcome> check_registers(
    const client_history& history, const check_bounds& bounds,
    const std::function<check_outcome(const register_view&, step_meter&)>& check) {
    step_meter meter(bounds);
    register_reader reader(history, meter);
    return validate(history, [&](const auto& it) { return reader.add_access(it); }).map([&] {
        const auto violation = reader.find_sources();
        return violation ? *violation : check(reader.finish(), meter);
    });
}

graph_edges causal_edges(const register_view& view) {
    graph_edges edges;
    for (std::uint32_t number = 0; number < view.events.size(); ++number) {
        const register_event& event = view.events[number];
        if (event.previous != none) edges.push_back({event.previous, number, same_process});
        if (event.source != none) edges.push_back({event.source, number, reads_from});
    }
    return edges;
}

std::string path_text(const register_view& view, const graph_edges& path, quoter& quote) {
    std::string text;
    for (const graph_edge& edge : path) {
        text += text.empty() ? "" : ". ";
        text += quote(view.events[edge.earlier].operation);
        text += " comes before " + quote(view.events[edge.later].operation);
        text += ", because " + reason_of(view, edge, quote);
    }
    return text;
}

check_outcome check_acyclic(const register_view& view, const graph_edges& edges,
                            const cycle_report& words, step_meter& meter) {
    const relation_graph graph(view.events.size(), edges);
    const graph_edges cycle = short_cycle(graph, words.preferred, meter);
    if (meter.spent()) return bound_exceeded(meter);
    if (cycle.empty()) return holds(meter);
    quoter quote(*view.history);
    return violated(words.kind, words.preface + cycle_text(view, cycle, quote),
                    cycle_evidence(view, cycle), meter);
}

check_outcome initial_read(const register_view& view, std::uint32_t read, std::uint32_t write,
                           const graph_edges& edges, step_meter& meter) {
    const relation_graph graph(view.events.size(), edges);
    const std::size_t read_index = view.events[read].operation;
    const std::size_t write_index = view.events[write].operation;
    quoter quote(*view.history);
    std::string text = quote(read_index) + " returned the initial value, although it knew of ";
    text += quote(write_index) + ". ";
    text += path_text(view, shortest_path(graph, write, read, meter), quote);
    check_outcome outcome =
        violated("read of the initial value after a write", text, {read_index, write_index}, meter);
    outcome.edges = {{write_index, read_index}};
    return outcome;
}

}  // namespace partita::detail
