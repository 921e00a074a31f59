#include "examination_steps.hpp"

#include <algorithm>
#include <functional>
#include <set>

#include <partita/trials/supervision.hpp>

#include "cluster_control.hpp"
#include "operations/operator_state.hpp"
#include "recovery.hpp"
#include "workload/operation_texts.hpp"
#include "workload/prober.hpp"
#include "workload/promise_checks.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// How long the servers get for an election while others are faulty.
constexpr duration failover_time_max = 30s;

void begin_examination(live_trial& trial, const cluster_layout& cluster) {
    supervised_resources& shared = resources_of(trial, cluster);
    if (!shared.work_before_examination)
        shared.work_before_examination = trial.trace().size() + shared.work;
    trial.control()->allow_deviations(false);
}

/// Makes the reads of the final calls on each server that has no fault.
class server_reader {
   public:
    server_reader(live_trial& trial, const cluster_layout& cluster)
        : trial_(trial),
          cluster_(cluster),
          workload_(*cluster.workload),
          shared_(resources_of(trial, cluster)),
          calls_(calls_so_far(trial, workload_)),
          prober_(trial, cluster) {}

    /// Reads only what the latest updates have written, so that the cost does not grow.
    void forget_old_calls() {
        constexpr std::ptrdiff_t updates_max = 12;
        std::erase_if(calls_, std::not_fn(workloads::is_update));
        calls_.erase(calls_.begin(), calls_.end() - std::min(std::ssize(calls_), updates_max));
    }

    /// The servers need not answer, so only the consistency level judges these reads.
    [[nodiscard]] bool read_during_fault() {
        await_clients();
        if (has_new_program()) shared_.unanswered_reads = 0;
        // A system that needs all its servers would cost the whole time in each turn.
        const bool is_answered = read_for(shared_.unanswered_reads < 2 ? failover_time_max : 0s);
        shared_.unanswered_reads = is_answered ? 0 : shared_.unanswered_reads + 1;
        return !prober_.is_decided();
    }

    /// Returns whether the trial goes on.
    [[nodiscard]] bool read_after_recovery(duration bound) {
        bool has_promises_held = true;
        const auto read = [&]() -> std::optional<recovery_failure> {
            await_clients();
            if (!read_for(bound)) {
                return recovery_failure{
                    unserved_final_client,
                    std::string("no server answered the step `") +
                        (shared_.is_verifying ? verify_command : reads_command) + "` within " +
                        time_in_words(bound) + " without a fault; for the last " + last_error_,
                    trial_.is_disturbed()};
            }
            has_promises_held = check_early_reads(trial_, cluster_, answers_);
            return std::nullopt;
        };
        return recover_for(trial_, cluster_, bound, read) && has_promises_held &&
               !prober_.is_decided();
    }

   private:
    [[nodiscard]] bool has_new_program() const {
        const auto starts = trial_.trace().notes<program_start>();
        return !starts.empty() && trial_.control()->now() - starts.back().at < failover_time_max;
    }

    /// Returns false if a read is still without an answer after that time.
    [[nodiscard]] bool read_for(duration time_max) {
        reads_ = workload_.row().final_calls(workload_.row(), calls_);
        // A queue or a lock cannot be read without a change.
        if (std::ranges::any_of(reads_, workloads::is_update)) return true;
        const time_point limit = later(trial_.control()->now(), time_max);
        for (std::uint64_t round = 0;; ++round) {
            const std::set<node_id> faulty = shared_.faults().nodes;
            const std::size_t first = answered_reads_;
            for (const network_host& each : workload_.servers) {
                const bool is_out = faulty.contains(each.node) || shared_.stays_down(each.node);
                if (!is_out || !workload_.can_compare_servers) read_from(each, first, faulty);
                if (!workload_.can_compare_servers) break;
            }
            if (answered_reads_ == reads_.size() || prober_.is_decided()) return true;
            if (answered_reads_ != first) {
                round = 0;  // the next key may belong to another shard
                continue;
            }
            const duration time_left = limit - trial_.control()->now();
            if (time_left <= 0s) return false;
            wait_in_pieces(trial_, std::min(pause_after(round), time_left));
        }
    }

    void await_clients() {
        trial_.take("wait 1ms");  // lets the last step reach its machine
        const duration time_max = (workload_.timeout + 1s) * (call_count_ + 1);
        if (!trial_.control()->run_until([this] { return !shared_.has_open_calls(); }, time_max))
            throw bound_reached{"the clients of the workload did not end their operations"};
    }

    /// Ends at the first error, because each may take the whole timeout. A server may send the
    /// client on to its leader, which is read only once.
    void read_from(const network_host& server, std::size_t first, const std::set<node_id>& faulty) {
        // That level allows any old value, but its checkers take a last read for the final one.
        const bool is_recorded = workload_.checker->consistency != "eventual";
        client_history own;
        for (std::size_t index = first; index < reads_.size() && !complete_.contains(server.node);
             ++index) {
            const workloads::call& read = reads_[index];
            shared_.last_answerer = server.node;
            const auto ask = [&] {
                return is_recorded ? prober_.call_on_record(read, server.name)
                                   : prober_.call(read, server.name);
            };
            prober::answer answer = ask();
            // The server that has restarted matters most, and its old connection is broken.
            if (!answer.operation && index == first && shared_.is_verifying) answer = ask();
            if (!answer.operation) last_error_ = "`" + call_text(read) + "`, " + answer.error;
            const node_id answerer = shared_.last_answerer;
            if (!answer.operation || faulty.contains(answerer) || complete_.contains(answerer))
                break;
            own.push_back(std::move(*answer.operation));
            answered_reads_ = std::max(answered_reads_, index + 1);
            if (!shared_.is_verifying) shared_.examined.insert(answerer);
            if (index + 1 == reads_.size()) complete_.insert(answerer);
        }
        if (!own.empty()) answers_.push_back(std::move(own));
    }

    live_trial& trial_;
    const cluster_layout& cluster_;
    const cluster_workload& workload_;
    supervised_resources& shared_;
    std::vector<workloads::call> calls_;
    std::ptrdiff_t call_count_ = std::ssize(calls_);
    prober prober_;
    std::vector<workloads::call> reads_;
    std::size_t answered_reads_ = 0;  // by any server, from the first on
    std::set<node_id> complete_;      // have answered the last
    std::vector<client_history> answers_;
    std::string last_error_;
};

void read_everywhere(live_trial& trial, const cluster_layout& cluster) {
    begin_examination(trial, cluster);
    const supervised_resources& shared = resources_of(trial, cluster);
    server_reader reader(trial, cluster);
    const bool goes_on =
        shared.faults().has_lasting
            ? reader.read_during_fault()
            : reader.read_after_recovery(*recovery_bound(shared.parameters->value("recovers")));
    if (!goes_on) throw steps_ended{};
}

/// Servers need not agree while other clients write, and the step would wait out an outage.
bool can_verify(const cluster_workload& workload) {
    return !workload.has_other_clients && !workload.outage_max;
}

/// A later fault could repair a replica that differs, or restart a server that is stuck.
void verify(live_trial& trial, const cluster_layout& cluster) {
    supervised_resources& shared = resources_of(trial, cluster);
    if (shared.faults().has_lasting || trial.control()->last_fault() > trial.control()->now())
        return;
    if (!can_verify(*cluster.workload) || shared.operated || may_lack_member(shared) ||
        shared.parameters->is("recovers", "off"))
        return;
    server_reader reader(trial, cluster);
    reader.forget_old_calls();
    shared.is_verifying = true;
    trial.control()->allow_deviations(false);
    if (!reader.read_after_recovery(*recovery_bound(shared.parameters->value("recovers")))) {
        begin_examination(trial, cluster);
        throw steps_ended{};
    }
    shared.is_verifying = false;
    trial.control()->allow_deviations(true);
}

}  // namespace

void add_examination_steps(application& app, const std::shared_ptr<const cluster_file>& file) {
    const auto add = [&](const char* name, const char* summary,
                         void (*action)(live_trial&, const cluster_layout&)) {
        const auto wait = [file, action](live_trial& trial, const command&, const settings& it) {
            action(trial, *file->layout(it));
        };
        const application part = define_application(app.name).command(
            {.usage = name,
             .about = summary,
             .run = progress_command{[](const command&) { return response::ok(); }, wait},
             .on_node = false,
             .effect = command_effect::progress});
        app.commands.push_back(part.commands.front());
    };
    add(examine_command, "from here on, no deviation fires and availability is not required",
        begin_examination);
    if (!file->usual_layout().workload) return;
    add(reads_command, "reads all data from each server that has no fault", read_everywhere);
    if (!can_verify(*file->usual_layout().workload)) return;
    add(verify_command,
        "unless a fault lasts, the servers must recover and have the latest updates", verify);
}

}  // namespace partita::detail
