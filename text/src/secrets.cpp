#include <partita/text/secrets.hpp>

#include <algorithm>
#include <array>
#include <cstring>
#include <fstream>
#include <set>

#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/json.hpp>
#include <partita/text/number.hpp>
#include <partita/text/own_program.hpp>
#include <partita/text/program_failure.hpp>

namespace partita {
namespace {

constexpr std::string_view mark_start = "{secret:";
constexpr std::size_t mark_bytes_max = 256;

/// A value that is shorter than this may count only as a whole word. A part of a value needs this
/// many bytes, or else the second number if it could be an ordinary word.
constexpr std::size_t part_bytes_min = 8;
constexpr std::size_t plain_part_bytes_min = 12;

bool is_small_letter(char it) { return it >= 'a' && it <= 'z'; }
bool is_letter_or_digit(char it) {
    return is_small_letter(it) || is_digit(it) || (it >= 'A' && it <= 'Z');
}

/// JSON, HTML, shells and the wrapping of lines leave such a byte as it is.
bool is_never_escaped(char it) {
    return is_letter_or_digit(it) || std::string_view("_-./:=+@,%~").find(it) != std::string::npos;
}

/// Keys of JSON, names of faults and most paths are made of these.
bool is_plain(std::string_view text) {
    return std::ranges::all_of(text, [](char it) {
        return is_small_letter(it) || std::string_view("_-./: ").find(it) != std::string::npos;
    });
}

std::string_view without_outer_signs(std::string_view text) {
    while (!text.empty() && !is_letter_or_digit(text.front())) text.remove_prefix(1);
    while (!text.empty() && !is_letter_or_digit(text.back())) text.remove_suffix(1);
    return text;
}

// ---- forms ----

std::string url_encoded(std::string_view value) {
    constexpr std::string_view digits = "0123456789ABCDEF";
    std::string text;
    for (const char each : value) {
        const auto byte = static_cast<unsigned char>(each);
        if (is_letter_or_digit(each) || std::string_view("_-.~").find(each) != std::string::npos) {
            text += each;
        } else {
            text += {'%', digits[byte / digits.size()], digits[byte % digits.size()]};
        }
    }
    return text;
}

/// The letters of base64 that depend only on the value, if `shift` bytes of a group precede it.
std::string base64_within(std::string_view value, std::size_t shift) {
    constexpr std::string_view letters =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    constexpr std::size_t letter_bits = 6;
    constexpr std::size_t byte_bits = 8;
    std::string text;
    const std::size_t first = (letter_bits - shift * byte_bits % letter_bits) % letter_bits;
    for (std::size_t bit = first; bit + letter_bits <= value.size() * byte_bits;) {
        std::size_t index = 0;
        for (const std::size_t end = bit + letter_bits; bit < end; ++bit) {
            const auto byte = static_cast<unsigned char>(value[bit / byte_bits]);
            index = 2 * index + ((byte >> (byte_bits - 1 - bit % byte_bits)) & 1U);
        }
        text += letters[index];
    }
    return text;
}

/// The password of `postgres://user:password@host`, which a client sends by itself.
std::string password_in(std::string_view value) {
    const std::size_t host = value.find("://");
    const std::size_t end = value.rfind('@');
    const std::size_t colon = host == value.npos ? host : value.find(':', host + 1);
    return std::string(end != value.npos && colon < end ? value.substr(colon + 1, end - colon - 1)
                                                        : "");
}

std::string json_escaped(std::string_view value) {
    const std::string quoted = json_quoted(value);
    return quoted.substr(1, quoted.size() - 2);
}

std::string xml_escaped(std::string_view value) {
    const std::map<char, std::string_view> entities{
        {'&', "&amp;"}, {'<', "&lt;"}, {'>', "&gt;"}, {'"', "&quot;"}};
    std::string text;
    for (const char& each : value)
        text += entities.contains(each) ? entities.at(each) : std::string_view(&each, 1);
    return text;
}

std::string in_capitals(std::string_view value) {
    std::string text(value);
    for (char& each : text) {
        if (is_small_letter(each)) each = static_cast<char>(each - 'a' + 'A');
    }
    return text;
}

struct secret_form {
    std::string_view suffix;
    std::string (*of)(std::string_view value);
};
constexpr std::array secret_forms{
    secret_form{"", [](std::string_view it) { return std::string(it); }},
    secret_form{"~password", password_in}, secret_form{"~url", url_encoded},
    secret_form{"~json", json_escaped}, secret_form{"~xml", xml_escaped},
    // As in the identity of a failure.
    secret_form{"~words", stable_words}, secret_form{"~capitals", in_capitals},
    secret_form{"~base64", [](std::string_view it) { return base64_within(it, 0); }},
    secret_form{"~base64-1", [](std::string_view it) { return base64_within(it, 1); }},
    secret_form{"~base64-2", [](std::string_view it) { return base64_within(it, 2); }}};

// ---- marks ----

struct parsed_mark {
    std::size_t size = 0;  ///< of the mark itself
    std::string_view name{};
    const secret_form* form = nullptr;
    std::size_t offset = 0;
    std::size_t count = std::string::npos;
};

/// The mark with which the text begins.
std::optional<parsed_mark> mark_in(std::string_view text) {
    if (!text.starts_with(mark_start)) return std::nullopt;
    const std::size_t end = text.substr(0, mark_bytes_max).find('}');
    if (end == text.npos) return std::nullopt;
    const std::string_view body = text.substr(mark_start.size(), end - mark_start.size());
    const std::string_view label = body.substr(0, body.find(':'));
    parsed_mark mark{.size = end + 1, .name = label.substr(0, label.find('~'))};
    mark.form =
        std::ranges::find(secret_forms, label.substr(mark.name.size()), &secret_form::suffix);
    const auto is_in_name = [](char it) {
        return is_letter_or_digit(it) || it == '_' || it == '-' || it == '.';
    };
    if (mark.name.empty() || !std::ranges::all_of(mark.name, is_in_name) ||
        mark.form == secret_forms.end())
        return std::nullopt;
    if (label.size() == body.size()) return mark;
    const std::string_view range = body.substr(label.size() + 1);
    const std::size_t colon = range.find(':');
    const auto offset = parse_number(range.substr(0, colon));
    const auto count = colon == range.npos ? std::nullopt : parse_number(range.substr(colon + 1));
    if (!offset || !count) return std::nullopt;
    mark.offset = *offset;
    mark.count = *count;
    return mark;
}

std::uint32_t start_of(std::string_view text) {
    static_assert(sizeof(std::uint32_t) == secret_masks::value_bytes_min);
    std::uint32_t bytes = 0;
    std::memcpy(&bytes, text.data(), sizeof bytes);
    return bytes;
}

// ---- JSON ----

/// Changes the content of each string if the text is JSON, and otherwise the text. What lies
/// between the strings is changed too if JSON cannot have it, so a wrong guess hides nothing.
std::string with_changed_strings(std::string_view text, const auto& change) {
    if (!text.starts_with("{\"") && !text.starts_with("[{") && !text.starts_with("[\""))
        return change(text);
    std::string result;
    while (!text.empty()) {
        const std::string_view between = text.substr(0, text.find('"'));
        const bool is_syntax =
            between.find_first_not_of("{}[]:,+-.0123456789 \naeflnrstu") == between.npos;
        result += is_syntax ? std::string(between) : change(between);
        text.remove_prefix(between.size());
        std::size_t end = 1;
        while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2 : 1;
        if (end >= text.size()) return result + change(text);
        const std::string_view quoted = text.substr(0, end + 1);
        std::string content(quoted.substr(1, end - 1));
        if (content.find('\\') != std::string::npos) {
            content =
                read_json(quoted, "", {.bytes_max = quoted.size()}, [](const json_reader& it) {
                    return it.text();
                }).value_or(content);
        }
        const std::string changed = text.substr(end + 1).starts_with(':') && is_plain(content)
                                        ? content  // a key
                                        : change(content);
        result += changed == content ? std::string(quoted) : json_quoted(changed);
        text.remove_prefix(quoted.size());
    }
    return result;
}

// ---- the secrets of this process ----

struct remembered_secrets {
    secret_masks masks;
    std::map<std::pair<std::string, std::string>, bool> results;  // by name and value
};

remembered_secrets& remembered() {
    static remembered_secrets all;
    return all;
}

/// The executable has all words that Partita prints by itself, such as `true` and `violated`.
bool is_in_executable(std::string_view word) {
    constexpr std::size_t block_bytes = 1 << 20;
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

std::string with_values(std::string_view text, const secret_values& values) {
    std::string plain;
    for (auto place = text.find(mark_start); place != text.npos; place = text.find(mark_start)) {
        const std::optional<parsed_mark> mark = mark_in(text.substr(place));
        const auto value = mark ? values.find(std::string(mark->name)) : values.end();
        if (!mark || value == values.end()) {
            plain += text.substr(0, place + 1);
            text.remove_prefix(place + 1);
            continue;
        }
        const std::string form = mark->form->of(value->second);
        plain += text.substr(0, place);
        plain.append(form, std::min(mark->offset, form.size()), mark->count);
        text.remove_prefix(place + mark->size);
    }
    return plain.append(text);
}

}  // namespace

std::string mark_of(std::string_view name) { return std::string(mark_start).append(name) + "}"; }

std::vector<std::string> marked_names(std::string_view text) {
    std::set<std::string> names;
    for (auto place = text.find(mark_start); place != text.npos;
         place = text.find(mark_start, place + 1)) {
        if (const auto mark = mark_in(text.substr(place))) names.emplace(mark->name);
    }
    return {names.begin(), names.end()};
}

std::string unmasked(std::string_view text, const secret_values& values) {
    if (text.find(mark_start) == text.npos) return std::string(text);
    return with_changed_strings(text, [&](std::string_view it) { return with_values(it, values); });
}

std::string digest_of_secret(std::string_view name, std::string_view value) {
    constexpr std::size_t digits = 8;
    return to_hex(mix_bits(name_hash(value, mix_bits(name_hash(name))))).substr(0, digits);
}

// ---- secret_masks ----

void secret_masks::index(piece added) {
    const std::string_view text = added.text;
    const std::size_t offsets =
        added.is_word || text.size() < part_bytes_min ? 1 : text.size() - part_bytes_min + 1;
    for (std::size_t offset = 0; offset < offsets; ++offset) {
        const std::uint32_t start = start_of(text.substr(offset));
        starts_.emplace(start, std::pair(pieces_.size(), offset));
        filter_.set(mix_bits(start) % filter_bits);
    }
    pieces_.push_back(std::move(added));
}

bool secret_masks::add_piece(piece added, const word_test& is_ordinary) {
    const std::string_view text = added.text;
    const bool is_short = text.size() < part_bytes_min;
    const bool is_number = text.find_first_not_of("0123456789.") == text.npos;
    // Ports, counts, durations and addresses.
    const bool is_quantity = is_short ? is_number || parse_duration(text).has_value()
                                      : is_number && text.find('.') != text.npos;
    if (text.size() < value_bytes_min || is_quantity || (text.starts_with('/') && is_plain(text)) ||
        is_ordinary(text))
        return false;
    // A short password often follows an option without a blank. Digests have all short runs of
    // hexadecimal digits, and other texts have those of small letters.
    const bool is_common =
        is_plain(text) || text.find_first_not_of("0123456789abcdef") == text.npos;
    added.is_word = is_number || (is_short && (is_common || !added.is_whole));
    index(std::move(added));
    return true;
}

void secret_masks::add_word(const std::string& name, const std::string& value) {
    PARTITA_ASSERT(value.size() >= value_bytes_min);
    index({.label = name, .text = value, .is_whole = true, .is_word = true});
}

bool secret_masks::add_form(const std::string& label, const std::string& text,
                            const word_test& is_ordinary) {
    if (!add_piece({.label = label, .text = text, .is_whole = true}, is_ordinary)) return false;
    // A long text is more likely a file of settings than a password, and has many short words.
    constexpr std::size_t password_bytes_max = 64;
    const std::size_t bytes_min =
        text.size() <= password_bytes_max ? value_bytes_min : part_bytes_min;
    for (auto begin = text.begin(); begin != text.end();) {
        const auto end = std::find_if_not(begin, text.end(), is_never_escaped);
        const auto size = static_cast<std::size_t>(end - begin);
        if (size >= bytes_min && size != text.size()) {
            add_piece({.label = label,
                       .text = {begin, end},
                       .offset = static_cast<std::size_t>(begin - text.begin())},
                      is_ordinary);
        }
        begin = std::find_if(end, text.end(), is_never_escaped);
    }
    return true;
}

bool secret_masks::add(const std::string& name, const std::string& value,
                       std::string_view ordinary_text) {
    // Partita's words are short, and a search of the executable takes some milliseconds.
    constexpr std::size_t word_bytes_max = 24;
    constexpr int searches_max = 8;
    int searches = 0;
    const word_test is_ordinary = [&](std::string_view it) {
        return ordinary_text.find(it) != ordinary_text.npos ||
               (is_plain(it) && it.size() <= word_bytes_max &&
                (++searches > searches_max || is_word_of_partita(it)));
    };
    if (!ordinary_text_.ends_with(ordinary_text)) ordinary_text_.append("\n").append(ordinary_text);
    if (!add_form(name, value, is_ordinary)) return false;
    for (const secret_form& each : secret_forms) {
        const std::string text = each.of(value);
        const bool is_telling = text.size() >= part_bytes_min || each.of == password_in;
        if (text != value && is_telling)
            add_form(name + std::string(each.suffix), text, is_ordinary);
    }
    return true;
}

/// The longest one, and of equal ones a whole piece.
secret_masks::match secret_masks::match_at(std::string_view text, std::size_t place,
                                           bool keeps_syntax) const {
    const std::string_view rest = text.substr(place);
    const std::uint32_t start = start_of(rest);
    match best;
    if (!filter_.test(mix_bits(start) % filter_bits)) return best;
    for (auto [entry, end] = starts_.equal_range(start); entry != end; ++entry) {
        const piece& source = pieces_[entry->second.first];
        const std::string_view tail = std::string_view(source.text).substr(entry->second.second);
        std::string_view common = rest.substr(
            0, static_cast<std::size_t>(std::ranges::mismatch(rest, tail).in1 - rest.begin()));
        if (keeps_syntax) {
            common = common.substr(
                0, static_cast<std::size_t>(std::ranges::find_if_not(common, is_never_escaped) -
                                            common.begin()));
        }
        const bool is_all = common.size() == source.text.size();
        const bool is_word =
            (place == 0 || !is_letter_or_digit(text[place - 1]) ||
             (place > 1 && (text[place - 2] == '\\' || text[place - 2] == '-'))) &&
            (common.size() == rest.size() || !is_letter_or_digit(rest[common.size()]));
        const bool is_part =
            !source.is_word && !common.starts_with(' ') &&
            common.size() >= (is_plain(common) ? plain_part_bytes_min : part_bytes_min) &&
            ordinary_text_.find(without_outer_signs(common)) == std::string::npos;
        const bool counts = is_all ? is_word || !source.is_word : is_part;
        const bool is_better = common.size() > best.size ||
                               (common.size() == best.size && is_all && source.is_whole &&
                                !(best.source->is_whole && best.size == best.source->text.size()));
        if (counts && is_better) best = {common.size(), &source, entry->second.second};
    }
    return best;
}

std::string secret_masks::masked(std::string_view text, bool keeps_syntax) const {
    if (pieces_.empty()) return std::string(text);
    std::string result;
    std::size_t copied = 0;
    for (std::size_t place = 0; place + value_bytes_min <= text.size();) {
        if (const auto mark = mark_in(text.substr(place))) {
            place += mark->size;
            continue;
        }
        const match found = match_at(text, place, keeps_syntax);
        if (found.source == nullptr) {
            ++place;
            continue;
        }
        std::string label = found.source->label;
        if (!found.source->is_whole || found.size != found.source->text.size()) {
            label += ":" + std::to_string(found.source->offset + found.offset) + ":" +
                     std::to_string(found.size);
        }
        result.append(text.substr(copied, place - copied)).append(mark_of(label));
        copied = place += found.size;
    }
    return result.append(text.substr(copied));
}

// ---- the secrets of this process ----

bool remember_secret(const std::string& name, const std::string& value,
                     std::string_view ordinary_text) {
    const auto [entry, is_new] = remembered().results.try_emplace({name, value});
    if (is_new) entry->second = remembered().masks.add(name, value, ordinary_text);
    return entry->second;
}

std::string masked(std::string_view text) {
    if (remembered().results.empty()) return std::string(text);
    return with_changed_strings(text,
                                [](std::string_view it) { return remembered().masks.masked(it); });
}

}  // namespace partita
