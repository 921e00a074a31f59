#include <partita/checkers/linearizability.hpp>

#include <algorithm>
#include <map>
#include <optional>

#include "linear_explain.hpp"
#include "report.hpp"

namespace partita::detail {
namespace {

/// A part of the history that is searched independently.
struct search_part {
    operation_constraints claims;
    std::optional<linear_search> search;
    search_end end = search_end::running;
    std::vector<std::size_t> order;
};

class order_check {
   public:
    order_check(const model_family& family, kept_order order, const client_history& history,
                const check_bounds& bounds, const search_options& options)
        : context_{family, order, history, options, objects_, bounds.memory_bytes_max},
          bounds_(bounds) {
        divide();
    }

    check_outcome run() {
        const search_part* illegal = search_all();
        check_outcome outcome;
        if (illegal != nullptr) {
            if (context_.options.explain) outcome = explained(*illegal);
            outcome.verdict = verdict::violated;
            outcome.kind = context_.order == kept_order::real_time ? "no linearization"
                                                                   : "no sequential order";
        } else if (std::ranges::count(parts_, search_end::found, &search_part::end) ==
                   std::ssize(parts_)) {
            outcome.witness = merged();
        } else {
            outcome = bound_exceeded();
        }
        outcome.steps = steps_;
        return outcome;
    }

   private:
    [[nodiscard]] bool is_partitioned() const {
        return context_.order == kept_order::real_time && context_.options.reductions.partitions;
    }

    /// One part for each object, or one for all.
    void divide() {
        if (!is_partitioned()) parts_.emplace_back();
        for (std::size_t index = 0; index < context_.history.size(); ++index) {
            const bool failed = context_.history[index].outcome == response_kind::fail;
            if (failed && (context_.order == kept_order::process || !context_.options.explain))
                continue;
            const operation_constraint claim = claim_of(index);
            if (context_.order == kept_order::process) end_previous(claim);
            parts_[is_partitioned() ? claim.object : 0].claims.push_back(claim);
        }
    }

    /// With a coarse clock, the positions of two operations of one process may overlap.
    void end_previous(const operation_constraint& next) {
        operation_constraints& claims = parts_.front().claims;
        last_of_lane_.resize(lanes_.size(), SIZE_MAX);
        const std::size_t last = std::exchange(last_of_lane_[next.lane], claims.size());
        if (last != SIZE_MAX && claims[last].required && claims[last].invoked < next.invoked)
            claims[last].responded = std::min(claims[last].responded, next.invoked - 1);
    }

    operation_constraint claim_of(std::size_t index) {
        const client_operation& operation = context_.history[index];
        operation_constraint claim;
        claim.index = index;
        claim.object = object_of(operation);
        if (context_.order == kept_order::process) {
            const auto lanes = static_cast<std::uint32_t>(lanes_.size());
            claim.lane = lanes_.try_emplace(operation.process, lanes).first->second;
        }
        claim.invoked = operation.invoked;
        claim.required = operation.outcome == response_kind::ok;
        claim.failed = operation.outcome == response_kind::fail;
        if (claim.required || claim.failed) claim.responded = operation.responded;
        return claim;
    }

    std::uint32_t object_of(const client_operation& operation) {
        const model_family& family = context_.family;
        const std::uint32_t number =
            numbers_(family.partition ? family.partition(operation) : history_value());
        if (number == objects_.size()) {
            objects_.push_back(family.make());
            if (is_partitioned()) parts_.emplace_back();
        }
        return number;
    }

    /// Call once per part. It is lazy, so that a part that is never searched costs nothing.
    void prepare(search_part& part) {
        for (operation_constraint& each : part.claims) {
            if (!each.failed)
                each.number = objects_[each.object]->add(context_.history[each.index]);
        }
    }

    /// Searches the parts round robin with doubling slices, so a hard part cannot hide a violation
    /// in another. Returns the first illegal part found, or null.
    const search_part* search_all() {
        bool has_work = true;
        for (std::uint64_t slice = 1'024; has_work && steps_ < bounds_.steps_max; slice *= 2) {
            has_work = false;
            for (search_part& each : parts_) {
                if (each.end != search_end::running) continue;
                resume(each, slice);
                if (each.end == search_end::impossible) return &each;
                has_work = has_work || each.end == search_end::running;
            }
        }
        return nullptr;
    }

    void resume(search_part& part, std::uint64_t slice) {
        if (part.search) {
            bytes_ -= part.search->bytes();
        } else if (!start(part)) {
            return;
        }
        run_search(part, slice);
        if (part.search) bytes_ += part.search->bytes();
    }

    /// First runs a short search without observations, which decides most parts. Returns whether
    /// the part needs the full search.
    bool start(search_part& part) {
        prepare(part);
        search_reductions reductions = context_.options.reductions;
        if (reductions.observe_late && std::exchange(reductions.observations, false)) {
            part.search.emplace(context_, part.claims, reductions);
            run_search(part, 2 * part.claims.size() + 16);
            if (part.end == search_end::found || part.end == search_end::impossible) return false;
        }
        part.search.emplace(context_, part.claims, context_.options.reductions);
        return true;
    }

    /// Frees the search if it ends.
    void run_search(search_part& part, std::uint64_t slice) {
        const std::uint64_t old_steps = part.search->steps();
        part.end = part.search->run(
            std::min(slice, bounds_.steps_max - std::min(bounds_.steps_max, steps_)),
            bounds_.memory_bytes_max - std::min(bounds_.memory_bytes_max, bytes_));
        steps_ += part.search->steps() - old_steps;
        reached_ = part.search->reached();
        if (part.end == search_end::found) part.order = part.search->order();
        if (part.end != search_end::running) part.search.reset();
        if (part.end == search_end::found && is_partitioned())
            objects_[part.claims.front().object].reset();
    }

    check_outcome explained(const search_part& illegal) {
        std::vector<const operation_constraints*> undecided;
        for (search_part& each : parts_) {
            if (&each == &illegal || each.end == search_end::found) continue;
            if (!each.search && each.end == search_end::running) prepare(each);
            undecided.push_back(&each.claims);
        }
        return explain_violation(context_, illegal.claims, reached_, undecided, bounds_.steps_max,
                                 steps_);
    }

    /// Merges the orders of the parts. Each operation is placed at the latest invocation among
    /// itself and its predecessors in the part, which is never after its response.
    [[nodiscard]] std::vector<std::size_t> merged() const {
        if (parts_.size() == 1) return parts_.front().order;
        linearization_points points;
        for (const search_part& part : parts_) {
            std::uint64_t point = 0;
            for (const std::size_t index : part.order) {
                point = std::max(point, context_.history[index].invoked);
                points.emplace_back(point, index);
            }
        }
        return witness_of(std::move(points));
    }

    check_outcome bound_exceeded() {
        const bool no_memory =
            std::ranges::count(parts_, search_end::no_memory, &search_part::end) != 0;
        check_outcome outcome;
        outcome.verdict = verdict::inconclusive;
        outcome.kind = no_memory ? "memory bound" : "step bound";
        outcome.explanation = "neither an order nor its absence was found within " +
                              (no_memory ? std::to_string(bounds_.memory_bytes_max) + " bytes"
                                         : std::to_string(bounds_.steps_max) + " steps") +
                              undecided();
        return outcome;
    }

    /// " for x, y and 3 more of 50 objects".
    [[nodiscard]] std::string undecided() const {
        if (parts_.size() == 1) return ".";
        std::vector<std::string> names;
        std::size_t count = 0;
        for (const search_part& each : parts_) {
            if (each.end == search_end::found) continue;
            if (++count > 3) continue;
            names.push_back(name_of_key(context_.history[each.claims.front().index].key));
        }
        if (count > 3) names.push_back(std::to_string(count - 3) + " more");
        return " for " + enumerated(names, "and") + " of " + std::to_string(parts_.size()) +
               " objects.";
    }

    numbered_objects objects_;
    search_context context_;
    check_bounds bounds_;
    std::vector<search_part> parts_;
    value_numbers numbers_;  // of objects, by part
    std::map<std::int64_t, std::uint32_t> lanes_;
    std::vector<std::size_t> last_of_lane_;
    std::uint64_t steps_ = 0;
    std::size_t bytes_ = 0;      // of unfinished searches
    std::uint64_t reached_ = 0;  // of the last search
};

}  // namespace

std::uint64_t hash_of_state(const history_value& value) {
    std::uint64_t hash = mixed(value.is.index());
    if (const auto* flag = std::get_if<bool>(&value.is)) return mixed(hash ^ (*flag ? 1U : 0U));
    if (const auto* number = value.number()) return mixed(hash ^ hash_of_state(*number));
    if (const auto* text = value.text()) return mixed(hash ^ hash_of_state(*text));
    if (const auto* list = value.list()) {
        for (const history_value& each : *list) hash = mixed(hash ^ hash_of_state(each));
    }
    return hash;
}

check_outcome check_order(const model_family& family, kept_order order,
                          const client_history& operations, const check_bounds& bounds,
                          const search_options& options) {
    return order_check(family, order, operations, bounds, options).run();
}

}  // namespace partita::detail

namespace partita {

bool keeps_order(const client_history& operations, kept_order order,
                 const std::vector<std::size_t>& witness) {
    std::vector<bool> present(operations.size());
    std::map<std::int64_t, std::uint64_t> latest;  // invocation so far, by lane
    for (const std::size_t index : witness) {
        if (index >= operations.size() || present[index]) return false;
        present[index] = true;
        const client_operation& each = operations[index];
        const bool ok = each.outcome == response_kind::ok;
        std::uint64_t& last_invocation = latest[order == kept_order::process ? each.process : 0];
        if (each.outcome == response_kind::fail || (ok && each.responded < last_invocation))
            return false;
        last_invocation = std::max(last_invocation, each.invoked);
    }
    for (std::size_t index = 0; index < operations.size(); ++index) {
        if (operations[index].outcome == response_kind::ok && !present[index]) return false;
    }
    return true;
}

}  // namespace partita
