// HTTP/1.0 and HTTP/1.1: `POST /charges`, `200 for POST /charges`.
#include <http_parser.h>

#include <deque>

#include "decoder.hpp"

namespace partita::detail::requests {
namespace {

class http1_decoder final : public decoder {
   public:
    http1_decoder() {
        http_parser_init(&parsers_[side::client], HTTP_REQUEST);
        http_parser_init(&parsers_[side::server], HTTP_RESPONSE);
        for (http_parser& each : parsers_.values) each.data = this;
    }

    bool read(side sender, std::string_view bytes, message_sink& sink) override {
        // After the reply to an upgrade, the connection speaks another protocol.
        return !is_upgraded_ && (parse(sender, bytes, sink) == bytes.size() || is_upgraded_) &&
               open_.size() <= open_requests_max;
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

    std::size_t parse(side sender, std::string_view bytes, message_sink& sink) {
        http_parser_settings settings{};
        settings.on_url = [](http_parser* parser, const char* text, std::size_t size) {
            append_content(owner_of(parser).target_, {text, size});
            return 0;
        };
        settings.on_headers_complete = [](http_parser* parser) {
            http1_decoder& self = owner_of(parser);
            return parser->type == HTTP_REQUEST ? self.begin_request(*parser)
                                                : self.begin_reply(*parser);
        };
        settings.on_body = [](http_parser* parser, const char* text, std::size_t size) {
            owner_of(parser).sink_->add(0, {text, size});
            return 0;
        };
        settings.on_message_complete = [](http_parser* parser) {
            owner_of(parser).sink_->end(0);
            return 0;
        };
        sink_ = &sink;
        return http_parser_execute(&parsers_[sender], &settings, bytes.data(), bytes.size());
    }

    int begin_request(const http_parser& parser) {
        const std::string method = http_method_str(static_cast<http_method>(parser.method));
        open_.push_back({method + " " + path_pattern(target_), parser.method == HTTP_HEAD});
        sink_->begin(0, open_.back().name, false);
        sink_->add(0, method + " " + target_ + " ");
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
        sink_->add(0, name + " ");
        const bool is_empty = request.has_empty_reply ||
                              parser.status_code == HTTP_STATUS_NO_CONTENT ||
                              parser.status_code == HTTP_STATUS_NOT_MODIFIED;
        return is_empty ? 1 : 0;
    }

    by_side<http_parser> parsers_;
    message_sink* sink_ = nullptr;  // during parse()
    std::string target_;
    std::deque<open_request> open_;
    bool is_upgraded_ = false;
};

}  // namespace

/// `GET /x` is also a command of many protocols of lines, so the version must follow.
match match_http1(std::string_view start) {
    const std::size_t method_end = start.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ-");
    if (method_end == start.npos) return match::undecided;
    if (method_end == 0 || start[method_end] != ' ') return match::no;
    const std::size_t end = start.find('\n');
    if (end == start.npos) return match::undecided;
    return start.substr(0, end).find(" HTTP/1.") != start.npos ? match::yes : match::no;
}

std::unique_ptr<decoder> make_http1_decoder() { return std::make_unique<http1_decoder>(); }

}  // namespace partita::detail::requests
