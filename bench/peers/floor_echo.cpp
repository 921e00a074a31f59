// The floor for any actor runtime: the two-node workload on bare sockets. Each side has one thread,
// one epoll instance and K connections. An actor is only a counter and a timestamp; there is no
// mailbox, scheduler, addressing or codec.
//     --connections K   actor i uses connection i modulo K (default 1); in hol, the pinger uses the
//                       first connection and bulk actors use the others, if there are any
//     --turn BYTES      bytes that a connection may transfer per turn (default 1 MiB)
//     --spin            poll continuously instead of sleeping
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "floor_loop.hpp"

namespace partita::bench {
namespace {

constexpr std::size_t default_turn_bytes = 1u << 20;

sockaddr_in server_address(const command& arguments) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(arguments.port);
    if (inet_pton(AF_INET, arguments.address.c_str(), &address.sin_addr) != 1) {
        throw bad_command("'" + arguments.address + "': expected an IPv4 address");
    }
    return address;
}

void configure_socket(int descriptor) {
    const int enabled = 1;
    setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
    fcntl(descriptor, F_SETFL, O_NONBLOCK);
}

int listening_socket(const command& arguments) {
    const sockaddr_in address = server_address(arguments);
    const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int enabled = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled);
    if (bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
        listen(listener, SOMAXCONN) != 0) {
        throw std::runtime_error("cannot listen: " + std::string(std::strerror(errno)));
    }
    fcntl(listener, F_SETFL, O_NONBLOCK);
    return listener;
}

int connected_socket(const command& arguments) {
    const sockaddr_in address = server_address(arguments);
    const int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
        throw std::runtime_error("cannot connect: " + std::string(std::strerror(errno)));
    }
    configure_socket(descriptor);
    return descriptor;
}

void serve(const command& arguments) {
    floor_loop loop(arguments.option("--turn", default_turn_bytes),
                    arguments.option("--spin", 0) != 0);
    loop.on_frame([](floor_connection& connection, floor_connection::received_frame received) {
        frame header = received.header;
        if (header.wants_echo == 0) header.length = 0;
        if (header.wants_echo != 0 && received.owned) {
            connection.send(header, std::move(received.owned));
        } else {
            connection.send(header, received.bytes);
        }
    });
    const int listener = listening_socket(arguments);
    loop.watch(listener, [&] {
        for (int accepted = 0;
             (accepted = accept4(listener, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
            configure_socket(accepted);
            loop.add(accepted);
        }
    });
    bool stdin_closed = false;
    const auto read_stdin = [&] {
        char ignored[256];
        stdin_closed = read(STDIN_FILENO, ignored, sizeof ignored) <= 0;
    };
    if (!loop.watch(STDIN_FILENO, read_stdin)) throw std::runtime_error("stdin is not a pipe");
    std::puts("ready");
    std::fflush(stdout);
    while (!stdin_closed) loop.turn();
    close(listener);
}

class client {
   public:
    explicit client(const command& arguments)
        : arguments_(arguments),
          loop_(arguments.option("--turn", default_turn_bytes), arguments.option("--spin", 0) != 0),
          payload_(std::max(arguments.payload_bytes, ping_bytes), '\7') {
        const std::size_t connection_count =
            std::max<std::size_t>(arguments.option("--connections", 1), 1);
        while (connections_.size() < connection_count) {
            connections_.push_back(&loop_.add(connected_socket(arguments)));
        }
    }

    void echo() {
        std::vector<std::size_t> remaining(arguments_.actors, arguments_.count);
        std::vector<bench_clock::time_point> send_times(arguments_.actors);
        std::size_t running = arguments_.count == 0 ? 0 : arguments_.actors;
        latencies round_trips;
        round_trips.reserve(arguments_.actors * arguments_.count);
        const auto send = [&](std::uint32_t actor) {
            send_times[actor] = bench_clock::now();
            connections_[actor % connections_.size()]->send(
                {static_cast<std::uint32_t>(arguments_.payload_bytes), actor, 1}, payload_.data());
        };
        loop_.on_frame([&](floor_connection&, const floor_connection::received_frame& received) {
            const std::uint32_t actor = received.header.actor;
            round_trips.add(bench_clock::now() - send_times[actor]);
            if (--remaining[actor] > 0) {
                send(actor);
            } else {
                --running;
            }
        });
        const auto start = bench_clock::now();
        for (std::uint32_t actor = 0; running > 0 && actor < arguments_.actors; ++actor)
            send(actor);
        while (running > 0) turn();
        print_echo("floor", arguments_, bench_clock::now() - start, std::move(round_trips));
    }

    /// Actor 0 is the pinger. The other actors send bulk messages.
    void head_of_line() {
        latencies pings;
        std::size_t outstanding = 0;
        std::size_t acknowledged = 0;
        bool pinging = false;
        bool stopping = false;
        auto next_ping = bench_clock::now() + bulk_warmup;
        const auto start = next_ping;
        const auto end = start + std::chrono::milliseconds(arguments_.count);
        auto ping_time = start;
        loop_.on_frame([&](floor_connection&, const floor_connection::received_frame& received) {
            if (received.header.actor == 0) {
                pinging = false;
                const auto now = bench_clock::now();
                pings.add(now - ping_time);
                next_ping = now + think_time;
                return;
            }
            --outstanding;
            if (const auto now = bench_clock::now(); now >= start && now < end) ++acknowledged;
            if (!stopping) send_bulk(received.header.actor, outstanding);
        });
        for (std::uint32_t actor = 1; actor <= arguments_.actors; ++actor) {
            send_bulk(actor, outstanding);
        }
        for (auto now = bench_clock::now(); now < end || pinging; now = bench_clock::now()) {
            if (!pinging && now >= next_ping) {
                pinging = true;
                ping_time = now;
                connections_[0]->send({ping_bytes, 0, 0}, payload_.data());
            }
            turn(pinging ? end - now + bulk_warmup : next_ping - now);
        }
        stopping = true;
        while (outstanding > 0) turn();
        print_hol("floor", arguments_, end - start, std::move(pings), acknowledged);
    }

   private:
    void send_bulk(std::uint32_t actor, std::size_t& outstanding) {
        const std::size_t bulk_connections = connections_.size() - 1;
        const std::size_t index = bulk_connections == 0 ? 0 : 1 + (actor - 1) % bulk_connections;
        connections_[index]->send({static_cast<std::uint32_t>(arguments_.payload_bytes), actor, 0},
                                  payload_.data());
        ++outstanding;
    }
    void turn(std::optional<nanoseconds> wait_max = std::nullopt) {
        if (wait_max) wait_max = std::max(*wait_max, nanoseconds(0));
        if (loop_.turn(wait_max) > 0) throw std::runtime_error("the server closed the connection");
    }

    const command& arguments_;
    floor_loop loop_;
    std::vector<char> payload_;
    std::vector<floor_connection*> connections_;
};

void run(const command& arguments) {
    if (arguments.mode == command::task::serve) return serve(arguments);
    if (arguments.mode == command::task::pingpong) throw bad_command("the floor has no pingpong");
    client load(arguments);
    for (std::size_t repetition = 0; repetition < arguments.repetitions; ++repetition) {
        if (arguments.mode == command::task::echo) {
            load.echo();
        } else {
            load.head_of_line();
        }
    }
}

}  // namespace
}  // namespace partita::bench

int main(int argc, char** argv) {
    using namespace partita::bench;
    return run_peer(argc, argv, {{"--connections"}, {"--turn"}, {"--spin", true}}, run);
}
