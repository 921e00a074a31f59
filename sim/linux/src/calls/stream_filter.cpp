// As many proxies do, this one closes a connection of HTTP/1 after an error of its own. So it needs
// to know where a request begins, but not where it ends.

#include <algorithm>

#include "call_filter.hpp"
#include "requests/decoder.hpp"

namespace partita::detail {
namespace {

std::string error_reply_text(std::uint16_t status, bool has_body) {
    const std::string reason = requests::reason_phrase(status);
    return "HTTP/1.1 " + std::to_string(status) + " " + reason +
           "\r\nContent-Type: text/plain\r\nContent-Length: " + std::to_string(reason.size()) +
           "\r\nConnection: close\r\n\r\n" + (has_body ? reason : "");
}

/// `100 Continue` precedes the real reply, unlike `101 Switching Protocols`.
bool is_interim_reply(std::string_view bytes) {
    return bytes.starts_with("HTTP/1.1 1") && !bytes.starts_with("HTTP/1.1 101");
}

/// The size of the interim replies with which the bytes begin; all of them if one is incomplete.
std::size_t interim_bytes_in(std::string_view bytes) {
    std::size_t size = 0;
    while (is_interim_reply(bytes.substr(size))) {
        const std::size_t line = std::min(bytes.find("\n\r\n", size), bytes.find("\n\n", size));
        size = line == bytes.npos ? bytes.size() : bytes.find('\n', line + 1) + 1;
    }
    return size;
}

bool ends_head(std::string_view bytes) {
    return bytes.ends_with("\n\r\n") || bytes.ends_with("\n\n");
}

class stream_filter final : public call_filter {
   public:
    [[nodiscard]] bool can_answer(std::string_view bytes) const override {
        if (failure_ || phase_ == phase::in_body || phase_ == phase::other) return false;
        return requests::match_http1(head_ + std::string(bytes.substr(0, line_bytes_max))) ==
               requests::match::yes;
    }

    std::optional<relayed_bytes> from_caller(std::string_view bytes,
                                             const due_failures& due) override {
        if (failure_) return relayed_bytes{.to_program = std::string(is_rejected() ? "" : bytes)};
        const std::optional<call_failure> next = due.any();
        const bool applies = next && (next->fault == proxy_fault::hang || can_answer(bytes));
        const bool has_passed_part = !head_.empty();
        if (applies) is_head_request_ = (head_ + std::string(bytes)).starts_with("HEAD ");
        follow_request(bytes);
        if (!applies) return std::nullopt;
        failure_ = next;
        relayed_bytes result = is_rejected() ? answer() : relayed_bytes{std::string(bytes)};
        result.closes_to_program = is_rejected() && !has_passed_part;
        result.resets_program = is_rejected() && has_passed_part;
        result.faults = {{0, next->fault}};
        return result;
    }

    std::optional<relayed_bytes> from_program(std::string_view bytes) override {
        const std::string_view interim = bytes.substr(0, take_interim(bytes));
        const bool has_reply = interim.size() < bytes.size();
        if (!failure_) {
            if (phase_ == phase::in_body && has_reply) phase_ = phase::before_head;
            return std::nullopt;
        }
        if (hides_end() && !has_hang()) return relayed_bytes{};
        relayed_bytes result = has_reply && !has_hang() ? answer() : relayed_bytes{};
        result.to_caller.insert(0, interim);
        return result;
    }

    [[nodiscard]] bool hides_end() const override { return has_answered_ || has_hang(); }
    [[nodiscard]] bool has_hang() const override {
        return failure_ && failure_->fault == proxy_fault::hang;
    }

   private:
    /// After `other`, the connection is not one of HTTP/1, or has changed its protocol.
    enum class phase : std::uint8_t { before_head, in_body, other };
    static constexpr std::size_t line_bytes_max = 8 << 10;

    [[nodiscard]] bool is_rejected() const {
        return failure_ && failure_->fault == proxy_fault::reject;
    }

    /// Returns how many of the program's next bytes belong to interim replies.
    [[nodiscard]] std::size_t take_interim(std::string_view bytes) {
        if (interim_.empty() && !is_interim_reply(bytes)) return 0;
        const std::size_t earlier = interim_.size();
        const std::size_t size = interim_bytes_in(interim_ += bytes);
        if (size < interim_.size() || ends_head(interim_) || size > requests::buffer_bytes_max)
            interim_.clear();
        return size - earlier;
    }

    void follow_request(std::string_view bytes) {
        if (phase_ != phase::before_head) return;
        head_ += bytes.substr(0, requests::buffer_bytes_max);
        if (requests::match_http1(head_) == requests::match::no) {
            // An early reply can precede the rest of a body, which a further request may follow.
            if (!has_had_request_) phase_ = phase::other;
        } else if (head_.find("\r\n\r\n") != std::string::npos ||
                   head_.find("\n\n") != std::string::npos) {
            phase_ = phase::in_body;
            has_had_request_ = true;
        } else if (head_.size() < requests::buffer_bytes_max) {
            return;
        }
        head_.clear();
    }

    [[nodiscard]] relayed_bytes answer() {
        has_answered_ = true;
        return {.to_caller = error_reply_text(failure_.value().status, !is_head_request_),
                .closes_to_caller = true};
    }

    phase phase_ = phase::before_head;
    std::string head_;     // the part of the next request that has arrived, until it is complete
    std::string interim_;  // the same for an interim reply
    std::optional<call_failure> failure_;
    bool has_had_request_ = false;
    bool is_head_request_ = false;
    bool has_answered_ = false;
};

}  // namespace

std::unique_ptr<call_filter> make_stream_filter() { return std::make_unique<stream_filter>(); }

}  // namespace partita::detail
