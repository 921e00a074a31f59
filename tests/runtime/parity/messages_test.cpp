#include <algorithm>

#include <partita/runtime/server.hpp>

#include "parity_program.hpp"

namespace partita::parity::messages_test {

class parity_of_messages : public parity {};
INSTANTIATE_TEST_SUITE_P(on, parity_of_messages, both_networks, network_name);

/// Stores the caller and replies on request.
struct late_replier {
    using accepts = messages<number, test::tick>;
    std::vector<caller> callers;
    void on_message(context& self, const number&) { callers.push_back(self.caller()); }
    void on_message(context& self, const test::tick&) {
        for (const caller& each : callers) self.reply(each, number{-1});
        say(self, "answered");
    }
};

TEST_P(parity_of_messages, ping_pong) {
    cluster_->start({.boot = [](node& here) {
        if (is(here, "n2")) here.spawn<echo>("echo");
    }});
    run_on("n1", [](fiber_context& self) {
        std::int64_t sum = 0;
        for (int value = 1; value <= 100; ++value) {
            sum += self.call<number>(actor_at("n2", "echo"), number{value}, 20s)->value;
        }
        self.note(number{sum});
    });
    EXPECT_EQ(notes_on("n1", 1), (texts{"number{value: 5050}"}));
}

TEST_P(parity_of_messages, an_unanswered_call_times_out_and_its_late_reply_is_dropped) {
    cluster_->start({.boot = [](node& here) {
        if (!is(here, "n2")) return;
        here.spawn<late_replier>("late");
        here.spawn<echo>("echo");
    }});
    run_on("n1", [](fiber_context& self) {
        const auto none = self.call<number>(actor_at("n2", "late"), number{1}, 50ms);
        if (!none && none.error() == call_error::timeout) say(self, "timeout");
        self.send(actor_at("n2", "late"), test::tick{});
        // Arrives after the late reply, on the same connection.
        const auto own = self.call<number>(actor_at("n2", "echo"), number{2}, 20s);
        say(self, "answer " + std::to_string(own->value));
        if (!self.receive<number>(10ms)) say(self, "nothing else");
    });
    EXPECT_EQ(notes_on("n1", 3), (texts{"timeout", "answer 2", "nothing else"}));
    EXPECT_EQ(notes_on("n2"), (texts{"answered"}));
}

/// Sends requests without blocking.
struct requester {
    using accepts = messages<test::tick, number, request_failed>;
    std::vector<request_id> requests;
    void on_start(context& self) {
        requests.push_back(self.request(actor_at("n2", "late"), number{1}, 50ms));
    }
    void on_message(context& self, const request_failed& it) {
        if (it.id == requests[0] && it.why == call_error::timeout) say(self, "first: timeout");
        if (requests.size() > 1 && it.why == call_error::no_actor) say(self, "third: no actor");
        if (requests.size() > 1) return;
        self.send(actor_at("n2", "late"), test::tick{});
        requests.push_back(self.request(actor_at("n2", "echo"), number{2}, 20s));
    }
    void on_message(context& self, const number& it) {
        const bool second = requests.size() == 2 && self.answered() == requests[1];
        say(self, (second ? "second: " : "not asked: ") + std::to_string(it.value));
        requests.push_back(self.request(actor_at("n2", "no_actor"), number{3}, 20s));
    }
    void on_message(context&, const test::tick&) {}
};

TEST_P(parity_of_messages, a_request_is_answered_once_by_its_reply_or_its_failure) {
    cluster_->start({.boot = [](node& here) {
        if (is(here, "n1")) return (void)here.spawn<requester>("asker");
        here.spawn<late_replier>("late");
        here.spawn<echo>("echo");
    }});
    EXPECT_EQ(notes_on("n1", 3), (texts{"first: timeout", "second: 2", "third: no actor"}));
    EXPECT_EQ(cluster_->events().drops("late reply"), 1U);
}

TEST_P(parity_of_messages, multicall_returns_a_result_for_each_target) {
    cluster_->start({.nodes = 4, .boot = [](node& here) {
                         if (is(here, "n2") || is(here, "n3")) here.spawn<echo>("echo");
                     }});
    cluster_->stop("n4");
    run_on("n1", [](fiber_context& self) {
        const std::vector<actor_id> all{actor_at("n1", "echo"), actor_at("n2", "echo"),
                                        actor_at("n3", "echo"), actor_at("n4", "echo")};
        std::string text;
        for (const auto& each : self.multicall<number>(all, number{7}, 20s)) {
            text += each.actor.node.name() + " ";
            text += each.answer ? std::to_string(each.answer->value)
                    : each.answer.error() == call_error::no_actor  ? "no actor"
                    : each.answer.error() == call_error::node_down ? "node down"
                                                                   : "?";
            text += "; ";
        }
        say(self, text);
    });
    EXPECT_EQ(notes_on("n1", 1), (texts{"n1 no actor; n2 7; n3 7; n4 node down; "}));
}

/// Sets timers out of order and cancels one.
struct sleeper {
    using accepts = messages<number>;
    void on_start(context& self) {
        (void)self.send_after(60ms, number{3});
        (void)self.send_after(20ms, number{1});
        const timer_id none = self.send_after(30ms, number{9});
        (void)self.send_after(40ms, number{2});
        self.cancel(none);
    }
    void on_message(context& self, const number& it) { self.note(it); }
};

TEST_P(parity_of_messages, timers_fire_in_the_order_of_their_times) {
    cluster_->start({.nodes = 1, .boot = [](node& here) { here.spawn<sleeper>("sleeper"); }});
    EXPECT_EQ(notes_on("n1", 3),
              (texts{"number{value: 1}", "number{value: 2}", "number{value: 3}"}));
}

void roll_dice(node& here) {
    here.spawn<starter>("dice", [](context& self) {
        std::string drawn;
        for (int time = 0; time < 4; ++time) {
            drawn += std::to_string(self.random().below(1'000)) + " ";
        }
        say(self, drawn);
    });
}

TEST_P(parity_of_messages, a_seed_gives_the_same_random_numbers) {
    cluster_->start({.nodes = 1, .boot = roll_dice});
    simulated_cluster other;
    other.start({.nodes = 1, .boot = roll_dice});
    EXPECT_EQ(notes_on("n1", 1), other.events().notes("n1"));
}

/// A counter in the style of gen_server; `tick` resets it.
struct counter {
    using calls = messages<number>;
    using casts = messages<test::tick>;
    std::int64_t sum = 0;
    number on_call(context&, const number& more) { return {sum += more.value}; }
    void on_cast(context&, const test::tick&) { sum = 0; }
};

TEST_P(parity_of_messages, a_server_answers_calls_and_takes_casts_in_order) {
    cluster_->start({.boot = [](node& here) {
        if (is(here, "n2")) here.spawn<server<counter>>("counter");
    }});
    run_on("n1", [](fiber_context& self) {
        const auto add = [&](std::int64_t more) {
            self.note(*self.call<number>(actor_at("n2", "counter"), number{more}, 20s));
        };
        add(2);
        add(3);
        self.send(actor_at("n2", "counter"), test::tick{});
        add(4);
    });
    EXPECT_EQ(notes_on("n1", 3),
              (texts{"number{value: 2}", "number{value: 5}", "number{value: 4}"}));
}

}  // namespace partita::parity::messages_test
