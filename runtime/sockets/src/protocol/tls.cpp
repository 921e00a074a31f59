#include "protocol/tls.hpp"

#include <cstdint>
#include <mutex>
#include <new>
#include <utility>
#include <vector>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "system.hpp"

namespace partita::detail {

namespace {

constexpr std::size_t read_buffer_bytes = std::size_t{64} * 1024;

/// OpenSSL's socket BIO uses write(), which raises SIGPIPE if the peer has closed. A library must
/// not change the process's signal handling.
int write_without_signal(BIO* bio, const char* bytes, int count) {
    BIO_clear_retry_flags(bio);
    const int socket = static_cast<int>(BIO_get_fd(bio, nullptr));
    const auto length = ::send(socket, bytes, static_cast<std::size_t>(count), MSG_NOSIGNAL);
    const int status = static_cast<int>(length);
    if (status <= 0 && BIO_sock_should_retry(status) != 0) BIO_set_retry_write(bio);
    return status;
}

int read_from_next(BIO* bio, char* bytes, int count) {
    BIO_clear_retry_flags(bio);
    const int status = BIO_read(BIO_next(bio), bytes, count);
    BIO_copy_next_retry(bio);
    return status;
}

long control_next(BIO* bio, int command, long number, void* pointer) {
    return BIO_next(bio) == nullptr ? 0 : BIO_ctrl(BIO_next(bio), command, number, pointer);
}

/// A filter in front of OpenSSL's socket BIO, which replaces only its writes.
BIO_METHOD* make_filter_method() {
    BIO_METHOD* method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_FILTER, "partita socket");
    if (method == nullptr) throw std::bad_alloc();
    BIO_meth_set_write(method, write_without_signal);
    BIO_meth_set_read(method, read_from_next);
    BIO_meth_set_ctrl(method, control_next);
    return method;
}

/// Keeps OpenSSL from prompting at the terminal for the password of an encrypted key.
int no_password(char*, int, int, void* is_encrypted) {
    *static_cast<bool*>(is_encrypted) = true;
    return -1;
}

void set_policy(SSL_CTX* context) {
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    // Unauthenticated clients choose the group. Larger groups cost ten to thirty times as much,
    // which would allow denial of service.
    SSL_CTX_set1_groups_list(context, "X25519:P-256");
    // Resumption would skip the check of a certificate that may have expired.
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_default_read_buffer_len(context, read_buffer_bytes);
}

tl::unexpected<error> cannot_read(const char* kind, const std::string& file) {
    return fail(error_code::bad_input,
                "cannot use the " + std::string(kind) + " file " + file + ": " + openssl_reason());
}

result<void> use_key(SSL_CTX* context, const std::string& file) {
    bool is_encrypted = false;
    SSL_CTX_set_default_passwd_cb(context, no_password);
    SSL_CTX_set_default_passwd_cb_userdata(context, &is_encrypted);
    const int status = SSL_CTX_use_PrivateKey_file(context, file.c_str(), SSL_FILETYPE_PEM);
    SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
    if (is_encrypted) return fail(error_code::bad_input, "the key file " + file + " is encrypted");
    // Loading compares the key only with a certificate of the same algorithm.
    if (status != 1 || SSL_CTX_check_private_key(context) != 1) return cannot_read("key", file);
    return {};
}

result<std::shared_ptr<SSL_CTX>> read_context(const tls_options& files) {
    ERR_clear_error();
    const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
    if (!context) return fail(error_code::bad_input, "cannot set up TLS: " + openssl_reason());
    set_policy(context.get());
    if (SSL_CTX_use_certificate_chain_file(context.get(), files.certificate_file.c_str()) != 1)
        return cannot_read("certificate", files.certificate_file);
    if (auto status = use_key(context.get(), files.key_file); !status)
        return tl::unexpected(status.error());
    if (SSL_CTX_load_verify_file(context.get(), files.authority_file.c_str()) != 1)
        return cannot_read("authority", files.authority_file);
    return context;
}

/// Returns numbers that change when one of the files is written or replaced.
std::vector<std::int64_t> version_of(const tls_options& files) {
    std::vector<std::int64_t> version;
    for (const auto* path : {&files.certificate_file, &files.key_file, &files.authority_file}) {
        struct stat status {};
        (void)::stat(path->c_str(), &status);  // a missing file has zeros
        version.insert(version.end(), {static_cast<std::int64_t>(status.st_ino), status.st_size,
                                       status.st_ctim.tv_sec, status.st_ctim.tv_nsec});
    }
    return version;
}

}  // namespace

struct tls_context::credentials {
    tls_options files;
    std::mutex mutex;                   // guards the members after it
    std::vector<std::int64_t> version;  // before the files in use were read
    std::vector<std::int64_t> refused;  // the last one that was logged as unreadable
    std::shared_ptr<SSL_CTX> context;
};

std::string openssl_reason() {
    const unsigned long code = ERR_peek_error();
    ERR_clear_error();
    if (code == 0) return "no reason given";
    if (ERR_SYSTEM_ERROR(code)) return reason_of(ERR_GET_REASON(code));
    const char* reason = ERR_reason_error_string(code);
    return reason != nullptr ? reason : "error " + std::to_string(code);
}

result<tls_context> tls_context::load(const tls_options& files) {
    tls_context tls;
    tls.credentials_ = std::make_shared<credentials>();
    tls.credentials_->files = files;
    tls.credentials_->version = version_of(files);
    auto context = read_context(files);
    if (!context) return tl::unexpected(context.error());
    tls.credentials_->context = std::move(*context);
    return tls;
}

std::optional<std::string> tls_context::renew() const {
    credentials& own = *credentials_;
    const std::lock_guard guard(own.mutex);
    const std::vector<std::int64_t> version = version_of(own.files);
    if (own.version == version) return std::nullopt;
    auto context = read_context(own.files);
    if (!context) {
        if (std::exchange(own.refused, version) == version) return std::nullopt;
        return "TLS keeps the previous certificate: " + context.error().message;
    }
    own.version = version;
    own.context = std::move(*context);
    return "TLS uses the renewed files: " + own.files.certificate_file;
}

result<std::optional<tls_context>> load_tls(const security_options& options) {
    if (!options.tls) return std::nullopt;
    return tls_context::load(*options.tls);
}

std::unique_ptr<tls_stream> tls_context::open(int socket, void (*set_side)(SSL*)) const {
    static const BIO_METHOD* const method = make_filter_method();
    const std::lock_guard guard(credentials_->mutex);
    ssl_handle ssl(SSL_new(credentials_->context.get()), SSL_free);
    BIO* filter = BIO_new(method);  // initialised, because the method has no `create`
    if (!ssl || filter == nullptr) throw std::bad_alloc();
    SSL_set_bio(ssl.get(), filter, filter);  // frees the whole chain in the end
    BIO* next = BIO_new_socket(socket, BIO_NOCLOSE);
    if (next == nullptr) throw std::bad_alloc();
    BIO_push(filter, next);
    set_side(ssl.get());
    return std::make_unique<tls_stream>(std::move(ssl));
}

std::unique_ptr<tls_stream> tls_context::dialler(int socket) const {
    return open(socket, SSL_set_connect_state);
}

std::unique_ptr<tls_stream> tls_context::acceptor(int socket) const {
    return open(socket, SSL_set_accept_state);
}

}  // namespace partita::detail
