#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <random_machine.hpp>

/// The search over orders is compared with an independent enumeration, and with a search in which
/// every message waits.
namespace races_test {

using namespace partita;

// ---- programs whose messages depend on the order of earlier ones --------------------------------

struct token {
    std::uint64_t value = 0;
    int hops = 0;
    auto operator<=>(const token&) const = default;
};
PARTITA_MESSAGE(token, value, hops)

struct history_digest {
    std::uint64_t value = 0;
};
PARTITA_MESSAGE(history_digest, value)

/// A node that remembers its received messages in order, and derives its sends from them.
struct relay_state {
    std::uint64_t nodes = 0;
    std::uint64_t index = 0;
    std::uint64_t history = 0;
    auto operator<=>(const relay_state&) const = default;

    /// Returns destinations and messages.
    std::vector<std::pair<std::uint64_t, token>> receive(const token& message) {
        history = mix_bits(history + message.value + index);
        random_source random(history);
        std::vector<std::pair<std::uint64_t, token>> sent;
        const std::uint64_t count = message.hops == 0 ? 0 : (random.below(5) + 1) / 2;
        while (sent.size() < count) {
            const std::uint64_t destination = (index + 1 + random.below(nodes - 1)) % nodes;
            const int hops = static_cast<int>(random.below(message.hops));
            sent.emplace_back(destination, token{random.next(), hops});
        }
        return sent;
    }
};

std::uint64_t nodes_of_program(std::uint64_t seed) { return 3 + seed % 4; }
token first_token(std::uint64_t seed, std::uint64_t node) {
    return {mix_bits(seed), node < 3 ? 3 : 0};
}

struct relay {
    using accepts = messages<token>;
    relay_state memory;
    token first;

    void on_start(context& self) { on_message(self, first); }
    void on_message(context& self, const token& message) {
        for (const auto& [node, next] : memory.receive(message))
            self.send(self.peer(self.members()[node]), next);
        self.note(history_digest{memory.history});
    }
};

application relays(std::uint64_t seed) {
    const std::uint64_t nodes = nodes_of_program(seed);
    return define_application("relays")
        .nodes({.least = nodes, .most = nodes, .usual = nodes})
        .on_start([=](node& here, const settings&) {
            const std::uint64_t index = std::stoul(here.id().name().substr(1)) - 1;
            here.spawn<relay>("relay", relay{{nodes, index}, first_token(seed, index)});
        });
}

/// Counts the final states of all interleavings, without the simulator.
class enumeration {
   public:
    static constexpr std::size_t states_max = 4'000;

    enumeration(std::uint64_t seed, const fault_plan& plan) : plan_(plan) {
        state first;
        const std::uint64_t nodes = nodes_of_program(seed);
        for (std::uint64_t each = 0; each < nodes; ++each) {
            first.nodes.push_back({nodes, each});
            receive(first, each, first_token(seed, each));
        }
        visit(first);
    }
    [[nodiscard]] bool is_complete() const { return visited_.size() < states_max; }
    [[nodiscard]] std::size_t executions() const { return ends_; }

   private:
    struct state {
        std::vector<relay_state> nodes;
        std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<token>> links;
        auto operator<=>(const state&) const = default;
    };
    static void receive(state& current, std::uint64_t node, const token& message) {
        for (const auto& [destination, next] : current.nodes[node].receive(message))
            current.links[{node, destination}].push_back(next);
    }
    void visit(const state& current) {
        if (!is_complete() || !visited_.insert(current).second) return;
        if (current.links.empty()) ++ends_;
        for (const auto& [link, queue] : current.links) {
            const std::size_t ready = plan_.allows(fault_kind::reordering) ? queue.size() : 1;
            for (std::size_t each = 0; each < ready; ++each) {
                state next = current;
                std::erase(next.links[link], queue[each]);
                if (queue.size() == 1) next.links.erase(link);
                if (plan_.allows(fault_kind::omission)) visit(next);
                receive(next, link.second, queue[each]);
                visit(next);
            }
        }
    }

    const fault_plan& plan_;
    std::set<state> visited_;
    std::size_t ends_ = 0;
};

// ---- searches -----------------------------------------------------------------------------------

/// A digest of what each node noted and responded, in order.
class notes_by_node final : public observer {
   public:
    event_id record(const trace_event& event) override {
        if (event.kind != event_kind::note && event.kind != event_kind::respond) return {};
        const std::uint64_t content = event.kind == event_kind::note
                                          ? digest_of(event.message->payload.bytes())
                                          : name_hash(event.text);
        digests[event.node] = mix_bits(digests[event.node] + content);
        return {};
    }
    std::map<node_id, std::uint64_t> digests;
};

struct search_result {
    certificate counts;
    std::map<std::map<node_id, std::uint64_t>, schedule> outcomes;  ///< with a shortest schedule
};

search_result search(const application& target, const fault_plan& plan,
                     const exhaust_options& options = {}, bool everything_races = false) {
    const schedule base = undisturbed(target);
    local_runner trials(target, plan);
    trials.prepare(base);
    search_result result;
    function_runner observed([&](const trial_request& request) {
        notes_by_node notes;
        trial_report report = trials.run_prepared(request.decisions, request.what, &notes);
        if (!report.vain && !result.outcomes.contains(notes.digests))
            result.outcomes.emplace(notes.digests, trials.describe(request));
        if (!everything_races) return report;
        for (const possible_wait& each : std::exchange(report.waits, {}))
            if (!each.races && !each.is_earlier) report.offers.push_back(each.decision);
        return report;
    });
    result.counts = exhaust_dynamic(observed, base, options);
    return result;
}

void expect_each_execution_once(const fault_plan& plan, std::uint64_t programs) {
    std::uint64_t executions = 0;
    for (std::uint64_t seed = 1; seed <= programs; ++seed) {
        const enumeration expected(seed, plan);
        if (!expected.is_complete()) continue;
        const search_result result = search(relays(seed), plan);
        ASSERT_EQ(result.outcomes.size(), expected.executions()) << "program " << seed;
        executions += expected.executions();
        ASSERT_EQ(result.counts.trials, expected.executions()) << "program " << seed;
        std::uint64_t in_parts = 0;
        for (std::uint32_t part = 0; part < 2; ++part)
            in_parts += search(relays(seed), plan, {.part = {part, 2}}).counts.trials;
        ASSERT_EQ(in_parts, expected.executions()) << "program " << seed;
    }
    EXPECT_GT(executions, 10 * programs);
}

std::vector<fault_plan> unbounded_plans() {
    fault_plan losses = fault_plan::of(fault_kind::order).allow(fault_kind::omission);
    losses.skips_unobservable = true;
    return {fault_plan::of(fault_kind::order), fault_plan::of(fault_kind::reordering),
            fault_plan::of(fault_kind::order).allow(fault_kind::reordering), losses};
}

void compare_with_enumeration(std::uint64_t programs) {
    for (const fault_plan& plan : unbounded_plans()) {
        SCOPED_TRACE(in_words(plan));
        expect_each_execution_once(plan, programs);
    }
}

TEST(races, each_execution_of_an_enumeration_runs_once) { compare_with_enumeration(60); }
TEST(many_random_machines, DISABLED_each_execution_of_an_enumeration_runs_once) {
    compare_with_enumeration(1'000);
}

void expect_no_outcome_lost(const search_result& reduced, const search_result& all) {
    for (const auto& [outcome, shortest] : all.outcomes) {
        ASSERT_TRUE(reduced.outcomes.contains(outcome)) << to_text(shortest);
        ASSERT_EQ(reduced.outcomes.at(outcome).deviations.size(), shortest.deviations.size())
            << to_text(shortest);
    }
}

void compare_with_all_waits(std::uint64_t programs) {
    for (std::uint64_t seed = 1; seed <= programs; ++seed) {
        for (const fault_plan& plan : unbounded_plans()) {
            SCOPED_TRACE("program " + std::to_string(seed) + ", " + in_words(plan));
            const bool is_small =
                plan.allows(fault_kind::order) && !plan.allows(fault_kind::reordering);
            for (const application& target : {relays(seed), test::machines::random_machine(seed)}) {
                const exhaust_options bound{.decisions_max = (is_small ? 2U : 1U) +
                                                             (target.name == "relays" ? 1 : 0)};
                expect_no_outcome_lost(search(target, plan, bound),
                                       search(target, plan, bound, true));
            }
        }
    }
}

TEST(races, waits_without_a_race_add_no_outcome_within_a_bound) { compare_with_all_waits(12); }
TEST(many_random_machines, DISABLED_waits_without_a_race_add_no_outcome_within_a_bound) {
    compare_with_all_waits(400);
}

TEST(races, faults_without_an_observable_effect_add_no_outcome) {
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        const application target = test::machines::random_machine(seed);
        fault_plan plan = fault_plan::of(fault_kind::crash, 1);
        plan.allow(fault_kind::omission, 1).allow(fault_kind::order, 1);
        const search_result all = search(target, plan, {.decisions_max = 2});
        plan.skips_unobservable = true;
        const search_result reduced = search(target, plan, {.decisions_max = 2});
        expect_no_outcome_lost(reduced, all);
        EXPECT_LT(reduced.counts.trials, all.counts.trials);
    }
}

TEST(races, a_wait_that_names_its_event_has_the_same_trace) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        const application target = test::machines::random_machine(seed);
        fault_plan plan = fault_plan::of(fault_kind::delay).allow(fault_kind::reordering);
        plan.allow(fault_kind::duplication).allow(fault_kind::crash, 1);
        for (const auto& each : search(target, plan, {.trials_max = 1'500}).outcomes) {
            const outcome counted = run(target, each.second);
            const schedule named = canonical(with_named_events(each.second, counted));
            ASSERT_EQ(run(target, named).trace_hash, counted.trace_hash) << to_text(named);
        }
    }
}

}  // namespace races_test
