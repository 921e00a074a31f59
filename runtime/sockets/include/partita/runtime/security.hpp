#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include <tl/expected.hpp>

namespace partita {

/// Generate a secret with `openssl rand -base64 32` or better. Do not use a password: the accepting
/// node authenticates first, so any client that can connect can guess offline.
inline constexpr std::size_t secret_bytes_min = 16;
inline constexpr std::size_t secret_bytes_max = 1024;

/// PEM files for TLS. It is mutual: each side presents a certificate, and verifies that the other's
/// leads to `authority_file`, is valid today, and names the node (DNS name, else common name;
/// wildcards as X509_check_host reads them, without regard to case). A certificate with extended
/// key usages needs both serverAuth and clientAuth.
///
/// Only TLS 1.3 is supported: there are no legacy peers, and no downgrade is possible. All its
/// ciphers are authenticated and forward secret, certificates are encrypted, and the handshake
/// saves a round trip. Sessions are not resumed; each connection is verified.
struct tls_options {
    std::string certificate_file;  ///< of this node, then any intermediate ones
    std::string key_file;          ///< its private key, not encrypted
    std::string authority_file;    ///< the only trusted root certificates
};

/// How the connections between nodes are protected. All nodes of a cluster need the same.
///
/// | configured     | who may join             | who can read or alter messages in transit        |
/// |----------------|--------------------------|--------------------------------------------------|
/// | neither        | any host that connects   | an on-path attacker                              |
/// | secret         | holders of the secret    | an on-path attacker                              |
/// | tls            | holders of a certificate | no third party                                   |
/// | secret and tls | holders of both          | no third party; proofs are bound to the session  |
///
/// The secret is never sent: each side proves that it holds it with HMAC-SHA256 over both nonces
/// and the handshake transcript. It is not used for encryption, so without TLS an on-path attacker
/// can hijack the connection after the proofs. Node, cluster and channel names are revealed to any
/// client. Members are not protected from each other, and TLS does not hide the timing or size of
/// traffic.
struct security_options {
    std::string secret;  ///< empty: none; else secret_bytes_min to secret_bytes_max bytes
    std::optional<tls_options> tls;
};

/// Validates the options without reading files. Errors are one line.
[[nodiscard]] inline tl::expected<void, std::string> check(const security_options& options) {
    const std::size_t bytes = options.secret.size();
    if (bytes != 0 && (bytes < secret_bytes_min || bytes > secret_bytes_max)) {
        return tl::unexpected("a secret has " + std::to_string(secret_bytes_min) + " to " +
                              std::to_string(secret_bytes_max) + " bytes, not " +
                              std::to_string(bytes));
    }
    if (!options.tls) return {};
    for (const auto* file :
         {&options.tls->certificate_file, &options.tls->key_file, &options.tls->authority_file}) {
        if (file->empty()) {
            return tl::unexpected<std::string>(
                "TLS needs three files: certificate, key and authority");
        }
    }
    return {};
}

}  // namespace partita
