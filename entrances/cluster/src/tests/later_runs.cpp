// The runs of the tests after the faults.
//
// A test that a fault has interrupted may have left data that fails the next run, and no service is
// to blame for that. A service is to blame if no test was interrupted, or if a restart helps in a
// way that cannot merely have removed such data.

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include <partita/runtime/machine_port.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/test_parameters.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "recovery/recovery.hpp"
#include "side_modes.hpp"
#include "test_lines.hpp"
#include "test_phases.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// A note: the value that single_use_parameter needs.
struct single_use_tests {
    std::string value;
};
PARTITA_MESSAGE(single_use_tests, value)

/// A note: the value that skipped_tests_parameter needs.
struct usual_skips {
    std::uint64_t count = 0;
};
PARTITA_MESSAGE(usual_skips, count)

constexpr std::string_view no_single_use = "none";

/// The name of a test may have any characters, and a parameter may not.
std::string test_digest(node_id machine, const std::string& test) {
    constexpr std::size_t digits = 8;
    return to_hex(mix_bits(name_hash(machine.name() + " " + test))).substr(0, digits);
}

/// The tests that have failed in one run of all machines, apart from those of single use.
struct rerun_failure {
    std::vector<std::string> tests{};
    std::vector<std::string> digests{};
    std::string description{};
    /// A request of the tests has had an error or no reply, or they could not send any.
    bool has_errors = false;
    std::uint64_t skips = 0;  ///< 0 unless there are more than usual
};

class later_runs {
   public:
    later_runs(live_trial& trial, const cluster_layout& cluster, duration bound)
        : trial_(trial),
          control_(*trial.control()),
          cluster_(cluster),
          shared_(resources_of(trial, cluster)),
          bound_(bound),
          testers_(cluster.test_nodes()),
          single_use_(shared_.parameters->value(single_use_parameter)),
          was_interrupted_(has_sent_changes() &&
                           std::ranges::any_of(
                               runs_since(trial.trace(), 0),
                               [](const test_run& it) { return !it.end.failed_tests.empty(); })) {}

    bool run() {
        if (!interruption_in(*shared_.parameters))
            return recovers() && judge_first_calls(trial_, cluster_, bound_, positions_);
        // The side trial for `leftovers`: only the interruption can be to blame here.
        if (!run_once()) return true;
        if (const auto failure = run_after(std::min<duration>(15s, bound_))) {
            for (const std::string& each : failure->tests)
                shared_.excuses.grant(excuse::leftovers, each);
        }
        return true;
    }

   private:
    bool recovers() {
        if (shared_.parameters->is("recovers", "off")) return true;
        const std::optional<logged_call> cause = faulted_call();
        if (!control_.has_property("recovers")) {
            // The calls are still compared with those of this run.
            if (cause && control_.has_property(calls_property) && run_once())
                (void)run_after(std::min<duration>(15s, bound_));
            return true;
        }
        std::optional<rerun_failure> failure = run_once();
        if (failure && !trial_.is_disturbed()) return note_usual_failure(*failure);
        // Pools, caches and circuit breakers take their time.
        if (failure) failure = run_after(std::min<duration>(15s, bound_));
        if (!failure) return true;
        const std::vector<node_id> workers = services(true);
        if (was_interrupted_ && !failure->has_errors && workers.empty() && idle_services().empty())
            return excuse_leftovers(*failure, cause);
        const bool had_errors = failure->has_errors;
        failure = run_after(bound_);
        if (!failure) return true;
        // A run that has met errors has interrupted its tests too.
        if (!has_sent_changes() || (!was_interrupted_ && (failure->has_errors || !had_errors)))
            return blame(*failure, cause, "");
        // A service that nothing calls cannot keep the data of a test.
        const std::vector<node_id> suspects = failure->has_errors ? services(false) : workers;
        if (suspects.empty()) return judge_idle_services(*failure, cause);
        if (!restart(suspects)) return false;
        if (run_once()) return judge_idle_services(*failure, cause);
        if (was_cut_short_) return blame(*failure, cause, "");
        const auto name_of = [this](node_id it) { return cluster_.name_of(it); };
        return blame(*failure, cause,
                     ". It passes after a restart of " + joined_names(suspects, name_of));
    }

    [[nodiscard]] std::uint64_t next_position() const {
        return shared_.calls ? shared_.calls->last_position + 1 : 0;
    }

    [[nodiscard]] std::span<const logged_call> calls() const {
        return shared_.calls ? shared_.calls->calls : std::span<const logged_call>{};
    }

    [[nodiscard]] bool is_tester(node_id id) const { return std::ranges::count(testers_, id) != 0; }

    /// Tests that have only read cannot have left anything.
    [[nodiscard]] bool has_sent_changes() const {
        return std::ranges::any_of(calls(), [this](const logged_call& it) {
            const bool reads = it.protocol == request_protocol::http &&
                               (it.name.starts_with("GET ") || it.name.starts_with("HEAD "));
            return is_tester(it.caller) && !reads;
        });
    }

    /// The first call between services that has had a fault during the tests, or else has failed.
    [[nodiscard]] std::optional<logged_call> faulted_call() const {
        bool have_begun = false;
        const logged_call* failed = nullptr;
        for (const logged_call& each : calls()) {
            have_begun = have_begun || is_tester(each.caller);
            const bool is_between_services = have_begun && !is_tester(each.caller);
            if (is_between_services && each.fault) return each;
            // The calls that wait for it fail too, and have begun earlier.
            if (is_between_services && each.has_failed &&
                (failed == nullptr || each.end.value().position < failed->end.value().position))
                failed = &each;
        }
        return failed == nullptr ? std::nullopt : std::optional(*failed);
    }

    /// Whether a service has accepted new work since the faults, but has called no other. A request
    /// that it has had before may be done already.
    [[nodiscard]] bool is_idle(node_id id) const {
        std::set<std::pair<std::string_view, std::uint64_t>> requests;
        bool has_new_work = false;
        for (const logged_call& each : calls()) {
            const bool is_later = each.begin.position >= positions_.first;
            if (each.caller == id && is_later) return false;
            if (each.callee == id && requests.emplace(each.name, each.content).second)
                has_new_work =
                    has_new_work || (is_later && each.is_accepted && !each.is_idempotent);
        }
        return has_new_work;
    }

    [[nodiscard]] std::vector<node_id> idle_services() const {
        std::vector<node_id> nodes = services(false);
        std::erase_if(nodes, [this](node_id it) { return !is_idle(it); });
        return nodes;
    }

    /// A restart may also remove the data of a test. But such data does not explain why a service
    /// passes its work on only afterwards.
    bool judge_idle_services(const rerun_failure& failure,
                             const std::optional<logged_call>& cause) {
        const std::vector<node_id> idle = idle_services();
        if (idle.empty() || failure.has_errors) return excuse_leftovers(failure, cause);
        if (!restart(idle)) return false;
        const std::size_t earlier_calls = calls().size();
        if (run_once()) return excuse_leftovers(failure, cause);
        for (const logged_call& each : calls().subspan(earlier_calls)) {
            if (!each.is_idempotent && std::ranges::count(idle, each.caller) != 0)
                return blame(failure, cause,
                             ". It passes after a restart of " + cluster_.name_of(each.caller) +
                                 ", which had made no more calls");
        }
        return excuse_leftovers(failure, cause);
    }

    /// Those that are called precede their callers, whose connections a later restart would break.
    [[nodiscard]] std::vector<node_id> services(bool only_workers) const {
        std::set<std::pair<node_id, node_id>> links;
        for (const logged_call& each : calls()) links.emplace(each.caller, each.callee);
        std::map<node_id, std::size_t> depths;
        for (std::size_t round = 0; round < cluster_.hosts.size(); ++round) {
            for (const auto& [caller, callee] : links)
                depths[caller] = std::max(depths[caller], depths[callee] + 1);
        }
        std::vector<node_id> nodes = nodes_where(cluster_, [&](const cluster_host& it) {
            const node_id id = it.address.node;
            const bool is_called =
                std::ranges::count(links, id, &std::pair<node_id, node_id>::second) != 0;
            return it.role == host_role::server && it.is_node() && !shared_.stays_down(id) &&
                   !(only_workers && is_called);
        });
        std::ranges::stable_sort(nodes, {}, [&](node_id it) { return depths[it]; });
        return nodes;
    }

    /// One after the other. Returns false if it has noted that one has not recovered.
    bool restart(const std::vector<node_id>& nodes) {
        for (const node_id each : nodes) {
            machine_port* const machine = control_.find(each)->machine();
            if (machine == nullptr || !machine->is_running()) continue;
            machine->control(program_action::stop, 10s);
            machine->control(program_action::start, {});
            if (!recover_servers(trial_, cluster_, bound_)) return false;
        }
        // Their callers may need as long as after a fault.
        wait_in_pieces(trial_, std::min<duration>(15s, bound_));
        return true;
    }

    [[nodiscard]] std::optional<rerun_failure> run_after(duration pause) {
        wait_in_pieces(trial_, pause);
        return run_once();
    }

    [[nodiscard]] bool is_single_use(node_id machine, const std::string& test) {
        return single_use_.find(test_digest(machine, test)) != std::string::npos &&
               shared_.excuses.grant(excuse::single_use, test);
    }

    /// Returns nothing if all tests have passed, or a service has exited, which decides the trial.
    [[nodiscard]] std::optional<rerun_failure> run_once() {
        std::vector<node_id> running = testers_;
        std::erase_if(running,
                      [this](node_id it) { return is_single_use(it, cluster_.name_of(it)); });
        const std::size_t earlier_events = trial_.trace().size();
        const std::size_t earlier_calls = calls().size();
        const std::uint64_t position = next_position();
        request(trial_, running, repeat_client{});
        bool has_failed_exit = false;
        const auto is_over = [&] {
            notes_.advance([&](const trace& log, const traced_event& event) {
                const auto end = note_in<program_exit>(log, event);
                has_failed_exit = has_failed_exit || (end && end->is_failure);
                if (event.id.value > earlier_events && note_in<test_run_end>(log, event))
                    std::erase(running, event.node);
            });
            return running.empty() || (has_failed_exit && control_.has_property("exits"));
        };
        if (!control_.run_until(is_over, bound_)) {
            request<stop_tests>(trial_, running);
            if (!control_.run_until(is_over, 1s)) throw bound_reached{"the tests did not end"};
        }
        was_cut_short_ = !running.empty();
        if (was_cut_short_) return std::nullopt;
        std::optional<rerun_failure> failure =
            failure_in(runs_since(trial_.trace(), earlier_events), calls().subspan(earlier_calls));
        if (!failure && single_use_ == no_single_use) positions_.passing = position;
        return failure;
    }

    /// Many tests skip themselves if a service does not answer.
    void add_skips(const std::vector<test_run>& runs, rerun_failure& failure) const {
        constexpr std::size_t names_max = 4;
        std::vector<std::string> names;
        for (const test_run& each : runs)
            names.insert(names.end(), each.end.skipped_tests.begin(), each.end.skipped_tests.end());
        const std::uint64_t usual = shared_.parameters->number(skipped_tests_parameter);
        if (names.size() <= usual) return;
        failure.skips = names.size();
        if (!failure.tests.empty()) return;
        failure.tests = {"a test"};
        if (names.size() > names_max) {
            names.resize(names_max);
            names.emplace_back("and others");
        }
        failure.description = "the runner has skipped " + joined(names) + ": " +
                              grouped(failure.skips) + " instead of " + grouped(usual);
    }

    [[nodiscard]] std::optional<rerun_failure> failure_in(const std::vector<test_run>& runs,
                                                          std::span<const logged_call> new_calls) {
        rerun_failure failure;
        for (const test_run& run : runs) {
            for (const std::string& each : run.end.failed_tests) {
                if (is_single_use(run.node, each)) continue;
                failure.tests.push_back(each);
                failure.digests.push_back(test_digest(run.node, each));
                failure.description = run.description;
            }
        }
        add_skips(runs, failure);
        if (failure.tests.empty()) return std::nullopt;
        const auto is_own = [this](const logged_call& it) { return is_tester(it.caller); };
        failure.has_errors = std::ranges::none_of(new_calls, is_own) ||
                             std::ranges::any_of(new_calls, [&](const logged_call& it) {
                                 return is_own(it) && it.protocol == request_protocol::http &&
                                        (it.has_failed || !it.end);
                             });
        return failure;
    }

    /// The trial runs again with what it notes here. A test that runs alone may lack the one that
    /// cleans up after it, which says nothing about the whole suite.
    bool note_usual_failure(const rerun_failure& failure) {
        std::vector<std::string> digests = failure.digests;
        if (single_use_ != no_single_use) digests.push_back(single_use_);
        const bool is_whole = shared_.parameters->is(only_test_parameter, "none");
        if (is_whole && failure.skips != 0) {
            act_on(trial_, testers_.front(),
                   [count = failure.skips](fiber_context& self) { self.note(usual_skips{count}); });
        } else if (is_whole && shared_.excuses.grant(excuse::single_use, failure.tests.front())) {
            act_on(trial_, testers_.front(), [value = joined(digests, "+")](fiber_context& self) {
                self.note(single_use_tests{value});
            });
        }
        return give_up({"tests do not pass twice",
                        "in a second run without a fault, " + failure.description, false},
                       "");
    }

    bool excuse_leftovers(const rerun_failure& failure, const std::optional<logged_call>& cause) {
        return grant_by_experiment(shared_, excuse::leftovers, failure.tests.front(),
                                   affected_calls()) ||
               blame(failure, cause, "");
    }

    /// The numbers of some calls of the first run, from the last one that has preceded all faults.
    /// A test may have been interrupted at any of them.
    [[nodiscard]] std::vector<std::string> affected_calls() const {
        constexpr std::size_t nearest = 6;
        constexpr std::size_t others_max = 6;
        std::size_t count = 0;
        std::optional<std::size_t> first;
        for (const logged_call& each : calls()) {
            if (each.begin.position >= positions_.first) break;
            count += is_tester(each.caller) ? 1 : 0;
            if (!first && count != 0 && (each.fault || each.has_failed)) first = count;
        }
        const std::size_t begin = std::max<std::size_t>(first.value_or(1), 2) - 1;
        const std::size_t stride = (count - std::min(count, begin + nearest)) / others_max + 1;
        std::vector<std::string> numbers;
        for (std::size_t number = begin; number <= count;
             number += numbers.size() < nearest ? 1 : stride)
            numbers.push_back(std::to_string(number));
        return numbers;
    }

    [[nodiscard]] std::optional<logged_call> allowed_cause(
        const std::optional<logged_call>& cause) const {
        if (cause) return is_allowed(cluster_, call_check::recovery, *cause) ? cause : std::nullopt;
        // Services may fail to connect while they start.
        const auto first = std::ranges::find_if(
            calls(), [this](const logged_call& it) { return is_tester(it.caller); });
        if (first == calls().end()) return std::nullopt;
        return allowed_but_lost(cluster_, call_check::recovery, *shared_.calls, std::nullopt,
                                first->begin.time);
    }

    bool blame(const rerun_failure& failure, const std::optional<logged_call>& cause,
               const std::string& remedy) {
        const std::optional<logged_call> allowed = allowed_cause(cause);
        if (allowed && shared_.excuses.grant(excuse::allowed_call, call_text(cluster_, *allowed)))
            return true;
        return give_up({std::string(failed_rerun_kind),
                        failure.tests.front() +
                            " passes twice without a fault, but not after the faults have ended: " +
                            failure.description + remedy +
                            (cause ? allow_hint(cluster_, call_check::recovery, *cause) : "")},
                       failure.tests.front());
    }

    bool give_up(const recovery_failure& failure, const std::string& identity) {
        note_test_failure(trial_, cluster_, failure, identity);
        return false;
    }

    live_trial& trial_;
    trial_control& control_;
    const cluster_layout& cluster_;
    supervised_resources& shared_;
    duration bound_;
    std::vector<node_id> testers_;
    std::string single_use_;
    bool was_interrupted_;        // a test has failed in the first run, and may have left data
    bool was_cut_short_ = false;  // the last run, by the exit of a service
    later_positions positions_{next_position()};
    note_cursor notes_{trial_};
};

}  // namespace

bool run_tests_again(live_trial& trial, const cluster_layout& cluster, duration bound) {
    return later_runs(trial, cluster, bound).run();
}

std::optional<std::pair<std::string, std::string>> amend_tests(const trace& log) {
    if (const auto skips = log.notes<usual_skips>(); !skips.empty()) {
        return std::pair(std::string(skipped_tests_parameter),
                         std::to_string(skips.front().value.count));
    }
    const auto notes = log.notes<single_use_tests>();
    if (notes.empty()) return std::nullopt;
    return std::pair(std::string(single_use_parameter), notes.front().value.value);
}

}  // namespace partita::detail
