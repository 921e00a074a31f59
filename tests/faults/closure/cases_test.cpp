#include <gtest/gtest.h>

#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/kind_list.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/run.hpp>

/// Small applications with a bug that needs a fault after an event, or a late local event.
namespace cases_test {

using namespace partita;
using namespace std::chrono_literals;

struct first {};
PARTITA_MESSAGE(first)
struct second {};
PARTITA_MESSAGE(second)
struct expire {};
PARTITA_MESSAGE(expire)
struct entry {
    int number = 0;
};
PARTITA_MESSAGE(entry, number)
struct broken {};
PARTITA_MESSAGE(broken)

actor_id actor_at(std::string_view node) { return actor_id::named(node_id(node), "it"); }

/// n1 sends entry 2 ten seconds after the answer to entry 1, which n2 keeps only in memory.
struct forgetful {
    using accepts = messages<first, second, expire, entry>;
    void on_message(context& self, const first&) { self.send(actor_at("n2"), entry{1}); }
    void on_message(context& self, const second&) { self.send_after(10s, expire{}); }
    void on_message(context& self, const expire&) { self.send(actor_at("n2"), entry{2}); }
    void on_message(context& self, const entry& it) {
        if (it.number == 1) self.send(self.sender(), second{});
        if (it.number == 2 && !has_first) self.note(broken{});
        has_first = true;
    }
    bool has_first = false;
};

/// Takes the follower's answer as proof that its own write is done.
struct leader {
    using accepts = messages<first, second, entry, written>;
    void on_message(context& self, const first&) {
        self.write({{"entry", "1"}});
        self.send(actor_at("n2"), entry{1});
    }
    void on_message(context& self, const entry&) { self.send(self.sender(), second{}); }
    void on_message(context&, const written&) {}
    void on_message(context& self, const second&) {
        if (!self.storage().value_of("entry")) self.note(broken{});
    }
};

/// `first` opens a window, which a timer or a message to self closes. `second` must not fall into
/// it, and cancels the timer.
template <bool has_timer>
struct window {
    using accepts = messages<first, second, expire>;
    void on_message(context& self, const first&) {
        is_open = true;
        if (has_timer) timer = self.send_after(5ms, expire{});
        if (!has_timer) self.send(self.self(), expire{});
    }
    void on_message(context&, const expire&) { is_open = false; }
    void on_message(context& self, const second&) {
        if (is_open) self.note(broken{});
        self.cancel(timer);
    }
    bool is_open = false;
    timer_id timer;
};

template <typename Actor>
application probe(std::vector<std::string> workload = {"n1 first n1"}) {
    const auto send = [](fiber_context& self, const command& request) {
        const actor_id target = actor_at(request.arguments[0]);
        if (request.name == "first") self.send(target, first{});
        if (request.name == "second") self.send(target, second{});
        return response::ok();
    };
    return define_application("probe")
        .on_start([](node& here, const settings&) { here.spawn<Actor>("it"); })
        .command({.usage = "first TARGET", .run = send})
        .command({.usage = "second TARGET", .run = send})
        .workload(std::move(workload))
        .always("whole", "no actor is broken", [](const evidence& trial) {
            return trial.trace.notes<broken>().empty() ? std::nullopt
                                                       : std::optional(finding{"broken", ""});
        });
}

template <bool has_timer>
application window_probe() {
    return probe<window<has_timer>>({"n1 first n3", "wait 20ms", "n2 second n3"});
}

fault_plan plan_of(const std::string& kinds, const application& app) {
    fault_plan plan;
    EXPECT_TRUE(allow_kinds(plan, kinds, app).has_value());
    return plan;
}

/// The first counterexample with one deviation, as `exhaust` prints it; empty if there is none.
std::string counterexample(const application& app, const std::string& kinds) {
    local_runner trials(app, plan_of(kinds, app));
    const schedule base = undisturbed(app, {});
    const certificate result = exhaust_dynamic(trials, base, {.decisions_max = 1});
    if (result.failing == 0) return "";
    schedule failing = trials.describe({&base, result.minimal_failing.front().decisions});
    failing = with_named_events(failing, run(app, failing));
    EXPECT_EQ(run(app, failing).verdict, verdict::violated);
    return to_text(failing.deviations.at(0));
}

TEST(closure_cases, a_crash_with_a_downtime_is_tried_after_an_event) {
    EXPECT_EQ(counterexample(probe<forgetful>(), "crash=1:5s"),
              "crash n2 after n1 -> n2 entry #1 for 5s");
}

TEST(closure_cases, a_message_overtakes_a_write_that_is_not_durable_yet) {
    for (const std::string kinds : {"local_order", "delay", "usual"}) {
        EXPECT_EQ(counterexample(probe<leader>(), kinds),
                  "hold n1 at local written #1 until n2 -> n1 second #1");
    }
    EXPECT_EQ(counterexample(probe<leader>(), "order,reordering"), "");
}

TEST(closure_cases, a_message_overtakes_a_timer_or_a_message_to_self) {
    for (const std::string kinds : {"local_order=1", "delay=1"}) {
        EXPECT_EQ(counterexample(window_probe<true>(), kinds),
                  "hold n3 at timer expire #1 until n2 -> n3 second #1");
        EXPECT_EQ(counterexample(window_probe<false>(), kinds),
                  "hold n3 at local expire #1 until n2 -> n3 second #1");
    }
}

TEST(closure_cases, a_random_search_lets_local_events_wait) {
    const application app = probe<leader>();
    const explore_outcome search =
        explore(app, {app.name, {}}, fault_plan::of(fault_kind::local_order),
                {.seed = 1, .trials_max = 200});
    ASSERT_TRUE(search.found);
    EXPECT_NE(to_text(*search.found).find("hold n1 at local written #1"), std::string::npos);
}

TEST(closure_cases, a_timer_that_is_cancelled_while_it_waits_never_fires) {
    const application app = window_probe<true>();
    schedule late = undisturbed(app, {});
    late.deviations = {{"hold", site_label("n3 at timer expire #1"), {"past", "1"}}};
    const outcome trial = run(app, late);
    EXPECT_EQ(std::ranges::count(trial.trace.events(), event_kind::fire, &traced_event::kind), 0);
}

TEST(closure_cases, a_timer_that_waits_does_not_use_up_the_bound_of_its_command) {
    const auto nap = [](fiber_context& self, const command&) {
        self.sleep(1s);
        self.sleep(1s);
        return response::ok();
    };
    const application app = define_application("naps").command({.usage = "nap", .run = nap});
    const auto late =
        parse_schedule("app naps\nn1 nap &\nwait 1h\nhold n1 at timer wake #1 past 1");
    const outcome trial = run(app, late.value());
    EXPECT_EQ(trial.met, std::vector{true});
    EXPECT_EQ(trial.verdict, verdict::holds);
}

/// The closure test excuses all that these lines name, so a new one must be a decision.
TEST(closure_cases, the_gaps_of_all_kinds_are_these) {
    application app = probe<leader>();
    const auto lines = [&](const std::string& kinds) {
        std::vector<search_gap> gaps = gaps_of(plan_of(kinds, app), all_fault_kinds(app));
        std::erase_if(gaps, [](const search_gap& it) { return it.subject == gap_subject::kind; });
        return "\n" + joined(gap_lines(gaps), "\n");
    };
    EXPECT_EQ(lines("all"), R"(
delays by a fixed time, such as delay:3s
reorderings by a fixed time, such as reordering:10ms
waits until an event of another node
waits until quiet that end within a 'wait' step
more than one choice of the flipped bit in a message
partitions of other sizes than permanent, 5s
cutting off more than 3 nodes, or more than half of them
partitions that begin at a disk operation
crashes of other sizes than permanent, immediate restart, until quiet
pauses of other sizes than 3s
custom faults with other arguments than a sample
clock faults of other sizes than 3s
clocks that run fast or slow
late copies of other sizes than 20ms
late copies that arrive after a restart of their receiver
heals at a disk operation
other sets of sectors that survive a crash
sizes and data that survive a crash without each other
disk faults of other sizes than 3s
writes that a full disk cuts short
damage to the files of programs at rest
more than one offset of a misdirected write
more than one choice of the rotten bit in a write
a timer before an earlier timer of its node
two faults at one site that are of one kind or both halt the node
'fault' steps between the commands)");
    EXPECT_EQ(lines("order"), R"(
waits until an event of another node
waits until quiet that end within a 'wait' step
a message after a later timer of its node (delay)
a message after all events of the other nodes (delay)
a message before an earlier timer, end of a write or message to self (local_order))");
    app.runs_programs = true;
    EXPECT_EQ(lines("omission,crash:1ms,kill,stop,freeze,reset,segmentation"), R"(
omissions at the packets of clients
crashes of other sizes than 1ms
crashes at the packets of clients
kills of other sizes than 100ms, 5s
kills after other pages of a write
stops of other sizes than 1s
freezes of other sizes than 3s
splits at other offsets of a packet
other orders of the threads and timers within a program
two faults at one site that are of one kind or both halt the node
'fault' steps between the commands)");
}

}  // namespace cases_test
