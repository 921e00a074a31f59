// Version 3 of PostgreSQL's protocol. A request is a query, or the messages up to a Sync, and has
// the name of its first keyword: `INSERT`, `reply for INSERT`, `error for INSERT`.
#include <algorithm>
#include <deque>
#include <map>
#include <span>
#include <utility>

#include <partita/text/number.hpp>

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

/// The length of the comment that `text` begins with, or 0. Comments in `/* */` may be nested.
std::size_t comment_bytes_in(std::string_view text) {
    if (text.starts_with("--")) return std::min(text.find_first_of("\r\n"), text.size());
    if (!text.starts_with("/*")) return 0;
    std::size_t position = 2;
    for (int depth = 1; depth != 0 && position < text.size();) {
        const std::string_view pair = text.substr(position, 2);
        if (pair == "/*") ++depth;
        if (pair == "*/") --depth;
        position += pair == "/*" || pair == "*/" ? pair.size() : 1;
    }
    return position;
}

/// The first keyword after any comments, which frameworks put in front of their queries.
std::string name_of_query(std::string_view query) {
    for (;;) {
        query.remove_prefix(std::min(query.find_first_not_of(" \t\r\n("), query.size()));
        const std::size_t comment_bytes = comment_bytes_in(query);
        if (comment_bytes == 0) return keyword_in(query, "query");
        query.remove_prefix(comment_bytes);
    }
}

/// A value in the binary format, which most numbers have, is shown in hexadecimal.
std::string format_sql_value(std::string_view value) {
    const auto is_binary = [](unsigned char it) {
        return it < ' ' && it != '\t' && it != '\r' && it != '\n';
    };
    return std::ranges::any_of(value, is_binary) ? "0x" + to_hex(std::as_bytes(std::span(value)))
                                                 : std::string(value);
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
        text.append(text.empty() ? "" : ", ").append(is_null ? "NULL" : format_sql_value(value));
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

    struct open_request {
        std::string name;
        bool has_sync = false;
    };
    /// What the client has sent of its current request.
    enum class progress : std::uint8_t {
        none,
        parsed,
        prepared,  ///< Parse and Flush: it need not execute that statement next
        bound,
    };

    /// Returns false if the current request continues instead.
    bool begin_request(const std::string& name, message_sink& sink) {
        if (progress_ == progress::prepared && !open_.empty() && open_.back().name != name) {
            open_.pop_back();
            end_request(sink);
        }
        if (progress_ != progress::none) return false;
        progress_ = progress::parsed;
        if (!std::exchange(awaits_end_of_copy_, false)) open_.push_back({name});
        sink.begin(0, name, false);
        return true;
    }
    void end_request(message_sink& sink) {
        progress_ = progress::none;
        sink.end(0);
    }

    /// A server that receives the data of COPY ignores the Sync that has ended the request. The
    /// client sends another one after the data, and both get one reply.
    void begin_copy() {
        if (open_.empty() || !open_.front().has_sync) return;
        if (open_.size() == 1) {
            awaits_end_of_copy_ = true;
        } else {
            open_.erase(open_.begin() + 1);
        }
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
            begin_request(name_of_query(query), sink);
            sink.add(0, query);
            end_request(sink);
        } else if (type == 'P') {  // Parse
            std::string& query = statements_[std::string(take_string(body))];
            query = take_string(body);
            begin_request(name_of_query(query), sink);
            sink.add(0, query + " ");
        } else if (type == 'B') {  // Bind
            (void)take_string(body);
            const std::string& query = statements_[std::string(take_string(body))];
            if (begin_request(name_of_query(query), sink)) sink.add(0, query + " ");
            progress_ = progress::bound;
            const std::size_t format_bytes = 2 + 2 * std::size_t{big_endian(body.substr(0, 2))};
            sink.add(0, values_in(body.substr(std::min(format_bytes, body.size()))));
        } else if (type == 'H') {  // Flush
            if (progress_ == progress::parsed) progress_ = progress::prepared;
        } else if (type == 'C' && body.starts_with('S')) {  // Close, of a statement
            body.remove_prefix(1);
            statements_.erase(std::string(take_string(body)));
        } else if (type == 'F') {
            begin_request("function call", sink);
            end_request(sink);
        } else if (type == 'S') {
            if (progress_ == progress::none) begin_request("sync", sink);
            if (!open_.empty()) open_.back().has_sync = true;
            end_request(sink);
        }
    }

    /// Only the end of a reply shows whether it is an error.
    void read_answer(char type, std::string_view body, message_sink& sink) {
        if (type == 'D') append_content(reply_, values_in(body));
        if (type == 'C') append_content(reply_, std::string(take_string(body)) + " ");
        if (type == 'G') begin_copy();
        bool is_fatal = false;
        while (type == 'E' && !body.empty()) {
            const std::string_view field = take_string(body);
            if (field.starts_with('M')) reply_ = field.substr(1);
            is_fatal = is_fatal || field == "SFATAL" || field == "SPANIC";
            has_error_ = true;
        }
        if (type != 'Z' && !is_fatal) return;
        const std::string name = (std::exchange(has_error_, false) ? "error for " : "reply for ") +
                                 (open_.empty() ? "no request" : open_.front().name);
        if (!open_.empty()) open_.pop_front();
        awaits_end_of_copy_ = false;  // COPY may fail before it has read the first Sync
        sink.begin(0, name, true);
        sink.add(0, name + ": " + std::exchange(reply_, {}));
        sink.end(0);
    }

    by_side<direction> directions_;
    bool awaits_encryption_ = false;
    bool has_started_ = false;
    progress progress_ = progress::none;
    bool awaits_end_of_copy_ = false;
    std::map<std::string, std::string> statements_;  // the prepared ones, by name
    std::deque<open_request> open_;                  // requests that await their reply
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
