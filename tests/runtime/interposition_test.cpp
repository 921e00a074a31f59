#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include <partita/runtime/interposition.hpp>

namespace interposition_test {

using partita::direction;
using partita::disposition;
using partita::envelope;
using partita::interposition;
using namespace std::chrono_literals;

struct fixture {
    partita::envelope_pool pool;
    partita::envelope_ptr message = pool.make();
    interposition hooks;
    std::vector<std::string> calls;
    fixture() { message->payload.append("a", 1); }
    [[nodiscard]] std::string content() const {
        return {reinterpret_cast<const char*>(message->payload.bytes().data()),
                message->payload.size()};
    }
    disposition apply(direction way = direction::send) { return hooks.apply(way, *message); }
};

partita::payload bytes(const std::string& text) {
    partita::payload result;
    result.append(text.data(), text.size());
    return result;
}

TEST(interposition, stages_run_in_order_and_hooks_in_order_of_name) {
    fixture setup;
    setup.hooks.install_post(
        "a", [&](direction, const envelope&, const envelope*) { setup.calls.push_back("post a"); });
    setup.hooks.install("b", [&](direction, const envelope&) {
        setup.calls.push_back("on b");
        return disposition::pass();
    });
    setup.hooks.install("a", [&](direction, const envelope&) {
        setup.calls.push_back("on a");
        return disposition::pass();
    });
    setup.hooks.install_pre("z",
                            [&](direction, const envelope&) { setup.calls.push_back("pre z"); });
    (void)setup.apply();
    EXPECT_EQ(setup.calls, (std::vector<std::string>{"pre z", "on a", "on b", "post a"}));
}

TEST(interposition, dispositions_accumulate_and_each_hook_sees_earlier_rewrites) {
    fixture setup;
    setup.hooks.install("1",
                        [](direction, const envelope&) { return disposition::hold(2s, "slow"); });
    setup.hooks.install(
        "2", [](direction, const envelope&) { return disposition::rewrite(bytes("bb"), "new"); });
    setup.hooks.install("3", [&](direction, const envelope& message) {
        EXPECT_EQ(message.payload.size(), 2U);
        return disposition::reorder(1s, "");
    });
    setup.hooks.install(
        "4", [](direction, const envelope&) { return disposition::duplicate(2, "more"); });
    setup.hooks.install("5",
                        [](direction, const envelope&) { return disposition::duplicate(1, ""); });
    const disposition sum = setup.apply();
    EXPECT_EQ(sum.delay, 3s);
    EXPECT_EQ(sum.copies, 3U);
    EXPECT_TRUE(sum.overtakable);
    EXPECT_FALSE(sum.dropped);
    EXPECT_TRUE(sum.rewritten.has_value());
    EXPECT_EQ(sum.reason, "more");
    EXPECT_EQ(setup.content(), "bb");
}

TEST(interposition, the_first_drop_ends_the_second_stage_and_post_sees_it) {
    fixture setup;
    setup.hooks.install(
        "1", [](direction, const envelope&) { return disposition::rewrite(bytes("zz"), ""); });
    setup.hooks.install("2", [](direction, const envelope&) { return disposition::drop("lost"); });
    setup.hooks.install("3", [&](direction, const envelope&) {
        setup.calls.push_back("never");
        return disposition::pass();
    });
    setup.hooks.install_post("p", [&](direction, const envelope& original, const envelope* passed) {
        setup.calls.push_back(passed == nullptr ? "dropped" : "passed");
        EXPECT_EQ(original.payload.size(), 1U) << "as it came in";
    });
    const disposition sum = setup.apply();
    EXPECT_TRUE(sum.dropped);
    EXPECT_EQ(sum.reason, "lost");
    EXPECT_EQ(setup.calls, (std::vector<std::string>{"dropped"}));
}

TEST(interposition, replaces_by_name_and_removes_from_all_stages) {
    fixture setup;
    EXPECT_TRUE(setup.hooks.empty());
    setup.hooks.install("x", [](direction, const envelope&) { return disposition::drop("old"); });
    setup.hooks.install("x", [](direction, const envelope&) { return disposition::drop("new"); });
    setup.hooks.install_pre("x", [&](direction, const envelope&) { setup.calls.push_back("pre"); });
    EXPECT_EQ(setup.apply().reason, "new");
    EXPECT_FALSE(setup.hooks.empty());
    EXPECT_FALSE(setup.hooks.remove("y"));
    EXPECT_TRUE(setup.hooks.remove("x"));
    EXPECT_TRUE(setup.hooks.empty());
    EXPECT_FALSE(setup.apply().dropped);
    EXPECT_EQ(setup.calls.size(), 1U);
}

TEST(interposition, changes_made_by_a_hook_apply_from_the_next_message) {
    fixture setup;
    setup.hooks.install_pre("a", [&](direction, const envelope&) {
        setup.hooks.install("late",
                            [](direction, const envelope&) { return disposition::drop("late"); });
        setup.hooks.install_post("late", [&](direction, const envelope&, const envelope*) {
            setup.calls.push_back("post");
        });
        setup.hooks.remove("a");
    });
    EXPECT_FALSE(setup.apply().dropped);
    EXPECT_TRUE(setup.calls.empty());
    EXPECT_TRUE(setup.apply().dropped);
    EXPECT_EQ(setup.calls.size(), 1U);
}

TEST(interposition, hooks_receive_the_direction) {
    fixture setup;
    setup.hooks.install("x", [](direction way, const envelope&) {
        return way == direction::receive ? disposition::drop("in") : disposition::pass();
    });
    EXPECT_FALSE(setup.apply(direction::send).dropped);
    EXPECT_TRUE(setup.apply(direction::receive).dropped);
}

}  // namespace interposition_test
