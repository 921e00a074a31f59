#include "coordinator.hpp"

#include <algorithm>

#include "../common/clients.hpp"

namespace partita::commit {

void coordinator::on_message(context& self, const broadcast& request) {
    const transaction id{self.node(), ++last_number_};
    coordination& record = open_[id];
    record.caller = self.caller();
    record.participants = self.members();
    const std::uint64_t all = (std::uint64_t{1} << record.participants.size()) - 1;
    record.votes = record.commits = record.aborts = all;
    record.precommits = rules_.three_phases ? all : 0;
    self.send_after(coordinator_time, coordinator_timeout{id});
    self.send_peers(record.participants, prepare{id, request.value});
}

coordinator::coordinations::iterator coordinator::complete(context& self, const transaction& id,
                                                           std::uint64_t coordination::*missing) {
    const auto found = open_.find(id);
    if (found == open_.end()) return found;
    const std::vector<node_id>& all = found->second.participants;
    const auto index = std::find(all.begin(), all.end(), self.sender().node) - all.begin();
    std::uint64_t& left = found->second.*missing;
    left &= ~(std::uint64_t{1} << index);  // a non-participant maps to an unused bit
    return left == 0 ? found : open_.end();
}

void coordinator::on_message(context& self, const prepared& vote) {
    const auto found = complete(self, vote.id, &coordination::votes);
    if (found == open_.end()) return;
    if (!rules_.three_phases) return order_commit(self, vote.id, found->second);
    found->second.now = phase::precommitting;
    self.send_peers(found->second.participants, precommit{vote.id});
}

void coordinator::on_message(context& self, const precommit_ack& ack) {
    const auto found = complete(self, ack.id, &coordination::precommits);
    if (found != open_.end()) order_commit(self, ack.id, found->second);
}

void coordinator::order_commit(context& self, const transaction& id, coordination& record) {
    record.now = phase::committing;
    self.reply(record.caller, ok{});
    self.send_peers(record.participants, commit{id});
}

void coordinator::on_message(context& self, const commit_ack& ack) {
    const auto found = complete(self, ack.id, &coordination::commits);
    if (found != open_.end()) open_.erase(found);
}

void coordinator::on_message(context& self, const abort_ack& ack) {
    const auto found = complete(self, ack.id, &coordination::aborts);
    if (found != open_.end()) open_.erase(found);
}

void coordinator::on_message(context& self, const coordinator_timeout& timeout) {
    const auto found = open_.find(timeout.id);
    if (found == open_.end()) return;
    coordination& record = found->second;
    const bool gives_up = record.now == phase::preparing ||
                          (record.now == phase::precommitting && !rules_.waits_for_precommits);
    if (!gives_up) return;
    record.now = phase::aborting;
    self.reply(record.caller, error{});
    self.send_peers(record.participants, abort{timeout.id});
}

const std::vector<node_id>* coordinator::participants_of(const transaction& id) const {
    const auto found = open_.find(id);
    return found == open_.end() ? nullptr : &found->second.participants;
}

bool coordinator::deliver(context& self, const transaction& id) {
    const auto found = staged_.find(id);
    if (found == staged_.end()) return false;
    self.note(delivered{found->second});
    return true;
}

void coordinator::has_aborted(const transaction& id) {
    if (rules_.ignores_late_commits) staged_.erase(id);
}

// ---- the application ---------------------------------------------------------------------------

namespace {

response run_broadcast(fiber_context& self, const command& request) {
    const auto reply =
        self.call<ok, error>(self.local("commit"), broadcast{request.arguments[0]}, caller_time);
    if (!reply) return response::unknown("timeout");
    return std::holds_alternative<ok>(*reply) ? response::ok() : response::fail("error");
}

}  // namespace

application_builder commit_application(std::string_view name, std::string_view summary) {
    return define_application(name)
        .about(summary)
        .nodes({.least = 2, .most = 16, .usual = 4})
        .option({"late-commit",
                 "delivered",
                 "how a commit after an abort is handled; Partisan delivers it",
                 {"delivered", "ignored"}})
        .model(common::used_values{})
        .command(common::with_new_value(0, {.usage = "broadcast VALUE",
                                            .about = "delivers VALUE on every node, or on none",
                                            .run = run_broadcast,
                                            .arguments = one_integer(0, 999)}))
        .workload({"n1 broadcast 42"})
        .commands_most(2)
        .always("reliable-broadcast", "ok: every node delivered; failed: none did; never no answer",
                reliable_broadcast);
}

bool ignores_late_commits(const settings& settings) {
    return settings.is("late-commit", "ignored");
}

}  // namespace partita::commit
