#pragma once

#include <memory>
#include <string>

#include <partita/runtime/security.hpp>
#include <partita/text/result.hpp>
#include "protocol/byte_stream.hpp"

namespace partita::detail {

/// This node's credentials and trusted authorities, loaded once from tls_options. Creates TLS
/// streams, which may outlive it.
class tls_context {
   public:
    /// An error names the file and OpenSSL's reason, as one line.
    [[nodiscard]] static result<tls_context> load(const tls_options&);

    /// The dialling and the accepting end over a connected, non-blocking socket.
    [[nodiscard]] std::unique_ptr<tls_stream> dialler(int socket) const;
    [[nodiscard]] std::unique_ptr<tls_stream> acceptor(int socket) const;

   private:
    struct release {
        void operator()(SSL_CTX*) const noexcept;
    };
    using handle = std::unique_ptr<SSL_CTX, release>;
    explicit tls_context(handle context) : context_(std::move(context)) {}
    [[nodiscard]] std::unique_ptr<SSL, ssl_release> session(int socket) const;

    handle context_;
};

/// Returns the reason of this thread's first OpenSSL error and clears the queue.
[[nodiscard]] std::string openssl_reason();

}  // namespace partita::detail
