#include <gtest/gtest.h>

#include <chrono>
#include <set>
#include <unordered_set>

#include <golden_hashes.hpp>
#include <partita/applications/commit.hpp>
#include <partita/applications/reliable_broadcast.hpp>
#include <partita/runtime/interposition.hpp>
#include <relay_application.hpp>

namespace run_test {

using namespace partita;
using namespace partita::test;

/// A command `n1 go` that runs this function, on 2 nodes.
application_builder go_application(std::function<response(fiber_context&)> body) {
    command_definition go;
    go.usage = "go";
    go.run = [body = std::move(body)](fiber_context& self, const command&) { return body(self); };
    return define_application("going")
        .nodes({.least = 1, .most = 9, .usual = 2})
        .command(go)
        .workload({"n1 go"});
}
std::string verdict_of(const application& app) {
    const outcome observed = run(app, undisturbed(app));
    std::string text(to_text(observed.verdict));
    if (observed.violation)
        text += ": " + observed.violation->property + ": " + observed.violation->kind;
    return text;
}
response respond_ok(fiber_context&) { return response::ok(); }

TEST(verdict, of_commands_that_return_throw_deadlock_or_time_out) {
    EXPECT_EQ(verdict_of(go_application(respond_ok)), "holds");
    EXPECT_EQ(verdict_of(go_application(
                  [](fiber_context&) -> response { throw std::runtime_error("oops"); })),
              "violated: no failures: exception");
    EXPECT_EQ(verdict_of(go_application([](fiber_context& self) {
                  (void)self.receive<number>();
                  return response::ok();
              })),
              "violated: no deadlock: deadlock");
    EXPECT_EQ(verdict_of(go_application([](fiber_context& self) {
                  self.sleep(2min);
                  return response::ok();
              })),
              "inconclusive: bounds: command bound");
}

TEST(arguments, of_each_generator_come_in_order) {
    std::set<std::vector<std::string>> drawn;
    command_definition put;
    put.usage = "put KEY NUMBER";
    put.run = [&](fiber_context&, const command& it) {
        drawn.insert(it.arguments);
        return response::ok();
    };
    put.arguments = each_of(one_of({"x", "y"}), one_integer(1, 2));
    const application app = go_application(respond_ok).command(put).commands_most(3);
    (void)explore(app, undisturbed(app).application, {}, {.seed = 1, .trials_max = 200});
    EXPECT_EQ(drawn, (decltype(drawn){{"x", "1"}, {"x", "2"}, {"y", "1"}, {"y", "2"}}));
}

TEST(verdict, of_bounds_is_inconclusive) {
    trial_bounds bounds;
    bounds.events_max = bounds.pending_max = bounds.mailbox_max = 100;
    const auto spin = [](fiber_context& self) -> response {
        for (;;) self.sleep(1ns);
    };
    EXPECT_EQ(verdict_of(go_application(spin).bounds(bounds)), "inconclusive: bounds: step bound");
    const auto flood = [](fiber_context& self) -> response {
        for (;;) self.send(self.self(), tick{});
    };
    EXPECT_EQ(verdict_of(go_application(flood).bounds(bounds)),
              "inconclusive: bounds: pending_max");
}

TEST(verdict, an_exception_anywhere_in_user_code_is_a_violation) {
    const std::string wanted = "violated: no failures: exception";
    const auto boom = [](auto&&...) -> void { throw std::runtime_error("boom"); };
    EXPECT_EQ(verdict_of(go_application(respond_ok).on_start(boom)), wanted);
    EXPECT_EQ(verdict_of(go_application(respond_ok).on_start([&](node& here, const settings&) {
                  here.spawn<starter>("", starter{boom});
              })),
              wanted);
    EXPECT_EQ(verdict_of(go_application(respond_ok)
                             .always("p", "",
                                     [&](const evidence&) {
                                         boom();
                                         return std::nullopt;
                                     })),
              wanted);
    application stateful = go_application(respond_ok);
    stateful.commands[0].next_state = boom;
    EXPECT_EQ(verdict_of(stateful), wanted);
    application hooked = go_application([](fiber_context& self) {
                             self.send(actor_at("n2", "x"), tick{});
                             return response::ok();
                         }).on_start([&](node& here, const settings&) {
        here.hooks().install_pre("x", [&](direction way, const envelope&) {
            if (way == direction::receive) boom();
        });
    });
    EXPECT_EQ(verdict_of(hooked), wanted);
}

TEST(verdict, names_the_violated_postcondition_or_property) {
    application app = go_application(respond_ok).model(41);
    app.commands[0].postcondition =
        must<int>([](const int& state, const command&, const response&) -> std::optional<finding> {
            if (state == 41) return std::nullopt;
            return finding{"not 41", "it was " + std::to_string(state)};
        });
    app.commands[0].next_state =
        then<int>([](int& state, const command&, const response&) { ++state; });
    EXPECT_EQ(verdict_of(app), "holds");
    app.workload.push_back(app.workload[0]);
    EXPECT_EQ(verdict_of(app), "violated: postcondition of go: not 41");
    const outcome failed = run(app, undisturbed(app));
    EXPECT_EQ(failed.decided, failed.history.at(1).responded_position);
    EXPECT_EQ(verdict_of(go_application(respond_ok)
                             .always("never", "",
                                     [](const evidence& observed) -> std::optional<finding> {
                                         return observed.quiescent ? std::optional<finding>(
                                                                         finding{"it ended", ""})
                                                                   : std::nullopt;
                                     })),
              "violated: never: it ended");
}

TEST(run, is_the_same_in_a_reused_workspace_and_with_any_detail) {
    const application app = commit::skeen_3pc();
    const schedule one =
        schedule_of("app skeen-3pc nodes=3\nn1 broadcast 1\nomit n1 -> n2 precommit #1");
    const outcome fresh = run(app, one);
    workspace space;
    (void)run(commit::lampson_2pc(), undisturbed(commit::lampson_2pc()), {}, space);
    for (const trace_detail detail :
         {trace_detail::full, trace_detail::notes, trace_detail::events}) {
        const outcome again = run(app, one, {.detail = detail, .record_sites = false}, space);
        EXPECT_EQ(again.trace_hash, fresh.trace_hash);
        EXPECT_EQ(again.counters, fresh.counters);
    }
}

TEST(run, commands_have_their_own_random_streams_and_register_no_name) {
    std::vector<std::uint64_t> drawn;
    bool name_still_works = false;
    application app = go_application([&](fiber_context& self) {
                          drawn.push_back(self.random().next());
                          name_still_works =
                              self.call<number>(self.local("client"), tick{}, 1s).has_value();
                          return response::ok();
                      }).on_start([](node& here, const settings&) {
        here.spawn_fiber("client", [](fiber_context& self) {
            for (;;) {
                (void)self.receive<tick>();
                self.reply(self.caller(), number{1});
            }
        });
    });
    app.workload.push_back(app.workload[0]);
    ASSERT_EQ(run(app, undisturbed(app)).verdict, verdict::holds);
    EXPECT_TRUE(name_still_works);
    ASSERT_EQ(drawn.size(), 2U);
    EXPECT_NE(drawn[0], drawn[1]);
}

TEST(run, refuses_an_invalid_schedule) {
    const application app = relay_application();
    for (const char* lines :
         {"app other\n", "app relay nodes=1\n", "app relay nodes=x\n", "app relay latency=fast\n",
          "app relay colour=red\n", "app relay\nn1 fly 1\n", "app relay\nn3 put 1\n",
          "app relay\nput 1\n", "app relay\nn1 put\n", "app relay\nfault crash n3\n",
          "app relay\nfault gremlin n1\n", "app relay\nfault end heal\n",
          "app relay\nrewrite n1 -> n2 put #1 as positive\n",
          "app relay\nforget n1 -> n2 put #1\n"}) {
        const schedule bad = schedule_of(lines);
        const auto checked = check_schedule(app, bad);
        ASSERT_FALSE(checked.has_value()) << lines;
        EXPECT_EQ(checked.error().message.find('\n'), std::string::npos);
        const outcome observed = run(app, bad);
        EXPECT_EQ(observed.verdict, verdict::inconclusive);
        EXPECT_EQ(observed.violation->kind, "bad schedule");
        EXPECT_EQ(observed.violation->explanation, checked.error().message);
    }
}

TEST(run, hashes_are_the_same_in_every_build) {
    for (const auto& [text, hash] : golden_hashes) {
        const std::string name(text.substr(4, text.find_first_of(" \n", 4) - 4));
        const application app = name == "lampson-2pc"     ? commit::lampson_2pc()
                                : name == "skeen-3pc"     ? commit::skeen_3pc()
                                : name == "bernstein-ctp" ? commit::bernstein_ctp()
                                                          : application(relay_application());
        const outcome observed = run(app, schedule_of(std::string(text)));
        EXPECT_NE(observed.verdict, verdict::inconclusive) << text;
        EXPECT_EQ(observed.trace_hash, hash) << std::hex << observed.trace_hash << " of\n" << text;
    }
}

struct stamp {
    std::int64_t value = 0;
};
PARTITA_MESSAGE(stamp, value)

TEST(determinism, holds_for_deterministic_applications) {
    for (const application& app : {commit::lampson_2pc(), commit::bernstein_ctp(),
                                   commit::skeen_3pc(), application(relay_application())}) {
        EXPECT_FALSE(check_determinism(app, undisturbed(app))) << app.name;
    }
}

TEST(determinism, finds_the_wall_clock_in_a_message) {
    const application app = go_application([](fiber_context& self) {
        self.send(actor_at("n2", "x"),
                  stamp{std::chrono::system_clock::now().time_since_epoch().count()});
        return response::ok();
    });
    const auto found = check_determinism(app, undisturbed(app));
    ASSERT_TRUE(found);
    EXPECT_NE(found->first, found->second);
    EXPECT_NE(found->first.find("stamp{value: "), std::string::npos) << found->first;
}

template <typename Set>
response iterate_by_address(fiber_context& self) {
    std::vector<std::unique_ptr<std::int64_t>> owned;
    Set order;
    for (std::int64_t value = 0; value < 40; ++value) {
        owned.push_back(std::make_unique<std::int64_t>(value));
        order.insert(owned.back().get());
    }
    for (const std::int64_t* each : order) self.note(number{*each});
    return response::ok();
}

TEST(determinism, finds_iteration_in_the_order_of_addresses) {
    const application tree = go_application(iterate_by_address<std::set<std::int64_t*>>);
    EXPECT_TRUE(check_determinism(tree, undisturbed(tree)));
    const application hashed =
        go_application(iterate_by_address<std::unordered_set<std::int64_t*>>);
    EXPECT_TRUE(check_determinism(hashed, undisturbed(hashed)));
}

/// Returns the finding of reliable_broadcast for this response, on 3 nodes of which these
/// delivered.
std::string finding_for(const response& answer, std::initializer_list<const char*> delivering,
                        const std::vector<node_id>& crashed = {}) {
    trace events;
    envelope_pool pool;
    for (const char* id : delivering) {
        const auto note = pool.make();
        note->type = &message_type_of<delivered>;
        encode(note->payload, delivered{"5"});
        events.append({event_kind::note, {}, node_id(id), {}, note.get(), {}, {}});
    }
    const settings none;
    const history calls{{{"n1", "broadcast", {"5"}}, {}, {}, answer}};
    const std::vector<node_id> nodes{node_id("n1"), node_id("n2"), node_id("n3")};
    const auto found = reliable_broadcast({none, calls, events, nodes, crashed, crashed});
    return found ? found->kind : "";
}

TEST(reliable_broadcast, holds_when_the_deliveries_match_the_response) {
    EXPECT_EQ(finding_for(response::ok(), {"n1", "n2", "n3"}), "");
    EXPECT_EQ(finding_for(response::ok(), {"n1", "n3"}), "ok but not delivered by all");
    EXPECT_EQ(finding_for(response::ok(), {"n1", "n3"}, {node_id("n2")}), "");
    EXPECT_EQ(finding_for(response::fail("error"), {}), "");
    EXPECT_EQ(finding_for(response::fail("error"), {"n2"}), "failed but delivered");
    EXPECT_EQ(finding_for(response::unknown("timeout"), {}), "no answer in time");
    EXPECT_EQ(finding_for(response::unknown("node down"), {"n2"}), "");
}

}  // namespace run_test
