#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <xxhash.h>
#include <partita/text/result.hpp>

/// The log format of file_storage.hpp. No I/O happens here.
///
///     log       header, records
///     header    magic (8), version (8), id (8), checksum of these (8)
///     record    bytes of the body (8), checksum of the body (8), checksum of these (8), body
///     body      changes, applied atomically
///     change    kind (1), bytes of the key (8), bytes of the value (8), key, value
///
/// Numbers are little-endian, checksums XXH3-64. Record checksums are seeded with the log's random
/// id plus the record's offset. A record embedded in a value, left from an earlier log, or at the
/// wrong offset is therefore invalid.
namespace partita::detail {

using log_entries = std::map<std::string, std::string, std::less<>>;

inline constexpr std::string_view log_magic = "PARTITA\x1a";
inline constexpr std::uint64_t log_version = 1;
inline constexpr std::size_t log_header_bytes = 32;
inline constexpr std::size_t record_head_bytes = 24;
inline constexpr std::size_t change_head_bytes = 17;

enum class change_kind : char { put = 1, erase = 2 };

inline void append_number(std::string& output, std::uint64_t number) {
    for (int shift = 0; shift < 64; shift += 8) output += static_cast<char>(number >> shift & 0xff);
}

/// Requires: eight bytes from `offset` on.
inline std::uint64_t number_at(std::string_view bytes, std::size_t offset) {
    std::uint64_t number = 0;
    for (std::size_t index = 8; index-- > 0;) {
        number = number << 8 | static_cast<unsigned char>(bytes[offset + index]);
    }
    return number;
}

inline std::uint64_t checksum_of(std::string_view bytes, std::uint64_t seed) {
    return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

inline std::string log_header(std::uint64_t id) {
    std::string header(log_magic);
    append_number(header, log_version);
    append_number(header, id);
    append_number(header, checksum_of(header, 0));
    return header;
}

/// Starts a record. Append changes, then seal it for its offset.
inline std::string unsealed_record() { return std::string(record_head_bytes, '\0'); }

/// A null `value` erases the key.
inline void append_change(std::string& record, std::string_view key, const std::string* value) {
    record += static_cast<char>(value != nullptr ? change_kind::put : change_kind::erase);
    append_number(record, key.size());
    append_number(record, value != nullptr ? value->size() : 0);
    record += key;
    if (value != nullptr) record += *value;
}

inline void seal(std::string& record, std::uint64_t id, std::uint64_t offset) {
    const auto body = std::string_view(record).substr(record_head_bytes);
    std::string head;
    append_number(head, body.size());
    append_number(head, checksum_of(body, id + offset));
    append_number(head, checksum_of(head, id + offset));
    record.replace(0, record_head_bytes, head);
}

struct record_head {
    std::uint64_t body_bytes = 0;
    std::uint64_t body_checksum = 0;
};

/// Returns nullopt if there is no valid record head at `offset`.
inline std::optional<record_head> head_at(std::string_view log, std::uint64_t id,
                                          std::size_t offset) {
    if (log.size() - offset < record_head_bytes) return std::nullopt;
    const std::uint64_t expected = number_at(log, offset + 16);
    if (checksum_of(log.substr(offset, 16), id + offset) != expected) return std::nullopt;
    return record_head{number_at(log, offset), number_at(log, offset + 8)};
}

/// Returns the record's body, or nullopt if it is incomplete or corrupt.
inline std::optional<std::string_view> body_at(std::string_view log, std::uint64_t id,
                                               std::size_t offset) {
    const auto head = head_at(log, id, offset);
    if (!head) return std::nullopt;
    const std::string_view rest = log.substr(offset + record_head_bytes);
    if (head->body_bytes > rest.size()) return std::nullopt;
    const std::string_view body = rest.substr(0, head->body_bytes);
    if (checksum_of(body, id + offset) != head->body_checksum) return std::nullopt;
    return body;
}

/// Whether another record starts after the bad one at `offset`. It need not be complete: a record
/// is written only after all earlier ones are durable.
inline bool is_followed(std::string_view log, std::uint64_t id, std::size_t offset) {
    if (const auto head = head_at(log, id, offset)) {
        return head->body_bytes < log.size() - offset - record_head_bytes;
    }
    for (std::size_t next = offset + 1; next < log.size(); ++next) {
        if (head_at(log, id, next)) return true;
    }
    return false;
}

/// Applies and consumes the first change of `body`. Returns false if it is malformed.
inline bool take_change(std::string_view& body, log_entries& entries) {
    if (body.size() < change_head_bytes) return false;
    const auto kind = static_cast<change_kind>(body.front());
    const std::uint64_t key_bytes = number_at(body, 1);
    const std::uint64_t value_bytes = number_at(body, 9);
    body.remove_prefix(change_head_bytes);
    if (key_bytes > body.size() || value_bytes > body.size() - key_bytes) return false;
    std::string key(body.substr(0, key_bytes));
    const std::string_view value = body.substr(key_bytes, value_bytes);
    body.remove_prefix(key_bytes + value_bytes);
    if (kind == change_kind::put) {
        entries.insert_or_assign(std::move(key), std::string(value));
    } else if (kind == change_kind::erase) {
        entries.erase(key);
    } else {
        return false;
    }
    return true;
}

struct log_contents {
    log_entries entries;
    std::uint64_t id = 0;
    std::size_t valid_bytes = 0;  ///< length of the valid prefix; 0: incomplete header
};

/// The error has the form `offset N: REASON`.
inline result<log_contents> read_log(std::string_view log) {
    const auto damaged = [](std::size_t offset, const std::string& reason) {
        return fail(error_code::unavailable, "offset " + std::to_string(offset) + ": " + reason);
    };
    if (!log_magic.starts_with(log.substr(0, log_magic.size())))
        return damaged(0, "not a Partita storage log (wrong magic)");
    if (log.size() < log_header_bytes) return log_contents{};
    if (const std::uint64_t version = number_at(log, 8); version != log_version) {
        return damaged(8, "a storage log of version " + std::to_string(version) +
                              "; this program reads version " + std::to_string(log_version));
    }
    if (checksum_of(log.substr(0, 24), 0) != number_at(log, 24))
        return damaged(0, "a damaged header");

    log_contents contents{{}, number_at(log, 16), log_header_bytes};
    while (contents.valid_bytes < log.size()) {
        const std::size_t offset = contents.valid_bytes;
        auto body = body_at(log, contents.id, offset);
        if (!body && !is_followed(log, contents.id, offset)) break;
        if (!body) return damaged(offset, "a damaged record before the end of the log");
        contents.valid_bytes += record_head_bytes + body->size();
        while (!body->empty()) {
            if (!take_change(*body, contents.entries))
                return damaged(offset, "a record of unknown form");
        }
    }
    return contents;
}

}  // namespace partita::detail
