#include <partita/applications/kv.hpp>
#include <partita/faults/kind.hpp>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>
#include <test_paths.hpp>

#include <partita/trials/clients.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/scenario.hpp>

#include "common/clients.hpp"
#include "kv/local_store.hpp"
#include "kv/ring.hpp"
#include "kv/store.hpp"

namespace kv_test {

using namespace partita;
using namespace partita::kv;
using testing::ElementsAre;

std::set<node_id> nodes(std::size_t count) {
    std::set<node_id> all;
    for (std::size_t number = 1; number <= count; ++number)
        all.insert(node_id("n" + std::to_string(number)));
    return all;
}

// ---- the ring ----------------------------------------------------------------------------------

TEST(kv_ring, gives_each_key_one_distinct_owner_per_replica) {
    const ring partitions(nodes(5), 16);
    for (const char* key : {"x", "y", "another key", ""}) {
        const auto owners = partitions.owners(key, 3);
        const auto others = partitions.fallbacks(key, 3);
        std::set<node_id> all(owners.begin(), owners.end());
        all.insert(others.begin(), others.end());
        EXPECT_EQ(owners.size(), 3U);
        EXPECT_EQ(others.size(), 2U);
        EXPECT_EQ(all, nodes(5)) << key;
    }
}

TEST(kv_ring, has_fewer_owners_when_there_are_fewer_nodes) {
    EXPECT_EQ(ring(nodes(2), 16).owners("x", 3).size(), 2U);
    EXPECT_TRUE(ring(nodes(2), 16).fallbacks("x", 3).empty());
    EXPECT_TRUE(ring({}, 16).owners("x", 3).empty());
}

TEST(kv_ring, places_the_key_of_the_scenarios_on_the_expected_nodes) {
    const auto owners = ring(nodes(5), 16).preference(ring(nodes(5), 16).partition_of("x"));
    EXPECT_THAT(owners, ElementsAre(node_id("n2"), node_id("n3"), node_id("n1"), node_id("n5"),
                                    node_id("n4")));
}

TEST(kv_ring, moves_keys_only_to_a_node_that_joins) {
    for (std::size_t count = 1; count < 10; ++count) {
        const ring before(nodes(count), 64);
        const ring after(nodes(count + 1), 64);
        const node_id joined("n" + std::to_string(count + 1));
        for (std::size_t partition = 0; partition < 64; ++partition) {
            auto rest = after.preference(partition);
            std::erase(rest, joined);
            EXPECT_EQ(rest, before.preference(partition));
        }
    }
}

TEST(kv_ring, gives_every_node_a_share) {
    std::map<node_id, int> first;
    const ring partitions(nodes(8), 128);
    for (std::size_t partition = 0; partition < 128; ++partition)
        ++first[partitions.preference(partition).front()];
    for (const node_id each : nodes(8)) EXPECT_GT(first[each], 128 / 8 / 3) << each.name();
}

TEST(kv_roster, merges_in_any_order_and_keeps_the_later_change) {
    roster one;
    one.set(node_id("n1"), true);
    one.set(node_id("n2"), true);
    roster other = one;
    other.set(node_id("n2"), false);
    one.set(node_id("n3"), true);
    roster forwards = one;
    forwards.merge(other);
    roster backwards = other;
    backwards.merge(one);
    EXPECT_EQ(forwards, backwards);
    EXPECT_THAT(forwards.members(), ElementsAre(node_id("n1"), node_id("n3")));
}

// ---- versions ----------------------------------------------------------------------------------

version at_time(std::int64_t time, const std::string& value, version_vector past = {}) {
    return {value, false, {time, 1, node_id("n1")}, std::move(past), 0};
}

/// Each timestamp has one value and its own version vector.
rc::Gen<object> objects(versioning scheme) {
    const auto one = rc::gen::map(rc::gen::inRange<std::int64_t>(1, 6), [](std::int64_t time) {
        const auto count = static_cast<std::uint64_t>(time);
        return at_time(time, std::to_string(time),
                       {{node_id("n1"), count % 3 + 1}, {node_id("n2"), count / 3 + 1}});
    });
    return rc::gen::map(rc::gen::container<std::vector<version>>(one),
                        [scheme](const std::vector<version>& drawn) {
                            object combined;
                            for (const version& each : drawn)
                                combined = merged(scheme, combined, object{{each}});
                            return combined;
                        });
}

RC_GTEST_PROP(kv_versions, merge_is_commutative_associative_and_idempotent, ()) {
    const auto scheme = *rc::gen::element(versioning::timestamps, versioning::vectors);
    const object a = *objects(scheme);
    const object b = *objects(scheme);
    const object c = *objects(scheme);
    RC_ASSERT(merged(scheme, a, b) == merged(scheme, b, a));
    RC_ASSERT(merged(scheme, merged(scheme, a, b), c) == merged(scheme, a, merged(scheme, b, c)));
    RC_ASSERT(merged(scheme, a, a) == a);
    RC_ASSERT(covers(scheme, merged(scheme, a, b), a));
}

TEST(kv_versions, with_timestamps_the_last_write_wins) {
    const object all =
        merged(versioning::timestamps, object{{at_time(2, "new")}}, object{{at_time(1, "old")}});
    EXPECT_EQ(text_of(all), "new");
}

TEST(kv_versions, with_vectors_concurrent_writes_remain_as_siblings) {
    const node_id n1("n1");
    const node_id n2("n2");
    const object one{{at_time(1, "1", {{n1, 1}})}};
    const object two{{at_time(2, "2", {{n2, 1}})}};
    const object both = merged(versioning::vectors, one, two);
    EXPECT_EQ(text_of(both), "1 | 2");
    const object after{{at_time(3, "3", {{n1, 2}, {n2, 1}})}};
    EXPECT_EQ(text_of(merged(versioning::vectors, both, after)), "3");
    EXPECT_EQ(text_of(merged(versioning::vectors, both, object{{at_time(3, "3", {{n1, 2}})}})),
              "2 | 3");
}

TEST(kv_versions, a_flipped_value_wins_a_fold_by_position_but_loses_a_merge) {
    const versioning scheme = versioning::timestamps;
    const object sound{{at_time(1, "1")}};
    object flipped = sound;
    flipped.siblings[0].value = "-1";
    flipped.siblings[0].written = {};
    EXPECT_EQ(text_of(folded(scheme, sound, flipped)), "-1");
    EXPECT_EQ(text_of(folded(scheme, flipped, sound)), "1");
    EXPECT_EQ(text_of(folded(scheme, flipped, object{})), "-1");
    EXPECT_EQ(text_of(merged(scheme, sound, flipped)), "1");
    EXPECT_EQ(text_of(merged(scheme, flipped, sound)), "1");
}

TEST(kv_versions, a_checksum_detects_a_changed_version) {
    version sealed = at_time(1, "1");
    seal(sealed, "x");
    EXPECT_EQ(intact(object{{sealed}}, "x"), object{{sealed}});
    EXPECT_TRUE(intact(object{{sealed}}, "y").absent());
    sealed.value = "-1";
    EXPECT_TRUE(intact(object{{sealed}}, "x").absent());
    EXPECT_TRUE(intact(object{{at_time(1, "1")}}, "x").absent());
}

TEST(kv_versions, a_delete_reads_as_not_found) {
    version tombstone = at_time(2, "");
    tombstone.deleted = true;
    EXPECT_EQ(text_of(object{{tombstone}}), common::not_found);
    EXPECT_EQ(text_of(object{}), common::not_found);
}

// ---- what is on disk ---------------------------------------------------------------------------

class disk final : public storage_port {
   public:
    void put(std::string_view key, std::string_view value) override {
        all_[std::string(key)] = std::string(value);
    }
    void erase(std::string_view key) override { all_.erase(std::string(key)); }
    void sync() override {}
    [[nodiscard]] std::optional<std::string> value_of(std::string_view key) const override {
        const auto found = all_.find(std::string(key));
        return found == all_.end() ? std::nullopt : std::optional(found->second);
    }
    [[nodiscard]] std::vector<std::string> keys() const override {
        std::vector<std::string> names;
        for (const auto& [key, value] : all_) names.push_back(key);
        return names;
    }
    file_port& files() override { throw std::logic_error("no files here"); }

   private:
    std::map<std::string, std::string> all_;
};

TEST(kv_local_store, is_recovered_with_transfers_and_ring) {
    disk storage;
    roster ring_then;
    ring_then.set(node_id("n1"), true);
    const object x{{at_time(1, "1")}};
    local_store first = local_store::recovered(storage, true);
    first.put(storage, "x", x);
    first.put(storage, "gone", x);
    first.put(storage, "gone", {});
    first.add_transfer(storage, node_id("n2"), "with/slash", x);
    first.add_transfer(storage, node_id("n3"), "paid", x);
    first.remove_transfer(storage, node_id("n3"), "paid");
    first.set_members(storage, ring_then);

    const local_store again = local_store::recovered(storage, true);
    EXPECT_EQ(again.objects(), first.objects());
    EXPECT_EQ(again.at("x"), x);
    EXPECT_TRUE(again.at("gone").absent());
    EXPECT_EQ(again.transfers(), first.transfers());
    EXPECT_EQ(again.transfers().at(node_id("n2")).at("with/slash"), x);
    EXPECT_EQ(again.members(), ring_then);
}

TEST(kv_local_store, persists_only_the_ring_if_not_durable) {
    disk storage;
    local_store first = local_store::recovered(storage, false);
    first.put(storage, "x", object{{at_time(1, "1")}});
    first.set_members(storage, {});
    EXPECT_THAT(storage.keys(), ElementsAre("kv/members"));
    EXPECT_TRUE(local_store::recovered(storage, false).objects().empty());
}

TEST(kv_local_store, skips_corrupt_entries) {
    disk storage;
    storage.put("kv/object/x", "no object");
    storage.put("kv/members", "no roster");
    const local_store found = local_store::recovered(storage, true);
    EXPECT_TRUE(found.at("x").absent());
    EXPECT_FALSE(found.members());
}

// ---- how a read is shown -----------------------------------------------------------------------

std::string shown_after(const key_model& model, const std::string& value,
                        std::vector<std::string> arguments = {"x"}) {
    store_model state;
    state.keys["x"] = model;
    return shown_read(state, command{"n1", "read", std::move(arguments)}, response::ok(value));
}

TEST(kv_reads, are_shown_relative_to_the_acknowledged_value) {
    EXPECT_EQ(shown_after({"1", {}}, "1"), "OK");
    EXPECT_EQ(shown_after({"1", {}}, "-1"), "FAIL, {1, -1}");
    EXPECT_EQ(shown_after({{}, {"1"}}, "1"), "1");
    EXPECT_EQ(shown_after({}, "NOT FOUND"), "NOT FOUND");
    EXPECT_EQ(shown_after({"1", {"2"}}, "2"), "2");
    EXPECT_EQ(shown_after({"NOT FOUND", {}}, "NOT FOUND"), "NOT FOUND");
    EXPECT_EQ(shown_after({"2", {}}, "1 | 2"), "1 | 2");
    EXPECT_EQ(shown_after({"1", {}}, "1", {"x", "2"}), "FAIL, {2, 1}");
    EXPECT_EQ(shown_read({}, {"n1", "read", {"x"}}, response::unknown("timeout")), "TIMEOUT");
}

// ---- histories for checkers --------------------------------------------------------------------

operation done(command request, response answer, std::uint64_t from, std::uint64_t to) {
    operation entry{std::move(request), {}, {}, std::move(answer)};
    entry.invoked_position = from;
    entry.responded_position = to;
    return entry;
}

TEST(clients_of, has_a_process_for_each_client) {
    const client_history all =
        clients_of({done({"n1", "write", {"x", "1"}}, response::unknown("timeout"), 1, 2),
                    done({"n1", "read", {"x"}}, response::ok("one"), 3, 6),
                    done({"n1", "read", {"x"}, true}, response::ok(), 4, 7),
                    done({"n2", "cas", {"7", "1", "2"}}, response::fail("no"), 5, 8),
                    done({"n1", "read", {"x"}}, response::ok("-3"), 9, 10)});
    ASSERT_EQ(all.size(), 5U);
    std::vector<std::int64_t> processes;
    for (const client_operation& each : all) processes.push_back(each.process);
    EXPECT_EQ(processes, (std::vector<std::int64_t>{0, 1, 2, 3, 1}));
    EXPECT_EQ(to_text(all[0]), "n1 write x 1 : unknown");
    EXPECT_EQ(to_text(all[1]), "n1 read x : ok \"one\"");
    EXPECT_EQ(to_text(all[2]), "n1 read x & : ok");
    EXPECT_EQ(to_text(all[3]), "n2 cas 7 1 2 : fail");
    EXPECT_EQ(to_text(all[4]), "n1 read x : ok -3");
    EXPECT_EQ(all[0].invoked, 1U);
    EXPECT_EQ(all[0].responded, client_operation::never);
    EXPECT_EQ(all[1].responded, 6U);
}

// ---- the application ---------------------------------------------------------------------------

application_reference kv_reference(std::map<std::string, std::string> parameters) {
    return {"kv", std::move(parameters)};
}

fault_plan plan_of(std::initializer_list<fault_kind> kinds) {
    fault_plan plan;
    plan.sized(fault_kind::crash, std::chrono::seconds(1));
    for (const fault_kind each : kinds) plan.allow(each);
    return plan;
}

explore_outcome explored(const application& app, std::map<std::string, std::string> parameters,
                         std::initializer_list<fault_kind> kinds, std::uint64_t trials) {
    return explore(app, kv_reference(std::move(parameters)), plan_of(kinds),
                   {.seed = 1, .trials_max = trials});
}

std::string in_words(const explore_outcome& search) {
    if (!search.found) return "nothing found";
    return to_text(*search.found) + search.report->violation->property + ": " +
           search.report->violation->explanation;
}

TEST(kv_store, keeps_its_properties_in_random_trials) {
    const std::vector<std::map<std::string, std::string>> stores{
        {},
        {{"atomic", "on"}},
        {{"atomic", "on"}, {"nodes", "5"}},
        {{"r", "1"}, {"w", "1"}, {"nodes", "5"}},
        {{"versions", "vectors"}},
        {{"checksum", "on"}, {"storage", "memory"}}};
    for (const auto& each : stores) {
        const auto outcome =
            explored(store(), each,
                     {fault_kind::omission, fault_kind::delay, fault_kind::reordering,
                      fault_kind::duplication, fault_kind::partition, fault_kind::crash},
                     1'500);
        EXPECT_FALSE(outcome.found) << in_words(outcome);
        EXPECT_EQ(outcome.inconclusive, 0U);
    }
}

/// With joins and leaves in random workloads, as the original's PERFORM_LEAVES_AND_JOINS.
application with_ring_changes() {
    application app = store();
    const argument_generator node = one_of({"n1", "n2", "n3", "n4"});
    for (command_definition& each : app.commands) {
        // If all nodes leave at once, none is left to take their keys.
        if (each.name == "leave") each.arguments = one_of({"n2", "n3", "n4"});
        if (each.name == "join") each.arguments = each_of(node, node);
    }
    return app;
}

TEST(kv_store, converges_while_nodes_join_and_leave) {
    for (const char* joined : {"all", "none"}) {
        // No crashes: a node that stays down may be the only one that knows both halves of a ring.
        const auto outcome = explored(
            with_ring_changes(), {{"nodes", "4"}, {"joined", joined}, {"preconditions", "off"}},
            {fault_kind::omission, fault_kind::delay, fault_kind::partition}, 1'500);
        EXPECT_FALSE(outcome.found) << in_words(outcome);
    }
}

struct deck_example {
    fault_kind kind = fault_kind::partition;
    std::string finding;
    std::size_t lines = 0;  // of the deck's script
};
void PrintTo(const deck_example& it, std::ostream* to) { *to << it.finding; }

class deck : public testing::TestWithParam<deck_example> {};

TEST_P(deck, counterexamples_are_found_by_a_random_search) {
    const application app = store();
    constexpr std::uint64_t seeds = 8;  // other seeds find other violations first
    std::size_t lines = SIZE_MAX;
    for (std::uint64_t seed = 1; seed <= seeds && lines > GetParam().lines; ++seed) {
        const explore_outcome outcome =
            explore(app, kv_reference({{"consistency", "deck"}}), plan_of({GetParam().kind}),
                    {.seed = seed, .trials_max = 10'000});
        ASSERT_TRUE(outcome.found);
        if (outcome.report->violation->kind != GetParam().finding) continue;
        local_runner trials(app);
        const schedule least = shrink_failure(app, *outcome.found, trials, {}).result.smallest;
        lines = least.steps.size() + least.deviations.size();
    }
    EXPECT_LE(lines, GetParam().lines);
}

INSTANTIATE_TEST_SUITE_P(
    all, deck,
    testing::Values(deck_example{fault_kind::partition, "no quorum", 7},
                    deck_example{fault_kind::delay, "unacknowledged write visible", 7},
                    deck_example{fault_kind::custom, "value never written", 5}),
    [](const auto& app) { return std::string(to_text(app.param.kind)); });

scenario scenario_of(const std::string& name) {
    std::ifstream in(std::string(test::source_dir) + "/tests/scenarios/kv/" + name + ".scenario");
    std::stringstream text;
    text << in.rdbuf();
    auto read = parse_scenario(text.str(), name);
    if (!read) throw std::runtime_error(read.error().message);
    return *std::move(read);
}

TEST(kv_store, is_deterministic) {
    for (const char* name : {"deck-2-unacknowledged-write-visible", "original-10-long-history",
                             "leave-waits-for-the-owner", "writes-at-once"}) {
        const auto differs = check_determinism(store(), scenario_of(name).schedule);
        EXPECT_FALSE(differs) << name << ": " << differs->first << " / " << differs->second;
    }
}

TEST(kv_store, has_a_scenario_for_each_planted_bug_that_holds_without_it) {
    for (const std::string& name : bug::option().choices) {
        if (name == "none") continue;
        SCOPED_TRACE(name);
        schedule it = scenario_of("bug-" + name).schedule;
        ASSERT_EQ(it.application.parameters.at("bug"), name);
        EXPECT_EQ(run(store(), it).verdict, verdict::violated);
        it.application.parameters.erase("bug");
        const outcome sound = run(store(), it);
        EXPECT_EQ(sound.verdict, verdict::holds) << sound.violation->explanation;
    }
}

TEST(kv_store, reports_an_unknown_fault_argument) {
    schedule it = scenario_of("deck-3-flipped-value-read").schedule;
    std::get<fault_step>(it.steps[3]).arguments = {"n2", "bitrot"};
    const outcome trial = run(store(), it);
    ASSERT_TRUE(trial.violation);
    EXPECT_EQ(trial.verdict, verdict::inconclusive);
    EXPECT_THAT(trial.violation->explanation,
                testing::HasSubstr("expected bitflip or diskloss, not 'bitrot'"));
}

}  // namespace kv_test
