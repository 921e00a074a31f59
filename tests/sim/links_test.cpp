#include <gtest/gtest.h>

#include <string>
#include <vector>

#include <partita/runtime/actor_text.hpp>
#include <partita/runtime/interposition.hpp>
#include <partita/runtime/membership.hpp>

#include <small_world.hpp>

namespace links_test {

using namespace partita;
using namespace partita::test;
using texts = std::vector<std::string>;

/// Exits with the word it receives as the reason.
struct exiting_actor {
    using accepts = messages<word>;
    void on_message(context& self, const word& request) {
        if (request.text == "exit") return self.exit();
        self.exit(request.text);
    }
};

/// Links and traps as instructed, and records notifications about other actors.
struct trapper {
    using accepts = messages<exited, word>;
    std::vector<actor_id> others;
    void on_start(context& self) {
        self.trap_exits(true);
        for (const actor_id each : others) self.link(each);
    }
    void on_message(context& self, const exited& notice) {
        self.note(word{notice.actor.node.name() + " " + (notice.asked ? "asks: " : "ended: ") +
                       notice.reason});
    }
    void on_message(context& self, const word& request) { self.exit(request.text); }
};

/// The reasons for which actors ended, in order.
texts ends(const small_world& it) { return it.texts(event_kind::exit); }

void send_later(node& here, actor_id to, std::string exit_text, duration after = 10ms) {
    here.spawn_fiber("", [=](fiber_context& self) {
        self.sleep(after);
        self.send(to, word{exit_text});
    });
}

/// n2 has an exiting actor "m". n1 runs `on_n1`, and then "m" receives its instruction.
small_world with_exiting_actor(std::string exit_text, const std::function<void(node&)>& on_n1,
                               const world_options& options = {}) {
    return small_world(
        2,
        [=](node& here) {
            if (is(here, "n2")) {
                here.spawn<exiting_actor>("m");
                send_later(here, actor_at("n2", "m"), exit_text);
            } else {
                on_n1(here);
            }
        },
        options);
}

void note_downs(fiber_context& self) {
    while (const auto notice = self.receive<down>(30s)) self.note(word{notice->reason});
}

TEST(monitor, reports_why_the_actor_ended) {
    for (const auto& [exit_text, reason] : std::vector<std::pair<std::string, std::string>>{
             {"exit", "exit"}, {"tired", "exit: tired"}}) {
        auto it = with_exiting_actor(exit_text, [](node& here) {
            here.spawn_fiber("", [](fiber_context& self) {
                (void)self.monitor(actor_at("n2", "m"));
                note_downs(self);
            });
        });
        it.finish();
        EXPECT_EQ(it.words(), texts{reason});
    }
}

TEST(monitor, removed_by_handle_leaves_the_others) {
    auto it = with_exiting_actor("tired", [](node& here) {
        here.spawn_fiber("", [](fiber_context& self) {
            const monitor_handle first = self.monitor(actor_at("n2", "m"));
            const monitor_handle second = self.monitor(actor_at("n2", "m"));
            (void)self.monitor(actor_at("n2", "m"));
            EXPECT_NE(first, second);
            self.demonitor(first);
            self.demonitor(first);
            note_downs(self);
        });
    });
    it.finish();
    EXPECT_EQ(it.words(), (texts{"exit: tired", "exit: tired"}));
}

TEST(monitor, removed_by_actor_leaves_none) {
    auto it = with_exiting_actor("tired", [](node& here) {
        here.spawn_fiber("", [](fiber_context& self) {
            (void)self.monitor(actor_at("n2", "m"));
            (void)self.monitor(actor_at("n2", "m"));
            self.demonitor(actor_at("n2", "m"));
            note_downs(self);
        });
    });
    it.finish();
    EXPECT_TRUE(it.words().empty());
}

TEST(monitor, by_name_can_be_set_again_after_each_restart) {
    small_world it(2, [](node& here) {
        if (is(here, "n2")) {
            here.spawn<exiting_actor>("m");
            return;
        }
        here.spawn_fiber("", [](fiber_context& self) {
            for (int incarnation = 1; incarnation <= 3; ++incarnation) {
                (void)self.monitor(actor_at("n2", "m"));
                self.note(word{self.receive<down>()->reason});
                self.sleep(100ms);
            }
        });
    });
    for (int incarnation = 1; incarnation <= 3; ++incarnation) {
        it->run_for(500ms);
        it.crash("n2");
        it.restart("n2");
        it->run_for(500ms);
    }
    it.finish();
    EXPECT_EQ(it.words(), (texts{"node down", "node down", "node down"}));
}

TEST(monitor, is_removed_when_its_owner_ends) {
    small_world it(2, [](node& here) {
        if (is(here, "n2")) return (void)here.spawn<exiting_actor>("m");
        here.spawn_fiber("", [](fiber_context& self) { (void)self.monitor(actor_at("n2", "m")); });
        send_later(here, actor_at("n2", "m"), "tired");
    });
    it.finish();
    EXPECT_TRUE(it.texts(event_kind::drop).empty()) << "no further notification is sent";
}

/// n1 monitors "m" on n2, and the first `down` or monitor request is lost.
small_world monitor_losing(const char* type_name, bool reliable) {
    return with_exiting_actor("tired", [=](node& here) {
        here.hooks().install("lose", [=](direction, const envelope& message) {
            return message.type->name == type_name && message.ordinal == 1
                       ? disposition::drop("lost")
                       : disposition::pass();
        });
        here.spawn_fiber("", [=](fiber_context& self) {
            (void)self.monitor(actor_at("n2", "m"), {.reliable = reliable});
            note_downs(self);
        });
    });
}

TEST(monitor, misses_an_exit_when_its_request_or_notification_is_lost) {
    for (const char* type_name : {"down", "monitor_request"}) {
        auto it = monitor_losing(type_name, false);
        it.finish();
        EXPECT_TRUE(it.words().empty()) << type_name;
    }
}

TEST(monitor, reports_a_node_crash_even_after_a_lost_message) {
    for (const char* type_name : {"down", "monitor_request"}) {
        auto it = monitor_losing(type_name, false);
        it->run_for(1s);
        it.crash("n2");
        it.finish();
        EXPECT_EQ(it.words(), texts{"node down"}) << type_name;
    }
}

TEST(monitor, that_is_reliable_reports_the_exit_despite_losses) {
    for (const char* type_name : {"down", "monitor_request"}) {
        auto it = monitor_losing(type_name, true);
        it.finish();
        const std::string late = std::string(type_name) == "down" ? "exit: tired" : "no such actor";
        EXPECT_EQ(it.words(), texts{late}) << type_name;
    }
}

TEST(link, spreads_an_abnormal_end_over_nodes_with_one_prefix) {
    auto it = with_exiting_actor("tired", [](node& here) {
        const actor_id near =
            here.spawn<starter>("near", [](context& self) { self.link(actor_at("n2", "m")); });
        here.spawn<starter>("far", [near](context& self) { self.link(near); });
    });
    it.finish();
    EXPECT_EQ(ends(it),
              (texts{"exit", "exit: tired", "linked: exit: tired", "linked: exit: tired"}));
}

TEST(link, does_not_spread_a_normal_end) {
    auto it = with_exiting_actor("exit", [](node& here) {
        here.spawn<starter>("near", [](context& self) { self.link(actor_at("n2", "m")); });
    });
    it.finish();
    EXPECT_EQ(ends(it), (texts{"exit", "exit"}));
    EXPECT_EQ(it->find(node_id("n1"))->actors(), 1U);
}

TEST(link, also_ends_the_target_when_its_creator_ends) {
    auto it = with_exiting_actor("nothing", [](node& here) {
        const actor_id near =
            here.spawn<trapper>("near", std::vector<actor_id>{actor_at("n2", "m")});
        send_later(here, near, "first", 5ms);
    });
    it.finish();
    EXPECT_EQ(ends(it), (texts{"exit", "exit: first", "linked: exit: first", "exit"}));
}

TEST(link, ends_a_fiber_where_it_waits_and_unwinds_it) {
    const auto alive = std::make_shared<int>(1);
    auto it = with_exiting_actor("tired", [alive](node& here) {
        here.spawn_fiber("", [alive](fiber_context& self) {
            const auto mine = alive;
            self.link(actor_at("n2", "m"));
            self.sleep(1h);
            self.note(word{"never"});
        });
    });
    const long before = alive.use_count();
    it.finish();
    EXPECT_EQ(ends(it), (texts{"exit", "exit: tired", "linked: exit: tired"}));
    EXPECT_TRUE(it.words().empty());
    EXPECT_LT(alive.use_count(), before);
}

TEST(link, that_was_removed_or_never_created_ends_no_actor) {
    auto it = with_exiting_actor("tired", [](node& here) {
        here.spawn<starter>("", [](context& self) {
            self.link(actor_at("n2", "m"));
            self.unlink(actor_at("n2", "m"));
            self.unlink(actor_at("n2", "other"));
            self.link(self.self());
        });
    });
    it.finish();
    EXPECT_EQ(it->find(node_id("n1"))->actors(), 1U);
}

TEST(link, to_a_missing_actor_or_node_ends_the_actor_at_once) {
    small_world it(2, [](node& here) {
        if (is(here, "n2")) return;
        for (const actor_id other :
             {actor_at("n1", "no_actor"), actor_at("n2", "no_actor"), actor_at("n9", "x")}) {
            here.spawn<starter>("", [other](context& self) { self.link(other); });
        }
    });
    it.finish();
    auto found = ends(it);
    std::sort(found.begin(), found.end());
    EXPECT_EQ(found,
              (texts{"linked: no such actor", "linked: no such actor", "linked: node down"}));
}

TEST(link, ends_either_actor_when_the_node_of_the_other_crashes) {
    for (const char* crashed : {"n1", "n2"}) {
        small_world it(2, [](node& here) {
            if (is(here, "n2")) return (void)here.spawn<exiting_actor>("m");
            here.spawn<starter>("", [](context& self) { self.link(actor_at("n2", "m")); });
        });
        it->run_for(1s);
        it.crash(crashed);
        it->run_for(1s);
        EXPECT_EQ(ends(it), texts{"linked: node down"}) << crashed;
    }
}

TEST(link, whose_request_is_lost_is_one_sided_until_the_node_crashes) {
    auto it = with_exiting_actor("tired", [](node& here) {
        here.hooks().install("lose", [](direction, const envelope& message) {
            return message.type->name == "actor_link_request" ? disposition::drop("lost")
                                                              : disposition::pass();
        });
        here.spawn<starter>("", [](context& self) { self.link(actor_at("n2", "m")); });
    });
    it->run_for(1s);
    EXPECT_EQ(ends(it), (texts{"exit", "exit: tired"}));
    it.crash("n2");
    it->run_for(1s);
    EXPECT_EQ(ends(it), (texts{"exit", "exit: tired", "linked: node down"}));
}

TEST(link, that_is_reliable_survives_the_loss_of_its_messages) {
    for (const char* type_name : {"actor_link_request", "actor_exit_signal"}) {
        small_world it(2, [=](node& here) {
            here.hooks().install("lose", [=](direction, const envelope& message) {
                return message.type->name == type_name && message.ordinal == 1
                           ? disposition::drop("lost")
                           : disposition::pass();
            });
            if (is(here, "n2")) {
                here.spawn<exiting_actor>("m");
                return send_later(here, actor_at("n2", "m"), "tired", 3s);
            }
            here.spawn<starter>(
                "", [](context& self) { self.link(actor_at("n2", "m"), {.reliable = true}); });
        });
        it->run_for(20s);
        EXPECT_EQ(ends(it), (texts{"exit", "exit: tired", "linked: exit: tired"})) << type_name;
    }
}

TEST(link, and_monitor_detect_a_connection_that_only_the_other_side_lost) {
    small_world it(2, [](node& here) {
        if (is(here, "n2")) return (void)here.spawn<exiting_actor>("m");
        here.spawn_fiber("", [](fiber_context& self) {
            (void)self.monitor(actor_at("n2", "m"));
            self.link(actor_at("n2", "m"));
            self.trap_exits(true);
            note_downs(self);
        });
        here.spawn_fiber("", [](fiber_context& self) {
            self.link(actor_at("n2", "m"));
            (void)self.receive<tick>();
        });
    });
    it->run_for(1s);
    it->find(node_id("n2"))->peer_down(node_id("n1"));
    it->run_for(1s);
    EXPECT_EQ(it.words(), texts{"node down"});
    EXPECT_EQ(ends(it), (texts{"linked: node down", "linked: node down"}));
}

TEST(trap, reports_every_linked_exit_instead_of_ending_the_actor) {
    auto it = with_exiting_actor("exit", [](node& here) {
        const actor_id near = here.spawn<exiting_actor>("near");
        here.spawn<trapper>("",
                            std::vector<actor_id>{near, actor_at("n2", "m"), actor_at("n9", "x")});
        send_later(here, near, "tired", 1s);
    });
    it.finish();
    EXPECT_EQ(it.words(),
              (texts{"n9 ended: node down", "n2 ended: exit", "n1 ended: exit: tired"}));
}

TEST(trap, can_be_turned_off) {
    auto it = with_exiting_actor("tired", [](node& here) {
        here.spawn<starter>("", [](context& self) {
            self.trap_exits(true);
            self.link(actor_at("n2", "m"));
            self.trap_exits(false);
        });
    });
    it.finish();
    EXPECT_EQ(ends(it), (texts{"exit", "exit: tired", "linked: exit: tired"}));
}

TEST(stop_actor, ends_a_remote_actor_with_the_given_reason) {
    small_world it(2, [](node& here) {
        if (is(here, "n2")) {
            here.spawn<exiting_actor>("m");
            here.spawn_fiber("f", [](fiber_context& self) { self.sleep(1h); });
            return;
        }
        here.spawn_fiber("", [](fiber_context& self) {
            (void)self.monitor(actor_at("n2", "m"));
            (void)self.monitor(actor_at("n2", "f"));
            self.stop_actor(actor_at("n2", "m"));
            self.stop_actor(actor_at("n2", "f"), "enough");
            self.stop_actor(actor_at("n2", "no_actor"));
            note_downs(self);
        });
    });
    it.finish();
    EXPECT_EQ(it.words(), (texts{"shutdown", "enough"}));
}

TEST(stop_actor, only_notifies_an_actor_that_traps_exits_unless_it_is_killed) {
    small_world it(1, [](node& here) {
        const actor_id target = here.spawn<trapper>("", std::vector<actor_id>{});
        const actor_id other = here.spawn<trapper>("", std::vector<actor_id>{target});
        here.spawn_fiber("", [=](fiber_context& self) {
            self.stop_actor(target);
            self.stop_actor(other, "please");
            self.sleep(1s);
            self.stop_actor(target, end_reason::kill);
        });
    });
    it.finish();
    EXPECT_EQ(it.words(), (texts{"n1 asks: shutdown", "n1 asks: please", "n1 ended: killed"}));
    EXPECT_EQ(ends(it), (texts{"exit", "killed"}));
}

TEST(name, can_be_registered_looked_up_reassigned_and_unregistered) {
    small_world it(1, [](node& here) {
        here.spawn_fiber("first", [](fiber_context& self) {
            EXPECT_EQ(self.whereis("first"), self.self());
            self.register_name("king");
            EXPECT_FALSE(self.whereis("first").valid()) << "one name each";
            EXPECT_EQ(self.whereis("king"), self.self());
            const actor_id successor = self.spawn_fiber("", [](fiber_context& next) {
                next.register_name("king");
                EXPECT_EQ(next.peer(next.node()), next.local("king"));
                (void)next.receive<tick>();
                next.unregister_name();
                EXPECT_FALSE(next.whereis("king").valid());
                next.sleep(1s);
            });
            EXPECT_EQ(self.whereis("king"), successor);
            (void)self.monitor(self.local("king"));
            self.sleep(1ms);
            self.unregister_name();  // it has none
            self.send(self.local("king"), tick{});
            note_downs(self);
        });
    });
    it.finish();
    EXPECT_EQ(it.words(), texts{"no such actor"});
}

TEST(name, of_a_remote_actor_is_registered_while_it_runs) {
    small_world it(2, [](node& here) {
        if (is(here, "n2")) {
            here.spawn_fiber("", [](fiber_context& self) {
                self.sleep(1s);
                self.register_name("late");
                self.note(*self.receive<number>());
            });
            return;
        }
        here.spawn_fiber("", [](fiber_context& self) {
            self.send(actor_at("n2", "late"), number{1});
            self.sleep(2s);
            self.send(actor_at("n2", "late"), number{2});
        });
    });
    it.finish();
    EXPECT_EQ(it.numbers("n2"), std::vector<std::int64_t>{2});
}

TEST(address, round_trips_as_text) {
    for (const actor_id each :
         {actor_id{node_id("n2"), (3ULL << 40) | 17}, actor_at("n2", "kv"),
          actor_at("a node of a long name", "kv"), actor_id{node_id("n1"), (1ULL << 63) - 1}}) {
        EXPECT_EQ(parse_actor(to_text(each)), each) << to_text(each);
    }
    EXPECT_EQ(to_text(actor_id{node_id("n2"), (3ULL << 40) | 17}), "n2/3.17");
    EXPECT_EQ(parse_actor("n2/kv"), actor_at("n2", "kv"));
    for (const char* bad : {"", "n2", "n2/", "/kv", "n2/3", "n2/3.", "n2/3.0", "n2/9999999999.1",
                            "n2/@", "n2/@xyz", "#xyz/kv", "n2/1.99999999999999"}) {
        EXPECT_FALSE(parse_actor(bad).has_value()) << bad;
    }
}

TEST(link, worlds_with_the_same_exits_have_the_same_hash) {
    const auto hash = [] {
        auto it = with_exiting_actor("tired", [](node& here) {
            here.spawn<trapper>("near", std::vector<actor_id>{actor_at("n2", "m")});
            here.spawn<starter>("", [](context& self) { self.link(self.local("near")); });
        });
        it->run_for(1s);
        it.crash("n2");
        it.finish();
        return it->trace().hash();
    };
    EXPECT_EQ(hash(), hash());
}

}  // namespace links_test
