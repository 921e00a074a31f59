#include "service_checks.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include <partita/schedules/excuses.hpp>
#include <partita/text/number.hpp>
#include <partita/workloads/final_reads.hpp>

#include "prober.hpp"
#include "side_modes.hpp"
#include "workload_phases.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// The clients that must release a lock, so that it is free.
std::set<std::uint32_t> preparing_clients(const cluster_workload& workload,
                                          const client_history& earlier) {
    const workloads::workload& row = workload.row();
    if (row.preparation.empty()) return {};
    std::set<std::uint32_t> clients{1};
    if (!row.at(row.preparation).needs_owner) return clients;
    for (const client_operation& each : earlier) clients.insert(workload.client_of(each.process));
    return clients;
}

/// Calls a function in such a way that a working store has no reason to refuse it, because an exit
/// code does not tell a refusal from an error.
class function_prober {
   public:
    function_prober(live_trial& trial, const cluster_layout& cluster, const client_history& earlier)
        : trial_(trial),
          row_(cluster.workload->row()),
          holders_(preparing_clients(*cluster.workload, earlier)),
          store_(trial, cluster) {}

    /// See service::attempt.
    [[nodiscard]] std::optional<std::string> attempt(const workloads::operation& function,
                                                     const std::string& server) {
        // Most transfers are refused if one account has all the money.
        constexpr int guesses = 8;
        const bool is_guess =
            function.may_be_refused() && function.enabled_by.empty() && holders_.empty();
        prober::answer answer;
        for (int left = is_guess ? guesses : 1; left > 0 && !answer.operation; --left)
            answer = store_.call(prepare(function, server), server);
        refuse_bad_answers(trial_.trace(), trial_.is_disturbed());
        if (answer.operation || store_.is_decided()) return std::nullopt;
        return answer.error;
    }

    /// The same for an update of that key, on any of the servers.
    [[nodiscard]] std::optional<std::string> attempt_key(const std::string& key,
                                                         const word_list& servers) {
        prober::answer answer;
        for (std::size_t left = servers.size(); left > 0; --left, ++turn_) {
            workloads::call update = workloads::draw_probe(row_, last_unique_);
            update.arguments.front() = key;
            answer = store_.call(update, servers[turn_ % servers.size()]);
            if (answer.operation || store_.is_decided()) return std::nullopt;
        }
        return answer.error;
    }

   private:
    [[nodiscard]] workloads::call prepare(const workloads::operation& function,
                                          const std::string& server) {
        if (!function.is_update) return row_.final_calls(row_, {}).back();
        for (const std::uint32_t client : holders_)
            (void)store_.call({.operation = &row_.at(row_.preparation), .client = client}, server);
        workloads::call request = workloads::draw_call(function, last_unique_);
        // Not even an empty queue is a reason then.
        if (function.enabled_by.empty() && !function.is_removal) return request;
        const workloads::call update = workloads::draw_probe(row_, last_unique_);
        (void)store_.call(update, server);
        if (!request.arguments.empty()) request.arguments.front() = update.arguments.at(0);
        return request;
    }

    live_trial& trial_;
    const workloads::workload& row_;
    std::set<std::uint32_t> holders_;
    prober store_;
    std::size_t turn_ = 0;                // of the server that has last taken a key
    std::uint64_t last_unique_ = 30'000;  // beyond those of check_updates()
};

/// Those that the first function has updated, or all that it may. Those that are written once are
/// too many, so the first of them and the shared ones stand for them.
std::set<std::string> keys_to_try(const workloads::workload& row, const client_history& earlier,
                                  bool takes_all) {
    std::set<std::string> keys;
    for (std::uint64_t key = 0; key < row.shared_keys; ++key) {
        const auto updates_key = [&](const client_operation& it) {
            const std::int64_t* const number = it.key.number();
            return it.function == row.operations.front().function && number != nullptr &&
                   static_cast<std::uint64_t>(*number) % row.shared_keys == key;
        };
        if (takes_all || std::ranges::any_of(earlier, updates_key))
            keys.insert(std::to_string(key));
    }
    const auto has_single_key = [&row](const client_operation& it) {
        return it.key.number() != nullptr &&
               std::cmp_greater_equal(*it.key.number(), row.shared_keys);
    };
    if (!keys.empty() && !row.only_grows &&
        (takes_all || std::ranges::any_of(earlier, has_single_key)))
        keys.insert(std::to_string(row.shared_keys));
    return keys;
}

}  // namespace

std::optional<recovery_failure> check_updates(live_trial& trial, const cluster_layout& cluster,
                                              std::size_t earlier_lines, duration bound) {
    const cluster_workload& workload = *cluster.workload;
    const workloads::workload& row = workload.row();
    const std::string& function = row.operations.front().function;
    const split_history history(trial, cluster, earlier_lines);
    // The last final call of a lock is such an update.
    if (std::ranges::any_of(row.final_calls(row, {}), workloads::is_update) &&
        !history.finals.empty() && history.finals.back().function == function &&
        workloads::is_acknowledged(history.finals.back()))
        return std::nullopt;
    const auto may_refuse = [&] {
        // A written client, even a final one, may hold the lock, or have taken the money.
        supervised_resources& shared = resources_of(trial, cluster);
        return row.must_accept == nullptr || !row.must_accept(history.finals) ||
               (workload.process_offset != 0 && !omits_written_clients(shared) &&
                grant_by_experiment(shared, excuse::own_clients, "a refused `" + function + "`"));
    };

    prober store(trial, cluster);
    std::uint64_t last_unique = 20'000;  // beyond those of the steps and of the outage_watch
    const time_point limit = later(trial.control()->now(), bound);
    for (std::uint64_t attempt = 0;; ++attempt) {
        const std::string& server = workload.servers[attempt % workload.servers.size()].name;
        for (const std::uint32_t client : preparing_clients(workload, history.earlier))
            (void)store.call({.operation = &row.at(row.preparation), .client = client}, server);
        const prober::answer answer = store.call(workloads::draw_probe(row, last_unique), server);
        refuse_bad_answers(trial.trace(), trial.is_disturbed());
        if (store.is_decided() ||
            (answer.operation && (workloads::is_acknowledged(*answer.operation) || may_refuse())))
            return std::nullopt;
        const duration time_left = limit - trial.control()->now();
        const bool has_tried_all = (attempt + 1) % workload.servers.size() == 0;
        if (!has_tried_all) continue;
        if (time_left <= 0s) {
            return recovery_failure{
                "updates fail", "no `" + function + "` succeeded within " + time_in_words(bound) +
                                    " after the faults had ended, in " +
                                    counted(attempt + 1, "attempt") + "; in the last, " +
                                    (answer.operation ? "the store refused" : answer.error)};
        }
        wait_in_pieces(trial, std::min(pause_after(attempt / workload.servers.size()), time_left));
    }
}

std::vector<service> services_of_workload(live_trial& trial, const cluster_layout& cluster,
                                          std::size_t earlier_lines) {
    const cluster_workload& workload = *cluster.workload;
    const workloads::workload& row = workload.row();
    const split_history history(trial, cluster, earlier_lines);
    const auto store = std::make_shared<function_prober>(trial, cluster, history.earlier);
    // check_updates() has judged that, and has named its excuse.
    const bool may_refuse = row.must_accept != nullptr &&
                            (workload.process_offset != 0 || !row.must_accept(history.finals));
    std::vector<service> services;
    for (const std::string& name : workload.repertoire.functions) {
        const workloads::operation& function = row.at(name);
        if (may_refuse && function.may_be_refused()) continue;
        word_list servers = present_servers(workload, resources_of(trial, cluster));
        if (!selects_server(workload, name)) servers.resize(1);
        services.push_back({.name = name,
                            .servers = servers,
                            .usual_servers = servers,
                            .attempt = [store, &function](const std::string& it) {
                                return store->attempt(function, it);
                            }});
    }
    // A key may have a partition or a shard of its own.
    const word_list servers = present_servers(workload, resources_of(trial, cluster));
    const bool measures = !trial.is_disturbed();
    for (const std::string& key : keys_to_try(row, history.earlier, measures)) {
        services.push_back({.name = row.operations.front().function + " " + key,
                            .servers = {""},
                            .usual_servers = {""},
                            .attempt = [store, key, servers](const std::string&) {
                                return store->attempt_key(key, servers);
                            }});
    }
    return services;
}

}  // namespace partita::detail
