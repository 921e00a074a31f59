#include "services.hpp"

#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <set>

#include <partita/checkers/operation_counts.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/workloads/final_reads.hpp>

#include "cluster_control.hpp"
#include "operations/operation_steps.hpp"
#include "request_watch.hpp"
#include "verdicts.hpp"
#include "workload/prober.hpp"
#include "workload/service_checks.hpp"
#include "workload/workload_phases.hpp"

namespace partita::detail {
namespace {

/// Weakens the entry of the service to what one more attempt on each server shows.
void narrow(undisturbed_facts& facts, const service& subject) {
    const auto successes = std::ranges::count_if(
        subject.servers, [&](const std::string& it) { return !subject.attempt(it); });
    if (successes == 0) {
        facts.services.erase(subject.name);
    } else if (facts.services.contains(subject.name) &&
               (successes == 1 || successes < std::ssize(subject.servers))) {
        facts.services.at(subject.name).clear();
    }
}

/// The attempts of one service after the faults.
class service_check {
   public:
    service_check(const service& subject, const supervised_resources& shared) : service_(subject) {
        for (const auto& [function, server] : shared.served) {
            if (function == subject.name)
                working_.insert(subject.servers.size() == 1 ? subject.servers.front() : server);
        }
    }

    /// Ends at the first error.
    [[nodiscard]] bool works_as_usual() {
        return std::ranges::all_of(service_.usual_servers, [this](const std::string& it) {
            return working_.contains(it) || try_on(it);
        });
    }

    /// `required`: an entry of undisturbed_facts::services.
    [[nodiscard]] bool works_in_next_round(const std::set<std::string>& required) {
        for (const std::string& each : service_.servers) {
            if (!first_missing(required)) break;
            if (service_.changes_roles || !working_.contains(each)) (void)try_on(each);
        }
        return has_worked(required);
    }

    [[nodiscard]] bool has_worked(const std::set<std::string>& required) const {
        return !first_missing(required);
    }

    /// Goes on after a round that has failed.
    [[nodiscard]] bool works_by(time_point limit, const std::set<std::string>& required,
                                live_trial& trial) {
        for (std::uint64_t round = 0; trial.control()->now() < limit; ++round) {
            wait_in_pieces(trial, std::min(pause_after(round), limit - trial.control()->now()));
            if (works_in_next_round(required)) return true;
        }
        return false;
    }

    /// Requires: the last round has failed.
    [[nodiscard]] recovery_failure failure(const std::set<std::string>& required,
                                           duration bound) const {
        const std::string server = first_missing(required).value();
        const std::string attempts = "no `" + service_.name + "` succeeded" +
                                     (working_.empty() ? "" : " on " + server) + " within " +
                                     time_in_words(bound) + " after the faults had ended";
        const std::string error = "; in the last attempt, " + errors_.at(server);
        if (working_.empty())
            return {"operation fails", attempts + ", although it works without faults" + error};
        return {"server does not serve",
                attempts + ", although it works on every server without faults" + error};
    }

   private:
    bool try_on(const std::string& server) {
        const std::optional<std::string> error = service_.attempt(server);
        if (error) {
            errors_[server] = *error;
        } else {
            working_.insert(server);
        }
        return !error;
    }

    [[nodiscard]] std::optional<std::string> first_missing(
        const std::set<std::string>& required) const {
        for (const std::string& each : service_.servers) {
            if (working_.empty() || (required.contains(each) && !working_.contains(each)))
                return each;
        }
        return std::nullopt;
    }

    const service& service_;
    std::set<std::string> working_;
    std::map<std::string, std::string> errors_;  // the last, by server
};

/// What an operator can switch off, or can do only once, is not expected of a system after faults.
void measure_services(live_trial& trial, const std::vector<service>& services,
                      undisturbed_facts& result) {
    undisturbed_facts facts = result;
    for (const service& each : services)
        facts.services[each.name] = {each.servers.begin(), each.servers.end()};
    const auto measure_functions = [&] {
        for (const service& each : services) {
            if (!each.changes_roles) narrow(facts, each);
        }
    };
    measure_functions();
    for (const bool is_first_pass : {true, false}) {
        for (const service& each : services) {
            if (!each.changes_roles) continue;
            if (!is_first_pass) narrow(facts, each);
            trial.take("wait 1s");
            narrow(facts, each);
            trial.take("wait 5s");  // it may go on in the background
            if (is_first_pass) measure_functions();
        }
    }
    // After the exit of a program, no attempt has an error.
    const auto has_failed = [](const auto& it) { return it.value.is_failure; };
    if (std::ranges::none_of(trial.trace().notes<program_exit>(), has_failed)) result = facts;
}

std::vector<service> services_of(live_trial& trial, const cluster_layout& cluster,
                                 std::size_t earlier_lines) {
    std::vector<service> services;
    if (cluster.workload) services = services_of_workload(trial, cluster, earlier_lines);
    if (cluster.operations)
        std::ranges::move(admin_services(trial, cluster), std::back_inserter(services));
    return services;
}

/// A service's entry in undisturbed_facts::services, if it has one.
using expectation = std::optional<std::set<std::string>>;

expectation expectation_of(const service& subject, trial_lab& lab, const undisturbed_plan& plan) {
    const undisturbed_facts facts = lab.undisturbed(plan);
    if (!facts.services.contains(subject.name)) return std::nullopt;
    return facts.services.at(subject.name);
}

/// The `admin` commands of the schedule.
std::set<std::string> used_commands(const std::vector<service>& services) {
    std::set<std::string> names;
    for (const service& each : services) {
        if (each.changes_roles && !each.usual_servers.empty()) names.insert(each.name);
    }
    return names;
}

void add_leaves(const history_value& value, std::set<history_value>& leaves) {
    if (const history_values* const parts = value.list()) {
        for (const history_value& each : *parts) add_leaves(each, leaves);
    } else if (!value.nothing()) {
        leaves.insert(value);
    }
}

/// By client, in the order of its updates: whether each was acknowledged, or its value was read.
using known_effects = std::map<std::uint32_t, std::deque<bool>>;

known_effects effects_in(live_trial& trial, const cluster_layout& cluster) {
    const client_history history = split_history(trial, cluster, SIZE_MAX).earlier;
    std::map<history_value, std::set<history_value>> read;  // by key
    for (const client_operation& each : history) {
        if (!is_update(each)) add_leaves(each.result, read[each.key]);
    }
    known_effects effects;
    for (const client_operation& each : history) {
        if (is_update(each))
            effects[cluster.workload->client_of(each.process)].push_back(
                workloads::is_acknowledged(each) || read[each.key].contains(each.argument));
    }
    // All attempts of a call belong to one step.
    const auto repeats = trial.trace().notes<repeated_update>();
    for (auto it = repeats.rbegin(); it != repeats.rend(); ++it) {
        std::deque<bool>& own = effects[it->value.client];
        const std::size_t index = it->value.index;
        if (index >= own.size()) continue;
        own[index - 1] = own[index - 1] || own[index];
        own.erase(own.begin() + static_cast<std::ptrdiff_t>(index));
    }
    return effects;
}

/// The waits and calls of the schedule. `needs_effect`: only the updates with a known effect.
std::vector<step> calls_of(live_trial& trial, const cluster_layout& cluster, bool needs_effect) {
    known_effects effects;
    if (needs_effect && cluster.workload) effects = effects_in(trial, cluster);
    std::vector<step> calls;
    for (const step& each : resources_of(trial, cluster).lab->steps()) {
        if (std::holds_alternative<wait_step>(each)) calls.push_back(each);
        const auto* const line = std::get_if<command>(&each);
        if (line == nullptr || line->name != workloads::call_command || !cluster.workload) continue;
        const auto request =
            workloads::parse_call(cluster.workload->row(), line->arguments).value();
        std::deque<bool>& own = effects[request.client];
        if (!needs_effect || !is_update(request) || (!own.empty() && own.front()))
            calls.push_back(each);
        if (is_update(request) && !own.empty()) own.pop_front();
    }
    return calls;
}

/// A command may need or refuse data, and the faults can have kept any update from the store.
expectation with_any_data(const service& subject, live_trial& trial, const cluster_layout& cluster,
                          const std::set<std::string>& admin) {
    trial_lab& lab = *resources_of(trial, cluster).lab;
    // The weakest: no entry sorts before an empty set, and that before all servers.
    return std::min({expectation_of(subject, lab, {std::vector<step>{}, admin}),
                     expectation_of(subject, lab, {calls_of(trial, cluster, false), admin}),
                     expectation_of(subject, lab, {calls_of(trial, cluster, true), admin})});
}

void excuse_unproven(supervised_resources& shared, const std::string& calls) {
    if (!shared.excuses.grant(excuse::unproven_call, calls))
        throw bound_reached{"a call failed that was not shown to work without faults"};
}

}  // namespace

bool has_wrong_history(live_trial& trial, const cluster_layout& cluster) {
    const std::vector<node_id> none;
    const evidence facts{.settings = *resources_of(trial, cluster).parameters,
                         .history = trial.history(),
                         .trace = trial.trace(),
                         .nodes = none,
                         .crashed = none,
                         .down = none,
                         .is_disturbed = true};
    return std::ranges::any_of(cluster.checks, [&](const cluster_check& it) {
        try {
            return trial.control()->has_property(it.property) &&
                   history_failure(cluster, it.property, {}, facts);
        } catch (const bound_reached&) {
            return false;  // the checker cannot decide
        }
    });
}

void measure_if_undisturbed(live_trial& trial, const cluster_layout& cluster,
                            std::size_t earlier_lines) {
    const trial_lab& lab = *resources_of(trial, cluster).lab;
    if (lab.task == nullptr || lab.task->skip) return;
    lab.task->facts = {lab.effort() - lab.setup_effort, trial.control()->now() - lab.setup_time};
    const auto& requests = resources_of(trial, cluster).requests;
    for (const cluster_host& each : cluster.hosts) {
        if (requests && requests->holds_abandoned_request(each.address.node))
            lab.task->facts.holding.insert(each.address.name);
    }
    const undisturbed_plan& plan = lab.task->plan;
    std::vector<service> services = services_of(trial, cluster, earlier_lines);
    std::erase_if(services, [&plan](const service& it) {
        return it.changes_roles ? !plan.admin.contains(it.name) : plan.steps.has_value();
    });
    measure_services(trial, services, lab.task->facts);
}

std::optional<recovery_failure> check_service(live_trial& trial, const cluster_layout& cluster,
                                              std::size_t earlier_lines, duration bound) {
    supervised_resources& shared = resources_of(trial, cluster);
    if (!trial.control()->has_property("recovers") || shared.parameters->is("recovers", "off"))
        return std::nullopt;
    if (auto failure =
            cluster.workload ? check_updates(trial, cluster, earlier_lines, bound) : std::nullopt)
        return failure;
    const bool with_admin = shared.has_fault_step || trial.control()->deviations_met() != 0 ||
                            shared.last_operation != time_point{};
    const std::vector<service> services = services_of(trial, cluster, earlier_lines);
    const std::set<std::string> admin = used_commands(services);
    trial_lab& lab = *shared.lab;
    for (const service& each : services) {
        const time_point limit = later(trial.control()->now(), bound);
        service_check check(each, shared);
        if ((each.changes_roles && !with_admin) || check.works_as_usual()) continue;
        // Each further expectation costs a trial, and an `admin` command is often just busy.
        if (each.changes_roles) trial.take("wait 1s");
        if (each.changes_roles && check.works_as_usual()) continue;
        const expectation usual = each.changes_roles ? std::nullopt : expectation_of(each, lab, {});
        if (usual && check.works_in_next_round(*usual)) continue;
        const expectation expected = expectation_of(each, lab, {.admin = admin});
        if (!check.works_in_next_round(expected.value_or(std::set<std::string>{}))) {
            const expectation required =
                expected && each.changes_roles
                    ? std::min(expected, with_any_data(each, trial, cluster, admin))
                    : expected;
            if (!required || required != expected) excuse_unproven(shared, "`" + each.name + "`");
            if (!required || check.has_worked(*required)) continue;
            if (has_wrong_history(trial, cluster)) return std::nullopt;
            if (!check.works_by(limit, *required, trial)) return check.failure(*required, bound);
        }
        // The schedule's `admin` commands can switch a server off, but need not have done so.
        if (usual && !check.works_in_next_round(*usual))
            excuse_unproven(shared, "`" + each.name + "` on some servers");
    }
    return std::nullopt;
}

}  // namespace partita::detail
