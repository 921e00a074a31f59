#include <partita/applications/atomic_commit.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "../common/clients.hpp"
#include "../common/notes.hpp"
#include "atomic_node.hpp"

namespace partita::commit {
namespace atomic {
namespace {

// ---- properties --------------------------------------------------------------------------------

/// One node's vote and decisions on one transaction.
struct node_outcome {
    std::optional<bool> vote;
    time_point voted_at;
    std::vector<std::pair<time_point, bool>> decisions;

    [[nodiscard]] bool is_in_doubt() const { return vote == true && decisions.empty(); }
};
/// Includes the value, because a bug may reuse the id.
using transaction_key = std::pair<transaction, std::string>;
using outcomes = std::map<transaction_key, std::map<node_id, node_outcome>>;

outcomes outcomes_in(const evidence& trial) {
    outcomes all;
    for (const auto& [node, time, note] : trial.trace.notes<voted>()) {
        node_outcome& record = all[{note.id, note.value}][node];
        record.vote = note.yes;
        record.voted_at = time;
    }
    for (const auto& [node, time, note] : trial.trace.notes<decided>())
        all[{note.id, note.value}][node].decisions.emplace_back(time, note.committed);
    return all;
}

std::string decision_name(bool committed) { return committed ? "committed" : "aborted"; }

/// The caller's result counts as a decision.
std::optional<finding> agreement(const evidence& trial) {
    for (const auto& [key, by_node] : outcomes_in(trial)) {
        std::optional<std::pair<std::string, bool>> first;
        for (const operation& each : trial.history) {
            if (each.command.arguments[0] == key.second &&
                each.response.kind != response_kind::unknown)
                first.emplace("the caller", each.response.kind == response_kind::ok);
        }
        for (const auto& [node, record] : by_node) {
            if (record.decisions.empty()) continue;
            const bool commits = record.decisions.back().second;
            if (!first) first.emplace(node.name(), commits);
            if (first->second != commits)
                return finding{"mixed decisions", first->first + " has " + key.second + " " +
                                                      decision_name(first->second) + ", and " +
                                                      node.name() + " " + decision_name(commits)};
        }
    }
    return std::nullopt;
}

std::optional<finding> no_reversal(const evidence& trial) {
    std::map<std::pair<node_id, transaction>, bool> decisions;
    for (const auto& [node, time, note] : trial.trace.notes<decided>()) {
        const bool first = decisions.try_emplace({node, note.id}, note.committed).first->second;
        if (first == note.committed) continue;
        return finding{"decision reversed", node.name() + " had " + decision_name(first) + " " +
                                                note.value + ", then " +
                                                decision_name(note.committed) + " it"};
    }
    return std::nullopt;
}

std::optional<finding> unanimity(const evidence& trial) {
    for (const auto& [key, by_node] : outcomes_in(trial)) {
        const auto commits = std::ranges::find_if(by_node, [](const auto& each) {
            return std::ranges::any_of(each.second.decisions,
                                       [](const auto& it) { return it.second; });
        });
        if (commits == by_node.end()) continue;
        for (const node_id node : trial.nodes) {
            if (common::at_or_default(by_node, node).vote != true)
                return finding{"committed without everybody's yes",
                               commits->first.name() + " committed " + key.second + ", but " +
                                   node.name() + " did not vote yes"};
        }
    }
    return std::nullopt;
}

/// A coordinator may abort for missing votes only after the vote timeout.
std::optional<finding> no_needless_abort(const evidence& trial) {
    for (const auto& [key, by_node] : outcomes_in(trial)) {
        const node_id origin = key.first.coordinator;
        const auto entry = by_node.find(origin);
        const bool crashed = common::contains(trial.crashed, origin);
        const bool is_unanimous =
            by_node.size() == trial.nodes.size() &&
            std::ranges::all_of(by_node, [](const auto& each) { return each.second.vote == true; });
        if (crashed || !is_unanimous || entry == by_node.end() || entry->second.decisions.empty())
            continue;
        const auto& [time, committed] = entry->second.decisions.front();
        if (!committed && time < later(entry->second.voted_at, votes_time))
            return finding{"aborted for no reason", "all voted yes, and " + origin.name() +
                                                        " aborted " + key.second +
                                                        " before the votes were due"};
    }
    return std::nullopt;
}

/// Allows blocking: a live node may stay in doubt if all live nodes are in doubt.
std::optional<finding> termination(const evidence& trial) {
    const std::set<node_id> up = common::live_nodes(trial);
    for (const auto& [key, by_node] : outcomes_in(trial)) {
        for (const auto& [node, record] : by_node) {
            if (!record.is_in_doubt() || !up.contains(node)) continue;
            if (up.size() == trial.nodes.size())
                return finding{"in doubt though all are up",
                               node.name() + " voted on " + key.second + " and never decided"};
            for (const node_id other : up) {
                if (!common::at_or_default(by_node, other).is_in_doubt())
                    return finding{"in doubt though another could tell",
                                   node.name() + " never decided on " + key.second + ", and " +
                                       other.name() + " is up and not in doubt"};
            }
        }
    }
    return std::nullopt;
}

std::optional<finding> nonblocking(const evidence& trial) {
    const std::set<node_id> up = common::live_nodes(trial);
    for (const auto& [key, by_node] : outcomes_in(trial)) {
        for (const auto& [node, record] : by_node) {
            if (record.is_in_doubt() && up.contains(node))
                return finding{"blocked", node.name() + " is in doubt about " + key.second +
                                              " for as long as " + key.first.coordinator.name() +
                                              " is down"};
        }
    }
    return std::nullopt;
}

std::vector<property> commitment_properties() {
    // A reversal comes first: it makes decisions differ, too.
    return {{"AC2", "no node reverses a decision", no_reversal},
            {"AC1", "all nodes that decide reach the same decision", agreement},
            {"AC3", "a commit requires that all nodes voted yes", unanimity},
            {"AC4", "without failures, a unanimous yes is committed", no_needless_abort},
            {"AC5", "every node that can learn the decision does", termination},
            {"nonblocking", "no running node ends in doubt; this protocol does block", nonblocking,
             [](const settings& settings) { return settings.is("require", "nonblocking"); }}};
}

// ---- client commands ---------------------------------------------------------------------------

response run_commit(fiber_context& self, const command& request) {
    commit_all message{request.arguments[0], {}};
    for (std::size_t i = 1; i < request.arguments.size(); ++i) {
        if (!request.arguments[i].starts_with("no=")) return response::fail("expected no=NODE");
        message.against.insert(node_id(request.arguments[i].substr(3)));
    }
    const auto reply = self.call<outcome_told>(self.local(actor_name), message, caller_time);
    if (!reply) return response::unknown("timeout");
    return reply->committed ? response::ok() : response::fail("aborted");
}

/// One transaction in four has a no vote.
argument_generator value_and_votes() {
    return made_from(each_of(one_integer(0, 999), one_integer(0, 11)),
                     [](std::vector<std::string> arguments) {
                         const int vote = std::stoi(arguments[1]);
                         arguments.pop_back();
                         if (vote >= 9) arguments.push_back("no=n" + std::to_string(vote - 8));
                         return arguments;
                     });
}

}  // namespace
}  // namespace atomic

application atomic_commit() {
    return define_application("atomic-commit")
        .about("two-phase commit with recovery and cooperative termination")
        .nodes({.least = 2, .most = 9, .usual = 3})
        .option({"require",
                 "promised",
                 "what is checked in addition to AC1 to AC5",
                 {"promised", "nonblocking"}})
        .option({"resend", "on", "decisions are sent until acknowledged; off: once", {"on", "off"}})
        .option(bug::option())
        .on_start(atomic::start_node)
        .model(common::used_values{})
        .command(common::with_new_value(
            0, {.usage = "commit VALUE [no=NODE ...]",
                .about = "all nodes commit VALUE, or all abort it; those named vote no",
                .run = atomic::run_commit,
                .arguments = atomic::value_and_votes()}))
        .workload({"n1 commit 42"})
        .commands_most(5)
        .clients_most(3)
        .always(atomic::commitment_properties());
}

}  // namespace partita::commit
