#include "lexer.hpp"

#include <algorithm>
#include <optional>

#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

#include "site_words.hpp"

namespace partita::detail {

tl::unexpected<error> fail_at(const line_place& place, std::size_t column,
                              const std::string& message, error_code code) {
    return fail(code, std::string(place.source) + ':' + std::to_string(place.line) + ':' +
                          std::to_string(column) + ": " + message);
}

namespace {

/// Reads one line from left to right. Every read_ function appends to words_ and returns true, or
/// notes the first error and returns false.
class line_lexer {
   public:
    line_lexer(std::string_view line, const line_place& place, std::size_t words_max)
        : line_(line), place_(place), words_max_(words_max) {}

    result<std::vector<word>> words() {
        for (std::size_t count = 1; more(); ++count) {
            const bool ok = count > words_max_ ? refuse_word() : read_word(count);
            if (!ok) {
                return tl::unexpected(*error_);
            }
        }
        return std::move(words_);
    }

   private:
    [[nodiscard]] bool at_end() const { return offset_ == line_.size(); }
    [[nodiscard]] bool next_is(char byte) const { return !at_end() && line_[offset_] == byte; }
    [[nodiscard]] bool next_is_digit(std::size_t distance) const {
        return offset_ + distance < line_.size() && is_digit(line_[offset_ + distance]);
    }

    bool refuse(std::size_t offset, const std::string& message) {
        error_ = fail_at(place_, offset + 1, message).value();
        return false;
    }

    bool refuse_word() {
        return refuse(offset_, "more than " + std::to_string(words_max_) + " words in one line");
    }

    bool push(word_kind kind, std::string text, std::size_t begin) {
        words_.push_back({kind, std::move(text), begin + 1});
        return true;
    }

    /// Skips blanks; false at the end of the line or at a comment.
    bool more() {
        while (!at_end() && is_blank(line_[offset_])) {
            ++offset_;
        }
        return !at_end() && (line_[offset_] != '#' || next_is_digit(1));
    }

    bool read_word(std::size_t count) {
        const bool parameter =
            count > 2 && words_[0].kind == word_kind::bare && words_[0].text == "app";
        if (parameter) {
            return read_parameter();
        }
        switch (line_[offset_]) {
            case '{':
            case '}':
                return read_brace();
            case '#':
                return read_ordinal();
            case '@':
                return words_.empty() ? read_node() : read_plain();
            default:
                return read_plain();
        }
    }

    bool read_plain() { return (next_is('"') ? read_quoted() : read_bare(false)) && ends_here(); }

    /// A quoted word must be followed by a blank, a brace or the end of the line.
    bool ends_here() {
        if (at_end() || is_blank(line_[offset_]) || next_is('{') || next_is('}')) {
            return true;
        }
        return refuse(offset_, "expected a blank after the closing quote, found " +
                                   shown(line_.substr(offset_, 1)));
    }

    bool read_brace() {
        const bool opens = next_is('{');
        ++offset_;
        return push(opens ? word_kind::open_brace : word_kind::close_brace, opens ? "{" : "}",
                    offset_ - 1);
    }

    bool read_ordinal() {
        const auto begin = offset_++;
        while (!at_end() && !is_blank(line_[offset_]) && !next_is('{') && !next_is('}')) {
            ++offset_;
        }
        auto text = std::string(line_.substr(begin, offset_ - begin));
        if (auto number = parse_ordinal(text); !number) {
            return refuse(begin, number.error().message);
        }
        return push(word_kind::ordinal, std::move(text), begin);
    }

    bool read_node() {
        const auto begin = offset_++;
        if (at_end() || is_blank(line_[offset_])) {
            return refuse(offset_, "expected a node name directly after @");
        }
        if (!read_plain()) {
            return false;
        }
        words_.back().kind = word_kind::node;
        words_.back().column = begin + 1;
        return true;
    }

    bool read_parameter() {
        const auto begin = offset_;
        if (!(next_is('"') ? read_quoted() : read_bare(true))) {
            return false;
        }
        if (begin == offset_) {
            return refuse(offset_, "expected a parameter such as nodes=3, found " +
                                       shown(line_.substr(offset_, 1)));
        }
        if (!next_is('=')) {
            return refuse(offset_,
                          "expected = directly after the parameter " + shown(words_.back().text));
        }
        push(word_kind::equals, "=", offset_++);
        if (at_end() || is_blank(line_[offset_])) {
            return refuse(offset_, "expected a value directly after =, at least \"\"");
        }
        return read_plain();
    }

    bool read_bare(bool stops_at_equals) {
        const auto begin = offset_;
        while (!at_end() && !is_blank(line_[offset_]) && !next_is('{') && !next_is('}') &&
               !(stops_at_equals && next_is('='))) {
            const auto size = first_letter(line_.substr(offset_)).size;
            if (!bare_allows(size)) {
                return false;
            }
            offset_ += size;
        }
        return push(word_kind::bare, std::string(line_.substr(begin, offset_ - begin)), begin);
    }

    bool bare_allows(std::size_t size) {
        const auto byte = line_.substr(offset_, 1);
        if (size == 0) {
            return refuse(offset_, "expected UTF-8; other bytes must be quoted, as \\xHH, found " +
                                       shown(byte));
        }
        if (is_control(byte[0])) {
            return refuse(offset_,
                          "control characters must be quoted, as \\xHH, found " + shown(byte));
        }
        if (byte == "\"") {
            return refuse(offset_, "a quote may appear only at the start and the end of a word");
        }
        if (byte == "#") {
            return refuse(offset_,
                          "expected a blank before # (a word with # in it must be quoted)");
        }
        return true;
    }

    bool read_quoted() {
        const auto begin = offset_++;
        std::string text;
        while (!next_is('"')) {
            if (at_end()) {
                return refuse(begin, "the quote that begins here is not closed on this line");
            }
            if (!(next_is('\\') ? read_escape(text) : read_quoted_character(text))) {
                return false;
            }
        }
        ++offset_;
        return push(word_kind::quoted, std::move(text), begin);
    }

    bool read_quoted_character(std::string& text) {
        const char byte = line_[offset_];
        if (is_control(byte) && byte != '\t') {
            return refuse(
                offset_, "control characters must be written as \\xHH, found " + shown({&byte, 1}));
        }
        text.push_back(byte);
        ++offset_;
        return true;
    }

    bool read_escape(std::string& text) {
        const auto rest = line_.substr(offset_);
        const auto size = take_escape(rest, text);
        offset_ += size;
        if (size > 0) {
            return true;
        }
        if (rest.starts_with("\\x")) {
            return refuse(offset_, "expected two hexadecimal digits after \\x, found " +
                                       shown(rest.substr(2, 2)));
        }
        return refuse(offset_,
                      "expected one of \\\" \\\\ \\n \\t \\xHH, found " + shown(rest.substr(0, 2)));
    }

    std::string_view line_;
    line_place place_;
    std::size_t words_max_;
    std::size_t offset_ = 0;
    std::vector<word> words_;
    std::optional<error> error_;
};

}  // namespace

result<std::vector<word>> words_of(std::string_view line, const line_place& place,
                                   std::size_t words_max) {
    return line_lexer(line, place, words_max).words();
}

namespace {

/// Whether the byte never needs quoting.
bool is_plain(char byte) {
    return byte > ' ' && byte < 0x7f && byte != '"' && byte != '#' && byte != '{' && byte != '}';
}

}  // namespace

std::string written(std::string_view word) {
    if (!word.empty() && std::all_of(word.begin(), word.end(), is_plain)) return std::string(word);
    const bool is_bare = !word.empty() && is_utf8(word) &&
                         std::none_of(word.begin(), word.end(), is_control) &&
                         word.find_first_of(" \"#{}") == std::string_view::npos;
    return is_bare ? std::string(word) : in_quotes(word);
}

}  // namespace partita::detail
