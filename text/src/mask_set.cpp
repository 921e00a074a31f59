#include <partita/text/masks.hpp>

#include <algorithm>
#include <bit>
#include <cstring>
#include <fstream>
#include <map>
#include <set>
#include <utility>

#include <partita/text/duration.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/own_program.hpp>

#include "secret_forms.hpp"

namespace partita {
namespace {

/// A value that is shorter than this may count only as a whole word. A part of a value needs this
/// many bytes, or else the second number if it could be an ordinary word.
constexpr std::size_t part_bytes_min = 8;
constexpr std::size_t plain_part_bytes_min = 12;
/// A longer text is more likely a file of settings than a password, and has many short words.
constexpr std::size_t password_bytes_max = 64;
/// A larger value has no other forms, which would take ten times the memory.
constexpr std::size_t encoded_bytes_max = 64 << 10;

bool is_one_of_signs(char it, std::string_view signs) { return signs.find(it) != signs.npos; }

bool has_only(std::string_view text, std::string_view bytes) {
    return text.find_first_not_of(bytes) == text.npos;
}

/// JSON, HTML, shells and the wrapping of lines leave such a byte as it is.
bool is_never_escaped(char it) {
    return detail::is_letter_or_digit(it) || is_one_of_signs(it, "_-./:=+@,%~");
}

bool is_within_line(char it) { return it != '\n' && it != '\r'; }

/// Keys of JSON, names of faults and most paths are made of these.
bool is_plain(std::string_view text) {
    return std::ranges::all_of(
        text, [](char it) { return detail::is_small_letter(it) || is_one_of_signs(it, "_-./: "); });
}

std::string_view without_outer_signs(std::string_view text) {
    while (!text.empty() && !detail::is_letter_or_digit(text.front())) text.remove_prefix(1);
    while (!text.empty() && !detail::is_letter_or_digit(text.back())) text.remove_suffix(1);
    return text;
}

/// Calls `use` with the offset and the size of each longest run of such bytes.
void for_each_run(std::string_view text, const auto& belongs, const auto& use) {
    for (auto begin = std::ranges::find_if(text, belongs); begin != text.end();) {
        const auto end = std::find_if_not(begin, text.end(), belongs);
        use(static_cast<std::size_t>(begin - text.begin()), static_cast<std::size_t>(end - begin));
        begin = std::find_if(end, text.end(), belongs);
    }
}

/// False for signs, and for the names in `"name":`, `name=` and `<name>`, which other texts share.
std::vector<bool> content_bytes_of(std::string_view text) {
    constexpr std::size_t name_bytes_max = 24;
    const auto is_in_word = [](char it) { return !is_one_of_signs(it, " \t\r\n\"'\\{}[]<>/:=,;"); };
    std::vector<bool> is_content(text.size());
    for_each_run(text, is_in_word, [&](std::size_t offset, std::size_t size) {
        const std::string_view before = text.substr(0, offset);
        const std::size_t next = text.find_first_not_of("\\\"'", offset + size);
        const bool is_name = size <= name_bytes_max &&
                             std::ranges::none_of(text.substr(offset, size), is_digit) &&
                             (before.ends_with('<') || before.ends_with("</") ||
                              (next != text.npos && is_one_of_signs(text[next], ":=")));
        std::fill_n(is_content.begin() + static_cast<std::ptrdiff_t>(offset), size, !is_name);
    });
    return is_content;
}

/// The executable has all words that Partita prints by itself, such as `true` and `violated`.
bool is_in_executable(std::string_view word) {
    constexpr std::size_t block_bytes = 1 << 16;
    std::ifstream file(find_own_program().file, std::ios::binary);
    std::string block(block_bytes, '\0');
    std::string window;  // the last block, after the end of the one before it
    while (file.read(block.data(), std::ssize(block)).gcount() != 0) {
        window.erase(0, window.size() - std::min(window.size(), word.size()));
        window.append(block, 0, static_cast<std::size_t>(file.gcount()));
        if (::memmem(window.data(), window.size(), word.data(), word.size()) != nullptr)
            return true;
    }
    return false;
}

bool is_word_of_partita(std::string_view word) {
    static std::map<std::string, bool> answers;
    const auto [entry, is_new] = answers.try_emplace(std::string(word));
    if (is_new) entry->second = is_in_executable(word);
    return entry->second;
}

/// A short password often follows an option such as `-p` without a blank.
bool follows_option(std::string_view before) {
    return before.size() > 1 && before[before.size() - 2] == '-';
}

bool is_whole_word(std::string_view before, std::string_view after) {
    const bool follows_escape = before.size() > 1 && before[before.size() - 2] == '\\';
    return (before.empty() || !detail::is_letter_or_digit(before.back()) || follows_escape ||
            follows_option(before)) &&
           (after.empty() || !detail::is_letter_or_digit(after.front()));
}

/// A replay puts the present value in the place of a mark, so the names of files, and the numbers
/// within a script, must not get one by chance.
bool is_whole_argument(std::string_view before, std::size_t size, std::string_view after) {
    constexpr std::size_t chance_bytes_max = 2;
    constexpr std::size_t brackets_bytes_max = 256;
    // The name of a test has its parameters in brackets, as in `test_pin[alice-42]`.
    const std::string_view near =
        before.substr(before.size() - std::min(before.size(), brackets_bytes_max));
    const std::size_t sign = near.find_last_of("[] ");
    if (sign != near.npos && near[sign] == '[' && !after.empty() &&
        (size > chance_bytes_max ||
         (is_one_of_signs(near.back(), "[-") && is_one_of_signs(after.front(), "]-"))))
        return true;
    if (size <= chance_bytes_max) return after.empty() && (before.empty() || before.back() == '=');
    return (before.empty() || is_one_of_signs(before.back(), " \t\"'=:,[") ||
            follows_option(before)) &&
           (after.empty() || is_one_of_signs(after.front(), " \t\"'@:,;&)]\\"));
}

}  // namespace

// ---- the index ----

std::string_view mask_set::key_of(start place) const {
    return std::string_view(pieces_[place.piece_number - 1].text)
        .substr(place.offset, part_bytes_min);
}

std::size_t mask_set::first_slot(std::string_view key) const {
    static_assert(sizeof(std::uint64_t) == part_bytes_min);
    std::uint64_t bytes = 0;
    std::memcpy(&bytes, key.data(), key.size());
    return mix_bits(bytes) & (starts_.size() - 1);
}

/// A file repeats its keys hundreds of times, so only the first places with equal bytes are kept.
/// That loses nothing: where a text goes on differently, a later start matches.
void mask_set::insert(start place, bool is_needed) {
    constexpr std::size_t equal_keys_max = 4;
    const std::string_view key = key_of(place);
    std::size_t slot = first_slot(key);
    for (std::size_t equal_keys = 0; starts_[slot].piece_number != 0;
         slot = (slot + 1) & (starts_.size() - 1)) {
        if (!is_needed && key_of(starts_[slot]) == key && ++equal_keys == equal_keys_max) return;
    }
    starts_[slot] = place;
    ++start_count_;
}

void mask_set::index(piece added) {
    const std::size_t size = added.text.size();
    const std::size_t offsets =
        added.is_word || size < part_bytes_min ? 1 : size - part_bytes_min + 1;
    if (size > password_bytes_max) added.is_content = content_bytes_of(added.text);
    pieces_.push_back(std::move(added));
    if (const std::size_t key_size = std::min(size, part_bytes_min);
        std::ranges::count(key_sizes_, key_size) == 0)
        key_sizes_.push_back(key_size);
    if (2 * (start_count_ + offsets) > starts_.size()) {
        constexpr std::size_t slots_min = 1 << 10;
        // The other forms of a large value follow, and each growth inserts all again.
        constexpr std::size_t growth = 4;
        const std::size_t slots = std::bit_ceil(
            std::max({2 * (start_count_ + offsets), growth * starts_.size(), slots_min}));
        start_count_ = 0;
        for (const start each : std::exchange(starts_, std::vector<start>(slots))) {
            if (each.piece_number != 0) insert(each, true);
        }
    }
    for (std::size_t offset = 0; offset < offsets; ++offset) {
        insert({static_cast<std::uint32_t>(pieces_.size()), static_cast<std::uint32_t>(offset)},
               offset == 0);
    }
}

// ---- values ----

bool mask_set::add_piece(piece added, const word_test& is_ordinary) {
    const std::string_view text = added.text;
    const bool is_short = text.size() < part_bytes_min;
    const bool is_number = has_only(text, "0123456789.");
    // Ports, counts, durations and addresses.
    const bool is_quantity = is_short ? is_number || parse_duration(text).has_value()
                                      : is_number && text.find('.') != text.npos;
    if (text.size() < value_bytes_min || is_quantity || (text.starts_with('/') && is_plain(text)) ||
        is_ordinary(text))
        return false;
    // Digests have all short runs of hexadecimal digits, and other texts those of small letters.
    const bool is_common = is_plain(text) || has_only(text, "0123456789abcdef");
    added.is_word = is_number || (is_short && (is_common || !added.is_whole));
    index(std::move(added));
    return true;
}

void mask_set::add_word(const std::string& label, const std::string& value) {
    if (!value.empty()) index({.label = label, .text = value, .is_whole = true, .is_word = true});
}

bool mask_set::add_form(const std::string& label, const std::string& text,
                        const word_test& is_ordinary) {
    if (!add_piece({.label = label, .text = text, .is_whole = true}, is_ordinary)) return false;
    const std::size_t bytes_min =
        text.size() <= password_bytes_max ? value_bytes_min : part_bytes_min;
    std::set<std::string> words;
    // A longer word counts as a part.
    for_each_run(text, is_never_escaped, [&](std::size_t offset, std::size_t size) {
        if (size < bytes_min || size >= plain_part_bytes_min || size == text.size()) return;
        if (const auto [word, is_new] = words.insert(text.substr(offset, size)); is_new)
            add_piece({.label = label, .text = *word, .offset = offset}, is_ordinary);
    });
    return true;
}

bool mask_set::add_forms(const std::string& name, const std::string& value,
                         std::string_view ordinary_text, bool is_declared) {
    // Partita's words are short, and a search of the executable takes some milliseconds.
    constexpr std::size_t word_bytes_max = 24;
    constexpr int searches_max = 8;
    int searches = 0;
    const auto is_own_word = [&](std::string_view it) {
        return ++searches > searches_max || is_word_of_partita(it);
    };
    const word_test is_ordinary = [&](std::string_view it) {
        if (ordinary_text.find(it) != ordinary_text.npos) return true;
        if (it.size() > word_bytes_max) return false;
        if (!is_declared || it != value) return is_plain(it) && is_own_word(it);
        // To call such a value ordinary leaks nothing, so `SIGKILL` and `kill db` are too.
        const auto is_own = [&](const std::string& word) {
            return is_own_word(without_outer_signs(word));
        };
        return (is_plain(it) || it.size() < part_bytes_min) &&
               std::ranges::all_of(words_in(it), is_own);
    };
    if (!ordinary_text_.ends_with(ordinary_text)) ordinary_text_.append("\n").append(ordinary_text);
    if (!add_form(name, value, is_ordinary)) return false;
    if (value.size() > encoded_bytes_max) return true;
    std::set<std::string> earlier{value};
    for (const detail::secret_form& each : detail::secret_forms()) {
        const std::string text = each.of(value);
        if (earlier.insert(text).second &&
            (text.size() >= part_bytes_min || each.suffix == "~password"))
            add_form(name + std::string(each.suffix), text, is_ordinary);
    }
    return true;
}

bool mask_set::add(const std::string& name, const std::string& value,
                   std::string_view ordinary_text) {
    return add_forms(name, value, ordinary_text, false);
}

void mask_set::add_declared(const std::string& name, const std::string& value,
                            std::string_view ordinary_text) {
    constexpr std::size_t short_id_digits = 4;
    const bool is_like_id = value.size() <= short_id_digits && has_only(value, "0123456789abcdef");
    const bool is_distinct = !is_like_id && add_forms(name, value, ordinary_text, true);
    // Partita's own long numbers are round, or differ from run to run.
    if (!is_distinct && !is_like_id && has_only(value, "0123456789") && !value.ends_with("000"))
        add_word(name, value);
    std::set<std::string> earlier;
    for (const detail::secret_form& each : detail::secret_forms()) {
        const std::string text = each.of(value);
        if (earlier.insert(text).second && text.size() >= each.declared_bytes_min &&
            (text.size() <= password_bytes_max || !is_distinct)) {
            index({.label = name + std::string(each.suffix),
                   .text = text,
                   .is_whole = true,
                   .is_ordinary = true});
        }
    }
    // Output is masked line by line. A longer line counts as a part, and a line of a file that
    // is as short as `}` tells nothing.
    const std::size_t bytes_min = value.size() <= password_bytes_max ? 1 : value_bytes_min;
    std::set<std::string_view> lines;
    for_each_run(value, is_within_line, [&](std::size_t offset, std::size_t size) {
        std::string_view line = std::string_view(value).substr(offset, size);
        const std::size_t indent = std::min(line.find_first_not_of(" \t"), line.size());
        line.remove_prefix(indent);
        if (line.size() < bytes_min || line.size() >= plain_part_bytes_min ||
            line.size() == value.size() || without_outer_signs(line).empty() ||
            !lines.insert(line).second)
            return;
        index({.label = name,
               .text = std::string(line),
               .offset = offset + indent,
               .is_ordinary = true});
    });
}

// ---- texts ----

bool mask_set::is_telling_part(const piece& source, std::size_t offset, std::size_t size) const {
    const std::string_view part = std::string_view(source.text).substr(offset, size);
    if (source.is_word || part.starts_with(' ') ||
        size < (is_plain(part) ? plain_part_bytes_min : part_bytes_min))
        return false;
    if (!source.is_content.empty()) {
        // Few such bytes match by chance, but rarely up to the end of a line.
        const std::size_t end = offset + size;
        const bool ends_line = end == source.text.size() || !is_within_line(source.text[end]);
        const auto first = source.is_content.begin() + static_cast<std::ptrdiff_t>(offset);
        const auto count = std::count(first, first + static_cast<std::ptrdiff_t>(size), true);
        if (std::cmp_less(count, ends_line ? 1 : value_bytes_min)) return false;
    }
    return ordinary_text_.find(without_outer_signs(part)) == std::string::npos;
}

mask_set::match mask_set::match_of(start place_in_piece, std::string_view text, std::size_t place,
                                   masked_text kind) const {
    using enum masked_text;
    const piece& source = pieces_[place_in_piece.piece_number - 1];
    if (source.is_ordinary && kind != output && kind != argument) return {};
    const std::string_view rest = text.substr(place);
    const std::string_view tail = std::string_view(source.text).substr(place_in_piece.offset);
    const bool is_value = source.is_whole && rest.starts_with(source.text);
    const bool keeps_words = kind == line || (kind == result && !is_value);
    const bool keeps_lines = kind == output || kind == result;
    std::size_t size = 0;
    while (size < std::min(rest.size(), tail.size()) && rest[size] == tail[size] &&
           (!keeps_words || is_never_escaped(rest[size])) &&
           (!keeps_lines || is_within_line(rest[size])))
        ++size;
    const std::string_view before = text.substr(0, place);
    const std::string_view after = rest.substr(size);
    const bool counts = size == source.text.size()
                            ? !source.is_word || is_whole_word(before, after)
                            : is_telling_part(source, place_in_piece.offset, size);
    if (!counts ||
        (source.is_ordinary && kind == argument && !is_whole_argument(before, size, after)))
        return {};
    return {size, &source, place_in_piece.offset};
}

/// The longest one; of equal ones a whole value, and then the first that was added.
mask_set::match mask_set::match_at(std::string_view text, std::size_t place,
                                   masked_text kind) const {
    const auto is_value = [](const match& it) {
        return it.source->is_whole && it.size == it.source->text.size();
    };
    const auto is_better = [&](const match& one, const match& other) {
        if (one.size != other.size || one.size == 0) return one.size > other.size;
        if (is_value(one) != is_value(other)) return is_value(one);
        return std::pair(one.source, one.offset) < std::pair(other.source, other.offset);
    };
    match best;
    for (const std::size_t key_size : key_sizes_) {
        if (key_size > text.size() - place) continue;
        const std::string_view key = text.substr(place, key_size);
        for (std::size_t slot = first_slot(key); starts_[slot].piece_number != 0;
             slot = (slot + 1) & (starts_.size() - 1)) {
            if (key_of(starts_[slot]) != key) continue;
            const match next = match_of(starts_[slot], text, place, kind);
            if (is_better(next, best)) best = next;
        }
    }
    return best;
}

std::string mask_set::masked(std::string_view text, masked_text kind) const {
    if (pieces_.empty()) return std::string(text);
    std::string result;
    std::size_t done = 0;  // the bytes that `result` stands for
    for (std::size_t place = 0; place < text.size();) {
        if (const std::size_t size = detail::mark_size_in(text.substr(place)); size != 0) {
            place += size;
            continue;
        }
        const match found = match_at(text, place, kind);
        const std::size_t end = place + found.size;
        if (found.source == nullptr || end <= done) {
            ++place;
            continue;
        }
        const std::size_t begin = std::max(place, done);
        std::string label = found.source->label;
        if (!found.source->is_whole || end - begin != found.source->text.size()) {
            label += ":" + std::to_string(found.source->offset + found.offset + begin - place) +
                     ":" + std::to_string(end - begin);
        }
        result.append(text.substr(done, begin - done)).append(mark_of(label));
        done = end;
        // Another match may begin within this one, and go on after it.
        place = end - std::min(found.size, part_bytes_min) + 1;
    }
    return result.append(text.substr(done));
}

}  // namespace partita
