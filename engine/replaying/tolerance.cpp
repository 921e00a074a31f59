#include <engine/replaying/tolerance.hpp>

#include <algorithm>
#include <set>
#include <variant>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/trials/cluster_offer.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::engine {
namespace {

/// Follows the steps of a schedule.
class faulty_nodes {
   public:
    explicit faulty_nodes(const application& app) : app_(app) {}

    void take(const step& each) {
        if (const auto* const fault = std::get_if<fault_step>(&each)) take(*fault);
        if (const auto* const request = std::get_if<command>(&each)) take(*request);
        if (std::holds_alternative<await_step>(each)) changing_.clear();
    }
    [[nodiscard]] fault_overlap largest() const { return largest_; }

   private:
    void take(const fault_step& words) {
        const result<read_fault> fault = parse_fault(app_, words);
        if (!fault) return;
        std::erase_if(open_, [&](const read_fault& it) {
            return words.name == "resolve_all" || it.ending().words == words ||
                   (words.name == "heal" && it.kind == fault_kind::partition);
        });
        if (fault->ends || words.name == "resolve_all" || words.name == "heal" ||
            !row_of(fault->kind).makes_faulty)
            return;
        open_.push_back(*fault);
        count();
    }
    void take(const command& request) {
        const bool awaits_servers = request.name == detail::ready_step_name ||
                                    request.name == detail::verify_command ||
                                    request.name == detail::reads_command;
        if (awaits_servers && open_.empty()) unready_.clear();
        if (!app_.cluster_offer || !app_.cluster_offer->changed_node) return;
        const std::optional<node_id> node = app_.cluster_offer->changed_node(request);
        if (!node) return;
        changing_.insert(*node);
        count();
        if (!request.background) changing_.clear();
    }
    void count() {
        std::set<node_id> lasting = changing_;
        for (const read_fault& each : open_) {
            for (const node_id node : each.faulty()) {
                lasting.insert(node);
                unready_.insert(node);
            }
        }
        // A change ends only when its node is ready.
        std::set<node_id> unready = unready_;
        unready.insert(changing_.begin(), changing_.end());
        largest_.lasting = std::max(largest_.lasting, lasting.size());
        largest_.unready = std::max(largest_.unready, unready.size());
    }

    const application& app_;
    std::vector<read_fault> open_;
    std::set<node_id> changing_;
    std::set<node_id> unready_;
    fault_overlap largest_;
};

}  // namespace

fault_overlap overlap_of(const application& app, const schedule& input) {
    faulty_nodes nodes(app);
    for (const step& each : input.steps) nodes.take(each);
    return nodes.largest();
}

tolerating_runner::tolerating_runner(runner& next, const application& app,
                                     const std::optional<fault_plan>& plan, const schedule& failing)
    : filtering_runner(next), app_(app) {
    if (!plan || plan->allows_full_stop || !app.file) return;
    const fault_overlap own = overlap_of(app, failing);
    const std::size_t tolerance = plan->tolerance;
    overlap_max_ = {std::max(own.lasting, tolerance), std::max(own.unready, tolerance)};
}

runner::sink tolerating_runner::filtered(std::span<const trial_request> requests,
                                         const sink& callback) {
    return [this, requests, &callback](std::size_t index, const trial_report& report) {
        if (!overlap_max_ || report.verdict == verdict::holds) return callback(index, report);
        const fault_overlap overlap = overlap_of(app_, *requests[index].base);
        if (overlap.lasting <= overlap_max_->lasting && overlap.unready <= overlap_max_->unready)
            return callback(index, report);
        callback(index, without_failure(report));
    };
}

}  // namespace partita::engine
