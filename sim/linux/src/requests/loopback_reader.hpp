#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "../../protocol/thread_records.hpp"
#include "connection_reader.hpp"

namespace partita::detail::requests {

/// Names the requests and replies on the connections within one machine.
class loopback_reader {
   public:
    /// The place of each one that begins in this write; see loopback_prefix.
    [[nodiscard]] std::vector<std::string> places_in(const protocol::loopback_write&,
                                                     std::string_view bytes);

   private:
    std::map<std::uint32_t, connection_reader> connections_;
};

}  // namespace partita::detail::requests
