#include "fifo_queue.hpp"

#include <algorithm>
#include <map>

#include "report.hpp"
#include "value_numbers.hpp"

namespace partita::detail {
namespace {

/// The operations on one key.
class fifo_queue {
   public:
    fifo_queue(const client_history& history, step_meter& meter)
        : history_(history), meter_(meter), quote_(history) {}

    /// Returns false if the value was enqueued before.
    bool add(std::size_t index) {
        if (history_[index].function == "dequeue") {
            dequeues_.push_back(index);
            return true;
        }
        elements_.push_back({interval_of(index), {}});
        return values_(history_[index].argument) == elements_.size() - 1;
    }

    /// Returns a violation, or adds the points of all operations.
    std::optional<check_outcome> check(linearization_points& points) {
        if (auto violation = match_dequeues()) return violation;
        if (auto violation = place_empty_dequeues()) return violation;
        return linearize(points);
    }

   private:
    static constexpr std::uint64_t never = client_operation::never;
    struct interval {
        std::size_t operation = absent;
        std::uint64_t begin = never;
        std::uint64_t end = never;
    };
    struct element {
        interval enqueue;
        interval dequeue;
        /// It is certainly in the queue between these two positions.
        [[nodiscard]] std::uint64_t present_from() const {
            return std::min(enqueue.end, dequeue.end);
        }
        [[nodiscard]] std::uint64_t present_until() const {
            return std::max(enqueue.begin, dequeue.begin);
        }
    };

    [[nodiscard]] interval interval_of(std::size_t index) const {
        const client_operation& operation = history_[index];
        return {index, operation.invoked,
                operation.outcome == response_kind::ok ? operation.responded : never};
    }
    check_outcome violation(const std::string& text, std::vector<std::size_t> evidence) {
        return violated("no linearization", text, std::move(evidence), meter_);
    }
    std::string stay_text(const element& value) {
        const std::string text = "the value of " + quote_(value.enqueue.operation);
        if (value.dequeue.operation == absent) return text + ", which is never dequeued";
        return text + ", which stays at least until " + quote_(value.dequeue.operation) + " begins";
    }

    /// Dequeues of unknown outcome take the values that no other returned, the oldest first.
    std::optional<check_outcome> match_dequeues() {
        std::vector<std::size_t> unknown;
        for (const std::size_t index : dequeues_) {
            const client_operation& dequeue = history_[index];
            if (dequeue.outcome != response_kind::ok || dequeue.result.nothing()) {
                (dequeue.outcome == response_kind::ok ? empty_dequeues_ : unknown).push_back(index);
                continue;
            }
            const std::uint32_t number = values_(dequeue.result);
            if (number >= elements_.size() || elements_[number].enqueue.begin > dequeue.responded)
                return violation(quote_(index) + " returned a value that had not been enqueued",
                                 {index});
            const std::size_t first =
                std::exchange(elements_[number].dequeue, interval_of(index)).operation;
            if (first != absent)
                return violation(quote_(index) + " and " + quote_(first) +
                                     " returned a value that was enqueued once",
                                 {index, first, elements_[number].enqueue.operation});
        }
        std::erase_if(elements_, [](const element& it) { return it.present_from() == never; });
        std::ranges::stable_sort(elements_, {}, &element::present_from);
        std::ranges::stable_sort(unknown, {}, [&](std::size_t it) { return history_[it].invoked; });
        auto next = unknown.begin();
        for (element& each : elements_) {
            if (each.dequeue.operation == absent && next != unknown.end())
                each.dequeue = interval_of(*next++);
        }
        return std::nullopt;
    }

    /// Turns each into an element that enters and leaves at a point where the queue can be empty.
    std::optional<check_outcome> place_empty_dequeues() {
        std::vector<element> chain;  // the elements that stay longer than all earlier ones
        for (const element& each : elements_) {
            if (chain.empty() || each.present_until() > chain.back().present_until())
                chain.push_back(each);
        }
        for (const std::size_t index : empty_dequeues_) {
            std::vector<const element*> cover;
            std::uint64_t point = history_[index].invoked;
            while (point <= history_[index].responded && meter_.spend()) {
                const auto next =
                    std::ranges::lower_bound(chain, point, {}, &element::present_from);
                if (next == chain.begin() || next[-1].present_until() <= point) break;
                cover.push_back(&next[-1]);
                point = next[-1].present_until();
            }
            if (meter_.spent()) return bound_exceeded(meter_);
            if (point > history_[index].responded) return never_empty(index, cover);
            elements_.push_back({{absent, point, point}, {index, point, point}});
        }
        return std::nullopt;
    }
    check_outcome never_empty(std::size_t dequeue, const std::vector<const element*>& cover) {
        std::vector<std::size_t> evidence{dequeue};
        for (const element* each : cover)
            evidence.insert(evidence.end(), {each->enqueue.operation, each->dequeue.operation});
        return violation(quote_(dequeue) + " found the queue empty, but it holds " +
                             stay_text(*cover.front()) +
                             (cover.size() > 1 ? ", and other values from then on" : ""),
                         evidence);
    }

    template <typename Key>
    [[nodiscard]] std::vector<std::pair<std::uint64_t, std::size_t>> descending_by(Key key) const {
        std::vector<std::pair<std::uint64_t, std::size_t>> order;
        for (const element& each : elements_) order.emplace_back(key(each), order.size());
        std::sort(order.rbegin(), order.rend());
        return order;
    }

    /// Repeatedly takes an element whose enqueue and dequeue need not follow those of another.
    std::optional<check_outcome> linearize(linearization_points& points) {
        auto enqueue_ends = descending_by([](const element& it) { return it.present_from(); });
        auto dequeue_ends = descending_by([](const element& it) { return it.dequeue.end; });
        std::vector<bool> is_done(elements_.size());
        std::uint64_t enqueued = 0;
        std::uint64_t dequeued = 0;
        for (std::size_t left = elements_.size(); left > 0; --left) {
            while (is_done[enqueue_ends.back().second]) enqueue_ends.pop_back();
            while (is_done[dequeue_ends.back().second]) dequeue_ends.pop_back();
            const element& oldest = elements_[enqueue_ends.back().second];
            const element& urgent = elements_[dequeue_ends.back().second];
            const bool takes_oldest = oldest.dequeue.begin <= urgent.dequeue.end;
            if (!takes_oldest && urgent.enqueue.begin > oldest.present_from()) {
                return violation(quote_(urgent.dequeue.operation) + " returned the value of " +
                                     quote_(urgent.enqueue.operation) + ", but ahead of it is " +
                                     stay_text(oldest),
                                 {urgent.dequeue.operation, oldest.enqueue.operation,
                                  urgent.enqueue.operation, oldest.dequeue.operation});
            }
            is_done[(takes_oldest ? enqueue_ends : dequeue_ends).back().second] = true;
            const element& next = takes_oldest ? oldest : urgent;
            enqueued = std::max(enqueued, next.enqueue.begin);
            dequeued = std::max({dequeued, enqueued, next.dequeue.begin});
            if (next.enqueue.operation != absent)
                points.emplace_back(enqueued, next.enqueue.operation);
            if (next.dequeue.operation != absent)
                points.emplace_back(dequeued, next.dequeue.operation);
        }
        return std::nullopt;
    }

    const client_history& history_;
    step_meter& meter_;
    quoter quote_;
    value_numbers values_;
    std::vector<element> elements_;
    std::vector<std::size_t> dequeues_;
    std::vector<std::size_t> empty_dequeues_;
};

}  // namespace

std::optional<check_outcome> check_fifo_queue(const client_history& history,
                                              const check_bounds& bounds) {
    step_meter meter(bounds);
    std::map<history_value, fifo_queue> queues;
    for (std::size_t index = 0; index < history.size(); ++index) {
        if (history[index].outcome == response_kind::fail) continue;
        if (!meter.spend()) return bound_exceeded(meter);
        if (!queues.try_emplace(history[index].key, history, meter).first->second.add(index))
            return std::nullopt;
    }
    linearization_points points;
    for (auto& [key, queue] : queues) {
        if (auto violation = queue.check(points)) return violation;
    }
    check_outcome outcome = holds(meter);
    outcome.witness = witness_of(std::move(points));
    return outcome;
}

}  // namespace partita::detail
