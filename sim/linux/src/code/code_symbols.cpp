// The names of functions in executable files.

#include <cxxabi.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <cstring>

#include "code_file.hpp"

namespace partita::detail {
namespace {

/// Removes the types of the result, the template arguments and the parameters.
std::string without_types(std::string_view name) {
    constexpr std::string_view operator_word = "operator";
    std::string text;
    int depth = 0;
    for (std::size_t index = 0; index < name.size(); ++index) {
        const char each = name[index];
        if (depth == 0 && text.ends_with(operator_word)) {
            // Its own name may contain brackets or a blank.
            const std::size_t end = std::min(name.find('(', index + 1), name.size());
            text += '.';
            index = end - 1;
        } else if (std::strchr("(<[", each) != nullptr) {
            ++depth;
        } else if (std::strchr(")>]", each) != nullptr) {
            depth = std::max(depth - 1, 0);
        } else if (depth == 0 && each == ' ' && !name.substr(index).starts_with(" const") &&
                   !name.substr(index).starts_with(" [") && !name.substr(index).starts_with(" &")) {
            text.clear();
        } else if (depth == 0 && each == ' ') {
            index = std::min(name.find_first_of(":[", index), name.size()) - 1;
        } else if (depth == 0 && std::strchr("{}#", each) == nullptr) {
            text += each;
        }
    }
    return text.starts_with("::") ? text.substr(2) : text;
}

/// A compiler inlines a lambda into a template of the standard library, whose name says nothing. So
/// this returns the function that contains the lambda, if the name mentions one.
std::optional<std::string> owner_of_lambda(std::string_view name) {
    const std::size_t end = name.find("::{lambda");
    if (end == name.npos || !without_types(name).starts_with("std::")) return std::nullopt;
    std::size_t start = end;
    for (int depth = 0; start > 0; --start) {
        const char each = name[start - 1];
        if (each == ')' || each == '>') ++depth;
        if ((each == '(' || each == '<') && depth-- == 0) break;
        if (each == ',' && depth == 0) break;
    }
    return without_types(name.substr(start, end - start)) + "::lambda";
}

}  // namespace

std::string function_word(std::string_view symbol) {
    constexpr std::size_t bytes_max = 160;
    std::string word(symbol.substr(0, symbol.find('@')));
    if (word.starts_with("_Z")) {
        int status = 0;
        const std::unique_ptr<char, void (*)(void*)> name(
            abi::__cxa_demangle(word.c_str(), nullptr, nullptr, &status), std::free);
        if (name) word = owner_of_lambda(name.get()).value_or(without_types(name.get()));
    }
    std::ranges::replace_if(
        word,
        [](char it) { return it <= ' ' || it > '~' || std::strchr("\"#{},+~=", it) != nullptr; },
        '_');
    return word.substr(0, bytes_max);
}

std::string offset_text(std::uint64_t offset) {
    constexpr int base = 16;
    std::array<char, 2 * sizeof offset> digits{};
    return "0x" + std::string(digits.data(),
                              std::to_chars(digits.begin(), digits.end(), offset, base).ptr);
}

std::optional<std::pair<std::string_view, std::uint64_t>> split_place(std::string_view place) {
    constexpr std::string_view mark = "+0x";
    constexpr int base = 16;
    const std::size_t position = place.rfind(mark);
    if (position == place.npos) return std::nullopt;
    std::uint64_t offset = 0;
    const char* const end = place.data() + place.size();
    const auto [rest, error] =
        std::from_chars(place.data() + position + mark.size(), end, offset, base);
    if (error != std::errc{} || rest != end) return std::nullopt;
    return std::pair(place.substr(0, position), offset);
}

}  // namespace partita::detail
