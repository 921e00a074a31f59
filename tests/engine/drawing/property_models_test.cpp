#include <gtest/gtest.h>

#include <partita/faults/kind.hpp>
#include <partita/rapidcheck.hpp>
#include <partita/schedules/excuses.hpp>

#include "small_searches.hpp"

namespace partita::test::property_models_test {

using namespace std::chrono_literals;
using files = std::set<int>;

struct opaque {};
static_assert(detail::is_comparable<std::map<std::string, files>>());
static_assert(!detail::is_comparable<std::map<std::string, std::vector<opaque>>>());

response run_open(fiber_context& self, const command& it) {
    self.storage().put(it.word(0), "open");
    self.storage().sync();
    return response::ok();
}

/// Refuses files from 500 on, which is the bug.
response run_close(fiber_context& self, const command& it) {
    const bool is_open = self.storage().value_of(it.word(0)).has_value();
    return is_open && it.number(0) < 500 ? response::ok() : response::fail("refused");
}

application file_table(const argument_generator& opened, const argument_generator& closed) {
    const auto add = [](files& open, const command& it, const response& reply) {
        if (reply.kind == response_kind::ok) open.insert(it.number<int>(0));
    };
    const auto is_open = [](const files& open, const command& it) {
        return open.contains(it.number<int>(0));
    };
    const auto closes = [](const files&, const command&, const response& reply) {
        return reply.kind == response_kind::fail ? std::optional(finding{"refused", ""})
                                                 : std::nullopt;
    };
    return define_application("files")
        .nodes({.least = 1, .most = 1, .usual = 1})
        .model(files{})
        .clients_most(1)
        .command({.usage = "open FILE",
                  .run = run_open,
                  .arguments = opened,
                  .next_state = then<files>(add)})
        .command({.usage = "close FILE",
                  .run = run_close,
                  .arguments = closed,
                  .precondition = when<files>(is_open),
                  .postcondition = must<files>(closes)})
        .workload({"n1 open 1", "n1 close 1"});
}

argument_generator an_open_file() {
    return from_model<files>([](const files& open) { return rc::gen::elementOf(open); });
}

TEST(preconditions, hold_after_faults_and_in_a_shrink) {
    EXPECT_FALSE(search_briefly(file_table(one_integer(1, 9), one_integer(1, 9))).found);
    const application wrong = file_table(one_of({"1", "900"}), one_of({"1", "900"}));
    EXPECT_EQ(commands_of(wrong, smallest_failure(wrong)), "open 900; close 900; ");
}

TEST(preconditions, do_not_apply_to_a_written_schedule) {
    const application app = file_table({}, {});
    EXPECT_EQ(run_lines(app, "\nn1 close 1").verdict, verdict::violated);
    EXPECT_EQ(run_lines(app, "preconditions=on\nn1 close 1").history.size(), 0U);
}

TEST(own_generators, shrink_within_their_range_and_follow_the_model) {
    const application wide = file_table(rc::gen::inRange(1, 100'000), an_open_file());
    EXPECT_EQ(commands_of(wide, smallest_failure(wide)), "open 500; close 500; ");
    const application high =
        file_table(each_of(rc::gen::inRange(700, 900), no_arguments()), an_open_file());
    EXPECT_EQ(commands_of(high, smallest_failure(high)), "open 700; close 700; ");
}

TEST(own_generators, give_commands_that_overlap_only_values_that_suit_each_order) {
    const auto close = [](fiber_context& self, const command& it) {
        self.sleep(1ms);
        if (!self.storage().value_of(it.word(0))) return response::fail("not open");
        self.storage().erase(it.word(0));
        return response::ok();
    };
    application app = file_table({}, an_open_file());
    command_definition& closing = app.commands.back();
    closing.run = close;
    closing.precondition = nullptr;
    closing.next_state = then<files>(
        [](files& open, const command& it, const response&) { open.erase(it.number<int>(0)); });
    const outcome trial = run_lines(app,
                                    "\nn1 open 1\nn1 open 2\nn1 close draw:1.9 &"
                                    "\nn1 close draw:1.9 &\nn1 close draw:1.9 &");
    EXPECT_EQ(trial.verdict, verdict::holds);
    EXPECT_EQ(trial.history.size(), 4U);
}

TEST(own_generators, must_give_as_many_words_as_the_usage) {
    const application app = file_table(rc::gen::just(std::pair(1, 2)), {});
    EXPECT_EQ(run_lines(app, "\nn1 open draw:1.1").violation.value().kind, "bad argument");
}

struct increase {
    int amount = 0;
};
PARTITA_MESSAGE(increase, amount)

struct tally {
    using accepts = messages<increase>;
    bool syncs;
    std::set<actor_id> callers{};
    void on_message(context& self, const increase& it) {
        if (!callers.insert(self.sender()).second) return;
        const int sum = std::stoi(self.storage().value_of("sum").value_or("0")) + it.amount;
        self.storage().put("sum", std::to_string(sum));
        if (syncs) self.storage().sync();
        self.reply(self.caller(), increase{sum});
    }
};

response run_add(fiber_context& self, const command& it) {
    const auto reply = self.call<increase>(actor_id::named(node_id("n1"), "tally"),
                                           increase{it.number<int>(0)}, 1s);
    return reply ? response::ok(std::to_string(reply->amount)) : response::unknown("timeout");
}

struct add : rc::state::Command<int, model_client> {
    int amount = *rc::gen::inRange(3, 50);
    void apply(int& sum) const override { sum += amount; }
    void run(const int&, model_client& nodes) const override { nodes.call("n2", "add", amount); }
    void show(std::ostream& out) const override { out << "add" << amount; }
};

struct look : rc::state::Command<int, model_client> {
    void run(const int& sum, model_client& nodes) const override {
        RC_ASSERT(nodes.call("n2", "add", 0).value == std::to_string(sum));
    }
    void show(std::ostream& out) const override { out << "look"; }
};

/// Its call depends on the state.
struct twice : rc::state::Command<int, model_client> {
    void apply(int& sum) const override { sum *= 2; }
    void run(const int& sum, model_client& nodes) const override { nodes.call("n2", "add", sum); }
    void show(std::ostream& out) const override { out << "twice"; }
};

template <typename... Commands>
application counter(bool syncs) {
    const application app =
        define_application("counter")
            .nodes({.least = 2, .most = 2, .usual = 2})
            .on_start([syncs](node& here, const settings&) { here.spawn<tally>("tally", syncs); })
            .command({.usage = "add AMOUNT", .run = run_add})
            .command({.usage = "refuse AMOUNT",
                      .run = [](fiber_context&, const command&) { return response::fail("no"); }});
    return with_model(app, 0, rc::state::gen::execOneOfWithArgs<Commands...>());
}

TEST(state_models, find_a_lost_update_that_survives_an_edit_of_the_generator) {
    const application wrong = counter<add, look>(false);
    const schedule failing = smallest_failure(wrong);
    EXPECT_EQ(commands_of(wrong, failing), "add 3; add 0; ");
    EXPECT_EQ(run(counter<add, look>(true), failing).verdict, verdict::holds);
    EXPECT_EQ(run(counter<look, twice, add>(false), failing).verdict, verdict::violated);
    EXPECT_EQ(run(counter<add>(false), failing).verdict, verdict::inconclusive);
}

TEST(state_models, let_an_unknown_command_take_effect_at_any_time_but_not_be_undone) {
    const std::string start = "\nmodel add3 draw:0.0\nmodel look draw:0.0\nwait 5s\n";
    const auto verdict_with = [&](const std::string& lines) {
        return run_lines(counter<add, look>(false), start + lines + "\nmodel look draw:0.0")
            .verdict;
    };
    EXPECT_EQ(verdict_with("omit n2 -> n1 increase #1"), verdict::holds);
    EXPECT_EQ(verdict_with("omit n1 -> n2 increase #1"), verdict::holds);
    EXPECT_EQ(verdict_with("reorder n2 -> n1 increase #1 by 3s"), verdict::holds);
    EXPECT_EQ(verdict_with("omit n1 -> n2 increase #1\nfault crash n1\nfault restart n1"),
              verdict::violated);
}

TEST(state_models, name_an_excuse_if_a_call_depends_on_an_uncertain_state) {
    const application app = counter<add, twice>(true);
    const std::string lines =
        "\nmodel add3 draw:0.0\nmodel twice draw:0.0\nomit n2 -> n1 increase #1";
    EXPECT_EQ(run_lines(app, lines).excuses.at(0).id, excuse::uncertain_model);
    EXPECT_EQ(run_lines(app, "no-excuse=uncertain-model" + lines).verdict, verdict::inconclusive);
}

template <bool IsWedged>
struct insist : rc::state::Command<int, model_client> {
    void run(const int&, model_client& nodes) const override {
        while (nodes.try_call("n2", IsWedged ? "refuse" : "add", 0).kind != response_kind::ok)
            nodes.wait(1s);
    }
    void show(std::ostream& out) const override { out << "insist"; }
};

TEST(state_models, end_the_faults_for_a_client_that_retries_and_then_give_up) {
    const std::string lines = "\nfault crash n1\nmodel insist draw:0.0\nfault restart n1";
    EXPECT_EQ(run_lines(counter<insist<false>>(true), lines).verdict, verdict::holds);
    EXPECT_EQ(run_lines(counter<insist<true>>(true), lines).violation.value().kind,
              "command bound");
}

struct watch_sum : rc::state::Command<int, model_client> {
    void run(const int&, model_client& nodes) const override {
        while (nodes.call("n2", "add", 0).value != "1") nodes.wait(1ms);
    }
    void show(std::ostream& out) const override { out << "watch"; }
};

TEST(state_models, bound_a_client_that_polls_in_vain) {
    EXPECT_EQ(run_lines(counter<watch_sum>(true), "\nmodel watch draw:0.0").violation.value().kind,
              "command bound");
}

TEST(any_schedule, repeats_with_its_seed_and_shrinks_a_failure) {
    const application app = counter<add, look>(false);
    const rc::Gen<schedule> schedules = any_schedule(app);
    EXPECT_EQ(schedules(7, 50).value(), any_schedule(app)(7, 50).value());
    const auto fails = [&](const schedule& it) {
        return run(app, it).verdict == verdict::violated;
    };
    std::uint64_t seed = 0;
    while (seed < 500 && !fails(schedules(seed, 100).value())) ++seed;
    const schedule least = rc::shrinkable::findLocalMin(schedules(seed, 100), fails).first;
    EXPECT_EQ(commands_of(app, least), "add 3; add 0; ") << to_text(least);
    EXPECT_LE(fault_count(least), 2U) << to_text(least);
    EXPECT_THROW(assert_holds(app, least), rc::detail::CaseResult);
}

TEST(any_schedule, passes_a_correct_system_in_a_check_of_rapidcheck) {
    const application app = counter<add, look>(true);
    // The counter forgets in a restart which messages it has seen.
    const auto schedules =
        any_schedule(app, {.plan = fault_plan::usual().allow(fault_kind::duplication, 0)});
    EXPECT_TRUE(rc::check([&] { assert_holds(app, *schedules); }));
}

}  // namespace partita::test::property_models_test
