// Both directions of a connection between programs. The first byte selects a valid beginning, so
// that every decoder is reached. Each later piece has a byte with its direction and length.
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "requests/connection_reader.hpp"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer requires this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace partita::detail::requests;
    using namespace std::string_view_literals;
    constexpr std::array beginnings{""sv,
                                    "GET / HTTP/1.1\r\n"sv,
                                    "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"sv,
                                    "*1\r\n$5\r\nPSYNC\r\n"sv,
                                    "*1\r\n$3\r\nGET\r\n"sv,
                                    "\0\0\0\11\0\3\0\0\0"sv,
                                    "PING\r\n"sv};
    if (size == 0) return 0;
    connection_reader reader(80);
    name_counts counts;
    (void)reader.read(side::client, beginnings.at(data[0] % beginnings.size()), counts);
    std::string_view rest(reinterpret_cast<const char*>(data) + 1, size - 1);
    while (!rest.empty()) {
        const auto header = static_cast<unsigned char>(rest.front());
        const std::string_view piece = rest.substr(1, header / 2U);
        rest.remove_prefix(1 + piece.size());
        for (const partita::request_part& each :
             reader.read(header % 2 == 0 ? side::client : side::server, piece, counts)) {
            const auto is_forbidden = [](char it) { return it < ' ' || it == '"' || it == '\\'; };
            if (each.name.empty() || std::ranges::any_of(each.name, is_forbidden)) std::abort();
        }
    }
    return 0;
}
