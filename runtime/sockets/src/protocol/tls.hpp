#pragma once

#include <memory>
#include <optional>
#include <string>

#include <partita/runtime/security.hpp>
#include <partita/text/result.hpp>
#include "protocol/byte_stream.hpp"

namespace partita::detail {

/// This node's credentials and trusted authorities, loaded from tls_options. Creates TLS streams,
/// which may outlive it. Thread-safe.
class tls_context {
   public:
    /// An error names the file and OpenSSL's reason, as one line.
    [[nodiscard]] static result<tls_context> load(const tls_options&);
    /// Loads the files again if one has changed, and then returns a line for the log. If they
    /// cannot be used, as while they are being replaced, the previous contents stay in use.
    [[nodiscard]] std::optional<std::string> renew() const;

    /// The dialling and the accepting end over a connected, non-blocking socket.
    [[nodiscard]] std::unique_ptr<tls_stream> dialler(int socket) const;
    [[nodiscard]] std::unique_ptr<tls_stream> acceptor(int socket) const;

   private:
    struct credentials;

    tls_context() = default;
    [[nodiscard]] std::unique_ptr<tls_stream> open(int socket, void (*set_side)(SSL*)) const;

    std::shared_ptr<credentials> credentials_;
};

/// Returns nullopt if the options do not ask for TLS.
[[nodiscard]] result<std::optional<tls_context>> load_tls(const security_options&);

/// Returns the reason of this thread's first OpenSSL error and clears the queue.
[[nodiscard]] std::string openssl_reason();

}  // namespace partita::detail
