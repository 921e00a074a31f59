// HTTP/2 without TLS. A message of gRPC is `shop.Payments/Charge` or
// `reply for shop.Payments/Charge`, and other requests are named as in HTTP/1.
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "decoder.hpp"

namespace partita::detail::requests {
namespace {

constexpr std::string_view preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr std::size_t frame_header_bytes = 9;
constexpr std::size_t grpc_header_bytes = 5;

struct frame_header {
    std::uint32_t length = 0;
    std::uint8_t type = 0;
    std::uint8_t flags = 0;
    std::uint32_t stream = 0;

    [[nodiscard]] bool has(std::uint8_t flag) const { return (flags & flag) != 0; }
};

using header_map = std::map<std::string, std::string>;

/// Decompresses the header blocks of one direction.
class header_inflater {
   public:
    header_inflater() {
        constexpr std::size_t table_bytes_max = 1 << 20;
        nghttp2_hd_inflater* inflater = nullptr;
        if (nghttp2_hd_inflate_new(&inflater) != 0) throw std::bad_alloc();
        inflater_.reset(inflater);
        // The ends may have agreed on any size up to this.
        nghttp2_hd_inflate_change_table_size(inflater, table_bytes_max);
    }

    /// Returns the headers that name a message, or nothing if the block is invalid.
    std::optional<header_map> inflate(std::string_view block) {
        header_map headers;
        for (int flags = 0; (flags & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
            nghttp2_nv field{};
            const auto used = nghttp2_hd_inflate_hd2(
                inflater_.get(), &field, &flags,
                reinterpret_cast<const std::uint8_t*>(block.data()), block.size(), 1);
            if (used < 0 || (flags == 0 && used == 0)) return std::nullopt;
            block.remove_prefix(static_cast<std::size_t>(used));
            if ((flags & NGHTTP2_HD_INFLATE_EMIT) == 0) continue;
            const std::string_view name(reinterpret_cast<const char*>(field.name), field.namelen);
            if (name == ":method" || name == ":path" || name == ":status" ||
                name == "content-type" || name == "grpc-status" || name == "grpc-message") {
                append_content(headers[std::string(name)],
                               {reinterpret_cast<const char*>(field.value), field.valuelen});
            }
        }
        nghttp2_hd_inflate_end_headers(inflater_.get());
        return headers;
    }

   private:
    std::unique_ptr<nghttp2_hd_inflater, void (*)(nghttp2_hd_inflater*)> inflater_{
        nullptr, nghttp2_hd_inflate_del};
};

class http2_decoder final : public decoder {
   public:
    http2_decoder() { directions_[side::client].skipped = preface.size(); }

    bool read(side sender, std::string_view bytes, message_sink& sink) override {
        direction& own = directions_[sender];
        while (!bytes.empty()) {
            const auto take = [&](std::size_t wanted) {
                const std::string_view part = bytes.substr(0, wanted);
                bytes.remove_prefix(part.size());
                return part;
            };
            if (own.skipped != 0) {
                own.skipped -= take(own.skipped).size();
                continue;
            }
            if (!own.frame) {
                own.header += take(frame_header_bytes - own.header.size());
                if (own.header.size() == frame_header_bytes) begin_frame(own);
            } else {
                read_payload(sender, take(own.frame->length - own.position), sink);
            }
            if (own.frame && own.position == own.frame->length && !end_frame(sender, sink))
                return false;
            if (own.block.size() > buffer_bytes_max) return false;
        }
        return streams_.size() <= open_requests_max;
    }

   private:
    struct direction {
        std::size_t skipped = 0;
        std::string header;  ///< of the next frame
        std::optional<frame_header> frame;
        std::size_t position = 0;  ///< in its payload
        std::size_t padding = 0;
        std::string block;  ///< of headers, which may take several frames
        bool block_ends_stream = false;
        header_inflater inflater;
    };
    /// A message of gRPC that is being sent.
    struct grpc_message {
        std::string header;
        std::size_t bytes_left = 0;
    };
    struct stream_state {
        std::string name;
        by_side<bool> is_grpc{};  ///< a proxy may answer a call of gRPC in plain HTTP
        by_side<grpc_message> messages{};
        bool has_grpc_reply = false;
    };

    static void begin_frame(direction& own) {
        constexpr std::uint32_t stream_mask = INT32_MAX;
        const std::string_view bytes = own.header;
        own.frame = frame_header{.length = big_endian(bytes.substr(0, 3)),
                                 .type = static_cast<std::uint8_t>(bytes[3]),
                                 .flags = static_cast<std::uint8_t>(bytes[4]),
                                 .stream = big_endian(bytes.substr(5)) & stream_mask};
        own.header.clear();
        own.position = own.padding = 0;
    }

    void read_payload(side sender, std::string_view part, message_sink& sink) {
        constexpr std::size_t priority_bytes = 5;
        constexpr std::size_t promised_stream_bytes = 4;
        direction& own = directions_[sender];
        const frame_header& frame = *own.frame;
        const std::size_t offset = std::exchange(own.position, own.position + part.size());
        const bool has_headers =
            frame.type == NGHTTP2_HEADERS || frame.type == NGHTTP2_PUSH_PROMISE;
        if (frame.type != NGHTTP2_DATA && frame.type != NGHTTP2_CONTINUATION && !has_headers)
            return;
        const bool is_padded = frame.type != NGHTTP2_CONTINUATION && frame.has(NGHTTP2_FLAG_PADDED);
        if (is_padded && offset == 0) own.padding = static_cast<unsigned char>(part.front());
        std::size_t first = is_padded ? 1 : 0;
        if (frame.type == NGHTTP2_PUSH_PROMISE) first += promised_stream_bytes;
        if (frame.type == NGHTTP2_HEADERS && frame.has(NGHTTP2_FLAG_PRIORITY))
            first += priority_bytes;
        const std::size_t begin = std::max(first, offset);
        const std::size_t end =
            std::min(own.position, frame.length - std::min<std::size_t>(own.padding, frame.length));
        if (begin >= end) return;
        const std::string_view content = part.substr(begin - offset, end - begin);
        if (frame.type != NGHTTP2_DATA) {
            own.block += content;
        } else if (const auto it = streams_.find(frame.stream); it != streams_.end()) {
            if (it->second.is_grpc[sender]) return read_grpc(sender, *it, content, sink);
            sink.add(frame.stream, content);
        }
    }

    static void read_grpc(side sender, std::pair<const std::uint32_t, stream_state>& stream,
                          std::string_view bytes, message_sink& sink) {
        auto& [id, state] = stream;
        grpc_message& message = state.messages[sender];
        while (!bytes.empty()) {
            const bool is_header = message.header.size() < grpc_header_bytes;
            const std::string_view part = bytes.substr(
                0, is_header ? grpc_header_bytes - message.header.size() : message.bytes_left);
            bytes.remove_prefix(part.size());
            if (!is_header) {
                sink.add(id, part);
                message.bytes_left -= part.size();
            } else if ((message.header += part).size() == grpc_header_bytes) {
                const std::string name = (sender == side::server ? "reply for " : "") + state.name;
                sink.begin(id, name, sender == side::server);
                sink.add(id, name + '\0');
                if (sender == side::server) state.has_grpc_reply = true;
                message.bytes_left = big_endian(std::string_view(message.header).substr(1));
            }
            if (message.header.size() < grpc_header_bytes || message.bytes_left != 0) continue;
            sink.end(id);
            message.header.clear();
        }
    }

    bool end_frame(side sender, message_sink& sink) {
        direction& own = directions_[sender];
        const frame_header frame = *std::exchange(own.frame, std::nullopt);
        if (frame.type == NGHTTP2_RST_STREAM) reset_stream(sender, frame.stream, sink);
        if (frame.type == NGHTTP2_DATA && frame.has(NGHTTP2_FLAG_END_STREAM))
            end_stream(sender, frame.stream, sink);
        if (frame.type == NGHTTP2_HEADERS)
            own.block_ends_stream = frame.has(NGHTTP2_FLAG_END_STREAM);
        const bool has_block = frame.type == NGHTTP2_HEADERS ||
                               frame.type == NGHTTP2_PUSH_PROMISE ||
                               frame.type == NGHTTP2_CONTINUATION;
        if (!has_block || !frame.has(NGHTTP2_FLAG_END_HEADERS)) return true;
        std::optional<header_map> headers = own.inflater.inflate(std::exchange(own.block, {}));
        if (!headers) return false;
        read_headers(sender, frame.stream, *headers, sink);
        if (std::exchange(own.block_ends_stream, false)) end_stream(sender, frame.stream, sink);
        return true;
    }

    /// Whether these headers begin a reply that is not one of gRPC.
    static bool is_plain_reply(header_map& headers) {
        const std::string& status = headers[":status"];
        if (status.empty() || status.starts_with('1') || !headers["grpc-status"].empty())
            return false;
        const std::string& type = headers["content-type"];
        return status != "200" || (!type.empty() && !type.starts_with("application/grpc"));
    }

    void read_headers(side sender, std::uint32_t id, header_map& headers, message_sink& sink) {
        if (sender == side::client) {
            const std::string& path = headers[":path"];
            if (path.empty()) return;  // trailers
            const bool is_grpc = headers["content-type"].starts_with("application/grpc");
            const std::string& method = headers[":method"];
            streams_[id] = {is_grpc ? path.substr(1) : method + " " + path_pattern(path),
                            {{is_grpc, is_grpc}}};
            if (is_grpc) return;
            sink.begin(id, streams_[id].name, false);
            return sink.add(id, method + " " + path + " ");
        }
        const auto it = streams_.find(id);
        if (it == streams_.end()) return;
        bool& is_grpc = it->second.is_grpc[side::server];
        is_grpc = is_grpc && !is_plain_reply(headers);
        const std::string& status = headers[is_grpc ? "grpc-status" : ":status"];
        if (status.empty() || (status == "0" && it->second.has_grpc_reply)) return;
        const std::string name = (is_grpc ? "status " : "") + status + " for " + it->second.name;
        sink.begin(id, name, true);
        sink.add(id, name + " " + headers["grpc-message"]);
    }

    void end_stream(side sender, std::uint32_t id, message_sink& sink) {
        const auto it = streams_.find(id);
        if (it == streams_.end()) return;
        sink.end(id);
        if (sender == side::client) return;
        streams_.erase(it);
        sink.abandon(id);
    }

    void reset_stream(side sender, std::uint32_t id, message_sink& sink) {
        const auto stream = streams_.extract(id);
        if (!stream) return;
        const bool is_reply = sender == side::server;
        sink.begin(id, (is_reply ? "reset for " : "cancel ") + stream.mapped().name, is_reply);
        sink.end(id);
        sink.abandon(id);
    }

    by_side<direction> directions_;
    std::map<std::uint32_t, stream_state> streams_;
};

}  // namespace

match match_http2(std::string_view start) { return match_prefix(start, preface); }

std::unique_ptr<decoder> make_http2_decoder() { return std::make_unique<http2_decoder>(); }

}  // namespace partita::detail::requests
