#include "runaway_watch.hpp"

#include <algorithm>
#include <span>

#include <partita/processes/call_log.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/causes.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/trials/test_parameters.hpp>

#include "tests/tests_actor.hpp"
#include "workload/cluster_workload.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// A look reads the whole history. Most recoveries end before the first.
constexpr std::uint64_t effort_per_look = 125'000;
/// About a second of real time. Less is not worth a side trial.
constexpr std::uint64_t stagnant_effort_min = 1'000'000;
/// Enough to poll every millisecond for ten minutes.
constexpr std::uint64_t affordable_effort = 16'000'000;
constexpr const char* side_trial_end = "the side trial has its answer";

/// Whether the user has said how long the recovery may take.
bool has_own_bound(const settings& parameters, duration bound) {
    const bool is_test =
        parameters.has(runner_parameter) && !parameters.is(runner_parameter, "none");
    return !parameters.is("recovers", "auto") && !(is_test && bound == short_test_bound);
}

}  // namespace

bool is_running_away(const stagnation& part, const undisturbed_facts& usual, duration bound) {
    constexpr std::uint64_t usual_trials = 20;
    // A server may have to do all its earlier work again, and copy it to others.
    constexpr std::uint64_t repetitions = 2;
    // Heartbeats go on while a correct system waits, and elections add to them.
    constexpr std::uint64_t usual_rates = 3;
    // A shorter trial is mostly the start of its programs, which says nothing about their rate.
    constexpr duration usual_time_min = 10s;
    if (usual.effort == 0 ||
        part.effort < std::max(stagnant_effort_min,
                               usual_trials * usual.effort + repetitions * part.earlier_effort))
        return false;
    const auto until_bound = [&](std::uint64_t effort, duration time) {
        return effort * static_cast<std::uint64_t>(bound / 1ms) /
               static_cast<std::uint64_t>(time / 1ms + 1);
    };
    return part.is_near_event_bound ||
           until_bound(part.effort, part.time) >
               std::max(
                   affordable_effort,
                   usual_rates * until_bound(usual.effort, std::max(usual.time, usual_time_min)));
}

runaway_watch::runaway_watch(live_trial& trial, const cluster_layout& cluster,
                             supervised_resources& shared, duration bound)
    : trial_(trial),
      cluster_(cluster),
      shared_(shared),
      lab_(*shared.lab),
      bound_(bound),
      is_patient_(has_own_bound(*shared.parameters, bound)),
      next_(shared.output) {
    const time_skip* const skip =
        lab_.task != nullptr && lab_.task->skip ? &*lab_.task->skip : nullptr;
    if (!trial.is_disturbed() || (lab_.task != nullptr && skip == nullptr)) return;
    next_look_ = skip != nullptr ? skip->effort : lab_.effort() + effort_per_look;
    shared_.output = this;
    shared_.between_events = [this, skip] {
        if (lab_.effort() < next_look_) return;
        if (skip != nullptr) return skip_time(*skip);
        look();
    };
}

runaway_watch::~runaway_watch() {
    shared_.between_events = nullptr;
    shared_.output = next_;
}

void runaway_watch::on_line(node_id id, std::string_view line, bool is_workload) {
    constexpr std::size_t wordings_max = 1'024;
    constexpr std::size_t quoted_bytes_max = 200;
    if (next_ != nullptr) next_->on_line(id, line, is_workload);
    if (!mark_) return;
    const std::pair key(id, wording_of(line));
    if (lines_.size() == wordings_max && !lines_.contains(key)) return;
    repeated_line& entry = lines_[key];
    if (++entry.count == 1) entry.text = without_controls(line, quoted_bytes_max);
}

std::uint64_t runaway_watch::progress() {
    notes_.advance([this](const trace& log, const traced_event& event) {
        const auto tests = note_in<test_run_end>(log, event);
        // Tests also end when Partita stops them.
        if ((note_in<program_exit>(log, event) && !cluster_.host_of(event.node).runs_tests) ||
            note_in<server_ready>(log, event) || note_in<command_end>(log, event) ||
            (tests && tests->failed_tests.empty()))
            ++milestones_;
    });
    std::uint64_t total = milestones_ + shared_.successes;
    for (const function_outcomes& each : printed_operations(trial_.trace())) total += each.ok;
    for (const auto& [name, counts] : shared_.operation_counts) total += counts.ok;
    return total;
}

void runaway_watch::look() {
    // The clients of a workload pause for this long between two attempts.
    constexpr duration last_attempt_time = 40s;
    constexpr std::uint64_t skip_effort_max = 8'000'000;
    const std::uint64_t effort = lab_.effort();
    const time_point now = trial_.control()->now();
    next_look_ = effort + effort_per_look;
    const current_faults faults = shared_.faults();
    if (const std::uint64_t count = progress();
        !mark_ || count != mark_->progress || faults.has_any || faults.last_change > mark_->time) {
        mark_ = {.progress = count,
                 .effort = effort,
                 .time = now,
                 .system_calls = shared_.system_calls,
                 .logged_calls = shared_.calls ? shared_.calls->calls.size() : 0};
        return lines_.clear();
    }
    const stagnation part{.effort = effort - mark_->effort,
                          .time = now - mark_->time,
                          .earlier_effort = mark_->effort,
                          .is_near_event_bound = lab_.is_near_event_bound()};
    // Where the user has allowed the time, a cut only spares the rest of the events.
    if (is_patient_ && !part.is_near_event_bound && part.effort < 2 * affordable_effort) return;
    if (mark_->awaits_timer || part.effort < stagnant_effort_min || part.time >= bound_) return;
    const undisturbed_facts usual = lab_.undisturbed({});
    if (!is_running_away(part, usual, bound_)) return;
    const duration time_left = bound_ - part.time;
    const duration margin =
        std::min<duration>(cluster_.workload ? last_attempt_time : 1s, time_left / 4);
    mark_->awaits_timer =
        lab_.progresses_after({effort, std::min(part.effort, skip_effort_max), time_left - margin});
    if (!mark_->awaits_timer) throw describe(part, usual);
}

/// The machines halt whenever their effort is ahead of their time. The leaps are short, because a
/// system may count the ticks of a timer, and gets only one in each.
void runaway_watch::skip_time(const time_skip& skip) {
    constexpr std::int64_t parts = 10'000;
    const time_point now = trial_.control()->now();
    // All machines must have handled the events that were due in the last leap.
    if (mark_ && now <= leap_end_) return;
    const std::uint64_t effort = lab_.effort();
    if (!mark_) mark_ = {.progress = progress(), .effort = effort, .time = now};
    // After the last leap, clients may need a while for their next attempt.
    const bool is_over = effort > skip.effort + skip.effort_max + skip.effort_max / 4;
    if (is_over || effort >= mark_->effort + effort_per_look) {
        mark_->effort = effort;
        lab_.task->has_progressed = progress() != mark_->progress;
        if (is_over || lab_.task->has_progressed) throw bound_reached{side_trial_end};
    }
    next_look_ = effort + skip.effort_max / parts;
    const auto part = static_cast<std::int64_t>((effort - skip.effort) * parts / skip.effort_max);
    leap_end_ = later(mark_->time, skip.length / parts * std::min(part, parts));
    if (leap_end_ <= now) return;
    // The clients of a workload must keep their timeouts.
    const auto is_halted = [this](const cluster_host& it) {
        return !cluster_.workload || it.address.node != cluster_.workload->host.node;
    };
    lab_.halt(nodes_where(cluster_, is_halted), leap_end_ - now);
}

void runaway_watch::note_end(bool has_given_up) {
    if (lab_.task == nullptr || !mark_) return;
    lab_.task->has_progressed = !has_given_up || progress() != mark_->progress;
    throw bound_reached{side_trial_end};
}

runaway runaway_watch::describe(const stagnation& part, const undisturbed_facts& usual) const {
    std::map<node_id, std::uint64_t> calls = shared_.system_calls;
    for (const auto& [id, count] : mark_.value().system_calls) calls[id] -= count;
    // The machines that Partita adds have no program of their own.
    const std::vector<node_id> machines = nodes_where(cluster_, [this](const cluster_host& it) {
        return (it.is_node() || it.role == host_role::server || it.role == host_role::client ||
                it.role == host_role::final_client) &&
               (!cluster_.workload || it.address.node != cluster_.workload->host.node);
    });
    const node_id busiest = std::ranges::max(machines, {}, [&](node_id it) { return calls[it]; });
    return {busiest,
            "after the faults, the programs did " + std::to_string(part.effort / usual.effort) +
                " times the work of a whole trial without faults within " +
                time_in_words(std::chrono::ceil<std::chrono::seconds>(part.time)) +
                ", but no client made progress, even with the clocks advanced to " +
                time_in_words(bound_) + repetitions() + "; " + cluster_.name_of(busiest) +
                " made " + counted(calls[busiest], "system call"),
            !is_patient_};
}

/// The most frequent of the lines of output and of the calls between services.
std::string runaway_watch::repetitions() const {
    constexpr std::size_t lines_max = 3;
    constexpr std::uint64_t count_min = 10;
    std::vector<std::pair<std::uint64_t, std::string>> phrases;
    phrases.reserve(lines_.size());
    for (const auto& [key, line] : lines_)
        phrases.emplace_back(line.count,
                             cluster_.name_of(key.first) + " printed `" + line.text + "`");
    std::map<std::string, std::uint64_t> calls;
    if (shared_.calls) {
        for (const logged_call& each :
             std::span(shared_.calls->calls).subspan(mark_.value().logged_calls))
            ++calls[cluster_.name_of(each.caller) + " sent `" + each.name + "` to " +
                    cluster_.name_of(each.callee)];
    }
    for (const auto& [text, count] : calls) phrases.emplace_back(count, text);
    std::ranges::sort(phrases, std::greater{});
    phrases.resize(std::min(phrases.size(), lines_max));
    std::string text;
    for (const auto& [count, phrase] : phrases) {
        if (count >= count_min) text += "; " + phrase + " " + counted(count, "time");
    }
    return text;
}

}  // namespace partita::detail
