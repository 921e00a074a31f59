#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Keeps the values of secrets out of all that Partita prints and stores; see
/// docs/programs/secrets.md.
///
/// A *mark* stands for a value: `{secret:TOKEN}`. `{secret:TOKEN:4:10}` stands for ten of its bytes
/// from the fifth on, and `{secret:TOKEN~url}` for the value in another form. Trials have the
/// values, so masking changes no trial.
namespace partita {

/// The values by their names. A name has letters, digits and the signs `_-.`.
using secret_values = std::map<std::string, std::string>;

[[nodiscard]] std::string mark_of(std::string_view name);
/// The names in all marks of the text, without their forms.
[[nodiscard]] std::vector<std::string> marked_names(std::string_view text);
/// Replaces each mark whose name has a value. A text of JSON stays valid, as for masked().
[[nodiscard]] std::string unmasked(std::string_view text, const secret_values&);
/// Eight digits. They show that a value has changed, but many values have the same ones.
[[nodiscard]] std::string digest_of_secret(std::string_view name, std::string_view value);

/// Finds secrets in texts: whole, cut short, escaped, or encoded for a URL or as base64.
class secret_masks {
   public:
    /// Returns false if the value cannot be masked, because that would garble results: it is short,
    /// a number, a path, a word of Partita, or a part of `ordinary_text`.
    bool add(const std::string& name, const std::string& value, std::string_view ordinary_text);

    /// Masks even a short or ordinary value, but only where it is a whole word. Requires: it has at
    /// least value_bytes_min bytes.
    void add_word(const std::string& name, const std::string& value);
    /// A shorter value occurs by chance in most texts.
    static constexpr std::size_t value_bytes_min = 4;

    /// With `keeps_syntax`, blanks, quotes and the like stay, so that the text has the same words.
    [[nodiscard]] std::string masked(std::string_view text, bool keeps_syntax = false) const;

   private:
    using word_test = std::function<bool(std::string_view)>;

    /// A value in one form, or a part of it that no escape changes.
    struct piece {
        std::string label;  ///< `TOKEN` or `TOKEN~url`
        std::string text;
        std::size_t offset = 0;
        bool is_whole = false;
        bool is_word = false;  ///< it counts only as a whole word
    };
    struct match {
        std::size_t size = 0;
        const piece* source = nullptr;
        std::size_t offset = 0;  ///< in the piece
    };

    void index(piece);
    bool add_piece(piece, const word_test& is_ordinary);
    bool add_form(const std::string& label, const std::string& text, const word_test& is_ordinary);
    [[nodiscard]] match match_at(std::string_view text, std::size_t place, bool keeps_syntax) const;

    std::vector<piece> pieces_;
    std::string ordinary_text_;
    /// By the first bytes of a match: the index of a piece, and the offset in it.
    std::multimap<std::uint32_t, std::pair<std::size_t, std::size_t>> starts_;
    static constexpr std::size_t filter_bits = 1 << 16;
    std::bitset<filter_bits> filter_;  // has a bit for each key of `starts_`
};

/// Like secret_masks::add(), for masked() in this process and those that it forks. Requires: no
/// other thread calls either.
bool remember_secret(const std::string& name, const std::string& value,
                     std::string_view ordinary_text = {});
/// For all that is printed or stored. In JSON it changes only the content of strings.
[[nodiscard]] std::string masked(std::string_view text);

/// Adds the variables of this process that the text has marks for, and remembers them. Returns the
/// first name that has no value, or an empty one: CI gives such secrets to foreign pull requests.
std::optional<std::string> add_marked_variables(std::string_view text, secret_values&);

}  // namespace partita
