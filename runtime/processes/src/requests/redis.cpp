// RESP, the protocol of Redis, in versions 2 and 3: `SET`, `reply for SET`, `error for SET`.
#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include <partita/text/encoding.hpp>
#include <partita/text/number.hpp>

#include "decoder.hpp"

namespace partita::detail::requests {
namespace {

constexpr std::string_view silencing_command = "clientreply";

class redis_decoder final : public decoder {
   public:
    bool read(side sender, std::string_view bytes, message_sink& sink) override {
        direction& own = directions_[sender];
        while (!bytes.empty() && !is_lost_) {
            if (own.bulk_bytes != 0) {
                bytes.remove_prefix(read_bulk(sender, bytes, sink));
            } else if (!own.end_mark.empty()) {
                bytes.remove_prefix(read_to_mark(sender, bytes, sink));
            } else {
                const std::size_t end = bytes.find('\n');
                own.line += bytes.substr(0, end);
                if (own.line.size() > buffer_bytes_max) return false;
                if (end == bytes.npos) break;
                bytes.remove_prefix(end + 1);
                if (!read_line(sender, std::exchange(own.line, {}), sink)) return false;
            }
        }
        return !is_lost_ && open_.size() <= open_requests_max;
    }

   private:
    struct direction {
        std::string line;
        std::vector<std::uint64_t> elements_left;  ///< of the open arrays
        std::uint64_t bulk_bytes = 0;              ///< that are still to come
        std::string end_mark;                      ///< of a copy of the data that has no length
        bool is_open = false;                      ///< a message has begun
        bool is_named = false;
        std::string first_word;
    };

    void name_message(side sender, const std::string& name, bool is_reply, message_sink& sink) {
        directions_[sender].is_named = true;
        sink.begin(0, name, is_reply);
        if (is_reply) sink.add(0, name + ": ");
    }

    /// A command, or what a server sends unasked, is named by its first word.
    void name_by_first_word(side sender, message_sink& sink) {
        const std::string word = std::exchange(directions_[sender].first_word, {});
        const std::string name = keyword_in(word, "message");
        name_message(sender, name, false, sink);
        sink.add(0, word);
        if (sender == side::server || is_streaming_) return;
        open_.push_back(name);
        // From then on, messages flow without replies.
        awaits_copy_ = name == "PSYNC" || name == "SYNC";
        is_streaming_ = awaits_copy_ || name == "MONITOR";
    }

    void begin_message(side sender, std::string_view line, message_sink& sink) {
        direction& own = directions_[sender];
        own.is_open = true;
        own.is_named = false;
        const char type = line.front();
        if (sender == side::client || type == '>') return;
        if (awaits_copy_ && type == '$')
            return name_message(sender, "copy of the data", true, sink);
        if (open_.empty() || (is_streaming_ && type == '*')) return;
        const bool is_error = type == '-' || type == '!';
        name_message(sender, (is_error ? "error for " : "reply for ") + open_.front(), true, sink);
        if (awaits_copy_ && open_.size() == 1 && !line.starts_with("+FULLRESYNC"))
            awaits_copy_ = false;
        open_.pop_front();
    }

    bool read_line(side sender, std::string line, message_sink& sink) {
        constexpr std::size_t depth_max = 32;
        constexpr std::string_view mark_prefix = "$EOF:";
        if (line.ends_with('\r')) line.pop_back();
        direction& own = directions_[sender];
        if (line.empty()) return true;  // a heartbeat, or the end of a bulk string
        if (!own.is_open) begin_message(sender, line, sink);
        const char type = line.front();
        if (line.starts_with(mark_prefix)) {
            own.end_mark = line.substr(mark_prefix.size());
            return !own.end_mark.empty();
        }
        if (std::string_view("*~>%$=!").find(type) == std::string_view::npos) {
            const bool has_type = std::string_view("+-:,#(_").find(type) != std::string_view::npos;
            // Without a type it is an inline command.
            if (!has_type && (sender == side::server || !own.elements_left.empty())) return false;
            add_text(sender, line.substr(has_type ? 1 : 0), sink);
            end_element(sender, sink);
            return true;
        }
        const auto count = parse_number<std::int64_t>(line.substr(1), -1, UINT32_MAX);
        if (!count) return false;
        if (*count <= 0) {
            add_text(sender, *count < 0 ? "nil" : "", sink);
            end_element(sender, sink);
        } else if (type == '$' || type == '=' || type == '!') {
            own.bulk_bytes = static_cast<std::uint64_t>(*count);
        } else {
            own.elements_left.push_back(static_cast<std::uint64_t>(*count) * (type == '%' ? 2 : 1));
        }
        return own.elements_left.size() <= depth_max;
    }

    void add_text(side sender, std::string_view text, message_sink& sink) {
        direction& own = directions_[sender];
        if (sender == side::client && command_start_.size() < silencing_command.size())
            command_start_ += text.substr(0, silencing_command.size() - command_start_.size());
        if (own.is_named) return sink.add(0, text);
        append_content(own.first_word, text);
    }

    /// Returns how many bytes it has read, as does the next function.
    std::size_t read_bulk(side sender, std::string_view bytes, message_sink& sink) {
        direction& own = directions_[sender];
        const std::string_view part = bytes.substr(0, own.bulk_bytes);
        add_text(sender, part, sink);
        own.bulk_bytes -= part.size();
        if (own.bulk_bytes == 0) end_element(sender, sink);
        return part.size();
    }

    std::size_t read_to_mark(side sender, std::string_view bytes, message_sink& sink) {
        direction& own = directions_[sender];
        const std::size_t earlier = own.line.size();
        const std::size_t mark = (own.line += bytes).find(own.end_mark);
        if (mark == std::string::npos) {
            own.line.erase(0, own.line.size() - std::min(own.line.size(), own.end_mark.size() - 1));
            add_text(sender, bytes, sink);
            return bytes.size();
        }
        const std::size_t used = mark + std::exchange(own.end_mark, {}).size() - earlier;
        own.line.clear();
        add_text(sender, bytes.substr(0, used), sink);
        end_element(sender, sink);
        return used;
    }

    void end_element(side sender, message_sink& sink) {
        direction& own = directions_[sender];
        if (!own.is_named) name_by_first_word(sender, sink);
        while (!own.elements_left.empty() && --own.elements_left.back() == 0)
            own.elements_left.pop_back();
        if (!own.elements_left.empty()) return sink.add(0, " ");
        own.is_open = false;
        // Some commands now get no reply, so a reply cannot be matched with its command.
        if (sender == side::client &&
            lower_case(std::exchange(command_start_, {})) == silencing_command)
            is_lost_ = true;
        sink.end(0);
    }

    by_side<direction> directions_;
    std::deque<std::string> open_;  // commands that await their reply
    std::string command_start_;     // the first words of the open command, without blanks
    bool is_lost_ = false;
    bool is_streaming_ = false;
    bool awaits_copy_ = false;  // a replica has asked for the data
};

}  // namespace

match match_redis(std::string_view start) {
    if (!start.starts_with('*')) return match::no;
    const std::size_t end = start.find_first_not_of("0123456789", 1);
    if (end == start.npos) return match::undecided;
    return end == 1 ? match::no : match_prefix(start.substr(end), "\r\n$");
}

std::unique_ptr<decoder> make_redis_decoder() { return std::make_unique<redis_decoder>(); }

}  // namespace partita::detail::requests
