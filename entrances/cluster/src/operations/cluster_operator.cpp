#include "cluster_operator.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <partita/schedules/excuses.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "cluster_actor.hpp"
#include "cluster_lines.hpp"
#include "containers/host_state.hpp"
#include "disk_errors.hpp"
#include "workload/cluster_workload.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

constexpr duration command_time_max = 1min;
constexpr duration retry_pause_max = 8s;
/// Servers often listen before they have opened their data.
constexpr duration opening_time = 1s;
/// The same for one with an empty disk, which must first copy the data of the others.
constexpr duration copying_time = 10s;

word_list filled_in(word_list command, const std::map<std::string, std::string>& values) {
    for (std::string& each : command) each = substituted(each, values);
    return command;
}

/// The pause between two looks doubles, up to a bound, so that a long wait has few events.
class growing_pause {
   public:
    growing_pause(duration first, duration longest) : next_(first), longest_(longest) {}
    [[nodiscard]] duration take() { return std::exchange(next_, std::min(2 * next_, longest_)); }

   private:
    duration next_;
    duration longest_;
};

growing_pause pauses_between_looks() { return {1ms, 250ms}; }

}  // namespace

std::string_view word_for(node_change change) {
    constexpr std::array<std::string_view, 5> words{"upgrade", "downgrade", "join", "leave",
                                                    "replace"};
    return words.at(static_cast<std::size_t>(change));
}

cluster_operator::cluster_operator(fiber_context& self, const cluster_layout& cluster,
                                   supervised_resources& shared)
    : self_(self),
      cluster_(cluster),
      shared_(shared),
      state_(*shared.operations),
      number_(++state_.last_operation) {}

// ---- whole operations ----

std::string cluster_operator::perform(const std::string& name,
                                      const std::function<std::string()>& body) {
    if (state_.is_over) return "the trial has ended";
    function_outcomes& counts =
        shared_.operation_counts.try_emplace(name, function_outcomes{name}).first->second;
    ++counts.unknown;
    state_.open[number_];
    try {
        std::string problem = body();
        --counts.unknown;
        ++(problem.empty() ? counts.ok : counts.failed);
        state_.open.erase(number_);
        state_.last_progress = std::max(state_.last_progress, self_.now());
        return problem;
    } catch (const trial_over&) {
        return "the trial has ended";
    }
}

std::string cluster_operator::try_command(const std::string& name, const std::string& server) {
    const operation_plan& plan = *cluster_.operations;
    const operator_command& command = plan.admin.at(name);
    const network_host target = present_server(cluster_.operated_servers(), server, shared_.absent);
    const word_list words = filled_in(command.words, {{contact_placeholder, target.name}});
    note("runs `" + shell_line(words) + "`" + (command.is_local ? " on " + target.name : ""));
    return run(command.is_local ? target.node : plan.machine, words, command_time_max);
}

std::string cluster_operator::administer(const std::string& name, const std::string& server) {
    const std::string title = "admin " + name;
    return perform(title, [&]() -> std::string {
        const std::string problem = try_command(name, server);
        if (problem.empty()) return "";
        if (!shared_.excuses.grant(excuse::admin_failure, "`" + title + "`"))
            self_.note(program_exit{true, problem});
        return problem;
    });
}

void cluster_operator::start_cluster() {
    (void)perform(cold_start_name, [&] {
        const operation_plan& plan = *cluster_.operations;
        const auto is_running = [this](const network_host& it) { return runs(it.node); };
        for (auto pauses = pauses_between_looks(); !std::ranges::all_of(contacts(), is_running);)
            pause(pauses.take());
        note("runs `" + shell_line(plan.cold_start) + "` after the full stop");
        announce({plan.machine, "`cold-start` did not succeed"});
        repeat([&](std::uint64_t attempt) {
            const std::vector<network_host> servers = contacts();
            const std::string& server = servers[attempt % servers.size()].name;
            return run(plan.machine, filled_in(plan.cold_start, {{contact_placeholder, server}}),
                       command_time_max);
        });
        state_.is_cold = false;
        return std::string();
    });
}

std::string cluster_operator::change(node_change kind, node_id id) {
    const cluster_host& host = cluster_.host_of(id);
    const std::uint64_t ticket = state_.tickets++;
    return perform(std::string(word_for(kind)), [&] {
        for (auto pauses = pauses_between_looks(); state_.ended_changes != ticket;)
            pause(pauses.take());
        std::string obstacle = obstacle_to(kind, host);
        if (obstacle.empty()) {
            shared_.operated = id;
            state_.absent_min = std::min(state_.absent_min, shared_.absent.size());
            shared_.last_operation = self_.now();
            if (kind != node_change::join) await_other_members(host);
            if (kind == node_change::join) {
                bring_in(host);
            } else if (kind == node_change::leave) {
                take_out(host);
                shared_.absent.insert(id);
            } else if (kind == node_change::replace) {
                replace(host);
            } else {
                switch_version(host, kind == node_change::upgrade);
            }
            shared_.operated.reset();
            shared_.last_operation = self_.now();
        } else {
            note("skips the step `" + std::string(word_for(kind)) + "`: " + obstacle);
        }
        ++state_.ended_changes;
        return obstacle;
    });
}

std::string cluster_operator::obstacle_to(node_change kind, const cluster_host& host) const {
    const std::string& name = host.address.name;
    const node_id id = host.address.node;
    if (kind == node_change::join) return shared_.absent.contains(id) ? "" : name + " is a member";
    if (shared_.stays_down(id)) return name + " is no member";
    if (kind == node_change::upgrade || kind == node_change::downgrade) {
        const bool has_version = machine(host).is_upgraded == (kind == node_change::upgrade);
        return has_version ? name + " has that version" : "";
    }
    const auto is_other_member = [&](const network_host& it) {
        return it.node != id && !shared_.stays_down(it.node);
    };
    const bool needs_server = kind == node_change::leave && cluster_.workload;
    const bool is_last =
        std::ranges::none_of(cluster_.operated_servers(), is_other_member) ||
        (needs_server && std::ranges::none_of(cluster_.workload->servers, is_other_member));
    if (is_last) return name + " is the last server";
    std::vector<network_host> hosts = shared_.host->hosts;
    return kind == node_change::replace && !move_host(hosts, id) ? "no address is free" : "";
}

void cluster_operator::switch_version(const cluster_host& host, bool is_upgrade) {
    const std::string word = is_upgrade ? "upgrade" : "downgrade";
    note("stops " + host.address.name + " to " + word + " it");
    stop(host);
    machine(host).is_upgraded = is_upgrade;
    machine(host).command = is_upgrade ? host.plan.upgrade : word_list{};
    if (host.plan.upgrade_image) order_until_done(host.address.node, machine_order::switch_image);
    start(host);
    await_ready(host, "its " + word, opening_time);
}

void cluster_operator::take_out(const cluster_host& host) {
    note("takes " + host.address.name + " out of the cluster");
    machine(host).is_leaving = true;
    run_hooks(host, membership_hook::pre_leave);
    stop(host);
    machine(host).is_leaving = false;
    run_hooks(host, membership_hook::post_leave);
}

void cluster_operator::bring_in(const cluster_host& host) {
    note("adds " + host.address.name + " to the cluster, with an empty disk and the address " +
         address_text(shared_.host->hosts, host.address.node));
    machine(host).lacks_data = true;
    set_up_disk(host);
    run_hooks(host, membership_hook::pre_join);
    shared_.absent.erase(host.address.node);
    start(host);
    run_hooks(host, membership_hook::post_join);
    await_ready(host, "it had joined", copying_time);
    machine(host).lacks_data = false;
}

void cluster_operator::replace(const cluster_host& host) {
    take_out(host);
    // Packets of the old machine must not seem to come from the new address.
    order_until_done(host.address.node, machine_order::empty_disk);
    // obstacle_to() has seen a free address. If a new container has taken it, the old one stays.
    (void)shared_.host->move(self_, host.address.node);
    if (!host.plan.replacement.empty()) {
        machine(host).command = host.plan.replacement;
        machine(host).is_upgraded = machine(host).is_upgraded && host.plan.upgrade_image;
    }
    bring_in(host);
}

// ---- their parts ----

void cluster_operator::stop(const cluster_host& host) {
    const node_id id = host.address.node;
    machine(host).is_held = true;
    announce({id, host.address.name + " did not stop", true});
    order_until_done(id, machine_order::stop);
    for (auto pauses = pauses_between_looks(); runs(id);) pause(pauses.take());
}

/// A fault that has ended the program keeps it down for as long as it lasts.
void cluster_operator::start(const cluster_host& host) {
    const node_id id = host.address.node;
    announce({id, host.address.name + " did not start", true});
    machine(host).is_held = false;
    for (auto pauses = pauses_between_looks();
         shared_.is_held_by_fault(id) || !order(id, {.action = machine_order::start});)
        pause(pauses.take());
}

void cluster_operator::await_ready(const cluster_host& host, const std::string& occasion,
                                   duration margin) {
    // As in the set-up, a node may be a worker that never listens.
    constexpr duration first_listen_time_max = 30s;
    const node_id id = host.address.node;
    const machine_state& state = machine(host);
    const bool must_listen = state.has_listened || (host.plan.joins_late && gets_calls(id));
    const bool is_unknown = host.plan.joins_late && !must_listen && !host.serves_operations;
    const time_point silence_end =
        later(self_.now(), is_unknown ? first_listen_time_max : duration{0});
    const auto is_reachable = [&] {
        return runs(id) && (state.is_listening ||
                            (!must_listen && !state.has_listened && self_.now() >= silence_end));
    };
    announce({id, host.address.name + " was not ready after " + occasion, true});
    // These waits are the operator's, so they do not count against the server.
    if (host.probes.empty()) state_.last_progress = later(silence_end, margin + retry_pause_max);
    repeat([&](std::uint64_t) -> std::string {
        if (!runs(id)) return "its program was not running";
        if (!host.probes.empty()) return probe(host);
        if (is_reachable()) pause(margin);
        return is_reachable() ? "" : "it did not accept connections";
    });
    const bool is_deaf = is_unknown && host.probes.empty() && !state.has_listened;
    note("finds " + host.address.name + " ready" +
         (is_deaf ? ", although it does not listen" : ""));
}

/// A node that has just returned from a fault may not serve yet. Stopping a second one then would
/// exceed `at most`. During a fault, the schedule asks for just that, so there is no wait.
void cluster_operator::await_other_members(const cluster_host& host) {
    for (const network_host& each : contacts(host.address.node)) {
        const cluster_host& other = cluster_.host_of(each.node);
        if (&other == &host || other.probes.empty()) continue;
        // The recovery would ask the same of it.
        announce({each.node, each.name + " was not ready for a change of " + host.address.name,
                  !may_lack_member(shared_)});
        repeat([&](std::uint64_t) { return shared_.faults().has_any ? "" : probe(other); });
    }
}

std::string cluster_operator::probe(const cluster_host& host) {
    constexpr duration usual_time_max = 10s;
    const duration time_max = host.health ? host.health->timeout : usual_time_max;
    for (const word_list& each : host.probes) {
        if (std::string problem = run(host.address.node, each, time_max); !problem.empty())
            return problem;
    }
    return "";
}

/// The commands need not tolerate what an earlier attempt has left, so each gets an empty disk.
void cluster_operator::set_up_disk(const cluster_host& host) {
    const node_id id = host.address.node;
    announce({id, "the `setup` commands of " + host.address.name + " did not succeed"});
    repeat([&](std::uint64_t) -> std::string {
        order_until_done(id, machine_order::empty_disk);
        const std::uint64_t boots = machine(host).boots;
        for (const word_list& each : host.setup) {
            if (std::string problem = run(id, each, setup_time_max); !problem.empty())
                return problem;
        }
        const bool is_synced = order(id, {.action = machine_order::sync}).has_value();
        return is_synced && machine(host).boots == boots ? "" : "its machine lost power";
    });
}

void cluster_operator::run_hooks(const cluster_host& host, membership_hook hook) {
    const node_id id = host.address.node;
    for (auto [entry, last] = host.plan.hooks.equal_range(hook); entry != last; ++entry) {
        const operator_command& command = entry->second;
        const word_list words = filled_in(
            command.words, {{node_placeholder, host.address.name},
                            {address_placeholder, address_text(shared_.host->hosts, id)}});
        const std::string text = "`" + shell_line(words) + "` for " + host.address.name;
        note("runs " + text);
        announce({id, text + " did not succeed"});
        repeat([&](std::uint64_t attempt) {
            const std::vector<network_host> servers = contacts(id);
            const std::string& server = servers[attempt % servers.size()].name;
            return run(command.is_local ? id : cluster_.operations->machine,
                       filled_in(words, {{contact_placeholder, server}}), command_time_max);
        });
    }
}

// ---- orders and waits ----

std::string cluster_operator::run(node_id id, const word_list& command, duration time_max) {
    const time_point limit = later(self_.now(), time_max);
    const std::optional<program_end> end =
        order(id, {.action = machine_order::run, .command = command}, time_max);
    if (end && end->status == 0) return "";
    const std::string subject = "`" + shell_line(command) + "` ";
    if (!end) return subject + "had no machine, because " + cluster_.name_of(id) + " was down";
    if (has_crashed(*end)) {
        self_.note(program_exit{true, subject + end->description});
        attach_failure(self_, *end, cluster_.name_of(self_.node()),
                       "`" + shell_line(command) + "`");
    }
    const bool is_late = self_.now() >= limit;
    return subject + (is_late ? "did not end within " + time_in_words(time_max) + " and " : "") +
           end->description;
}

std::optional<program_end> cluster_operator::order(node_id id, machine_order content,
                                                   duration time_max) {
    const machine_state& target = state_.machines.at(id);
    if (!shared_.is_up(id)) return std::nullopt;
    const std::uint64_t boots = target.boots;
    std::optional<time_point> limit;
    if (time_max != duration::max()) limit = later(self_.now(), time_max);
    content.number = ++state_.last_order;
    target.take_order(content);
    for (auto pauses = pauses_between_looks();;) {
        pause(pauses.take());
        // A handler runs on after a power loss, but what it does then has no effect.
        const auto result = state_.results.extract(content.number);
        if (!shared_.is_up(id) || target.boots != boots) return std::nullopt;
        if (result) return std::move(result.mapped());
        if (!limit || self_.now() < *limit) continue;
        limit.reset();
        target.take_order({.action = machine_order::kill, .number = content.number});
    }
}

void cluster_operator::order_until_done(node_id id, machine_order::kind action) {
    for (auto pauses = pauses_between_looks(); !order(id, {.action = action});)
        pause(pauses.take());
}

void cluster_operator::repeat(const std::function<std::string(std::uint64_t)>& attempt) {
    // Each attempt may start a program.
    growing_pause pauses(100ms, retry_pause_max);
    for (std::uint64_t count = 0;; ++count) {
        std::string problem = attempt(count);
        if (problem.empty()) return;
        state_.open.at(number_).value().last_error = std::move(problem);
        pause(pauses.take());
    }
}

void cluster_operator::announce(operator_wait wait) {
    state_.open.at(number_) = std::move(wait);
    state_.last_progress = self_.now();
}

void cluster_operator::pause(duration time) {
    constexpr duration piece = 1s;
    for (; time > duration{0} && !state_.is_over; time -= piece) self_.sleep(std::min(time, piece));
    if (state_.is_over) throw trial_over{};
}

void cluster_operator::note(const std::string& action) { self_.note(operator_action{action}); }

machine_state& cluster_operator::machine(const cluster_host& host) const {
    return state_.machines.at(host.address.node);
}

bool cluster_operator::gets_calls(node_id id) const {
    if (!cluster_.workload || cluster_.workload->repertoire.servers.empty()) return false;
    const std::vector<network_host>& servers = cluster_.workload->servers;
    const auto is_no_worker = [&](const network_host& it) {
        return cluster_.host_of(it.node).plan.joins_late ||
               state_.machines.at(it.node).has_listened;
    };
    return std::ranges::count(servers, id, &network_host::node) != 0 &&
           std::ranges::all_of(servers, is_no_worker);
}

bool cluster_operator::runs(node_id id) const {
    return shared_.is_up(id) && state_.machines.at(id).has_processes;
}

std::vector<network_host> cluster_operator::contacts(node_id except) const {
    std::vector<network_host> servers = cluster_.operated_servers();
    std::erase_if(servers, [&](const network_host& it) { return shared_.stays_down(it.node); });
    if (servers.size() > 1)
        std::erase_if(servers, [&](const network_host& it) { return it.node == except; });
    return servers;
}

}  // namespace partita::detail
