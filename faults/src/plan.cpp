#include <partita/faults/kind.hpp>
#include <partita/faults/plan.hpp>

#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>

namespace partita {
namespace {

bool holds(const std::vector<node_id>& nodes, node_id id) {
    return std::find(nodes.begin(), nodes.end(), id) != nodes.end();
}

bool is_order(fault_kind kind) {
    return kind == fault_kind::order || kind == fault_kind::local_order;
}

}  // namespace

std::span<const duration> fault_plan::sizes_of(fault_kind kind) const {
    const std::vector<duration>& overrides = sizes[static_cast<std::size_t>(kind)];
    return overrides.empty() ? row_of(kind).sizes : std::span<const duration>(overrides);
}

duration fault_plan::size_of(fault_kind kind) const {
    const auto all = sizes_of(kind);
    return all.empty() ? duration{0} : all.front();
}

bool fault_plan::reverses(fault_kind kind) const {
    const bool is_late =
        is_order(kind) || kind == fault_kind::delay || kind == fault_kind::reordering;
    return is_late && allows(kind) && sizes[static_cast<std::size_t>(kind)].empty();
}

bool fault_plan::includes(fault_kind kind) const {
    return allows(kind) || (is_order(kind) && reverses(fault_kind::delay));
}

bool fault_plan::covers(node_id id) const { return nodes.empty() || holds(nodes, id); }

fault_plan fault_plan::usual() {
    fault_plan plan;
    for (const fault_kind each : usual_fault_kinds()) (void)plan.allow(each);
    return plan;
}

bool fault_budget::permits(fault_kind kind, std::span<const node_id> targets) const {
    if (used_[static_cast<std::size_t>(kind)] >= plan_->most_of(kind)) return false;
    const auto new_count = std::count_if(targets.begin(), targets.end(),
                                         [&](node_id id) { return !holds(faulty_, id); });
    return new_count == 0 ||
           faulty_.size() + static_cast<std::size_t>(new_count) <= plan_->tolerance;
}

void fault_budget::take(fault_kind kind, std::span<const node_id> targets) {
    ++used_[static_cast<std::size_t>(kind)];
    for (const node_id id : targets) strike(id);
}

void fault_budget::strike(node_id id) {
    if (!holds(faulty_, id)) faulty_.push_back(id);
}

bool limits_nodes(const fault_plan& plan) {
    const auto& kinds = all_fault_kinds();
    return plan.tolerance != fault_plan::unbounded &&
           std::any_of(kinds.begin(), kinds.end(), [&](fault_kind each) {
               return plan.allows(each) && row_of(each).makes_faulty;
           });
}

std::string in_words(duration size) {
    if (size == until_quiet) return "until quiet";
    if (size == at_once) return "immediate restart";
    return size == duration{0} ? "permanent" : to_text(size);
}

namespace {

/// ` (one node or the smaller half; permanent, 5s)`.
std::string details_of(const fault_plan& plan, fault_kind kind) {
    std::string sizes;
    if (plan.reverses(kind)) {
        sizes = kind == fault_kind::order ? "after any later message of the node"
                                          : "after any later event of the node";
    } else {
        sizes = joined_names(plan.sizes_of(kind), [](duration it) { return in_words(it); });
    }
    const bool is_slow_only = kind == fault_kind::disk && plan.has_only_slow_disks;
    const std::string scope(is_slow_only ? "slow" : row_of(kind).scope);
    const std::string separator = scope.empty() || sizes.empty() ? "" : "; ";
    return scope.empty() && sizes.empty() ? "" : " (" + scope + separator + sizes + ")";
}

}  // namespace

std::string in_words(const fault_plan& plan, fault_kind kind, std::string_view qualifier) {
    const std::uint32_t limit = plan.most_of(kind);
    const std::string plural(row_of(kind).plural);
    if (limit == 0) return plural + " 0";
    return plural +
           (limit == fault_plan::unbounded ? " unbounded" : " <= " + std::to_string(limit)) +
           std::string(qualifier) + details_of(plan, kind);
}

std::string in_words(const fault_plan& plan) {
    std::string words;
    for (const fault_kind kind : all_fault_kinds()) {
        // Always report these two, the subject of many searches.
        const bool always = kind == fault_kind::omission || kind == fault_kind::crash;
        if (plan.allows(kind) || always)
            words += (words.empty() ? "" : ", ") + in_words(plan, kind);
    }
    if (limits_nodes(plan)) words += ", faulty nodes <= " + std::to_string(plan.tolerance);
    return words;
}

}  // namespace partita
