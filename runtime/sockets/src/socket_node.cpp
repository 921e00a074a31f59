#include <partita/runtime/socket_node.hpp>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <condition_variable>
#include <future>
#include <thread>

#include "address.hpp"
#include "node_group.hpp"
#include "node_thread.hpp"
#include "storage/file_storage.hpp"

namespace partita {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using detail::node_thread;

constexpr std::size_t threads_max = 64;
constexpr duration accept_pause{std::chrono::milliseconds(100)};

/// Identifies the client behind an address. In IPv6, one client owns a whole /64.
std::string source_of(const asio::ip::address& address) {
    if (!address.is_v6() || address.to_v6().is_v4_mapped()) return address.to_string();
    auto bytes = address.to_v6().to_bytes();
    std::fill(bytes.begin() + 8, bytes.end(), std::uint8_t{0});
    return asio::ip::address_v6(bytes).to_string();
}

tl::expected<void, socket_error> check_channels(const socket_node_options& options) {
    for (const channel_options& each : options.channels) {
        if (auto status = detail::check_name("channel", each.name); !status)
            return tl::unexpected(status.error().message);
        const std::string name = "channel '" + each.name + "': ";
        if (each.parallelism < 1 || each.parallelism > 64) {
            return tl::unexpected(name + "parallelism is 1 to 64");
        }
        if (each.compression < 0 || each.compression > 19) {
            return tl::unexpected(name + "compression is 0 to 19");
        }
        if (each.causal && options.threads != 1) {
            return tl::unexpected(name + "causal order needs a node of one thread, not of " +
                                  std::to_string(options.threads));
        }
    }
    return {};
}

tl::expected<void, socket_error> check(const socket_node_options& options) {
    if (options.threads < 1 || options.threads > threads_max) {
        return tl::unexpected<socket_error>("a node has 1 to 64 threads");
    }
    if (options.clock && options.threads != 1) {
        return tl::unexpected<socket_error>("a custom clock needs a node of one thread");
    }
    constexpr std::size_t frame_bytes_most = std::size_t{1} << 30;
    if (options.limits.frame_bytes_max < 1024 ||
        options.limits.frame_bytes_max > frame_bytes_most) {
        return tl::unexpected<socket_error>("frame_bytes_max is 1 KiB to 1 GiB");
    }
    if (options.limits.turn_bytes < 4096) {
        return tl::unexpected<socket_error>("turn_bytes is 4 KiB or more");
    }
    if (auto status = check(options.security); !status) return status;
    const detail::node_identity self{options.name, 1, options.advertise, options.role};
    if (auto status = detail::check(self); !status) return tl::unexpected(status.error().message);
    if (auto status = detail::check_name("cluster", options.cluster); !status)
        return tl::unexpected(status.error().message);
    return check_channels(options);
}

}  // namespace

struct socket_node::inside {
    inside(const socket_node_options& options, std::optional<detail::tls_context> tls)
        : group(options, std::move(tls)) {}

    [[nodiscard]] tl::expected<void, socket_error> listen();
    [[nodiscard]] tl::expected<void, socket_error> start(const start_function&);
    void accept_next();
    void accepted(tcp::socket, node_thread&);
    void stop();

    detail::node_group group;
    std::optional<tcp::acceptor> acceptor;
    std::optional<asio::steady_timer> pause;
    std::vector<std::thread> running;
    std::size_t next = 0;  // thread for the next connection
    std::mutex mutex;
    std::condition_variable changed;
    bool stopped = false;
};

/// Returns the local address on the route to `other`, or that of `bound` if there is none.
static asio::ip::address own_address_towards(const std::string& other, const tcp::endpoint& bound,
                                             asio::io_context& io) {
    using asio::ip::udp;
    const auto address = parse_address(other);
    if (!address) return bound.address();
    boost::system::error_code error;
    udp::resolver resolver(io);
    const auto endpoints = bound.protocol() == tcp::v4()
                               ? resolver.resolve(udp::v4(), address->host, address->port, error)
                               : resolver.resolve(address->host, address->port, error);
    if (error || endpoints.empty()) return bound.address();
    udp::socket probe(io);  // a UDP connect sends no packets
    probe.connect(endpoints.begin()->endpoint(), error);
    const udp::endpoint local = error ? udp::endpoint() : probe.local_endpoint(error);
    return error ? bound.address() : local.address();
}

tl::expected<void, socket_error> socket_node::inside::listen() {
    const auto address = parse_address(group.options.listen);
    if (!address) return tl::unexpected("listen: " + address.error());
    boost::system::error_code error;
    asio::io_context& io = group.threads.front()->io();
    const auto endpoints =
        tcp::resolver(io).resolve(address->host, address->port, tcp::resolver::passive, error);
    const auto failed = [&](const char* verb) {
        return tl::unexpected(std::string("cannot ") + verb + " " + group.options.listen + ": " +
                              error.message());
    };
    if (error || endpoints.empty()) return failed("resolve");
    const tcp::endpoint endpoint = endpoints.begin()->endpoint();
    acceptor.emplace(io);
    acceptor->open(endpoint.protocol(), error);
    if (error) return failed("listen on");
    acceptor->set_option(tcp::acceptor::reuse_address(true), error);
    acceptor->bind(endpoint, error);
    if (error) return failed("listen on");
    acceptor->listen(asio::socket_base::max_listen_connections, error);
    if (error) return failed("listen on");
    group.self.address = group.options.advertise;
    if (!group.self.address.empty()) return {};
    const tcp::endpoint bound = acceptor->local_endpoint(error);
    const asio::ip::address own = bound.address().is_unspecified()
                                      ? own_address_towards(group.options.towards, bound, io)
                                      : bound.address();
    group.self.address = to_text(socket_address{own.to_string(), std::to_string(bound.port())});
    return {};
}

void socket_node::inside::accept_next() {
    node_thread& thread = *group.threads[next++ % group.threads.size()];
    acceptor->async_accept(
        thread.io(), [this, &thread](const boost::system::error_code& error, tcp::socket socket) {
            if (error == asio::error::operation_aborted) return;
            if (!error) {
                accepted(std::move(socket), thread);
                return accept_next();
            }
            // Probably out of file descriptors, which is temporary.
            group.log("cannot accept: " + error.message());
            pause->expires_after(accept_pause);
            pause->async_wait([this](const boost::system::error_code& cancelled) {
                if (!cancelled) accept_next();
            });
        });
}

void socket_node::inside::accepted(tcp::socket socket, node_thread& thread) {
    boost::system::error_code error;
    const tcp::endpoint peer = socket.remote_endpoint(error);
    if (error) return void(++group.counters.refused);  // already disconnected
    const std::uint64_t number =
        group.admit_unauthenticated(source_of(peer.address()), thread.number());
    const auto shared = std::make_shared<tcp::socket>(std::move(socket));
    asio::post(thread.io(),
               [&thread, shared, number] { thread.inbound().accept(std::move(*shared), number); });
}

tl::expected<void, socket_error> socket_node::inside::start(const start_function& begin) {
    std::promise<std::string> startup;
    std::future<std::string> answer = startup.get_future();
    for (const auto& each : group.threads) {
        const bool first = each->number() == 0;
        running.emplace_back([&, first, thread = each.get()] {
            thread->run([&, first](node& local) {
                if (!first) return;
                std::string trouble;
                try {
                    if (begin) begin(local);
                } catch (const std::exception& error) {
                    trouble = std::string("the application does not start: ") + error.what();
                }
                startup.set_value(trouble);
            });
        });
    }
    if (std::string trouble = answer.get(); !trouble.empty()) return tl::unexpected(trouble);
    pause.emplace(group.threads.front()->io());
    asio::post(group.threads.front()->io(), [this] { accept_next(); });
    return {};
}

void socket_node::inside::stop() {
    {
        const std::lock_guard guard(mutex);
        if (std::exchange(stopped, true)) return;
    }
    changed.notify_all();
}

socket_node::socket_node(std::unique_ptr<inside> state) : inside_(std::move(state)) {}

tl::expected<std::unique_ptr<socket_node>, socket_error> socket_node::open(
    const socket_node_options& options, start_function start) {
    if (auto status = check(options); !status) return tl::unexpected(status.error());
    std::optional<detail::tls_context> tls;
    if (options.security.tls) {
        auto tls_state = detail::tls_context::load(*options.security.tls);
        if (!tls_state) return tl::unexpected(tls_state.error().message);
        tls.emplace(std::move(*tls_state));
    }
    auto state = std::make_unique<inside>(options, std::move(tls));
    detail::receipt_function on_receipt;
    // With a custom clock, a batch takes the same time as in simulation.
    if (!options.clock) {
        on_receipt = [&group = state->group](envelope_ptr receipt,
                                             std::optional<disk_error> error) {
            node_thread& home = *group.threads.at(receipt->destination.thread());
            const auto shared = std::make_shared<envelope_ptr>(std::move(receipt));
            home.post_action([shared, error](running_node& local) {
                conclude(**shared, error);
                local.deliver_timer(std::move(*shared));
            });
        };
    }
    auto storage = detail::open_storage(options.storage_directory, std::move(on_receipt),
                                        options.disk_failed, options.before_sync);
    if (!storage) return tl::unexpected(storage.error().message);
    state->group.storage = std::move(*storage);
    if (!options.storage_directory.empty() && options.incarnation == 0) {
        if (auto status = state->group.store_incarnation_in(options.storage_directory); !status)
            return tl::unexpected(status.error().message);
    }
    for (std::uint32_t number = 0; number < options.threads; ++number) {
        state->group.threads.push_back(std::make_unique<node_thread>(state->group, number));
    }
    if (auto status = state->listen(); !status) return tl::unexpected(status.error());
    std::unique_ptr<socket_node> node(new socket_node(std::move(state)));
    if (auto status = node->inside_->start(start); !status) return tl::unexpected(status.error());
    return node;
}

socket_node::~socket_node() {
    stop();
    for (const auto& each : inside_->group.threads) each->stop();
    for (std::thread& each : inside_->running) each.join();
    inside_->group.storage.reset();  // its writer thread posts to the node threads
}

node_id socket_node::id() const { return inside_->group.self.id; }
const peer_spec& socket_node::self() const { return inside_->group.self; }

void socket_node::post(std::function<void(node&)> action) {
    inside_->group.threads.front()->post_action(std::move(action));
}

void socket_node::post_to(std::size_t thread, std::function<void(node&)> action) {
    inside_->group.threads.at(thread)->post_action(std::move(action));
}

namespace {

/// Runs `action` on that thread and waits. Returns false if the node stopped first; the action
/// then never runs, because it may refer to variables of the caller.
bool run_on(node_thread& thread, const std::function<void(node&)>& action,
            const std::function<bool()>& stopped) {
    const auto promise = std::make_shared<std::promise<void>>();
    std::future<void> future = promise->get_future();
    const auto claimed = std::make_shared<std::atomic<bool>>(false);
    thread.post_action([action, promise, claimed](node& local) {
        if (claimed->exchange(true)) return;
        action(local);
        promise->set_value();
    });
    for (;;) {
        constexpr auto interval = std::chrono::milliseconds(50);
        if (future.wait_for(interval) == std::future_status::ready) return true;
        if (stopped() && !claimed->exchange(true)) return false;
    }
}

}  // namespace

bool socket_node::run(const std::function<void(node&)>& action) {
    return run_on(*inside_->group.threads.front(), action, [this] {
        const std::lock_guard guard(inside_->mutex);
        return inside_->stopped;
    });
}

socket_node::pending_work socket_node::pending() {
    const auto sum = std::make_shared<pending_work>();
    for (const auto& each : inside_->group.threads) {
        const auto add = [sum, thread = each.get()](node&) {
            sum->timers += thread->timers_pending();
            sum->messages += thread->messages_pending();
        };
        const bool added = run_on(*each, add, [this] {
            const std::lock_guard guard(inside_->mutex);
            return inside_->stopped;
        });
        if (!added) return {};
    }
    return *sum;
}

void socket_node::connect(const peer_spec& peer) {
    node_thread* const first = inside_->group.threads.front().get();
    first->post_to_peers([peer](detail::outbound_links& peers) { peers.connect({}, peer); });
}

void socket_node::introduce(const peer_spec& peer) {
    node_thread* const first = inside_->group.threads.front().get();
    first->post_to_peers([peer](detail::outbound_links& peers) { peers.know(peer); });
}

void socket_node::flush() { inside_->group.threads.front()->flush_all(); }

void socket_node::wait() {
    std::unique_lock guard(inside_->mutex);
    inside_->changed.wait(guard, [this] { return inside_->stopped; });
}

void socket_node::stop() { inside_->stop(); }

socket_node::counters socket_node::count() const {
    const auto& source = inside_->group.counters;
    counters snapshot;
    snapshot.connections = source.connections;
    snapshot.accepted = source.accepted;
    snapshot.refused = source.refused;
    snapshot.malformed = source.malformed;
    snapshot.messages_sent = source.messages_sent;
    snapshot.messages_received = source.messages_received;
    snapshot.messages_shed = source.messages_shed;
    snapshot.queued_bytes = source.queued_bytes;
    return snapshot;
}

}  // namespace partita
