#include "values.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include <partita/text/duration.hpp>

namespace partita::compose {

std::optional<json_reader> member(const json_reader& object, std::string_view key) {
    if (object.is_null() || !object.has(key) || object[key].is_null()) return std::nullopt;
    return object[key];
}

member_list members_of(const std::optional<json_reader>& object) {
    return !object || object->is_null() ? member_list{} : object->members();
}

bool is_object(const json_reader& value) {
    return std::holds_alternative<json_value::object>(value.value().is);
}

std::vector<json_reader> elements_of(const json_reader& value) {
    if (value.is_null()) return {};
    if (std::holds_alternative<json_value::list>(value.value().is)) return value.items();
    return {value};
}

std::string text_of(const json_reader& value) {
    const auto& content = value.value().is;
    if (const auto* const flag = std::get_if<bool>(&content)) return *flag ? "true" : "false";
    if (const auto* const number = std::get_if<std::int64_t>(&content))
        return std::to_string(*number);
    if (const auto* const number = std::get_if<std::uint64_t>(&content))
        return std::to_string(*number);
    if (const auto* const number = std::get_if<json_digits>(&content)) return number->text;
    std::string text;
    for (std::string_view rest = value.text(); !rest.empty();
         rest.remove_prefix(rest.starts_with("$$") ? 2 : 1))
        text += rest.front();
    if (text.find('\0') != std::string::npos) value.expected("a text without a null byte");
    return text;
}

std::string text_at(const json_reader& object, std::string_view key) {
    const auto value = member(object, key);
    return value ? text_of(*value) : "";
}

word_list texts_of(const json_reader& value) {
    word_list texts;
    for (const json_reader& each : elements_of(value)) texts.push_back(text_of(each));
    return texts;
}

bool is_set(const json_reader& object, std::string_view key) {
    return text_at(object, key) == "true";
}

std::string duration_of(const json_reader& value) {
    constexpr std::uint64_t nanoseconds_max = 1'000 * duration_units.back().size;
    std::string text = text_of(value);
    if (const std::size_t micro = text.find("\u00b5"); micro != std::string::npos)
        text.replace(micro, std::string_view("\u00b5").size(), "u");
    std::chrono::nanoseconds total{0};
    for (std::string_view rest = text == "0" ? std::string_view() : text; !rest.empty();) {
        // Each part ends with the letters of its unit.
        const std::size_t unit = rest.find_first_not_of("0123456789.");
        std::string_view part = rest.substr(0, rest.find_first_of("0123456789", unit));
        rest.remove_prefix(part.size());
        const auto time = take_quantity(part, duration_units, nanoseconds_max);
        if (!time || !part.empty() || total.count() > INT64_MAX / 2)
            value.expected("a duration such as 1m30s");
        total += std::chrono::nanoseconds(*time);
    }
    return to_text(total);
}

std::string mode_of(const json_reader& value) {
    constexpr int octal = 8;
    if (!std::holds_alternative<std::int64_t>(value.value().is)) return text_of(value);
    std::array<char, 24> digits{};
    return {digits.data(),
            std::to_chars(digits.data(), digits.data() + digits.size(), value.count(), octal).ptr};
}

std::string portable_path(const std::string& path, const std::filesystem::path& directory) {
    const std::filesystem::path file = std::filesystem::path(path).lexically_normal();
    const auto common = std::ranges::mismatch(file, directory).in1;
    const bool is_near =
        file.is_absolute() && (std::distance(file.begin(), common) > 1 || directory == "/");
    const std::string text = is_near ? file.lexically_relative(directory) : file;
    // Otherwise it could look like an option.
    return text.starts_with('/') || text.starts_with('.') ? text : "./" + text;
}

}  // namespace partita::compose
