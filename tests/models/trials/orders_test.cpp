#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include <partita/applications/commit.hpp>
#include <partita/applications/stock.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/run.hpp>

/// Searches for orders of messages, and the reductions on top of them.
namespace orders_test {

using namespace partita;
using namespace std::chrono_literals;

struct layers {
    bool commuting = false;
    bool symmetry = false;
    bool unobservable = false;
};

/// The names of nodes that the workload of `n1` does not name.
std::vector<std::string> all_but_first(std::uint64_t nodes) {
    std::vector<std::string> names;
    for (std::uint64_t each = 2; each <= nodes; ++each) names.push_back("n" + std::to_string(each));
    return names;
}

certificate search(const application& target, std::uint64_t nodes, fault_plan plan,
                   const layers& reduced, runner* trials = nullptr) {
    plan.skips_commuting = reduced.commuting;
    const schedule base = undisturbed(target, {{"nodes", std::to_string(nodes)}});
    exhaust_options options;
    if (reduced.symmetry) options.alike = all_but_first(nodes);
    local_runner own(target, plan);
    return exhaust_dynamic(trials == nullptr ? own : *trials, base, options);
}

fault_plan orders_and_losses() {
    fault_plan plan = fault_plan::of(fault_kind::order).allow(fault_kind::omission);
    plan.skips_unobservable = true;
    return plan;
}

std::uint64_t executions_of_2pc(std::uint64_t remote, const layers& reduced) {
    const certificate found =
        search(commit::lampson_2pc(), remote + 1, orders_and_losses(), reduced);
    EXPECT_TRUE(found.complete);
    EXPECT_EQ(found.executions, found.trials) << "each distinct execution once";
    return found.executions;
}

/// (the sum over k of C(n,k) k! 2^(n-k)) squared.
TEST(orders, of_two_phase_commit_with_any_loss_are_all_tried_once) {
    EXPECT_EQ(executions_of_2pc(2, {}), 100U);
    EXPECT_EQ(executions_of_2pc(3, {}), 1'444U);
}
/// 9^n: votes and acknowledgements commute.
TEST(orders, that_do_not_affect_an_actor_are_skipped) {
    EXPECT_EQ(executions_of_2pc(2, {.commuting = true}), 81U);
    EXPECT_EQ(executions_of_2pc(3, {.commuting = true}), 729U);
}
/// C(n+8, 8).
TEST(orders, are_searched_once_for_symmetric_nodes) {
    const layers both{.commuting = true, .symmetry = true};
    EXPECT_EQ(executions_of_2pc(2, both), 45U);
    EXPECT_EQ(executions_of_2pc(3, both), 165U);
    EXPECT_EQ(executions_of_2pc(4, both), 495U);
    EXPECT_EQ(executions_of_2pc(5, both), 1'287U);
}

TEST(orders, of_a_static_search_do_not_overtake_timers) {
    const application target = commit::lampson_2pc();
    local_runner trials(target, fault_plan::of(fault_kind::order));
    for (const bool reduce : {false, true}) {
        const certificate result =
            exhaust_static(trials, undisturbed(target, {{"nodes", "3"}}), {.reduce = reduce});
        EXPECT_EQ(result.schedules, 4U);
        EXPECT_EQ(result.passed, 4U);
    }
}

// ---- reductions must not lose outcomes ----------------------------------------------------------

struct vote {
    std::int32_t value = 0;
};
PARTITA_MESSAGE(vote, value)
struct call_vote {};
PARTITA_MESSAGE(call_vote)
struct counted {
    std::int32_t sum = 0;
    std::int32_t last = 0;
};
PARTITA_MESSAGE(counted, sum, last)

/// Sums the votes and stores the last one.
template <bool Honest>
class counter {
   public:
    using accepts = messages<vote, call_vote>;
    /// The dishonest one does not declare that the last vote matters.
    [[nodiscard]] auto state() const {
        if constexpr (Honest) return std::tie(sum_, last_);
        if constexpr (!Honest) return std::tie(sum_);
    }
    void on_message(context& self, const call_vote&) {
        const auto number = static_cast<std::int32_t>(self.node().name().back() - '0');
        self.send(actor_id::named(node_id("n1"), "counter"), vote{number});
    }
    void on_message(context&, const vote& cast) {
        sum_ += cast.value;
        last_ = cast.value;
    }

   protected:
    std::int32_t sum_ = 0;
    std::int32_t last_ = 0;
};

/// Also records both values on request.
template <bool Honest>
class reporting_counter : public counter<Honest> {
   public:
    using accepts = messages<vote, call_vote, counted>;
    using counter<Honest>::on_message;
    void on_message(context& self, const counted&) { self.note(counted{this->sum_, this->last_}); }
};

/// Each of the other nodes votes; then n1 records its state.
template <bool Honest>
application counting() {
    return define_application("counting")
        .nodes({.least = 2, .most = 5, .usual = 4})
        .on_start(
            [](node& here, const settings&) { here.spawn<reporting_counter<Honest>>("counter"); })
        .command({.usage = "count",
                  .run =
                      [](fiber_context& self, const command&) {
                          for (const node_id each : self.members()) {
                              if (each != self.node())
                                  self.send(actor_id::named(each, "counter"), call_vote{});
                          }
                          self.sleep(1s);
                          self.send(self.local("counter"), counted{});
                          return response::ok();
                      },
                  .arguments = no_arguments()})
        .workload({"n1 count"})
        .always("not-two-last", "the vote of n2 is not the last", [](const evidence& observed) {
            for (const auto& each : observed.trace.notes<counted>()) {
                if (each.value.last == 2)
                    return std::optional(finding{"two last", "the vote of n2 came last"});
            }
            return std::optional<finding>{};
        });
}

/// The violations and notes of all trials of a search, ignoring node names.
class collected_outcomes final : public runner {
   public:
    collected_outcomes(const application& target, const fault_plan& plan)
        : target_(target), trials_(target, plan) {}
    void run(std::span<const trial_request> requests, const sink& done) override {
        trials_.run(requests, [&](std::size_t index, const trial_report& report) {
            if (report.vain) return done(index, report);
            const outcome again =
                partita::run(target_, trials_.describe(requests[index]),
                             {.detail = trace_detail::notes, .record_sites = false}, space_);
            std::multiset<std::string> lines;
            for (const traced_event& each : again.trace.events()) {
                if (each.kind == event_kind::note) lines.insert(again.trace.message_text(each));
            }
            std::string text = again.violation ? again.violation->kind + ";" : "holds;";
            for (const operation& each : again.history) text += to_text(each.response) + ";";
            for (const std::string& each : lines) text += each + ";";
            outcomes.insert(text);
            done(index, report);
        });
    }
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return trials_.describe(request);
    }
    [[nodiscard]] decision renamed(const decision& one, const name_map& names) const override {
        return trials_.renamed(one, names);
    }
    [[nodiscard]] std::size_t batch_size() const override { return trials_.batch_size(); }

    std::set<std::string> outcomes;

   private:
    const application& target_;
    local_runner trials_;
    workspace space_;
};

std::set<std::string> outcomes_of(const application& target, std::uint64_t nodes, fault_plan plan,
                                  const layers& reduced) {
    plan.skips_commuting = reduced.commuting;
    plan.skips_unobservable = reduced.unobservable;
    collected_outcomes trials(target, plan);
    const certificate found = search(target, nodes, plan, reduced, &trials);
    EXPECT_EQ(found.asymmetry, "");
    return trials.outcomes;
}

TEST(reductions, lose_no_outcome_of_the_commitment_protocols) {
    fault_plan plan = orders_and_losses();
    plan.allow(fault_kind::omission, 2).allow(fault_kind::order, 1);
    for (const application& each :
         {commit::lampson_2pc(), commit::skeen_3pc(), commit::bernstein_ctp()}) {
        const auto all = outcomes_of(each, 3, plan, {});
        EXPECT_GT(all.size(), 1U);
        EXPECT_EQ(outcomes_of(each, 3, plan, {.commuting = true}), all) << each.name;
        EXPECT_EQ(outcomes_of(each, 3, plan, {.symmetry = true}), all) << each.name;
        EXPECT_EQ(outcomes_of(each, 3, plan, {.commuting = true, .symmetry = true}), all)
            << each.name;
    }
}
class reductions_of : public testing::TestWithParam<std::string> {};

TEST_P(reductions_of, lose_no_outcome) {
    const std::vector<application> all = stock_applications();
    const application& target = *std::ranges::find(all, GetParam(), &application::name);
    const std::uint64_t nodes = std::min<std::uint64_t>(3, target.nodes_most);
    for (const fault_plan& plan :
         {fault_plan::of(fault_kind::omission, 1).allow(fault_kind::order, 1),
          fault_plan::of(fault_kind::crash, 1)}) {
        const bool is_symmetric = search(target, nodes, plan, {.symmetry = true}).asymmetry.empty();
        const layers reduced{.commuting = true, .symmetry = is_symmetric, .unobservable = true};
        EXPECT_EQ(outcomes_of(target, nodes, plan, reduced), outcomes_of(target, nodes, plan, {}))
            << in_words(plan);
    }
}
INSTANTIATE_TEST_SUITE_P(stock, reductions_of,
                         testing::Values("lampson-2pc", "bernstein-ctp", "skeen-3pc",
                                         "atomic-commit", "primary-backup", "gossip",
                                         "causal-broadcast", "crdt", "raft", "kv", "leased-lock",
                                         "sqlite", "broadcast"));

TEST(reductions, keep_orders_that_an_actor_declares_to_matter) {
    const fault_plan plan = fault_plan::of(fault_kind::order);
    const auto all = outcomes_of(counting<true>(), 4, plan, {});
    EXPECT_EQ(all.size(), 3U) << "each of the three votes may be the last";
    EXPECT_EQ(outcomes_of(counting<true>(), 4, plan, {.commuting = true}), all);
}
/// Shows that the comparison above can fail.
TEST(reductions, are_caught_when_an_actor_does_not_declare_all_of_its_state) {
    const fault_plan plan = fault_plan::of(fault_kind::order);
    EXPECT_NE(outcomes_of(counting<false>(), 4, plan, {.commuting = true}),
              outcomes_of(counting<false>(), 4, plan, {}));
}
/// Its property is about n2 alone.
TEST(reductions, refuse_nodes_that_are_not_symmetric) {
    const certificate found =
        search(counting<true>(), 4, fault_plan::of(fault_kind::omission), {.symmetry = true});
    EXPECT_TRUE(found.asymmetry.starts_with("the nodes are not alike: see 'omit n"))
        << found.asymmetry;
}

}  // namespace orders_test
