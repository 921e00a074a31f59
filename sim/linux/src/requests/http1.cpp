// HTTP/1.0 and HTTP/1.1: `POST /charges`, `200 for POST /charges`.
#include <http_parser.h>

#include <algorithm>
#include <deque>

#include "decoder.hpp"

namespace partita::detail::requests {
namespace {

constexpr std::string_view method_characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ-";

class http1_decoder final : public decoder {
   public:
    http1_decoder() {
        http_parser_init(&parsers_[side::client], HTTP_REQUEST);
        http_parser_init(&parsers_[side::server], HTTP_RESPONSE);
        for (http_parser& each : parsers_.values) each.data = this;
    }

    bool read(side sender, std::string_view bytes, message_sink& sink) override {
        // After the reply to an upgrade, the connection speaks another protocol.
        if (is_upgraded_) return false;
        if (sender == side::server)
            return parse(sender, bytes, sink) == bytes.size() || is_upgraded_;
        while (!bytes.empty()) {
            if (!(has_method_ ? read_request(bytes, sink) : read_method(bytes, sink))) return false;
        }
        return open_.size() <= open_requests_max;
    }

    /// A reply without a length ends with its connection.
    void finish(side sender, message_sink& sink) override { (void)parse(sender, {}, sink); }

   private:
    struct open_request {
        std::string name;
        bool has_empty_reply = false;
    };

    static http1_decoder& owner_of(http_parser* parser) {
        return *static_cast<http1_decoder*>(parser->data);
    }

    /// The parser refuses methods that it does not know, such as QUERY, so it gets a substitute.
    /// Only CONNECT has a syntax of its own. Removes what it has read, as does the next function.
    bool read_method(std::string_view& bytes, message_sink& sink) {
        constexpr std::size_t method_bytes_max = 32;
        if (method_.empty())
            bytes.remove_prefix(std::min(bytes.find_first_not_of("\r\n"), bytes.size()));
        const std::string_view part = bytes.substr(0, bytes.find_first_not_of(method_characters));
        method_ += part;
        bytes.remove_prefix(part.size());
        if (method_.size() > method_bytes_max) return false;
        if (bytes.empty()) return true;
        if (method_.empty() || bytes.front() != ' ') return false;
        has_method_ = true;
        const std::string_view substitute = method_ == "CONNECT" ? "CONNECT" : "POST";
        return parse(side::client, substitute, sink) == substitute.size();
    }

    /// Reads up to the end of the request, where the parser pauses.
    bool read_request(std::string_view& bytes, message_sink& sink) {
        http_parser& parser = parsers_[side::client];
        const std::size_t used = parse(side::client, bytes, sink);
        bytes.remove_prefix(used);
        if (parser.http_errno != HPE_PAUSED) return parser.http_errno == HPE_OK && used != 0;
        http_parser_pause(&parser, 0);
        has_method_ = false;
        method_.clear();
        return true;
    }

    std::size_t parse(side sender, std::string_view bytes, message_sink& sink) {
        http_parser_settings settings{};
        settings.on_url = [](http_parser* parser, const char* text, std::size_t size) {
            append_content(owner_of(parser).target_, {text, size});
            return 0;
        };
        settings.on_headers_complete = [](http_parser* parser) {
            http1_decoder& self = owner_of(parser);
            return parser->type == HTTP_REQUEST ? self.begin_request() : self.begin_reply(*parser);
        };
        settings.on_body = [](http_parser* parser, const char* text, std::size_t size) {
            owner_of(parser).sink_->add(0, {text, size});
            return 0;
        };
        settings.on_message_complete = [](http_parser* parser) {
            owner_of(parser).sink_->end(0);
            if (parser->type == HTTP_REQUEST) http_parser_pause(parser, 1);
            return 0;
        };
        sink_ = &sink;
        return http_parser_execute(&parsers_[sender], &settings, bytes.data(), bytes.size());
    }

    int begin_request() {
        open_.push_back({method_ + " " + path_pattern(target_), method_ == "HEAD"});
        sink_->begin(0, open_.back().name, false);
        sink_->describe(0, {.is_idempotent = is_idempotent(method_, target_)});
        sink_->add(0, method_ + " " + target_ + " ");
        target_.clear();
        return 0;
    }

    /// Returns 1 if no body follows, although the headers may give a length.
    int begin_reply(const http_parser& parser) {
        constexpr unsigned first_final_status = 200;
        const open_request request = open_.empty() ? open_request{"no request"} : open_.front();
        if (parser.status_code >= first_final_status && !open_.empty()) open_.pop_front();
        is_upgraded_ = parser.status_code == HTTP_STATUS_SWITCHING_PROTOCOLS;
        const std::string name = std::to_string(parser.status_code) + " for " + request.name;
        sink_->begin(0, name, true);
        sink_->describe(0, {.status = static_cast<std::uint16_t>(parser.status_code)});
        sink_->add(0, name + " ");
        const bool is_empty = request.has_empty_reply ||
                              parser.status_code == HTTP_STATUS_NO_CONTENT ||
                              parser.status_code == HTTP_STATUS_NOT_MODIFIED;
        return is_empty ? 1 : 0;
    }

    by_side<http_parser> parsers_;
    message_sink* sink_ = nullptr;  // during parse()
    std::string method_;
    bool has_method_ = false;  // all of it, and the request has not ended
    std::string target_;
    std::deque<open_request> open_;
    bool is_upgraded_ = false;
};

}  // namespace

std::string reason_phrase(std::uint16_t status) {
    return http_status_str(static_cast<http_status>(status));
}

/// `GET /x` is also a command of many protocols of lines, so the version must follow.
match match_http1(std::string_view start) {
    const std::size_t method_end = start.find_first_not_of(method_characters);
    if (method_end == start.npos) return match::undecided;
    if (method_end == 0 || start[method_end] != ' ') return match::no;
    const std::size_t end = start.find('\n');
    if (end == start.npos) return match::undecided;
    return start.substr(0, end).find(" HTTP/1.") != start.npos ? match::yes : match::no;
}

std::unique_ptr<decoder> make_http1_decoder() { return std::make_unique<http1_decoder>(); }

}  // namespace partita::detail::requests
