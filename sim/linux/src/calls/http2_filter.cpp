// The other streams of a connection must not notice a fault of one. Two things tie them together.
// Headers are compressed with the help of earlier ones, so from the first fault on, the filter
// encodes all of them again. And all data shares one window, so the filter grants again what it
// drops.

#include <algorithm>
#include <map>

#include "call_filter.hpp"
#include "requests/decoder.hpp"
#include "requests/http2_frames.hpp"

namespace partita::detail {
namespace {

using requests::frame_header;
using requests::frame_header_bytes;
using requests::header_list;
using requests::side;

std::string in_big_endian(std::size_t number, std::size_t size) {
    constexpr unsigned byte_bits = 8;
    std::string bytes(size, '\0');
    for (; size > 0; number >>= byte_bits) bytes[--size] = static_cast<char>(number);
    return bytes;
}

std::string frame_text(std::uint8_t type, unsigned flags, std::uint32_t stream,
                       std::string_view payload) {
    return (in_big_endian(payload.size(), 3) + in_big_endian(type, 1) + in_big_endian(flags, 1) +
            in_big_endian(stream, 4))
        .append(payload);
}

std::string reset_frame(std::uint32_t stream, nghttp2_error_code reason) {
    return frame_text(NGHTTP2_RST_STREAM, 0, stream, in_big_endian(reason, 4));
}

std::string window_frame(std::uint32_t stream, std::uint32_t bytes) {
    return bytes == 0 ? "" : frame_text(NGHTTP2_WINDOW_UPDATE, 0, stream, in_big_endian(bytes, 4));
}

/// Divides a payload of headers among frames of the size that every peer accepts.
std::string header_frames(const frame_header& first, std::string_view payload) {
    constexpr std::size_t frame_bytes_max = 16 << 10;
    std::string frames;
    do {
        const std::string_view part = payload.substr(0, frame_bytes_max);
        payload.remove_prefix(part.size());
        const unsigned flags = (payload.empty() ? NGHTTP2_FLAG_END_HEADERS : 0) |
                               (frames.empty() ? first.flags & NGHTTP2_FLAG_END_STREAM : 0);
        const std::uint8_t type = frames.empty() ? first.type : std::uint8_t{NGHTTP2_CONTINUATION};
        frames += frame_text(type, flags, first.stream, part);
    } while (!payload.empty());
    return frames;
}

/// One frame, or all frames of one block of headers. Nothing may come between those.
struct frame_group {
    frame_header first;
    std::size_t bytes = 0;
    std::string block{};
    std::string_view promised_stream{};

    [[nodiscard]] bool is_data() const { return first.type == NGHTTP2_DATA; }
    [[nodiscard]] bool is_headers() const { return first.type == NGHTTP2_HEADERS; }
    [[nodiscard]] bool is_reset() const { return first.type == NGHTTP2_RST_STREAM; }
    [[nodiscard]] bool ends_stream() const {
        return (is_data() || is_headers()) && first.has(NGHTTP2_FLAG_END_STREAM);
    }
};

/// Returns nothing if the first group of the bytes is not complete.
std::optional<frame_group> leading_group(std::string_view bytes) {
    constexpr std::size_t stream_bytes = 4;
    std::optional<frame_group> group;
    while (bytes.size() >= frame_header_bytes) {
        const frame_header frame = requests::parse_frame_header(bytes);
        const std::string_view payload = bytes.substr(frame_header_bytes, frame.length);
        if (payload.size() < frame.length) break;
        if (!group) group = {frame};
        group->bytes += frame_header_bytes + frame.length;
        bytes.remove_prefix(frame_header_bytes + frame.length);
        if (!frame.has_block() || payload.size() < frame.prefix_bytes()) return group;
        const std::size_t padding = frame.is_padded() ? static_cast<std::uint8_t>(payload[0]) : 0;
        const std::string_view rest = payload.substr(frame.prefix_bytes());
        group->block += rest.substr(0, rest.size() - std::min(padding, rest.size()));
        if (frame.type == NGHTTP2_PUSH_PROMISE)
            group->promised_stream =
                payload.substr(frame.prefix_bytes() - stream_bytes, stream_bytes);
        if (frame.has(NGHTTP2_FLAG_END_HEADERS)) return group;
    }
    return std::nullopt;
}

class http2_filter final : public call_filter {
   public:
    http2_filter() { directions_[side::client].skipped = requests::http2_preface.size(); }

    [[nodiscard]] bool can_answer(std::string_view) const override { return !is_broken_; }

    std::optional<relayed_bytes> from_caller(std::string_view bytes,
                                             const due_failures& due) override {
        is_engaged_ = is_engaged_ || due.any();
        return relay(side::client, bytes, due);
    }

    std::optional<relayed_bytes> from_program(std::string_view bytes) override {
        return relay(side::server, bytes, {});
    }

    [[nodiscard]] bool hides_end() const override { return false; }
    [[nodiscard]] bool has_hang() const override {
        return std::ranges::any_of(streams_, [](const auto& it) {
            return it.second.failure && it.second.failure->fault == proxy_fault::hang;
        });
    }

   private:
    /// The bytes that one side sends.
    struct direction {
        std::size_t skipped = 0;
        std::string unread;         ///< less than a group
        std::size_t passed = 0;     ///< of those, before the filter began to change anything
        std::string output;         ///< for the other side
        std::string own_frames;     ///< of the filter, which wait for a gap between two groups
        bool has_settings = false;  ///< they must be the first frame
        requests::header_inflater inflater;
        requests::header_deflater deflater;
    };
    struct stream_state {
        bool is_grpc = false;
        bool has_reached_program = false;
        bool has_whole_request = false;
        bool has_reply_headers = false;  ///< the caller has them
        bool is_answered = false;        ///< by the filter, which drops all its further frames
        std::optional<call_failure> failure{};
    };

    std::optional<relayed_bytes> relay(side sender, std::string_view bytes,
                                       const due_failures& due) {
        direction& own = directions_[sender];
        const std::size_t preface_bytes = std::min(own.skipped, bytes.size());
        own.skipped -= preface_bytes;
        if (is_engaged_) own.output += bytes.substr(0, preface_bytes);
        own.unread += bytes.substr(preface_bytes);
        if (!is_engaged_) own.passed = own.unread.size();
        std::string_view rest = own.unread;
        while (!is_broken_) {
            const std::optional<frame_group> group = leading_group(rest);
            if (!group) break;
            relay_group(sender, *group, rest.substr(0, group->bytes), due);
            own.passed -= std::min(own.passed, group->bytes);
            own.has_settings = true;
            rest.remove_prefix(group->bytes);
        }
        if (is_broken_) own.output += std::exchange(rest, {}).substr(std::exchange(own.passed, 0));
        own.unread.erase(0, own.unread.size() - rest.size());
        if (!is_engaged_) return std::nullopt;
        for (direction& each : directions_.values) add_own_frames(each);
        return relayed_bytes{.to_program = std::exchange(directions_[side::client].output, {}),
                             .to_caller = std::exchange(directions_[side::server].output, {}),
                             .faults = std::exchange(faults_, {})};
    }

    static void add_own_frames(direction& own) {
        if (own.has_settings && own.passed == 0) own.output += std::exchange(own.own_frames, {});
    }

    void relay_group(side sender, const frame_group& group, std::string_view bytes,
                     const due_failures& due) {
        direction& own = directions_[sender];
        add_own_frames(own);
        std::optional<header_list> headers;
        if (group.first.has_block()) {
            headers = own.inflater.inflate(group.block);
            is_broken_ = !headers;
        }
        // What has begun to pass can no longer be changed.
        const bool must_pass = own.passed != 0 || is_broken_;
        const bool passes = sender == side::client
                                ? admits_request(group, headers, must_pass ? due_failures{} : due)
                                : admits_reply(group, must_pass);
        if (must_pass) {
            own.output += bytes.substr(std::min(own.passed, bytes.size()));
        } else if (passes && headers) {
            own.output += header_frames(
                group.first, std::string(group.promised_stream) + own.deflater.deflate(*headers));
        } else if (passes) {
            own.output += bytes;
        } else if (group.is_data()) {
            send_to(sender, window_frame(0, group.first.length));
        }
    }

    void send_to(side receiver, const std::string& frames) {
        directions_[receiver == side::client ? side::server : side::client].own_frames += frames;
    }

    [[nodiscard]] bool admits_request(const frame_group& group,
                                      const std::optional<header_list>& headers,
                                      const due_failures& due) {
        const std::uint32_t id = group.first.stream;
        const bool opens = group.is_headers() && headers && id > last_stream_;
        if (opens) {
            last_stream_ = id;
            streams_[id].is_grpc = std::ranges::any_of(*headers, [](const auto& it) {
                return it.first == "content-type" && it.second.starts_with("application/grpc");
            });
        }
        const auto entry = streams_.find(id);
        if (entry == streams_.end()) return true;
        stream_state& stream = entry->second;
        stream.has_whole_request = stream.has_whole_request || group.ends_stream();
        // A call of gRPC has its site at its message, which may follow its headers.
        const bool is_message = group.is_data() && stream.is_grpc && group.first.length != 0;
        const auto failure = opens ? due.any() : is_message ? due.once : std::nullopt;
        if (failure && !stream.failure) {
            stream.failure = failure;
            faults_.emplace_back(id, failure->fault);
            if (failure->fault == proxy_fault::reject) answer(id, stream);
        }
        if (stream.is_answered) return false;
        stream.has_reached_program = true;
        if (group.is_reset()) streams_.erase(entry);
        return true;
    }

    [[nodiscard]] bool admits_reply(const frame_group& group, bool must_pass) {
        const auto entry = streams_.find(group.first.stream);
        if (entry == streams_.end()) return true;
        auto& [id, stream] = *entry;
        if (stream.is_answered) return false;
        const bool is_reply = group.is_data() || group.is_headers();
        if (!stream.failure || must_pass || (!is_reply && !group.is_reset())) {
            stream.has_reply_headers = stream.has_reply_headers || group.is_headers();
            if (!stream.failure && (group.ends_stream() || group.is_reset())) streams_.erase(entry);
            return true;
        }
        // A server of gRPC may send its headers before it has done anything.
        const bool has_handled = !group.is_headers() || group.ends_stream();
        if (stream.failure->fault == proxy_fault::replace && has_handled) {
            stream.has_reached_program = !group.ends_stream() && !group.is_reset();
            answer(id, stream);
        }
        return false;
    }

    void answer(std::uint32_t id, stream_state& stream) {
        const std::uint16_t status = stream.failure.value().status;
        header_list headers;
        if (!stream.has_reply_headers) {
            headers.emplace_back(":status", stream.is_grpc ? "200" : std::to_string(status));
            if (stream.is_grpc) headers.emplace_back("content-type", "application/grpc");
        }
        if (stream.is_grpc) {
            headers.emplace_back("grpc-status", std::to_string(requests::grpc_status_for(status)));
            headers.emplace_back("grpc-message", "error of a proxy");
        }
        const frame_header last{
            .type = NGHTTP2_HEADERS, .flags = NGHTTP2_FLAG_END_STREAM, .stream = id};
        send_to(side::client,
                header_frames(last, directions_[side::server].deflater.deflate(headers)));
        if (!stream.has_whole_request) send_to(side::client, reset_frame(id, NGHTTP2_NO_ERROR));
        if (stream.has_reached_program) send_to(side::server, reset_frame(id, NGHTTP2_CANCEL));
        stream.is_answered = true;
    }

    requests::by_side<direction> directions_;
    std::map<std::uint32_t, stream_state> streams_;
    std::uint32_t last_stream_ = 0;
    std::vector<std::pair<std::uint32_t, proxy_fault>> faults_;  // during relay()
    bool is_engaged_ = false;
    bool is_broken_ = false;  // a block of headers was invalid, so all passes as it is
};

}  // namespace

std::unique_ptr<call_filter> make_http2_filter() { return std::make_unique<http2_filter>(); }

}  // namespace partita::detail
