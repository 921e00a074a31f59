#include <partita/runtime/client.hpp>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <optional>

#include <partita/runtime/address.hpp>
#include <partita/runtime/detail/delivery_stamp.hpp>
#include "connection.hpp"

namespace partita {

namespace asio = boost::asio;
using detail::connection;

/// Runs the event loop only during calls.
class client::inside final : public connection::owner {
   public:
    ~inside() override {
        if (connection_) connection_->abandon(true);
    }

    [[nodiscard]] result<void> open(const client_options& options) {
        if (auto status = check(options.security); !status) return status;
        auto tls = detail::check_name("guest", options.name)
                       .and_then([&] { return detail::check_name("cluster", options.cluster); })
                       .and_then([&] { return detail::load_tls(options.security); });
        if (!tls) return tl::unexpected(tls.error().message);
        tls_ = std::move(*tls);
        options_.cluster = options.cluster;
        options_.security = options.security;
        const auto address = parse_address(options.address);
        if (!address) return tl::unexpected(address.error());
        const auto deadline = std::chrono::steady_clock::now() + options.connect_max;
        auto socket = connect(*address, deadline);
        if (!socket) return tl::unexpected(options.address + ": " + socket.error());
        connection_ = std::make_shared<connection>(
            shared_, std::move(*socket), *this, detail::node_identity{options.name, 1, {}, {}},
            detail::dial_options{.lane = {std::string(detail::guest_lane)}});
        connection_->start();
        if (run_until(deadline, [&] { return ready_; })) return {};
        return tl::unexpected(options.address + ": " + (error_.empty() ? "no answer" : error_));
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
        if (run_until(deadline, [&] { return answer_ != nullptr; }))
            return std::exchange(answer_, nullptr);
        return tl::unexpected(error_.empty() ? "no answer within the time given" : error_);
    }

   private:
    using tcp = asio::ip::tcp;
    using error_code = boost::system::error_code;

    /// Returns false if the deadline passes or the connection closes before `is_done` holds.
    bool run_until(std::chrono::steady_clock::time_point deadline,
                   const std::function<bool()>& is_done) {
        io_.restart();
        while (!is_done() && error_.empty() && io_.run_one_until(deadline) != 0) continue;
        return is_done();
    }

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
        if (!run_until(deadline, [&] { return status.has_value(); })) {
            resolver.cancel();
            socket.close();
            io_.run();  // finish the handlers that refer to these locals
            return tl::unexpected<std::string>("no connection in time");
        }
        if (*status) return tl::unexpected(status->message());
        return socket;
    }

    void ready(connection&) override { ready_ = true; }
    void received(connection&, envelope_ptr message) override {
        if (message->correlation == request_id_)
            answer_ = std::move(message);  // ignore late answers
    }
    void closed(connection&, const std::string& reason, connection::ending) override {
        error_ = reason.empty() ? "closed" : reason;
    }

    socket_node_options options_;  // the default limits and timing of a node
    envelope_pool envelopes_;
    std::optional<detail::tls_context> tls_;
    asio::io_context io_{1};  // its pending handlers are destroyed before the members above
    detail::connection_environment shared_{
        .io = io_, .envelopes = envelopes_, .options = options_, .tls = tls_};
    std::shared_ptr<connection> connection_;
    bool ready_ = false;
    std::string error_;
    std::uint64_t request_id_ = 0;
    envelope_ptr answer_;
};

client::client(std::unique_ptr<inside> state) : inside_(std::move(state)) {}
client::~client() = default;

client::result<std::unique_ptr<client>> client::open(const client_options& options) {
    auto state = std::make_unique<inside>();
    if (auto status = state->open(options); !status) return tl::unexpected(status.error());
    return std::unique_ptr<client>(new client(std::move(state)));
}

bool client::is_connected() { return inside_->is_connected(); }

client::result<envelope_ptr> client::ask(const message_type& type, payload content,
                                         duration timeout) {
    return inside_->ask(type, std::move(content), timeout);
}

}  // namespace partita
