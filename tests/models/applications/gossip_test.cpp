#include <partita/applications/gossip.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <partita/schedules/codec.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

#include "gossip/database.hpp"

namespace gossip_test {

using namespace partita;
using namespace partita::gossip;
using namespace std::chrono_literals;

const node_id n1("n1");
const node_id n2("n2");
const node_id n3("n3");

/// A disk on which every write is durable immediately.
class memory_disk final : public storage_port {
   public:
    void put(std::string_view key, std::string_view value) override {
        held_.insert_or_assign(std::string(key), std::string(value));
    }
    void erase(std::string_view key) override { held_.erase(std::string(key)); }
    void sync() override {}
    [[nodiscard]] std::optional<std::string> value_of(std::string_view key) const override {
        const auto found = held_.find(std::string(key));
        if (found == held_.end()) return std::nullopt;
        return found->second;
    }
    [[nodiscard]] std::vector<std::string> keys() const override {
        std::vector<std::string> all;
        for (const auto& [key, value] : held_) all.push_back(key);
        return all;
    }
    file_port& files() override { throw std::logic_error("no files here"); }

   private:
    std::map<std::string, std::string> held_;
};

gossip_options options_for(protocol_kind protocol) {
    return {protocol, duration(500ms), bug{},
            std::make_shared<const std::vector<node_id>>(std::vector{n1, n2, n3})};
}

time_point time_at(duration since_start) { return time_point(since_start); }

item put_at(duration when, node_id writer, const std::string& value) {
    return {value, false, {when.count(), writer}, when.count(), {writer, 1, 1}};
}

item deleted_at(duration when, node_id writer) {
    return {{}, true, {when.count(), writer}, when.count(), {writer, 1, 2}};
}

/// One node's database, and its disk.
struct site {
    explicit site(node_id node) : held(options_for(protocol_kind::anti_entropy), node) {}
    merge_result merge(const item& it, duration now) {
        return held.merge(disk, "x", it, time_at(now));
    }
    void expire_certificates(duration now, const std::vector<node_id>& lagging = {}) {
        held.expire_certificates(disk, time_at(now), lagging);
    }
    [[nodiscard]] std::optional<item> x(duration now) const { return held.at("x", time_at(now)); }

    memory_disk disk;
    database held;
};

bool keeps_dormant(site& replica) {
    (void)replica.merge(deleted_at(1s, n1), 1s);
    replica.expire_certificates(10s);
    return replica.merge(put_at(0s, n1, "old"), 10s) == merge_result::reactivated;
}

TEST(gossip_database, keeps_the_later_update_and_breaks_ties_by_node) {
    site here(n1);
    EXPECT_EQ(here.merge(put_at(2s, n1, "a"), 2s), merge_result::stored);
    EXPECT_EQ(here.merge(put_at(1s, n2, "b"), 2s), merge_result::ignored);
    EXPECT_EQ(here.x(2s)->value, "a");
    EXPECT_EQ(here.merge(put_at(2s, n2, "c"), 2s), merge_result::stored);
    EXPECT_EQ(here.x(2s)->value, "c");
}

TEST(gossip_database, a_certificate_rejects_older_updates) {
    site here(n1);
    (void)here.merge(deleted_at(2s, n1), 2s);
    EXPECT_EQ(here.merge(put_at(1s, n2, "old"), 2100ms), merge_result::ignored);
    EXPECT_TRUE(here.x(2100ms)->deleted);
}

TEST(gossip_database, two_nodes_keep_a_dormant_certificate_and_reactivate_it) {
    std::size_t keepers = 0;
    for (const node_id each : {n1, n2, n3}) {
        site here(each);
        keepers += keeps_dormant(here) ? 1 : 0;
    }
    EXPECT_EQ(keepers, 2U);
}

TEST(gossip_database, a_later_update_replaces_a_reactivated_certificate) {
    for (const node_id each : {n1, n2, n3}) {
        site here(each);
        if (!keeps_dormant(here)) continue;
        EXPECT_EQ(here.x(10s)->when, (timestamp{duration(1s).count(), n1}));
        EXPECT_EQ(here.merge(put_at(5s, n2, "new"), 10s), merge_result::stored);
        EXPECT_EQ(here.x(10s)->value, "new");
    }
}

TEST(gossip_database, reactivates_a_certificate_for_a_keeper_that_may_not_have_it) {
    for (const node_id each : {n1, n2, n3}) {
        site here(each);
        (void)here.merge(deleted_at(1s, n1), 1s);
        here.expire_certificates(10s, {n1, n2, n3});
        ASSERT_TRUE(here.x(10s));
        EXPECT_EQ(here.x(10s)->activated, duration(10s).count());
    }
}

TEST(gossip_database, recovers_from_disk) {
    site here(n1);
    (void)here.merge(put_at(1s, n1, "a"), 1s);
    database again(options_for(protocol_kind::anti_entropy), n1);
    again.recover(here.disk);
    EXPECT_EQ(again.active(time_at(1s)), here.held.active(time_at(1s)));
    EXPECT_EQ(again.digest(time_at(1s)), here.held.digest(time_at(1s)));
    EXPECT_GT(again.stamp("x", time_at(0s)), here.x(1s)->when);
}

/// Puts and deletes in any order of arrival, while certificates are active.
RC_GTEST_PROP(gossip_database, converges_in_any_order_of_updates, ()) {
    std::vector<item> all;
    for (int count = *rc::gen::inRange(1, 8); count > 0; --count) {
        const duration when(*rc::gen::inRange(1, 5));
        const node_id writer = *rc::gen::element(n1, n2, n3);
        const bool deletes = *rc::gen::arbitrary<bool>();
        // Nodes create at most one update per timestamp.
        if (std::any_of(all.begin(), all.end(), [&](const item& each) {
                return each.when == timestamp{when.count(), writer};
            }))
            continue;
        all.push_back(deletes ? deleted_at(when, writer)
                              : put_at(when, writer, std::to_string(all.size())));
    }
    site one(n1);
    site other(n2);
    for (const item& each : all) (void)one.merge(each, 10ms);
    std::reverse(all.begin(), all.end());
    for (const item& each : all) (void)other.merge(each, 10ms);
    for (const item& each : all) (void)other.merge(each, 10ms);
    RC_ASSERT(one.held.digest(time_at(10ms)) == other.held.digest(time_at(10ms)));
}

// ---- the application ---------------------------------------------------------------------------

TEST(gossip, rounds_end_when_no_updates_are_left_to_spread) {
    application app = demers();
    app.properties = {{"quiescent", "nothing is left to happen",
                       [](const evidence& trial) -> std::optional<finding> {
                           if (trial.quiescent) return std::nullopt;
                           return finding{"busy", "something was left to happen"};
                       }}};
    for (const char* protocol :
         {"direct-mail", "direct-mail-acked", "anti-entropy", "rumor-mongering"}) {
        schedule it = *parse_schedule(
            "app gossip nodes=5\nn1 put x 1\nn2 broadcast 2\nn3 delete x\nwait 2s\nn4 put x 3\n");
        it.application.parameters["protocol"] = protocol;
        EXPECT_EQ(run(app, it).verdict, verdict::holds) << protocol;
    }
}

/// With hundreds of nodes, each compares with only a few others, and all still agree.
TEST(gossip, of_hundreds_reaches_all_nodes_with_bounded_events_per_node) {
    for (const char* protocol : {"anti-entropy", "rumor-mongering"}) {
        schedule it = *parse_schedule(
            "app gossip nodes=300\nn1 put x 1\nn2 broadcast 2\nwait 2s\nn3 delete x\n");
        it.application.parameters["protocol"] = protocol;
        const outcome trial = run(demers(), it);
        EXPECT_EQ(trial.verdict, verdict::holds) << protocol;
        EXPECT_LT(trial.counters.events, 300U * 1000U) << protocol;
    }
}

}  // namespace gossip_test
