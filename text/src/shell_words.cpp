#include <partita/text/shell_words.hpp>

#include <optional>

namespace partita {
namespace {

class word_reader {
   public:
    word_reader(std::string_view text, std::string_view source) : text_(text), source_(source) {}

    result<std::vector<word_line>> read() {
        while (offset_ < text_.size()) {
            if (const char* const message = take()) {
                return fail(error_code::bad_input,
                            std::string(source_) + ":" + std::to_string(line_) + ": " + message);
            }
        }
        end_line();
        return std::move(lines_);
    }

   private:
    /// Consumes a character, an escape or a quoted string. Returns an error message or null.
    const char* take() {
        const char character = text_[offset_++];
        switch (character) {
            case '\n':
                end_line();
                ++line_;
                return nullptr;
            case ' ':
            case '\t':
            case '\r':
                end_word();
                return nullptr;
            case '#':
                if (word_) break;
                offset_ = std::min(text_.find('\n', offset_), text_.size());
                return nullptr;
            case '\'':
            case '"':
                return take_quoted(character);
            case '\\':
                return take_escaped();
            case '\0':
                return "expected text, found a null byte";
            default:
                break;
        }
        add(character);
        return nullptr;
    }

    const char* take_quoted(char quote) {
        if (!word_) word_.emplace();  // '' is a word, too
        while (offset_ < text_.size() && text_[offset_] != '\n' && text_[offset_] != '\0') {
            const char character = text_[offset_++];
            if (character == quote) return nullptr;
            const bool escapes = quote == '"' && character == '\\' && offset_ < text_.size() &&
                                 (text_[offset_] == '"' || text_[offset_] == '\\');
            add(escapes ? text_[offset_++] : character);
        }
        return quote == '"' ? "expected a closing \" on this line"
                            : "expected a closing ' on this line";
    }

    const char* take_escaped() {
        if (offset_ < text_.size() && text_[offset_] == '\r') ++offset_;
        if (offset_ == text_.size()) return "expected a character after the backslash";
        if (text_[offset_] == '\0') return "expected text, found a null byte";
        const char character = text_[offset_++];
        if (character != '\n') {
            add(character);
            return nullptr;
        }
        ++line_;
        return nullptr;
    }

    void add(char character) {
        if (!word_) word_.emplace();
        *word_ += character;
        if (first_line_ == 0) first_line_ = line_;
    }
    void end_word() {
        if (word_) words_.push_back(std::move(*word_));
        word_.reset();
    }
    void end_line() {
        end_word();
        if (!words_.empty())
            lines_.push_back({first_line_ == 0 ? line_ : first_line_, std::move(words_)});
        words_.clear();
        first_line_ = 0;
    }

    std::string_view text_;
    std::string_view source_;
    std::size_t offset_ = 0;
    std::size_t line_ = 1;
    std::size_t first_line_ = 0;  ///< line of the first word; 0 if none yet
    std::optional<std::string> word_;
    std::vector<std::string> words_;
    std::vector<word_line> lines_;
};

}  // namespace

result<std::vector<word_line>> shell_words(std::string_view text, std::string_view source) {
    return word_reader(text, source).read();
}

}  // namespace partita
