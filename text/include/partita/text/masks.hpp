#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/secrets.hpp>

/// Masks what comes from a program, before Partita formats it; see docs/programs/secrets.md.
///
/// A *declared* secret is one that the user has marked. It may be `1` or `kill`, so only code that
/// knows a text to be a program's can mask it. masked() sees finished results, and therefore masks
/// only *distinct* values, which cannot be Partita's own words or numbers.
namespace partita {

/// The kind of a text decides what a mark may replace in it.
enum class masked_text : std::uint8_t {
    word,      ///< all of a distinct value, or any part of it
    line,      ///< the same, but blanks, quotes and the like stay, so it has the same words
    result,    ///< as `line`, and all of a value of one line
    output,    ///< declared values too, anywhere; line breaks stay
    argument,  ///< as `word`, and declared values that are set apart by blanks or signs
};

/// Finds secrets in texts: whole, cut short, escaped, or encoded for a URL or as base64. The time
/// for a text does not depend on the size of the secrets.
class mask_set {
   public:
    /// Returns false, and adds nothing, unless the value is distinct: it is short, a number, a
    /// path, a word of Partita, or a part of `ordinary_text`.
    bool add(const std::string& name, const std::string& value, std::string_view ordinary_text);
    /// Like add(), but `output` and `argument` have a mark for any value.
    void add_declared(const std::string& name, const std::string& value,
                      std::string_view ordinary_text);
    /// Masks any value in all kinds of text, but only where it is a whole word.
    void add_word(const std::string& label, const std::string& value);
    /// A shorter value occurs by chance in most texts.
    static constexpr std::size_t value_bytes_min = 4;

    /// Keeps the marks that the text has already.
    [[nodiscard]] std::string masked(std::string_view text, masked_text) const;

   private:
    using word_test = std::function<bool(std::string_view)>;

    /// A value in one form, or a short part of it that programs print alone.
    struct piece {
        std::string label;  ///< `TOKEN` or `TOKEN~url`
        std::string text;
        std::size_t offset = 0;
        bool is_whole = false;
        bool is_word = false;      ///< it counts only as a whole word
        bool is_ordinary = false;  ///< it counts only in `output` and `argument`
        /// For a file of settings: false for the bytes of its keys, tags and signs.
        std::vector<bool> is_content{};
    };
    /// A place in a piece at which a match can begin.
    struct start {
        std::uint32_t piece_number = 0;  ///< from 1; 0: the slot is empty
        std::uint32_t offset = 0;
    };
    struct match {
        std::size_t size = 0;
        const piece* source = nullptr;
        std::size_t offset = 0;  ///< in the piece
    };

    [[nodiscard]] std::string_view key_of(start) const;
    [[nodiscard]] std::size_t first_slot(std::string_view key) const;
    void insert(start, bool is_needed);
    void index(piece);
    bool add_piece(piece, const word_test& is_ordinary);
    bool add_form(const std::string& label, const std::string& text, const word_test& is_ordinary);
    bool add_forms(const std::string& name, const std::string& value,
                   std::string_view ordinary_text, bool is_declared);
    [[nodiscard]] bool is_telling_part(const piece&, std::size_t offset, std::size_t size) const;
    [[nodiscard]] match match_of(start, std::string_view text, std::size_t place,
                                 masked_text) const;
    [[nodiscard]] match match_at(std::string_view text, std::size_t place, masked_text) const;

    std::vector<piece> pieces_;
    std::string ordinary_text_;
    /// A hash table with linear probing, by the first bytes of a match. At most half is in use.
    std::vector<start> starts_;
    std::size_t start_count_ = 0;
    std::vector<std::size_t> key_sizes_;  // those that `starts_` has
};

// ---- the secrets of this process ----

/// Like remember_secret(), for one that the user has marked.
void declare_secret(const std::string& name, const std::string& value,
                    std::string_view ordinary_text = {});
/// All that were remembered or declared; of several with one name, the last.
[[nodiscard]] const secret_values& known_secrets();
/// Whether the name or the form of a variable suggests a secret.
[[nodiscard]] bool looks_secret(std::string_view name, std::string_view value);
/// Whether a list of likely passwords could have the value, so that no digest of it may be stored.
[[nodiscard]] bool is_guessable(std::string_view value);

/// For what a program has printed, sent or written, and for the names of its files.
[[nodiscard]] std::string masked_output(std::string_view text);
/// For a sentence that quotes such output. It keeps the usual words about the end of a program.
[[nodiscard]] std::string masked_prose(std::string_view text);
/// For a text that has such output only within double quotes.
[[nodiscard]] std::string masked_quotes(std::string_view text);
/// For either text of a failure_identity.
[[nodiscard]] std::string masked_identity(std::string_view text);
/// For the label of a site or of a disk's event. It masks only the file or the request.
[[nodiscard]] std::string masked_label(std::string_view label);
/// For one word of a program's command line.
[[nodiscard]] std::string masked_argument(std::string_view word);
/// For a parameter of a schedule. It masks the arguments in those that are commands.
[[nodiscard]] std::string masked_parameter(std::string_view name, const std::string& value);

}  // namespace partita
