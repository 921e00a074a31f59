#include "site_names.hpp"

#include <algorithm>
#include <cstddef>

#include <partita/text/number.hpp>

namespace partita::detail {
namespace {

bool is_capital(char it) { return it >= 'A' && it <= 'Z'; }
bool is_small_letter(char it) { return it >= 'a' && it <= 'z'; }
bool is_in_name_word(char it) { return is_capital(it) || is_small_letter(it) || is_digit(it); }

/// As from mkstemp: in `qZxKwe` the case changes more often than in `AppendEntries`.
bool has_random_case(std::string_view word) {
    constexpr std::size_t letters_per_change = 6;
    std::size_t changes = 0;
    for (std::size_t index = 1; index < word.size(); ++index)
        changes += is_small_letter(word[index - 1]) && is_capital(word[index]) ? 1 : 0;
    return changes != 0 && changes * letters_per_change >= word.size();
}

std::string without_numbers(std::string_view word) {
    constexpr std::string_view digits = "0123456789";
    const std::size_t number = word.find_first_of(digits);
    const std::string_view letters = word.substr(0, number);
    if (number == std::string_view::npos) return std::string(word);
    const bool is_hexadecimal = letters.find_first_not_of("abcdefABCDEF") == std::string_view::npos;
    const bool is_numbered = word.find_first_not_of(digits, number) == std::string_view::npos;
    return is_numbered && !is_hexadecimal ? std::string(letters) + "*" : "*";
}

std::string without_random_parts(std::string_view word) {
    constexpr std::string_view temporary = "tmp";
    if (word.starts_with(temporary) && word != temporary) return std::string(temporary) + "*";
    return has_random_case(word) ? "*" : without_numbers(word);
}

std::string with_each_word(std::string_view name, std::string (*replace)(std::string_view)) {
    std::string pattern;
    for (const auto* begin = name.begin(); begin != name.end();) {
        const auto* const end = std::find_if_not(begin, name.end(), is_in_name_word);
        if (begin == end) {
            pattern += *begin++;
            continue;
        }
        pattern += replace({begin, end});
        begin = end;
    }
    return pattern;
}

}  // namespace

std::string file_class_of(std::string_view name) {
    return with_each_word(name, without_random_parts);
}

std::string request_class_of(std::string_view name) {
    return with_each_word(name, without_numbers);
}

std::string service_of(const name_map& hosts, node_id id) {
    std::string host = host_name(hosts, id);
    // Nodes without a name may run different programs.
    if (host == id.name()) return host;
    const std::size_t last = host.find_last_not_of("0123456789-_");
    if (last != std::string::npos) host.erase(last + 1);
    return host;
}

}  // namespace partita::detail
