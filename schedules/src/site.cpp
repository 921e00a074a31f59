#include <partita/schedules/site.hpp>

#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "site_words.hpp"

namespace partita {
namespace detail {

std::string_view take_word(std::string_view& rest) {
    std::size_t begin = 0;
    while (begin < rest.size() && is_blank(rest[begin])) ++begin;
    std::size_t end = begin;
    while (end < rest.size() && !is_blank(rest[end])) ++end;
    const auto word = rest.substr(begin, end - begin);
    rest.remove_prefix(end);
    return word;
}

std::vector<std::string> label_words(std::string_view label) {
    std::vector<std::string> words;
    for (auto word = take_word(label); !word.empty(); word = take_word(label))
        words.emplace_back(word);
    return words;
}

bool is_node_name(std::string_view word) {
    if (word.size() < 2 || word[0] != 'n' || word[1] == '0') return false;
    return word.find_first_not_of("0123456789", 1) == std::string_view::npos;
}

std::optional<std::uint64_t> ordinal_of(std::string_view word) {
    if (word.size() < 2 || word[0] != '#' || !is_digit(word[1]) || word[1] == '0')
        return std::nullopt;
    return parse_number(word.substr(1));
}

std::string ordinal_problem(std::string_view word) {
    if (ordinal_of(word)) return {};
    if (word.size() < 2 || word.find_first_not_of("0123456789", 1) != std::string_view::npos)
        return "expected an ordinal such as #1, found " + shown(word);
    if (word.find_first_not_of('0', 1) == std::string_view::npos)
        return "ordinals count from #1, found " + shown(word);
    if (word[1] == '0') return "expected an ordinal without leading zeros, found " + shown(word);
    return "expected an ordinal of at most 2^64 - 1, found " + shown(word);
}

std::string label_problem(std::string_view text) {
    const auto words = label_words(text);
    if (words.empty() || !words.back().starts_with('#'))
        return "expected a site that ends in an ordinal such as #1, found " + shown(text);
    if (!ordinal_of(words.back())) return ordinal_problem(words.back());
    if (site_label(text).text() == text) return {};
    return "expected a site with one blank between two words, found " + shown(text);
}

}  // namespace detail

site_id site_id_of(std::string_view label) {
    site_hasher hasher;
    for (auto word = detail::take_word(label); !word.empty(); word = detail::take_word(label)) {
        const auto number = detail::ordinal_of(word);
        hasher = number ? hasher.ordinal(*number) : hasher.word(word);
    }
    return hasher.id();
}

// ---- the parts of a label ----

namespace {

constexpr std::string_view label_arrow = " -> ";

std::string_view first_word_of(std::string_view text) { return text.substr(0, text.find(' ')); }

std::string_view last_word_of(std::string_view text) {
    return text.substr(text.rfind(' ') + 1);  // npos + 1 is 0
}

std::string_view after_first_word(std::string_view text) {
    const std::size_t blank = text.find(' ');
    return blank == text.npos ? text.substr(text.size()) : text.substr(blank + 1);
}

}  // namespace

site_parts::site_parts(std::string_view label) : text_(label.substr(0, UINT32_MAX)) {
    const auto offset = [](std::size_t position) {
        return static_cast<std::uint32_t>(position == std::string_view::npos ? 0 : position);
    };
    layout_.node_end = offset(first_word_of(text_).size());
    layout_.stem_end = offset(text_.rfind(' '));
    layout_.arrow = offset(text_.find(label_arrow, layout_.node_end));
    std::string_view rest = after_first_word(text_);
    if (rest.starts_with("at ")) {
        layout_.relation = site_relation::at;
    } else if (rest.starts_with("after ")) {
        layout_.relation = site_relation::after;
    } else if (rest.starts_with("thread ")) {
        rest = after_first_word(after_first_word(rest));
        if (rest.starts_with("at ")) layout_.relation = site_relation::in_thread;
    }
    if (layout_.relation != site_relation::none)
        layout_.event_begin = offset(text_.size() - after_first_word(rest).size());
}

std::uint64_t site_parts::ordinal() const {
    return detail::ordinal_of(last_word_of(text_)).value_or(0);
}

std::string site_parts::with_ordinal(std::uint64_t number) const {
    return std::string(stem()) + " #" + std::to_string(number);
}

std::string_view site_parts::event_node() const {
    const site_parts inner = relation() == site_relation::after ? site_parts(event()) : *this;
    const bool is_message = inner.names_message() && inner.layout_.arrow == inner.layout_.node_end;
    return is_message ? first_word_of(inner.text_.substr(inner.layout_.arrow + label_arrow.size()))
                      : inner.node();
}

std::string_view site_parts::place() const {
    const bool is_at = relation() == site_relation::at || relation() == site_relation::in_thread;
    return is_at && layout_.event_begin <= layout_.stem_end ? stem().substr(layout_.event_begin)
                                                            : std::string_view();
}

std::string_view site_parts::verb() const { return first_word_of(place()); }

std::string_view site_parts::object() const { return after_first_word(place()); }

std::uint32_t site_parts::thread() const {
    if (relation() != site_relation::in_thread) return 0;
    const std::string_view number = first_word_of(after_first_word(after_first_word(text_)));
    return parse_number<std::uint32_t>(number, 1, UINT32_MAX).value_or(0);
}

std::string_view site_parts::message_label() const {
    if (!names_message()) return {};
    return text_.substr(layout_.arrow - last_word_of(text_.substr(0, layout_.arrow)).size());
}

std::optional<message_label_parts> site_parts::message() const {
    const std::size_t destination = layout_.arrow + label_arrow.size();
    if (!names_message() || destination > layout_.stem_end) return std::nullopt;
    const std::string_view rest = stem().substr(destination);
    const std::string_view name = after_first_word(rest);
    const std::uint64_t number = ordinal();
    if (name.empty() || number == 0) return std::nullopt;
    const std::string_view source = last_word_of(text_.substr(0, layout_.arrow));
    const bool is_quoted = name.starts_with('"') && name.find('"', 1) == name.size() - 1 &&
                           name.find(' ') != name.npos;
    return message_label_parts{.place = text_.substr(0, layout_.arrow - source.size()),
                               .source = source,
                               .destination = first_word_of(rest),
                               .name = is_quoted ? name.substr(1, name.size() - 2) : name,
                               .ordinal = number,
                               .is_quoted = is_quoted};
}

std::string_view site_parts::peer() const {
    if (is_at_receive()) return first_word_of(message_label());
    return is_at_send() ? first_word_of(text_.substr(layout_.arrow + label_arrow.size()))
                        : std::string_view();
}

std::string_view site_parts::channel() const {
    constexpr std::string_view keyword = " on ";
    // The name of a request may contain the keyword, but packets have no channel.
    const std::size_t position = stem().ends_with('"') ? text_.npos : stem().find(keyword);
    return position == text_.npos ? std::string_view()
                                  : first_word_of(stem().substr(position + keyword.size()));
}

std::string_view site_parts::type() const {
    if (stem().ends_with('"')) {
        if (const auto request = message(); request && request->is_quoted) return request->name;
    }
    return last_word_of(stem());
}

std::optional<message_label_parts> message_in_label(std::string_view label) {
    return site_parts(label).message();
}

std::string with_message(const message_label_parts& parts, std::string_view name,
                         std::uint64_t ordinal) {
    const std::string_view quote = name.find(' ') == name.npos ? "" : "\"";
    std::string label(parts.place);
    label.append(parts.source).append(" -> ").append(parts.destination).append(" ");
    return label.append(quote).append(name).append(quote).append(" #") + std::to_string(ordinal);
}

site_label::site_label(std::string_view text) : id_(site_id_of(text)) {
    text_.reserve(text.size());
    for (auto word = detail::take_word(text); !word.empty(); word = detail::take_word(text))
        text_.append(text_.empty() ? "" : " ").append(word);
    layout_ = site_parts(text_).layout_;
}

}  // namespace partita
