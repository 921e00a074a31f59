#include <engine/replaying/tolerance.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <variant>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/placement.hpp>
#include <partita/trials/cluster_offer.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::engine {
namespace {

/// A deviation that has made nodes faulty.
struct site_fault {
    fault_kind kind{};
    std::vector<node_id> nodes;
    duration end = duration::max();  ///< unless a step ends it earlier
};

bool makes_faulty(const result<site_action>& action) {
    return action && action->form->at_node() && row_of(action->kind).makes_faulty;
}

/// By the time at which they began.
std::multimap<duration, site_fault> site_faults_of(const schedule& input,
                                                   const trial_report& report) {
    const std::vector<duration>& times = report.tally.timeline.deviation_times;
    const std::size_t count = std::min({input.deviations.size(), report.met.size(), times.size()});
    std::multimap<duration, site_fault> all;
    for (std::size_t index = 0; index < count; ++index) {
        const deviation& line = input.deviations[index];
        const result<site_action> action = parse_action(line);
        if (!report.met[index] || !makes_faulty(action)) continue;
        site_fault fault{action->kind, {node_id(line.site.parts().node())}};
        for (const auto& group : action->arguments.groups)
            fault.nodes.insert(fault.nodes.end(), group.begin(), group.end());
        if (const std::optional<duration> length = length_of(*action))
            fault.end = later(time_point(times[index]), *length).time_since_epoch();
        all.emplace(times[index], std::move(fault));
    }
    return all;
}

bool is_named(const step& each, std::string_view name) {
    const auto* const request = std::get_if<command>(&each);
    return request != nullptr && request->name == name;
}

/// Unlike `reads`, which leaves out a server that has a fault.
bool awaits_all_servers(const step& each) {
    return is_named(each, detail::ready_step_name) || is_named(each, detail::verify_command);
}

bool awaits_servers(const step& each) {
    return awaits_all_servers(each) || is_named(each, detail::reads_command);
}

/// A restart ends each kind of fault that leaves a node down.
bool end_alike(fault_kind one, fault_kind other) {
    const node_impact impact = row_of(one).impact;
    return one == other || (impact != node_impact::none && impact == row_of(other).impact);
}

/// Follows the faults of a trial in their order.
class faulty_nodes {
   public:
    faulty_nodes(const application& app, std::multimap<duration, site_fault> at_sites)
        : app_(app), coming_(std::move(at_sites)) {}

    /// Begins and ends the faults at sites until then.
    void advance_to(duration time) {
        while (!coming_.empty() && coming_.begin()->first < time) {
            auto next = coming_.extract(coming_.begin());
            pass_time(next.key());
            at_sites_.push_back(std::move(next.mapped()));
            count();
        }
        pass_time(time);
    }
    void take(const step& each, duration begin, duration end) {
        advance_to(begin);
        // A fault at a site cuts such a step short.
        const bool is_disturbed =
            awaits_all_servers(each) && !coming_.empty() && coming_.begin()->first <= end;
        if (awaits_all_servers(each)) advance_to(end);
        if (awaits_servers(each) && open_.empty() && at_sites_.empty() && !is_disturbed)
            unready_.clear();
        if (const auto* const fault = std::get_if<fault_step>(&each)) take(*fault);
        if (const auto* const request = std::get_if<command>(&each)) take(*request);
        if (std::holds_alternative<await_step>(each)) changing_.clear();
    }
    [[nodiscard]] fault_overlap largest() const { return largest_; }

   private:
    void pass_time(duration time) {
        now_ = time;
        note_faulty();
        std::erase_if(at_sites_, [&](const site_fault& it) { return it.end <= time; });
    }
    /// Returns the nodes of the faults that have not been removed.
    std::set<node_id> note_faulty() {
        std::set<node_id> nodes;
        const auto note = [&](const std::vector<node_id>& faulty, duration end) {
            nodes.insert(faulty.begin(), faulty.end());
            for (const node_id each : faulty) {
                // The times of a set-up are negative.
                duration& last = unready_.try_emplace(each, duration::min()).first->second;
                last = std::max(last, std::min(end, now_));
            }
        };
        for (const read_fault& each : open_) note(each.faulty(), now_);
        for (const site_fault& each : at_sites_) note(each.nodes, each.end);
        return nodes;
    }
    void take(const fault_step& words) {
        const result<read_fault> fault = parse_fault(app_, words);
        if (!fault) return;
        const auto is_lifted = [&](fault_kind kind) {
            return words.name == "resolve_all" ||
                   (words.name == "heal" && kind == fault_kind::partition);
        };
        std::erase_if(open_, [&](const read_fault& it) {
            return is_lifted(it.kind) || it.ending().words == words;
        });
        std::erase_if(at_sites_, [&](const site_fault& it) {
            return is_lifted(it.kind) || (fault->ends && end_alike(fault->kind, it.kind) &&
                                          it.nodes.front() == fault->arguments.node);
        });
        if (fault->ends || words.name == "resolve_all" || words.name == "heal" ||
            !row_of(fault->kind).makes_faulty)
            return;
        open_.push_back(*fault);
        count();
        if (fault->kind == fault_kind::kill_child) open_.pop_back();  // no step ends it
    }
    void take(const command& request) {
        if (!app_.cluster_offer || !app_.cluster_offer->changed_node) return;
        const std::optional<node_id> node = app_.cluster_offer->changed_node(request);
        if (!node) return;
        changing_.insert(*node);
        count();
        if (!request.background) changing_.clear();
    }
    void count() {
        std::set<node_id> lasting = note_faulty();
        lasting.insert(changing_.begin(), changing_.end());
        largest_.lasting = std::max(largest_.lasting, lasting.size());
        // A change ends only when its node is ready.
        std::map<node_id, duration> unready = unready_;
        for (const node_id each : changing_) unready[each] = now_;
        std::multiset<duration> spans;
        for (const auto& [node, end] : unready) spans.insert(now_ - end);
        largest_.spans.resize(std::max(largest_.spans.size(), spans.size()), duration::max());
        std::ranges::transform(spans, largest_.spans, largest_.spans.begin(), std::ranges::min);
    }

    const application& app_;
    std::multimap<duration, site_fault> coming_;
    std::vector<site_fault> at_sites_;
    std::vector<read_fault> open_;
    std::set<node_id> changing_;
    std::map<node_id, duration> unready_;  // when each was last faulty
    duration now_{0};
    fault_overlap largest_;
};

bool is_within(std::size_t tolerance, const fault_overlap& first, const fault_overlap& it) {
    for (std::size_t index = tolerance; index < it.spans.size(); ++index) {
        if (index >= first.spans.size() || it.spans[index] < first.spans[index]) return false;
    }
    return it.lasting <= std::max(tolerance, first.lasting);
}

}  // namespace

fault_overlap overlap_of(const application& app, const schedule& input) {
    return overlap_of(app, input, {});
}

fault_overlap overlap_of(const application& app, const schedule& input,
                         const trial_report& report) {
    const std::vector<duration>& times = report.tally.timeline.step_times;
    // With times, only the steps that the trial has reached count.
    const std::size_t count =
        times.empty() ? input.steps.size() : std::min(input.steps.size(), times.size());
    const duration end = report.virtual_time + duration{1};
    const auto begin_of = [&](std::size_t index) {
        return index < times.size() ? times[index] : end;
    };
    faulty_nodes nodes(app, site_faults_of(input, report));
    for (std::size_t index = 0; index < count; ++index)
        nodes.take(input.steps[index], begin_of(index), begin_of(index + 1));
    nodes.advance_to(end);
    return nodes.largest();
}

tolerating_runner::tolerating_runner(runner& next, const application& app,
                                     const std::optional<fault_plan>& plan, const schedule& failing,
                                     const trial_report& report)
    : filtering_runner(next), app_(app) {
    if (!plan || plan->allows_full_stop || !app.file) return;
    limits_ = {plan->tolerance, overlap_of(app, failing), overlap_of(app, failing, report)};
    // Where a search has no step that waits for the servers, it expects no time of recovery.
    if (app.cluster_offer ? !app.cluster_offer->ready_step : app.prologue == nullptr)
        std::ranges::fill(limits_->of_all.spans, duration{0});
}

std::vector<trial_request> tolerating_runner::with_times(
    std::span<const trial_request> requests) const {
    std::vector<trial_request> all(requests.begin(), requests.end());
    for (trial_request& each : all) {
        if (limits_ && each.what == wanted::verdict) each.what = wanted::sites;
    }
    return all;
}

runner::sink tolerating_runner::filtered(std::span<const trial_request> requests,
                                         const sink& callback) {
    return [this, requests, &callback](std::size_t index, const trial_report& report) {
        if (!limits_ || report.verdict == verdict::holds) return callback(index, report);
        const schedule& input = *requests[index].base;
        if (is_within(limits_->tolerance, limits_->of_steps, overlap_of(app_, input)) &&
            is_within(limits_->tolerance, limits_->of_all, overlap_of(app_, input, report)))
            return callback(index, report);
        callback(index, without_failure(report));
    };
}

}  // namespace partita::engine
