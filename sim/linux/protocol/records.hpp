#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <type_traits>

/// The records that the simulator and the guest kernel exchange over their socket. Only one side
/// runs at a time. A record is a header, the bytes of one struct, and optional data.
namespace partita::protocol {

inline constexpr long page_bytes = 4096;
/// Of the guest kernel. Programs have all memory below. The real stack is above.
inline constexpr long kernel_address = 0x7ff0'0000'0000;

inline constexpr int control_descriptor = 3;  ///< a fork of a snapshot has another one
inline constexpr std::int64_t never = INT64_MAX;
inline constexpr std::uint32_t data_bytes_max = 1 << 20;

/// Selects the part of the simulator or the guest kernel that handles a record.
enum class subject : std::uint16_t { machine, disk, network, threads, debugger };
inline constexpr std::size_t subjects = 5;

struct record_kind {
    protocol::subject subject{};
    std::uint16_t code = 0;
    bool operator==(const record_kind&) const = default;
};

struct record_header {
    record_kind kind;
    std::uint32_t body_bytes = 0;
    std::uint32_t data_bytes = 0;
};

/// A struct with a constant `kind`. It has no padding, so that equal records have equal bytes.
template <typename Body>
concept record_body = std::is_same_v<decltype(Body::kind), const record_kind> &&
    (std::is_empty_v<Body> || std::has_unique_object_representations_v<Body>);

/// A received record. It refers to the buffer of its receiver.
struct record {
    record_kind kind;
    std::string_view body;
    std::string_view data;

    template <record_body Body>
    [[nodiscard]] bool is() const {
        return kind == Body::kind;
    }
    /// Requires: is<Body>().
    template <record_body Body>
    [[nodiscard]] Body as() const {
        Body value{};
        body.copy(reinterpret_cast<char*>(&value), sizeof value);
        return value;
    }
};

/// Requires: `data` has at most data_bytes_max.
template <record_body Body>
void append_record(std::string& buffer, const Body& body, std::string_view data = {}) {
    const record_header header{Body::kind, std::is_empty_v<Body> ? 0U : std::uint32_t{sizeof body},
                               static_cast<std::uint32_t>(data.size())};
    buffer.append(reinterpret_cast<const char*>(&header), sizeof header)
        .append(reinterpret_cast<const char*>(&body), header.body_bytes)
        .append(data);
}

/// Returns the size of the record that `bytes` begins with. Requires: they include its header.
inline std::size_t record_bytes(std::string_view bytes) {
    record_header header;
    bytes.copy(reinterpret_cast<char*>(&header), sizeof header);
    return sizeof header + header.body_bytes + header.data_bytes;
}

/// Requires: `bytes` is one whole record.
inline record record_in(std::string_view bytes) {
    record_header header;
    bytes.remove_prefix(bytes.copy(reinterpret_cast<char*>(&header), sizeof header));
    return {header.kind, bytes.substr(0, header.body_bytes), bytes.substr(header.body_bytes)};
}

/// The simulator's answer to a request of any subject. Other records may precede it.
struct reply {
    static constexpr record_kind kind{subject::machine, 0};
    std::int64_t result = 0;  ///< a negative errno on failure
};

}  // namespace partita::protocol
