#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <partita/trials/application.hpp>
#include <partita/trials/run.hpp>
#include <small_world.hpp>

/// Programs for which other model checkers publish how many executions they have. See
/// docs/actors/certificates.md.
namespace partita::test {

// ---- messages on fixed routes -------------------------------------------------------------------

/// Visits these nodes one after the other.
struct routed {
    std::vector<std::string> route;
};
PARTITA_MESSAGE(routed, route)

struct router {
    using accepts = messages<routed>;
    static void pass_on(context& self, std::vector<std::string> route) {
        if (route.empty()) return;
        const std::string next = route.front();
        route.erase(route.begin());
        self.send(actor_at(next, "router"), routed{std::move(route)});
    }
    void on_message(context& self, const routed& message) { pass_on(self, message.route); }
};

/// `n1 send n2 n3` sends a message to n2, which passes it on to n3. Nothing but the order of
/// arrivals differs between executions.
[[nodiscard]] inline application routes() {
    return define_application("routes")
        .about("messages on fixed routes")
        .nodes({.least = 2, .most = 200, .usual = 3})
        .on_start([](node& here, const settings&) { here.spawn<router>("router"); })
        .command({.usage = "send NODE [NODE ...]",
                  .run =
                      [](fiber_context& self, const command& it) {
                          router::pass_on(self, it.arguments);
                          return response::ok();
                      }})
        .workload({"n1 send n2"});
}

// ---- two-phase commit with votes ----------------------------------------------------------------

struct begin_vote {};
PARTITA_MESSAGE(begin_vote)
struct vote_yes {};
PARTITA_MESSAGE(vote_yes)
struct vote_no {};
PARTITA_MESSAGE(vote_no)
struct vote_result {
    bool yes = false;
};
PARTITA_MESSAGE(vote_result, yes)
struct decision_made {
    bool commit = false;
};
PARTITA_MESSAGE(decision_made, commit)

/// The same request on two channels: the one that arrives first decides the vote. So a search over
/// orders tries both votes, as if the participant had chosen freely.
inline constexpr channel yes_lane{"yes"};
inline constexpr channel no_lane{"no"};

class voting_participant {
   public:
    using accepts = messages<vote_yes, vote_no, decision_made>;
    void on_message(context& self, const vote_yes&) { on_request(self, true); }
    void on_message(context& self, const vote_no&) { on_request(self, false); }
    void on_message(context& self, const decision_made& message) {
        self.note(message);
        if (message.commit && !*vote_) self.note(vote_result{false});
    }

   private:
    /// Votes when both requests have arrived, so that nothing can arrive together with the
    /// decision.
    void on_request(context& self, bool yes) {
        if (!vote_) {
            vote_ = yes;
            return;
        }
        self.send(actor_at("n1", "coordinator"), vote_result{*vote_});
    }
    std::optional<bool> vote_;
};

class voting_coordinator {
   public:
    using accepts = messages<begin_vote, vote_result>;
    void on_message(context& self, const begin_vote&) {
        for (const node_id& each : participants(self)) {
            self.send(actor_at(each.name(), "participant"), vote_yes{}, {.channel = yes_lane});
            self.send(actor_at(each.name(), "participant"), vote_no{}, {.channel = no_lane});
        }
    }
    void on_message(context& self, const vote_result& message) {
        ++votes_;
        commit_ = commit_ && message.yes;
        if (votes_ != participants(self).size()) return;
        for (const node_id& each : participants(self))
            self.send(actor_at(each.name(), "participant"), decision_made{commit_});
    }

   private:
    [[nodiscard]] static std::vector<node_id> participants(const context& self) {
        std::vector<node_id> result = self.members();
        std::erase(result, self.node());
        return result;
    }
    std::size_t votes_ = 0;
    bool commit_ = true;
};

/// n1 coordinates; all other nodes vote yes or no. Waits for all votes, and loses no message.
[[nodiscard]] inline application voting_commit() {
    return define_application("voting-commit")
        .about("two-phase commit with free votes")
        .nodes({.least = 2, .most = 9, .usual = 3})
        .on_start([](node& here, const settings&) {
            if (here.id() == node_id("n1")) here.spawn<voting_coordinator>("coordinator");
            if (here.id() != node_id("n1")) here.spawn<voting_participant>("participant");
        })
        .command({.usage = "vote",
                  .run =
                      [](fiber_context& self, const command&) {
                          self.send(self.local("coordinator"), begin_vote{});
                          return response::ok();
                      },
                  .arguments = no_arguments()})
        .workload({"n1 vote"})
        .always("votes count", "no node commits after it voted no",
                [](const evidence& trial) -> std::optional<finding> {
                    if (trial.trace.notes<vote_result>().empty()) return std::nullopt;
                    return finding{"committed after no", "a participant voted no"};
                });
}

// ---- two-phase commit that may abort at any time ------------------------------------------------

struct work_done {};
PARTITA_MESSAGE(work_done)
struct work_failed {};
PARTITA_MESSAGE(work_failed)
struct try_commit {};
PARTITA_MESSAGE(try_commit)
struct give_up {};
PARTITA_MESSAGE(give_up)
struct resource_prepared {};
PARTITA_MESSAGE(resource_prepared)

enum class resource_phase : std::uint8_t { working, prepared, committed, aborted };
/// What a resource notes after each change.
struct resource_state {
    resource_phase phase = resource_phase::working;
    bool has_prepared = false;
    bool knows_decision = false;
    auto operator<=>(const resource_state&) const = default;
};
PARTITA_MESSAGE(resource_state, phase, has_prepared, knows_decision)

enum class manager_decision : std::uint8_t { none, commit, abort };
/// What the manager notes after each change.
struct manager_state {
    manager_decision decision = manager_decision::none;
    std::vector<node_id> prepared;  ///< in order
    auto operator<=>(const manager_state&) const = default;
};
PARTITA_MESSAGE(manager_state, decision, prepared)

/// Prepares or aborts, depending on which request arrives first.
class resource {
   public:
    using accepts = messages<work_done, work_failed, decision_made>;
    void on_start(context& self) { self.note(state_); }
    void on_message(context& self, const work_done&) {
        if (state_.phase != resource_phase::working) return;
        state_ = {resource_phase::prepared, true, false};
        self.note(state_);
        self.send(actor_at("n1", "manager"), resource_prepared{});
    }
    void on_message(context& self, const work_failed&) {
        if (state_.phase != resource_phase::working) return;
        state_.phase = resource_phase::aborted;
        self.note(state_);
    }
    void on_message(context& self, const decision_made& message) {
        state_.phase = message.commit ? resource_phase::committed : resource_phase::aborted;
        state_.knows_decision = true;
        self.note(state_);
    }

   private:
    resource_state state_;
};

/// Commits when it is asked to after all resources prepared; aborts when it is asked to before.
class transaction_manager {
   public:
    using accepts = messages<resource_prepared, try_commit, give_up>;
    void on_start(context& self) { self.note(state_); }
    void on_message(context& self, const resource_prepared&) {
        if (state_.decision != manager_decision::none) return;
        state_.prepared.push_back(self.sender().node);
        std::ranges::sort(state_.prepared);
        self.note(state_);
    }
    void on_message(context& self, const try_commit&) {
        if (state_.prepared.size() == self.members().size() - 2) decide(self, true);
    }
    void on_message(context& self, const give_up&) { decide(self, false); }

   private:
    void decide(context& self, bool commit) {
        if (state_.decision != manager_decision::none) return;
        state_.decision = commit ? manager_decision::commit : manager_decision::abort;
        self.note(state_);
        for (std::size_t index = 1; index + 1 < self.members().size(); ++index)
            self.send(actor_at(self.members()[index].name(), "resource"), decision_made{commit});
    }
    manager_state state_;
};

/// n1 manages the transaction, and the last node decides nothing: it sends each other node, on two
/// channels, the two things that this node may do by itself. All others are resources.
[[nodiscard]] inline application abortable_commit() {
    return define_application("abortable-commit")
        .about("two-phase commit in which every node may abort by itself")
        .nodes({.least = 3, .most = 9, .usual = 5})
        .on_start([](node& here, const settings& parameters) {
            const std::vector<node_id> nodes = nodes_of(parameters);
            if (here.id() == nodes.front())
                here.spawn<transaction_manager>("manager");
            else if (here.id() != nodes.back())
                here.spawn<resource>("resource");
        })
        .command({.usage = "begin",
                  .run =
                      [](fiber_context& self, const command&) {
                          const actor_id manager = actor_at("n1", "manager");
                          self.send(manager, try_commit{}, {.channel = yes_lane});
                          self.send(manager, give_up{}, {.channel = no_lane});
                          for (std::size_t index = 1; index + 1 < self.members().size(); ++index) {
                              const actor_id to =
                                  actor_at(self.members()[index].name(), "resource");
                              self.send(to, work_done{}, {.channel = yes_lane});
                              self.send(to, work_failed{}, {.channel = no_lane});
                          }
                          return response::ok();
                      },
                  .arguments = no_arguments()})
        .workload({"n5 begin"})
        .always("agreement", "no node commits while another aborts",
                [](const evidence& trial) -> std::optional<finding> {
                    std::set<resource_phase> phases;
                    for (const auto& each : trial.trace.notes<resource_state>())
                        phases.insert(each.value.phase);
                    if (!phases.contains(resource_phase::committed) ||
                        !phases.contains(resource_phase::aborted))
                        return std::nullopt;
                    return finding{"no agreement", "one committed, another aborted"};
                });
}

}  // namespace partita::test
