#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <vector>

#include <partita/runtime/supervisor.hpp>

#include <small_world.hpp>

namespace supervisor_test {

using namespace partita;
using namespace partita::test;
using texts = std::vector<std::string>;

/// Records its start and exits as instructed.
struct worker {
    using accepts = messages<word>;
    std::string name;
    void on_start(context& self) { self.note(word{"+" + name}); }
    void on_message(context& self, const word& request) {
        if (request.text == "throw") throw std::runtime_error("broken");
        if (request.text == "exit") return self.exit();
        self.exit(request.text);
    }
};

/// Stops after a delay, or never.
struct slow_worker {
    using accepts = messages<exited, tick>;
    std::string name;
    duration needs{};
    void on_start(context& self) {
        self.note(word{"+" + name});
        self.trap_exits(true);
    }
    void on_message(context& self, const exited& request) {
        if (!request.asked) return;
        self.note(word{"~" + name});
        if (needs != duration::max()) (void)self.send_after(needs, tick{});
    }
    void on_message(context& self, const tick&) { self.exit(); }
};

child_spec worker_called(std::string name) { return child<worker>(name, name); }
child_spec slow_called(std::string name, duration needs) {
    return child<slow_worker>(name, name, needs);
}

/// n1 runs this supervision, which tolerates exceptions, under the name "top".
small_world supervising(supervision options) {
    options.tolerates_exceptions = true;
    return small_world(2, [options](node& here) {
        if (is(here, "n1")) here.spawn<supervisor>("top", options);
    });
}
/// Sends a word to a child on n1 and runs the world briefly.
void send_to_child(small_world& it, std::string child, std::string exit_text) {
    it->find(node_id("n1"))->spawn<starter>("", [&](context& self) {
        self.send(self.local(child), word{exit_text});
        self.exit();
    });
    it->run_for(10ms);
}
/// Returns the words recorded since the last call.
texts new_words(small_world& it) {
    static thread_local std::size_t consumed = 0;
    const texts all = it.words();
    if (all.size() < consumed) consumed = 0;
    const texts fresh(all.begin() + static_cast<std::ptrdiff_t>(consumed), all.end());
    consumed = all.size();
    return fresh;
}
/// The reasons for which actors of n1 ended, without those of the helpers.
texts ends(const small_world& it) {
    texts found = it.texts(event_kind::exit);
    std::erase(found, "exit");
    return found;
}
const supervision three{.children = {worker_called("a"), worker_called("b"), worker_called("c")}};
supervision three_as(restart_strategy strategy) {
    supervision options = three;
    options.strategy = strategy;
    return options;
}

struct strategy_case {
    restart_strategy strategy;
    texts restarted;
    texts ended;
};

TEST(supervisor, restarts_the_children_of_its_strategy_in_start_order) {
    const std::string cause = "exception: broken";
    for (const strategy_case& each : {
             strategy_case{restart_strategy::one_for_one, {"+b"}, {cause}},
             strategy_case{restart_strategy::rest_for_one, {"+b", "+c"}, {cause, "shutdown"}},
             strategy_case{restart_strategy::one_for_all,
                           {"+a", "+b", "+c"},
                           {cause, "shutdown", "shutdown"}},
         }) {
        auto it = supervising(three_as(each.strategy));
        it->run_for(10ms);
        send_to_child(it, "b", "throw");
        texts expected{"+a", "+b", "+c"};
        expected.insert(expected.end(), each.restarted.begin(), each.restarted.end());
        EXPECT_EQ(it.words(), expected);
        EXPECT_EQ(ends(it), each.ended);
    }
}

TEST(supervisor, restarts_permanent_children_always_transient_on_failure_temporary_never) {
    const child_spec a = worker_called("a");
    for (const auto& [spec, exit_text, again] :
         std::vector<std::tuple<child_spec, std::string, bool>>{
             {a, "exit", true},
             {a, "tired", true},
             {a.transient(), "exit", false},
             {a.transient(), "tired", true},
             {a.transient(), "throw", true},
             {a.temporary(), "exit", false},
             {a.temporary(), "throw", false},
         }) {
        auto it = supervising({.children = {spec}});
        it->run_for(10ms);
        send_to_child(it, "a", exit_text);
        EXPECT_EQ(it.words(), again ? (texts{"+a", "+a"}) : texts{"+a"}) << exit_text;
    }
}

TEST(supervisor, supervises_fibers_even_if_they_end_before_they_wait) {
    int runs = 0;
    auto it = supervising({.children = {
                               child_fiber("once", [&](fiber_context&) { ++runs; }).transient(),
                               child_fiber("fails",
                                           [&](fiber_context& self) {
                                               self.note(word{"+fails"});
                                               if (self.now() < time_point(1s)) self.sleep(300ms);
                                               if (self.now() < time_point(1s))
                                                   throw std::runtime_error("early");
                                               (void)self.receive<tick>();
                                           }),
                           }});
    it->run_for(5s);
    EXPECT_EQ(runs, 1);
    EXPECT_EQ(it.words().size(), 4U) << "one start, three restarts until 0.9 s";
    EXPECT_EQ(it->find(node_id("n1"))->actors(), 2U);
}

TEST(supervisor, gives_up_after_too_many_restarts_and_stops_children_in_reverse_order) {
    supervision options = three;
    options.restarts_max = 2;
    options.children[0] = slow_called("a", 1ms);
    options.children[2] = slow_called("c", 1ms);
    auto it = supervising(options);
    it->run_for(10ms);
    (void)new_words(it);
    send_to_child(it, "b", "throw");
    send_to_child(it, "b", "throw");
    EXPECT_EQ(new_words(it), (texts{"+b", "+b"}));
    send_to_child(it, "b", "throw");
    EXPECT_EQ(new_words(it), (texts{"~c", "~a"}));
    EXPECT_EQ(ends(it).back(), supervisor::gave_up);
    EXPECT_EQ(it->find(node_id("n1"))->actors(), 0U);
}

TEST(supervisor, tolerates_restarts_that_are_spread_over_time) {
    supervision options = three;
    options.restarts_max = 2;
    options.period = 1s;
    auto it = supervising(options);
    for (int times = 0; times < 20; ++times) {
        it->run_for(501ms);
        send_to_child(it, "b", "throw");
    }
    EXPECT_EQ(it.words().size(), 23U);
}

TEST(supervisor, gives_up_on_a_child_that_can_never_start) {
    for (const bool throws : {true, false}) {
        auto it = supervising({.children = {child_spec{"never", [throws](context&) -> actor_id {
                                                           if (throws)
                                                               throw std::runtime_error("no");
                                                           return {};
                                                       }}}});
        it.finish();
        EXPECT_EQ(ends(it), texts{std::string(supervisor::gave_up)});
    }
}

TEST(supervisor, kills_a_child_that_takes_too_long_to_stop) {
    auto it = supervising({.children = {
                               slow_called("a", 1s),
                               slow_called("b", duration::max()).shut_down_within(3s),
                               slow_called("c", 1h).shut_down_within(0s),
                           }});
    it->run_for(1ms);
    it->find(node_id("n1"))->spawn<starter>("", [](context& self) {
        self.stop_actor(self.local("top"));
        self.exit();
    });
    it->run_for(3500ms);
    EXPECT_EQ(it.words(), (texts{"+a", "+b", "+c", "~b", "~a"}));
    EXPECT_EQ(ends(it), (texts{"killed", "killed"}));
    it.finish();
    EXPECT_EQ(ends(it), (texts{"killed", "killed", "shutdown"}));
    EXPECT_EQ(it->now(), time_point(4001ms));
}

TEST(supervisor, that_is_killed_ends_its_children) {
    auto it = supervising(three);
    it->run_for(1ms);
    it->find(node_id("n1"))->spawn<starter>("", [](context& self) {
        self.stop_actor(self.local("top"), end_reason::kill);
        self.exit();
    });
    it.finish();
    EXPECT_EQ(ends(it), (texts{"killed", "linked: killed", "linked: killed", "linked: killed"}));
}

TEST(supervisor, that_gives_up_is_restarted_by_its_parent) {
    supervision inner{.restarts_max = 1,
                      .tolerates_exceptions = true,
                      .children = {worker_called("a"), worker_called("b")}};
    auto it = supervising({.strategy = restart_strategy::one_for_all,
                           .children = {worker_called("x"), child_supervisor("inner", inner)}});
    it->run_for(1ms);
    send_to_child(it, "a", "throw");
    EXPECT_EQ(it.words(), (texts{"+x", "+a", "+b", "+a"}));
    send_to_child(it, "a", "throw");
    EXPECT_EQ(it.words(), (texts{"+x", "+a", "+b", "+a", "+x", "+a", "+b"}));
    EXPECT_EQ(ends(it), (texts{"exception: broken", "exception: broken", "shutdown",
                               std::string(supervisor::gave_up), "shutdown"}));
}

TEST(supervisor, stops_a_whole_tree_when_asked) {
    auto it = supervising(
        {.children = {
             slow_called("x", 1s),
             child_supervisor("inner", {.children = {slow_called("a", 10s).shut_down_within(20s)}}),
         }});
    it->run_for(1ms);
    it->find(node_id("n1"))->spawn<starter>("", [](context& self) {
        self.stop_actor(self.local("top"), "maintenance");
        self.exit();
    });
    it.finish();
    EXPECT_EQ(it.words(), (texts{"+x", "+a", "~a", "~x"}));
    EXPECT_EQ(ends(it), (texts{"shutdown", "maintenance"}));
}

TEST(supervisor, handles_exits_that_arrive_while_it_waits_for_a_child) {
    supervision options = three_as(restart_strategy::rest_for_one);
    options.children[2] = slow_called("c", 1s);
    auto it = supervising(options);
    it->run_for(1ms);
    send_to_child(it, "b", "throw");  // c has to stop, which takes a second
    send_to_child(it, "a", "throw");
    EXPECT_EQ(it.words(), (texts{"+a", "+b", "+c", "~c"}));
    it->run_for(2500ms);  // b and c restart, and then a restarts with both
    EXPECT_EQ(it.words(), (texts{"+a", "+b", "+c", "~c", "+b", "+c", "~c", "+a", "+b", "+c"}));
}

TEST(supervisor, handles_a_thousand_exits_at_one_instant) {
    supervision options{.restarts_max = 1'000'000};
    options.children.push_back(slow_called("slow", 1s));
    for (int number_of = 0; number_of < 1'000; ++number_of) {
        options.children.push_back(worker_called("w" + std::to_string(number_of)));
    }
    auto it = supervising(options);
    it->run_for(1ms);
    it->find(node_id("n1"))->spawn<starter>("", [](context& self) {
        self.send(self.local("top"), terminate_child{"slow"});
        for (int number_of = 0; number_of < 1'000; ++number_of) {
            self.send(self.local("w" + std::to_string(number_of)), word{"throw"});
        }
        self.exit();
    });
    it.finish();
    EXPECT_EQ(it.words().size(), 1'001U + 1U + 1'000U);
    EXPECT_EQ(it->find(node_id("n1"))->actors(), 1'001U);
}

std::string show(const child_list& answer) {
    std::string text;
    for (const child_state& each : answer.all) {
        text += each.id + (each.actor.valid() ? "+" : "-") + std::to_string(each.starts) + " ";
    }
    return text;
}
template <typename Good>
std::string answer_text(const tl::expected<std::variant<Good, child_refused>, call_error>& answer) {
    if (!answer) return "nothing";
    if (const auto* refused = std::get_if<child_refused>(&*answer)) return refused->why;
    return std::get<Good>(*answer).id;
}

TEST(supervisor, starts_stops_and_lists_children_on_request_from_any_node) {
    supervision options{.children = {worker_called("a")}};
    options.make_child = [](const start_child& request) -> std::optional<child_spec> {
        if (request.kind == "worker") return worker_called(request.id);
        if (request.kind == "helper") return worker_called(request.id).temporary();
        if (request.kind == "broken")
            return child_spec{request.id,
                              [](context&) -> actor_id { throw std::runtime_error("no"); }};
        return std::nullopt;
    };
    small_world it(2, [options](node& here) {
        if (is(here, "n1")) return (void)here.spawn<supervisor>("top", options);
        here.spawn_fiber("", [](fiber_context& self) {
            const actor_id top = actor_at("n1", "top");
            const auto list = [&] {
                const auto answer = self.call<child_list>(top, which_children{}, 1s);
                return answer ? show(*answer) : "nothing";
            };
            const auto begin = [&](const auto& request) {
                return answer_text<child_started>(
                    self.call<child_started, child_refused>(top, request, 1s));
            };
            const auto halt = [&](const auto& request) {
                return answer_text<child_stopped>(
                    self.call<child_stopped, child_refused>(top, request, 1s));
            };
            EXPECT_EQ(begin(start_child{"b", "worker", {}}), "b");
            EXPECT_EQ(begin(start_child{"b", "worker", {}}), "there is such a child");
            EXPECT_EQ(begin(start_child{"c", "unknown", {}}), "no such kind");
            EXPECT_EQ(begin(start_child{"c", "broken", {}}), "exception: no");
            EXPECT_EQ(begin(start_child{"h", "helper", {}}), "h");
            EXPECT_EQ(list(), "a+1 b+1 h+1 ");
            EXPECT_EQ(halt(terminate_child{"b"}), "b");
            EXPECT_EQ(halt(terminate_child{"b"}), "b") << "it is done already";
            EXPECT_EQ(halt(terminate_child{"h"}), "h");
            EXPECT_EQ(halt(terminate_child{"h"}), "no such child");
            EXPECT_EQ(list(), "a+1 b-1 ");
            EXPECT_EQ(begin(restart_child{"b"}), "b");
            EXPECT_EQ(begin(restart_child{"b"}), "it runs");
            EXPECT_EQ(begin(restart_child{"x"}), "no such child");
            EXPECT_EQ(halt(delete_child{"b"}), "it runs");
            EXPECT_EQ(halt(terminate_child{"b"}), "b");
            EXPECT_EQ(halt(delete_child{"b"}), "b");
            EXPECT_EQ(halt(delete_child{"b"}), "no such child");
            EXPECT_EQ(list(), "a+1 ");
            self.note(tick{});
        });
    });
    it.finish();
    EXPECT_EQ(it->trace().notes<tick>().size(), 1U);
    EXPECT_EQ(it->find(node_id("n1"))->actors(), 2U);
}

TEST(supervisor, tolerates_exceptions_only_if_configured) {
    for (const bool tolerates : {true, false}) {
        small_world it(1, [=](node& here) {
            here.spawn<supervisor>("top", supervision{.tolerates_exceptions = tolerates,
                                                      .children = {worker_called("a")}});
        });
        it->run_for(1ms);
        send_to_child(it, "a", "throw");
        EXPECT_EQ(it.end_text(), tolerates ? "" : "exception: broken");
    }
}

TEST(supervisor, restarts_a_child_that_throws_before_it_ever_waits) {
    int starts = 0;
    auto it = supervising({.children = {child_fiber("f", [&](fiber_context& self) {
                               if (++starts < 4) throw std::runtime_error("not yet");
                               (void)self.receive<tick>();
                           })}});
    it->run_for(1s);
    EXPECT_EQ(starts, 4);
    EXPECT_EQ(it.end_text(), "");
}

TEST(supervisor, restarts_with_its_node) {
    auto it = supervising(three);
    it->run_for(1s);
    it.crash("n1");
    it.restart("n1");
    send_to_child(it, "b", "throw");
    EXPECT_EQ(it.words(), (texts{"+a", "+b", "+c", "+a", "+b", "+c", "+b"}));
}

TEST(supervisor, worlds_with_the_same_failures_have_the_same_hash) {
    const auto hash = [] {
        auto it = supervising(three_as(restart_strategy::one_for_all));
        for (const char* id : {"a", "c", "b"}) {
            it->run_for(100ms);
            send_to_child(it, id, "throw");
        }
        it.crash("n1");
        it.restart("n1");
        it.finish();
        return it->trace().hash();
    };
    EXPECT_EQ(hash(), hash());
}

}  // namespace supervisor_test
