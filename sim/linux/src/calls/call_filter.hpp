#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/call_port.hpp>

/// A proxy between one connection and the program that serves it, without I/O. Until a fault
/// applies, it only follows the bytes, so that it changes nothing in a trial without such a fault.
namespace partita::detail {

/// What a proxy passes on in place of some bytes.
struct relayed_bytes {
    std::string to_program{};
    std::string to_caller{};
    bool closes_to_caller = false;   ///< after those bytes
    bool closes_to_program = false;  ///< the program reads the end of the stream
    bool resets_program = false;     ///< the same with an error, because it has half a request
    /// The calls to which a fault has just been applied, by their streams.
    std::vector<std::pair<std::uint32_t, proxy_fault>> faults{};
};

/// The faults that wait for a call.
struct due_failures {
    std::optional<call_failure> once{};     ///< for the calls that begin in the next bytes
    std::optional<call_failure> lasting{};  ///< for each new call

    [[nodiscard]] std::optional<call_failure> any() const { return once ? once : lasting; }
};

/// The functions for bytes return nothing if these pass as they are.
class call_filter {
   public:
    virtual ~call_filter() = default;
    /// Whether an error can answer a request that begins in these bytes of the caller.
    [[nodiscard]] virtual bool can_answer(std::string_view bytes) const = 0;
    [[nodiscard]] virtual std::optional<relayed_bytes> from_caller(std::string_view bytes,
                                                                   const due_failures&) = 0;
    [[nodiscard]] virtual std::optional<relayed_bytes> from_program(std::string_view bytes) = 0;
    /// Whether the caller must not learn that the program has closed the connection.
    [[nodiscard]] virtual bool hides_end() const = 0;
    [[nodiscard]] virtual bool has_hang() const = 0;
};

/// For HTTP/1, and for hangs in any protocol but HTTP/2. A fault affects the whole connection.
[[nodiscard]] std::unique_ptr<call_filter> make_stream_filter();
/// For HTTP/2 and gRPC. A fault affects one stream.
[[nodiscard]] std::unique_ptr<call_filter> make_http2_filter();

}  // namespace partita::detail
