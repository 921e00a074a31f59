#include "protocol/byte_stream.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <stdexcept>
#include <system_error>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include <partita/text/quote.hpp>

#include "protocol/tls.hpp"

namespace partita::detail {

namespace {

io_result moved(std::size_t bytes) { return {io_status::moved, bytes, {}}; }

std::string system_reason(int code) { return std::generic_category().message(code); }

/// Converts errno after a failed socket call to a result.
io_result stopped_by_system(io_status blocked) {
    if (errno == EAGAIN || errno == EWOULDBLOCK) return {blocked, 0, {}};
    return {io_status::failed, 0, system_reason(errno)};
}

std::size_t bytes_of(std::span<const iovec> pieces) {
    std::size_t total = 0;
    for (const iovec& piece : pieces) total += piece.iov_len;
    return total;
}

/// Walks over the bytes of pieces without joining them.
class piece_cursor {
   public:
    explicit piece_cursor(std::span<const iovec> pieces) : pieces_(pieces) { skip_empty(); }
    /// The rest of the current piece.
    [[nodiscard]] std::span<const std::byte> here() const {
        if (pieces_.empty()) return {};
        const auto* start = static_cast<const std::byte*>(pieces_.front().iov_base);
        return {start + used_, pieces_.front().iov_len - used_};
    }
    void skip(std::size_t bytes) {
        while (bytes != 0) {
            const std::size_t step = std::min(bytes, here().size());
            used_ += step;
            bytes -= step;
            skip_empty();
        }
    }
    /// Copies the next bytes without advancing.
    void peek(std::byte* buffer, std::size_t bytes) const {
        for (piece_cursor cursor = *this; bytes != 0;) {
            const std::size_t step = std::min(bytes, cursor.here().size());
            std::memcpy(buffer, cursor.here().data(), step);
            cursor.skip(step);
            buffer += step;
            bytes -= step;
        }
    }

   private:
    void skip_empty() {
        while (!pieces_.empty() && used_ == pieces_.front().iov_len) {
            pieces_ = pieces_.subspan(1);
            used_ = 0;
        }
    }
    std::span<const iovec> pieces_;
    std::size_t used_ = 0;
};

}  // namespace

io_result plain_stream::read(std::span<std::byte> buffer) {
    if (buffer.empty()) return moved(0);
    ssize_t count = 0;
    do {
        count = ::recv(socket_, buffer.data(), buffer.size(), 0);
    } while (count < 0 && errno == EINTR);
    if (count > 0) return moved(static_cast<std::size_t>(count));
    return count == 0 ? io_result{io_status::closed, 0, {}}
                      : stopped_by_system(io_status::would_block_read);
}

io_result plain_stream::write(std::span<const iovec> pieces) {
    if (bytes_of(pieces) == 0) return moved(0);
    msghdr message{};
    message.msg_iov = const_cast<iovec*>(pieces.data());  // sendmsg only reads them
    message.msg_iovlen = std::min<std::size_t>(pieces.size(), IOV_MAX);
    ssize_t count = 0;
    do {
        count = ::sendmsg(socket_, &message, MSG_NOSIGNAL);
    } while (count < 0 && errno == EINTR);
    return count >= 0 ? moved(static_cast<std::size_t>(count))
                      : stopped_by_system(io_status::would_block_write);
}

io_result plain_stream::shutdown() {
    if (::shutdown(socket_, SHUT_WR) == 0) return moved(0);
    return {io_status::failed, 0, system_reason(errno)};
}

void ssl_release::operator()(SSL* ssl) const noexcept { SSL_free(ssl); }

tls_stream::tls_stream(std::unique_ptr<SSL, ssl_release> ssl) : ssl_(std::move(ssl)) {}

io_result tls_stream::handshake() {
    if (!failure_.empty()) return failed(failure_);
    ERR_clear_error();
    const int status = SSL_do_handshake(ssl_.get());
    if (status != 1) return stopped(status);
    // Read many records per system call instead of using two calls per record. If enabled earlier,
    // the handshake could buffer later data and a wait on the socket would stall.
    SSL_set_read_ahead(ssl_.get(), 1);
    return moved(0);
}

io_result tls_stream::read(std::span<std::byte> buffer) {
    if (!failure_.empty()) return failed(failure_);
    std::size_t total = 0;
    while (total < buffer.size()) {
        std::size_t count = 0;
        ERR_clear_error();
        const int status =
            SSL_read_ex(ssl_.get(), buffer.data() + total, buffer.size() - total, &count);
        if (status != 1) {
            io_result stop = stopped(status);
            // Return the data first; the next read reports the condition again.
            return total == 0 ? std::move(stop) : moved(total);
        }
        total += count;
    }
    return moved(total);
}

io_result tls_stream::write(std::span<const iovec> pieces) {
    if (!failure_.empty()) return failed(failure_);
    const std::size_t limit = std::min(bytes_of(pieces), tls_write_bytes_max);
    piece_cursor cursor(pieces);
    std::size_t total = 0;
    while (total < limit) {
        std::size_t bytes = std::min(limit - total, tls_record_bytes_max);
        if (unfinished_bytes_ > bytes)
            return failed("a retried write is shorter than the first attempt");
        if (unfinished_bytes_ != 0) bytes = unfinished_bytes_;
        const std::byte* record = cursor.here().data();
        if (cursor.here().size() < bytes) {
            if (!gathered_) gathered_.reset(new std::byte[tls_record_bytes_max]);
            cursor.peek(gathered_.get(), bytes);
            record = gathered_.get();
        }
        io_result progress = write_record(record, bytes);
        if (progress.status != io_status::moved)
            return total == 0 ? std::move(progress) : moved(total);
        cursor.skip(progress.bytes);
        total += progress.bytes;
    }
    return moved(total);
}

/// Writes at most one record, so an unfinished write covers all of its input and can be retried
/// from a different address.
io_result tls_stream::write_record(const std::byte* record, std::size_t bytes) {
    std::size_t count = 0;
    ERR_clear_error();
    const int status = SSL_write_ex(ssl_.get(), record, bytes, &count);
    unfinished_bytes_ = status == 1 ? 0 : bytes;
    return status == 1 ? moved(count) : stopped(status);
}

io_result tls_stream::shutdown() {
    if (!failure_.empty()) return failed(failure_);
    ERR_clear_error();
    const int status = SSL_shutdown(ssl_.get());
    // 0: our close_notify is sent. Only reads should wait for the peer's.
    return status >= 0 ? moved(0) : stopped(status);
}

namespace {

/// Describes a TLS failure for users who do not know OpenSSL.
std::string tls_trouble(const SSL* ssl) {
    const unsigned long code = ERR_peek_last_error();
    const int reason = ERR_SYSTEM_ERROR(code) ? 0 : ERR_GET_REASON(code);
    const std::string text = openssl_reason();
    switch (reason) {
        case SSL_R_CERTIFICATE_VERIFY_FAILED:
            return std::string("the certificate is refused: ") +
                   X509_verify_cert_error_string(SSL_get_verify_result(ssl));
        case SSL_R_WRONG_VERSION_NUMBER:
        case SSL_R_PACKET_LENGTH_TOO_LONG:
        case SSL_R_HTTP_REQUEST:
            return "the other side does not speak it (" + text + ")";
        default:
            break;
    }
    if (reason < SSL_AD_REASON_OFFSET) return text;
    // OpenSSL 3.0 has no descriptions for TLS 1.3 alerts.
    const std::string alert = SSL_alert_desc_string_long(reason - SSL_AD_REASON_OFFSET);
    return "refused by the other side: " + (alert == "unknown" ? text : alert);
}

}  // namespace

/// Must be called right after the failed OpenSSL call.
io_result tls_stream::stopped(int status) {
    const int code = errno;
    switch (SSL_get_error(ssl_.get(), status)) {
        case SSL_ERROR_WANT_READ:
            return {io_status::would_block_read, 0, {}};
        case SSL_ERROR_WANT_WRITE:
            return {io_status::would_block_write, 0, {}};
        case SSL_ERROR_ZERO_RETURN:
            return {io_status::closed, 0, {}};
        case SSL_ERROR_SYSCALL:
            return failed(code != 0 ? system_reason(code) : "cut off");
        default:
            break;
    }
    return failed("TLS: " + tls_trouble(ssl_.get()));
}

io_result tls_stream::failed(std::string reason) {
    failure_ = std::move(reason);
    return {io_status::failed, 0, failure_};
}

bool tls_stream::certificate_names(std::string_view node) const {
    // X509_check_host treats a leading dot as a suffix match, and length 0 as a C string.
    if (node.empty() || node.front() == '.' || node.find('\0') != std::string_view::npos) {
        return false;
    }
    X509* certificate = SSL_get0_peer_certificate(ssl_.get());
    return certificate != nullptr &&
           X509_check_host(certificate, node.data(), node.size(), 0, nullptr) == 1;
}

std::string tls_stream::binding() const {
    constexpr std::string_view label = "EXPORTER-Channel-Binding";
    std::array<unsigned char, 32> bytes{};
    if (SSL_export_keying_material(ssl_.get(), bytes.data(), bytes.size(), label.data(),
                                   label.size(), nullptr, 0, 0) != 1) {
        throw std::runtime_error("a TLS session without a binding: " + openssl_reason());
    }
    return {bytes.begin(), bytes.end()};
}

namespace {

std::string line_of(const ASN1_STRING* name) {
    const auto* const text = reinterpret_cast<const char*>(ASN1_STRING_get0_data(name));
    const int length = std::max(ASN1_STRING_length(name), 0);
    return without_controls({text, static_cast<std::size_t>(length)}, 255);
}

void add_dns_names(X509* certificate, std::vector<std::string>& names) {
    auto* entries = static_cast<GENERAL_NAMES*>(
        X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
    for (int index = 0; index < sk_GENERAL_NAME_num(entries); ++index) {
        const GENERAL_NAME* name = sk_GENERAL_NAME_value(entries, index);
        if (name->type != GEN_DNS) continue;
        names.push_back(line_of(name->d.dNSName));
    }
    GENERAL_NAMES_free(entries);
}

void add_common_name(X509* certificate, std::vector<std::string>& names) {
    const X509_NAME* subject = X509_get_subject_name(certificate);
    const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    if (index < 0) return;
    const ASN1_STRING* name = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index));
    names.push_back(line_of(name));
}

}  // namespace

std::vector<std::string> peer_names(const tls_stream& stream) {
    std::vector<std::string> names;
    X509* certificate = SSL_get0_peer_certificate(stream.ssl());
    if (certificate == nullptr) return names;
    add_dns_names(certificate, names);
    if (names.empty()) add_common_name(certificate, names);
    return names;
}

}  // namespace partita::detail
