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
            self.send(actor_at("n2", "recorder"), number{value});
            self.sleep(1ms);
        }
    });
}

/// Installs a receive hook on n2 that chooses a disposition by the message's ordinal.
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

TEST(wait, holds_a_message_and_its_successors_until_it_is_released) {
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

TEST(wait, does_not_block_other_lanes_or_overtakable_messages) {
    small_world it(3, [](node& here) {
        count_to(here, 3);
        if (is(here, "n3")) {
            here.spawn<starter>(
                "", [](context& self) { self.send(actor_at("n2", "recorder"), number{30}); });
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

TEST(wait, blocks_later_held_messages_only_until_its_own_release) {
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

TEST(wait, a_message_that_arrives_at_the_release_follows_the_held_one) {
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

TEST(wait, a_crash_records_the_waiting_messages_as_dropped) {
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

TEST(hold, a_crash_records_the_held_messages_as_dropped) {
    small_world it(2, [](node& here) {
        count_to(here, 1);
        receive_on_n2(here, "hook", [](std::uint64_t) { return disposition::hold(1s, "late"); });
    });
    it->run_for(500ms);
    it.crash("n2");
    it.finish();
    EXPECT_EQ(it.texts(event_kind::drop), texts{"node down"});
}

TEST(wait, is_an_error_in_a_send_hook) {
    small_world it(2, [](node& here) {
        here.hooks().install(
            "hook", [](direction, const envelope&) { return disposition::wait(1, "kept"); });
        count_to(here, 1);
    });
    it.finish();
    EXPECT_EQ(it.end_text(), "exception: only a receive hook can make a message wait");
}

// ---- copies ------------------------------------------------------------------------------------

TEST(duplicate, delayed_copies_do_not_block_later_messages) {
    for (const direction hooked_direction : {direction::send, direction::receive}) {
        small_world it(2, [hooked_direction](node& here) {
            here.hooks().install("hook",
                                 [hooked_direction](direction way, const envelope& message) {
                                     return way == hooked_direction && message.ordinal == 1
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

TEST(duplicate, dispositions_add_their_copies_and_use_the_longest_delay) {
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

TEST(clock, applies_to_actors_while_the_trace_uses_the_real_clock) {
    std::vector<duration> times;
    small_world it(1, [&times](node& here) {
        here.set_clock(std::make_shared<fast_clock>(here.real_clock()));
        here.spawn<recorder>("recorder");
        here.spawn_fiber("", [&times, &here](fiber_context& self) {
            times.push_back(self.now().time_since_epoch());
            self.sleep(10ms);
            times.push_back(self.now().time_since_epoch());
            (void)self.call<word>(actor_at("n1", "no_actor"), word{"?"}, 10ms);
            times.push_back(self.now().time_since_epoch());
            (void)self.receive<word>(10ms);
            times.push_back(self.now().time_since_epoch());
            here.set_clock(nullptr);
            times.push_back(self.now().time_since_epoch());
            self.note(number{1});
        });
    });
    it.finish();
    EXPECT_EQ(times, (std::vector<duration>{3s, 3010ms, 3020ms, 3030ms, 15ms}));
    EXPECT_EQ(it->trace().notes<number>().front().at.time_since_epoch(), 15ms);
}

TEST(clock, drives_timers_and_requests_of_handler_actors) {
    small_world it(2, [](node& here) {
        here.set_clock(std::make_shared<fast_clock>(here.real_clock()));
        if (!is(here, "n1")) return;
        here.spawn<recorder>("recorder");
        here.spawn<starter>("", [](context& self) {
            (void)self.request(actor_at("n2", "no_actor"), number{1}, 1s, {.monitored = false});
            self.cancel(self.send_after(1s, tick{}));
        });
    });
    it.finish();
    EXPECT_EQ(it->now().time_since_epoch(), 500ms);
}

TEST(clock, does_not_affect_the_delays_of_hooks) {
    small_world it(2, [](node& here) {
        here.set_clock(std::make_shared<fast_clock>(here.real_clock()));
        if (is(here, "n2")) here.spawn<recorder>("recorder");
        receive_on_n2(here, "hook", [](std::uint64_t) { return disposition::hold(1s, "late"); });
        if (is(here, "n1")) {
            here.spawn<starter>(
                "", [](context& self) { self.send(actor_at("n2", "recorder"), number{1}); });
        }
    });
    it.finish();
    EXPECT_EQ(it->now().time_since_epoch(), 1001ms);
}

// ---- a world without pending events -------------------------------------------------------------

TEST(when_idle, is_called_when_no_event_is_pending_and_may_add_events) {
    std::unique_ptr<small_world> it;
    int calls = 0;
    world_options options;
    options.when_idle = [&] {
        ++calls;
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
    EXPECT_EQ(calls, 0);
    it->finish();
    EXPECT_EQ(it->numbers("n2"), (numbers{1, 2, 3}));
    EXPECT_EQ(calls, 2);
    EXPECT_TRUE((*it)->quiescent());
    EXPECT_FALSE((*it)->step());
}

}  // namespace hooks_test
