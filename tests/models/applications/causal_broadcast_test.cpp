#include <partita/applications/causal_broadcast.hpp>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <partita/schedules/codec.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

#include "causal/causal_order.hpp"

namespace causal_broadcast_test {

using namespace partita;
using namespace partita::causal_broadcast;

const std::vector<node_id> nodes{node_id("n1"), node_id("n2"), node_id("n3")};

/// The next message that `from` sends.
text next_of(causal_order& order, node_id from, const std::string& value) {
    const text message{from, order.next(from), value, {}};
    order.deliver(message);
    return message;
}

std::vector<std::string> taken(causal_order& from) {
    std::vector<std::string> all;
    while (const auto it = from.take()) all.push_back(it->value);
    return all;
}

TEST(causal_order, holds_a_reply_back_until_its_question_arrives) {
    causal_order one(bug{});
    causal_order other(bug{});
    causal_order third(bug{});
    const text question = next_of(one, nodes[0], "question");
    other.receive(question);
    ASSERT_EQ(taken(other), std::vector<std::string>{"question"});
    const text answer = next_of(other, nodes[1], "answer");
    third.receive(answer);
    EXPECT_TRUE(taken(third).empty());
    third.receive(question);
    EXPECT_EQ(taken(third), (std::vector<std::string>{"question", "answer"}));
    third.receive(question);
    EXPECT_TRUE(taken(third).empty()) << "what is delivered is not delivered again";
}

TEST(causal_order, delivers_concurrent_messages_independently) {
    causal_order one(bug{});
    causal_order other(bug{});
    causal_order third(bug{});
    const text lost = next_of(one, nodes[0], "lost");
    third.receive(next_of(other, nodes[1], "other"));
    EXPECT_EQ(taken(third), std::vector<std::string>{"other"});
    EXPECT_FALSE(third.has(lost));
}

/// In any order of receipt, each message is delivered once, after its causal predecessors.
RC_GTEST_PROP(causal_order, delivers_everything_once_and_in_order, ()) {
    std::vector<causal_order> orders(3, causal_order(bug{}));
    std::vector<text> all;
    std::map<std::string, std::set<std::string>> past;  // of each value
    std::vector<std::set<std::string>> delivered(3);
    for (int count = *rc::gen::inRange(1, 12); count > 0; --count) {
        const auto sender = *rc::gen::inRange<std::size_t>(0, 3);
        for (const text& each : all) {
            if (*rc::gen::arbitrary<bool>()) orders[sender].receive(each);
        }
        for (const std::string& each : taken(orders[sender])) delivered[sender].insert(each);
        const std::string value = std::to_string(all.size());
        past[value] = delivered[sender];
        delivered[sender].insert(value);
        all.push_back(next_of(orders[sender], nodes[sender], value));
    }
    causal_order last(bug{});
    std::set<std::string> received;
    while (!all.empty()) {
        const auto which = *rc::gen::inRange<std::size_t>(0, all.size());
        last.receive(all[which]);
        all.erase(all.begin() + static_cast<std::ptrdiff_t>(which));
        for (const std::string& each : taken(last)) {
            RC_ASSERT(received.insert(each).second);
            for (const std::string& before : past[each]) RC_ASSERT(received.contains(before));
        }
    }
    RC_ASSERT(received.size() == past.size());
}

TEST(causal_broadcast, a_trial_without_faults_ends_quiescent) {
    application app = bss();
    app.properties = {define_application("")
                          .always("quiescent", "nothing is left to happen",
                                  [](const evidence& trial) -> std::optional<finding> {
                                      if (trial.quiescent) return std::nullopt;
                                      return finding{"busy", "something was left to happen"};
                                  })
                          .
                          operator application()
                          .properties};
    const schedule it = *parse_schedule(
        "app causal-broadcast\nn1 broadcast 1\nn2 reply 2\nn3 reply 3\nn1 broadcast 4\n");
    EXPECT_EQ(run(app, it).verdict, verdict::holds);
}

}  // namespace causal_broadcast_test
