// RESP, the protocol of Redis, in versions 2 and 3: `SET`, `reply for SET`, `error for SET`.
#include <algorithm>
#include <array>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

#include "decoder.hpp"

namespace partita::detail::requests {
namespace {

constexpr std::string_view silencing_command = "clientreply";

/// Follows the confirmations of SUBSCRIBE and its relatives. A command gets one for each channel.
class subscriptions {
   public:
    [[nodiscard]] static bool is_command(std::string_view name) {
        return kind_of(name).has_value();
    }
    [[nodiscard]] bool empty() const { return counts_ == decltype(counts_){}; }

    /// Without arguments, a command ends all subscriptions of its kind.
    [[nodiscard]] std::uint64_t confirmations_of(std::string_view name,
                                                 std::uint64_t arguments) const {
        if (arguments != 0) return arguments;
        return std::max<std::uint64_t>(counts_.at(kind_of(name).value_or(channel)), 1);
    }

    /// `total` counts channels and patterns together, but the channels of shards separately.
    void confirm(std::string_view name, std::uint64_t total) {
        const kind own = kind_of(name).value_or(channel);
        const std::uint64_t others =
            own == shard ? 0 : counts_.at(own == channel ? pattern : channel);
        counts_.at(own) = total - std::min(others, total);
    }

   private:
    enum kind : std::uint8_t { channel, pattern, shard };

    static std::optional<kind> kind_of(std::string_view name) {
        if (name == "SUBSCRIBE" || name == "UNSUBSCRIBE") return channel;
        if (name == "PSUBSCRIBE" || name == "PUNSUBSCRIBE") return pattern;
        if (name == "SSUBSCRIBE" || name == "SUNSUBSCRIBE") return shard;
        return std::nullopt;
    }

    std::array<std::uint64_t, 3> counts_{};  // by kind
};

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
        std::uint64_t attributes_left = 0;         ///< elements that only annotate the next one
        bool is_in_attribute = false;              ///< the current element is one of them
        char type = 0;                             ///< of the open message
        bool is_open = false;                      ///< a message has begun
        bool is_named = false;
        std::string first_word;
    };
    struct open_command {
        std::string name;
        std::uint64_t arguments = 0;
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
        if (sender == side::server && is_reply_with_word(name)) {
            begin_reply(sink);
        } else {
            name_message(sender, name, false, sink);
        }
        sink.add(0, word);
        if (sender == side::server && subscriptions::is_command(name)) confirmation_ = name;
        if (sender == side::server || is_streaming_) return;
        const std::vector<std::uint64_t>& arrays = directions_[sender].elements_left;
        const std::size_t words = arrays.empty() ? words_in(word).size() : arrays.front();
        open_.push_back({name, std::max<std::size_t>(words, 1) - 1});
        // From then on, messages flow without replies.
        awaits_copy_ = name == "PSYNC" || name == "SYNC";
        is_streaming_ = awaits_copy_ || name == "MONITOR";
    }

    /// Whether the server's message with this first word answers the oldest open command. Only
    /// the first confirmation of a command is its reply.
    [[nodiscard]] bool is_reply_with_word(std::string_view name) {
        if (open_.empty() || is_streaming_) return false;
        if (subscriptions::is_command(name))
            return confirmations_left_ == 0 && name == open_.front().name;
        return directions_[side::server].type != '>' && name != "MESSAGE" && name != "PMESSAGE" &&
               name != "SMESSAGE";
    }

    void begin_reply(message_sink& sink) {
        const char type = directions_[side::server].type;
        const open_command command = std::move(open_.front());
        open_.pop_front();
        const bool is_error = type == '-' || type == '!';
        name_message(side::server, (is_error ? "error for " : "reply for ") + command.name, true,
                     sink);
        if (command.name == "RESET" && !is_error) subscriptions_ = {};
        if (subscriptions::is_command(command.name) && (type == '*' || type == '>')) {
            confirmation_ = command.name;
            confirmations_left_ = subscriptions_.confirmations_of(command.name, command.arguments);
        }
    }

    /// A confirmation ends with the number of subscriptions.
    void end_confirmation(std::string_view number) {
        const auto total = parse_number<std::int64_t>(number, 0, UINT32_MAX);
        subscriptions_.confirm(confirmation_, static_cast<std::uint64_t>(total.value_or(0)));
        has_pushes_ = directions_[side::server].type == '>';
        if (confirmations_left_ != 0) --confirmations_left_;
    }

    void begin_message(side sender, std::string_view line, message_sink& sink) {
        direction& own = directions_[sender];
        own.is_open = true;
        own.is_named = false;
        const char type = line.front();
        own.type = type;
        if (sender == side::client) return;
        confirmation_.clear();
        // Version 2 has no type for pushes, so a subscriber gets them as arrays.
        const bool is_subscriber = !subscriptions_.empty() || confirmations_left_ != 0;
        if (type == '>' || (type == '*' && is_subscriber && !has_pushes_)) return;
        if (awaits_copy_ && type == '$')
            return name_message(sender, "copy of the data", true, sink);
        if (open_.empty() || (is_streaming_ && type == '*')) return;
        begin_reply(sink);
        if (open_.empty() && !line.starts_with("+FULLRESYNC")) awaits_copy_ = false;
    }

    /// Attributes may precede any element. They are no part of its name or text.
    static bool skip_attribute(direction& own, std::string_view line) {
        const char type = line.front();
        if (type != '|') --own.attributes_left;
        if (std::string_view("|*~>%$=!").find(type) == std::string_view::npos) return true;
        const auto count = parse_number<std::int64_t>(line.substr(1), -1, UINT32_MAX);
        if (!count) return false;
        const auto size = static_cast<std::uint64_t>(std::max<std::int64_t>(*count, 0));
        if (type == '$' || type == '=' || type == '!') {
            own.bulk_bytes = size;
        } else {
            own.attributes_left += size * (type == '|' || type == '%' ? 2 : 1);
        }
        return true;
    }

    bool read_line(side sender, std::string line, message_sink& sink) {
        constexpr std::size_t depth_max = 32;
        constexpr std::string_view mark_prefix = "$EOF:";
        if (line.ends_with('\r')) line.pop_back();
        direction& own = directions_[sender];
        if (line.empty()) return true;  // a heartbeat, or the end of a bulk string
        own.is_in_attribute = own.attributes_left != 0 || line.front() == '|';
        if (own.is_in_attribute) return skip_attribute(own, line);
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
            if (sender == side::server && type == ':' && !confirmation_.empty())
                end_confirmation(line.substr(1));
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
        own.bulk_bytes -= part.size();
        if (own.is_in_attribute) return part.size();
        add_text(sender, part, sink);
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
    std::deque<open_command> open_;  // commands that await their reply
    std::string command_start_;      // the first words of the open command, without blanks
    subscriptions subscriptions_;
    std::string confirmation_;  // the command that the server's open message confirms, if any
    std::uint64_t confirmations_left_ = 0;  // of the command that was answered last
    bool has_pushes_ = false;               // the last confirmation was in version 3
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
