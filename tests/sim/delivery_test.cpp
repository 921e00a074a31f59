#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include <small_world.hpp>

namespace delivery_test {

using namespace partita;
using namespace partita::test;
using numbers = std::vector<std::int64_t>;
using texts = std::vector<std::string>;

constexpr send_options reliably{.reliable = true};
constexpr send_options causally{.causal = true};

world_options assuming_incarnation(std::uint64_t incarnation) {
    world_options options;
    options.node.delivery.incarnation_assumed = incarnation;
    return options;
}
world_options known_incarnations() { return assuming_incarnation(1); }

/// Drops the outgoing messages to `to` that have this type and one of these ordinals.
void omit(node& here, std::string_view to, std::vector<std::uint64_t> ordinals,
          std::string_view type = "number") {
    here.hooks().install("omit " + std::string(to), [=](direction way, const envelope& message) {
        const bool matches =
            way == direction::send && message.destination.node == node_id(to) &&
            message.type->name == type &&
            std::find(ordinals.begin(), ordinals.end(), message.ordinal) != ordinals.end();
        return matches ? disposition::drop("omitted") : disposition::pass();
    });
}

/// Counts the events of this kind that have this text.
std::size_t count(small_world& it, event_kind kind, std::string_view text) {
    const texts all = it.texts(kind);
    return static_cast<std::size_t>(std::count(all.begin(), all.end(), text));
}

/// n1 sends 1, 2, 3 to the recorder of n2.
small_world three_numbers(const send_options& sending, const world::start_function& disturb,
                          world_options options = known_incarnations()) {
    return small_world(
        2,
        [=](node& here) {
            if (disturb) disturb(here);
            if (is(here, "n2")) here.spawn<recorder>("recorder");
            if (is(here, "n1")) {
                here.spawn<starter>("main", [=](context& self) {
                    for (int value = 1; value <= 3; ++value)
                        self.send(actor_at("n2", "recorder"), number{value}, sending);
                });
            }
        },
        options);
}

TEST(reliable, without_faults_costs_only_acknowledgements) {
    auto it = three_numbers(reliably, {});
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3}));
    EXPECT_TRUE(it.texts(event_kind::drop).empty());
    EXPECT_LT(it->now().time_since_epoch(), 100ms) << "no timer is left";
}

TEST(reliable, resends_lost_messages_and_keeps_the_order) {
    // Drop the first two tries of number 1, which have the ordinals 1 and 4.
    const auto disturb = [](node& here) {
        if (is(here, "n1")) omit(here, "n2", {1, 4});
    };
    auto plain = three_numbers({}, disturb);
    plain.finish();
    EXPECT_EQ(plain.numbers("n2"), (numbers{2, 3}));
    auto it = three_numbers(reliably, disturb);
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3}));
    EXPECT_EQ(count(it, event_kind::delay, "waits for what was sent before it"), 2U);
    EXPECT_EQ(count(it, event_kind::drop, "omitted"), 2U);
    EXPECT_GT(it->now().time_since_epoch(), 3s) << "the third try, after 1 s and 2 s more";
}

TEST(reliable, delivers_once_although_acknowledgements_are_lost) {
    for (const bool deduplicate : {true, false}) {
        world_options options = known_incarnations();
        options.node.delivery.deduplicate = deduplicate;
        auto it = three_numbers(
            reliably,
            [](node& here) {
                if (is(here, "n2")) omit(here, "n1", {1, 2}, "acknowledgement");
            },
            options);
        it.finish();
        numbers received = it.numbers("n2");
        EXPECT_EQ(received.size(), deduplicate ? 3U : 5U);
        std::sort(received.begin(), received.end());
        received.erase(std::unique(received.begin(), received.end()), received.end());
        EXPECT_EQ(received, (numbers{1, 2, 3}));
    }
}

TEST(reliable, can_be_set_per_channel) {
    static constexpr channel sure{"sure"};
    std::vector<channel_options> declared(1);
    declared[0].name = "sure";
    declared[0].reliable = true;
    world_options options = known_incarnations();
    options.node.channels = std::make_shared<const channel_table>(declared);
    const auto lost = [](node& here) {
        if (is(here, "n1")) omit(here, "n2", {1});
    };
    auto it = three_numbers({.channel = sure}, lost, options);
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3}));
    auto other = three_numbers({}, lost, options);
    other.finish();
    EXPECT_EQ(other.numbers("n2"), (numbers{2, 3}));
    auto without = three_numbers({.channel = sure, .reliable = false}, lost, options);
    without.finish();
    EXPECT_EQ(without.numbers("n2"), (numbers{2, 3}));
}

TEST(reliable, gives_up_at_the_limit_of_absence_and_records_the_drop) {
    world_options options = known_incarnations();
    options.node.limits.absence = 7s;
    auto it = three_numbers(
        reliably,
        [](node& here) {
            omit(here, "n2", {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12});
        },
        options);
    it.finish();
    EXPECT_TRUE(it.numbers("n2").empty());
    EXPECT_EQ(count(it, event_kind::drop, "not acknowledged: its node is away"), 3U);
    EXPECT_EQ(it->now().time_since_epoch(), 7s);
    EXPECT_TRUE(it->quiescent());
}

struct reporting_sender {
    using accepts = messages<undelivered>;
    void on_start(context& self) { self.send(actor_at("n2", "recorder"), number{1}, reliably); }
    void on_message(context& self, const undelivered& report) {
        self.note(
            word{report.type + " to " + report.destination.node.name() + ": " + report.reason});
    }
};

TEST(reliable, reports_undelivered_messages_to_actors_that_accept_the_report) {
    world_options options = known_incarnations();
    options.node.limits.absence = 1s;
    small_world it(
        2,
        [](node& here) {
            omit(here, "n2", {1, 2});
            if (!is(here, "n1")) return;
            here.spawn<reporting_sender>("wants");
            here.spawn<starter>("does not", [](context& self) {
                self.send(actor_at("n2", "recorder"), number{2}, reliably);
            });
        },
        options);
    it.finish();
    EXPECT_EQ(it.words(), (texts{"number to n2: not acknowledged: its node is away"}));
    EXPECT_EQ(it.texts(event_kind::drop).size(), 4U) << "two omitted, two given up";
}

TEST(reliable, limits_the_number_of_unacknowledged_messages) {
    world_options options = known_incarnations();
    options.node.limits.unacknowledged = 600;  // two messages
    auto it = three_numbers(reliably, {}, options);
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2}));
    EXPECT_EQ(it.texts(event_kind::drop), (texts{"too many unacknowledged"}));
}

TEST(reliable, does_not_retry_a_message_to_a_missing_actor) {
    small_world it(2, [](node& here) {
        if (!is(here, "n1")) return;
        here.spawn<starter>("main", [](context& self) {
            self.send(actor_at("n2", "no_actor"), number{1}, reliably);
        });
    });
    it.finish();
    EXPECT_EQ(it.texts(event_kind::drop), (texts{"no such actor"}));
    EXPECT_LT(it->now().time_since_epoch(), 100ms);
}

TEST(reliable, reaches_the_next_incarnation_of_a_crashed_node) {
    auto it = three_numbers(reliably, {});
    it.crash("n2");
    it->run_for(10s);
    it.restart("n2");
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3}));
    EXPECT_GE(count(it, event_kind::drop, "node down"), 3U);
}

TEST(reliable, tries_again_as_soon_as_the_peer_is_up) {
    auto it = three_numbers(reliably, [](node& here) {
        if (is(here, "n1")) omit(here, "n2", {1, 2, 3});
    });
    it->run_for(100ms);
    EXPECT_TRUE(it.numbers("n2").empty());
    it->find(node_id("n1"))->peer_up(peer_spec{node_id("n2"), "n2", "", ""}, 1);
    it->run_for(100ms);
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3}));
}

TEST(reliable, ends_with_the_incarnation_of_its_sender) {
    auto it = three_numbers(reliably, [](node& here) {
        if (is(here, "n1")) omit(here, "n2", {1, 2});
    });
    it->run_for(500ms);  // the third arrived, and waits for the others
    EXPECT_TRUE(it.numbers("n2").empty());
    it.crash("n1");
    it->run_for(1s);
    it.restart("n1");  // sends all three again, in a new sequence
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3}));
    EXPECT_EQ(count(it, event_kind::drop, "its node restarted"), 1U);
    EXPECT_TRUE(it->quiescent());
}

/// The classic triangle: n1 sends 1 to n3, then 2 to n2, which makes n2 send 3 to n3. The first
/// message is delayed, or lost at its first try.
struct triangle {
    send_options sending;
    bool lost = false;
    world_options options = known_incarnations();

    [[nodiscard]] small_world operator()() const {
        const triangle setup = *this;
        return small_world(
            3,
            [setup](node& here) {
                if (is(here, "n3")) here.spawn<recorder>("last");
                if (is(here, "n2")) {
                    here.spawn<on_number>("middle", [setup](context& self, const number&) {
                        self.send(actor_at("n3", "last"), number{3}, setup.sending);
                    });
                }
                if (is(here, "n1")) setup.begin(here);
            },
            options);
    }

   private:
    void begin(node& here) const {
        const bool loses = lost;
        here.hooks().install("slow", [loses](direction way, const envelope& message) {
            const bool first = way == direction::send && message.ordinal == 1 &&
                               message.destination.node == node_id("n3");
            if (!first) return disposition::pass();
            return loses ? disposition::drop("omitted") : disposition::hold(400ms, "slow");
        });
        const send_options first_options = sending;
        here.spawn<starter>("first", [first_options](context& self) {
            self.send(actor_at("n3", "last"), number{1}, first_options);
            self.send(actor_at("n2", "middle"), number{2}, first_options);
        });
    }
};

TEST(causal, without_it_the_effect_overtakes_its_cause) {
    for (const bool lost : {false, true}) {
        small_world it = triangle{reliably, lost}();
        it.finish();
        EXPECT_EQ(it.numbers("n3"), (numbers{3, 1}));
    }
}

TEST(causal, the_effect_waits_for_its_cause_over_three_nodes) {
    for (const bool lost : {false, true}) {
        small_world it = triangle{causally, lost}();
        it.finish();
        EXPECT_EQ(it.numbers("n3"), (numbers{1, 3}));
        EXPECT_EQ(count(it, event_kind::delay, "waits for what was sent before it"), 1U);
        EXPECT_TRUE(it->quiescent());
    }
}

TEST(causal, holds_although_no_incarnation_is_known_at_first) {
    small_world it = triangle{causally, true, assuming_incarnation(0)}();
    it.finish();
    EXPECT_EQ(it.numbers("n3"), (numbers{1, 3}));
}

TEST(causal, a_run_gives_the_same_trace_twice) {
    small_world one = triangle{causally, true}();
    small_world two = triangle{causally, true}();
    one.finish();
    two.finish();
    EXPECT_EQ(one->trace().hash(), two->trace().hash());
    small_world other = triangle{causally, false}();
    other.finish();
    EXPECT_NE(one->trace().hash(), other->trace().hash());
}

TEST(causal, delivers_the_effect_when_the_cause_is_lost_with_its_node) {
    small_world it = triangle{causally, true}();
    it->run_for(500ms);
    EXPECT_TRUE(it.numbers("n3").empty());
    it.crash("n1");
    it.finish();
    EXPECT_EQ(it.numbers("n3"), (numbers{3}));
    EXPECT_GE(it->now().time_since_epoch(), 240s) << "it cannot be detected sooner";
}

TEST(causal, waits_only_once_for_the_many_causes_of_a_crashed_node) {
    constexpr std::size_t causes = 100;
    for (const std::uint64_t window : {queue_limits{}.window, std::uint64_t{1'000}}) {
        world_options options = known_incarnations();
        options.node.limits.window = window;
        small_world it(
            3, [](node& here) { here.spawn<recorder>("recorder"); }, options);
        node& origin = *it->find(node_id("n1"));
        origin.hooks().install("cut", [](direction way, const envelope& message) {
            const bool is_cut = way == direction::send && message.destination.node == node_id("n3");
            return is_cut ? disposition::drop("cut") : disposition::pass();
        });
        it->find(node_id("n2"))->spawn_fiber("relay", [](fiber_context& self) {
            while (const auto cause = self.receive<number>())
                self.send(actor_at("n3", "recorder"), *cause, causally);
        });
        origin.spawn<starter>("", [](context& self) {
            for (std::size_t each = 0; each < causes; ++each) {
                self.send(actor_at("n3", "recorder"), number{}, causally);
                self.send(actor_at("n2", "relay"), number{}, causally);
            }
        });
        it->run_for(3s);
        it.crash("n1");
        it->run_for(2 * queue_limits{}.absence);
        EXPECT_EQ(it.numbers("n3").size(), causes) << window;
    }
}

/// What a subscriber on n1 receives if the cause, number 1, stays in the local queue until n2 has
/// answered a later tick with number 2.
numbers after_a_late_local_cause(const std::function<void(context&)>& send_cause) {
    envelope_ptr late;
    world_options options = known_incarnations();
    options.admits_local = [&](envelope_ptr& message) {
        if (*message->type != message_type_of<number>) return true;
        late = std::move(message);
        return false;
    };
    small_world it(
        2, [](node&) {}, options);
    it->find(node_id("n1"))->spawn_fiber("recorder", [](fiber_context& self) {
        self.subscribe("causes");
        while (const auto message = self.receive<number>()) self.note(*message);
    });
    it->find(node_id("n2"))->spawn_fiber("relay", [](fiber_context& self) {
        if (self.receive<tick>()) self.send(actor_at("n1", "recorder"), number{2}, causally);
    });
    it->find(node_id("n1"))->spawn<starter>("", [&](context& self) {
        send_cause(self);
        self.send(actor_at("n2", "relay"), tick{}, causally);
    });
    it->run_for(100ms);
    EXPECT_TRUE(late);
    if (late) it->find(node_id("n1"))->deliver_local(std::move(late));
    it.finish();
    return it.numbers("n1");
}

TEST(causal, the_effect_waits_for_a_cause_in_the_queue_of_its_own_node) {
    const auto send = [](context& self) { self.send(self.local("recorder"), number{1}, causally); };
    const auto publish = [](context& self) { self.publish("causes", number{1}, causally); };
    EXPECT_EQ(after_a_late_local_cause(send), (numbers{1, 2}));
    EXPECT_EQ(after_a_late_local_cause(publish), (numbers{1, 2}));
}

TEST(causal, a_wait_within_a_node_keeps_the_order_of_each_sender) {
    const std::vector<std::vector<std::size_t>> orders{{0, 1, 2, 3}, {0, 2, 3, 1}};
    for (const std::vector<std::size_t>& order : orders) {
        std::vector<envelope_ptr> late;
        world_options options = known_incarnations();
        options.node.limits.absence = 12s;
        options.admits_local = [&](envelope_ptr& message) {
            if (*message->type != message_type_of<number>) return true;
            late.push_back(std::move(message));
            return false;
        };
        small_world it(
            2, [](node& here) { here.spawn<recorder>("recorder"); }, options);
        it->find(node_id("n1"))->spawn<starter>("", [](context& self) {
            for (int value = 1; value <= 4; ++value)
                self.send(self.local("recorder"), number{value}, {.causal = value / 2 == 1});
        });
        it->find(node_id("n2"))->spawn<starter>("", [](context& self) {
            self.send(actor_at("n1", "recorder"), number{5}, causally);
            self.send(actor_at("n1", "recorder"), number{6});
        });
        it->run_for(1min);
        for (const std::size_t index : order)
            it->find(node_id("n1"))->deliver_local(std::move(late.at(index)));
        it.finish();
        // Number 4 is not causal, so nothing waits for it.
        numbers received = it.numbers("n1");
        EXPECT_LT(std::ranges::find(received, 3), std::ranges::find(received, 4));
        std::erase(received, 4);
        EXPECT_EQ(received, (numbers{1, 2, 3, 5, 6}));
        EXPECT_EQ(count(it, event_kind::drop, "not acknowledged: its node is away"), 0U);
    }
}

TEST(causal, as_the_default_channel_goes_on_after_a_monitor_has_fired) {
    world_options options = known_incarnations();
    options.node.channels = std::make_shared<const channel_table>(
        std::vector<channel_options>{{.name = "", .causal = true}});
    small_world it(
        2, [](node& here) { here.spawn<recorder>("recorder"); }, options);
    it->find(node_id("n1"))->spawn_fiber("watcher", [](fiber_context& self) {
        (void)self.monitor(actor_at("n2", "recorder"));
        if (self.receive<down>()) self.send(self.local("recorder"), number{1});
    });
    it->run_for(100ms);
    it.crash("n2");
    it.finish();
    EXPECT_EQ(it.numbers("n1"), (numbers{1}));
}

/// n1 asks all with number 1, whose copy for n3 is slow; n2 answers all with number 2.
small_world question_for_all(const std::function<void(context&, number)>& send_to_all) {
    const auto talk = [=](fiber_context& self) {
        self.subscribe("talk");
        if (self.node() == node_id("n1")) send_to_all(self, number{1});
        while (const auto message = self.receive<number>()) {
            self.note(*message);
            if (self.node() == node_id("n2") && message->value == 1) send_to_all(self, number{2});
        }
    };
    const auto boot = [=](node& here) {
        if (is(here, "n1")) omit(here, "n3", {1});
        here.spawn_fiber("talker", talk);
    };
    return small_world(3, boot, known_incarnations());
}

TEST(causal, a_message_for_all_precedes_its_answers_everywhere) {
    small_world broadcast =
        question_for_all([](context& self, number it) { self.broadcast(it, causally); });
    broadcast.finish();
    EXPECT_EQ(broadcast.numbers("n3"), (numbers{1, 2}));
    small_world topic =
        question_for_all([](context& self, number it) { self.publish("talk", it, causally); });
    topic.finish();
    for (const char* const each : {"n1", "n2", "n3"})
        EXPECT_EQ(topic.numbers(each), (numbers{1, 2})) << each;
}

TEST(causal, is_for_one_incarnation_of_its_destination) {
    small_world it = triangle{causally, true}();
    it->run_for(500ms);
    it.crash("n3");
    it.restart("n3");
    it.finish();
    EXPECT_TRUE(it.numbers("n3").empty());
    EXPECT_EQ(count(it, event_kind::drop, "destination restarted"), 2U);
    EXPECT_TRUE(it->quiescent());
}

TEST(causal, does_not_repeat_even_where_reliable_messages_may) {
    world_options options = known_incarnations();
    options.node.delivery.deduplicate = false;
    auto it = three_numbers(
        causally,
        [](node& here) {
            here.hooks().install("twice", [](direction way, const envelope&) {
                return way == direction::send ? disposition::duplicate(1, "twice")
                                              : disposition::pass();
            });
        },
        options);
    it.finish();
    EXPECT_EQ(it.numbers("n2"), (numbers{1, 2, 3}));
}

}  // namespace delivery_test
