#include "promise_checks.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include <partita/checkers/operation_counts.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/progress.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/workloads/final_reads.hpp>

#include "cluster_control.hpp"
#include "cluster_workload.hpp"
#include "operation_texts.hpp"
#include "operations/operator_state.hpp"
#include "prober.hpp"
#include "side_modes.hpp"
#include "workload_phases.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// Repeats the final reads on each server until all that answer have the same, complete data.
class final_read_check {
   public:
    final_read_check(live_trial& trial, const cluster_layout& cluster, std::size_t earlier_lines)
        : trial_(trial),
          cluster_(cluster),
          workload_(*cluster.workload),
          history_(trial, cluster, earlier_lines, earlier_lines != SIZE_MAX),
          prober_(trial, cluster) {}

    [[nodiscard]] std::optional<broken_promise> run() {
        const client_history& finals = history_.finals;
        if (finals.empty() || finals.back().outcome != response_kind::ok) return std::nullopt;
        const bool may_be_stale = workloads::allows_stale_final_reads(*workload_.checker);
        const workloads::workload& row = workload_.row();
        const std::vector<workloads::call> calls = calls_so_far(trial_, workload_);
        reads_ = row.final_calls(row, calls);
        if (workload_.converges && workload_.place == operation_place::adapter) find_copies(calls);
        // Calls that change the store cannot be repeated.
        if (std::ranges::any_of(reads_, workloads::is_update))
            return workload_.lease ? std::nullopt : as_loss(lost_in(finals));
        // The checker names that in its own words.
        if (auto loss = may_be_stale ? std::nullopt : as_loss(lost_in(finals))) return loss;
        return repeat_reads();
    }

    /// Without final calls: judges these reads, and repeats them only if they lack an update.
    [[nodiscard]] std::optional<broken_promise> run_early(
        const std::vector<client_history>& answers) {
        if (std::ranges::none_of(
                answers, [this](const client_history& it) { return lost_in(it).has_value(); }))
            return std::nullopt;
        wait_in_pieces(trial_, workload_.settle_time);
        reads_ = workload_.row().final_calls(workload_.row(), calls_so_far(trial_, workload_));
        return repeat_reads();
    }

   private:
    /// Stands for whichever server answers, if the servers are not compared.
    static inline const std::string any_server;

    /// Each copy of an adapter has a state of its own, as a server does.
    void find_copies(const std::vector<workloads::call>& calls) {
        const std::set<node_id>& absent = resources_of(trial_, cluster_).absent;
        for (const workloads::call& each : calls) {
            if (each.process == 1) continue;
            const std::string& server = present_server(workload_.servers, each.server, absent).name;
            copies_["process " + std::to_string(each.process) + " of " + server] = {server,
                                                                                    each.process};
        }
    }

    [[nodiscard]] std::optional<std::string> lost_in(const client_history& reads) const {
        const workloads::workload& row = workload_.row();
        if (!workload_.is_durable) return std::nullopt;
        std::optional<std::string> loss;
        if (row.lost_update != nullptr) {
            const unwatched_scope unwatched;
            loss = row.lost_update(history_.earlier, reads);
        }
        supervised_resources& shared = resources_of(trial_, cluster_);
        // With written clients, the reads of such a row have not been reviewed.
        const bool is_doubtful = loss || (row.review_reads != nullptr && trial_.is_disturbed() &&
                                          !shared.excuses.refuses(excuse::own_clients));
        if (!is_doubtful || !workload_.has_other_clients || row.only_grows ||
            omits_written_clients(shared))
            return loss;
        if (grant_by_experiment(shared, excuse::own_clients, "durability")) return std::nullopt;
        return loss.value_or("the same trial fails without the written clients (--set " +
                             std::string(side_trial_parameter) + "=" +
                             std::string(no_clients_value) + ")");
    }

    [[nodiscard]] static std::optional<broken_promise> as_loss(std::optional<std::string> text) {
        if (!text) return std::nullopt;
        return broken_promise{"lost write", std::move(*text)};
    }

    [[nodiscard]] std::optional<broken_promise> repeat_reads() {
        const bool compares = workload_.converges && workload_.can_compare_servers;
        word_list servers = compares ? present_servers(workload_, resources_of(trial_, cluster_))
                                     : word_list{any_server};
        // The first process gets its name, so that a difference can be explained.
        if (!compares && !copies_.empty()) servers = {workload_.servers.front().name};
        for (const auto& [name, copy] : copies_) servers.push_back(name);
        // The final calls go to the first server, until one of them fails.
        const bool has_first =
            !history_.finals.empty() && (!compares || history_.finals.size() == reads_.size());
        for (const client_operation& each : has_first ? history_.finals : client_history{}) {
            if (each.outcome == response_kind::ok) answers_[servers.front()].push_back(each);
        }
        const time_point start = trial_.control()->now();
        std::optional<broken_promise> problem;
        for (std::uint64_t round = 0;; ++round) {
            for (const std::string& each : std::span(servers).subspan(round == 0 && has_first))
                read_from(each);
            if (prober_.is_decided()) return std::nullopt;
            problem = judge_answers();
            const duration time_left =
                later(start, workload_.catch_up_time) - trial_.control()->now();
            // An update of unknown outcome may have taken effect between two reads.
            const bool may_be_late = problem && problem->kind == different_servers && round == 0;
            const bool may_be_starting = std::ranges::any_of(
                servers, [this](const std::string& it) { return is_silent_after_restart(it); });
            if ((!problem && !may_be_starting) || (time_left <= 0s && !may_be_late)) break;
            wait_in_pieces(trial_, std::clamp<duration>(time_left, 1ms, pause_after(round)));
        }
        if (!problem) problem = silent_copy();
        if (problem && workload_.catch_up_time > 0s)
            problem->explanation += ", even after " + time_in_words(workload_.catch_up_time);
        if (!problem) excuse_silent(servers);
        return problem ? problem : read_parts();
    }

    /// The servers take turns, so the number of reads does not grow with theirs.
    [[nodiscard]] std::optional<broken_promise> read_parts() {
        const workloads::workload& row = workload_.row();
        if (row.partial_reads == nullptr) return std::nullopt;
        std::size_t first = 0;
        for (const auto& [server, reads] : answers_) {
            for (const client_operation& whole : reads) {
                if (row.lost_update(history_.earlier, {whole})) continue;  // `durable: off`
                const std::vector<workloads::call> parts = row.partial_reads(row, whole);
                for (std::size_t index = first; index < parts.size(); index += answers_.size()) {
                    if (auto problem = read_part(parts[index], server)) return problem;
                }
            }
            ++first;
        }
        return std::nullopt;
    }

    /// The server has just returned the whole, but the next call may reach another replica, or
    /// meet an election.
    [[nodiscard]] std::optional<broken_promise> read_part(const workloads::call& read,
                                                          const std::string& server) {
        const duration time_max = std::max<duration>(workload_.catch_up_time, 1min);
        const time_point limit = later(trial_.control()->now(), time_max);
        std::optional<std::string> loss;
        for (std::uint64_t round = 0;; ++round) {
            prober::answer answer = ask(read, server, 0);
            for (std::size_t turn = 0; !answer.operation && turn < workload_.servers.size(); ++turn)
                answer = ask(read, any_server, turn);
            if (answer.operation)
                loss = workload_.row().lost_update(history_.earlier, {*answer.operation});
            if (prober_.is_decided() || (answer.operation && !loss)) return std::nullopt;
            if (trial_.control()->now() >= limit) {
                return broken_promise{
                    "read does not resume",
                    loss.value_or("the final `" + call_text(read) + "` failed for " +
                                  time_in_words(time_max) + " (" + answer.error + ")") +
                        ", although a read from the beginning has that entry"};
            }
            wait_in_pieces(trial_, pause_after(round));
        }
    }

    /// `turn` selects the server that any_server stands for.
    [[nodiscard]] prober::answer ask(workloads::call read, const std::string& server,
                                     std::size_t turn) {
        if (server == any_server)
            return prober_.call(read, workload_.servers[turn % workload_.servers.size()].name);
        const auto copy = copies_.find(server);
        if (copy == copies_.end()) return prober_.call(read, server);
        read.process = copy->second.process;
        return prober_.call(read, copy->second.server);
    }

    /// A server that stops answering keeps its earlier answers.
    void read_from(const std::string& server) {
        // The first may meet a broken connection, and the second a server that is still starting.
        constexpr std::size_t attempts_per_server = 3;
        const std::size_t attempts =
            attempts_per_server * (server == any_server ? workload_.servers.size() : 1);
        std::size_t failures = 0;
        for (const workloads::call& read : reads_) {
            std::optional<client_operation> answer;
            do {
                answer = ask(read, server, failures).operation;
                // A shard refuses the keys of the others, so the later reads get one attempt.
                if (!answer && ++failures < attempts)
                    wait_in_pieces(trial_, pause_after(failures - 1));
            } while (!answer && failures < attempts);
            if (!answer) continue;
            client_history& own = answers_[server];
            std::erase_if(own, [&](const client_operation& it) {
                return workloads::is_same_read(it, *answer);
            });
            own.push_back(std::move(*answer));
        }
    }

    [[nodiscard]] std::optional<broken_promise> judge_answers() const {
        std::map<std::string, std::string> losses;
        for (const auto& [server, reads] : answers_) {
            if (auto loss = lost_in(reads)) losses.emplace(server, std::move(*loss));
        }
        if (!losses.empty()) {
            const auto& [server, loss] = *losses.begin();
            if (losses.size() == answers_.size()) return as_loss(loss);
            return broken_promise{"stale server", "on " + server + ", " + loss};
        }
        for (auto one = answers_.begin(); one != answers_.end(); ++one) {
            for (auto other = std::next(one); other != answers_.end(); ++other) {
                if (auto text = workloads::difference_between(one->first, one->second, other->first,
                                                              other->second))
                    return broken_promise{different_servers, std::move(*text)};
            }
        }
        return std::nullopt;
    }

    /// Such a server may still be loading its data.
    [[nodiscard]] bool is_silent_after_restart(const std::string& server) const {
        return !answers_.contains(server) &&
               (copies_.contains(server) ||
                std::ranges::count(trial_.trace().notes<program_start>(), server,
                                   [](const auto& it) { return it.value.name; }) > 1);
    }

    /// Unlike a server, a copy cannot be a standby.
    [[nodiscard]] std::optional<broken_promise> silent_copy() const {
        for (const auto& [name, copy] : copies_) {
            if (!answers_.contains(name))
                return broken_promise{"silent process", name + " did not answer the final read"};
        }
        return std::nullopt;
    }

    void excuse_silent(const word_list& servers) {
        for (const std::string& each : servers) {
            if (!answers_.contains(each) &&
                !resources_of(trial_, cluster_).excuses.grant(excuse::silent_server, each))
                throw bound_reached{"a server did not answer the final read"};
        }
    }

    struct adapter_copy {
        std::string server;
        std::uint32_t process = 0;
    };

    static constexpr const char* different_servers = "servers differ";

    live_trial& trial_;
    const cluster_layout& cluster_;
    const cluster_workload& workload_;
    split_history history_;
    prober prober_;
    std::vector<workloads::call> reads_;
    std::map<std::string, client_history> answers_;  // by server; one for each of `reads_`
    std::map<std::string, adapter_copy> copies_;     // by the name that stands for a server above
};

/// Returns whether there is one.
bool note_problem(live_trial& trial, const cluster_layout& cluster,
                  const std::optional<broken_promise>& problem) {
    refuse_bad_answers(trial.trace(), trial.is_disturbed());
    if (!problem) return false;
    act_on(trial, cluster.workload->host.node,
           [problem](fiber_context& self) { self.note(*problem); });
    trial.take("wait 1ms");  // lets the fiber run
    return true;
}

}  // namespace

void await_outage_watch(live_trial& trial, const cluster_layout& cluster) {
    // Faults that have a length end in the meantime, and each end begins a new outage.
    constexpr int outages_max = 8;
    const cluster_workload& workload = *cluster.workload;
    trial_control& control = *trial.control();
    if (!workload.outage_max || resources_of(trial, cluster).work_before_examination ||
        !control.has_property(availability_property))
        return;
    control.allow_deviations(false);
    const std::size_t earlier_events = trial.trace().size();
    request<await_watch>(trial, {workload.host.node});
    const duration round_time = 4 * (workload.timeout + 1s) * (std::ssize(workload.servers) + 1);
    const time_point limit =
        later(control.now(), outages_max * (*workload.outage_max + round_time));
    note_cursor notes(trial);
    for (bool has_ended = false; !has_ended;) {
        if (control.now() > limit) throw bound_reached{"the faults did not come to rest"};
        trial.take("wait 1s");
        notes.advance([&](const trace& log, const traced_event& event) {
            has_ended =
                has_ended || (event.id.value > earlier_events && note_in<watch_end>(log, event));
        });
    }
}

void check_final_reads(live_trial& trial, const cluster_layout& cluster,
                       std::size_t earlier_lines) {
    if (!trial.control()->has_property("history")) return;
    // Without a fault, reads that never find anything are more likely a mistake in the file.
    if (!trial.is_disturbed() && !trial.trace().notes<workload_objection>().empty()) return;
    (void)note_problem(trial, cluster, final_read_check(trial, cluster, earlier_lines).run());
}

// The faults may also have decided which updates took effect, and so whether the store has a reason
// to refuse. They have not if the last update has succeeded after all others had ended.
bool withdraw_final_refusal(live_trial& trial, const cluster_layout& cluster,
                            std::size_t earlier_lines) {
    supervised_resources& shared = resources_of(trial, cluster);
    const std::vector<granted_excuse> granted = shared.excuses.granted();
    const auto refusal = std::ranges::find(granted, excuse::final_refusal, &granted_excuse::id);
    if (refusal == granted.end() || shared.has_timed_out_call ||
        cluster.workload->process_offset != 0)
        return false;
    client_history updates = split_history(trial, cluster, earlier_lines).earlier;
    std::erase_if(updates, [](const client_operation& it) { return !is_update(it); });
    if (!updates.empty()) {
        const client_operation last = updates.back();
        updates.pop_back();
        const auto overlaps = [&](const auto& it) { return it.response_line > last.line; };
        if (!workloads::is_acknowledged(last) || std::ranges::any_of(updates, overlaps))
            return false;
    }
    if (shared.lab->wins_experiment(*refusal, {})) return false;
    shared.excuses.withdraw(excuse::final_refusal);
    return true;
}

bool check_early_reads(live_trial& trial, const cluster_layout& cluster,
                       const std::vector<client_history>& answers) {
    return !trial.control()->has_property("history") ||
           !note_problem(trial, cluster,
                         final_read_check(trial, cluster, SIZE_MAX).run_early(answers));
}

}  // namespace partita::detail
