#pragma once

#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <memory>
#include <new>
#include <utility>
#include <vector>

namespace partita::bench {

/// The header that precedes a payload on the wire, in host byte order.
struct frame {
    std::uint32_t length = 0;
    std::uint32_t actor = 0;
    std::uint32_t wants_echo = 0;
    std::uint32_t unused = 0;
};

/// Reuses large payload buffers, because touching new pages costs more than the copy. Buffers are
/// aligned because glibc's memcpy is slow on unaligned ones.
class buffer_pool {
   public:
    struct recycler {
        buffer_pool* pool = nullptr;
        std::size_t capacity = 0;
        void operator()(char* bytes) const { pool->idle_.push_back({bytes, capacity}); }
    };
    using buffer = std::unique_ptr<char[], recycler>;

    buffer_pool() = default;
    ~buffer_pool() {
        for (const idle_buffer& entry : idle_) std::free(entry.bytes);
    }
    buffer_pool(const buffer_pool&) = delete;
    buffer_pool& operator=(const buffer_pool&) = delete;

    buffer take(std::size_t bytes) {
        while (!idle_.empty()) {
            const idle_buffer last = idle_.back();
            idle_.pop_back();
            if (last.capacity >= bytes) return {last.bytes, {this, last.capacity}};
            std::free(last.bytes);
        }
        const std::size_t capacity = (bytes + alignment - 1) / alignment * alignment;
        auto* const allocation = static_cast<char*>(std::aligned_alloc(alignment, capacity));
        if (allocation == nullptr) throw std::bad_alloc();
        return {allocation, {this, capacity}};
    }

   private:
    static constexpr std::size_t alignment = 64;
    struct idle_buffer {
        char* bytes;
        std::size_t capacity;
    };
    std::vector<idle_buffer> idle_;
};

/// A TCP connection that carries the frames of many actors. Owns the descriptor. Small frames are
/// read and written in batches; large payloads go directly to and from their buffers. receive() and
/// flush() each move at most `turn_bytes`, so that no connection starves the others.
class floor_connection {
   public:
    /// `owned` holds the payload if it is large. Otherwise `bytes` is valid only during the call of
    /// the handler.
    struct received_frame {
        frame header;
        const char* bytes = nullptr;
        buffer_pool::buffer owned;
    };

    floor_connection(int descriptor, std::size_t turn_bytes, buffer_pool& pool)
        : descriptor_(descriptor), turn_bytes_(turn_bytes), pool_(pool) {}
    ~floor_connection() { close(descriptor_); }
    floor_connection(const floor_connection&) = delete;
    floor_connection& operator=(const floor_connection&) = delete;

    [[nodiscard]] int descriptor() const { return descriptor_; }
    [[nodiscard]] bool has_output() const { return !output_.empty(); }

    /// Queues a frame; flush() writes it. A large payload is borrowed until then.
    void send(const frame& header, const char* payload) {
        segment& last = segment_for(header);
        if (header.length <= small_bytes_max) {
            last.bytes.insert(last.bytes.end(), payload, payload + header.length);
        } else {
            last.payload = payload;
            last.payload_bytes = header.length;
        }
    }
    void send(const frame& header, buffer_pool::buffer payload) {
        segment& last = segment_for(header);
        last.payload = payload.get();
        last.payload_bytes = header.length;
        last.owned = std::move(payload);
    }

    /// Returns false if the peer has disconnected.
    bool flush() {
        for (std::size_t budget = turn_bytes_; !output_.empty() && budget > 0;) {
            iovec parts[parts_max];
            msghdr message{};
            message.msg_iov = parts;
            message.msg_iovlen = gather(parts, budget);
            const ssize_t bytes_sent = sendmsg(descriptor_, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
            if (bytes_sent < 0) return errno == EAGAIN || errno == EINTR;
            budget -= static_cast<std::size_t>(bytes_sent);
            consume(static_cast<std::size_t>(bytes_sent));
        }
        return true;
    }

    /// Passes each complete frame to `handler`. Returns false if the peer has disconnected.
    template <class Handler>
    bool receive(Handler&& handler) {
        for (std::size_t budget = turn_bytes_; budget > 0;) {
            const std::size_t body_capacity =
                body_ ? std::min(budget, header_.length - body_filled_) : 0;
            const std::size_t staging_capacity =
                std::min(budget - body_capacity, staging_.size() - staged_);
            iovec parts[2] = {{body_ ? body_.get() + body_filled_ : nullptr, body_capacity},
                              {staging_.data() + staged_, staging_capacity}};
            const ssize_t bytes_read = readv(descriptor_, parts, 2);
            if (bytes_read == 0) return false;
            if (bytes_read < 0) return errno == EAGAIN || errno == EINTR;
            const auto bytes = static_cast<std::size_t>(bytes_read);
            const std::size_t body_bytes = std::min(bytes, body_capacity);
            body_filled_ += body_bytes;
            staged_ += bytes - body_bytes;
            if (body_ && body_filled_ == header_.length) deliver_body(handler);
            if (!body_) unpack(handler);
            if (bytes < body_capacity + staging_capacity) return true;
            budget -= bytes;
        }
        return true;
    }

   private:
    static constexpr std::size_t small_bytes_max = 16 * 1024;
    static constexpr std::size_t staging_bytes = 64 * 1024;
    static constexpr std::size_t parts_max = 64;

    /// Headers and small payloads, optionally followed by one large payload.
    struct segment {
        std::vector<char> bytes;
        const char* payload = nullptr;
        std::size_t payload_bytes = 0;
        buffer_pool::buffer owned;
        std::size_t bytes_sent = 0;
    };

    segment& segment_for(const frame& header) {
        if (output_.empty() || output_.back().payload != nullptr ||
            output_.back().bytes.size() >= staging_bytes) {
            output_.emplace_back();
        }
        std::vector<char>& bytes = output_.back().bytes;
        const auto* const raw = reinterpret_cast<const char*>(&header);
        bytes.insert(bytes.end(), raw, raw + sizeof header);
        return output_.back();
    }
    std::size_t gather(iovec* parts, std::size_t budget) const {
        std::size_t part_count = 0;
        const auto add = [&](const char* data, std::size_t bytes) {
            if (bytes == 0 || budget == 0 || part_count == parts_max) return;
            const std::size_t length = std::min(bytes, budget);
            parts[part_count++] = {const_cast<char*>(data), length};
            budget -= length;
        };
        for (const segment& pending : output_) {
            if (budget == 0 || part_count == parts_max) break;
            const std::size_t inline_offset = std::min(pending.bytes_sent, pending.bytes.size());
            const std::size_t payload_offset = pending.bytes_sent - inline_offset;
            add(pending.bytes.data() + inline_offset, pending.bytes.size() - inline_offset);
            add(pending.payload + payload_offset, pending.payload_bytes - payload_offset);
        }
        return part_count;
    }
    void consume(std::size_t bytes_sent) {
        while (bytes_sent > 0) {
            segment& first = output_.front();
            const std::size_t segment_bytes = first.bytes.size() + first.payload_bytes;
            const std::size_t part = std::min(bytes_sent, segment_bytes - first.bytes_sent);
            first.bytes_sent += part;
            bytes_sent -= part;
            if (first.bytes_sent == segment_bytes) output_.pop_front();
        }
    }

    template <class Handler>
    void deliver_body(Handler& handler) {
        const char* const bytes = body_.get();
        handler(*this, received_frame{header_, bytes, std::move(body_)});
        body_.reset();
    }
    template <class Handler>
    void unpack(Handler& handler) {
        std::size_t offset = 0;
        while (!body_ && staged_ - offset >= sizeof(frame)) {
            std::memcpy(&header_, staging_.data() + offset, sizeof(frame));
            const char* const payload = staging_.data() + offset + sizeof(frame);
            const std::size_t available = staged_ - offset - sizeof(frame);
            if (header_.length > small_bytes_max) {
                body_ = pool_.take(header_.length);
                body_filled_ = std::min<std::size_t>(available, header_.length);
                std::memcpy(body_.get(), payload, body_filled_);
                offset += sizeof(frame) + body_filled_;
                if (body_filled_ == header_.length) deliver_body(handler);
            } else if (header_.length <= available) {
                handler(*this, received_frame{header_, payload, {}});
                offset += sizeof(frame) + header_.length;
            } else {
                break;
            }
        }
        staged_ -= offset;
        std::memmove(staging_.data(), staging_.data() + offset, staged_);
    }

    int descriptor_;
    std::size_t turn_bytes_;
    buffer_pool& pool_;
    std::deque<segment> output_;
    frame header_;
    buffer_pool::buffer body_;
    std::size_t body_filled_ = 0;
    std::vector<char> staging_ = std::vector<char>(staging_bytes);
    std::size_t staged_ = 0;
};

}  // namespace partita::bench
