#pragma once

#include <cerrno>
#include <stdexcept>
#include <string>
#include <system_error>

#include <openssl/rand.h>

namespace partita::detail {

/// Retries `call` on EINTR.
template <typename Call>
auto uninterrupted(Call call) {
    auto status = call();
    while (status < 0 && errno == EINTR) status = call();
    return status;
}

/// Describes a value of errno.
inline std::string reason_of(int code) { return std::generic_category().message(code); }

/// Returns an unpredictable integer or array of bytes. Throws rather than return a weak nonce.
template <typename Value>
Value secure_random() {
    Value value{};
    if (RAND_bytes(reinterpret_cast<unsigned char*>(&value), sizeof value) != 1)
        throw std::runtime_error("OpenSSL cannot generate random bytes");
    return value;
}

}  // namespace partita::detail
