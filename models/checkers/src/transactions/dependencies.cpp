#include <algorithm>
#include <map>

#include "transaction_view.hpp"

namespace partita::detail {
namespace {

class dependency_finder {
   public:
    dependency_finder(const transaction_view& view, step_meter& meter)
        : view_(view), meter_(meter) {}

    graph_edges run(edge_kinds kinds) {
        for (std::uint32_t key = 0; key < view_.orders.size(); ++key) {
            if (!view_.unusable[key]) order_writes(key);
        }
        if ((kinds & write_read) != 0 && view_.type == stored_type::lists) order_reads();
        for (const graph_edge& each : view_.read_edges) {
            if ((each.kind & kinds) != 0) edges_.push_back(each);
        }
        order_unseen(kinds);
        if ((kinds & process_order) != 0) order_processes();
        if ((kinds & time_order) != 0) order_times();
        return std::move(edges_);
    }

   private:
    /// Limit per key on edges from readers to missed appends. The version search covers the rest.
    static constexpr std::size_t pairs_max = 64;

    void add(std::uint32_t earlier, std::uint32_t later, edge_kinds kind,
             std::uint32_t reason = none) {
        meter_.spend();
        if (earlier != later) edges_.push_back({earlier, later, kind, reason});
    }
    [[nodiscard]] bool committed(std::uint32_t append) const {
        return view_.committed[view_.writer(append)];
    }

    void order_writes(std::uint32_t key) {
        std::uint32_t previous = none;
        for (const std::uint32_t append : view_.orders[key]) {
            if (!committed(append)) continue;
            if (previous != none)
                add(view_.writer(previous), view_.writer(append), write_write, append);
            previous = append;
        }
    }

    void order_reads() {
        for (const transaction_read& read : view_.reads) {
            const std::vector<std::uint32_t>& order = view_.orders[read.key];
            const std::size_t length = read.list->size();
            if (view_.unusable[read.key]) continue;
            if (length > 0 && committed(order[length - 1])) {
                add(view_.writer(order[length - 1]), read.transaction, write_read,
                    order[length - 1]);
            }
            const auto missed =
                std::find_if(order.begin() + static_cast<std::ptrdiff_t>(length), order.end(),
                             [&](std::uint32_t append) { return committed(append); });
            if (missed != order.end())
                add(read.transaction, view_.writer(*missed), read_write, *missed);
        }
    }

    /// Versions whose order is open come after the last known one, whose readers missed them.
    void order_unseen(edge_kinds kinds) {
        for (std::uint32_t key = 0; key < view_.versions.size(); ++key) {
            const std::vector<std::uint32_t>& order = view_.orders[key];
            const auto last = std::find_if(order.rbegin(), order.rend(),
                                           [&](std::uint32_t append) { return committed(append); });
            std::size_t pairs = 0;
            for (const key_version& version : std::span(view_.versions[key]).subspan(1)) {
                const std::uint32_t append = version.append;
                if (last != order.rend())
                    add(view_.writer(*last), view_.writer(append), write_write, append);
                for (const std::uint32_t reader : view_.versions[key].front().readers) {
                    if ((kinds & read_write) == 0 || pairs++ >= pairs_max) break;
                    add(reader, view_.writer(append), read_write, append);
                }
            }
        }
    }

    void order_processes() {
        std::map<std::int64_t, std::uint32_t> last;
        for (std::uint32_t each = 0; each < view_.committed.size(); ++each) {
            if (!view_.committed[each]) continue;
            std::uint32_t& previous =
                last.try_emplace((*view_.history)[each].process, none).first->second;
            if (previous != none) add(previous, each, process_order);
            if (view_.outcome(each) == response_kind::ok) previous = each;
        }
    }

    /// Adds edges to each transaction from those that ended last before it began, at most one per
    /// process. The rest of the real-time order follows by transitivity.
    void order_times() {
        const client_history& history = *view_.history;
        std::vector<std::uint32_t> by_start;
        std::vector<std::uint32_t> by_end;
        for (std::uint32_t each = 0; each < view_.committed.size(); ++each) {
            if (!view_.committed[each]) continue;
            by_start.push_back(each);
            if (view_.outcome(each) == response_kind::ok) by_end.push_back(each);
        }
        std::ranges::stable_sort(by_start, {}, [&](auto it) { return history[it].invoked; });
        std::ranges::stable_sort(by_end, {}, [&](auto it) { return history[it].responded; });
        std::vector<std::uint32_t> latest;
        auto next = by_end.begin();
        for (const std::uint32_t transaction : by_start) {
            if (meter_.spent()) return;
            for (; next != by_end.end() && history[*next].responded < history[transaction].invoked;
                 ++next) {
                if (!meter_.spend(latest.size() / 16)) return;
                std::erase_if(latest, [&](std::uint32_t each) {
                    return history[each].responded < history[*next].invoked;
                });
                latest.push_back(*next);
            }
            for (const std::uint32_t previous : latest) add(previous, transaction, time_order);
        }
    }

    const transaction_view& view_;
    step_meter& meter_;
    graph_edges edges_;
};

}  // namespace

graph_edges find_dependencies(const transaction_view& view, edge_kinds kinds, step_meter& meter) {
    return dependency_finder(view, meter).run(kinds);
}

}  // namespace partita::detail
