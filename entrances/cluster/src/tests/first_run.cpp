// The run of the tests under the faults, and the verdict on its calls.

#include <algorithm>
#include <chrono>

#include <partita/runtime/node.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "call_review.hpp"
#include "disk_errors.hpp"
#include "noted_failures.hpp"
#include "recovery/recovery.hpp"
#include "side_modes.hpp"
#include "test_lines.hpp"
#include "test_phases.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// Tests that get no data for this long are stuck.
constexpr duration silence_max = 2min;

/// What a mistake means for the trial.
struct call_verdict {
    call_check check = call_check::no_timeout;
    std::string kind;
    std::string explanation;
    std::optional<excuse> listed_as{};  ///< set if too many correct programs have it
};

call_verdict verdict_on(const call_finding& finding, const call_log& log,
                        const cluster_layout& cluster, duration bound) {
    using enum call_mistake;
    const logged_call& call = log.calls[finding.call];
    const std::string& caller = cluster.name_of(call.caller);
    const std::string request = "`" + log.calls[finding.request].name + "`";
    const std::string own_call = "`" + call.name + "` to " + cluster.name_of(call.callee);
    const std::string unanswered =
        caller + " did not answer " + request + " within " + time_in_words(bound);
    const std::string repeated = "within one " + request + ", " + caller + " sent " + own_call +
                                 " " + counted(finding.attempts, "time");
    const bool is_http = call.protocol == request_protocol::http;
    const auto listed_if = [](bool condition, excuse id) {
        return condition ? std::optional(id) : std::nullopt;
    };
    if (finding.mistake == no_timeout) {
        // Most drivers of databases have none by default.
        return {call_check::no_timeout, "request never ends",
                unanswered + ", because its call " + own_call + " has no timeout",
                listed_if(!is_http, excuse::untimed_query)};
    }
    if (finding.mistake == client_timeout) {
        return {call_check::no_timeout, "request never ends",
                "after a fault at its call " + own_call + ", " + caller + " did not answer " +
                    request + " until its client gave up",
                excuse::client_timeout};
    }
    if (finding.mistake == never_answered) {
        return {call_check::no_timeout, "request never ends",
                unanswered + " after its call " + own_call + " had failed",
                listed_if(!is_http, excuse::untimed_query)};
    }
    if (finding.mistake == tight_loop || finding.mistake == quick_retry) {
        return {call_check::retries, "retries without a pause", repeated + " without a pause",
                listed_if(finding.mistake == quick_retry, excuse::quick_retry)};
    }
    if (finding.mistake == endless_retries) {
        return {call_check::retries, "retries without an end", repeated + ", and had not given up"};
    }
    // Writing the same again is no second effect, and only HTTP says which calls do that.
    return {call_check::effect_twice, "effect twice",
            repeated + ". A reply was lost or became an error, and the data on " +
                cluster.name_of(finding.changed_node.value()) + " changed twice",
            listed_if(finding.mistake == written_twice || !is_http || call.is_idempotent,
                      excuse::repeated_change)};
}

class first_run {
   public:
    first_run(live_trial& trial, const cluster_layout& cluster, duration bound)
        : trial_(trial),
          control_(*trial.control()),
          cluster_(cluster),
          shared_(resources_of(trial, cluster)),
          bound_(bound),
          running_(cluster.test_nodes()),
          has_faults_(trial.is_disturbed() && control_.last_fault() != time_point{}),
          calm_since_(control_.now()) {}

    bool run() {
        if (const auto count = interruption_in(*shared_.parameters)) interrupt_after(*count);
        for (duration pause = 250ms;; pause = std::min<duration>(2 * pause, pause_max())) {
            read_notes();
            // The rest of the recovery sees that too.
            if (has_failed_exit_) return true;
            if (trial_.is_disturbed() && !judge_calls()) return false;
            end_faults_if_due();
            if (running_.empty() && !is_waiting_) return judge_tests();
            // Only a client that leaves shows whether a service then cancels its call.
            if (is_hung_ ? is_silent() : !is_waiting_ && is_overdue())
                request<stop_tests>(trial_, running_);
            wait_in_pieces(trial_, pause);
        }
    }

    /// Only the numbers of attempts and of effects can look different now.
    bool judge_again(const later_positions& runs) {
        using enum call_mistake;
        std::optional<call_review> review = review_of_calls({.calm_position = runs.passing});
        if (!review) return true;
        constexpr std::array counted_mistakes{tight_loop, quick_retry, endless_retries,
                                              synced_twice};
        std::erase_if(review->findings, [&](const call_finding& it) {
            return std::ranges::count(counted_mistakes, it.mistake) == 0 ||
                   shared_.calls->calls[it.call].begin.position >= runs.first;
        });
        return judge(review->findings);
    }

   private:
    [[nodiscard]] duration pause_max() const { return is_waiting_ ? 8s : 1s; }

    void interrupt_after(std::uint64_t count) {
        std::size_t next = 0;  // in the log
        (void)control_.run_until(
            [&] {
                read_notes();
                for (; shared_.calls && next < shared_.calls->calls.size() && count != 0; ++next)
                    count -= cluster_.host_of(shared_.calls->calls[next].caller).runs_tests ? 1 : 0;
                return count == 0 || running_.empty();
            },
            bound_);
        request<stop_tests>(trial_, running_);
    }

    void read_notes() {
        notes_.advance([this](const trace& log, const traced_event& event) {
            const auto end = note_in<program_exit>(log, event);
            if (!end) return;
            std::erase(running_, event.node);
            has_failed_exit_ =
                has_failed_exit_ || (end->is_failure && control_.has_property("exits"));
        });
    }

    /// The faults of the steps end at once, as they do with any client.
    void end_faults_if_due() {
        const time_point now = control_.now();
        const std::size_t count = control_.deviations_met();
        if (std::exchange(deviations_met_, count) != count && !std::exchange(has_faults_, true))
            faults_end_ = later(now, std::chrono::seconds(late_fault_seconds_max));
        if (is_waiting_) calm_since_ = now;
        if (has_faults_ && now >= faults_end_ &&
            !(is_waiting_ && shared_.faults().has_only_errors)) {
            control_.allow_deviations(false);
            trial_.take("fault resolve_all");
            control_.allow_deviations(true);
            has_faults_ = false;
            calm_since_ = now;
        }
        if (supervisor_.has_impaired(impaired_time_max)) supervisor_.restart_impaired();
    }

    [[nodiscard]] time_point last_data_or(time_point earliest) const {
        for (const node_id each : running_) {
            if (const auto data = shared_.last_data.find(each); data != shared_.last_data.end())
                earliest = std::max(earliest, data->second);
        }
        return earliest;
    }

    [[nodiscard]] bool is_silent() const {
        return control_.now() - last_data_or(hung_since_) > std::min(silence_max, bound_ / 2);
    }

    /// A test without a timeout of its own may wait for a reply that a fault has lost.
    [[nodiscard]] bool is_overdue() const {
        const bool is_stuck =
            trial_.is_disturbed() && control_.now() - last_data_or(calm_since_) > silence_max;
        return !has_faults_ && (is_stuck || control_.now() - calm_since_ > bound_);
    }

    /// Nothing if the tests have made no call.
    [[nodiscard]] std::optional<std::uint64_t> first_call_position() const {
        const std::vector<node_id> testers = cluster_.test_nodes();
        for (const logged_call& each : shared_.calls->calls) {
            if (std::ranges::count(testers, each.caller) != 0) return each.begin.position;
        }
        return std::nullopt;
    }

    [[nodiscard]] bool has_lost_power(node_id id) const {
        const node* const machine = control_.find(id);
        return machine == nullptr || machine->incarnation() != 1;
    }

    /// Nothing if there are no calls to judge.
    std::optional<call_review> review_of_calls(review_times times) {
        const std::optional<std::uint64_t> first =
            shared_.calls ? first_call_position() : std::nullopt;
        if (!first || !control_.has_property(calls_property)) return std::nullopt;
        const call_log& log = *shared_.calls;
        times.first_position = *first;
        times.now = control_.now();
        times.bound = bound_;
        call_review review = review_calls(log, times);
        if (!review.polled_call) return review;
        call_review judged = review_calls(log, times, poller_rule::judged);
        if (!shared_.excuses.grant(excuse::poller,
                                   call_text(cluster_, log.calls[*review.polled_call])))
            return judged;
        // A poller explains the number of calls. It does not explain a request without an answer.
        review.is_waiting = review.is_waiting || judged.is_waiting;
        review.is_hung = review.is_hung || judged.is_hung;
        for (const call_finding& each : judged.findings) {
            const logged_call& request = log.calls[each.request];
            if ((each.mistake == call_mistake::no_timeout ||
                 each.mistake == call_mistake::never_answered) &&
                !request.is_accepted && std::ranges::count(review.findings, each) == 0)
                review.findings.push_back(each);
        }
        return review;
    }

    bool judge_calls() {
        const std::optional<call_review> review = review_of_calls({.is_preliminary = true});
        if (!review) return true;
        // New requests may keep meeting a fault that lasts.
        const time_point deadline = later(later(std::max(faults_end_, start_), bound_), 1min);
        is_waiting_ = review->is_waiting && control_.now() < deadline;
        if (!std::exchange(is_hung_, is_waiting_ && review->is_hung)) hung_since_ = control_.now();
        return judge(review->findings);
    }

    /// Whether tests that pass without the fault have failed, although no call of theirs has. They
    /// have then seen other data, which a log would not explain.
    [[nodiscard]] bool have_answers_changed() const {
        const auto has_error = [this](const logged_call& it) {
            return cluster_.host_of(it.caller).runs_tests && (it.has_failed || !it.end);
        };
        const std::vector<test_run> runs = runs_since(trial_.trace(), 0);
        return !runs.empty() && !runs.front().end.failed_tests.empty() &&
               std::ranges::none_of(shared_.calls->calls, has_error);
    }

    bool judge(const std::vector<call_finding>& findings) {
        const call_log& log = *shared_.calls;
        for (const call_finding& each : findings) {
            const logged_call call = log.calls[each.call];
            call_verdict verdict = verdict_on(each, log, cluster_, bound_);
            // A power loss may have undone the first change, for example a rename.
            if (each.changed_node && has_lost_power(*each.changed_node))
                verdict.listed_as = excuse::repeated_change;
            if (verdict.listed_as == excuse::repeated_change && have_answers_changed())
                verdict.listed_as.reset();
            const std::string subject = call_text(cluster_, call);
            const std::optional<excuse> reason = is_allowed(cluster_, verdict.check, call)
                                                     ? excuse::allowed_call
                                                     : verdict.listed_as;
            if (reason && shared_.excuses.grant(*reason, subject)) continue;
            // All calls to one service usually share a client, and so its timeout.
            const std::string link =
                cluster_.name_of(call.caller) + " to " + cluster_.name_of(call.callee);
            const std::string hint = allow_hint(cluster_, verdict.check, call);
            const std::string file =
                each.changed_file.empty() ? "" : ", in the file `" + each.changed_file + "`";
            note_test_failure(trial_, cluster_,
                              call_violation{verdict.kind, verdict.explanation + hint},
                              verdict.check == call_check::no_timeout ? link : subject,
                              (verdict.explanation + file)
                                  .append(hint)
                                  .append(missed_lines(cluster_, verdict.check, call)));
            return false;
        }
        return true;
    }

    bool judge_tests() {
        if (interruption_in(*shared_.parameters)) return true;
        for (const test_run& each : runs_since(trial_.trace(), 0)) {
            const std::string& only = shared_.parameters->value(only_test_parameter);
            if (each.end.failed_tests.empty() && only != "none" && shared_.test_starts.empty())
                return give_up(
                    {"tests reach no service", "there is no test " + shown(only), false});
            if (each.end.failed_tests.empty()) continue;
            if (!trial_.is_disturbed()) {
                return give_up({"tests fail without a fault",
                                "the tests must pass without a fault, but " + each.description,
                                false});
            }
            for (const std::string& message : each.messages) {
                if (!shared_.excuses.grant(excuse::test_failure, message))
                    return give_up({"test fails during a fault", each.description});
            }
        }
        if (trial_.is_disturbed() || (shared_.calls && first_call_position())) return true;
        return give_up({"tests reach no service",
                        "the tests have passed, but have sent nothing to any service over TCP",
                        false});
    }

    bool give_up(const recovery_failure& failure) {
        note_test_failure(trial_, cluster_, failure, failure.kind);
        return false;
    }

    live_trial& trial_;
    trial_control& control_;
    const cluster_layout& cluster_;
    supervised_resources& shared_;
    duration bound_;
    std::vector<node_id> running_;
    bool has_faults_;  // that may not have ended
    time_point faults_end_{};
    time_point calm_since_;
    time_point start_ = calm_since_;
    std::size_t deviations_met_ = control_.deviations_met();
    note_cursor notes_{trial_};
    disk_supervisor supervisor_{trial_, cluster_};
    bool is_waiting_ = false;  // see call_review
    bool is_hung_ = false;     // the same
    time_point hung_since_{};
    bool has_failed_exit_ = false;
};

}  // namespace

bool finish_first_tests(live_trial& trial, const cluster_layout& cluster, duration bound) {
    return first_run(trial, cluster, bound).run();
}

bool judge_first_calls(live_trial& trial, const cluster_layout& cluster, duration bound,
                       const later_positions& runs) {
    return !trial.is_disturbed() || first_run(trial, cluster, bound).judge_again(runs);
}

std::vector<test_run> runs_since(const trace& log, std::size_t events) {
    std::vector<test_run> runs;
    for (const traced_event& each : log.events()) {
        if (each.id.value <= events) continue;
        const auto end = note_in<test_run_end>(log, each);
        if (!end) continue;
        test_run& run = runs.emplace_back(
            test_run{each.node, *end, description_of(log, each, end->description)});
        if (const program_failure* const failure = log.failure_at(each))
            run.messages = test_messages_of(*failure);
        if (run.messages.empty()) run.messages = {run.description};
    }
    return runs;
}

}  // namespace partita::detail
