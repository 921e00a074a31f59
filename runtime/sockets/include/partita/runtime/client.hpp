#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <tl/expected.hpp>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/security.hpp>

namespace partita {

struct client_options {
    std::string address;              ///< `host:port` of any node
    std::string cluster = "partita";  ///< must match the node's
    /// The client's name. With TLS, its certificate must contain this name.
    std::string name = "guest";
    security_options security;
    duration connect_max = std::chrono::seconds(5);  ///< until it is connected and accepted
};

/// Sends requests to a node without joining the cluster, using the same protocol and authentication
/// as nodes do. An unanswered request may still have been processed. Not thread-safe.
class client {
   public:
    /// A value or a one-line error message.
    template <typename T>
    using result = tl::expected<T, std::string>;

    [[nodiscard]] static result<std::unique_ptr<client>> open(const client_options&);
    ~client();
    client(const client&) = delete;
    client& operator=(const client&) = delete;

    /// False once the node has closed the connection, for example after a long idle time.
    [[nodiscard]] bool is_connected();

    /// Sends a request and waits for the reply. An error may close the connection; open a new one.
    template <described Answer, described Question>
    [[nodiscard]] result<Answer> ask(const Question& question, duration timeout) {
        (void)detail::registered_type<Answer>::done;
        payload content;
        encode(content, question);
        const auto reply = ask(message_type_of<Question>, std::move(content), timeout);
        if (!reply) return tl::unexpected(reply.error());
        Answer answer{};
        const message_type& type = *(*reply)->type;
        const detail::decoding status =
            type == message_type_of<Answer>
                ? detail::decode_message(type, (*reply)->payload, answer)
                : detail::decoding::damaged;
        if (status == detail::decoding::done) return answer;
        return tl::unexpected<std::string>(
            "it answered " + std::string(type.name) +
            (status == detail::decoding::damaged ? "" : " with another layout"));
    }

   private:
    class inside;
    explicit client(std::unique_ptr<inside>);
    [[nodiscard]] result<envelope_ptr> ask(const message_type&, payload, duration timeout);
    std::unique_ptr<inside> inside_;
};

}  // namespace partita
