#include "protocol/frame_writer.hpp"

#include <zstd.h>

#include <algorithm>
#include <array>
#include <cstring>

#include <partita/runtime/wire.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>

namespace partita::detail {
namespace {

/// Larger payloads are written without copying.
constexpr std::size_t copied_bytes_max = 4 * 1024;
/// Below this size, compression costs more than it saves.
constexpr std::size_t compressed_bytes_min = 256;

message_header header_of(const envelope& message, std::size_t extension_bytes) {
    message_header header;
    header.source = message.source;
    header.destination = message.destination;
    header.type = message.type->hash;
    header.ordinal = message.ordinal;
    header.correlation = message.correlation;
    header.partition_key = message.partition_key;
    header.is_reply = message.is_reply;
    header.is_copy = message.is_copy;
    header.hops = message.relays;
    header.extension_bytes = static_cast<std::uint32_t>(extension_bytes);
    return header;
}

/// Every piece of a body, message header first.
using body_pieces = std::vector<std::span<const std::byte>>;

void add_pieces(body_pieces& output, const payload& content) {
    const std::span<const std::byte> rest = content.unattached();
    std::size_t offset = 0;
    for (const payload::attachment& each : content.attachments()) {
        output.push_back(rest.subspan(offset, each.position - offset));
        output.push_back(each.content.bytes());
        offset = each.position;
    }
    output.push_back(rest.subspan(offset));
}

}  // namespace

frame_writer::~frame_writer() { ZSTD_freeCCtx(compressor_); }

void frame_writer::control(send_queue& queue, frame_kind kind, std::span<const std::byte> body) {
    queue.append(small_frame(kind, sequence_.take(), body));
}

void frame_writer::announce(send_queue& queue, const message_type& type) {
    if (type.hash == last_type_) return;
    last_type_ = type.hash;
    const auto it = std::lower_bound(announced_.begin(), announced_.end(), type.hash);
    if (it != announced_.end() && *it == type.hash) return;
    announced_.insert(it, type.hash);
    const bool is_valid = name_hash(type.name) == type.hash && !type.name.empty() &&
                          type.name.size() <= type_name_bytes_max;
    if (is_valid) control(queue, frame_kind::type_name, encode_type_name(type.name));
}

/// Replaces the payload by its size and its compressed form, if that is shorter.
bool frame_writer::compress(payload& content) {
    const std::span<const std::byte> raw = content.bytes();
    if (raw.size() < compressed_bytes_min) return false;
    if (compressor_ == nullptr) compressor_ = ZSTD_createCCtx();
    if (compressor_ == nullptr) return false;
    block_ref packed(memory_block::make(sizeof(std::uint32_t) + ZSTD_compressBound(raw.size())));
    const std::uint32_t size = little_endian(static_cast<std::uint32_t>(raw.size()));
    std::memcpy(packed->data(), &size, sizeof size);
    const std::size_t bytes =
        ZSTD_compressCCtx(compressor_, packed->data() + sizeof size,
                          packed->capacity() - sizeof size, raw.data(), raw.size(), compression_);
    if (ZSTD_isError(bytes) != 0 || bytes + sizeof size >= raw.size()) return false;
    content.adopt(std::move(packed), bytes + sizeof size);
    return true;
}

envelope_ptr frame_writer::message(send_queue& queue, envelope_ptr item) {
    extension_.clear();
    if (item->delivery) encode(extension_, *item->delivery);
    const std::size_t front = message_header_bytes + extension_.size();
    if (front + item->payload.size() > body_bytes_max_) return item;
    announce(queue, *item->type);
    frame_header header;
    header.kind = frame_kind::message;
    if (compression_ != 0 && compress(item->payload)) header.flags = frame_compressed;
    const std::size_t payload_bytes = item->payload.size();
    header.body_bytes = static_cast<std::uint32_t>(front + payload_bytes);
    header.sequence = sequence_.take();
    const auto head = encode(header_of(*item, extension_.size()));
    const bool is_small = payload_bytes <= copied_bytes_max;

    const std::span<std::byte> buffer =
        queue.extend(frame_header_bytes + front + (is_small ? payload_bytes : 0));
    std::byte* const body = buffer.data() + frame_header_bytes;
    std::memcpy(body, head.data(), head.size());
    if (extension_.size() != 0) {
        std::memcpy(body + message_header_bytes, extension_.bytes().data(), extension_.size());
    }
    if (is_small) {
        const std::span<const std::byte> bytes = item->payload.bytes();
        if (!bytes.empty()) std::memcpy(body + front, bytes.data(), bytes.size());
        header.checksum = frame_checksum(header, {body, front + payload_bytes});
    } else {
        body_pieces pieces{{body, front}};
        add_pieces(pieces, item->payload);
        header.checksum = frame_checksum(header, pieces);
    }
    const auto prefix = encode(header);
    std::memcpy(buffer.data(), prefix.data(), prefix.size());
    if (!is_small) queue.append_payload(std::move(item));
    return nullptr;
}

}  // namespace partita::detail
