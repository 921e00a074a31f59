#include "recovery.hpp"

#include <algorithm>
#include <functional>
#include <map>

#include <partita/checkers/operation_counts.hpp>
#include <partita/processes/assertions.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/printed_history.hpp>

#include "cluster_control.hpp"
#include "containers/steady_servers.hpp"
#include "disk_errors.hpp"
#include "left_children.hpp"
#include "noted_failures.hpp"
#include "operations/operation_steps.hpp"
#include "program_assertions.hpp"
#include "ready_servers.hpp"
#include "request_watch.hpp"
#include "runaway_watch.hpp"
#include "services.hpp"
#include "side_modes.hpp"
#include "tests/test_phases.hpp"
#include "workload/cluster_workload.hpp"
#include "workload/promise_checks.hpp"
#include "workload/workload_phases.hpp"

namespace partita::detail {
namespace {

/// Delayed packets and late faults extend a wait to at most this multiple of the bound.
constexpr int bounds_per_wait_max = 3;

/// Final clients that begin at the same time in two trials share their start, so they begin at one
/// of few times.
duration wait_for_round_time(duration now) {
    constexpr duration grid_max = std::chrono::seconds(4);
    constexpr int points_min = 4;  // before `now`
    duration grid = std::chrono::milliseconds(250);
    while (grid < grid_max && 2 * grid * points_min <= now) grid *= 2;
    return (grid - now % grid) % grid;
}

/// Whether the operation has failed in a way that a working server can cause. Without a model, any
/// failure can be the server's answer.
bool may_be_refusal(const printed_operation& each) {
    return each.operation.outcome == response_kind::fail &&
           (!each.is_modelled || is_refusable(each.operation));
}

/// Whether a check can find lost data only if such an operation succeeds.
bool is_needed_read(const printed_operation& each) {
    return each.is_modelled && is_observation(each.operation);
}

bool has_received_data(const node* client, time_point since) {
    if (client == nullptr) return false;
    const std::map<node_id, time_point>& times = resources_of(*client).last_data;
    const auto last = times.find(client->id());
    return last != times.end() && last->second >= since;
}

bool has_succeeded(const printed_operation& each) {
    return each.operation.outcome == response_kind::ok;
}

bool is_open(const printed_operation& each) { return each.operation.response_line == 0; }

bool may_take_effect(const printed_operation& each) {
    return each.operation.outcome != response_kind::fail &&
           (!each.is_modelled || is_update(each.operation));
}

class recovery {
   public:
    recovery(live_trial& trial, const cluster_layout& cluster, duration bound)
        : trial_(trial), control_(*trial.control()), cluster_(cluster), bound_(bound) {}

    void run() {
        has_given_up_ =
            !trial_.trace().notes<recovery_failure>().empty() && shared_.work_before_examination;
        if (!has_given_up_) run_watched([this] { run_clients(); });
        if (!has_given_up_) measure_if_undisturbed(trial_, cluster_, earlier_lines_);
        // A server may begin to fail only after it has been watched.
        if (goes_on() && trial_.trace().notes<policy_exit>().size() != watched_exits_)
            (void)wait_for_steady_servers();
        if (goes_on()) run_checkers();
        if (goes_on() && service_failure_ && !has_wrong_history(trial_, cluster_))
            (void)give_up(
                cluster_.workload ? cluster_.workload->host.node : cluster_.operations->machine,
                *service_failure_);
        if (cluster_.operations) resources_of(trial_, cluster_).operations->is_over = true;
    }

    /// The side trial without restarts must have its answer even if it reaches a bound.
    void run_without_restarts() {
        try {
            run();
            const bool has_failed = !goes_on() || !failed_exit_.empty();
            if (has_failed) {
                wait(answer_time_max);
                // A refusal may come long after its client has given up.
                (void)control_.run_until([this] { return !supervisor_.has_silent(); }, bound_);
            }
            supervisor_.excuse_answering(has_failed);
        } catch (const bound_reached&) {
            supervisor_.excuse_answering(true);
            throw;
        }
    }

    bool run_servers() {
        end_faults();
        return wait_for_healthy_servers();
    }

    bool run_for(const std::function<std::optional<recovery_failure>()>& work) {
        run_watched([&] {
            if (!shared_.is_verifying) trial_.settle();  // waits for delayed packets
            if (!wait_for_operations() || !wait_for_healthy_servers()) return;
            if (const auto failure = work()) (void)give_up(cluster_.workload->host.node, *failure);
        });
        return goes_on();
    }

   private:
    [[nodiscard]] bool goes_on() const { return !is_decided_ && !has_given_up_; }

    void run_watched(const std::function<void()>& phase) {
        std::optional<runaway> cut;
        try {
            runaway_watch watch(trial_, cluster_, shared_, bound_);
            phase();
            watch.note_end(has_given_up_ || service_failure_);
        } catch (const runaway& error) {
            cut = error;
        }
        if (!cut) return;
        control_.allow_deviations(false);
        const std::string waits = waits_of(cut->busiest).text;
        std::string text = cut->description + (waits.empty() ? "" : ", and at the end " + waits);
        text += cut->is_violation
                    ? "; if it only needs more time, set `recovers`"
                    : "; `recovers` allows more time, but the trial was too long to go on";
        (void)give_up(cut->busiest, {"livelock", text, cut->is_violation});
    }

    void run_clients() {
        const bool has_tests = !cluster_.test_nodes().empty() && !omits_written_clients(shared_);
        has_given_up_ = has_tests && !finish_first_tests(trial_, cluster_, bound_);
        if (has_given_up_) return;
        if (trial_.is_disturbed()) {
            if (cluster_.workload) await_outage_watch(trial_, cluster_);
            end_faults();
            if (cluster_.workload) await_outage_watch(trial_, cluster_);
            control_.allow_deviations(true);
        }
        if (const auto stepped = cluster_.stepped_client()) {
            trial_.take("wait 1ms");  // lets the last step reach the machine
            request<finish_commands>(trial_, {*stepped});
        }
        if (!wait_for_clients(cluster_.nodes_with(host_role::client), 0)) return;
        if (!passes(await_abandoned_requests(trial_, cluster_, bound_))) return;
        if (shared_.requests && omits_restarts(shared_)) shared_.requests->forget_open_requests();
        const std::vector<node_id> finals = cluster_.final_nodes();
        const cluster_workload* const workload = cluster_.workload.get();
        if (workload != nullptr) refuse_bad_answers(trial_.trace(), trial_.is_disturbed());
        const bool needs_steady = needs_steady_servers(trial_, cluster_);
        if (workload == nullptr && finals.empty() && !supervisor_.has_impaired() && !needs_steady &&
            !has_tests && !cluster_.operations && std::ranges::none_of(cluster_.hosts, has_probes))
            return;
        // The final clients see what those do soon. A longer wait could hide a passing failure.
        (void)await_children(trial_, cluster_, std::chrono::seconds(10));
        control_.allow_deviations(false);
        if (trial_.is_disturbed()) {
            end_faults();
            trial_.settle();  // waits for delayed packets
            if (!wait_for_operations() || !wait_for_healthy_servers()) return;
            wait(wait_for_round_time(control_.now().time_since_epoch()));
        } else if (needs_steady && !wait_for_steady_servers()) {
            return;
        }
        earlier_lines_ = trial_.trace().notes<history_line>().size();
        if (workload != nullptr && !run_final_calls(*workload)) return;
        if (workload != nullptr) check_final_reads(trial_, cluster_, earlier_lines_);
        if (!finals.empty()) run_final_clients(finals);
        // These are last, because final clients would not expect their updates.
        if (has_tests && goes_on()) has_given_up_ = !run_tests_again(trial_, cluster_, bound_);
        if (!trial_.is_disturbed() || !goes_on()) return;
        service_failure_ = check_service(trial_, cluster_, earlier_lines_, bound_);
    }

    /// Returns whether they have succeeded. The clients repeat them.
    bool run_final_calls(const cluster_workload& workload) {
        const node_id host = workload.host.node;
        // A removal on a broken connection has an unknown outcome, which hides one lost element.
        if (workload.row().repeats_until_empty && trial_.is_disturbed())
            request(trial_, {host}, end_adapter{});
        wait(workload.settle_time);
        const auto make_calls = [&] {
            const std::size_t events_before = trial_.trace().size();
            request(trial_, {host}, start_final_calls{bound_});
            return wait_for_clients({host}, events_before);
        };
        if (!make_calls()) return false;
        // Without the excuse, the clients go on until the bound.
        if (withdraw_final_refusal(trial_, cluster_, earlier_lines_) && !make_calls()) return false;
        refuse_bad_answers(trial_.trace(), trial_.is_disturbed());
        const auto failures = trial_.trace().notes<final_call_failure>();
        if (failures.empty()) return true;
        const final_call_failure& last = failures.front().value;
        return give_up(host, {unserved_final_client,
                              "the final `" + last.call + "` did not succeed " + bound_text() +
                                  ", in " + counted(last.attempts, "attempt") + "; in the last, " +
                                  last.reason + deaf_servers_text(cluster_, trial_.trace()),
                              trial_.is_disturbed()});
    }

    /// They run on a simulated machine, so that they too depend on nothing but the trial.
    void run_checkers() {
        for (std::size_t index = 0; index < cluster_.checks.size(); ++index) {
            const cluster_check& check = cluster_.checks[index];
            if (check.checker != nullptr || !control_.has_property(check.property)) continue;
            control_.allow_deviations(false);
            request(trial_, cluster_.nodes_with(host_role::checker),
                    run_checker{index, check.command,
                                printed_history_text(trial_.trace(), check.clients)});
            note_cursor notes(trial_);
            bool has_ended = false;
            const auto is_over = [&] {
                notes.advance([&](const trace& log, const traced_event& event) {
                    const auto end = note_in<checker_verdict>(log, event);
                    has_ended = has_ended || (end && end->check == index);
                });
                return has_ended;
            };
            if (control_.run_until(is_over, setup_time_max)) continue;
            if (service_failure_) return;
            throw bound_reached{"a checker did not end"};
        }
    }

    [[nodiscard]] bool is_checked(const program_assertion& assertion) const {
        return control_.has_property(assertions_property) ||
               control_.has_property(property_of_assertion(assertion.name));
    }

    /// The operations that the client began at or after this line.
    [[nodiscard]] std::vector<printed_operation> operations_of(node_id client,
                                                               std::size_t first_line) const {
        std::vector<printed_operation> own = operations_under(cluster_.checks, trial_.trace());
        std::erase_if(own, [&](const printed_operation& it) {
            return it.client != client || it.operation.line < first_line;
        });
        return own;
    }

    /// Ends all faults, including held messages.
    void end_faults() {
        control_.allow_deviations(false);
        trial_.take("fault resolve_all");
    }

    void wait(duration time) { wait_in_pieces(trial_, time); }

    [[nodiscard]] const std::string& name_of(node_id id) const { return cluster_.name_of(id); }

    [[nodiscard]] std::string bound_text() const { return within_bound(trial_, bound_); }

    /// Notes the failure on a node, which must be up. Returns false.
    bool give_up(node_id id, const recovery_failure& failure) {
        has_given_up_ = true;
        act_on(trial_, id, [failure](fiber_context& self) { self.note(failure); });
        trial_.take("wait 1ms");  // lets the fiber run
        return false;
    }

    // ---- clients ----

    /// Returns whether all have exited after this many events. The bound counts from now, or from
    /// the last fault.
    bool wait_for_clients(std::vector<node_id> running, std::size_t events_before) {
        const time_point start = control_.now();
        const time_point limit = later(start, bounds_per_wait_max * bound_);
        std::size_t deviations_ended = control_.deviations_met();
        int fault_seconds = 0;
        node_id deadlocked;
        time_point last_restart = start;
        time_point last_progress = start;  // of a generated workload
        for (;;) {
            trial_.take("wait 1s");
            exits_.advance([&](const trace& log, const traced_event& event) {
                if (note_in<program_deadlock>(log, event) &&
                    std::ranges::count(running, event.node) != 0)
                    deadlocked = event.node;
                if (is_workload(event.node) && note_in<history_line>(log, event))
                    last_progress = std::max(last_progress, event.at);
                const auto assertion = note_in<program_assertion>(log, event);
                if (assertion && assertion->is_violated() && is_checked(*assertion) &&
                    !is_report_of_disk_error(log, event, *assertion))
                    is_decided_ = true;
                const auto end = note_in<program_exit>(log, event);
                // The client of a faulty machine may have ended again since the last wait.
                if (end && event.id.value > events_before) std::erase(running, event.node);
                if (end && end->is_failure && failed_exit_.empty())
                    failed_exit_ = description_of(log, event, end->description);
            });
            // Nothing that follows can change the verdict.
            is_decided_ = is_decided_ || (!failed_exit_.empty() && control_.has_property("exits"));
            if (is_decided_) return false;
            if (running.empty()) return true;
            if (std::ranges::count(running, deadlocked) != 0 &&
                control_.find(deadlocked) != nullptr)
                return give_up(deadlocked,
                               {"client does not exit", name_of(deadlocked) + " is deadlocked"});
            if (control_.deviations_met() != deviations_ended) {
                if (++fault_seconds < late_fault_seconds_max) continue;
                end_faults();
                control_.allow_deviations(true);
                deviations_ended = control_.deviations_met();
                fault_seconds = 0;
            }
            if (supervisor_.has_impaired(std::min(impaired_time_max, bound_ / 2))) {
                supervisor_.restart_impaired();
                last_restart = control_.now();
            }
            const bool is_due =
                control_.now() >= later(std::max(last_restart, control_.last_fault()), bound_);
            if (!is_due && control_.now() < limit) continue;
            std::vector<node_id> written = running;
            std::erase_if(written, [this](node_id it) { return is_workload(it); });
            if (!written.empty()) return blame_clients(written, is_due);
            // The clients of a generated workload may have a long backlog. But their calls are
            // finite in number, each has a timeout, and no pause between two exceeds the bound.
            if (control_.now() >
                later(last_progress, cluster_.workload->timeout + bounds_per_wait_max * bound_))
                throw bound_reached{"the clients of the workload did not end their operations"};
        }
    }

    [[nodiscard]] bool is_workload(node_id id) const {
        return cluster_.workload && cluster_.workload->host.node == id;
    }

    [[nodiscard]] program_waits waits_of(node_id client) {
        request<inspect_waits>(trial_, {client});
        trial_.take("wait 1ms");
        const auto notes = trial_.trace().notes<program_waits>();
        return notes.empty() ? program_waits{} : notes.back().value;
    }

    /// Whether an operation has succeeded in the last tenth of the bound.
    [[nodiscard]] bool is_working(node_id client) {
        constexpr int parts = 10;
        return std::ranges::any_of(operations_of(client, 1), [&](const printed_operation& it) {
            return it.operation.outcome == response_kind::ok &&
                   control_.now() - it.ended <= bound_ / parts;
        });
    }

    /// Names a client that is stuck, or else one that is still working.
    bool blame_clients(const std::vector<node_id>& running, bool have_faults_ended) {
        if (!failed_exit_.empty())
            throw assertion_failed("client stuck", "a client did not exit after " + failed_exit_);
        control_.allow_deviations(false);
        const auto stuck = std::ranges::find_if(running, [&](auto it) { return !is_working(it); });
        const node_id client = stuck == running.end() ? running.front() : *stuck;
        const program_waits waits = waits_of(client);
        std::string text = name_of(client) + " did not exit " + bound_text();
        std::string hint;
        if (!have_faults_ended) {
            text = name_of(client) + " had not exited, but a fault was still delaying packets";
        } else if (stuck == running.end()) {
            text += ", but its operations still succeed";
        }
        if (waits.has_timeout && std::ranges::any_of(operations_of(client, 1), has_succeeded))
            hint = "; if its workload is that long, raise `recovers`";
        if (waits.has_timeout && hint.empty() && cluster_.is_one_program)
            hint = "; if it needs that long, raise the bound with --set recovers=DURATION";
        if (running.size() > 1) {
            text += " (still running: " +
                    joined_names(running, [this](node_id it) { return name_of(it); }) + ")";
        }
        // Without a fault, a client that has a timer may only have a long workload.
        const bool is_violation = have_faults_ended && stuck != running.end() &&
                                  (trial_.is_disturbed() || !waits.has_timeout);
        return give_up(client,
                       {"client does not exit", text + ": " + waits.text + hint, is_violation});
    }

    // ---- servers ----

    bool passes(const std::optional<server_failure>& failure) {
        return !failure || give_up(failure->first, failure->second);
    }

    bool wait_for_steady_servers() {
        const auto failure = await_steady_servers(trial_, cluster_, bound_);
        watched_exits_ = trial_.trace().notes<policy_exit>().size();
        return passes(failure);
    }

    bool wait_for_operations() {
        if (!cluster_.operations) return true;
        supervisor_.restart_impaired();
        const std::optional<operator_wait> wait = await_operations(trial_, cluster_, bound_);
        if (!wait) return true;
        const std::string reason =
            wait->last_error.empty() ? "" : "; in the last attempt, " + wait->last_error;
        return give_up(wait->node,
                       {wait->is_duty ? "server is not ready" : "operation does not end",
                        wait->problem + ", " + bound_text() + reason, wait->is_duty});
    }

    bool wait_for_healthy_servers() {
        const bool restarts = supervisor_.has_impaired();
        supervisor_.restart_impaired();
        if (needs_steady_servers(trial_, cluster_) && !wait_for_steady_servers()) return false;
        if (!passes(await_ready_servers(trial_, cluster_, bound_))) return false;
        // Without a probe, nothing shows whether the server has opened its data.
        if (restarts) wait(std::chrono::seconds(1));
        return true;
    }

    // ---- final clients ----

    /// A server may still be recovering when they start. So a final client that prints only
    /// operations without an answer runs again, after a pause that doubles.
    void run_final_clients(std::vector<node_id> finals) {
        const time_point start = control_.now();
        time_point run_start = start;
        std::size_t first_line = trial_.trace().notes<history_line>().size() + 1;
        const std::size_t events_before = trial_.trace().size();
        trial_.take("final");
        duration pause = std::chrono::seconds(1);
        for (std::size_t attempts = 1; wait_for_clients(finals, events_before); ++attempts) {
            std::erase_if(finals,
                          [&](node_id it) { return was_served(it, first_line, run_start); });
            if (finals.empty() || !failed_exit_.empty()) return;
            const duration time_left = later(start, bound_) - control_.now();
            if (time_left <= duration{0}) return blame_final(finals.front(), first_line, attempts);
            wait(std::min(pause, time_left));
            pause *= 2;
            run_start = control_.now();
            for (const node_id each : finals) {
                if (!repeat(each, first_line)) return;
            }
            first_line = trial_.trace().notes<history_line>().size() + 1;
        }
    }

    /// Clients report both an empty queue and a refused connection as a failure, so a failure
    /// counts only if the client has had an answer. Nothing makes up for a read that a check needs.
    [[nodiscard]] bool was_served(node_id client, std::size_t first_line, time_point since) const {
        const auto operations = operations_of(client, first_line);
        if (std::ranges::any_of(operations, is_needed_read)) {
            return std::ranges::any_of(operations, [](const printed_operation& it) {
                return is_needed_read(it) && has_succeeded(it);
            });
        }
        return operations.empty() || std::ranges::any_of(operations, has_succeeded) ||
               (std::ranges::any_of(operations, may_be_refusal) &&
                has_received_data(control_.find(client), since));
    }

    /// Starts a final client again. Returns false if that would make the history unreadable.
    bool repeat(node_id client, std::size_t first_line) {
        const auto operations = operations_of(client, first_line);
        // A checker could take the repetition of a failed update for the update itself.
        const bool has_effect = std::ranges::any_of(operations, may_take_effect);
        if (has_effect && std::ranges::any_of(operations, is_open)) {
            return give_up(client, {unserved_final_client,
                                    "no operation of " + name_of(client) +
                                        " succeeded. It can run again only if it prints a response "
                                        "to each invocation, such as `info`",
                                    false});
        }
        request(trial_, {client}, repeat_client{has_effect ? 0 : first_line});
        return true;
    }

    void blame_final(node_id client, std::size_t first_line, std::size_t attempts) {
        std::vector<printed_operation> operations = operations_of(client, first_line);
        const bool is_partly_served = std::ranges::any_of(operations, has_succeeded);
        if (is_partly_served) std::erase_if(operations, std::not_fn(is_needed_read));
        PARTITA_ASSERT(!operations.empty());  // see was_served()
        const client_operation& last = operations.back().operation;
        (void)give_up(client, {unserved_final_client,
                               (is_partly_served ? "no read of " : "no operation of ") +
                                   name_of(client) + " succeeded " + bound_text() + ", in " +
                                   counted(attempts, "run") + "; the last was " + to_text(last),
                               trial_.is_disturbed()});
    }

    live_trial& trial_;
    trial_control& control_;
    const cluster_layout& cluster_;
    duration bound_;
    supervised_resources& shared_ = resources_of(trial_, cluster_);
    note_cursor exits_{trial_};
    disk_supervisor supervisor_{trial_, cluster_};
    std::string failed_exit_;        // describes the first one
    std::size_t earlier_lines_ = 0;  // of the history, before the final calls
    std::optional<recovery_failure> service_failure_;
    bool is_decided_ = false;
    bool has_given_up_ = false;
    std::size_t watched_exits_ = 0;  // under a restart policy, up to the end of the last watch
};

}  // namespace

bool recover_servers(live_trial& trial, const cluster_layout& cluster, duration bound) {
    return recovery(trial, cluster, bound).run_servers();
}

bool recover_for(live_trial& trial, const cluster_layout& cluster, duration bound,
                 const std::function<std::optional<recovery_failure>()>& work) {
    return recovery(trial, cluster, bound).run_for(work);
}

void finish_cluster(live_trial& trial, const cluster_layout& cluster, duration bound) {
    recovery phase(trial, cluster, bound);
    if (omits_restarts(resources_of(trial, cluster))) return phase.run_without_restarts();
    phase.run();
}

}  // namespace partita::detail
