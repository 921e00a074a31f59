#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/message.hpp>

namespace partita {

enum class request_protocol : std::uint8_t {
    unknown,
    encrypted,
    http,  ///< of any version, including gRPC
    redis,
    postgres,
    lines,
};

/// What a protocol says about a request or a reply, apart from its name.
struct request_traits {
    request_protocol protocol = request_protocol::unknown;
    std::uint32_t stream = 0;  ///< within the connection; a reply has that of its request
    /// Of a reply in HTTP, or its equivalent in gRPC. 0: the protocol has none.
    std::uint16_t status = 0;
    bool is_idempotent = false;    ///< the protocol allows a caller to repeat this request
    bool is_cancellation = false;  ///< it is no request, but withdraws that of its stream
};

/// What one packet of a program carries of one request or reply; see docs/programs/tcp.md.
struct request_part {
    /// `POST /charges`, `200 for POST /charges`: printable ASCII without quotes and backslashes.
    std::string name;
    std::uint64_t ordinal = 0;  ///< among those with this name, source and destination, from 1
    /// For a reader: the beginning of all of it if it ends here, otherwise this packet's part.
    std::string text{};
    bool begins = false;  ///< its name has become known
    bool ends = false;
    bool is_reply = false;
    bool is_repeat = false;   ///< TCP has sent these bytes before
    bool is_unknown = false;  ///< the protocol is not recognised, so the packet is named by port
    request_traits traits{};

    [[nodiscard]] bool begins_request() const {
        return begins && !is_reply && !is_repeat && !traits.is_cancellation;
    }
};

/// Finds the requests in the packets of one trial. It only reads them.
class request_reader {
   public:
    virtual ~request_reader() = default;
    /// Call for all messages between nodes, in the order in which they are sent.
    [[nodiscard]] virtual std::vector<request_part> read(node_id source, node_id destination,
                                                         const message_type&,
                                                         std::span<const std::byte> payload) = 0;
    /// The TCP connection of the packet read last. They count from 1 in a trial; 0: none.
    [[nodiscard]] virtual std::uint32_t last_connection() const { return 0; }
    /// Allows the reader to leave request_part::text empty, which is faster.
    virtual void omit_texts() {}
};

}  // namespace partita
