#include "protocol/frame_writer.hpp"

#include <zstd.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include <partita/runtime/queue_limits.hpp>
#include <partita/runtime/running_node.hpp>
#include <partita/runtime/wire.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>

#include "protocol/handshake.hpp"
#include "protocol/type_table.hpp"

namespace partita::detail {
namespace {

/// Larger payloads are written without copying.
constexpr std::size_t copied_bytes_max = 4 * 1024;
/// Below this size, compression costs more than it saves.
constexpr std::size_t compressed_bytes_min = 256;
/// Beyond this many, names are announced again.
constexpr std::size_t announced_nodes_max = 16 * 1024;

message_header header_of(const envelope& message, std::size_t extension_bytes) {
    return {.source = message.source,
            .destination = message.destination,
            .type = message.type->hash,
            .ordinal = message.ordinal,
            .correlation = message.correlation,
            .partition_key = message.partition_key,
            .is_reply = message.is_reply,
            .is_copy = message.is_copy,
            .is_paced = message.is_paced,
            .hops = message.relays,
            .extension_bytes = static_cast<std::uint32_t>(extension_bytes)};
}

/// Returns the pieces of a body in order, without copying the payload's attachments.
std::vector<std::span<const std::byte>> pieces_of(std::span<const std::byte> front,
                                                  const payload& content) {
    std::vector<std::span<const std::byte>> output{front};
    const std::span<const std::byte> rest = content.unattached();
    std::size_t offset = 0;
    for (const payload::attachment& each : content.attachments()) {
        output.push_back(rest.subspan(offset, each.position - offset));
        output.push_back(each.content.bytes());
        offset = each.position;
    }
    output.push_back(rest.subspan(offset));
    return output;
}

}  // namespace

frame_writer::frame_writer(int compression, std::size_t body_bytes_max)
    : compression_(compression),
      body_bytes_max_(body_bytes_max),
      compressor_(nullptr, ZSTD_freeCCtx) {}

void frame_writer::control(send_queue& queue, frame_kind kind, std::span<const std::byte> body) {
    const std::vector<std::byte> frame = small_frame(kind, sequence_.take(), body);
    std::ranges::copy(frame, queue.extend(frame.size()).begin());
}

void frame_writer::announce(send_queue& queue, const message_type& type) {
    last_type_ = &type;
    const auto [entry, is_new] = announced_.try_emplace(type.hash);
    const bool is_valid = name_hash(type.name) == type.hash && !type.name.empty() &&
                          type.name.size() <= type_name_bytes_max;
    if (is_new && is_valid) control(queue, frame_kind::type_name, encode_type_name(type.name));
    // A node that relays messages sends those of several builds.
    if (type.layout == nullptr || entry->second == type.layout(type).encoding) return;
    entry->second = type.layout(type).encoding;
    for (const std::string& piece : layout_announcement(type))
        control(queue, frame_kind::type_name, encode_type_name(piece));
}

void frame_writer::announce(send_queue& queue, node_id source) {
    last_node_ = source;
    const bool is_digest = source.bits() >> 63 != 0;
    if (!is_digest || announced_nodes_.contains(source)) return;
    const std::string name = source.name();
    if (node_id(name) != source || !check_name("node", name)) return;  // it is not known here
    if (announced_nodes_.size() >= announced_nodes_max) announced_nodes_.clear();
    announced_nodes_.insert(source);
    control(queue, frame_kind::node_name, std::as_bytes(std::span(name)));
}

/// Replaces the payload by its size and its compressed form, if that is shorter.
bool frame_writer::compress(payload& content) {
    const std::span<const std::byte> raw = content.bytes();
    if (raw.size() < compressed_bytes_min) return false;
    if (!compressor_) compressor_.reset(ZSTD_createCCtx());
    if (!compressor_) return false;
    block_ref packed(memory_block::make(sizeof(std::uint32_t) + ZSTD_compressBound(raw.size())));
    const std::uint32_t size = little_endian(static_cast<std::uint32_t>(raw.size()));
    std::memcpy(packed->data(), &size, sizeof size);
    const std::size_t bytes =
        ZSTD_compressCCtx(compressor_.get(), packed->data() + sizeof size,
                          packed->capacity() - sizeof size, raw.data(), raw.size(), compression_);
    if (ZSTD_isError(bytes) != 0 || bytes + sizeof size >= raw.size()) return false;
    content.adopt(std::move(packed), bytes + sizeof size);
    return true;
}

envelope_ptr frame_writer::message(send_queue& queue, envelope_ptr item) {
    std::span<const std::byte> extension;
    if (item->delivery) {
        extension_.clear();
        encode(extension_, *item->delivery);
        extension = std::as_const(extension_).bytes();
    }
    const std::size_t front = message_header_bytes + extension.size();
    if (front + item->payload.size() > body_bytes_max_) return item;
    if (item->type != last_type_) announce(queue, *item->type);
    if (item->source.node != last_node_) announce(queue, item->source.node);
    if (item->delivery && item->delivery->tree) announce(queue, item->delivery->tree->origin.node);
    const bool is_counted = is_last_copy(*item);
    const std::uint64_t weight = weight_of(*item);
    frame_header header;
    header.kind = frame_kind::message;
    if (compression_ != 0 && compress(item->payload)) header.flags = frame_compressed;
    const std::size_t payload_bytes = item->payload.size();
    header.body_bytes = static_cast<std::uint32_t>(front + payload_bytes);
    header.sequence = sequence_.take();
    const auto head = encode(header_of(*item, extension.size()));
    const bool is_small = payload_bytes <= copied_bytes_max;

    const std::span<std::byte> buffer =
        queue.extend(frame_header_bytes + front + (is_small ? payload_bytes : 0));
    std::byte* const body = buffer.data() + frame_header_bytes;
    std::memcpy(body, head.data(), head.size());
    // With GCC 12, std::ranges::copy would copy byte by byte.
    std::copy_n(extension.data(), extension.size(), body + message_header_bytes);
    if (is_small) {
        std::copy_n(std::as_const(item->payload).bytes().data(), payload_bytes, body + front);
        std::memcpy(buffer.data(), encode(header).data(), frame_header_bytes);
        header.checksum = frame_checksum_in_place(buffer);
    } else {
        const auto pieces = pieces_of({body, front}, item->payload);
        header.checksum = frame_checksum(header, pieces);
        queue.append(std::span(pieces).subspan(1), std::move(item));
    }
    std::memcpy(buffer.data(), encode(header).data(), frame_header_bytes);
    queue.end_message(weight, is_counted);
    return nullptr;
}

}  // namespace partita::detail
