// The two-node workload on CAF 0.17, with one receiver actor per sender and the default scheduler.
// Bulk messages and pings share one connection (BASP), because CAF opens only one.
#include <unistd.h>

#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <thread>

#include "measured.hpp"

namespace partita::bench {
namespace {

using caf::actor;
using caf::atom;
using caf::behavior;

using new_receiver = caf::atom_constant<atom("receiver")>;
using echo_atom = caf::atom_constant<atom("echo")>;
using ack_atom = caf::atom_constant<atom("ack")>;
using reply_atom = caf::atom_constant<atom("reply")>;
using start_atom = caf::atom_constant<atom("start")>;
using stop_atom = caf::atom_constant<atom("stop")>;
using done_atom = caf::atom_constant<atom("done")>;

struct configuration : caf::actor_system_config {
    configuration() {
        load<caf::io::middleman>();
        set("middleman.enable-automatic-connections", false);
    }
};

behavior receiver(caf::event_based_actor*) {
    return {[](echo_atom, std::string& payload) {
                return caf::make_message(reply_atom::value, std::move(payload));
            },
            [](ack_atom, const std::string&) { return caf::make_message(reply_atom::value); }};
}

behavior factory(caf::event_based_actor* self) {
    return {[self](new_receiver) -> actor { return self->spawn(receiver); }};
}

struct sender_state {
    std::size_t remaining = 0;
    bench_clock::time_point send_time;
    latencies round_trips;
};

/// Sends `count` echo requests and stores their latencies in `*result`, which must outlive the
/// actor.
behavior sender(caf::stateful_actor<sender_state>* self, const actor& sink, const actor& peer,
                const std::string& payload, std::size_t count, latencies* result) {
    self->state.remaining = count;
    self->state.round_trips.reserve(count);
    const auto send = [=] {
        self->state.send_time = bench_clock::now();
        self->send(peer, echo_atom::value, payload);
    };
    return {[=](start_atom) { send(); },
            [=](reply_atom, const std::string&) {
                sender_state& state = self->state;
                state.round_trips.add(bench_clock::now() - state.send_time);
                if (--state.remaining > 0) return send();
                *result = std::move(state.round_trips);
                self->send(sink, done_atom::value);
                self->quit();
            }};
}

struct bulk_state {
    std::size_t acknowledged = 0;
    bool stopping = false;
};

/// Sends the next message when the previous one is acknowledged. Counts the acknowledgements
/// between `start` and `end`.
behavior bulk(caf::stateful_actor<bulk_state>* self, const actor& sink, const actor& peer,
              const std::string& payload, bench_clock::time_point start,
              bench_clock::time_point end) {
    return {[=](start_atom) { self->send(peer, ack_atom::value, payload); },
            [=](stop_atom) { self->state.stopping = true; },
            [=](reply_atom) {
                const auto now = bench_clock::now();
                if (now >= start && now < end) ++self->state.acknowledged;
                if (!self->state.stopping) {
                    self->send(peer, ack_atom::value, payload);
                    return;
                }
                self->send(sink, done_atom::value, std::uint64_t{self->state.acknowledged});
                self->quit();
            }};
}

void serve(caf::actor_system& system, const command& arguments) {
    const auto service = system.spawn(factory);
    const auto port =
        system.middleman().publish(service, arguments.port, arguments.address.c_str(), true);
    if (!port) throw std::runtime_error("cannot listen: " + system.render(port.error()));
    std::puts("ready");
    std::fflush(stdout);
    char ignored[256];
    while (read(STDIN_FILENO, ignored, sizeof ignored) > 0) {
    }
}

class client {
   public:
    client(caf::actor_system& system, const command& arguments)
        : system_(system),
          arguments_(arguments),
          self_(system),
          payload_(arguments.payload_bytes, '\7') {
        auto remote = system.middleman().remote_actor(arguments.address, arguments.port);
        if (!remote) throw std::runtime_error("cannot connect: " + system.render(remote.error()));
        factory_ = caf::actor_cast<actor>(*remote);
    }

    void echo() {
        std::vector<latencies> latencies_by_sender(arguments_.actors);
        std::vector<actor> senders;
        senders.reserve(arguments_.actors);
        for (latencies& sender_latencies : latencies_by_sender) {
            senders.push_back(system_.spawn(sender, sink(), new_peer(), payload_, arguments_.count,
                                            &sender_latencies));
        }
        const auto start = bench_clock::now();
        for (const actor& handle : senders) self_->send(handle, start_atom::value);
        for (std::size_t finished_count = 0; finished_count < senders.size(); ++finished_count)
            self_->receive([](done_atom) {});
        const auto total = bench_clock::now() - start;
        latencies round_trips;
        for (const latencies& sender_latencies : latencies_by_sender)
            round_trips.add_all(sender_latencies);
        print_echo("caf", arguments_, total, std::move(round_trips));
    }

    void head_of_line() {
        const actor ping_peer = new_peer();
        std::vector<actor> peers;
        while (peers.size() < arguments_.actors) peers.push_back(new_peer());
        const auto start = bench_clock::now() + bulk_warmup;
        const auto end = start + std::chrono::milliseconds(arguments_.count);
        std::vector<actor> senders;
        for (const actor& peer : peers) {
            senders.push_back(system_.spawn(bulk, sink(), peer, payload_, start, end));
            self_->send(senders.back(), start_atom::value);
        }
        std::this_thread::sleep_until(start);
        latencies pings = ping_until(end, ping_peer);
        for (const actor& handle : senders) self_->send(handle, stop_atom::value);
        std::size_t acknowledged = 0;
        for (std::size_t finished_count = 0; finished_count < senders.size(); ++finished_count) {
            self_->receive([&](done_atom, std::uint64_t count) { acknowledged += count; });
        }
        print_hol("caf", arguments_, end - start, std::move(pings), acknowledged);
    }

   private:
    actor sink() { return caf::actor_cast<actor>(self_); }
    actor new_peer() {
        actor peer;
        self_->request(factory_, caf::infinite, new_receiver::value)
            .receive([&](const actor& reply) { peer = reply; },
                     [&](const caf::error& error) {
                         throw std::runtime_error("no receiver: " + system_.render(error));
                     });
        return peer;
    }
    latencies ping_until(bench_clock::time_point end, const actor& peer) {
        const std::string payload(ping_bytes, '\7');
        latencies pings;
        for (auto now = bench_clock::now(); now < end; now = bench_clock::now()) {
            self_->send(peer, ack_atom::value, payload);
            self_->receive([](reply_atom) {});
            pings.add(bench_clock::now() - now);
            std::this_thread::sleep_for(think_time);
        }
        return pings;
    }

    caf::actor_system& system_;
    const command& arguments_;
    caf::scoped_actor self_;
    std::string payload_;
    actor factory_;
};

behavior ponger(caf::event_based_actor*) {
    return {[](std::uint64_t remaining) { return remaining; }};
}

/// Each round is two messages: a ping and its reply.
behavior pinger(caf::event_based_actor* self, const actor& sink, const actor& peer,
                std::uint64_t rounds) {
    return {[=](start_atom) { self->send(peer, rounds); },
            [=](std::uint64_t remaining) {
                if (remaining > 1) {
                    self->send(peer, remaining - 1);
                    return;
                }
                self->send(sink, done_atom::value);
                self->quit();
            }};
}

void ping_pong(caf::actor_system& system, const command& arguments) {
    caf::scoped_actor self(system);
    const actor pong = system.spawn(ponger);
    const actor ping = system.spawn(pinger, caf::actor_cast<actor>(self), pong,
                                    std::uint64_t{arguments.count / 2});
    const auto start = bench_clock::now();
    self->send(ping, start_atom::value);
    self->receive([](done_atom) {});
    print_pingpong("caf", arguments, bench_clock::now() - start);
    caf::anon_send_exit(pong, caf::exit_reason::kill);
}

void measure(caf::actor_system& system, const command& arguments) {
    if (arguments.mode == command::task::pingpong) {
        for (std::size_t repetition = 0; repetition < arguments.repetitions; ++repetition)
            ping_pong(system, arguments);
        return;
    }
    client load(system, arguments);
    for (std::size_t repetition = 0; repetition < arguments.repetitions; ++repetition) {
        if (arguments.mode == command::task::echo) {
            load.echo();
        } else {
            load.head_of_line();
        }
    }
}

/// Exits without destroying the actor system, whose destructor would wait for its connections.
void run(const command& arguments) {
    configuration config;
    caf::actor_system system(config);
    if (arguments.mode == command::task::serve) {
        serve(system, arguments);
    } else {
        measure(system, arguments);
    }
    std::fflush(stdout);
    _exit(0);
}

}  // namespace
}  // namespace partita::bench

int main(int argc, char** argv) {
    using namespace partita::bench;
    return run_peer(argc, argv, {}, run);
}
