#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include <partita/runtime/delivery.hpp>
#include <partita/runtime/random_source.hpp>

#include "delivery/core.hpp"

namespace delivery_test {

using namespace partita;
using namespace partita::detail;
using namespace std::chrono_literals;
using sequences = std::vector<std::uint64_t>;

time_point time_at(duration since) { return time_point(since); }

// ---- the window --------------------------------------------------------------------------------

RC_GTEST_PROP(sequence_window, contains_exactly_the_inserted_numbers,
              (const std::vector<std::uint8_t>& inserted, std::uint8_t floor)) {
    sequence_window window;
    std::set<std::uint64_t> model;
    const std::uint64_t raised_at = inserted.size() / 2;
    for (std::size_t index = 0; index < inserted.size(); ++index) {
        if (index == raised_at) {
            window.raise(floor);
            for (std::uint64_t below = 0; below < floor; ++below) model.insert(below);
        }
        window.insert(inserted[index]);
        model.insert(inserted[index]);
    }
    for (std::uint64_t sequence = 1; sequence < 260; ++sequence) {
        RC_ASSERT(window.contains(sequence) == model.contains(sequence));
    }
    RC_ASSERT(window.contains(window.floor()) == false);
}

// ---- the sender --------------------------------------------------------------------------------

const outgoing lane_a{.lane = {0, 1}};
const outgoing lane_b{.lane = {0, 2}};
const outgoing causal_a{.lane = {0, 1}, .causal = true};

acknowledgement reached(std::uint64_t incarnation, sequences which) {
    return {incarnation, 1, std::move(which), {}, {}};
}

delivery_options unknown_incarnations() {
    delivery_options options;
    options.incarnation_assumed = 0;
    return options;
}

sequences resent(const reliable_sender::changes& changes) {
    sequences all;
    for (const auto& each : changes.again) all.push_back(each.sequence);
    return all;
}

/// A sender whose messages all use one connection.
struct test_sender : reliable_sender {
    explicit test_sender(const queue_limits& limits = {}, const delivery_options& options = {})
        : reliable_sender(options, limits) {}

    /// Returns the messages that have their first transmission.
    sequences flush(duration now = 0s) {
        sequences all;
        while (const std::uint64_t next = next_to_send(has_room, time_at(now))) all.push_back(next);
        return all;
    }
    sequences send(const std::vector<outgoing>& messages, duration now = 0s) {
        for (const outgoing& each : messages) (void)add(each, time_at(now));
        return flush(now);
    }
    changes answer(const acknowledgement& content, duration now, std::uint64_t echo = 0) {
        return acknowledged(content, 0, echo, time_at(now));
    }

    room_test has_room = [](std::uint64_t) { return true; };
};

/// When each try happens, by the sender's own clock. Negative: it gives up.
std::vector<duration> tries_of(const queue_limits& limits) {
    test_sender sender(limits);
    sender.send({lane_a});
    std::vector<duration> when;
    while (const auto due = sender.next_due()) {
        const auto result = sender.tick(*due);
        when.insert(when.end(), result.again.size(), due->time_since_epoch());
        if (!result.given_up.empty()) when.push_back(-due->time_since_epoch());
    }
    return when;
}

TEST(reliable_sender, backs_off_and_gives_up_at_the_limit_of_absence) {
    EXPECT_EQ(tries_of({}),
              (std::vector<duration>{1s, 3s, 7s, 15s, 31s, 61s, 91s, 121s, 151s, -180s}));
    EXPECT_EQ(tries_of({.absence = 12s}), (std::vector<duration>{1s, 3s, 5s, 7s, 9s, 11s, -12s}));
}

TEST(reliable_sender, never_gives_up_while_the_destination_answers) {
    test_sender sender;
    sender.send({lane_a});
    for (duration now = 100s; now < 1h; now += 100s) {
        EXPECT_TRUE(sender.tick(time_at(now)).given_up.empty());
        (void)sender.reconnected(1, time_at(now));
    }
    EXPECT_EQ(sender.outstanding(), 1U);
}

TEST(reliable_sender, returns_the_previous_outstanding_message_of_the_lane) {
    test_sender sender;
    sender.send({lane_a, lane_b, lane_a, lane_b});
    EXPECT_EQ(sender.before(3), 1U);
    EXPECT_EQ(sender.before(4), 2U);
    EXPECT_EQ(sender.answer(reached(1, {1, 1, 77}), 1ms).reached, (sequences{1}));
    EXPECT_EQ(sender.before(3), 0U);
    EXPECT_EQ(sender.floor(), 2U);
    (void)sender.answer(reached(1, {3}), 1ms);
    EXPECT_EQ(sender.before(sender.send({lane_a}).at(0)), 0U) << "nothing is outstanding";
    (void)sender.answer(reached(1, {4, 2, 5}), 2ms);
    EXPECT_EQ(sender.floor(), 6U);
    EXPECT_FALSE(sender.next_due().has_value());
}

TEST(reliable_sender, has_at_most_a_window_under_way) {
    test_sender sender({.window = 2});
    EXPECT_EQ(sender.send({lane_a, lane_b, lane_a, {.weight = 9}}), (sequences{1, 2}));
    (void)sender.answer(reached(1, {1}), 1ms);
    EXPECT_EQ(sender.flush(), (sequences{3}));
    (void)sender.answer(reached(1, {2, 3}), 2ms);
    EXPECT_EQ(sender.flush(), (sequences{4})) << "an empty window takes any size";
}

TEST(reliable_sender, sends_one_message_until_it_knows_the_incarnation) {
    test_sender sender({}, unknown_incarnations());
    EXPECT_EQ(sender.send({lane_a, lane_b, lane_a}), (sequences{1}));
    EXPECT_EQ(resent(sender.answer(reached(7, {}), 1ms)), (sequences{1}));
    EXPECT_EQ(sender.flush(1ms), (sequences{2, 3}));
}

TEST(reliable_sender, only_probes_after_a_connection_that_its_messages_do_not_use_yet) {
    test_sender sender;
    sender.send({lane_a, lane_a});
    EXPECT_EQ(resent(sender.reconnected(1, time_at(100ms))), (sequences{1, 2}));
    EXPECT_TRUE(sender.reconnected(1, time_at(200ms), true).again.empty());
    EXPECT_EQ(resent(sender.tick(time_at(1200ms))), (sequences{1}));
}

TEST(reliable_sender, repeats_only_the_oldest_message_until_an_answer_shows_a_loss) {
    test_sender sender;
    sender.send({lane_a, lane_a, lane_a});
    const auto first = sender.tick(time_at(1s));
    EXPECT_EQ(resent(first), (sequences{1}));
    EXPECT_TRUE(sender.answer(reached(1, {1}), 2s).again.empty()) << "the original was slow";
    EXPECT_EQ(resent(sender.answer(reached(1, {1}), 2s, first.again[0].echo)), (sequences{2, 3}));
}

TEST(reliable_sender, stops_repeating_after_two_slow_round_trips_and_until_a_quick_one) {
    test_sender sender;
    duration now = 0s;
    std::vector<duration> waits;
    for (const duration round_trip : {3s, 3s, 3s, 0s, 0s}) {
        const sequences sent = sender.send({lane_a}, now);
        waits.push_back(sender.next_due().value() - time_at(now));
        now += round_trip;
        (void)sender.answer(reached(1, sent), now);
    }
    EXPECT_EQ(waits, (std::vector<duration>{1s, 1s, 6s, 6s, 1s}));
}

TEST(reliable_sender, does_not_repeat_what_the_destination_holds) {
    test_sender sender;
    sender.send({lane_a, lane_a, lane_a, lane_a});
    EXPECT_TRUE(sender.answer({1, 1, {}, {2, 4}, {}}, 1ms).again.empty()) << "perhaps overtaken";
    EXPECT_EQ(resent(sender.tick(time_at(1s))), (sequences{1, 3}));
}

TEST(reliable_sender, probes_a_large_message_before_it_repeats_it) {
    test_sender sender;
    sender.send({{.weight = 1'000'000}});
    const auto probe = sender.tick(time_at(1s)).again.at(0);
    EXPECT_TRUE(probe.is_probe);
    EXPECT_FALSE(sender.answer(reached(1, {}), 1s, probe.echo).again.at(0).is_probe);
}

TEST(reliable_sender, lets_other_lanes_pass_a_full_mailbox) {
    test_sender sender;
    sender.has_room = [](std::uint64_t sequence) { return sequence != 1; };
    EXPECT_EQ(sender.send({{.lane = {0, 1}, .target = 7}, lane_a, lane_b}), (sequences{3}));
    sender.has_room = [](std::uint64_t) { return true; };
    EXPECT_EQ(sender.flush(sender.next_due()->time_since_epoch()), (sequences{1, 2}));
}

TEST(reliable_sender, gives_up_in_order_so_that_the_floor_is_exact) {
    test_sender sender({.window = 1});
    sender.send({lane_a, lane_b});
    sequences given_up;
    while (const auto due = sender.next_due()) {
        for (const auto& each : sender.tick(*due).given_up) given_up.push_back(each.sequence);
    }
    EXPECT_EQ(given_up, (sequences{1, 2}));
    EXPECT_EQ(sender.floor(), 3U);
}

TEST(reliable_sender, resends_a_held_message_when_its_predecessor_is_refused) {
    test_sender sender;
    sender.send({lane_a, lane_a});
    (void)sender.answer({1, 1, {}, {2}, {}}, 1ms);
    const auto result = sender.answer({1, 1, {}, {}, {1}}, 1s);
    ASSERT_EQ(result.given_up.size(), 1U);
    EXPECT_EQ(resent(result), (sequences{2}));
    EXPECT_EQ(sender.before(2), 0U);
}

TEST(reliable_sender, resends_to_a_new_incarnation_except_messages_bound_to_the_old_one) {
    test_sender sender({}, unknown_incarnations());
    (void)sender.destination_started(3, time_at(0s));
    sender.send({lane_a, causal_a});
    EXPECT_TRUE(sender.reconnected(2, time_at(1ms)).again.empty()) << "old news";
    EXPECT_EQ(resent(sender.reconnected(3, time_at(2ms))), (sequences{1, 2}));
    const auto result = sender.answer(reached(4, {}), 5ms);
    EXPECT_EQ(resent(result), (sequences{1}));
    ASSERT_EQ(result.given_up.size(), 1U);
    EXPECT_EQ(result.given_up[0].why, loss::destination_restarted);
    EXPECT_EQ(sender.incarnation(), 4U);
    EXPECT_TRUE(sender.answer(reached(3, {1}), 6ms).reached.empty())
        << "the old life had it, but is gone";
    EXPECT_EQ(sender.answer(reached(4, {1}), 7ms).reached, (sequences{1}));
}

TEST(reliable_sender, binds_a_message_to_the_first_known_incarnation) {
    test_sender sender({}, unknown_incarnations());
    sender.send({causal_a});
    EXPECT_EQ(sender.incarnation(), 0U);
    EXPECT_EQ(resent(sender.answer(reached(9, {}), 1ms)), (sequences{1}));
    EXPECT_EQ(sender.incarnation(), 9U);
}

// ---- the receiver ------------------------------------------------------------------------------

std::shared_ptr<delivery_stamp> stamp(std::uint64_t sequence, std::uint64_t after = 0,
                                      std::uint64_t floor = 1, std::uint64_t incarnation = 1) {
    delivery_stamp result;
    result.incarnation = incarnation;
    result.sequence = sequence;
    result.after = after;
    result.floor = floor;
    result.destination_incarnation = 1;
    return std::make_shared<delivery_stamp>(result);
}

std::shared_ptr<delivery_stamp> causal(std::uint64_t sequence, std::vector<causal_row> rows,
                                       std::uint64_t incarnation = 1) {
    auto result = stamp(sequence);
    result->destination_incarnation = incarnation;
    result->causal = causal_past{std::move(rows)};
    return result;
}

const delivery_end from_a{node_id("a"), 0};
const delivery_end from_b{node_id("b"), 0};

sequences released(reliable_receiver& receiver) {
    sequences all;
    while (const auto next = receiver.next_ready()) all.push_back(next->id.sequence);
    return all;
}

struct receiver_of_c : testing::Test {
    delivery_options options;
    reliable_receiver c{node_id("c"), 1, options, {}};
    arrival arrive(const delivery_end& from, const std::shared_ptr<delivery_stamp>& message_stamp,
                   duration when = 0s) {
        return c.arrive(from, message_stamp, time_at(when));
    }
};
using reliable_receiver_of_c = receiver_of_c;

TEST_F(reliable_receiver_of_c, keeps_the_order_of_a_lane_and_lets_others_pass) {
    EXPECT_EQ(arrive(from_a, stamp(3, 1)), arrival::hold);
    EXPECT_EQ(arrive(from_a, stamp(2)), arrival::deliver);
    EXPECT_EQ(arrive(from_a, stamp(3, 1)), arrival::held_already);
    EXPECT_EQ(arrive(from_a, stamp(4, 3)), arrival::hold);
    EXPECT_TRUE(released(c).empty());
    EXPECT_EQ(arrive(from_a, stamp(1)), arrival::deliver);
    EXPECT_EQ(released(c), (sequences{3, 4}));
    EXPECT_EQ(arrive(from_a, stamp(3)), arrival::repetition);
    EXPECT_EQ(c.gaps() + c.held(), 0U);
}

TEST_F(reliable_receiver_of_c, releases_messages_when_the_floor_passes_an_abandoned_one) {
    EXPECT_EQ(arrive(from_a, stamp(3, 1)), arrival::hold);
    EXPECT_EQ(arrive(from_a, stamp(4, 0, 2)), arrival::deliver);
    EXPECT_EQ(released(c), (sequences{3}));
    EXPECT_EQ(arrive(from_a, stamp(1)), arrival::repetition) << "too late";
}

TEST_F(reliable_receiver_of_c, abandons_a_held_message_that_its_sender_gave_up) {
    EXPECT_EQ(arrive(from_a, stamp(3, 1)), arrival::hold);
    EXPECT_EQ(arrive(from_a, stamp(5, 0, 5)), arrival::deliver) << "3 may not follow it";
    EXPECT_TRUE(released(c).empty());
    const auto abandoned = c.take_abandoned();
    ASSERT_EQ(abandoned.size(), 1U);
    EXPECT_EQ(abandoned[0].why, reliable_receiver::reason::given_up);
    EXPECT_EQ(c.held(), 0U);
}

TEST_F(reliable_receiver_of_c, forgets_earlier_incarnations_of_a_sender) {
    EXPECT_EQ(arrive(from_a, stamp(2, 1)), arrival::hold);
    EXPECT_EQ(arrive(from_a, stamp(7, 0, 7, 2)), arrival::deliver);
    const auto abandoned = c.take_abandoned();
    ASSERT_EQ(abandoned.size(), 1U);
    EXPECT_EQ(abandoned[0].why, reliable_receiver::reason::source_restarted);
    EXPECT_EQ(arrive(from_a, stamp(1)), arrival::source_restarted);
    EXPECT_EQ(arrive(from_a, stamp(7, 0, 7, 2)), arrival::repetition);
}

TEST_F(reliable_receiver_of_c, delivers_again_only_when_deduplication_is_off) {
    options.deduplicate = false;
    reliable_receiver again(node_id("c"), 1, options, {});
    EXPECT_EQ(again.arrive(from_a, stamp(1), time_at(0s)), arrival::deliver);
    EXPECT_EQ(again.arrive(from_a, stamp(1), time_at(0s)), arrival::deliver);
    EXPECT_EQ(again.arrive(from_a, causal(2, {}), time_at(0s)), arrival::deliver);
    EXPECT_EQ(again.arrive(from_a, causal(2, {}), time_at(0s)), arrival::repetition);
    EXPECT_EQ(again.arrive(from_a, stamp(3, 0, 3), time_at(0s)), arrival::deliver);
    EXPECT_EQ(again.arrive(from_a, stamp(1), time_at(0s)), arrival::repetition)
        << "below the floor";
}

TEST_F(reliable_receiver_of_c, holds_no_message_without_room) {
    reliable_receiver small(node_id("c"), 1, options, {});
    EXPECT_EQ(small.arrive(from_a, stamp(2, 1), time_at(0s)), arrival::hold);
    EXPECT_EQ(small.arrive(from_a, stamp(3, 2), time_at(0s)), arrival::hold);
    small.may_hold(false);
    EXPECT_EQ(small.arrive(from_a, stamp(4, 3), time_at(0s)), arrival::full);
    EXPECT_EQ(small.arrive(from_a, stamp(1), time_at(0s)), arrival::deliver);
    EXPECT_EQ(released(small), (sequences{2, 3}));
    EXPECT_EQ(small.arrive(from_a, stamp(4, 3), time_at(0s)), arrival::deliver);
}

TEST_F(reliable_receiver_of_c, answers_a_probe_without_taking_it_for_the_message) {
    EXPECT_EQ(c.arrive(from_a, stamp(1), time_at(0s), true), arrival::missing);
    EXPECT_EQ(arrive(from_a, stamp(1)), arrival::deliver);
    EXPECT_EQ(c.arrive(from_a, stamp(1), time_at(0s), true), arrival::repetition);
}

TEST_F(reliable_receiver_of_c, refuses_malformed_stamps) {
    for (const auto& wrong :
         {stamp(0), stamp(3, 3), stamp(3, 0, 4), stamp(1, 0, 1, 0), stamp(~std::uint64_t{0})}) {
        EXPECT_EQ(arrive(from_a, wrong), arrival::malformed);
    }
}

TEST_F(reliable_receiver_of_c, waits_for_causally_earlier_messages_of_another_node) {
    const std::vector<causal_row> after_a2{{from_a.node, 1, 1, false, {{node_id("c"), 1, 2}}}};
    EXPECT_EQ(arrive(from_b, causal(1, after_a2)), arrival::hold);
    EXPECT_EQ(arrive(from_a, causal(1, {})), arrival::deliver);
    EXPECT_TRUE(released(c).empty());
    EXPECT_EQ(arrive(from_a, causal(2, {})), arrival::deliver);
    EXPECT_EQ(released(c), (sequences{1}));
}

TEST_F(reliable_receiver_of_c, ignores_messages_for_another_incarnation) {
    reliable_receiver second(node_id("c"), 2, options, {});
    const std::vector<causal_row> row{{from_a.node, 1, 1, false, {{node_id("c"), 1, 2}}}};
    EXPECT_EQ(second.arrive(from_b, causal(1, row, 2), time_at(0s)), arrival::deliver);
    EXPECT_EQ(second.arrive(from_a, causal(2, {}, 1), time_at(0s)), arrival::destination_restarted);
    EXPECT_EQ(second.arrive(from_a, causal(3, {}, 0), time_at(0s)), arrival::incarnation_unknown);
}

TEST_F(reliable_receiver_of_c, stops_waiting_when_the_awaited_sender_restarts) {
    const std::vector<causal_row> after_a1{{from_a.node, 1, 1, false, {{node_id("c"), 1, 1}}}};
    EXPECT_EQ(arrive(from_b, causal(1, after_a1)), arrival::hold);
    c.node_started(from_a.node, 2);
    EXPECT_EQ(released(c), (sequences{1}));
    EXPECT_EQ(arrive(from_a, causal(1, {})), arrival::source_restarted);
}

TEST_F(reliable_receiver_of_c, stops_waiting_at_the_limit_and_then_refuses_overtaken_messages) {
    const std::vector<causal_row> after_a2{{from_a.node, 1, 1, false, {{node_id("c"), 1, 2}}}};
    EXPECT_EQ(arrive(from_b, causal(1, after_a2)), arrival::hold);
    ASSERT_EQ(c.next_due(), time_at(240s));
    c.tick(time_at(239s));
    EXPECT_TRUE(released(c).empty());
    c.tick(time_at(240s));
    EXPECT_EQ(released(c), (sequences{1}));
    EXPECT_EQ(arrive(from_a, causal(2, {}), 241s), arrival::refused);
    EXPECT_EQ(arrive(from_a, causal(1, {}), 241s), arrival::refused) << "it precedes the second";
    EXPECT_EQ(arrive(from_a, stamp(3), 241s), arrival::deliver);
    EXPECT_FALSE(c.next_due().has_value());
}

TEST_F(reliable_receiver_of_c, never_overtakes_a_held_message) {
    const std::vector<causal_row> after_b1{{from_b.node, 1, 1, false, {{node_id("c"), 1, 1}}}};
    const std::vector<causal_row> after_a1{{from_a.node, 1, 1, false, {{node_id("c"), 1, 1}}}};
    EXPECT_EQ(arrive({node_id("d"), 0}, causal(5, after_a1), 0s), arrival::hold);
    EXPECT_EQ(arrive(from_a, causal(1, after_b1), 100s), arrival::hold);
    c.tick(time_at(240s));
    EXPECT_TRUE(released(c).empty());
    c.tick(time_at(339s));
    EXPECT_TRUE(released(c).empty());
    c.tick(time_at(340s));
    EXPECT_EQ(released(c), (sequences{1, 5}));
    EXPECT_FALSE(c.next_due().has_value());
}

TEST_F(reliable_receiver_of_c, drops_a_message_that_waited_too_long_for_its_own_sender) {
    EXPECT_EQ(arrive(from_a, stamp(2, 1)), arrival::hold);
    c.tick(time_at(240s));
    EXPECT_TRUE(released(c).empty());
    ASSERT_EQ(c.take_abandoned().size(), 1U);
    EXPECT_EQ(arrive(from_a, stamp(2, 0, 2), 241s), arrival::deliver) << "it may come again";
}

// ---- causal knowledge --------------------------------------------------------------------------

TEST(causal_order, keeps_only_messages_that_may_be_in_flight) {
    causal_order a(node_id("a"), 1);
    EXPECT_EQ(a.past().size(), 1U) << "its own row";
    a.outstanding(node_id("c"), 1, 4);
    causal_order b(node_id("b"), 1);
    b.learn(a.past());
    ASSERT_EQ(b.past().size(), 2U);
    EXPECT_EQ(b.past()[0].entries, (std::vector<causal_entry>{{node_id("c"), 1, 4}}));
    const auto stale = a.past();
    a.outstanding(node_id("c"), 1, 0);
    b.learn(a.past());
    EXPECT_EQ(b.past().size(), 1U);
    b.learn(stale);
    EXPECT_EQ(b.past().size(), 1U) << "older versions say nothing";
}

TEST(causal_order, forgets_messages_that_reached_their_destination) {
    causal_order a(node_id("a"), 1);
    a.outstanding(node_id("c"), 1, 4);
    causal_order b(node_id("b"), 1);
    b.learn(a.past());
    const auto carried = b.past();
    b.reached(node_id("c"), 1, carried);
    EXPECT_EQ(b.past().size(), 1U);
}

TEST(causal_order, forgets_ended_incarnations_but_propagates_their_end) {
    causal_order b(node_id("b"), 1);
    b.learn({{node_id("a"), 1, 5, false, {{node_id("c"), 1, 2}, {node_id("d"), 1, 9}}}});
    b.node_started(node_id("d"), 2);
    ASSERT_EQ(b.past()[0].entries.size(), 1U);
    b.node_started(node_id("a"), 2);
    const auto past = b.past();
    ASSERT_EQ(past.size(), 2U);
    EXPECT_EQ(past[0], (causal_row{node_id("a"), 2, 0, true, {}}));
    causal_order e(node_id("e"), 1);
    e.learn(past);
    EXPECT_EQ(e.past().size(), 2U);
}

// ---- a node that raises its incarnation ---------------------------------------------------------

TEST(delivery_core, resends_and_keeps_its_receive_state_after_raising_its_incarnation) {
    const delivery_end a{node_id("a"), 0};
    const delivery_end b{node_id("b"), 0};
    delivery_core behind(a, 5, unknown_incarnations(), {});
    delivery_core other(b, 1, unknown_incarnations(), {});
    const auto always = [](const sent_id&) { return true; };
    behind.reconnected(b.node, 1, time_at(0s));
    other.reconnected(a.node, 9, time_at(0s));  // an earlier incarnation
    (void)behind.send(b.node, causal_a, time_at(0s));
    const sent_id first = behind.next_to_send(always, time_at(0s)).value();
    EXPECT_EQ(other.arrive(a, behind.stamp_of({first}), time_at(0s)), arrival::source_restarted);
    EXPECT_EQ(other.incarnation_of(a.node), 9U) << "which is what it says in answer";

    (void)other.send(a.node, lane_a, time_at(0s));
    const sent_id second = other.next_to_send(always, time_at(0s)).value();
    other.acknowledged(a.node, {12, 1, {}, {}, {}}, 0, 0, time_at(0s));
    behind.live_on(12, time_at(1ms));
    EXPECT_EQ(behind.take_effects().again.at(0).id, first);
    EXPECT_EQ(other.arrive(a, behind.stamp_of({first}), time_at(1ms)), arrival::deliver);
    EXPECT_EQ(behind.arrive(b, other.stamp_of({second}), time_at(1ms)), arrival::deliver);
    behind.live_on(15, time_at(2ms));
    other.acknowledged(a.node, {15, 1, {}, {}, {}}, 0, 0, time_at(2ms));
    EXPECT_EQ(behind.arrive(b, other.stamp_of({second}), time_at(2ms)), arrival::repetition)
        << "its actors are those of before";
}

TEST(delivery_stamp, round_trips_through_its_encoding) {
    delivery_stamp one{3, 7, 6, 9, 8, 2, std::nullopt, std::nullopt};
    delivery_stamp other = one;
    other.causal = causal_past{{{node_id("a"), 1, 2, true, {{node_id("b"), 3, 4}}}}};
    for (const delivery_stamp& each : {one, other}) {
        payload bytes;
        encode(bytes, each);
        delivery_stamp back;
        ASSERT_TRUE(decode(bytes, back));
        EXPECT_EQ(back, each);
    }
}

}  // namespace delivery_test
