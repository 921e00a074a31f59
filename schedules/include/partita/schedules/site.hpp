#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <partita/text/hash.hpp>

namespace partita {

/// The identity of a site: a 64-bit digest of the words of its label. Equal labels have equal
/// identities in every process, build and machine, so a schedule made elsewhere finds its sites.
struct site_id {
    std::uint64_t value = 0;
    auto operator<=>(const site_id&) const = default;
};

/// Builds a site_id word by word, without formatting the label.
///
///     site_hasher{}.word("n1").word("->").word("n2").word("commit").ordinal(1).id()
///     == site_id_of("n1 -> n2 commit #1")
class site_hasher {
   public:
    /// The digest of a word; exposed so that hot paths can keep it.
    [[nodiscard]] static constexpr std::uint64_t hash_of(std::string_view word) {
        return name_hash(word);
    }
    [[nodiscard]] constexpr site_hasher hashed(std::uint64_t word_hash) const {
        return site_hasher{mix_bits(state_ ^ word_hash)};
    }
    [[nodiscard]] constexpr site_hasher word(std::string_view text) const {
        return hashed(hash_of(text));
    }
    /// The ordinal word `#n`, n >= 1: the n-th time the words before it were met.
    [[nodiscard]] constexpr site_hasher ordinal(std::uint64_t number) const {
        return hashed(mix_bits(number ^ 0x23ULL));
    }
    [[nodiscard]] constexpr site_id id() const { return site_id{state_}; }

    constexpr site_hasher() = default;

   private:
    constexpr explicit site_hasher(std::uint64_t state) : state_(state) {}
    std::uint64_t state_ = 0x5061727469746131ULL;
};

/// The identity of the site a label names. Words are separated by single or repeated blanks (spaces
/// and tabs); every word `#n` counts as an ordinal, not only the last.
[[nodiscard]] site_id site_id_of(std::string_view label);

/// The name of a site, stable across edits of the program: words that describe an event, then its
/// ordinal among equal events. A label is never a position in a global sequence (execution
/// indexing, Meiklejohn et al., arXiv 2209.08740).
///
///     n1 -> n2 commit #1                     the first commit that n1 sends to n2
///     n2 at receive n1 -> n2 commit #1       node n2, about to receive that message
///
/// Invariant: the text is canonical (single blanks) and its last word is `#` and a number >= 1.
class site_label {
   public:
    site_label() = default;
    /// Requires: `text` ends in an ordinal word; parse_schedule checks text from outside.
    explicit site_label(std::string_view text);

    [[nodiscard]] const std::string& text() const { return text_; }
    [[nodiscard]] site_id id() const { return id_; }

    friend bool operator==(const site_label& left, const site_label& right) {
        return left.text_ == right.text_;
    }
    friend std::strong_ordering operator<=>(const site_label& left, const site_label& right) {
        return left.text_.compare(right.text_) <=> 0;
    }

   private:
    std::string text_;
    site_id id_;
};

/// A label that ends in a message, such as `n2 after n1 -> n2 "POST /charges" #1`, in parts.
struct message_label_parts {
    std::string_view place;        ///< `n2 after `; empty for the message itself
    std::string_view source;       ///< `n1`
    std::string_view destination;  ///< `n2`
    std::string_view name;         ///< `POST /charges`, or all words of a channel and a type
    std::uint64_t ordinal = 0;
    bool is_quoted = false;  ///< the name of a request with blanks has quotes in its label
};
/// The result refers to `label`. Nothing if it names no message.
[[nodiscard]] std::optional<message_label_parts> message_in_label(std::string_view label);
/// The label with another message between the same nodes. Quotes a name with blanks.
[[nodiscard]] std::string with_message(const message_label_parts&, std::string_view name,
                                       std::uint64_t ordinal);

}  // namespace partita
