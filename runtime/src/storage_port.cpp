#include <partita/runtime/storage_port.hpp>

#include <cstdint>
#include <span>
#include <stdexcept>
#include <utility>

#include <partita/runtime/context.hpp>
#include <partita/runtime/disk_operation.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/text/label_word.hpp>

namespace partita {
namespace {

// A stored value is the mark, the checksum of the rest, the layout and the encoded value.

/// Its last byte is the version. The bytes of encode() begin like this with odds of 2^-48, and
/// never if they begin with a small number or with a length.
constexpr std::string_view stored_mark = "\xd0\x7a\xa9\xf7\xb5\x01";

std::span<const std::byte> bytes_in(std::string_view text) {
    return std::as_bytes(std::span(text));
}

std::string_view text_in(const payload& bytes) {
    return {reinterpret_cast<const char*>(bytes.bytes().data()), bytes.size()};
}

std::string stored_checksum(std::string_view content) {
    payload bytes;
    encode(bytes, static_cast<std::uint32_t>(digest_of(bytes_in(content))));
    return std::string(text_in(bytes));
}

detail::decoding decode_stored(std::string_view stored, const detail::decoding_target& target) {
    if (!stored.starts_with(stored_mark)) return detail::decode_bare(bytes_in(stored), target);
    constexpr std::size_t header_bytes = stored_mark.size() + sizeof(std::uint32_t);
    if (stored.size() < header_bytes) return detail::decoding::damaged;
    const std::string_view content = stored.substr(header_bytes);
    if (!stored.substr(stored_mark.size()).starts_with(stored_checksum(content)))
        return detail::decoding::damaged;
    const auto decode_with = [&](const detail::message_layout& layout) {
        payload bytes;
        bytes.assign(bytes_in(content.substr(layout.encoding.size())));
        return detail::decode_across(layout, bytes, target);
    };
    // No encoding of a layout is the beginning of another.
    if (content.starts_with(target.layout.encoding)) return decode_with(target.layout);
    const auto layout = detail::parse_layout(content);
    return layout ? decode_with(*layout) : detail::decoding::damaged;
}

}  // namespace

std::string detail::to_stored(const message_layout& layout, const payload& bytes) {
    const std::string content = layout.encoding + std::string(text_in(bytes));
    return std::string(stored_mark) + stored_checksum(content) + content;
}

void detail::from_stored(std::string_view key, std::string_view stored,
                         const decoding_target& target) {
    const decoding status = decode_stored(stored, target);
    if (status == decoding::done) return;
    std::string text = "the stored value ";
    append_quoted(text, key);
    throw std::runtime_error(
        text + (status == decoding::damaged
                    ? " does not decode"
                    : " has another layout: its fields differ in name, type or order"));
}

std::string label_of(const disk_operation& operation) {
    std::string text(to_text(operation.verb));
    if (operation.file.empty() && !operation.of_storage) text += " batch";
    if (!operation.file.empty()) text += operation.file == "batch" ? " ./" : " ";
    return text + label_word(operation.file) + " #" + std::to_string(operation.ordinal);
}

void conclude(envelope& receipt, std::optional<disk_error> error) {
    encode(receipt.payload, written{{receipt.correlation}, error});
}

void storage_port::write(const storage_batch& batch, envelope_ptr receipt, clock_port& clock) {
    for (const storage_change& each : batch) {
        if (each.value) {
            put(each.key, *each.value);
        } else {
            erase(each.key);
        }
    }
    std::optional<disk_error> error;
    try {
        sync();
    } catch (const std::runtime_error&) {
        error = disk_error::failed;
    }
    conclude(*receipt, error);
    clock.start_timer(batch_time, std::move(receipt));
}

}  // namespace partita
