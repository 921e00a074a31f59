#include <partita/applications/raft.hpp>

#include <deque>
#include <map>
#include <optional>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <partita/schedules/codec.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

#include "common/clients.hpp"
#include "raft/replica.hpp"
#include "trial_helpers.hpp"

namespace raft_test {

using namespace partita;
using namespace partita::raft;
using testing::ElementsAre;
using testing::IsEmpty;

const node_id n1("n1");
const node_id n2("n2");
const node_id n3("n3");
const node_id n4("n4");

entry of_term(term_number term) { return {term, entry_kind::nothing, {}, {}}; }
request write_of(const std::string& value) {
    return {actor_id{n1, 7}, request_kind::write, "x", value};
}

/// Servers that talk to each other without a world: messages arrive in the order sent, unless the
/// receiver is cut off.
class test_cluster {
   public:
    explicit test_cluster(const configuration& members, bug planted = bug{}) {
        for (const node_id each : members)
            servers_.try_emplace(each, server::options{each, members, planted}, ballot{},
                                 raft::log{});
    }
    server& server_of(node_id id) { return servers_.at(id); }
    void elect(node_id id) {
        server_of(id).campaign();
        settle();
    }
    /// Runs until no node has a message to send.
    void settle() {
        for (bool quiet = false; !quiet;) {
            quiet = true;
            for (auto& [id, each] : servers_) quiet = !pass_on(id, each.take_output()) && quiet;
        }
    }
    configuration cut_off;
    std::vector<std::uint64_t> reads;  // answered

   private:
    bool pass_on(node_id from, const server_output& output) {
        reads.insert(reads.end(), output.reads.begin(), output.reads.end());
        for (const auto& [to, payload] : output.messages) {
            if (cut_off.contains(to) || cut_off.contains(from)) continue;
            std::visit([&, id = to](const auto& message) { server_of(id).receive(from, message); },
                       payload);
        }
        return !output.messages.empty();
    }
    std::map<node_id, server> servers_;
};

// ---- the log -----------------------------------------------------------------------------------

TEST(raft_log, matches_before_its_first_entry_but_not_after_its_last) {
    const raft::log entries({of_term(1), of_term(3)});
    EXPECT_TRUE(entries.matches(0, 0));
    EXPECT_TRUE(entries.matches(2, 3));
    EXPECT_FALSE(entries.matches(2, 1));
    EXPECT_FALSE(entries.matches(3, 3));
    EXPECT_EQ(entries.term_at(3), 0U);
}

TEST(raft_log, is_more_up_to_date_by_its_last_term_and_then_by_its_length) {
    const raft::log longer({of_term(1), of_term(1), of_term(1)});
    const raft::log later({of_term(1), of_term(2)});
    const raft::log shorter({of_term(1), of_term(1)});
    EXPECT_GT(end_of(later), end_of(longer));
    EXPECT_GT(end_of(longer), end_of(shorter));
}

TEST(raft_log, finds_the_last_members_before_an_index) {
    raft::log entries({of_term(1), {1, entry_kind::members, {}, {n1}}, of_term(1)});
    entries.append({2, entry_kind::members, {}, {n1, n2}});
    EXPECT_EQ(entries.members_before(1), 0U);
    EXPECT_EQ(entries.members_before(3), 2U);
    EXPECT_EQ(entries.members_before(9), 4U);
    entries.cut(4);
    EXPECT_EQ(entries.members_before(9), 2U);
    EXPECT_EQ(entries.last(), 3U);
}

TEST(raft_registers, apply_each_client_request_once) {
    registers machine;
    machine.apply({actor_id{n1, 7}, request_kind::append, "x", "a"}, true);
    machine.apply({actor_id{n1, 7}, request_kind::append, "x", "a"}, true);
    EXPECT_EQ(machine.value_of("x"), "a");
    machine.apply({actor_id{n1, 8}, request_kind::append, "x", "b"}, true);
    EXPECT_EQ(machine.value_of("x"), "ab");
    machine.apply({actor_id{n2, 7}, request_kind::write, "x", "c"}, true);
    EXPECT_EQ(machine.value_of("x"), "c");
    EXPECT_EQ(machine.value_of("y"), common::not_found);
}

// ---- the consensus module ----------------------------------------------------------------------

TEST(raft_server, leads_with_a_majority_and_not_without) {
    test_cluster three({n1, n2, n3});
    three.cut_off = {n2, n3};
    three.elect(n1);
    EXPECT_FALSE(three.server_of(n1).leads());
    three.cut_off = {n3};
    three.elect(n1);
    EXPECT_TRUE(three.server_of(n1).leads());
    EXPECT_EQ(three.server_of(n2).leader(), n1);
    EXPECT_EQ(three.server_of(n2).ballot(), (ballot{2, n1}));
}

TEST(raft_server, votes_once_in_a_term) {
    server voter({n3, {n1, n2, n3}}, {}, {});
    voter.receive(n1, request_vote{1, {}});
    voter.receive(n2, request_vote{1, {}});
    voter.receive(n1, request_vote{1, {}});
    std::vector<bool> granted;
    for (const auto& [to, payload] : voter.take_output().messages)
        granted.push_back(std::get<vote>(payload).granted);
    EXPECT_THAT(granted, ElementsAre(true, false, true));
}

TEST(raft_server, stops_its_timers_once_all_servers_are_up_to_date) {
    test_cluster three({n1, n2, n3});
    three.elect(n1);
    EXPECT_EQ(three.server_of(n1).next(), timer_kind::none);
    three.server_of(n1).propose(write_of("a"));
    three.settle();
    EXPECT_EQ(three.server_of(n1).next(), timer_kind::heartbeat);
    EXPECT_EQ(three.server_of(n2).next(), timer_kind::election);
    three.server_of(n1).heartbeat();
    three.settle();
    for (const node_id each : {n1, n2, n3}) {
        EXPECT_EQ(three.server_of(each).commit(), 1U) << each.name();
        EXPECT_EQ(three.server_of(each).next(), timer_kind::none) << each.name();
    }
}

TEST(raft_server, adopts_the_log_of_a_later_leader) {
    test_cluster three({n1, n2, n3});
    three.elect(n1);
    three.cut_off = {n1};
    three.server_of(n1).propose(write_of("a"));
    three.settle();
    three.elect(n2);
    three.server_of(n2).propose(write_of("b"));
    three.settle();
    EXPECT_TRUE(three.server_of(n1).leads());
    three.cut_off = {};
    three.server_of(n2).heartbeat();
    three.settle();
    EXPECT_FALSE(three.server_of(n1).leads());
    EXPECT_EQ(three.server_of(n1).log().entries(), three.server_of(n2).log().entries());
    EXPECT_EQ(three.server_of(n1).log().at(1).request.value, "b");
}

TEST(raft_server, reads_only_while_a_majority_follows) {
    test_cluster three({n1, n2, n3});
    three.elect(n1);
    three.cut_off = {n1};
    three.server_of(n1).read(5);
    three.settle();
    EXPECT_THAT(three.reads, IsEmpty());
    three.cut_off = {n2};
    three.server_of(n1).heartbeat();
    three.settle();
    EXPECT_THAT(three.reads, ElementsAre(5));
}

TEST(raft_server, changes_members_one_at_a_time_and_not_before_a_commit_of_its_term) {
    test_cluster four({n1, n2, n3, n4});
    four.elect(n1);
    EXPECT_EQ(four.server_of(n1).change(n4, false), change_outcome::retry_later);
    four.settle();
    EXPECT_EQ(four.server_of(n1).change(n1, false), change_outcome::refused);
    EXPECT_EQ(four.server_of(n1).change(n4, true), change_outcome::unchanged);
    EXPECT_EQ(four.server_of(n1).change(n4, false), change_outcome::begun);
    EXPECT_EQ(four.server_of(n1).change(n3, false), change_outcome::retry_later);
    four.settle();
    EXPECT_EQ(four.server_of(n1).change(n3, false), change_outcome::begun);
    EXPECT_EQ(four.server_of(n1).members(), (configuration{n1, n2}));
}

TEST(raft_server, ignores_a_removed_candidate) {
    test_cluster three({n1, n2, n3});
    three.elect(n1);
    ASSERT_EQ(three.server_of(n1).change(n3, false), change_outcome::retry_later);
    three.settle();
    ASSERT_EQ(three.server_of(n1).change(n3, false), change_outcome::begun);
    three.settle();
    three.server_of(n1).heartbeat();
    three.settle();
    three.elect(n3);
    EXPECT_TRUE(three.server_of(n1).leads());
    EXPECT_EQ(three.server_of(n1).ballot().term, 1U);
    EXPECT_EQ(three.server_of(n3).next(), timer_kind::none);
    EXPECT_NE(three.server_of(n3).redirect_target(), node_id{});
}

// ---- the planted bugs --------------------------------------------------------------------------

explore_outcome hunt(const std::string& parameters, const explore_options& options) {
    const bug_family& family = test::family_of("raft");
    const auto input = parse_schedule("app raft " + parameters + "\n", "test");
    return explore(family.application, input->application, family.plan, options);
}

TEST(raft_hunt, finds_the_simplest_bugs_quickly) {
    for (const char* name : {"blind-cut", "any-log-wins", "own-vote-twice", "commit-past-match",
                             "committed-members-only"}) {
        const auto done =
            hunt(std::string("nodes=3 bug=") + name, {.seed = 1, .trials_max = 3'000});
        EXPECT_TRUE(done.found) << name;
    }
}

}  // namespace raft_test
