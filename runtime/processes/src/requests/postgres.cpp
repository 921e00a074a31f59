// Version 3 of PostgreSQL's protocol. A request is a query, or the messages up to a Sync, and has
// the name of its first keyword: `INSERT`, `reply for INSERT`, `error for INSERT`.
#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "decoder.hpp"

namespace partita::detail::requests {
namespace {

constexpr std::uint32_t version_3 = 3;
constexpr std::uint32_t special_version = 1234;  // asks for encryption, or cancels a query
constexpr std::size_t length_bytes = 4;

/// Removes a text and the null byte after it.
std::string_view take_string(std::string_view& body) {
    const std::string_view text = body.substr(0, body.find('\0'));
    body.remove_prefix(std::min(text.size() + 1, body.size()));
    return text;
}

/// The values of a row or of Bind: their number, and each with its length. They may be cut off.
std::string values_in(std::string_view body) {
    constexpr std::size_t count_bytes = 2;
    std::string text;
    std::uint32_t count = big_endian(body.substr(0, count_bytes));
    body.remove_prefix(std::min(count_bytes, body.size()));
    for (; count != 0 && body.size() >= length_bytes; --count) {
        const std::uint32_t length = big_endian(body.substr(0, length_bytes));
        const bool is_null = length == UINT32_MAX;
        const std::string_view value = body.substr(length_bytes, is_null ? 0 : length);
        text.append(text.empty() ? "" : ", ").append(is_null ? "NULL" : value);
        body.remove_prefix(length_bytes + value.size());
    }
    return text.empty() ? text : "(" + text + ") ";
}

class postgres_decoder final : public decoder {
   public:
    bool read(side sender, std::string_view bytes, message_sink& sink) override {
        direction& own = directions_[sender];
        while (!bytes.empty()) {
            if (sender == side::server && std::exchange(awaits_encryption_, false)) {
                if (bytes.front() != 'N') return false;
                bytes.remove_prefix(1);
                continue;
            }
            // The first message of a client has no type.
            const std::size_t header_bytes =
                length_bytes + (sender == side::client && !has_started_ ? 0 : 1);
            const bool is_header = own.header.size() < header_bytes;
            const std::string_view part =
                bytes.substr(0, is_header ? header_bytes - own.header.size() : own.bytes_left);
            bytes.remove_prefix(part.size());
            if (!is_header) {
                append_content(own.body, part);
                own.bytes_left -= part.size();
            } else if ((own.header += part).size() == header_bytes) {
                const std::uint32_t length =
                    big_endian(own.header.substr(header_bytes - length_bytes));
                if (length < length_bytes || length > INT32_MAX) return false;
                own.bytes_left = length - length_bytes;
            }
            if (own.header.size() < header_bytes || own.bytes_left != 0) continue;
            const char type = std::exchange(own.header, {}).front();
            const std::string body = std::exchange(own.body, {});
            if (sender == side::server) {
                read_answer(type, body, sink);
            } else if (has_started_) {
                read_command(type, body, sink);
            } else {
                read_start(body, sink);
            }
        }
        return open_.size() <= open_requests_max && statements_.size() <= open_requests_max;
    }

   private:
    struct direction {
        std::string header;
        std::string body;  ///< its beginning
        std::size_t bytes_left = 0;
    };

    void begin_request(const std::string& name, message_sink& sink) {
        if (std::exchange(is_in_request_, true)) return;
        open_.push_back(name);
        sink.begin(0, name, false);
    }
    void end_request(message_sink& sink) {
        is_in_request_ = false;
        sink.end(0);
    }

    void read_start(std::string_view body, message_sink& sink) {
        if (big_endian(body.substr(0, 2)) == special_version) {
            awaits_encryption_ = true;
            return;
        }
        has_started_ = true;
        begin_request("startup", sink);
        sink.add(0, "startup");
        end_request(sink);
    }

    void read_command(char type, std::string_view body, message_sink& sink) {
        if (type == 'Q') {
            const std::string_view query = take_string(body);
            begin_request(keyword_in(query, "query"), sink);
            sink.add(0, query);
            end_request(sink);
        } else if (type == 'P') {  // Parse
            std::string& query = statements_[std::string(take_string(body))];
            query = take_string(body);
            begin_request(keyword_in(query, "query"), sink);
            sink.add(0, query + " ");
        } else if (type == 'B') {  // Bind
            (void)take_string(body);
            const std::string& query = statements_[std::string(take_string(body))];
            const bool is_first = !is_in_request_;
            begin_request(keyword_in(query, "query"), sink);
            if (is_first) sink.add(0, query + " ");
            const std::size_t format_bytes = 2 + 2 * std::size_t{big_endian(body.substr(0, 2))};
            sink.add(0, values_in(body.substr(std::min(format_bytes, body.size()))));
        } else if (type == 'S') {
            begin_request("sync", sink);
            end_request(sink);
        }
    }

    /// Only the end of a reply shows whether it is an error.
    void read_answer(char type, std::string_view body, message_sink& sink) {
        if (type == 'D') append_content(reply_, values_in(body));
        if (type == 'C') append_content(reply_, std::string(take_string(body)) + " ");
        bool is_fatal = false;
        while (type == 'E' && !body.empty()) {
            const std::string_view field = take_string(body);
            if (field.starts_with('M')) reply_ = field.substr(1);
            is_fatal = is_fatal || field == "SFATAL" || field == "SPANIC";
            has_error_ = true;
        }
        if (type != 'Z' && !is_fatal) return;
        const std::string name = (std::exchange(has_error_, false) ? "error for " : "reply for ") +
                                 (open_.empty() ? "no request" : open_.front());
        if (!open_.empty()) open_.pop_front();
        sink.begin(0, name, true);
        sink.add(0, name + ": " + std::exchange(reply_, {}));
        sink.end(0);
    }

    by_side<direction> directions_;
    bool awaits_encryption_ = false;
    bool has_started_ = false;
    bool is_in_request_ = false;
    std::map<std::string, std::string> statements_;  // the prepared ones, by name
    std::deque<std::string> open_;                   // requests that await their reply
    std::string reply_;
    bool has_error_ = false;
};

}  // namespace

match match_postgres(std::string_view start) {
    constexpr std::size_t start_bytes_min = 8;
    constexpr std::size_t start_bytes_max = 10'000;
    if (start.front() != '\0') return match::no;
    if (start.size() < start_bytes_min) return match::undecided;
    const std::uint32_t length = big_endian(start.substr(0, length_bytes));
    const std::uint32_t version = big_endian(start.substr(length_bytes, 2));
    const bool fits = length >= start_bytes_min && length <= start_bytes_max &&
                      (version == special_version || (version == version_3 && start[6] == '\0'));
    return fits ? match::yes : match::no;
}

std::unique_ptr<decoder> make_postgres_decoder() { return std::make_unique<postgres_decoder>(); }

}  // namespace partita::detail::requests
