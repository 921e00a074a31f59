#include <partita/runtime/client.hpp>

#include <openssl/rand.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <optional>

#include <partita/runtime/socket_node.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include "address.hpp"
#include "connection.hpp"
#include "protocol/tls.hpp"

namespace partita {

namespace asio = boost::asio;
using detail::connection;

/// Runs the event loop only during calls.
class client::inside final : private connection::owner {
   public:
    explicit inside(const client_options& options) : options_(options) {}
    ~inside() override {
        if (connection_) connection_->abandon(true);
    }

    [[nodiscard]] result<void> open() {
        if (const auto status = check(options_.security); !status)
            return tl::unexpected(status.error());
        for (const auto& [kind, name] :
             {std::pair("guest", &options_.name), std::pair("cluster", &options_.cluster)}) {
            if (auto status = detail::check_name(kind, *name); !status)
                return tl::unexpected(status.error().message);
        }
        if (options_.security.tls) {
            auto tls = detail::tls_context::load(*options_.security.tls);
            if (!tls) return tl::unexpected(tls.error().message);
            tls_.emplace(std::move(*tls));
        }
        const auto address = parse_address(options_.address);
        if (!address) return tl::unexpected(address.error());
        const auto deadline = std::chrono::steady_clock::now() + options_.connect_max;
        auto socket = connect(*address, deadline);
        if (!socket) return tl::unexpected(socket.error());
        greet(std::move(*socket));
        io_.restart();
        while (!ready_ && error_.empty() && io_.run_one_until(deadline) != 0) {
        }
        if (ready_) return {};
        return tl::unexpected(options_.address + ": " + (error_.empty() ? "no answer" : error_));
    }

    [[nodiscard]] bool is_connected() {
        io_.restart();
        io_.poll();
        return error_.empty();
    }

    [[nodiscard]] result<envelope_ptr> ask(const message_type& type, payload content,
                                           duration timeout) {
        if (!error_.empty()) return tl::unexpected(error_);
        envelope_ptr request = envelopes_.make();
        request->type = &type;
        request->payload = std::move(content);
        request->correlation = ++request_id_;
        answer_ = nullptr;  // discard a late answer to an earlier request
        if (connection_->send(std::move(request)))
            return tl::unexpected(std::string(detail::too_long));
        connection_->flush();
        const auto deadline = std::chrono::steady_clock::now() + timeout;
        io_.restart();
        while (!answer_ && error_.empty() && io_.run_one_until(deadline) != 0) {
        }
        if (answer_) return std::exchange(answer_, nullptr);
        return tl::unexpected(error_.empty() ? "no answer within the time given" : error_);
    }

   private:
    using tcp = asio::ip::tcp;
    using error_code = boost::system::error_code;

    [[nodiscard]] result<tcp::socket> connect(const socket_address& address,
                                              std::chrono::steady_clock::time_point deadline) {
        tcp::socket socket(io_);
        tcp::resolver resolver(io_);
        std::optional<error_code> status;
        resolver.async_resolve(
            address.host, address.port, [&](const error_code& error, const auto& endpoints) {
                if (error) return void(status = error);
                asio::async_connect(socket, endpoints,
                                    [&](const error_code& code, const auto&) { status = code; });
            });
        while (!status && io_.run_one_until(deadline) != 0) {
        }
        const bool in_time = status.has_value();
        if (!in_time) {
            resolver.cancel();
            socket.close();
            io_.run();  // finish the handlers that refer to these locals
        }
        if (in_time && !*status) return socket;
        return tl::unexpected(options_.address + ": " +
                              (in_time ? status->message() : "no connection in time"));
    }

    void greet(tcp::socket socket) {
        detail::handshake_options self;
        self.self = {options_.name, 1, {}, {}};
        self.cluster = options_.cluster;
        self.secret = options_.security.secret;
        RAND_bytes(self.nonce.data(), static_cast<int>(self.nonce.size()));
        connection::purpose purpose;
        purpose.dials = purpose.is_asked = true;
        purpose.role_with = [](const detail::handshake_options& local,
                               const detail::admission& admit) {
            return detail::dialling(local, {std::string(detail::guest_lane), 0, 1}, {}, admit);
        };
        shared_ = {&io_, &envelopes_, tls_ ? &*tls_ : nullptr, &limits_, &timing_, &passes_};
        connection::owner& self_as_owner = *this;
        connection_ = std::make_shared<connection>(shared_, std::move(socket), self_as_owner,
                                                   std::move(self), std::move(purpose));
        connection_->start();
    }

    void ready(connection&) override { ready_ = true; }
    void received(connection&, envelope_ptr message) override {
        if (message->correlation == request_id_)
            answer_ = std::move(message);  // ignore late answers
    }
    void drained(connection&) override {}
    void closed(connection&, const std::string& reason, connection::ending) override {
        error_ = reason.empty() ? "closed" : reason;
    }

    client_options options_;
    envelope_pool envelopes_;
    std::optional<detail::tls_context> tls_;
    socket_limits limits_;
    socket_timing timing_;
    std::function<bool(node_id, node_id)> passes_;
    detail::connection_environment shared_;
    asio::io_context io_{1};  // destroyed before the members its handlers use
    std::shared_ptr<connection> connection_;
    bool ready_ = false;
    std::string error_;
    std::uint64_t request_id_ = 0;
    envelope_ptr answer_;
};

client::client(std::unique_ptr<inside> state) : inside_(std::move(state)) {}
client::~client() = default;

client::result<std::unique_ptr<client>> client::open(const client_options& options) {
    auto state = std::make_unique<inside>(options);
    if (auto status = state->open(); !status) return tl::unexpected(status.error());
    return std::unique_ptr<client>(new client(std::move(state)));
}

bool client::is_connected() { return inside_->is_connected(); }

client::result<envelope_ptr> client::ask(const message_type& type, payload content,
                                         duration timeout) {
    return inside_->ask(type, std::move(content), timeout);
}

}  // namespace partita
