#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/types.h>
#include <sys/uio.h>

/// Byte streams over a non-blocking socket, plain or with TLS.
namespace partita::detail {

enum class io_status : std::uint8_t {
    moved,              ///< `bytes` were transferred, or the handshake or shutdown is done
    would_block_read,   ///< retry the operation once the socket is readable
    would_block_write,  ///< ... writable
    closed,             ///< the peer has finished sending
    failed              ///< permanently; `failure` has a one-line reason
};

struct io_result {
    io_status status = io_status::moved;
    std::size_t bytes = 0;  ///< more than 0 only if moved
    std::string failure{};
};

/// An ordered stream of bytes that never blocks. Used by one thread at a time. Does not own the
/// socket, which must be non-blocking and outlive it. Under TLS, reading may have to wait until the
/// socket is writable, and writing until it is readable.
class byte_stream {
   public:
    virtual ~byte_stream() = default;
    /// Must complete before any other call. Repeat while it would block.
    [[nodiscard]] virtual io_result handshake() = 0;
    /// Fills part or all of the span. Only would_block_read means that no data is left: the stream
    /// may have buffered bytes while the socket has none.
    [[nodiscard]] virtual io_result read(std::span<std::byte>) = 0;
    /// Writes a prefix of the pieces. After would_block, the next write must offer at least the
    /// same bytes (at any address): TLS may have encrypted some already.
    [[nodiscard]] virtual io_result write(std::span<const iovec>) = 0;
    /// Ends writing; the peer reads `closed`. Requires: no unfinished write.
    [[nodiscard]] virtual io_result shutdown() = 0;
};

/// An unencrypted socket.
class plain_stream final : public byte_stream {
   public:
    explicit plain_stream(int socket) : socket_(socket) {}
    [[nodiscard]] io_result handshake() override { return {}; }
    [[nodiscard]] io_result read(std::span<std::byte>) override;
    [[nodiscard]] io_result write(std::span<const iovec>) override;
    [[nodiscard]] io_result shutdown() override;

   private:
    int socket_;
};

using ssl_handle = std::unique_ptr<SSL, void (*)(SSL*)>;

/// One end of a TLS session; tls_context makes it.
///
/// Pieces smaller than a record (16 KiB) are coalesced, so that small messages share one encryption
/// and one system call. Larger pieces are not copied. One call writes at most tls_write_bytes_max,
/// so that one connection cannot starve the others.
///
/// A connection that ends without close_notify is `failed`, not `closed`, so truncation by an
/// attacker is detected. In TLS 1.3 the dialler's handshake completes before the acceptor checks
/// its certificate: a rejected dialler gets the error on its first read.
class tls_stream final : public byte_stream {
   public:
    explicit tls_stream(ssl_handle ssl) : ssl_(std::move(ssl)) {}
    [[nodiscard]] io_result handshake() override;
    [[nodiscard]] io_result read(std::span<std::byte>) override;
    [[nodiscard]] io_result write(std::span<const iovec>) override;
    [[nodiscard]] io_result shutdown() override;

    /// Whether the peer's certificate names `node`, according to X509_check_host: by its DNS names,
    /// or its common name if it has none. Requires: handshake done.
    [[nodiscard]] bool certificate_names(std::string_view node) const;
    /// Returns 32 bytes known only to the two ends of this session (RFC 9266, tls-exporter), for
    /// the handshake's bind(). Requires: handshake done.
    [[nodiscard]] std::string binding() const;
    /// Returns the names in the peer's certificate, for error messages. Requires: handshake done.
    [[nodiscard]] std::vector<std::string> peer_names() const;
    [[nodiscard]] const SSL* ssl() const { return ssl_.get(); }

   private:
    [[nodiscard]] io_result result_of_error(int status);
    [[nodiscard]] io_result failed(std::string reason);

    ssl_handle ssl_;
    std::vector<std::byte> gathered_;  // a record that consists of several pieces
    /// Exact size of the write to retry; 0 if none.
    std::size_t unfinished_bytes_ = 0;
    std::string failure_;
};

inline constexpr std::size_t tls_record_bytes_max = std::size_t{16} * 1024;
inline constexpr std::size_t tls_write_bytes_max = 64 * tls_record_bytes_max;

}  // namespace partita::detail
