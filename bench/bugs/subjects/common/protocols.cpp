#include "protocols.hpp"

#include <algorithm>
#include <sstream>

#include <partita/cli/program.hpp>
#include <partita/runtime/fiber_context.hpp>
#include <partita/sim/trace.hpp>

namespace protocols {
namespace {

using namespace std::chrono_literals;

constexpr duration tick_period = 100ms;
constexpr duration tick_offset = 15ms;  // between nodes, so that they rarely campaign together
constexpr std::size_t suspicion_ticks = 2;
constexpr std::size_t timeout_ticks_min = 3;
constexpr duration client_timeout = 500ms;
constexpr int client_attempts = 2;

struct reply {
    std::size_t position = 0;
};
PARTITA_MESSAGE(reply, position)

/// A note: a replica has executed this entry, or its client has received this position.
struct decided {
    std::size_t position = 0;
    entry value;
};
PARTITA_MESSAGE(decided, position, value)

response run_append(fiber_context& self, const command&) {
    for (int attempt = 0; attempt < client_attempts; ++attempt) {
        for (const node_id each : self.members())
            self.send(actor_id::named(each, replica_name), request{self.self()});
        if (const auto answer = self.receive<reply>(client_timeout)) {
            self.note(decided{answer->position, self.self()});
            return response::ok(std::to_string(answer->position));
        }
    }
    return response::unknown("timeout");
}

std::optional<finding> check_agreement(const evidence& trial) {
    std::map<std::size_t, trace::noted<decided>> decisions;
    for (const auto& note : trial.trace.notes<decided>()) {
        const auto& first = decisions.try_emplace(note.value.position, note).first->second;
        if (first.value.value == note.value.value) continue;
        return finding{"two entries at one position",
                       first.node.name() + " has " + to_text(first.value) + ", and later " +
                           note.node.name() + " has " + to_text(note.value)};
    }
    return std::nullopt;
}

application replicated_log(std::string_view name, void (*start)(node&, const settings&)) {
    return define_application(name)
        .about("a replicated log")
        .nodes({.least = 3, .most = 5, .usual = 3})
        .option({.name = "MUTANTS", .usual = "none", .about = "the bugs, separated by commas"})
        .on_start(start)
        .command({.usage = "append",
                  .about = "appends a unique entry, and returns its position",
                  .run = run_append,
                  .arguments = no_arguments()})
        .workload({"n1 append", "n2 append", "n3 append"})
        .commands_most(12)
        .clients_most(3)
        .bounds({.settle_max = 2s})
        .always("agreement", "all replicas and clients see the same entry at each position",
                check_agreement);
}

}  // namespace

log_replica::log_replica(const settings& parameters) : nodes_(nodes_of(parameters)) {
    std::istringstream names(parameters.value("MUTANTS"));
    for (std::string name; std::getline(names, name, ',');) mutants_.insert(name);
}

void log_replica::on_start(context& self) {
    own_index_ = static_cast<std::size_t>(std::ranges::find(nodes_, self.node()) - nodes_.begin());
    self.send_after(tick_period + tick_offset * static_cast<int>(own_index_), tick{});
    boot(self);
}

void log_replica::on_message(context& self, const request& message) {
    if (!leads()) return;
    const auto it = std::ranges::find(applied_, message.value);
    if (it == applied_.end()) return propose(self, message.value);
    self.send(message.value, reply{static_cast<std::size_t>(it - applied_.begin())});
}

void log_replica::on_message(context& self, const tick&) {
    self.send_after(tick_period, tick{});
    on_tick(self);
    silent_ticks_ = leads() ? 0 : silent_ticks_ + 1;
    leaderless_epochs_.clear();
    if (has_timed_out()) self.broadcast(probe{});
}

void log_replica::on_message(context& self, const probe&) {
    if (silent_ticks_ >= suspicion_ticks) self.send(self.sender(), no_leader{epoch()});
}

void log_replica::on_message(context& self, const no_leader& message) {
    if (!has_timed_out()) return;
    leaderless_epochs_[self.sender().node] = message.epoch;
    leaderless_epochs_[self.node()] = epoch();
    if (leaderless_epochs_.size() < majority()) return;
    std::size_t epoch_max = 0;
    for (const auto& each : leaderless_epochs_) epoch_max = std::max(epoch_max, each.second);
    reset_timeout();
    campaign(self, epoch_max);
}

std::size_t log_replica::majority_length(const std::map<node_id, std::size_t>& lengths) const {
    if (lengths.size() < majority()) return 0;
    std::vector<std::size_t> sorted;
    sorted.reserve(lengths.size());
    for (const auto& each : lengths) sorted.push_back(each.second);
    std::ranges::sort(sorted);
    return sorted[sorted.size() - majority()];
}

void log_replica::apply(context& self, entry value) {
    self.note(decided{applied_.size(), value});
    if (leads() && value.valid()) self.send(value, reply{applied_.size()});
    applied_.push_back(value);
}

bool log_replica::has_timed_out() const {
    // The order in which the nodes time out changes with each epoch.
    return silent_ticks_ >= timeout_ticks_min + (mix_bits(epoch()) + own_index_) % nodes_.size();
}

}  // namespace protocols

int main(int argc, char** argv) {
    using namespace protocols;
    return run_program(
        argc, argv,
        {replicated_log("multi-paxos", start_multi_paxos),
         replicated_log("viewstamped", start_viewstamped), replicated_log("zab", start_zab)});
}
