#include <partita/runtime/supervisor.hpp>

#include "parity_program.hpp"

namespace partita::parity::lifecycle_test {

class parity_of_lifecycles : public parity {};
INSTANTIATE_TEST_SUITE_P(on, parity_of_lifecycles, both_networks, network_name);

/// Exits as instructed.
struct exiting_actor {
    using accepts = messages<word>;
    void on_message(context& self, const word& reason) {
        if (reason.text == "exit") return self.exit();
        self.exit(reason.text);
    }
};

std::string next_down(fiber_context& self) {
    const auto notice = self.receive<down>(20s);
    return notice ? notice->reason : "nothing";
}

TEST_P(parity_of_lifecycles, monitors_report_once_why_an_actor_ended) {
    cluster_->start({.boot = [](node& here) {
        if (is(here, "n1")) return;
        for (const auto* name : {"one", "two", "three"}) here.spawn<exiting_actor>(name);
    }});
    run_on("n1", [](fiber_context& self) {
        self.monitor(actor_at("n2", "one"));
        self.send(actor_at("n2", "one"), word{"exit"});
        say(self, next_down(self));
        self.monitor(actor_at("n2", "two"));
        self.send(actor_at("n2", "two"), word{"bored"});
        say(self, next_down(self));
        self.monitor(actor_at("n2", "one"));
        say(self, next_down(self));
        self.demonitor(self.monitor(actor_at("n2", "three")));
        self.monitor(actor_at("n2", "three"));
        say(self, "watching");
        say(self, next_down(self));
        if (!self.receive<down>(10ms)) say(self, "nothing else");
    });
    EXPECT_EQ(notes_on("n1", 4), (texts{"exit", "exit: bored", "no such actor", "watching"}));
    cluster_->stop("n2");
    EXPECT_EQ(notes_on("n1", 6), (texts{"exit", "exit: bored", "no such actor", "watching",
                                        "node down", "nothing else"}));
}

/// Records connections and disconnections.
struct node_watcher {
    using accepts = messages<node_up, node_down, member_joined, member_left>;
    void on_start(context& self) { self.monitor_nodes(); }
    void on_message(context& self, const node_up& it) {
        say(self, "up " + it.node.name() + " " + std::to_string(it.incarnation));
    }
    void on_message(context& self, const node_down& it) { say(self, "down " + it.node.name()); }
    void on_message(context&, const member_joined&) {}
    void on_message(context&, const member_left&) {}
};

TEST_P(parity_of_lifecycles, node_events_report_each_incarnation_of_a_peer) {
    cluster_->start({.boot = [](node& here) {
        if (is(here, "n1")) here.spawn<node_watcher>("watcher");
    }});
    EXPECT_EQ(notes_on("n1", 1), (texts{"up n2 1"}));
    cluster_->stop("n2");
    EXPECT_EQ(notes_on("n1", 2).back(), "down n2");
    cluster_->restart("n2");
    EXPECT_EQ(notes_on("n1", 3), (texts{"up n2 1", "down n2", "up n2 2"}));
}

std::string text_of(call_error why) {
    switch (why) {
        case call_error::timeout:
            return "timeout";
        case call_error::no_actor:
            return "no actor";
        case call_error::node_down:
            return "node down";
        case call_error::unanswered:
            return "unanswered";
    }
    return "?";
}

TEST_P(parity_of_lifecycles, a_name_survives_a_restart_and_an_actor_does_not) {
    cluster_->start({.boot = [](node& here) {
        if (is(here, "n2")) here.spawn<echo>("echo");
    }});
    actor_id former;
    cluster_->on("n2", [&](node& here) { former = here.spawn<echo>("other"); });
    run_on("n1", [former](fiber_context& self) {
        self.monitor_nodes();
        for (int incarnation = 1; incarnation <= 2; ++incarnation) {
            say(self, "up " + std::to_string(self.receive<node_up>()->incarnation));
            const auto named =
                self.call_monitored<number>(actor_at("n2", "echo"), number{incarnation}, 20s);
            say(self, named ? "name answers" : "name: " + text_of(named.error()));
            const auto one = self.call_monitored<number>(former, number{incarnation}, 20s);
            say(self, one ? "actor answers" : "actor: " + text_of(one.error()));
        }
    });
    EXPECT_EQ(notes_on("n1", 3), (texts{"up 1", "name answers", "actor answers"}));
    cluster_->stop("n2");
    cluster_->restart("n2");
    EXPECT_EQ(notes_on("n1", 6), (texts{"up 1", "name answers", "actor answers", "up 2",
                                        "name answers", "actor: no actor"}));
}

TEST_P(parity_of_lifecycles, storage_survives_restarts) {
    cluster_->start({.nodes = 1, .boot = [](node& here) {
                         here.spawn<starter>("clerk", [](context& self) {
                             storage_port& storage = self.storage();
                             const std::string before = storage.value_of("lives").value_or("");
                             storage.put("lives", before + "I");
                             storage.sync();
                             say(self, "life " + before + "I, " +
                                           std::to_string(storage.keys().size()) + " key");
                         });
                     }});
    for (int time = 1; time <= 2; ++time) {
        (void)notes_on("n1", static_cast<std::size_t>(time));
        cluster_->stop("n1");
        cluster_->restart("n1");
    }
    EXPECT_EQ(notes_on("n1", 3), (texts{"life I, 1 key", "life II, 1 key", "life III, 1 key"}));
}

TEST_P(parity_of_lifecycles, linked_actors_of_two_nodes_end_together) {
    cluster_->start({.boot = [](node& here) {
        if (is(here, "n1")) return;
        here.spawn<exiting_actor>("one");
        here.spawn<exiting_actor>("two");
    }});
    run_on("n1", [](fiber_context& self) {
        const auto linked_with = [&](const char* name) {
            return self.spawn_fiber("", [name](fiber_context& own) {
                own.link(actor_at("n2", name));
                own.send(own.local("main"), number{1});
                (void)own.receive<number>();
            });
        };
        self.register_name("main");
        const auto ends_with = [&](const char* name, const char* reason) {
            self.monitor(linked_with(name));
            (void)self.receive<number>();
            self.send(actor_at("n2", name), word{reason});
            say(self, next_down(self));
        };
        ends_with("one", "broken");
        self.monitor(linked_with("two"));
        (void)self.receive<number>();
        say(self, "linked");
        say(self, next_down(self));
    });
    EXPECT_EQ(notes_on("n1", 2), (texts{"linked: exit: broken", "linked"}));
    cluster_->stop("n2");
    EXPECT_EQ(notes_on("n1", 3).back(), "linked: node down");
}

TEST_P(parity_of_lifecycles, a_supervisor_restarts_a_child_that_another_node_ended) {
    cluster_->start({.boot = [](node& here) {
        if (is(here, "n1")) return;
        here.spawn<supervisor>(
            "top", supervision{.strategy = restart_strategy::rest_for_one,
                               .children = {child<exiting_actor>("a"), child<exiting_actor>("b"),
                                            child<exiting_actor>("c")}});
    }});
    run_on("n1", [](fiber_context& self) {
        const auto starts = [&] {
            const auto list = self.call<child_list>(actor_at("n2", "top"), which_children{}, 20s);
            std::string text;
            for (const child_state& each : list->all) {
                text += each.id + " " + std::to_string(each.starts) + ", ";
            }
            return text;
        };
        say(self, starts());
        self.monitor(actor_at("n2", "b"));
        self.send(actor_at("n2", "b"), word{"broken"});
        say(self, next_down(self));
        std::string now = starts();
        while (now.find("c 2") == std::string::npos) now = starts();
        say(self, now);
        self.monitor(actor_at("n2", "top"));
        self.stop_actor(actor_at("n2", "top"));
        say(self, next_down(self));
    });
    EXPECT_EQ(notes_on("n1", 4),
              (texts{"a 1, b 1, c 1, ", "exit: broken", "a 1, b 2, c 2, ", "shutdown"}));
}

}  // namespace partita::parity::lifecycle_test
