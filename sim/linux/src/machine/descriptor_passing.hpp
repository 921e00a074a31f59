#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace partita::detail {

/// Closes a real descriptor when it is destroyed.
class owned_descriptor {
   public:
    owned_descriptor() = default;
    explicit owned_descriptor(int number) : number_(number) {}
    owned_descriptor(owned_descriptor&& other) noexcept
        : number_(std::exchange(other.number_, -1)) {}
    owned_descriptor& operator=(owned_descriptor&& other) noexcept {
        std::swap(number_, other.number_);
        return *this;
    }
    ~owned_descriptor();

    [[nodiscard]] int operator*() const { return number_; }
    [[nodiscard]] explicit operator bool() const { return number_ >= 0; }

   private:
    int number_ = -1;
};

/// Two connected Unix sockets of this type, such as SOCK_STREAM. Both are empty after a failure.
[[nodiscard]] std::pair<owned_descriptor, owned_descriptor> open_socket_pair(int type);

inline constexpr std::size_t passed_descriptors_max = 2;
inline constexpr std::size_t passed_bytes_max = 64 << 10;

/// Sends one message with copies of the descriptors. Requires: it has at least one byte.
bool pass_descriptors(int socket, std::string_view bytes, std::span<const int> descriptors);

struct passed_message {
    std::string bytes;  ///< empty if the socket is closed, or with MSG_DONTWAIT has no message
    std::vector<owned_descriptor> descriptors;  ///< lacks those for which no number was free
    bool is_closed = false;
};
/// `flags` are those of recvmsg(2).
[[nodiscard]] passed_message receive_descriptors(int socket, int flags = 0);

}  // namespace partita::detail
