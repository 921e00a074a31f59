#include <partita/runtime/interposition.hpp>
#include <partita/runtime/random_source.hpp>

#include "causal_messages.hpp"
#include "parity_program.hpp"

namespace partita::parity::delivery_test {

class parity_of_delivery : public parity {};
INSTANTIATE_TEST_SUITE_P(on, parity_of_delivery, both_networks, network_name);

texts numbers(std::initializer_list<int> values) {
    texts all;
    for (const int value : values) all.push_back("number{value: " + std::to_string(value) + "}");
    return all;
}

/// Drops every third outgoing message of this node, regardless of type.
void omit_every_third(node& here) {
    here.hooks().install("omissions", [count = 0](direction way, const envelope&) mutable {
        if (way == direction::receive || ++count % 3 != 0) return disposition::pass();
        return disposition::drop("omitted");
    });
}

void send_numbers(context& self, int first, int last, const send_options& options = {}) {
    for (int value = first; value <= last; ++value) {
        self.send(actor_at("n2", "recorder"), number{value}, options);
    }
}

void record_on_n2(node& here) {
    if (is(here, "n2")) here.spawn<recorder>("recorder");
}

TEST_P(parity_of_delivery, reliable_messages_survive_omissions_once_and_in_order) {
    cluster_->start({.boot = [](node& here) {
        omit_every_third(here);
        record_on_n2(here);
        if (is(here, "n2")) return;
        here.spawn<starter>("main",
                            [](context& self) { send_numbers(self, 1, 9, {.reliable = true}); });
    }});
    EXPECT_EQ(notes_on("n2", 9), numbers({1, 2, 3, 4, 5, 6, 7, 8, 9}));
    EXPECT_GE(cluster_->events().drops("omitted"), 3U);
}

TEST_P(parity_of_delivery, plain_messages_do_not_survive_omissions) {
    cluster_->start({.boot = [](node& here) {
        if (is(here, "n1")) omit_every_third(here);
        record_on_n2(here);
        if (is(here, "n2")) return;
        here.spawn<starter>("main", [](context& self) { send_numbers(self, 1, 10); });
    }});
    EXPECT_EQ(notes_on("n2", 7), numbers({1, 2, 4, 5, 7, 8, 10}));
    EXPECT_EQ(cluster_->events().drops("omitted"), 3U);
}

TEST_P(parity_of_delivery, a_duplicate_reaches_the_actor_unless_delivery_is_reliable) {
    cluster_->start({.boot = [](node& here) {
        record_on_n2(here);
        if (is(here, "n2")) return;
        here.hooks().install("twice", [](direction way, const envelope& message) {
            const bool matches = way == direction::send && message.type->name == "number";
            return matches ? disposition::duplicate(1, "twice") : disposition::pass();
        });
        here.spawn<starter>("main", [](context& self) {
            send_numbers(self, 1, 2);
            send_numbers(self, 3, 4, {.reliable = true});
            send_numbers(self, 5, 5);
        });
    }});
    EXPECT_EQ(notes_on("n2", 8), numbers({1, 1, 2, 2, 3, 4, 5, 5}));
}

/// n1 sends 1 to n3 with a long delay, then 2 to n2, which makes n2 send 3 to n3.
cluster_spec triangle(const send_options& options) {
    return {.nodes = 3, .boot = [options](node& here) {
                if (is(here, "n3")) here.spawn<recorder>("last");
                if (is(here, "n2")) {
                    here.spawn<on_number>("middle", [options](context& self, const number&) {
                        self.send(actor_at("n3", "last"), number{3}, options);
                    });
                }
                if (!is(here, "n1")) return;
                here.hooks().install("slow", [](direction way, const envelope& message) {
                    const bool first = way == direction::send && message.type->name == "number" &&
                                       message.destination.node == node_id("n3");
                    return first ? disposition::hold(300ms, "slow") : disposition::pass();
                });
                here.spawn<starter>("first", [options](context& self) {
                    self.send(actor_at("n3", "last"), number{1}, options);
                    self.send(actor_at("n2", "middle"), number{2}, options);
                });
            }};
}

TEST_P(parity_of_delivery, an_effect_overtakes_its_cause_unless_delivery_is_causal) {
    cluster_->start(triangle({.reliable = true}));
    EXPECT_EQ(notes_on("n3", 2), numbers({3, 1}));
}

TEST_P(parity_of_delivery, a_causal_effect_waits_for_its_cause) {
    cluster_->start(triangle({.causal = true}));
    EXPECT_EQ(notes_on("n3", 2), numbers({1, 3}));
}

/// Answers each message with messages to the other nodes, and records order violations.
class causal_peer {
   public:
    using accepts = messages<letter>;
    causal_peer(node_id self, send_options options) : checker_(self, 1), options_(options) {}
    void on_start(context& self) {
        for (int time = 0; time < 4; ++time) send_to_others(self, 2);
    }
    void on_message(context& self, const letter& it) {
        if (const auto wrong = checker_.read(self.sender().node, it)) say(self, *wrong);
        if (it.hops != 0) send_to_others(self, it.hops - 1);
        // From each of two others: four at first, eight answers to those, sixteen to these.
        if (++count_ == 2 * (4 + 8 + 16)) say(self, "all came");
    }

   private:
    void send_to_others(context& self, std::uint64_t hops) {
        for (const node_id to : {node_id("n1"), node_id("n2"), node_id("n3")}) {
            if (to != self.node()) self.send(self.peer(to), checker_.write(to, hops), options_);
        }
    }
    causal_order_checker checker_;
    send_options options_;
    int count_ = 0;
};

/// All nodes send to all others, and every message has a different delay.
cluster_spec causal_peers(const send_options& options) {
    return {.nodes = 3, .boot = [options](node& here) {
                here.hooks().install("delays", [](direction way, const envelope& message) {
                    if (way == direction::receive || message.type->name != "letter") {
                        return disposition::pass();
                    }
                    const std::uint64_t digits =
                        mix_bits(message.ordinal * 31 + message.destination.node.bits());
                    return disposition::reorder(1ms * static_cast<int>(digits % 40), "slow");
                });
                here.spawn<causal_peer>("correspondent", here.id(), options);
            }};
}

TEST_P(parity_of_delivery, causal_messages_never_arrive_before_their_causes) {
    cluster_->start(causal_peers({.causal = true}));
    for (const auto* node : {"n1", "n2", "n3"}) EXPECT_EQ(notes_on(node, 1), (texts{"all came"}));
}

TEST_P(parity_of_delivery, the_checker_detects_violations_of_causal_order) {
    cluster_->start(causal_peers({.reliable = false}));
    const texts found = notes_on("n3", 2);
    EXPECT_NE(found.front().find("came after one that follows it"), std::string::npos);
}

TEST_P(parity_of_delivery, hooks_are_installed_and_removed_while_messages_flow) {
    cluster_->start({.boot = record_on_n2});
    const auto send = [&](int value) {
        const std::size_t before = notes_on("n2").size();
        run_on("n1", [value](fiber_context& self) { send_numbers(self, value, value); });
        return before;
    };
    (void)notes_on("n2", send(1) + 1);
    cluster_->on("n1", [](node& here) {
        here.hooks().install(
            "drop", [](direction, const envelope&) { return disposition::drop("hooked"); });
    });
    (void)send(2);
    (void)cluster_->until([&] { return cluster_->events().drops("hooked") == 1; });
    cluster_->on("n1", [](node& here) { EXPECT_TRUE(here.hooks().remove("drop")); });
    cluster_->on("n2", [](node& here) {
        here.hooks().install("rewrite", [](direction way, const envelope&) {
            payload other;
            encode(other, number{30});
            return way == direction::receive ? disposition::rewrite(std::move(other), "hooked")
                                             : disposition::pass();
        });
    });
    (void)notes_on("n2", send(3) + 1);
    cluster_->on("n2", [](node& here) { EXPECT_TRUE(here.hooks().remove("rewrite")); });
    (void)notes_on("n2", send(4) + 1);
    EXPECT_EQ(notes_on("n2"), numbers({1, 30, 4}));
}

}  // namespace partita::parity::delivery_test
