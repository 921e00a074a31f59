#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <small_world.hpp>

// Effects of a node's hooks and clock on its messages and actors, other than loss.

namespace hooks_test {

using namespace partita;
using namespace partita::test;
using numbers = std::vector<std::int64_t>;
using texts = std::vector<std::string>;

/// n1 sends 1, 2, 3 ... to the recorder of n2, a millisecond apart.
void count_to(node& here, int last) {
    if (is(here, "n2")) here.spawn<recorder>("recorder");
    if (!is(here, "n1")) return;
    here.spawn_fiber("counter", [last](fiber_context& self) {
        for (int value = 1; value <= last; ++value) {
            self.send(at("n2", "recorder"), number{value});
            self.sleep(1ms);
        }
    });
}

/// Installs a hook for what n2 receives, which answers by the message's ordinal.
void receive_on_n2(node& here, std::string name,
                   std::function<disposition(std::uint64_t ordinal)> answer) {
    if (!is(here, "n2")) return;
    here.hooks().install(
        std::move(name), [answer = std::move(answer)](direction way, const envelope& message) {
            return way == direction::receive ? answer(message.ordinal) : disposition::pass();
        });
}

disposition second_waits(std::uint64_t ordinal) {
    return ordinal == 2 ? disposition::wait(7, "kept") : disposition::pass();
}

// ---- messages that wait to be released ---------------------------------------------------------

TEST(wait, keeps_a_message_and_those_behind_it_until_it_is_released) {
    small_world it(2, [](node& here) {
        count_to(here, 4);
        receive_on_n2(here, "hook", second_waits);
    });
    it->run_for(1s);
    EXPECT_EQ(it.numbers("n2"), numbers{1});
    EXPECT_TRUE(it->quiescent()) << "it waits for nothing that will happen by itself";
    EXPECT_EQ(it.texts(event_kind::delay), texts{"kept"});

    const time_point released = it->now();
    EXPECT_FALSE(it->find(node_id("n2"))->release(8));
    EXPECT_TRUE(it->find(node_id("n2"))->release(7));
    EXPECT_EQ(it.numbers("n2"), numbers{1}) << "not within the event that releases it";
    EXPECT_FALSE(it->find(node_id("n2"))->release(7));
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3, 4}));
    EXPECT_EQ(it->now(), released);
}

TEST(wait, lets_other_lanes_and_what_may_overtake_go_on) {
    small_world it(3, [](node& here) {
        count_to(here, 3);
        if (is(here, "n3")) {
            here.spawn<starter>("",
                                [](context& self) { self.send(at("n2", "recorder"), number{30}); });
        }
        if (!is(here, "n2")) return;
        here.hooks().install("hook", [](direction, const envelope& message) {
            return message.source.node == node_id("n1") ? second_waits(message.ordinal)
                                                        : disposition::pass();
        });
        receive_on_n2(here, "later", [](std::uint64_t ordinal) {
            return ordinal == 2 ? disposition::reorder(0ms, "") : disposition::pass();
        });
    });
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 30, 3}));
    EXPECT_TRUE(it->find(node_id("n2"))->release(7));
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 30, 3, 2}));
}

TEST(wait, holds_up_what_waits_for_something_else_no_longer_than_that) {
    small_world it(2, [](node& here) {
        count_to(here, 4);
        receive_on_n2(here, "hook", [](std::uint64_t ordinal) {
            if (ordinal == 1 || ordinal == 3) return disposition::wait(ordinal, "kept");
            return ordinal == 4 ? disposition::hold(1s, "late") : disposition::pass();
        });
    });
    it->run_for(100ms);
    node& two = *it->find(node_id("n2"));
    EXPECT_TRUE(two.release(3));
    it->run_for(1ms);
    EXPECT_EQ(it.numbers("n2"), numbers{}) << "the first still holds up all others";
    EXPECT_TRUE(two.release(1));
    it->run_for(1ms);
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3}));
    it->run_for(1s);
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3, 4}));
}

TEST(wait, what_comes_at_the_instant_of_the_release_stays_behind) {
    small_world it(2, [](node& here) {
        count_to(here, 3);
        receive_on_n2(here, "hook", [&here](std::uint64_t ordinal) {
            if (ordinal == 3) here.release(7);
            return second_waits(ordinal);
        });
    });
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3}));
}

TEST(wait, a_crash_loses_the_messages_and_tells_so) {
    small_world it(2, [](node& here) {
        count_to(here, 3);
        receive_on_n2(here, "hook", second_waits);
    });
    it->run_for(1s);
    it.crash("n2");
    EXPECT_EQ(it.texts(event_kind::drop), (texts{"node crashed", "node crashed"}));
    it.restart("n2");
    EXPECT_FALSE(it->find(node_id("n2"))->release(7));
}

TEST(hold, a_crash_loses_the_messages_and_tells_so) {
    small_world it(2, [](node& here) {
        count_to(here, 1);
        receive_on_n2(here, "hook", [](std::uint64_t) { return disposition::hold(1s, "late"); });
    });
    it->run_for(500ms);
    it.crash("n2");
    it.finish();
    EXPECT_EQ(it.texts(event_kind::drop), texts{"node down"});
}

TEST(wait, is_not_for_messages_that_leave) {
    small_world it(2, [](node& here) {
        here.hooks().install(
            "hook", [](direction, const envelope&) { return disposition::wait(1, "kept"); });
        count_to(here, 1);
    });
    it.finish();
    EXPECT_EQ(it.end_text(), "exception: only a receive hook can make a message wait");
}

// ---- copies ------------------------------------------------------------------------------------

TEST(duplicate, copies_may_leave_later_than_the_message_and_hold_up_nobody) {
    for (const direction at_work : {direction::send, direction::receive}) {
        small_world it(2, [at_work](node& here) {
            here.hooks().install("hook", [at_work](direction way, const envelope& message) {
                return way == at_work && message.ordinal == 1
                           ? disposition::duplicate(1, "twice", 10ms)
                           : disposition::pass();
            });
            count_to(here, 3);
        });
        const time_point began = it->now();
        it.finish();
        EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3, 1}));
        EXPECT_EQ(it->now() - began, 11ms);
        EXPECT_EQ(it.texts(event_kind::duplicate), texts{"twice"});
    }
}

TEST(duplicate, of_several_answers_the_copies_add_up_and_leave_with_the_latest) {
    interposition hooks;
    hooks.install("a",
                  [](direction, const envelope&) { return disposition::duplicate(1, "a", 20ms); });
    hooks.install("b", [](direction, const envelope&) { return disposition::duplicate(2, "b"); });
    hooks.install("c", [](direction, const envelope&) { return disposition::pass(); });
    envelope message;
    const disposition sum = hooks.apply(direction::send, message);
    EXPECT_EQ(sum.copies, 3U);
    EXPECT_EQ(sum.copies_after, 20ms);
}

// ---- the clock that actors see -----------------------------------------------------------------

/// Ahead of the real clock, and twice as fast.
class fast_clock final : public clock_port {
   public:
    explicit fast_clock(clock_port& real) : real_(real) {}
    [[nodiscard]] time_point now() const override {
        return time_point(2 * real_.now().time_since_epoch()) + 3s;
    }
    timer_id start_timer(duration delay, envelope_ptr message) override {
        return real_.start_timer(delay / 2, std::move(message));
    }
    void cancel_timer(timer_id timer) override { real_.cancel_timer(timer); }

   private:
    clock_port& real_;
};

TEST(clock, is_what_actors_see_and_the_trace_keeps_to_the_real_one) {
    std::vector<duration> seen;
    small_world it(1, [&seen](node& here) {
        here.set_clock(std::make_shared<fast_clock>(here.real_clock()));
        here.spawn<recorder>("recorder");
        here.spawn_fiber("", [&seen, &here](fiber_context& self) {
            seen.push_back(self.now().time_since_epoch());
            self.sleep(10ms);
            seen.push_back(self.now().time_since_epoch());
            (void)self.call<word>(at("n1", "nobody"), word{"?"}, 10ms);
            seen.push_back(self.now().time_since_epoch());
            (void)self.receive<word>(10ms);
            seen.push_back(self.now().time_since_epoch());
            here.set_clock(nullptr);
            seen.push_back(self.now().time_since_epoch());
            self.note(number{1});
        });
    });
    it.finish();
    EXPECT_EQ(seen, (std::vector<duration>{3s, 3010ms, 3020ms, 3030ms, 15ms}));
    EXPECT_EQ(it->trace().notes<number>().front().at.time_since_epoch(), 15ms);
}

TEST(clock, timers_and_requests_of_handler_actors_go_by_it) {
    small_world it(2, [](node& here) {
        here.set_clock(std::make_shared<fast_clock>(here.real_clock()));
        if (!is(here, "n1")) return;
        here.spawn<recorder>("recorder");
        here.spawn<starter>("", [](context& self) {
            (void)self.request(at("n2", "nobody"), number{1}, 1s, {.monitored = false});
            self.cancel(self.send_after(1s, tick{}));
        });
    });
    it.finish();
    EXPECT_EQ(it->now().time_since_epoch(), 500ms);
}

TEST(clock, does_not_move_what_hooks_hold_back) {
    small_world it(2, [](node& here) {
        here.set_clock(std::make_shared<fast_clock>(here.real_clock()));
        if (is(here, "n2")) here.spawn<recorder>("recorder");
        receive_on_n2(here, "hook", [](std::uint64_t) { return disposition::hold(1s, "late"); });
        if (is(here, "n1")) {
            here.spawn<starter>("",
                                [](context& self) { self.send(at("n2", "recorder"), number{1}); });
        }
    });
    it.finish();
    EXPECT_EQ(it->now().time_since_epoch(), 1001ms);
}

// ---- a world with nothing left to happen -------------------------------------------------------

TEST(when_idle, is_asked_when_nothing_is_left_and_may_make_something_happen) {
    std::unique_ptr<small_world> it;
    int asked = 0;
    world_options options;
    options.when_idle = [&] {
        ++asked;
        return (*it)->find(node_id("n2"))->release(7);
    };
    it = std::make_unique<small_world>(
        2,
        [](node& here) {
            count_to(here, 3);
            receive_on_n2(here, "hook", second_waits);
        },
        options);
    EXPECT_TRUE((*it)->run_until([&] { return it->numbers("n2").size() == 1; }, time_point::max()));
    EXPECT_EQ(asked, 0);
    it->finish();
    EXPECT_EQ(it->numbers("n2"), (numbers{1, 2, 3}));
    EXPECT_EQ(asked, 2);
    EXPECT_TRUE((*it)->quiescent());
    EXPECT_FALSE((*it)->step());
}

}  // namespace hooks_test
