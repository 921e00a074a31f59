#include <cli/debug/gdb_channel.hpp>

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <span>

#include <partita/text/number.hpp>

namespace partita::cli {

gdb_channel::~gdb_channel() { ::close(socket_); }

bool gdb_channel::read_more() {
    constexpr std::size_t input_bytes_max = 1 << 20;
    std::array<char, 1 << 14> buffer{};
    ssize_t count = ::read(socket_, buffer.data(), buffer.size());
    while (count < 0 && errno == EINTR) count = ::read(socket_, buffer.data(), buffer.size());
    if (count <= 0 || input_.size() > input_bytes_max) return false;
    input_.append(buffer.data(), static_cast<std::size_t>(count));
    return true;
}

void gdb_channel::write_all(std::string_view bytes) const {
    while (!bytes.empty()) {
        const ssize_t count = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (count < 0 && errno != EINTR) return;  // the next receive() notices
        bytes.remove_prefix(count < 0 ? 0 : static_cast<std::size_t>(count));
    }
}

/// A packet is `$TEXT#XX`. The socket is reliable, so the checksum is not needed.
std::optional<std::string> gdb_channel::receive() {
    constexpr std::size_t trailer_bytes = 3;
    for (;;) {
        input_.erase(0, input_.find('$'));
        const std::size_t end = input_.find('#');
        if (end != std::string::npos && end + trailer_bytes <= input_.size()) {
            std::string packet = input_.substr(1, end - 1);
            input_.erase(0, end + trailer_bytes);
            if (acknowledges_) write_all("+");
            return packet;
        }
        if (!read_more()) return std::nullopt;
    }
}

void gdb_channel::send(std::string_view packet) {
    constexpr char escape_mask = 0x20;
    std::string text;
    for (const char each : packet) {
        const bool is_special = each == '$' || each == '#' || each == '}' || each == '*';
        if (is_special) text += '}';
        text += is_special ? static_cast<char>(each ^ escape_mask) : each;
    }
    std::uint8_t sum = 0;
    for (const char each : text) sum = static_cast<std::uint8_t>(sum + each);
    write_all("$" + text + "#" + to_hex(std::as_bytes(std::span(&sum, 1))));
}

bool gdb_channel::is_interrupted() {
    constexpr char interrupt = 3;
    pollfd watch{socket_, POLLIN, 0};
    if (::poll(&watch, 1, 0) == 1 && !read_more()) return true;
    return std::erase(input_, interrupt) != 0;
}

}  // namespace partita::cli
