#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <partita/faults/plan.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/run.hpp>

/// The outcomes of a crash at any moment, and of a message that arrives after any event: by brute
/// force over run(), and by the exhaustive search that claims to cover them.
namespace partita::test {

/// The result of a trial as one line; trials with equal lines have the same outcome.
using outcome_text = std::function<std::string(const outcome&)>;

/// A schedule that leads to an outcome, and the kind of moment at which its fault happens.
struct example {
    std::string kind;
    partita::schedule schedule;
};
/// Outcomes, with one example for each.
using outcome_map = std::map<std::string, example>;

/// `steps` with `inserted` at that time: after all events up to then, or, with `before_steps`,
/// before the steps of the same instant. Requires: only `wait` steps take time.
[[nodiscard]] inline std::vector<step> insert_at(duration moment, bool before_steps,
                                                 const std::vector<step>& steps,
                                                 const std::vector<step>& inserted) {
    std::vector<step> result;
    duration elapsed{0};
    bool done = false;
    const auto insert = [&] {
        result.emplace_back(wait_step{moment - elapsed});
        result.insert(result.end(), inserted.begin(), inserted.end());
        elapsed = moment;
        done = true;
    };
    for (const step& each : steps) {
        const auto* const wait = std::get_if<wait_step>(&each);
        if (wait == nullptr) {
            result.push_back(each);
            continue;
        }
        const duration end = elapsed + wait->duration;
        if (!done && (end > moment || (before_steps && end == moment))) insert();
        if (end > elapsed) result.emplace_back(wait_step{end - elapsed});
        elapsed = end;
    }
    if (!done) insert();
    return result;
}

/// Crashes each node, and restarts it at once, between any two events of the undisturbed trial.
/// Within one instant only messages between nodes can be distinguished: schedules cannot express a
/// crash inside a handler, or between two timers of one instant.
class crash_moments {
   public:
    crash_moments(const application& target, const schedule& base, outcome_text text)
        : target_(target), base_(base), text_(std::move(text)) {
        const outcome undisturbed = partita::run(target, base);
        undisturbed_ = text_(undisturbed);
        for (const traced_event& each : undisturbed.trace.events()) {
            const duration moment = each.at.time_since_epoch();
            active_nodes_[moment].insert(each.node);
            if (each.kind == event_kind::invoke) command_times_.insert(moment);
            if (each.kind == event_kind::deliver && each.ordinal != 0)
                arrivals_[{moment, each.node}].push_back(message_label(each));
        }
    }

    /// Call once.
    [[nodiscard]] outcome_map run() {
        outcomes_.emplace(undisturbed_, example{"undisturbed", base_});
        const std::vector<node_id> nodes =
            nodes_of(settings_of(target_, base_.application).value());
        // An outcome is listed under the first kind that leads to it: the simplest comes first.
        for (const node_id node : nodes) {
            for (const auto& [moment, active] : active_nodes_) {
                if (active.contains(node)) crash_after_own_event(node, moment);
            }
        }
        for (const node_id node : nodes) {
            for (const auto& [moment, active] : active_nodes_) {
                if (!active.contains(node))
                    crash("crash after an event of another node", node, moment, false, {});
            }
            for (const duration moment : command_times_)
                crash("crash just before a command", node, moment, true, {});
        }
        return std::move(outcomes_);
    }

    /// Schedules that differ from the undisturbed one in waits only, but not in what they lead to.
    /// Empty unless the application depends on more than the times of its steps.
    [[nodiscard]] const std::vector<schedule>& unfaithful() const { return unfaithful_; }

   private:
    void crash_after_own_event(node_id node, duration moment) {
        const bool starts = moment == duration{0};
        crash(starts ? "crash after the start" : "crash after an event of the node", node, moment,
              false, {});
        const auto together = arrivals_.find({moment, node});
        if (together == arrivals_.end()) return;
        // Between messages of one instant: the later ones arrive 1 ns later.
        const std::vector<std::string>& labels = together->second;
        for (std::size_t first = 1; first < labels.size(); ++first) {
            std::vector<deviation> delays;
            for (std::size_t each = first; each < labels.size(); ++each)
                delays.push_back({"reorder", site_label(labels[each]), {"by", "1ns"}});
            crash("crash between messages of one instant", node, moment, false, delays);
        }
    }

    void crash(const char* kind, node_id node, duration moment, bool before_steps,
               const std::vector<deviation>& delays) {
        schedule attempt = base_;
        attempt.deviations.insert(attempt.deviations.end(), delays.begin(), delays.end());
        attempt.steps = insert_at(moment, before_steps, base_.steps, {});
        if (outcome_of(attempt) != undisturbed_) {
            // Two causes that meet in one instant may swap when one of them is 1 ns late.
            if (delays.empty()) unfaithful_.push_back(attempt);
            return;
        }
        attempt.steps =
            insert_at(moment, before_steps, base_.steps,
                      {fault_step{"crash", {node.name()}}, fault_step{"restart", {node.name()}}});
        outcomes_.try_emplace(outcome_of(attempt), example{kind, attempt});
    }

    [[nodiscard]] std::string outcome_of(const schedule& attempt) {
        const run_options notes_only{.detail = trace_detail::notes, .record_sites = false};
        return text_(partita::run(target_, attempt, notes_only, space_));
    }

    const application& target_;
    const schedule& base_;
    outcome_text text_;
    std::string undisturbed_;
    std::map<duration, std::set<node_id>> active_nodes_;  // at each time of an event
    std::set<duration> command_times_;
    std::map<std::pair<duration, node_id>, std::vector<std::string>> arrivals_;
    outcome_map outcomes_;
    std::vector<schedule> unfaithful_;
    workspace space_;
};

/// Makes each message of the undisturbed trial late, so that it arrives right after each later
/// event of its destination: once with all that follows it in its lane (`delay`), once alone
/// (`reorder`). What happens there before it arrives does not depend on when it arrives. One trial
/// in which it arrives last therefore shows all these events, including timers that only fire
/// because it is late.
class late_messages {
   public:
    late_messages(const application& target, const schedule& base, outcome_text text)
        : target_(target), base_(base), text_(std::move(text)) {}

    /// Call once.
    [[nodiscard]] outcome_map run() {
        const outcome undisturbed = partita::run(target_, base_);
        outcomes_.emplace(text_(undisturbed), example{"undisturbed", base_});
        // An outcome is listed under the first kind that leads to it.
        for (const char* verb : {"delay", "reorder"}) {
            for (const traced_event& each : undisturbed.trace.events()) {
                if (each.kind == event_kind::deliver && each.ordinal != 0) try_all(verb, each);
            }
        }
        return std::move(outcomes_);
    }

   private:
    static constexpr duration last = std::chrono::minutes(10);

    void try_all(const std::string& verb, const traced_event& message) {
        const outcome trial = late_by(last, verb, message, "all other events", trace_detail::full);
        std::map<duration, event_kind> later_events;  // the last one of each instant
        for (const traced_event& each : trial.trace.events()) {
            const duration time = each.at - message.at;
            const bool counts = each.kind == event_kind::deliver || each.kind == event_kind::fire ||
                                each.kind == event_kind::invoke || each.kind == event_kind::respond;
            if (counts && each.node == message.node && time >= duration{0} && time < last)
                later_events[time] = each.kind;
        }
        for (const auto& [time, kind] : later_events) {
            (void)late_by(time + duration{1}, verb, message,
                          "a later '" + std::string(to_text(kind)) + "'", trace_detail::notes);
        }
    }

    outcome late_by(duration time, const std::string& verb, const traced_event& message,
                    const std::string& predecessor, trace_detail detail) {
        schedule attempt = base_;
        attempt.deviations.push_back(
            {verb, site_label(message_label(message)), {"by", to_text(time)}});
        outcome trial =
            partita::run(target_, attempt, {.detail = detail, .record_sites = false}, space_);
        outcomes_.try_emplace(text_(trial), example{verb + " until after " + predecessor, attempt});
        return trial;
    }

    const application& target_;
    const schedule& base_;
    outcome_text text_;
    outcome_map outcomes_;
    workspace space_;
};

/// Runs the trials of a search, and collects the outcomes of their schedules.
class outcome_collector final : public runner {
   public:
    outcome_collector(const application& target, const fault_plan& plan, outcome_text text)
        : target_(target), trials_(target, plan), text_(std::move(text)) {}

    void run(std::span<const trial_request> requests, const sink& done) override {
        const run_options notes_only{.detail = trace_detail::notes, .record_sites = false};
        trials_.run(requests, [&](std::size_t index, const trial_report& report) {
            const schedule attempt = trials_.describe(requests[index]);
            if (!report.vain)
                outcomes_.insert(text_(partita::run(target_, attempt, notes_only, space_)));
            done(index, report);
        });
    }
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return trials_.describe(request);
    }
    [[nodiscard]] std::size_t batch_size() const override { return trials_.batch_size(); }
    [[nodiscard]] const std::set<std::string>& outcomes() const { return outcomes_; }

   private:
    const application& target_;
    local_runner trials_;
    outcome_text text_;
    std::set<std::string> outcomes_;
    workspace space_;
};

/// The outcomes that the exhaustive search reaches with at most this many deviations.
[[nodiscard]] inline std::set<std::string> outcomes_by_search(const application& target,
                                                              const schedule& base,
                                                              const fault_plan& plan,
                                                              const outcome_text& text,
                                                              std::uint32_t deviations = 1) {
    outcome_collector trials(target, plan, text);
    (void)exhaust_dynamic(trials, base, {.decisions_max = deviations});
    return trials.outcomes();
}

}  // namespace partita::test
