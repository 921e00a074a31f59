// HTTP/2 without TLS. A message of gRPC is `shop.Payments/Charge` or
// `reply for shop.Payments/Charge`, and other requests are named as in HTTP/1.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <partita/text/number.hpp>

#include "decoder.hpp"
#include "http2_frames.hpp"

namespace partita::detail::requests {
namespace {

constexpr std::size_t grpc_header_bytes = 5;

using header_map = std::map<std::string, std::string>;

/// Keeps the headers that name a message.
header_map naming_headers(const header_list& all) {
    header_map headers;
    for (const auto& [name, value] : all) {
        if (name == ":method" || name == ":path" || name == ":status" || name == "content-type" ||
            name == "grpc-status" || name == "grpc-message")
            append_content(headers[name], value);
    }
    return headers;
}

class http2_decoder final : public decoder {
   public:
    http2_decoder() { directions_[side::client].skipped = http2_preface.size(); }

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
        own.frame = parse_frame_header(own.header);
        own.header.clear();
        own.position = own.padding = 0;
    }

    void read_payload(side sender, std::string_view part, message_sink& sink) {
        direction& own = directions_[sender];
        const frame_header& frame = *own.frame;
        const std::size_t offset = std::exchange(own.position, own.position + part.size());
        if (frame.type != NGHTTP2_DATA && !frame.has_block()) return;
        if (frame.is_padded() && offset == 0)
            own.padding = static_cast<unsigned char>(part.front());
        const std::size_t begin = std::max(frame.prefix_bytes(), offset);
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
        if (!frame.has_block() || !frame.has(NGHTTP2_FLAG_END_HEADERS)) return true;
        const auto all = own.inflater.inflate(std::exchange(own.block, {}));
        if (!all) return false;
        header_map headers = naming_headers(*all);
        read_headers(sender, frame.stream, headers, sink);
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
            sink.describe(id, {.is_idempotent = is_idempotent(method, path)});
            return sink.add(id, method + " " + path + " ");
        }
        const auto it = streams_.find(id);
        if (it == streams_.end()) return;
        bool& is_grpc = it->second.is_grpc[side::server];
        is_grpc = is_grpc && !is_plain_reply(headers);
        const std::string& status = headers[is_grpc ? "grpc-status" : ":status"];
        if (status.empty() || (status == "0" && it->second.has_grpc_reply)) return;
        const std::string name = (is_grpc ? "status " : "") + status + " for " + it->second.name;
        const std::uint16_t number = parse_number<std::uint16_t>(status, 0, UINT16_MAX).value_or(0);
        sink.begin(id, name, true);
        sink.describe(id, {.status = is_grpc ? http_status_for(number) : number});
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
        constexpr std::uint16_t bad_gateway = 502;  // as a proxy would report it
        sink.describe(id, is_reply ? request_traits{.status = bad_gateway}
                                   : request_traits{.is_cancellation = true});
        sink.end(id);
        sink.abandon(id);
    }

    by_side<direction> directions_;
    std::map<std::uint32_t, stream_state> streams_;
};

}  // namespace

match match_http2(std::string_view start) { return match_prefix(start, http2_preface); }

std::unique_ptr<decoder> make_http2_decoder() { return std::make_unique<http2_decoder>(); }

}  // namespace partita::detail::requests
