#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>

#include <partita/runtime/envelope.hpp>

#include "protocol/frame.hpp"
#include "protocol/send_queue.hpp"

struct ZSTD_CCtx_s;

namespace partita::detail {

/// Turns messages into the frames of one connection.
class frame_writer {
   public:
    /// `compression`: zstd level of payloads, 0 for none. `body_bytes_max`: the peer's limit,
    /// compressed or not.
    frame_writer(int compression, std::size_t body_bytes_max);

    void set_compression(int level) { compression_ = level; }
    void control(send_queue&, frame_kind, std::span<const std::byte> body);
    /// Queues a message, preceded on first use by its type's name and layout and by its sender's
    /// name. An oversized message is returned unsent, because the peer would close the connection.
    [[nodiscard]] envelope_ptr message(send_queue&, envelope_ptr);

   private:
    void announce(send_queue&, const message_type&);
    void announce(send_queue&, node_id);
    [[nodiscard]] bool compress(payload&);

    int compression_;
    std::size_t body_bytes_max_;
    frame_sequence sequence_;
    const message_type* last_type_ = nullptr;
    std::map<std::uint64_t, std::string> announced_;  // encoded layouts, by the hash of the type
    node_id last_node_;
    std::set<node_id> announced_nodes_;
    payload extension_;
    std::unique_ptr<ZSTD_CCtx_s, std::size_t (*)(ZSTD_CCtx_s*)> compressor_;
};

}  // namespace partita::detail
