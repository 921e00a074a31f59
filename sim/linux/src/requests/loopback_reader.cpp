#include "loopback_reader.hpp"

#include <partita/runtime/thread_site_port.hpp>

namespace partita::detail::requests {

std::vector<std::string> loopback_reader::places_in(const protocol::loopback_write& write,
                                                    std::string_view bytes) {
    constexpr std::size_t connections_max = 4'096;
    const side sender = write.is_of_client != 0 ? side::client : side::server;
    // Without these bytes, no decoder could follow the rest. No protocol begins with a null byte.
    if (bytes.empty()) {
        connections_.erase(write.connection);
        bytes = {"\0", 1};
    }
    name_counts unused;
    connection_reader& reader =
        connections_.try_emplace(write.connection, write.server_port, false).first->second;
    std::vector<std::string> places;
    for (const request_part& each : reader.read(sender, bytes, unused)) {
        if (each.begins) places.push_back(std::string(loopback_prefix) + each.name);
    }
    // The machine does not report the end of a connection.
    if (connections_.size() > connections_max) connections_.erase(connections_.begin());
    return places;
}

}  // namespace partita::detail::requests
