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

label_parts parts_of(std::string_view label) {
    const std::size_t last = label.rfind(' ') + 1;  // npos + 1 is 0
    return {label.substr(0, last == 0 ? 0 : last - 1), ordinal_of(label.substr(last)).value_or(0)};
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

std::optional<message_label_parts> message_in_label(std::string_view label) {
    constexpr std::string_view arrow = " -> ";
    const auto [stem, ordinal] = detail::parts_of(label);
    const std::size_t middle = stem.find(arrow);
    if (middle == stem.npos || middle == 0 || ordinal == 0) return std::nullopt;
    const std::size_t source = stem.rfind(' ', middle - 1) + 1;
    const std::string_view rest = stem.substr(middle + arrow.size());
    const std::size_t blank = rest.find(' ');
    if (blank == rest.npos) return std::nullopt;
    const std::string_view name = rest.substr(blank + 1);
    const bool is_quoted = name.starts_with('"') && name.find('"', 1) == name.size() - 1 &&
                           name.find(' ') != name.npos;
    return message_label_parts{.place = stem.substr(0, source),
                               .source = stem.substr(source, middle - source),
                               .destination = rest.substr(0, blank),
                               .name = is_quoted ? name.substr(1, name.size() - 2) : name,
                               .ordinal = ordinal,
                               .is_quoted = is_quoted};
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
}

}  // namespace partita
