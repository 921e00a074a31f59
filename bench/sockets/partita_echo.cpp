// The two-node workload on Partita. The actors run on two socket nodes that discover each other
// through full-mesh membership, as in an application.
//     --parallelism K   connections of the echo channel (in hol, of the bulk channel)
//     --turn BYTES      bytes that a connection may transfer per turn
//     --spin            poll continuously instead of sleeping
//     --sleep           sleep whenever there is no work
//     --threads N       threads per node
#include <csignal>
#include <future>
#include <partita/runtime/blob.hpp>

#include "peers/measured.hpp"
#include "sockets/partita_node.hpp"

namespace partita::bench {
namespace {

struct open_receivers {
    std::uint32_t count = 0;
};
PARTITA_MESSAGE(open_receivers, count)
struct receivers_opened {
    std::vector<actor_id> receivers;
};
PARTITA_MESSAGE(receivers_opened, receivers)
/// The receiver returns the payload in `echoed`.
struct echo {
    blob data;
};
PARTITA_MESSAGE(echo, data)
struct echoed {
    blob data;
};
PARTITA_MESSAGE(echoed, data)
/// The receiver acknowledges it with `bulk_arrived`.
struct bulk {
    blob data;
};
PARTITA_MESSAGE(bulk, data)
struct bulk_arrived {};
PARTITA_MESSAGE(bulk_arrived)

inline constexpr channel bulk_channel{"bulk"};

class receiver {
   public:
    using accepts = messages<echo, bulk>;
    void on_message(context& self, const echo& request) {
        self.send(self.sender(), echoed{request.data});
    }
    void on_message(context& self, const bulk&) { self.send(self.sender(), bulk_arrived{}); }
};

class receiver_factory {
   public:
    using accepts = messages<open_receivers>;
    void on_message(context& self, const open_receivers& request) {
        receivers_opened response;
        for (std::uint32_t index = 0; index < request.count; ++index) {
            response.receivers.push_back(self.spawn<receiver>(""));
        }
        self.reply(self.caller(), response);
    }
};

/// State shared by the senders of one repetition. They all run on one thread.
struct repetition {
    std::size_t running = 0;
    std::size_t acknowledged = 0;
    latencies round_trips;
    std::function<void()> done;
};

class echo_sender {
   public:
    using accepts = messages<echoed>;
    echo_sender(repetition& shared, actor_id destination, blob data, std::size_t count)
        : shared_(shared), destination_(destination), data_(std::move(data)), remaining_(count) {}
    void on_start(context& self) { send(self); }
    void on_message(context& self, const echoed&) {
        shared_.round_trips.add(bench_clock::now() - send_time_);
        if (--remaining_ != 0) return send(self);
        if (--shared_.running == 0) shared_.done();
        self.exit();
    }

   private:
    void send(context& self) {
        send_time_ = bench_clock::now();
        self.send(destination_, echo{data_});
    }
    repetition& shared_;
    actor_id destination_;
    blob data_;
    std::size_t remaining_;
    bench_clock::time_point send_time_;
};

class bulk_sender {
   public:
    using accepts = messages<bulk_arrived>;
    bulk_sender(repetition& shared, actor_id destination, blob data)
        : shared_(shared), destination_(destination), data_(std::move(data)) {}
    void on_start(context& self) {
        self.send(destination_, bulk{data_}, {.channel = bulk_channel});
    }
    void on_message(context& self, const bulk_arrived&) {
        ++shared_.acknowledged;
        if (shared_.running == 0) return self.exit();
        self.send(destination_, bulk{data_}, {.channel = bulk_channel});
    }

   private:
    repetition& shared_;
    actor_id destination_;
    blob data_;
};

struct think {};
PARTITA_MESSAGE(think)

/// Sends pings until the deadline, and pauses for `think_time` after each reply.
class pinger {
   public:
    using accepts = messages<bulk_arrived, think>;
    pinger(repetition& shared, actor_id destination, bench_clock::time_point deadline)
        : shared_(shared), destination_(destination), deadline_(deadline) {}
    void on_start(context& self) { self.send_after(bulk_warmup, think{}); }
    void on_message(context& self, const think&) {
        send_time_ = bench_clock::now();
        self.send(destination_, bulk{data_});
    }
    void on_message(context& self, const bulk_arrived&) {
        shared_.round_trips.add(bench_clock::now() - send_time_);
        if (bench_clock::now() < deadline_) {
            self.send_after(think_time, think{});
            return;
        }
        shared_.running = 0;
        shared_.done();
        self.exit();
    }

   private:
    repetition& shared_;
    actor_id destination_;
    bench_clock::time_point deadline_;
    bench_clock::time_point send_time_;
    blob data_{std::string(ping_bytes, 'p')};
};

std::unique_ptr<socket_node> echo_node(const command& arguments, const std::string& name,
                                       const std::string& listen,
                                       const std::vector<std::string>& contacts,
                                       socket_node::start_function start) {
    socket_node_options options = make_node_options(arguments, name, listen, contacts);
    channel_options default_options;
    default_options.parallelism = static_cast<std::uint32_t>(arguments.option("--parallelism", 1));
    channel_options bulk_options = default_options;
    bulk_options.name = bulk_channel.name;
    // The pinger's own channel needs one connection.
    if (arguments.mode == command::task::hol) default_options.parallelism = 1;
    options.channels = {default_options, bulk_options};
    return open_node(options, std::move(start));
}

void serve(const command& arguments) {
    const auto node = echo_node(arguments, "server", arguments.servers.front().text(), {},
                                [](partita::node& here) { here.spawn<receiver_factory>("desk"); });
    serve_until_stdin_closes();
}

/// The client node and the addresses of its receivers on the server.
class client {
   public:
    explicit client(const command& arguments)
        : arguments_(arguments),
          node_(echo_node(arguments, "client", local_address(arguments) + ":0",
                          {arguments.servers.front().text()}, {})) {}

    void run() {
        for (std::size_t repetition_index = 0; repetition_index < arguments_.repetitions;
             ++repetition_index) {
            open();
            if (arguments_.mode == command::task::echo) {
                echo_once();
            } else {
                hol_once();
            }
        }
    }

   private:
    void open() {
        std::promise<void> ready;
        node_->post([&](partita::node& here) {
            here.spawn_fiber("", [&](fiber_context& self) {
                const auto factory = actor_id::named(node_id("server"), "desk");
                const open_receivers request{static_cast<std::uint32_t>(arguments_.actors + 1)};
                for (;;) {
                    const auto response =
                        self.call<receivers_opened>(factory, request, std::chrono::seconds(1));
                    if (!response) continue;
                    receivers_ = response->receivers;
                    return ready.set_value();
                }
            });
        });
        ready.get_future().wait();
    }

    void echo_once() {
        repetition shared;
        shared.running = arguments_.actors;
        shared.round_trips.reserve(arguments_.actors * arguments_.count);
        const blob data(std::string(arguments_.payload_bytes, 'x'));
        const nanoseconds elapsed = time_until_done(shared, [&](partita::node& here) {
            for (std::size_t actor = 0; actor < arguments_.actors; ++actor) {
                here.spawn<echo_sender>("", shared, receivers_[actor + 1], data, arguments_.count);
            }
        });
        print_echo("partita", arguments_, elapsed, std::move(shared.round_trips));
    }

    void hol_once() {
        const auto shared = std::make_shared<repetition>();
        shared->running = 1;
        const blob data(std::string(arguments_.payload_bytes, 'x'));
        const nanoseconds elapsed = time_until_done(*shared, [&](partita::node& here) {
            for (std::size_t actor = 0; actor < arguments_.actors; ++actor) {
                here.spawn<bulk_sender>("", *shared, receivers_[actor + 1], data);
            }
            const auto deadline =
                bench_clock::now() + bulk_warmup + std::chrono::milliseconds(arguments_.count);
            here.spawn<pinger>("", *shared, receivers_[0], deadline);
        });
        print_hol("partita", arguments_, elapsed, shared->round_trips, shared->acknowledged);
        past_repetitions_.push_back(shared);  // bulk senders may still refer to it
    }

    template <typename Start>
    nanoseconds time_until_done(repetition& shared, const Start& start) {
        std::promise<void> done;
        shared.done = [&] { done.set_value(); };
        const auto start_time = bench_clock::now();
        node_->post(start);
        done.get_future().wait();
        return bench_clock::now() - start_time;
    }

    command arguments_;
    std::vector<std::shared_ptr<repetition>> past_repetitions_;
    std::vector<actor_id> receivers_;
    std::unique_ptr<socket_node> node_;
};

struct ball {
    std::uint64_t remaining = 0;
};
PARTITA_MESSAGE(ball, remaining)

void play(fiber_context& self, std::promise<void>* done) {
    for (;;) {
        const auto message = self.receive<ball>();
        if (message->remaining == 0) {
            if (done != nullptr) done->set_value();
            return;
        }
        self.send(self.sender(), ball{message->remaining - 1});
    }
}

void ping_pong(const command& arguments) {
    const auto node = echo_node(arguments, "local", "127.0.0.1:0", {}, {});
    for (std::size_t index = 0; index < arguments.repetitions; ++index) {
        std::promise<void> done;
        const auto start_time = bench_clock::now();
        node->post([&](partita::node& here) {
            const actor_id first_player =
                here.spawn_fiber("", [&](fiber_context& self) { play(self, &done); });
            here.spawn_fiber("", [&, first_player](fiber_context& self) {
                self.send(first_player, ball{arguments.count});
                play(self, &done);
            });
        });
        done.get_future().wait();
        print_pingpong("partita", arguments, bench_clock::now() - start_time);
    }
}

}  // namespace
}  // namespace partita::bench

int main(int argc, char** argv) {
    using namespace partita::bench;
    std::signal(SIGTERM, [](int) { _exit(0); });
    const std::vector<option_spec> option_specs{
        {"--parallelism"}, {"--turn"}, {"--spin", true}, {"--sleep", true}, {"--threads"}};
    return run_peer(argc, argv, option_specs, [](const command& arguments) {
        switch (arguments.mode) {
            case command::task::serve:
                return serve(arguments);
            case command::task::pingpong:
                return ping_pong(arguments);
            default:
                return client(arguments).run();
        }
    });
}
