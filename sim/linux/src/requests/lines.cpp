// One message per line. Text is named by its first word, and JSON by its type or its first key.
#include <algorithm>
#include <optional>
#include <utility>

#include <partita/text/json.hpp>

#include "decoder.hpp"

namespace partita::detail::requests {
namespace {

bool is_plain_text(std::string_view bytes) {
    return std::ranges::none_of(
        bytes, [](unsigned char it) { return it < ' ' && it != '\t' && it != '\r' && it != '\n'; });
}

/// The value of a key that usually holds the type, here or one level below.
std::optional<std::string> type_among(const json_value::object& members, int depth) {
    for (const std::string_view key :
         {"type", "method", "op", "cmd", "command", "action", "kind"}) {
        const auto member = std::ranges::find(members, key, &json_member::key);
        if (member == members.end()) continue;
        if (const auto* const text = std::get_if<std::string>(&member->value.is)) return *text;
    }
    for (const json_member& each : members) {
        const auto* const inner = std::get_if<json_value::object>(&each.value.is);
        if (auto type =
                inner != nullptr && depth > 0 ? type_among(*inner, depth - 1) : std::nullopt)
            return type;
    }
    return std::nullopt;
}

/// A word with a digit is usually a value.
std::string name_of_line(std::string_view line) {
    std::string word(line);
    if (const auto document = line.starts_with('{') ? parse_json(line) : json_value{}) {
        const auto* const members = std::get_if<json_value::object>(&document->is);
        if (members != nullptr && !members->empty())
            word = type_among(*members, 1).value_or(members->front().key);
    }
    word.erase(0, std::min(word.find_first_not_of(" \t\r(+-"), word.size()));
    const std::string keyword = keyword_in(word, "");
    const bool is_value = keyword.empty() || keyword.find_first_of("0123456789") != keyword.npos;
    return is_value ? "line" : word.substr(0, keyword.size());
}

/// `+OK`, `-ERR unknown`, `:1`, `*2` or `$5`, with the line ending of Redis' protocol.
bool is_redis_reply(std::string_view line) {
    if (line.size() < 3 || !line.ends_with('\r')) return false;
    if (line.front() == '+' || line.front() == '-') return line[1] >= 'A' && line[1] <= 'Z';
    return std::string_view(":*$").find(line.front()) != line.npos &&
           line.find_first_not_of("-0123456789", 1) == line.size() - 1;
}

class ignoring_sink final : public message_sink {
    void begin(std::uint32_t, std::string_view, bool) override {}
    void describe(std::uint32_t, const request_traits&) override {}
    void add(std::uint32_t, std::string_view) override {}
    void end(std::uint32_t) override {}
    void abandon(std::uint32_t) override {}
};

class lines_decoder final : public decoder {
   public:
    bool read(side sender, std::string_view bytes, message_sink& sink) override {
        if (redis_) return redis_->read(sender, bytes, sink);
        std::string& line = lines_[sender];
        for (;;) {
            const std::string_view part = bytes.substr(0, bytes.find('\n'));
            if (!is_plain_text(part) || line.size() + part.size() > buffer_bytes_max) return false;
            line += part;
            if (part.size() == bytes.size()) return true;
            bytes.remove_prefix(part.size() + 1);
            if (sender == side::server && !first_requests_.empty() && is_redis_reply(line))
                return continue_as_redis(bytes, sink);
            finish(sender, sink);
        }
    }

    void finish(side sender, message_sink& sink) override {
        const std::string line = std::exchange(lines_[sender], {});
        if (line.empty() || line == "\r") return;
        is_answered_ = is_answered_ || sender == side::server;
        if (is_answered_ || first_requests_.size() > buffer_bytes_max) {
            is_answered_ = true;
            first_requests_.clear();
        } else {
            first_requests_ += line + '\n';
        }
        sink.begin(0, name_of_line(line), sender == side::server);
        sink.add(0, line);
        sink.end(0);
    }

   private:
    /// Redis accepts commands as plain lines, so only its first reply shows the protocol.
    bool continue_as_redis(std::string_view rest, message_sink& sink) {
        redis_ = make_redis_decoder();
        ignoring_sink reported;
        const by_side<std::string> open = std::exchange(lines_, {});
        return redis_->read(side::client, std::exchange(first_requests_, {}), reported) &&
               redis_->read(side::client, open.values.front(), reported) &&
               redis_->read(side::server, open.values.back() + '\n' + std::string(rest), sink);
    }

    by_side<std::string> lines_;
    std::string first_requests_;  // until the server has sent a line
    bool is_answered_ = false;
    std::unique_ptr<decoder> redis_;
};

}  // namespace

match match_lines(std::string_view start) {
    const std::size_t end = start.find('\n');
    if (!is_plain_text(start.substr(0, end))) return match::no;
    return end == start.npos ? match::undecided : match::yes;
}

std::unique_ptr<decoder> make_lines_decoder() { return std::make_unique<lines_decoder>(); }

}  // namespace partita::detail::requests
