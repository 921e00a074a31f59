#include <cli/why/longest_order.hpp>

#include <algorithm>

#include <partita/runtime/node.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

namespace partita::cli {
namespace {

class order_search {
   public:
    order_search(const property& judge, const evidence& trial) : judge_(judge), trial_(trial) {}

    /// Tries each operation that no other remaining operation precedes.
    void extend() {
        if (order_.size() > longest.size()) longest = order_;
        std::uint64_t first_response = UINT64_MAX;
        for (std::size_t index = 0; index < trial_.history.size() && checks_left_ > 0; ++index) {
            const operation& next = trial_.history[index];
            if (next.invoked_position > first_response) return;
            if (next.response.kind != response_kind::ok || std::ranges::count(order_, index) != 0)
                continue;
            first_response = std::min(first_response, next.responded_position);
            order_.push_back(index);
            --checks_left_;
            if (is_accepted()) extend();
            order_.pop_back();
        }
    }

    std::vector<std::size_t> longest;

   private:
    /// Narrows each ordered operation to a point. Operations of unknown outcome stay pending.
    [[nodiscard]] bool is_accepted() const try {
        const std::uint64_t scale = 2 * order_.size() + 2;
        history serial;
        std::uint64_t position = 0;
        for (const std::size_t index : order_) {
            operation& each = serial.emplace_back(trial_.history[index]);
            each.invoked_position = std::max(position, each.invoked_position * scale) + 1;
            each.responded_position = position = each.invoked_position + 1;
        }
        for (const operation& each : trial_.history) {
            if (each.response.kind != response_kind::unknown) continue;
            serial.emplace_back(each).invoked_position *= scale;
            serial.back().responded_position *= scale;
        }
        std::ranges::sort(serial, {}, &operation::invoked_position);
        return !judge_.check({.settings = trial_.settings,
                              .history = serial,
                              .trace = trial_.trace,
                              .nodes = trial_.nodes,
                              .crashed = trial_.crashed,
                              .down = trial_.down});
    } catch (const bound_reached&) {
        return false;
    }

    const property& judge_;
    const evidence& trial_;
    std::vector<std::size_t> order_;
    int checks_left_ = 1'000;
};

std::vector<std::size_t> search_order(const diagnosis& why) {
    std::vector<std::size_t> order;
    application app = why.subject.app;
    for (property& each : app.properties) {
        if (each.name != why.result.violation->property) continue;
        each.check = [&order, judge = each](const evidence& trial) {
            order_search search(judge, trial);
            auto problem = judge.check(trial);
            if (problem) search.extend();
            if (problem) order = search.longest;
            return problem;
        };
    }
    (void)(why.subject.recorded ? why.subject.recorded(app) : run(app, why.subject.schedule));
    return order;
}

}  // namespace

std::vector<std::size_t> longest_order(const diagnosis& why) {
    using indices = std::vector<std::size_t>;
    const auto search = [&] { return search_order(why); };
    return call_in_worker<indices>(search, why.subject.isolation.watchdog).value_or(indices{});
}

}  // namespace partita::cli
