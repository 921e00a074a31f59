#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/request_reader.hpp>

#include "decoder.hpp"

namespace partita::detail::requests {

/// How many messages of each name one node has sent to another.
using name_counts = std::map<std::string, std::uint64_t, std::less<>>;

/// Selects the protocol of one connection, and turns what its decoder finds into the parts of each
/// packet. Bytes that no decoder accepts are named by the server's port. Its memory is bounded.
class connection_reader final : private message_sink {
   public:
    /// Without `keeps_texts`, request_part::text is empty.
    explicit connection_reader(std::uint32_t port, bool keeps_texts = true)
        : port_(port), keeps_texts_(keeps_texts) {}

    /// Reads the next bytes of one direction. No bytes stand for its end.
    [[nodiscard]] std::vector<request_part> read(side sender, std::string_view bytes, name_counts&);

   private:
    struct open_message {
        std::string name;
        std::uint64_t ordinal = 0;
        bool is_reply = false;
        std::string content{};
        request_traits traits{};
    };

    /// Returns false if the bytes belong to no protocol so far.
    bool decode(std::string_view bytes);
    void select_protocol();
    void add_unknown(std::string_view bytes);
    request_part& part_of(const open_message&);
    std::uint64_t next_ordinal(const std::string& name);

    void begin(std::uint32_t stream, std::string_view name, bool is_reply) override;
    void describe(std::uint32_t stream, const request_traits&) override;
    void add(std::uint32_t stream, std::string_view content) override;
    void end(std::uint32_t stream) override;
    void abandon(std::uint32_t stream) override;

    std::uint32_t port_;
    bool keeps_texts_;
    std::unique_ptr<decoder> decoder_;
    request_protocol protocol_ = request_protocol::unknown;
    bool is_unknown_ = false;
    by_side<std::string> first_bytes_;  // until the protocol is known
    by_side<std::map<std::uint32_t, open_message>> open_;

    // During read().
    side sender_ = side::client;
    name_counts* counts_ = nullptr;
    std::vector<request_part> parts_;
};

}  // namespace partita::detail::requests
