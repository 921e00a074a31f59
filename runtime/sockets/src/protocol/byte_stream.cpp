#include "protocol/byte_stream.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <stdexcept>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include <partita/text/quote.hpp>

#include "protocol/tls.hpp"
#include "system.hpp"

namespace partita::detail {

namespace {

io_result moved(std::size_t bytes) { return {io_status::moved, bytes, {}}; }

/// Converts errno after a failed socket call to a result.
io_result result_of_errno(io_status blocked) {
    if (errno == EAGAIN || errno == EWOULDBLOCK) return {blocked};
    return {io_status::failed, 0, reason_of(errno)};
}

std::size_t bytes_of(std::span<const iovec> pieces) {
    std::size_t total = 0;
    for (const iovec& piece : pieces) total += piece.iov_len;
    return total;
}

/// Returns the address of `count` contiguous bytes from `offset` on. Copies them into `buffer` only
/// if they are in several pieces. Requires: that many bytes, at least one.
const std::byte* contiguous(std::span<const iovec> pieces, std::size_t offset, std::size_t count,
                            std::vector<std::byte>& buffer) {
    buffer.clear();
    for (const iovec& piece : pieces) {
        const std::size_t skipped = std::min(offset, piece.iov_len);
        offset -= skipped;
        const std::byte* const start = static_cast<const std::byte*>(piece.iov_base) + skipped;
        const std::size_t size = std::min(piece.iov_len - skipped, count - buffer.size());
        if (size == count) return start;
        buffer.insert(buffer.end(), start, start + size);
    }
    return buffer.data();
}

/// Describes a TLS failure for users who do not know OpenSSL.
std::string describe_tls_error(const SSL* ssl) {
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

std::string line_of(const ASN1_STRING* name) {
    const auto* const text = reinterpret_cast<const char*>(ASN1_STRING_get0_data(name));
    const int length = std::max(ASN1_STRING_length(name), 0);
    return without_controls({text, static_cast<std::size_t>(length)}, 255);
}

}  // namespace

io_result plain_stream::read(std::span<std::byte> buffer) {
    if (buffer.empty()) return moved(0);
    const ssize_t count =
        uninterrupted([&] { return ::recv(socket_, buffer.data(), buffer.size(), 0); });
    if (count < 0) return result_of_errno(io_status::would_block_read);
    return count == 0 ? io_result{io_status::closed} : moved(static_cast<std::size_t>(count));
}

io_result plain_stream::write(std::span<const iovec> pieces) {
    if (bytes_of(pieces) == 0) return moved(0);
    msghdr message{};
    message.msg_iov = const_cast<iovec*>(pieces.data());  // sendmsg only reads them
    message.msg_iovlen = std::min<std::size_t>(pieces.size(), IOV_MAX);
    const ssize_t count = uninterrupted([&] { return ::sendmsg(socket_, &message, MSG_NOSIGNAL); });
    if (count < 0) return result_of_errno(io_status::would_block_write);
    return moved(static_cast<std::size_t>(count));
}

io_result plain_stream::shutdown() {
    if (::shutdown(socket_, SHUT_WR) == 0) return moved(0);
    return {io_status::failed, 0, reason_of(errno)};
}

io_result tls_stream::handshake() {
    if (!failure_.empty()) return failed(failure_);
    ERR_clear_error();
    const int status = SSL_do_handshake(ssl_.get());
    if (status != 1) return result_of_error(status);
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
            io_result stop = result_of_error(status);
            // Return the data first; the next read reports the condition again.
            return total == 0 ? std::move(stop) : moved(total);
        }
        total += count;
    }
    return moved(total);
}

/// Passes at most one record to OpenSSL at a time, so an unfinished write covers all of its input
/// and can be retried from a different address.
io_result tls_stream::write(std::span<const iovec> pieces) {
    if (!failure_.empty()) return failed(failure_);
    const std::size_t limit = std::min(bytes_of(pieces), tls_write_bytes_max);
    std::size_t total = 0;
    while (total < limit) {
        std::size_t bytes = std::min(limit - total, tls_record_bytes_max);
        if (unfinished_bytes_ > bytes)
            return failed("a retried write is shorter than the first attempt");
        if (unfinished_bytes_ != 0) bytes = unfinished_bytes_;
        const std::byte* const record = contiguous(pieces, total, bytes, gathered_);
        std::size_t count = 0;
        ERR_clear_error();
        const int status = SSL_write_ex(ssl_.get(), record, bytes, &count);
        unfinished_bytes_ = status == 1 ? 0 : bytes;
        if (status != 1) {
            io_result stop = result_of_error(status);
            return total == 0 ? std::move(stop) : moved(total);
        }
        total += count;
    }
    return moved(total);
}

io_result tls_stream::shutdown() {
    if (!failure_.empty()) return failed(failure_);
    ERR_clear_error();
    const int status = SSL_shutdown(ssl_.get());
    // 0: our close_notify is sent. Only reads should wait for the peer's.
    return status >= 0 ? moved(0) : result_of_error(status);
}

/// Must be called right after the failed OpenSSL call.
io_result tls_stream::result_of_error(int status) {
    const int code = errno;
    switch (SSL_get_error(ssl_.get(), status)) {
        case SSL_ERROR_WANT_READ:
            return {io_status::would_block_read};
        case SSL_ERROR_WANT_WRITE:
            return {io_status::would_block_write};
        case SSL_ERROR_ZERO_RETURN:
            return {io_status::closed};
        case SSL_ERROR_SYSCALL:
            return failed(code != 0 ? reason_of(code) : "cut off");
        default:
            break;
    }
    return failed("TLS: " + describe_tls_error(ssl_.get()));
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

std::vector<std::string> tls_stream::peer_names() const {
    X509* certificate = SSL_get0_peer_certificate(ssl_.get());
    if (certificate == nullptr) return {};
    std::vector<std::string> names;
    auto* entries = static_cast<GENERAL_NAMES*>(
        X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
    for (int index = 0; index < sk_GENERAL_NAME_num(entries); ++index) {
        const GENERAL_NAME* name = sk_GENERAL_NAME_value(entries, index);
        if (name->type == GEN_DNS) names.push_back(line_of(name->d.dNSName));
    }
    GENERAL_NAMES_free(entries);
    if (!names.empty()) return names;
    const X509_NAME* subject = X509_get_subject_name(certificate);
    const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    if (index < 0) return {};
    return {line_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)))};
}

}  // namespace partita::detail
