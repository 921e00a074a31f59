#include <partita/runtime/socket_node.hpp>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <condition_variable>
#include <future>
#include <thread>

#include <partita/runtime/address.hpp>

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

/// Returns the local address on the route to `other`, or that of `bound` if there is none.
asio::ip::address own_address_towards(const std::string& other, const tcp::endpoint& bound,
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

tl::unexpected<error> invalid(std::string message) {
    return fail(error_code::bad_input, std::move(message));
}

result<void> check(const socket_node_options& options) {
    if (options.threads < 1 || options.threads > threads_max)
        return invalid("a node has 1 to 64 threads");
    if (options.work_threads < 1) return invalid("work_threads is 1 or more");
    if (options.clock && options.threads != 1)
        return invalid("a custom clock needs a node of one thread");
    if (options.limits.frame_bytes_max < 1024 || options.limits.frame_bytes_max > 1 << 30)
        return invalid("frame_bytes_max is 1 KiB to 1 GiB");
    if (options.limits.turn_bytes < 4096) return invalid("turn_bytes is 4 KiB or more");
    if (auto status = check(options.security); !status) return invalid(status.error());
    const detail::node_identity self{options.name, 1, options.advertise, options.role};
    if (auto status = detail::check(self); !status) return status;
    if (auto status = detail::check_name("cluster", options.cluster); !status) return status;
    for (const channel_options& each : options.channels) {
        if (auto status = detail::check_name("channel", each.name); !status) return status;
        const std::string name = "channel '" + each.name + "': ";
        if (each.parallelism < 1 || each.parallelism > 64)
            return invalid(name + "parallelism is 1 to 64");
        if (each.compression < 0 || each.compression > 19)
            return invalid(name + "compression is 0 to 19");
        if (each.causal && options.threads != 1) {
            return invalid(name + "causal order needs a node of one thread, not of " +
                           std::to_string(options.threads));
        }
    }
    return {};
}

}  // namespace

struct socket_node::inside {
    inside(const socket_node_options& options, std::optional<detail::tls_context> tls)
        : group(options, std::move(tls)) {}

    [[nodiscard]] result<void> open_storage() {
        const socket_node_options& options = group.options;
        detail::receipt_function on_receipt;
        // With a custom clock, a batch takes the same time as in simulation.
        if (!options.clock) on_receipt = std::bind_front(&inside::deliver_receipt, this);
        auto storage = detail::open_storage(options.storage_directory, std::move(on_receipt),
                                            options.disk_failed, options.before_sync);
        if (!storage) return tl::unexpected(storage.error());
        group.storage = std::move(*storage);
        if (options.storage_directory.empty() || options.incarnation != 0) return {};
        return group.store_incarnation_in(options.storage_directory);
    }

    void deliver_receipt(envelope_ptr receipt, std::optional<disk_error> error) {
        node_thread& home = *group.threads.at(receipt->destination.thread());
        const auto shared = std::make_shared<envelope_ptr>(std::move(receipt));
        home.post_action([shared, error](running_node& local) {
            conclude(**shared, error);
            local.deliver_timer(std::move(*shared));
        });
    }

    [[nodiscard]] tl::expected<void, socket_error> listen() {
        const auto address = parse_address(group.options.listen);
        if (!address) return tl::unexpected("listen: " + address.error());
        boost::system::error_code error;
        asio::io_context& io = group.first_thread().io();
        const auto endpoints =
            tcp::resolver(io).resolve(address->host, address->port, tcp::resolver::passive, error);
        const auto failed = [&](const char* verb) {
            return tl::unexpected(std::string("cannot ") + verb + " " + group.options.listen +
                                  ": " + error.message());
        };
        if (error || endpoints.empty()) return failed("resolve");
        const tcp::endpoint endpoint = endpoints.begin()->endpoint();
        acceptor.emplace(io);
        acceptor->open(endpoint.protocol(), error);
        if (error) return failed("listen on");
        acceptor->set_option(tcp::acceptor::reuse_address(true), error);
        acceptor->bind(endpoint, error);
        if (!error) acceptor->listen(asio::socket_base::max_listen_connections, error);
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

    void accept_next() {
        node_thread& thread = *group.threads[next++ % group.threads.size()];
        acceptor->async_accept(thread.io(), [this, &thread](const boost::system::error_code& error,
                                                            tcp::socket socket) {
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

    void accepted(tcp::socket socket, node_thread& thread) {
        boost::system::error_code error;
        const tcp::endpoint peer = socket.remote_endpoint(error);
        if (error) return void(++group.counters.refused);  // already disconnected
        const std::uint64_t number = group.on_accepted(source_of(peer.address()), thread.number());
        const auto shared = std::make_shared<tcp::socket>(std::move(socket));
        asio::post(thread.io(), [&thread, shared, number] {
            thread.inbound().accept(std::move(*shared), number);
        });
    }

    [[nodiscard]] tl::expected<void, socket_error> start(const start_function& begin) {
        std::promise<std::string> startup;
        std::future<std::string> answer = startup.get_future();
        const auto start_application = [&](node& local) {
            std::string error;
            try {
                if (begin) begin(local);
            } catch (const std::exception& cause) {
                error = std::string("the application does not start: ") + cause.what();
            }
            startup.set_value(error);
        };
        for (const auto& each : group.threads) {
            const start_function action = each->is_first() ? start_application : start_function();
            running.emplace_back(&node_thread::run, each.get(), action);
        }
        if (std::string error = answer.get(); !error.empty()) return tl::unexpected(error);
        pause.emplace(group.first_thread().io());
        asio::post(group.first_thread().io(), [this] { accept_next(); });
        return {};
    }

    /// Runs `action` on that thread and waits. Returns false if the node stopped first; the action
    /// then never runs, because it may refer to variables of the caller.
    bool run_on(node_thread& thread, const std::function<void(node&)>& action) {
        const auto promise = std::make_shared<std::promise<void>>();
        std::future<void> future = promise->get_future();
        const auto claimed = std::make_shared<std::atomic<bool>>(false);
        thread.post_action([action, promise, claimed](node& local) {
            if (claimed->exchange(true)) return;
            action(local);
            promise->set_value();
        });
        while (future.wait_for(std::chrono::milliseconds(50)) != std::future_status::ready) {
            const std::lock_guard guard(mutex);
            if (stopped && !claimed->exchange(true)) return false;
        }
        return true;
    }

    detail::node_group group;
    std::optional<tcp::acceptor> acceptor;
    std::optional<asio::steady_timer> pause;
    std::vector<std::thread> running;
    std::size_t next = 0;  // thread for the next connection
    std::mutex mutex;      // guards `stopped`
    std::condition_variable changed;
    bool stopped = false;
};

socket_node::socket_node(std::unique_ptr<inside> state) : inside_(std::move(state)) {}

tl::expected<std::unique_ptr<socket_node>, socket_error> socket_node::open(
    const socket_node_options& options,
    // NOLINTNEXTLINE(performance-unnecessary-value-param): a released signature
    start_function start) {
    auto tls = check(options).and_then([&] { return detail::load_tls(options.security); });
    if (!tls) return tl::unexpected(tls.error().message);
    auto state = std::make_unique<inside>(options, std::move(*tls));
    if (auto status = state->open_storage(); !status) return tl::unexpected(status.error().message);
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
    for (const auto& each : inside_->group.threads) each->clear_inbox();
    inside_->group.log_losses();
}

node_id socket_node::id() const { return inside_->group.self.id; }
const peer_spec& socket_node::self() const { return inside_->group.self; }

void socket_node::post(std::function<void(node&)> action) { post_to(0, std::move(action)); }

void socket_node::post_to(std::size_t thread, std::function<void(node&)> action) {
    inside_->group.threads.at(thread)->post_action(std::move(action));
}

bool socket_node::run(const std::function<void(node&)>& action) {
    return inside_->run_on(inside_->group.first_thread(), action);
}

socket_node::pending_work socket_node::pending() {
    pending_work sum;
    for (const auto& each : inside_->group.threads) {
        const auto add = [&](node&) {
            sum.timers += each->timers_pending();
            sum.messages += each->messages_pending();
            sum.delayed += each->delayed_pending();
        };
        if (!inside_->run_on(*each, add)) return {};
    }
    return sum;
}

void socket_node::connect(const peer_spec& peer) {
    inside_->group.first_thread().post_to_links([peer](auto& links) { links.connect({}, peer); });
}

void socket_node::introduce(const peer_spec& peer) {
    inside_->group.first_thread().post_to_links([peer](auto& links) { links.set_address(peer); });
}

void socket_node::flush() { inside_->group.first_thread().flush_all(); }

bool socket_node::is_acknowledged(std::size_t thread) const {
    return inside_->group.threads.at(thread)->outbound().is_acknowledged();
}

void socket_node::wait() {
    std::unique_lock guard(inside_->mutex);
    inside_->changed.wait(guard, [this] { return inside_->stopped; });
}

void socket_node::stop() {
    const std::lock_guard guard(inside_->mutex);
    inside_->stopped = true;
    inside_->changed.notify_all();
}

socket_node::counters socket_node::count() const {
    const auto& source = inside_->group.counters;
    counters sum{.connections = source.connections,
                 .accepted = source.accepted,
                 .refused = source.refused,
                 .malformed = source.malformed,
                 .messages_shed = source.messages_shed,
                 .losses = inside_->group.losses()};
    for (const auto& each : inside_->group.threads) {
        sum.messages_sent += each->counters.messages_sent.value();
        sum.messages_received += each->counters.messages_received.value();
        sum.queued_bytes += each->counters.queued_bytes.value();
    }
    return sum;
}

}  // namespace partita
