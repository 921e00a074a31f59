#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <partita/partita.hpp>
#include <partita/trials/run.hpp>

/// Randomly generated applications: two or three nodes, each a small state machine with messages,
/// timers, retries and a disk. A search that claims to be complete is compared with brute force on
/// them.
namespace partita::test::machines {

struct update {
    std::int32_t value = 0;
};
PARTITA_MESSAGE(update, value)
/// Answered with a notice, and repeated until then.
struct query {
    std::int32_t value = 0;
};
PARTITA_MESSAGE(query, value)
struct notice {
    std::int32_t value = 0;
};
PARTITA_MESSAGE(notice, value)
/// Sent by clients; answered in most states.
struct ask {
    std::int32_t value = 0;
};
PARTITA_MESSAGE(ask, value)
struct answer {
    std::int32_t value = 0;
};
PARTITA_MESSAGE(answer, value)
struct alarm {};
PARTITA_MESSAGE(alarm)
struct retry {
    std::int32_t value = 0;
};
PARTITA_MESSAGE(retry, value)

/// Noted at each start, and after each event that changed it. The last one of a node is its final
/// state.
struct observation {
    std::int32_t state = 0;
    std::int32_t memory = 0;
    std::string disk;  ///< the values of both keys, `-` for none
    bool operator==(const observation&) const = default;
};
PARTITA_MESSAGE(observation, state, memory, disk)

enum class input : std::uint8_t { restart, update, query, notice, ask, alarm, count };
enum class effect : std::uint8_t {
    add,            ///< the number of the node to the memory
    replace,        ///< the memory by the received value
    save,           ///< puts one key, and does not sync
    save_and_sync,  ///< one key
    save_both,      ///< two keys, with a sync after each
    send_update,
    send_notice,
    send_query,  ///< with retries
    start_alarm,
    cancel_alarm,
    count
};

/// What a machine does with one kind of input in one state.
struct reaction {
    std::int32_t next_state = 0;
    std::vector<effect> effects;
    std::size_t peer = 0;  ///< index of the other node that it sends to
    std::size_t time = 0;  ///< index of the time that its alarm takes
    bool replies = true;   ///< to a client
};

constexpr std::int32_t states = 4;

/// The behaviour of one node, drawn from the seed of its application and its number.
struct machine_table {
    std::array<std::array<reaction, static_cast<std::size_t>(input::count)>, states> reactions;

    machine_table(std::uint64_t seed, std::uint64_t node) {
        random_source random(mix_bits(seed) + node);
        for (auto& reactions_of_state : reactions) {
            for (reaction& each : reactions_of_state) {
                each.next_state = static_cast<std::int32_t>(random.below(states));
                for (std::uint64_t left = random.below(4); left > 0; --left) {
                    each.effects.push_back(static_cast<effect>(
                        random.below(static_cast<std::uint64_t>(effect::count))));
                }
                each.peer = random.below(2);
                each.time = random.below(5);
                each.replies = !random.chance(1, 8);
            }
        }
    }
};

/// From 5 ms to 3 s, plus an odd part for each node and use. Independent chains of events then
/// rarely meet in one instant, where the simulator would choose the order.
[[nodiscard]] inline duration time_of(std::size_t index, std::uint64_t node, int use) {
    using namespace std::chrono_literals;
    constexpr std::array<duration, 5> times{5ms, 30ms, 200ms, 1s, 3s};
    return times[index] + std::chrono::microseconds(node * 37 + static_cast<unsigned>(use) * 11);
}

class machine {
   public:
    using accepts = messages<update, query, notice, ask, alarm, retry>;

    machine(std::uint64_t seed, std::uint64_t node, bool restarted)
        : table_(seed, node), node_(node), restarted_(restarted) {}

    void on_start(context& self) {
        const auto stored = [&](const char* key) {
            return std::stoi(self.storage().value_of(key).value_or("0"));
        };
        memory_ = stored("a");
        state_ = stored("b") % states;
        if (restarted_) react(self, input::restart, memory_);
        observe(self);
    }
    void on_message(context& self, const update& message) {
        react(self, input::update, message.value);
    }
    void on_message(context& self, const query& message) {
        react(self, input::query, message.value);
        self.send(self.sender(), notice{memory_});
    }
    void on_message(context& self, const notice& message) {
        self.cancel(retry_timer_);
        react(self, input::notice, message.value);
    }
    void on_message(context& self, const ask& message) {
        const bool replies = react(self, input::ask, message.value);
        if (replies) self.reply(self.caller(), answer{memory_});
    }
    void on_message(context& self, const alarm&) { react(self, input::alarm, memory_); }
    void on_message(context& self, const retry& message) { send_query(self, message.value); }

   private:
    bool react(context& self, input kind, std::int32_t value) {
        const reaction& chosen =
            table_.reactions[static_cast<std::size_t>(state_)][static_cast<std::size_t>(kind)];
        for (const effect each : chosen.effects) apply(self, each, chosen, value);
        state_ = chosen.next_state;
        observe(self);
        return chosen.replies;
    }

    void apply(context& self, effect kind, const reaction& chosen, std::int32_t value) {
        switch (kind) {
            case effect::add:
                memory_ = (memory_ + static_cast<std::int32_t>(node_)) % 10;
                break;
            case effect::replace:
                memory_ = value;
                break;
            case effect::save:
                self.storage().put("a", std::to_string(memory_));
                break;
            case effect::save_and_sync:
                save(self, "a");
                break;
            case effect::save_both:
                save(self, "a");
                save(self, "b");
                break;
            case effect::send_update:
                if (may_send()) self.send(other(self, chosen.peer), update{memory_});
                break;
            case effect::send_notice:
                if (may_send()) self.send(other(self, chosen.peer), notice{memory_});
                break;
            case effect::send_query:
                query_peer_ = chosen.peer;
                send_query(self, memory_);
                break;
            case effect::start_alarm:
                if (alarms_left_ == 0) break;
                --alarms_left_;
                alarm_timer_ = self.send_after(time_of(chosen.time, node_, alarms_left_), alarm{});
                break;
            case effect::cancel_alarm:
                self.cancel(alarm_timer_);
                break;
            case effect::count:
                break;
        }
    }

    void save(context& self, const char* key) {
        self.storage().put(key, std::to_string(memory_));
        self.storage().sync();
    }

    void send_query(context& self, std::int32_t value) {
        if (queries_left_ == 0) return;
        --queries_left_;
        self.cancel(retry_timer_);
        self.send(other(self, query_peer_), query{value});
        retry_timer_ = self.send_after(time_of(1, node_, 10 + queries_left_), retry{value});
    }

    [[nodiscard]] bool may_send() { return sends_left_ > 0 && sends_left_-- > 0; }

    [[nodiscard]] static actor_id other(context& self, std::size_t index) {
        std::vector<node_id> others = self.members();
        std::erase(others, self.node());
        return self.peer(others[index % others.size()]);
    }

    void observe(context& self) {
        const auto stored = [&](const char* key) {
            return self.storage().value_of(key).value_or("-");
        };
        observation current{state_, memory_, stored("a") + stored("b")};
        if (current == last_) return;
        self.note(current);
        last_ = current;
    }

    machine_table table_;
    std::uint64_t node_;
    bool restarted_;
    std::int32_t state_ = 0;
    std::int32_t memory_ = 0;
    observation last_{-1, 0, {}};
    std::size_t query_peer_ = 0;
    timer_id alarm_timer_;
    timer_id retry_timer_;
    // Bounds of one incarnation, so that every trial ends.
    int sends_left_ = 5;
    int queries_left_ = 3;
    int alarms_left_ = 3;
};

/// `n1 ask VALUE` calls the machine of the next node twice, the second time a while after the
/// answer, or at once after a timeout. These times depend on the value.
[[nodiscard]] inline response run_ask(fiber_context& self, const command& request) {
    const std::int32_t value = std::stoi(request.arguments[0]);
    random_source random(mix_bits(static_cast<std::uint64_t>(value)));
    const std::size_t timeout = 1 + random.below(3);
    const std::size_t pause = random.below(4);
    const std::vector<node_id> nodes = self.members();
    const auto index = std::ranges::find(nodes, self.node()) - nodes.begin();
    const node_id next = nodes[(static_cast<std::size_t>(index) + 1) % nodes.size()];
    std::string answers;
    for (int call = 0; call < 2; ++call) {
        const auto result = self.call<answer>(actor_id::named(next, "machine"), ask{value % 10},
                                              time_of(timeout, 0, 20 + call));
        answers += result ? std::to_string(result->value) : "-";
        if (result && call == 0) self.sleep(time_of(pause, 0, 23));
    }
    return answers == "--" ? response::unknown("timeout") : response::ok(answers);
}

/// The application of this seed. Its workload is two commands that overlap. Every trial terminates
/// under any faults.
[[nodiscard]] inline application random_machine(std::uint64_t seed) {
    random_source random(seed);
    const std::string first = std::to_string(random.between(10, 99));
    const std::string second = std::to_string(random.between(10, 99));
    return define_application("random-machine")
        .about("two or three nodes that are random state machines")
        .nodes({.least = 2, .most = 3, .usual = 2 + seed % 2})
        .option({.name = "machine", .usual = std::to_string(seed), .about = "seed of the machines"})
        .on_start([](node& here, const settings& parameters) {
            const std::vector<node_id> nodes = nodes_of(parameters);
            const auto number = std::ranges::find(nodes, here.id()) - nodes.begin() + 1;
            here.spawn<machine>("machine", parameters.number("machine"),
                                static_cast<std::uint64_t>(number), here.incarnation() > 1);
        })
        .command({.usage = "ask VALUE", .run = run_ask, .arguments = one_integer(10, 99)})
        .clients_most(2)
        .workload(
            {"wait 100us", "n1 ask " + first + " &", "wait 2317us", "n2 ask " + second + " &"})
        .bounds({.command_max = std::chrono::hours(1), .settle_max = std::chrono::hours(1)});
}

/// The undisturbed schedule of that application. It names the seed of the machines, so every
/// program that has a random_machine() can run it.
[[nodiscard]] inline schedule schedule_of_machine(std::uint64_t seed) {
    const application target = random_machine(seed);
    return undisturbed(
        target, {{"machine", std::to_string(seed)}, {"nodes", std::to_string(target.nodes_usual)}});
}

/// The result of a trial without times: the observations of each node in order, the last of which
/// is its final state, and the responses of the commands.
[[nodiscard]] inline std::string outcome_of(const outcome& trial) {
    std::map<node_id, std::string> observations;
    for (const auto& [node, time, value] : trial.trace.notes<observation>()) {
        observations[node] += " " + std::to_string(value.state) + "/" +
                              std::to_string(value.memory) + "/" + value.disk;
    }
    std::string text;
    for (const auto& [node, list] : observations) text += node.name() + ":" + list + "; ";
    for (const operation& each : trial.history)
        text += each.command.node + " " + to_text(each.response) + "; ";
    if (trial.violation) text += "violation: " + trial.violation->kind;
    return text;
}

}  // namespace partita::test::machines
