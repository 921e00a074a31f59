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

/// A label that ends in a message, such as `n2 after n1 -> n2 "POST /charges" #1`, in parts.
struct message_label_parts {
    std::string_view place;        ///< `n2 after `; empty for the message itself
    std::string_view source;       ///< `n1`
    std::string_view destination;  ///< `n2`
    std::string_view name;         ///< `POST /charges`, or all words of a channel and a type
    std::uint64_t ordinal = 0;
    bool is_quoted = false;  ///< the name of a request with blanks has quotes in its label
};

/// How a label relates its first node to its event.
enum class site_relation : std::uint8_t {
    none,       ///< `n1 -> n2 commit #1`: the event itself
    at,         ///< `n2 at sync db #3`: just before an event of the node
    after,      ///< `n2 after n1 -> n2 commit #1`: just after an event of any node
    in_thread,  ///< `n2 thread 3 at munmap #2`
};

/// The parts of a label. It refers to the text and allocates
/// nothing, so a search can apply it to each label of a trial. A part that the label lacks is
/// empty.
class site_parts {
   public:
    site_parts() = default;
    /// Expects single blanks between words. Any text is safe, but its parts may mean nothing.
    explicit site_parts(std::string_view label);

    [[nodiscard]] std::string_view text() const { return text_; }
    /// All words but the last. The sites of one stem differ only in their ordinal.
    [[nodiscard]] std::string_view stem() const { return text_.substr(0, layout_.stem_end); }
    /// 0 if the last word is not an ordinal.
    [[nodiscard]] std::uint64_t ordinal() const;
    /// The label with another ordinal.
    [[nodiscard]] std::string with_ordinal(std::uint64_t) const;

    /// The node of the site. For a message itself, that is its source.
    [[nodiscard]] std::string_view node() const { return text_.substr(0, layout_.node_end); }
    [[nodiscard]] site_relation relation() const { return layout_.relation; }
    /// What follows `at` or `after`, with the ordinal; the whole label if it has neither word.
    [[nodiscard]] std::string_view event() const { return text_.substr(layout_.event_begin); }
    /// The node that handles the event: for a message itself, that is its destination.
    [[nodiscard]] std::string_view event_node() const;

    /// What follows `at`, without the ordinal: `munmap`, `return from read`, `sync db`.
    [[nodiscard]] std::string_view place() const;
    /// The first word of the place: `send`, `timer`, `sync`.
    [[nodiscard]] std::string_view verb() const;
    /// The other words of the place. For an operation of a disk, that is its file.
    [[nodiscard]] std::string_view object() const;
    /// The N of `thread N`. 0 if the label names none, or N is not a number.
    [[nodiscard]] std::uint32_t thread() const;

    [[nodiscard]] bool names_message() const { return layout_.arrow != 0; }
    [[nodiscard]] std::optional<message_label_parts> message() const;
    /// The label of the message itself: `n1 -> n2 commit #1` of `n2 at receive n1 -> n2 commit #1`.
    [[nodiscard]] std::string_view message_label() const;
    /// The direction: whether the label is `NODE at send MESSAGE`, or `NODE at receive MESSAGE`.
    [[nodiscard]] bool is_at_send() const { return names_message() && verb() == "send"; }
    [[nodiscard]] bool is_at_receive() const { return names_message() && verb() == "receive"; }
    /// The other end of the message that the node sends or receives.
    [[nodiscard]] std::string_view peer() const;
    /// The word after `on`.
    [[nodiscard]] std::string_view channel() const;
    /// The name of a request in quotes, or else the word before the ordinal: the type of a message
    /// or a timer, or a file.
    [[nodiscard]] std::string_view type() const;

   private:
    friend class site_label;
    /// Offsets into the text, which stay valid when a site_label moves.
    struct layout {
        std::uint32_t node_end = 0;
        std::uint32_t event_begin = 0;
        std::uint32_t arrow = 0;  ///< of the first ` -> `; 0 if there is none
        std::uint32_t stem_end = 0;
        site_relation relation = site_relation::none;
    };
    site_parts(std::string_view text, const layout& offsets) : text_(text), layout_(offsets) {}

    std::string_view text_;
    layout layout_;
};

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
    [[nodiscard]] bool empty() const { return text_.empty(); }
    /// The label was parsed when it was made. The result refers to this object.
    [[nodiscard]] site_parts parts() const {
        return empty() ? site_parts() : site_parts(text_, layout_);
    }

    friend bool operator==(const site_label& left, const site_label& right) {
        return left.text_ == right.text_;
    }
    friend std::strong_ordering operator<=>(const site_label& left, const site_label& right) {
        return left.text_.compare(right.text_) <=> 0;
    }

   private:
    std::string text_;
    site_id id_;
    site_parts::layout layout_;
};

/// The same as site_parts::message().
[[nodiscard]] std::optional<message_label_parts> message_in_label(std::string_view label);
/// The label with another message between the same nodes. Quotes a name with blanks.
[[nodiscard]] std::string with_message(const message_label_parts&, std::string_view name,
                                       std::uint64_t ordinal);

}  // namespace partita
