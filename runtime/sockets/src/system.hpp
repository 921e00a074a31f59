#pragma once

#include <cerrno>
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

/// Returns an unpredictable integer or array of bytes.
template <typename Value>
Value secure_random() {
    Value value{};
    RAND_bytes(reinterpret_cast<unsigned char*>(&value), sizeof value);
    return value;
}

}  // namespace partita::detail
