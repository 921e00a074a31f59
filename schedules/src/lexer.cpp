#include "lexer.hpp"

#include <algorithm>

#include <partita/text/legible.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

#include "site_words.hpp"

namespace partita::detail {
namespace {

/// Reads one line from left to right.
class line_lexer {
   public:
    explicit line_lexer(std::string_view line) : line_(line) {}

    std::vector<word> read(std::size_t words_max) {
        std::vector<word> words;
        for (std::size_t count = 1; skip_blanks(); ++count) {
            if (count > words_max)
                refuse("more than " + std::to_string(words_max) + " words in one line");
            if (count > 2 && words[0].kind == word_kind::bare && words[0].text == "app") {
                words.push_back(read_parameter_key());
                words.push_back(read_plain());
            } else {
                words.push_back(count == 1 && next_is('@') ? read_node() : read_word());
            }
        }
        return words;
    }

   private:
    [[nodiscard]] bool at_end() const { return offset_ == line_.size(); }
    [[nodiscard]] bool next_is(char byte) const { return !at_end() && line_[offset_] == byte; }
    [[nodiscard]] bool at_blank() const { return at_end() || is_blank(line_[offset_]); }
    [[nodiscard]] bool at_word_end() const { return at_blank() || next_is('{') || next_is('}'); }

    [[noreturn]] void refuse(const std::string& message) const {
        throw syntax_error{offset_ + 1, message};
    }
    [[noreturn]] void refuse_byte(const std::string& message) const {
        refuse(message + ", found " + shown(line_.substr(offset_, 1)));
    }

    /// Returns false at the end of the line or at a comment.
    bool skip_blanks() {
        while (!at_end() && at_blank()) ++offset_;
        if (next_is('#')) return offset_ + 1 < line_.size() && is_digit(line_[offset_ + 1]);
        return !at_end();
    }

    word read_word() {
        if (next_is('{')) return {word_kind::open_brace, "{", ++offset_};
        if (next_is('}')) return {word_kind::close_brace, "}", ++offset_};
        return next_is('#') ? read_ordinal() : read_plain();
    }

    word read_plain() {
        word token = next_is('"') ? read_quoted() : read_bare(false);
        if (!at_word_end()) refuse_byte("expected a blank after the closing quote");
        return token;
    }

    word read_ordinal() {
        word token{word_kind::ordinal, {}, offset_ + 1};
        while (!at_word_end()) token.text += line_[offset_++];
        if (!ordinal_of(token.text)) throw syntax_error{token.column, ordinal_problem(token.text)};
        return token;
    }

    word read_node() {
        const std::size_t column = ++offset_;
        if (at_blank()) refuse("expected a node name directly after @");
        return {word_kind::node, read_plain().text, column};
    }

    /// Also consumes the `=`.
    word read_parameter_key() {
        if (at_word_end() || next_is('=')) refuse_byte("expected a parameter such as nodes=3");
        word key = next_is('"') ? read_quoted() : read_bare(true);
        if (!next_is('=')) refuse("expected = directly after the parameter " + shown(key.text));
        ++offset_;
        if (at_blank()) refuse("expected a value directly after =, at least \"\"");
        return key;
    }

    word read_bare(bool stops_at_equals) {
        const auto begin = offset_;
        while (!at_word_end() && !(stops_at_equals && next_is('='))) {
            const auto size = first_letter(line_.substr(offset_)).size;
            if (size == 0) refuse_byte("expected UTF-8; other bytes must be quoted, as \\xHH");
            if (is_control(line_[offset_]))
                refuse_byte("control characters must be quoted, as \\xHH");
            if (next_is('"')) refuse("a quote may appear only at the start and the end of a word");
            if (next_is('#'))
                refuse("expected a blank before # (a word with # in it must be quoted)");
            offset_ += size;
        }
        return {word_kind::bare, std::string(line_.substr(begin, offset_ - begin)), begin + 1};
    }

    word read_quoted() {
        word token{word_kind::quoted, {}, ++offset_};
        while (!next_is('"')) {
            if (at_end())
                throw syntax_error{token.column,
                                   "the quote that begins here is not closed on this line"};
            if (is_control(line_[offset_]) && !next_is('\t'))
                refuse_byte("control characters must be written as \\xHH");
            if (next_is('\\')) {
                read_escape(token.text);
            } else {
                token.text += line_[offset_++];
            }
        }
        ++offset_;
        return token;
    }

    void read_escape(std::string& text) {
        const auto rest = line_.substr(offset_);
        const auto size = take_escape(rest, text);
        offset_ += size;
        if (size > 0) return;
        if (rest.starts_with("\\x"))
            refuse("expected two hexadecimal digits after \\x, found " + shown(rest.substr(2, 2)));
        refuse("expected one of \\\" \\\\ \\n \\t \\xHH, found " + shown(rest.substr(0, 2)));
    }

    std::string_view line_;
    std::size_t offset_ = 0;
};

/// Whether the byte never needs quoting.
bool is_plain(char byte) {
    return byte > ' ' && byte < 0x7f && byte != '"' && byte != '#' && byte != '{' && byte != '}';
}

}  // namespace

std::vector<word> tokenize(std::string_view line, std::size_t words_max) {
    return line_lexer(line).read(words_max);
}

std::string quote_if_needed(std::string_view word) {
    if (!word.empty() && std::ranges::all_of(word, is_plain)) return std::string(word);
    const bool is_bare = !word.empty() && legible(word) == word &&
                         word.find_first_of(" \"#{}") == std::string_view::npos;
    return is_bare ? std::string(word) : in_quotes(word);
}

}  // namespace partita::detail
