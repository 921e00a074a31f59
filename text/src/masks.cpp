// The secrets of this process, and where each kind of text can have them.
#include <partita/text/masks.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/program_failure.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

#include "secret_forms.hpp"

namespace partita {
namespace {

struct process_secrets {
    using name_and_value = std::pair<std::string, std::string>;
    mask_set masks;
    /// What an identity keeps of each declared value: `hunter` of `hunter2`.
    mask_set stable_masks;
    std::map<name_and_value, bool> is_masked;
    std::set<name_and_value> declared;
    secret_values values;
};

process_secrets& remembered() {
    static process_secrets all;
    return all;
}

/// The size of the words about the end of a program with which the text begins, or 0.
std::size_t usual_words_size(std::string_view text) {
    constexpr std::string_view exit_words = "exited with code ";
    constexpr std::uint64_t exit_code_max = 255;
    if (text.starts_with(exit_words)) {
        const std::string_view rest = text.substr(exit_words.size());
        const std::string_view digits = rest.substr(0, rest.find_first_not_of("0123456789"));
        const auto code = parse_number(digits);
        return exit_words.size() + (code && *code <= exit_code_max ? digits.size() : 0);
    }
    for (const std::string_view each : {"standard error ends with: ", "standard output ends with: ",
                                        "its output ends with: ", "was killed by "}) {
        if (text.starts_with(each)) return each.size();
    }
    return 0;
}

/// Partita has escaped what a program has printed, which may have had escapes of its own.
std::string masked_escapes(std::string_view text, bool is_quoted) {
    const auto plain = unescaped(text);
    if (!plain || *plain == text) return masked_output(text);
    const std::string safe = masked_escapes(*plain, false);
    if (safe == *plain) return masked_output(text);
    // The quotes keep escaped() from changing the outer blanks.
    const std::string whole = is_quoted ? in_quotes(safe) : escaped('"' + safe + '"');
    return masked_output(whole.substr(1, whole.size() - 2));
}

/// The keys say where a string of Partita's JSON comes from.
std::string masked_member(std::string_view text, std::span<const std::string> keys) {
    constexpr std::array output_keys{"lines", "message", "assertion", "details", "statement"};
    const std::string_view key = keys.empty() ? std::string_view() : keys.back();
    const auto is_within = [&](std::string_view it) { return std::ranges::count(keys, it) != 0; };
    std::string safe(text);
    if (key == "site") {
        safe = masked_label(text);
    } else if (is_within("parameters")) {
        safe = masked_parameter(key, safe);
    } else if (is_within("identity")) {
        if (key != "lines") safe = masked_identity(text);
    } else if (is_within("failure") && key == "description") {
        safe = masked_prose(text);
    } else if (is_within("failure") && std::ranges::count(output_keys, key) != 0) {
        safe = masked_output(text);
    }
    return remembered().masks.masked(safe, masked_text::result);
}

}  // namespace

bool remember_secret(const std::string& name, const std::string& value,
                     std::string_view ordinary_text) {
    process_secrets& all = remembered();
    const auto [entry, is_new] = all.is_masked.try_emplace({name, value});
    if (is_new) entry->second = all.masks.add(name, value, ordinary_text);
    all.values[name] = value;
    return entry->second;
}

void declare_secret(const std::string& name, const std::string& value,
                    std::string_view ordinary_text) {
    process_secrets& all = remembered();
    if (value.empty()) return;
    if (all.values[name] != value) all.values[name] = value;
    if (!all.declared.emplace(name, value).second) return;
    all.is_masked[{name, value}] = true;
    all.masks.add_declared(name, value, ordinary_text);
    if (const std::string words = stable_words(value); words != value)
        all.stable_masks.add_word(name + "~words", words);
}

const secret_values& known_secrets() { return remembered().values; }

bool looks_secret(std::string_view name, std::string_view value) {
    const std::string lower = lower_case(std::string(name));
    const std::size_t host = value.find("://");
    const bool has_password = host != value.npos && value.find('@') != value.npos &&
                              value.find(':', host + 1) < value.rfind('@');
    return has_password ||
           std::ranges::any_of(words_in("pass secret token key credential auth"),
                               [&](const auto& it) { return lower.find(it) != lower.npos; });
}

bool is_guessable(std::string_view value) {
    // People choose a word and a number, as in `Summer2024!`. A drawn value changes between small
    // letters, capitals, digits and signs more often.
    constexpr std::size_t drawn_bytes_min = 9;
    constexpr std::size_t drawn_changes_min = 4;
    const auto class_of = [](char it) {
        return std::array{detail::is_small_letter(it), is_digit(it),
                          detail::is_letter_or_digit(it)};
    };
    std::size_t changes = 0;
    for (std::size_t index = 1; index < value.size(); ++index)
        changes += class_of(value[index]) != class_of(value[index - 1]) ? 1 : 0;
    return value.size() < drawn_bytes_min || changes < drawn_changes_min;
}

std::string masked(std::string_view text) {
    if (known_secrets().empty()) return std::string(text);
    return detail::with_changed_strings(text, masked_member);
}

std::string masked_output(std::string_view text) {
    return remembered().masks.masked(text, masked_text::output);
}

std::string masked_prose(std::string_view text) {
    if (known_secrets().empty()) return std::string(text);
    std::string result;
    std::size_t done = 0;
    for (std::size_t place = 0; place < text.size();) {
        const std::size_t size = usual_words_size(text.substr(place));
        if (size == 0) {
            ++place;
            continue;
        }
        result.append(masked_escapes(text.substr(done, place - done), false))
            .append(text.substr(place, size));
        place += size;
        done = place;
    }
    return result + masked_escapes(text.substr(done), false);
}

std::string masked_quotes(std::string_view text) {
    if (known_secrets().empty()) return std::string(text);
    std::string result;
    for (std::size_t quote = text.find('"'); quote != text.npos; quote = text.find('"')) {
        std::size_t end = quote + 1;
        while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2 : 1;
        end = std::min(end, text.size());
        result.append(text.substr(0, quote + 1))
            .append(masked_escapes(text.substr(quote + 1, end - quote - 1), true))
            .append(text.substr(end, 1));
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return result.append(text);
}

std::string masked_identity(std::string_view text) {
    // The first line may have the exit code. The words of a program have no numbers.
    constexpr std::string_view code_word = "code ";
    std::string_view ending = text.substr(0, text.find('\n'));
    if (!ending.starts_with(code_word) || !parse_number(ending.substr(code_word.size())))
        ending = {};
    return std::string(ending) +
           remembered().stable_masks.masked(masked_output(text.substr(ending.size())),
                                            masked_text::output);
}

std::string masked_label(std::string_view label) {
    constexpr std::array disk_verbs{"create ", "write ", "resize ",     "rename ", "remove ",
                                    "sync ",   "clear ", "attributes ", "rest "};
    if (known_secrets().empty()) return std::string(label);
    // The event of a site follows `NODE at` or `NODE after`.
    std::string_view event = label;
    const std::string_view after_node = label.substr(std::min(label.find(' '), label.size()));
    for (const std::string_view each : {" at ", " after "}) {
        if (after_node.starts_with(each)) event = after_node.substr(each.size());
    }
    const auto is_verb = [&](const char* it) { return event.starts_with(it); };
    if (std::ranges::none_of(disk_verbs, is_verb) || event.find(" -> ") != event.npos)
        return masked_quotes(label);
    const std::size_t begin = label.size() - event.size() + event.find(' ') + 1;
    const std::size_t end = std::max(std::min(label.rfind(" #"), label.size()), begin);
    const std::string_view file = label.substr(begin, end - begin);
    return std::string(label.substr(0, begin)) + masked_output(file).append(label.substr(end));
}

std::string masked_argument(std::string_view word) {
    return remembered().masks.masked(word, masked_text::argument);
}

std::string masked_parameter(std::string_view name, const std::string& value) {
    constexpr std::array texts{"check",     "setup",    "test", "only-test",
                               "selection", "together", "body"};
    if (std::ranges::count(texts, name) != 0) return masked_argument(value);
    if (known_secrets().empty() || (name != "command" && name != "env")) return value;
    const auto lines = shell_words(value, "");
    if (!lines || lines->size() != 1) return masked_argument(value);
    std::vector<std::string> words = lines->front().words;
    // The program follows the assignments. A secret such as `true` has its name only by chance.
    const auto program =
        std::ranges::find_if(words, [](const std::string& it) { return it.find('=') == it.npos; });
    for (auto each = words.begin(); each != words.end(); ++each) {
        if (each != program) *each = masked_argument(*each);
    }
    return words == lines->front().words ? value : shell_line(words);
}

}  // namespace partita
