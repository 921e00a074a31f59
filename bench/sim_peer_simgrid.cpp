#include <benchmark/benchmark.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <fstream>
#include <functional>
#include <random>
#include <simgrid/s4u.hpp>
#include <string>
#include <vector>

// Measures messages between actors in SimGrid, with its fastest network model (Constant, which has
// no links) and with its default model. Does not use Partita. Each measurement runs in a separate
// process because SimGrid allows one engine per process.

namespace {

namespace s4u = simgrid::s4u;

enum class network { constant, links };

constexpr double message_bytes = 64;
int token = 1;

std::vector<s4u::Host*> make_hosts(int count, network model) {
    auto* const zone =
        model == network::constant ? s4u::create_empty_zone("zone") : s4u::create_full_zone("zone");
    std::vector<s4u::Host*> hosts;
    for (int host = 0; host < count; ++host) {
        hosts.push_back(zone->create_host("h" + std::to_string(host), 1e9));
    }
    if (model == network::links) {
        s4u::Link* const link = zone->create_link("bus", 125e9)->set_latency(1e-3);
        link->set_sharing_policy(s4u::Link::SharingPolicy::FATPIPE)->seal();
        for (int first = 0; first < count; ++first) {
            for (int second = first + 1; second < count; ++second) {
                zone->add_route(hosts[static_cast<std::size_t>(first)]->get_netpoint(),
                                hosts[static_cast<std::size_t>(second)]->get_netpoint(), nullptr,
                                nullptr, {s4u::LinkInRoute(link)}, true);
            }
        }
    }
    zone->seal();
    return hosts;
}

void make_ping_pong(network model, int messages) {
    const auto hosts = make_hosts(2, model);
    auto* const first = s4u::Mailbox::by_name("one");
    auto* const second = s4u::Mailbox::by_name("other");
    s4u::Actor::create("one", hosts[0], [=] {
        for (int sent_count = 0; sent_count < messages / 2; ++sent_count) {
            second->put(&token, message_bytes);
            first->get<int>();
        }
    });
    s4u::Actor::create("other", hosts[1], [=] {
        for (int received_count = 0; received_count < messages / 2; ++received_count) {
            second->get<int>();
            first->put(&token, message_bytes);
        }
    });
}

void make_all_to_all(network model, int actors, int rounds) {
    const auto hosts = make_hosts(actors, model);
    std::vector<s4u::Mailbox*> mailboxes;
    for (int actor = 0; actor < actors; ++actor) {
        mailboxes.push_back(s4u::Mailbox::by_name("m" + std::to_string(actor)));
    }
    for (std::size_t self = 0; self < mailboxes.size(); ++self) {
        s4u::Actor::create("actor", hosts[self], [=] {
            mailboxes[self]->set_receiver(s4u::Actor::self());
            for (int round = 0; round < rounds; ++round) {
                for (std::size_t destination = 0; destination < mailboxes.size(); ++destination) {
                    if (destination != self)
                        mailboxes[destination]->put_init(&token, message_bytes)->detach();
                }
                for (std::size_t received_count = 1; received_count < mailboxes.size();
                     ++received_count)
                    mailboxes[self]->get<int>();
            }
        });
    }
}

/// Creates the workload of walks.hpp.
void make_walks(network model, int actors, int messages) {
    const auto hosts = make_hosts(actors, model);
    std::vector<s4u::Mailbox*> mailboxes;
    for (int actor = 0; actor < actors; ++actor)
        mailboxes.push_back(s4u::Mailbox::by_name("m" + std::to_string(actor)));
    auto* const remaining = new int(messages);
    for (std::size_t self = 0; self < mailboxes.size(); ++self) {
        s4u::Actor::create("actor", hosts[self], [=] {
            mailboxes[self]->set_receiver(s4u::Actor::self());
            std::minstd_rand random(static_cast<unsigned>(self + 1));
            std::array<s4u::Mailbox*, 5> neighbours{};
            for (auto& neighbour : neighbours) neighbour = mailboxes[random() % mailboxes.size()];
            const auto forward_walk = [&] {
                neighbours[random() % 5]->put_init(&token, message_bytes)->detach();
            };
            forward_walk();
            for (;;) {
                mailboxes[self]->get<int>();
                if (--*remaining <= 0) return s4u::Actor::kill_all();  // kills all other actors
                forward_walk();
            }
        });
    }
}

struct measurement {
    double seconds = 0;
    double bytes = 0;  ///< growth of resident memory during the run
};

double resident_bytes() {
    std::ifstream sizes("/proc/self/statm");
    double total = 0;
    double resident = 0;
    sizes >> total >> resident;
    return resident * static_cast<double>(sysconf(_SC_PAGESIZE));
}

double run_engine(network model, const std::function<void()>& create_actors) {
    std::vector<std::string> arguments{"peer", "--log=root.thres:error",
                                       "--cfg=contexts/stack-size:64"};
    if (model == network::constant) arguments.emplace_back("--cfg=network/model:Constant");
    std::vector<char*> pointers;
    for (std::string& argument : arguments) pointers.push_back(argument.data());
    int count = static_cast<int>(pointers.size());
    s4u::Engine engine(&count, pointers.data());
    create_actors();
    const std::clock_t start = std::clock();
    engine.run();
    return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
}

/// Returns the processor time and memory of one run, or zeros if its process died.
measurement measure_in_child(network model, const std::function<void()>& create_actors) {
    int pipe_ends[2];
    if (pipe(pipe_ends) != 0) return {};
    const pid_t child = fork();
    if (child == 0) {
        measurement result;
        const double baseline_bytes = resident_bytes();
        result.seconds = run_engine(model, create_actors);
        result.bytes = resident_bytes() - baseline_bytes;
        const bool write_succeeded = write(pipe_ends[1], &result, sizeof result) == sizeof result;
        _exit(write_succeeded ? 0 : 1);
    }
    close(pipe_ends[1]);
    measurement result;
    if (read(pipe_ends[0], &result, sizeof result) != sizeof result) result = {};
    close(pipe_ends[0]);
    if (child > 0) waitpid(child, nullptr, 0);
    return result;
}

void measure(benchmark::State& state, network model, int messages, int actors,
             const std::function<void()>& create_actors) {
    for (auto iteration : state) {
        const measurement result = measure_in_child(model, create_actors);
        if (result.seconds == 0) return state.SkipWithError("the simulation's process died");
        state.SetIterationTime(result.seconds);
        state.counters["bytes_per_actor"] = result.bytes / actors;
    }
    state.SetItemsProcessed(state.iterations() * messages);
}

void ping_pong(benchmark::State& state, network model) {
    constexpr int messages = 40'000;
    measure(state, model, messages, 2, [=] { make_ping_pong(model, messages); });
}
void all_to_all(benchmark::State& state, network model) {
    const int actors = static_cast<int>(state.range(0));
    const int messages_per_round = actors * (actors - 1);
    const int rounds = std::max(40'000 / messages_per_round, 2);
    measure(state, model, rounds * messages_per_round, actors,
            [=] { make_all_to_all(model, actors, rounds); });
}

void constant_walks(benchmark::State& state) {
    constexpr int messages = 200'000;
    const int actors = static_cast<int>(state.range(0));
    measure(state, network::constant, messages, actors,
            [=] { make_walks(network::constant, actors, messages); });
}

void constant_ping_pong(benchmark::State& state) { ping_pong(state, network::constant); }
void constant_all_to_all(benchmark::State& state) { all_to_all(state, network::constant); }
void default_ping_pong(benchmark::State& state) { ping_pong(state, network::links); }
void default_all_to_all(benchmark::State& state) { all_to_all(state, network::links); }

BENCHMARK(constant_ping_pong)->UseManualTime();
BENCHMARK(constant_all_to_all)->ArgName("actors")->Arg(3)->Arg(16)->Arg(64)->UseManualTime();
BENCHMARK(constant_walks)->ArgName("actors")->Arg(1'000)->Arg(10'000)->UseManualTime();
BENCHMARK(default_ping_pong)->UseManualTime();
BENCHMARK(default_all_to_all)->ArgName("actors")->Arg(3)->Arg(16)->UseManualTime();

}  // namespace
