#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include <partita/runtime/random_source.hpp>

#include "delivery/core.hpp"

// Two to four delivery_core machines on restarting nodes, over a channel that loses, duplicates and
// reorders. An oracle keeps whole histories to compute the happened-before relation.
namespace delivery_network_test {

using namespace partita;
using namespace partita::detail;
using namespace std::chrono_literals;

struct conditions {
    std::uint64_t seed = 0;
    std::uint64_t nodes = 3;
    std::uint64_t steps = 300;
    std::uint64_t loss = 20;  // in 100 packets
    std::uint64_t repetition = 10;
    std::uint64_t restarts = 0;  // in 1,000 steps
    std::uint64_t causal = 50;   // in 100 messages
    bool judge_all = false;      // the oracle treats every message as causal
    std::uint64_t large = 30;    // in 100 messages; these are probed
    std::uint64_t blocked = 10;  // in 100 looks at a mailbox
    std::size_t held_max = SIZE_MAX;
    delivery_options options;
    queue_limits limits;
};

/// The test's record of one message.
struct sent {
    std::size_t from = 0;
    std::size_t to = 0;
    std::uint64_t incarnation = 0;  // of the sender
    std::uint64_t lane = 0;
    bool causal = false;
    bool given_up = false;
    std::set<std::size_t> past;  // messages
    int deliveries = 0;
};

struct packet {
    std::size_t from = 0;
    std::size_t to = 0;
    std::size_t message = 0;
    std::shared_ptr<const delivery_stamp> stamp;  // null: an answer or a restart notice
    std::optional<acknowledgement> answer;
    std::uint64_t echo = 0;
    bool is_probe = false;
    std::uint64_t new_incarnation = 0;  // restart notice: the incarnation of `from`
};

class network {
   public:
    explicit network(const conditions& setup) : setup_(setup), random_(setup.seed) {
        for (std::uint64_t index = 0; index < setup.nodes; ++index) {
            machines_.emplace_back().id = node_id("n" + std::to_string(index));
            start(machines_.back());
        }
    }

    void run() {
        for (std::uint64_t step = 0; step < setup_.steps; ++step) disturbed_step();
        settle();
    }

    [[nodiscard]] const std::vector<sent>& messages() const { return messages_; }
    [[nodiscard]] std::size_t given_up() const {
        return static_cast<std::size_t>(std::count_if(
            messages_.begin(), messages_.end(), [](const sent& each) { return each.given_up; }));
    }
    [[nodiscard]] bool alive(const sent& message) const {
        return machines_[message.from].incarnation == message.incarnation;
    }
    [[nodiscard]] std::size_t gaps() const {
        std::size_t sum = 0;
        for (const machine& each : machines_) sum += each.core->gaps();
        return sum;
    }

    std::vector<std::string> violations;
    std::string end;  // why it did not become quiescent

   private:
    struct machine {
        node_id id;
        std::uint64_t incarnation = 0;
        std::unique_ptr<delivery_core> core;
        std::map<sent_id, std::size_t> unacknowledged;
        std::map<stamped_id, std::size_t> held;
        std::set<std::size_t> past;
        std::set<std::size_t> delivered;
        // (sender, its incarnation, lane) -> the last message
        std::map<std::tuple<std::size_t, std::uint64_t, std::uint64_t>, std::size_t> last;
    };

    void start(machine& which) {
        const std::uint64_t incarnation = which.incarnation + 1;
        const node_id id = which.id;
        which = machine{};
        which.id = id;
        which.incarnation = incarnation;
        which.core = std::make_unique<delivery_core>(delivery_end{id, 0}, incarnation,
                                                     setup_.options, setup_.limits);
    }

    void disturbed_step() {
        if (random_.chance(setup_.restarts, 1'000)) restart(random_.below(machines_.size()));
        const std::uint64_t choice = random_.below(10);
        if (choice < 3) send();
        if (choice >= 3 && choice < 8) carry();
        if (choice >= 8) advance(duration(random_.below(700'000'000)));
    }

    void restart(std::size_t which) {
        start(machines_[which]);
        for (std::size_t other = 0; other < machines_.size(); ++other) {
            if (other == which) continue;
            packet notice;
            notice.from = which;
            notice.to = other;
            notice.new_incarnation = machines_[which].incarnation;
            in_flight_.push_back(notice);
        }
    }

    void send() {
        const std::size_t from = random_.below(machines_.size());
        const std::size_t to = (from + 1 + random_.below(machines_.size() - 1)) % machines_.size();
        machine& here = machines_[from];
        sent fresh;
        fresh.from = from;
        fresh.to = to;
        fresh.incarnation = here.incarnation;
        fresh.lane = random_.below(2);
        fresh.causal = random_.chance(setup_.causal, 100);
        fresh.past = here.past;
        const outgoing summary{.lane = {0, fresh.lane},
                               .connection = static_cast<std::uint32_t>(fresh.lane),
                               .target = 1 + random_.below(2),
                               .weight = random_.chance(setup_.large, 100) ? 3'000U : 1'000U,
                               .causal = fresh.causal};
        const std::uint64_t sequence = here.core->send(machines_[to].id, summary, now_);
        const std::size_t message = messages_.size();
        messages_.push_back(fresh);
        if (judged(fresh)) here.past.insert(message);
        here.unacknowledged[{machines_[to].id, sequence}] = message;
        do_effects(from);
    }

    [[nodiscard]] bool judged(const sent& which) const { return which.causal || setup_.judge_all; }

    [[nodiscard]] std::size_t index_of(node_id id) const {
        std::size_t index = 0;
        while (machines_[index].id != id) ++index;
        return index;
    }

    void transmit(std::size_t from, const delivery_core::transmission& copy) {
        const sent_id& id = copy.id;
        const auto unacknowledged = machines_[from].unacknowledged.find(id);
        if (unacknowledged == machines_[from].unacknowledged.end()) return;
        packet outgoing;
        outgoing.from = from;
        outgoing.to = index_of(id.to);
        outgoing.message = unacknowledged->second;
        outgoing.stamp = machines_[from].core->stamp_of(copy);
        outgoing.is_probe = copy.is_probe;
        in_flight_.push_back(outgoing);
    }

    /// Loses, repeats or delivers any one packet.
    void carry() {
        if (in_flight_.empty()) return;
        const std::size_t place = random_.below(in_flight_.size());
        const packet incoming = in_flight_[place];
        if (random_.chance(setup_.repetition, 100)) return arrive(incoming);
        in_flight_.erase(in_flight_.begin() + static_cast<std::ptrdiff_t>(place));
        if (!random_.chance(setup_.loss, 100)) arrive(incoming);
    }

    void arrive(const packet& incoming) {
        machine& here = machines_[incoming.to];
        const node_id from = machines_[incoming.from].id;
        if (incoming.new_incarnation != 0) {
            here.core->reconnected(from, incoming.new_incarnation, now_);
        } else if (incoming.answer) {
            here.core->acknowledged(from, *incoming.answer, 0, incoming.echo, now_);
        } else {
            arrive_stamped(incoming);
        }
        do_effects(incoming.to);
    }

    void arrive_stamped(const packet& incoming) {
        machine& here = machines_[incoming.to];
        const delivery_end from{machines_[incoming.from].id, 0};
        acknowledgement answer{here.incarnation, incoming.stamp->incarnation, {}, {}, {}};
        const std::uint64_t sequence = incoming.stamp->sequence;
        here.core->may_hold(here.core->held() < setup_.held_max);
        const arrival result = here.core->arrive(from, incoming.stamp, now_, incoming.is_probe);
        if (result == arrival::hold)
            here.held[{from, incoming.stamp->incarnation, sequence}] = incoming.message;
        if (result == arrival::hold || result == arrival::held_already) {
            answer.held.push_back(sequence);
        }
        if (result == arrival::refused) answer.refused.push_back(sequence);
        if (result == arrival::repetition) answer.reached.push_back(sequence);
        if (result == arrival::deliver) {
            answer.reached.push_back(sequence);
            deliver(incoming.to, incoming.message);
        }
        if (result == arrival::malformed) violations.push_back("malformed");
        if (result != arrival::source_restarted)
            put_answer(incoming.to, incoming.from, answer, incoming.stamp->echo);
    }

    /// Acknowledges each released message to its own sender.
    void deliver_released(std::size_t node_index) {
        machine& here = machines_[node_index];
        while (const auto ready = here.core->next_ready()) {
            const auto held = here.held.extract(*ready);
            if (held.empty()) {
                violations.push_back("released what it did not hold");
                continue;
            }
            deliver(node_index, held.mapped());
            const sent& message = messages_[held.mapped()];
            put_answer(node_index, message.from,
                       {here.incarnation, message.incarnation, {ready->sequence}, {}, {}});
        }
    }

    void put_answer(std::size_t from, std::size_t to, const acknowledgement& answer,
                    std::uint64_t echo = 0) {
        packet outgoing;
        outgoing.echo = echo;
        outgoing.from = from;
        outgoing.to = to;
        outgoing.answer = answer;
        in_flight_.push_back(outgoing);
    }

    /// The oracle.
    void deliver(std::size_t node_index, std::size_t which) {
        machine& here = machines_[node_index];
        sent& message = messages_[which];
        ++message.deliveries;
        const std::string name = "message " + std::to_string(which);
        const bool again = !here.delivered.insert(which).second;
        if (again && (setup_.options.deduplicate || message.causal)) {
            violations.push_back(name + " twice");
        }
        if (again) return;
        if (judged(message) && here.past.contains(which)) {
            violations.push_back(name + " after what depends on it");
        }
        std::size_t& last =
            here.last.try_emplace({message.from, message.incarnation, message.lane}, which)
                .first->second;
        if (which < last) violations.push_back(name + " behind its successor in the lane");
        last = which;
        if (!judged(message)) return;
        here.past.insert(message.past.begin(), message.past.end());
        here.past.insert(which);
    }

    void do_effects(std::size_t node_index) {
        machine& here = machines_[node_index];
        deliver_released(node_index);
        const auto due = here.core->take_effects();
        for (const sent_id& each : due.reached) here.unacknowledged.erase(each);
        for (const auto& each : due.lost) {
            messages_[here.unacknowledged.at(each.id)].given_up = true;
            here.unacknowledged.erase(each.id);
        }
        for (const auto& each : due.abandoned) here.held.erase(each.id);
        for (const auto& each : due.again) transmit(node_index, each);
        const auto has_room = [&](const sent_id&) { return !random_.chance(setup_.blocked, 100); };
        while (const auto id = here.core->next_to_send(has_room, now_)) transmit(node_index, {*id});
    }

    void advance(duration time) {
        now_ += time;
        for (std::size_t index = 0; index < machines_.size(); ++index) {
            machines_[index].core->tick(now_);
            do_effects(index);
        }
    }

    /// Stops all losses and runs until the network is quiescent.
    void settle() {
        setup_.loss = setup_.repetition = 0;
        for (std::size_t left = 200'000; left > 0; --left) {
            if (!in_flight_.empty()) {
                carry();
                continue;
            }
            std::optional<time_point> next;
            for (const machine& each : machines_) {
                const auto due = each.core->next_due();
                if (due && (!next || *due < *next)) next = due;
            }
            if (!next) return judge_rest();
            advance(std::max(*next - now_, duration(0)));
        }
        end = "still busy";
    }

    void judge_rest() {
        for (const machine& each : machines_) {
            if (each.core->held() != 0 || !each.held.empty()) end = "messages are held for ever";
            if (each.core->outstanding() != 0 || !each.unacknowledged.empty())
                end = "messages are kept";
        }
        for (const sent& each : messages_) {
            const bool concerned = alive(each) && !each.given_up;
            if (concerned && each.deliveries == 0) end = "a message did not arrive";
        }
    }

    conditions setup_;
    random_source random_;
    time_point now_{};
    std::vector<machine> machines_;
    std::vector<packet> in_flight_;
    std::vector<sent> messages_;
};

void judge(const network& ran) {
    for (const std::string& each : ran.violations) RC_FAIL(each);
    if (!ran.end.empty()) RC_FAIL(ran.end);
}

conditions any_conditions() {
    conditions setup;
    setup.seed = *rc::gen::arbitrary<std::uint64_t>();
    setup.nodes = *rc::gen::inRange<std::uint64_t>(2, 5);
    setup.steps = *rc::gen::inRange<std::uint64_t>(20, 600);
    setup.loss = *rc::gen::inRange<std::uint64_t>(0, 50);
    setup.repetition = *rc::gen::inRange<std::uint64_t>(0, 40);
    setup.causal = *rc::gen::element<std::uint64_t>(0, 50, 100);
    setup.limits.window = *rc::gen::element<std::uint64_t>(1, 5'000, 1'000'000);
    setup.options.incarnation_assumed = *rc::gen::inRange<std::uint64_t>(0, 2);
    return setup;
}

RC_GTEST_PROP(delivery_network, without_restarts_each_message_arrives_once_and_in_order, ()) {
    conditions setup = any_conditions();
    setup.limits.absence = 1'000h;
    network ran(setup);
    ran.run();
    judge(ran);
    RC_ASSERT(ran.given_up() == 0U);
    RC_ASSERT(ran.gaps() == 0U);
    for (const sent& each : ran.messages()) RC_ASSERT(each.deliveries == 1);
}

RC_GTEST_PROP(delivery_network, without_deduplication_each_arrives_at_least_once, ()) {
    conditions setup = any_conditions();
    setup.limits.absence = 1'000h;
    setup.options.deduplicate = false;
    network ran(setup);
    ran.run();
    judge(ran);
    for (const sent& each : ran.messages()) RC_ASSERT(each.deliveries >= 1);
}

RC_GTEST_PROP(delivery_network, orders_hold_over_restarts, ()) {
    conditions setup = any_conditions();
    setup.restarts = *rc::gen::inRange<std::uint64_t>(1, 60);
    network ran(setup);
    ran.run();
    judge(ran);
}

RC_GTEST_PROP(delivery_network, orders_hold_when_senders_give_up_and_receivers_stop_waiting, ()) {
    conditions setup = any_conditions();
    setup.restarts = *rc::gen::inRange<std::uint64_t>(0, 20);
    setup.limits.absence = *rc::gen::inRange<std::int64_t>(1, 10) * 1s;
    network ran(setup);
    ran.run();
    judge(ran);
}

RC_GTEST_PROP(delivery_network, small_buffers_cost_time_but_no_message, ()) {
    conditions setup = any_conditions();
    setup.limits.absence = 1'000h;
    setup.held_max = *rc::gen::inRange<std::size_t>(0, 4);
    network ran(setup);
    ran.run();
    judge(ran);
    for (const sent& each : ran.messages()) RC_ASSERT(each.deliveries == 1);
}

// RapidCheck's hundred trials miss some rare combinations of restarts, losses and duplicates.
TEST(delivery_network, orders_hold_in_a_thousand_runs) {
    for (std::uint64_t seed = 0; seed < 1'000; ++seed) {
        conditions setup;
        setup.seed = seed;
        setup.nodes = 3 + seed % 2;
        setup.steps = 40 + seed % 300;
        setup.loss = seed % 3 * 10;
        setup.repetition = seed % 7 * 5;
        setup.restarts = 20;
        setup.causal = seed % 5 == 0 ? 60 : 100;
        setup.options.incarnation_assumed = seed / 2 % 2;
        if (seed / 4 % 2 == 0) setup.limits.absence = 2s;
        if (seed / 8 % 2 == 0) setup.limits.window = 4'000;
        network ran(setup);
        ran.run();
        ASSERT_TRUE(ran.violations.empty()) << "seed " << seed << ": " << ran.violations.front();
        ASSERT_EQ(ran.end, "") << "seed " << seed;
    }
}

TEST(delivery_network, the_oracle_detects_that_reliable_messages_are_not_causal) {
    std::size_t violated = 0;
    for (std::uint64_t seed = 0; seed < 20; ++seed) {
        conditions setup;
        setup.seed = seed;
        setup.causal = 0;
        setup.judge_all = true;
        network ran(setup);
        ran.run();
        violated += ran.violations.empty() ? 0 : 1;
        EXPECT_EQ(ran.end, "");
    }
    EXPECT_GT(violated, 10U);
}

TEST(delivery_network, the_test_network_causes_abandoned_sends) {
    conditions setup;
    setup.seed = 1;
    setup.steps = 2'000;
    setup.limits.absence = 1s;
    network ran(setup);
    ran.run();
    EXPECT_TRUE(ran.violations.empty());
    EXPECT_EQ(ran.end, "");
    EXPECT_GT(ran.given_up(), 0U);
}

}  // namespace delivery_network_test
