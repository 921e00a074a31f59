#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/partita.hpp>
#include <partita/runtime/interposition.hpp>
#include <partita/runtime/supervisor.hpp>

/// An application with one command for each structure of the runtime. `NODE JOB COUNT` fills that
/// structure and empties it again. A job throws or waits indefinitely if its work is not done.
namespace partita::bench {

using namespace std::chrono_literals;

struct job {
    std::string data{};
};
PARTITA_MESSAGE(job, data)
struct byte_job {
    std::vector<std::uint8_t> data{};
};
PARTITA_MESSAGE(byte_job, data)
struct done {};
PARTITA_MESSAGE(done)
struct count_wanted {
    int count = 0;
};
PARTITA_MESSAGE(count_wanted, count)

inline constexpr duration patience = 1h;

inline actor_id on_second_node(std::string_view name) {
    return actor_id::named(node_id("n2"), name);
}

struct echo {
    using accepts = messages<job, byte_job>;
    static void on_message(context& self, const auto&) { self.reply(self.caller(), done{}); }
};

/// Counts jobs, and answers count_wanted as soon as it has that many.
struct tally {
    using accepts = messages<job, count_wanted>;
    void on_message(context& self, const job&) {
        if (++count == wanted) self.reply(waiting, done{});
    }
    void on_message(context& self, const count_wanted& request) {
        wanted = request.count;
        waiting = self.caller();
        if (count >= wanted) self.reply(waiting, done{});
    }
    int count = 0;
    int wanted = 0;
    caller waiting{};
};

/// Passes the messages of a topic to the tally of its node.
struct subscriber {
    using accepts = messages<job>;
    explicit subscriber(bool reads_one) : ends(reads_one) {}
    static void on_start(context& self) { self.subscribe("news"); }
    void on_message(context& self, const job& message) const {
        self.send(self.local("tally"), message);
        if (ends) self.exit();
    }
    bool ends;
};

/// Has all its requests open at once.
struct requester {
    using accepts = messages<done, request_failed>;
    explicit requester(int requests) : count(requests) {}
    void on_start(context& self) const {
        for (int sent = 0; sent < count; ++sent) self.request(self.local("echo"), job{}, patience);
    }
    static void on_message(context& self, const done&) { self.send(self.local("tally"), job{}); }
    static void on_message(context&, const request_failed&) {}
    int count;
};

struct causal_sender {
    using accepts = messages<job>;
    static void on_start(context& self) {
        self.send(on_second_node("tally"), job{}, {.causal = true});
    }
    static void on_message(context&, const job&) {}
};

// ---- jobs --------------------------------------------------------------------------------------

inline void expect(fiber_context& self, int count) {
    self.call<done>(self.local("tally"), count_wanted{count}, patience).value();
}

template <typename Message>
void receive_all(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) (void)self.receive<Message>();
}

inline void handlers(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) self.spawn<echo>("");
}

inline void timers(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) self.send_after(1s + duration(each), job{});
    receive_all<job>(self, count);
}

inline void fibers(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each)
        self.spawn_fiber("", [](fiber_context& child) { child.sleep(1s); });
    self.sleep(2s);
}

inline void mailbox(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) self.send(self.self(), job{});
    self.sleep(1ms);
    receive_all<job>(self, count);
}

/// Each message that it takes is after `count` others.
inline void selective_receive(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) self.send(self.self(), done{});
    mailbox(self, count);
    receive_all<done>(self, count);
}

inline void requests(fiber_context& self, int count) {
    self.spawn<requester>("", count);
    expect(self, count);
}

/// One actor links to all, and each of them monitors that one.
inline void ties(fiber_context& self, int count) {
    self.trap_exits(true);
    for (int each = 0; each < count; ++each) {
        self.link(self.spawn_fiber("", [parent = self.self()](fiber_context& child) {
            child.monitor(parent);
            child.monitor_nodes();
            child.sleep(1s);
        }));
    }
    receive_all<exited>(self, count);
}

/// Starts the children, has each restarted once, removes half of them and stops the rest.
inline void children(fiber_context& self, int count) {
    const actor_id root = self.spawn<supervisor>(
        "root", supervision{.restarts_max = SIZE_MAX, .make_child = [](const start_child& it) {
                                return std::optional(child<echo>(it.id));
                            }});
    const auto id_of = [](int number) { return "user/" + std::to_string(number); };
    std::vector<actor_id> all;
    for (int each = 0; each < count; ++each) {
        const start_child request{id_of(each), "", ""};
        all.push_back(self.call<child_started>(root, request, patience).value().actor);
    }
    for (const actor_id each : all) self.stop_actor(each, end_reason::kill);
    self.sleep(1s);
    for (int each = 0; each < count; each += 2) {
        self.call<child_stopped>(root, terminate_child{id_of(each)}, patience).value();
        self.call<child_stopped>(root, delete_child{id_of(each)}, patience).value();
    }
    self.monitor(root);
    self.stop_actor(root);
    (void)self.receive<down>();
}

inline void syncs(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) {
        self.storage().store(std::to_string(each), job{std::string(100, 'v')});
        self.storage().sync();
    }
}

inline void batches(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) self.write({{std::to_string(each), "value"}});
    receive_all<written>(self, count);
}

template <typename Message>
void upload(fiber_context& self, int bytes) {
    Message message;
    message.data.resize(static_cast<std::size_t>(bytes));
    for (int each = 0; each < 5; ++each)
        self.call<done>(on_second_node("echo"), message, patience).value();
}

inline void seconds(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) {
        self.call<done>(on_second_node("echo"), job{}, patience).value();
        self.sleep(1s);
    }
}

template <bool IsReliable>
void send_all(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each)
        self.send(on_second_node("tally"), job{}, {.reliable = IsReliable});
}

inline void causal_senders(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) self.spawn<causal_sender>("");
}

inline void subscribers(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) self.spawn<subscriber>("", false);
}

inline void publish(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) self.publish("news", job{});
}

inline void visitors(fiber_context& self, int count) {
    for (int each = 0; each < count; ++each) {
        self.spawn<subscriber>("", true);
        self.publish("news", job{});
        self.sleep(1ms);
    }
    expect(self, count);
}

inline void call_node(fiber_context& self, int number) {
    const node_id target("n" + std::to_string(number));
    self.call<done>(actor_id::named(target, "echo"), job{}, patience).value();
}

// ---- the application ---------------------------------------------------------------------------

inline command_definition job_command(const std::string& name, void (*body)(fiber_context&, int)) {
    return {.usage = name + " COUNT", .run = [body](fiber_context& self, const command& line) {
                body(self, line.number<int>(0));
                return response::ok();
            }};
}

inline void start_node(node& here, const settings& parameters) {
    here.spawn<echo>("echo");
    here.spawn<tally>("tally");
    if (parameters.number("hold") == 0) return;
    here.hooks().install("hold", [](direction way, const envelope&) {
        return way == direction::receive ? disposition::hold(1s, "held") : disposition::pass();
    });
}

inline application growth_application() {
    return define_application("growth")
        .nodes({.least = 2, .most = 100'000, .usual = 2})
        .option({"hold", "0", "1: a receive hook holds each message for a second"})
        .on_start(start_node)
        .commands({job_command("expect", expect),
                   job_command("handlers", handlers),
                   job_command("timers", timers),
                   job_command("fibers", fibers),
                   job_command("mailbox", mailbox),
                   job_command("select", selective_receive),
                   job_command("requests", requests),
                   job_command("ties", ties),
                   job_command("children", children),
                   job_command("syncs", syncs),
                   job_command("batches", batches),
                   job_command("strings", upload<job>),
                   job_command("vectors", upload<byte_job>),
                   job_command("seconds", seconds),
                   job_command("plain", send_all<false>),
                   job_command("reliable", send_all<true>),
                   job_command("causal", causal_senders),
                   job_command("subscribers", subscribers),
                   job_command("publish", publish),
                   job_command("visitors", visitors),
                   job_command("call", call_node)})
        .bounds({.command_max = 24h, .settle_max = 1s});
}

}  // namespace partita::bench
