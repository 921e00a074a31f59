#include <algorithm>
#include <optional>

#include <partita/text/number.hpp>
#include <partita/text/utf8.hpp>

#include "records.hpp"

namespace partita::detail {
namespace {

/// Reads the EDN that Jepsen writes (github.com/edn-format/edn): nil, booleans, numbers, strings,
/// characters, keywords, symbols, lists, vectors, sets, maps, tagged values, comments and `#_`.
class edn_reader {
   public:
    edn_reader(std::string_view text, const history_bounds& bounds, std::size_t line)
        : text_(text), bounds_(bounds), line_(line), form_line_(line) {}

    void read_records(const record_sink& sink) {
        skip_tags();
        const bool in_list = peek() == '[' || peek() == '(';
        const char closing = peek() == '(' ? ')' : ']';
        const std::size_t first_line = line();
        if (in_list) ++offset_;
        history_record record;
        for (skip_tags(); !at_end(); skip_tags()) {
            if (in_list && peek() == closing) {
                ++offset_;
                if (!at_end()) refuse("text after the end of the list of events");
                return;
            }
            read_record(record);
            sink(record);
        }
        if (in_list) throw history_error{first_line, "unterminated list of events"};
    }

    bool at_end() {
        skip_blanks();
        return offset_ >= text_.size();
    }

    history_value read_value() {
        skip_tags();
        if (at_end()) throw history_error{form_line_, "unterminated form"};
        check_size();
        switch (peek()) {
            case '"':
                return read_string();
            case '[':
                return {read_list(']')};
            case '(':
                return {read_list(')')};
            case '{':
                return read_map();
            case ']':
            case ')':
            case '}':
                refuse(std::string("expected a value, found ") + peek());
            default:
                if (!continues_with("#{")) return read_atom();
                ++offset_;
                return sorted_value(read_list('}'));
        }
    }

   private:
    [[nodiscard]] char peek() const { return offset_ < text_.size() ? text_[offset_] : '\0'; }
    [[nodiscard]] bool continues_with(std::string_view prefix) const {
        return text_.substr(offset_).starts_with(prefix);
    }
    [[noreturn]] void refuse(std::string reason) { throw history_error{line(), std::move(reason)}; }
    void check_size() {
        if (offset_ - form_begin_ > bounds_.event_bytes_max)
            refuse("an event of more than " + std::to_string(bounds_.event_bytes_max) + " bytes");
    }
    std::size_t line() {
        const std::string_view part = text_.substr(counted_, offset_ - counted_);
        counted_ += part.size();
        line_ += static_cast<std::size_t>(std::ranges::count(part, '\n'));
        return line_;
    }
    void skip_blanks() {
        for (;;) {
            const char next = peek();
            if (next == ';') {
                offset_ = std::min(text_.find('\n', offset_), text_.size());
            } else if (next == ' ' || next == ',' || next == '\n' || next == '\t' || next == '\r') {
                ++offset_;
            } else if (next == '#' && continues_with("#_")) {
                if (depth_ == 0 && !in_record_) begin_form();
                enter(2);
                (void)read_value();
                --depth_;
            } else {
                return;
            }
        }
    }
    /// `#jepsen.history.Op {...}` means the map.
    void skip_tags() {
        skip_blanks();
        while (peek() == '#' && !continues_with("#{") && !continues_with("##")) {
            (void)take_word();
            if (at_end()) refuse("a tag without a value");
        }
    }
    /// Any character can follow a `\`.
    std::string_view take_word() {
        const std::size_t begin = offset_;
        offset_ =
            std::min(text_.find_first_of(" \t\r\n,;{}[]()\"", begin + (peek() == '\\' ? 2 : 0)),
                     text_.size());
        return text_.substr(begin, offset_ - begin);
    }
    void enter(std::size_t bytes) {
        if (++depth_ > bounds_.depth_max)
            refuse("values nested deeper than " + std::to_string(bounds_.depth_max));
        offset_ += bytes;
    }

    history_value read_string() {
        const std::size_t first_line = line();
        std::string text;
        for (++offset_; peek() != '"'; ++offset_) {
            if (offset_ >= text_.size()) throw history_error{first_line, "unterminated string"};
            check_size();
            if (peek() == '\\') {
                read_escape(text);
            } else {
                text += peek();
            }
        }
        ++offset_;
        if (!is_utf8(text)) throw history_error{first_line, "invalid UTF-8 in a string"};
        return {std::move(text)};
    }

    void read_escape(std::string& text) {
        constexpr std::string_view escapes = "ntrbf\"\\";
        constexpr std::string_view meanings = "\n\t\r\b\f\"\\";
        ++offset_;
        if (peek() == 'u') {
            const std::string_view digits = text_.substr(offset_ + 1, 4);
            const auto unit = digits.size() == 4 ? parse_hex(digits) : std::nullopt;
            if (!unit) refuse("\\u: expected four hexadecimal digits");
            append_utf8(text, static_cast<char32_t>(*unit));  // of a surrogate: no UTF-8
            offset_ += 4;
            return;
        }
        const std::size_t index = escapes.find(peek());
        if (index == std::string_view::npos)
            refuse("\\ in a string: expected one of n, t, r, b, f, u, \" and \\ after it");
        text += meanings[index];
    }

    history_values read_list(char closing) {
        history_values values;
        enter(1);
        for (skip_blanks(); peek() != closing; skip_blanks()) values.push_back(read_value());
        ++offset_;
        --depth_;
        values.shrink_to_fit();
        return values;
    }

    history_value read_map() {
        history_values values = read_list('}');
        if (values.size() % 2 != 0) refuse("expected a value, found }");
        history_values pairs(values.size() / 2);
        for (std::size_t index = 0; index < pairs.size(); ++index)
            pairs[index] =
                pair_value(std::move(values[2 * index]), std::move(values[2 * index + 1]));
        return map_value(std::move(pairs));
    }

    history_value read_atom() {
        std::string_view word = take_word();
        check_size();
        if (std::ranges::any_of(word, is_control) || !is_utf8(word))
            refuse("control character or invalid UTF-8 in a word");
        if (word == "nil") return {};
        if (word == "true" || word == "false") return {word == "true"};
        if (word.front() == ':') return {std::string(word.substr(1))};
        const bool has_sign = word.size() > 1 && (word.front() == '-' || word.front() == '+');
        if (!is_digit(word[has_sign ? 1 : 0])) return {std::string(word)};
        if (word.ends_with('N') || word.ends_with('M')) word.remove_suffix(1);
        const auto hexadecimal = word.starts_with("0x") ? parse_hex(word.substr(2)) : std::nullopt;
        return hexadecimal ? number_value(std::to_string(*hexadecimal)) : number_value(word);
    }

    void begin_form() {
        form_begin_ = offset_;
        form_line_ = line();
    }

    void read_record(history_record& record) {
        begin_form();
        record.entries.clear();
        record.line = form_line_;
        if (peek() == ':' || peek() == '"') return (void)read_value();  // a marker
        if (peek() != '{') refuse("expected a map such as {:process 0, :type :invoke, ...}");
        in_record_ = true;
        ++offset_;
        for (skip_blanks(); peek() != '}'; skip_blanks()) {
            if (peek() == '"' && record.entries.empty()) refuse("expected EDN, found JSON");
            const history_value key = read_value();
            record.entries.emplace_back(key.text() != nullptr ? *key.text() : "", read_value());
        }
        ++offset_;
        in_record_ = false;
    }

    std::string_view text_;
    const history_bounds& bounds_;
    std::size_t offset_ = 0;
    std::size_t line_;
    std::size_t counted_ = 0;     // bytes whose lines are in line_
    std::size_t form_begin_ = 0;  // of the record, or of what `#_` leaves out between records
    std::size_t form_line_;
    std::size_t depth_ = 0;  // below the record
    bool in_record_ = false;
};

// ---- logs: a line has process, type, function and value in EDN ---------------------------------

std::string_view take_until(std::string_view& text, std::string_view separators) {
    const std::string_view part = text.substr(0, text.find_first_of(separators));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    return part;
}

std::string_view without_leading(std::string_view text, std::string_view characters) {
    return text.substr(std::min(text.find_first_not_of(characters), text.size()));
}

/// A line without the logger's prefix, if it has one.
struct log_line {
    std::string_view text;
    bool has_prefix = false;
    bool is_numbered = false;  ///< it begins with a number, as the events of clients do
    bool is_event = false;     ///< it begins with a client and a type
};

log_line split_log_line(std::string_view line) {
    const std::size_t size = line.size();
    for (const std::string_view logger : {"jepsen.util", "jepsen.print"}) {
        const std::size_t offset = line.find(logger);
        if (offset != std::string_view::npos && offset < line.find('"') && offset < line.find("{:"))
            line = without_leading(line.substr(offset + logger.size()), " \t-:");
    }
    std::string_view rest = without_leading(line, " \t");
    const std::string process = plain_name(take_until(rest, " \t"));
    const bool is_numbered =
        parse_number(process) && without_leading(line, " \t").starts_with(process);
    rest = without_leading(rest, " \t");
    const std::string_view word = take_until(rest, " \t");
    const std::string type = plain_name(word);
    const bool has_type = type == "invoke" || type == "ok" || type == "fail" || word == ":info";
    const bool is_named = process != "nemesis" && process.find_first_of("{[(;\"") == process.npos;
    return {.text = line,
            .has_prefix = line.size() != size,
            .is_numbered = is_numbered,
            .is_event = has_type && is_named};
}

/// Tells events from the other lines of a log. A line that begins with a number counts as an event,
/// so that a damaged event is refused and not skipped. The exception is a line that continues
/// another message, such as `  1 {:valid? true,` in the results that Jepsen prints at the end.
class log_event_finder {
   public:
    /// Call for each line in order. Returns the event without its prefix. Throws history_error for
    /// an invocation in an unknown layout.
    std::optional<std::string_view> event_in(std::string_view line, std::size_t number) {
        const log_line parts = split_log_line(line);
        const bool is_indented = line.starts_with(' ') || line.starts_with('\t');
        const bool continues = !parts.has_prefix && is_indented && (has_logger_ || in_message_);
        const bool may_be_damaged = parts.has_prefix || !(continues || has_logger_);
        const bool is_event = parts.is_numbered ? may_be_damaged || parts.is_event
                                                : parts.is_event && !(continues && has_logger_);
        if (!is_event && !continues && line.find(":invoke") != line.npos &&
            line.find("nemesis") == line.npos && line.find(":type") == line.npos)
            throw history_error{number, "expected an event such as: 3 :invoke :write 4"};
        has_logger_ = has_logger_ ||
                      (!parts.is_numbered && line.find("jepsen.") != line.npos &&
                       line.find("INFO") != line.npos) ||
                      parts.has_prefix;
        in_message_ = !is_event && (continues || line.starts_with('{'));
        return is_event ? std::optional(parts.text) : std::nullopt;
    }

   private:
    bool has_logger_ = false;  // each message begins with a prefix
    bool in_message_ = false;  // the previous line began or continued a map
};

}  // namespace

void read_edn_records(std::string_view text, const history_bounds& bounds,
                      const record_sink& sink) {
    edn_reader(text, bounds, 1).read_records(sink);
}

bool has_log_records(std::string_view text) {
    while (!text.empty()) {
        const log_line line = split_log_line(take_until(text, "\n"));
        if (line.is_numbered || line.is_event) return true;
    }
    return false;
}

void read_log_records(std::string_view text, const history_bounds& bounds,
                      const record_sink& sink) {
    history_record record;
    log_event_finder finder;
    for (record.line = 1; !text.empty(); ++record.line) {
        const auto event = finder.event_in(take_until(text, "\n"), record.line);
        edn_reader reader(event.value_or(""), bounds, record.line);
        record.entries.clear();
        for (const char* name : {"process", "type", "f", "value"}) {
            if (!reader.at_end()) record.entries.emplace_back(name, reader.read_value());
        }
        // Only failures have a fifth column, the error.
        if (record.entries.size() == 4 && record.entries[1].second == history_value{"invoke"} &&
            !reader.at_end())
            throw history_error{record.line, "expected process, type, function and one value"};
        sink(record);
    }
}

}  // namespace partita::detail
