#include <engine/explaining/longest_order.hpp>

#include <algorithm>
#include <numeric>

#include <partita/checkers/check.hpp>
#include <partita/runtime/node.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

namespace partita::engine {
namespace {

class order_search {
   public:
    order_search(const property& judge, const evidence& trial) : judge_(judge), trial_(trial) {}

    valid_order run(const client_history& operations, std::size_t illegal) {
        history same_key;
        for (std::size_t index = 0; index < trial_.history.size(); ++index) {
            if (operations.at(index).key != operations.at(illegal).key) continue;
            candidates_.push_back(index);
            same_key.push_back(trial_.history[index]);
        }
        // The first argument counts as a key if an operation on it has further arguments.
        const bool has_keys =
            !operations[illegal].key.nothing() &&
            std::ranges::any_of(operations, [&](const client_operation& it) {
                return it.key == operations[illegal].key && !it.argument.nothing();
            });
        longest_.is_one_key = has_keys && same_key.size() < operations.size() && !accepts(same_key);
        if (!longest_.is_one_key) {
            candidates_.resize(trial_.history.size());
            std::iota(candidates_.begin(), candidates_.end(), 0);
        }
        extend();
        longest_.is_longest = checks_left_ > 0;
        return longest_;
    }

   private:
    /// Tries each operation that no other remaining operation precedes.
    void extend() {
        if (order_.size() > longest_.operations.size()) longest_.operations = order_;
        std::uint64_t first_response = UINT64_MAX;
        for (const std::size_t index : candidates_) {
            const operation& next = trial_.history[index];
            if (next.invoked_position > first_response || checks_left_ == 0) return;
            if (next.response.kind != response_kind::ok || std::ranges::count(order_, index) != 0)
                continue;
            first_response = std::min(first_response, next.responded_position);
            order_.push_back(index);
            --checks_left_;
            if (is_accepted()) extend();
            order_.pop_back();
        }
    }

    /// Checks the history in which the operations of order_ run one after the other, and operations
    /// of unknown outcome stay pending.
    [[nodiscard]] bool is_accepted() const {
        const std::uint64_t scale = 2 * order_.size() + 2;
        history serial;
        std::uint64_t position = 0;
        for (const std::size_t index : order_) {
            operation& each = serial.emplace_back(trial_.history[index]);
            each.invoked_position = std::max(position, each.invoked_position * scale) + 1;
            each.responded_position = position = each.invoked_position + 1;
        }
        for (const std::size_t index : candidates_) {
            const operation& each = trial_.history[index];
            if (each.response.kind != response_kind::unknown) continue;
            serial.emplace_back(each).invoked_position *= scale;
            serial.back().responded_position *= scale;
        }
        std::ranges::sort(serial, {}, &operation::invoked_position);
        return accepts(serial);
    }

    [[nodiscard]] bool accepts(const history& commands) const try {
        return !judge_.check({.settings = trial_.settings,
                              .history = commands,
                              .trace = trial_.trace,
                              .nodes = trial_.nodes,
                              .crashed = trial_.crashed,
                              .down = trial_.down});
    } catch (const bound_reached&) {
        return false;
    }

    const property& judge_;
    const evidence& trial_;
    std::vector<std::size_t> candidates_;
    std::vector<std::size_t> order_;
    valid_order longest_;
    int checks_left_ = 1'000;
};

valid_order search_order(const diagnosis& why, std::size_t illegal) {
    valid_order order;
    application app = why.subject.app;
    for (property& each : app.properties) {
        if (each.name != why.result.violation->property) continue;
        each.check = [&, judge = each](const evidence& trial) {
            auto problem = judge.check(trial);
            if (problem) order = order_search(judge, trial).run(why.run.operations, illegal);
            return problem;
        };
    }
    (void)(why.subject.recorded ? why.subject.recorded(app) : run(app, why.subject.schedule));
    return order;
}

valid_order order_of_legal_prefix(const history_check& name, client_history operations) {
    const auto checker = std::ranges::find_if(history_checkers(), [&](const history_checker& it) {
        return it.model == name.model && it.consistency == name.consistency;
    });
    const std::uint64_t end = checker->check(operations, {}).value().prefix_end;
    std::erase_if(operations, [&](const client_operation& it) { return it.invoked >= end; });
    for (client_operation& each : operations) {
        if (each.responded < end) continue;
        each.outcome = response_kind::unknown;
        each.responded = client_operation::never;
    }
    valid_order order{checker->check(operations, {}).value().witness};
    std::erase_if(order.operations,
                  [&](std::size_t it) { return operations[it].outcome != response_kind::ok; });
    return order;
}

}  // namespace

valid_order longest_order(const diagnosis& why, std::size_t illegal) {
    const auto search = [&] {
        const auto checks = why.result.trace.notes<history_check>();
        if (!checks.empty() && checks.front().value.model.empty()) return valid_order{};
        return checks.empty() ? search_order(why, illegal)
                              : order_of_legal_prefix(checks.front().value, why.run.operations);
    };
    return call_in_worker<valid_order>(search, why.subject.isolation.watchdog)
        .value_or(valid_order{});
}

}  // namespace partita::engine
