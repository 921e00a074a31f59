#include "project_secrets.hpp"

#include <algorithm>
#include <cctype>
#include <fstream>
#include <iterator>

#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>

namespace partita::compose {
namespace {

namespace fs = std::filesystem;

/// Whether the user has written the value next to the name, and so has published it.
bool is_written_in(std::string_view source, std::string_view name, std::string_view value) {
    std::string written;
    for (const char each : value) written.append(each == '$' ? 2 : 1, each);
    for (auto place = source.find(name); place != source.npos;
         place = source.find(name, place + 1)) {
        std::string_view rest = source.substr(place + name.size());
        const std::size_t signs = rest.find_first_not_of("\"' :=");
        if (signs != 0 && signs != rest.npos && rest.substr(signs).starts_with(written))
            return true;
    }
    return false;
}

/// JSON does not show where a value has come from, so only its name or its form can tell.
bool looks_secret(std::string_view name, std::string_view value) {
    const std::string lower = lower_case(std::string(name));
    const std::size_t host = value.find("://");
    const bool has_password = host != value.npos && value.find('@') != value.npos &&
                              value.find(':', host + 1) < value.rfind('@');
    return has_password ||
           std::ranges::any_of(words_in("pass secret token key credential auth"),
                               [&](const auto& it) { return lower.find(it) != lower.npos; });
}

bool is_secret(const project& whole, std::string_view name, const std::string& value) {
    if (value.empty()) return false;
    const auto has_value = [&](const auto& it) { return it.second == value; };
    if (!whole.around.source_text.empty())
        return !is_written_in(whole.around.source_text, name, value);
    return looks_secret(name, value) || std::ranges::any_of(whole.result.secrets, has_value);
}

/// Two services can have different values under one name. The second is then `NAME-2`.
void add_secret(project& whole, std::string name, const std::string& value) {
    constexpr std::size_t name_bytes_max = 128;
    name.resize(std::min(name.size(), name_bytes_max));
    for (char& each : name) {
        if (std::isalnum(static_cast<unsigned char>(each)) == 0 && each != '-' && each != '.')
            each = '_';
    }
    std::string unique = name;
    for (int count = 2; whole.result.secrets.try_emplace(unique, value).first->second != value;)
        unique = name + "-" + std::to_string(count++);
}

/// Nothing if the file is too large for a secret, or cannot be read.
std::optional<std::string> content_of_secret(const fs::path& file) {
    constexpr std::uintmax_t bytes_max = 64 << 10;
    std::error_code error;
    if (!fs::is_regular_file(file, error) || fs::file_size(file, error) > bytes_max)
        return std::nullopt;
    std::ifstream stream(file, std::ios::binary);
    std::string content(std::istreambuf_iterator<char>(stream), {});
    // Programs usually drop the end of the line.
    content.erase(content.find_last_not_of("\r\n") + 1);
    return content;
}

void add_granted_secrets(project& whole) {
    for (const std::string key : {"secrets", "configs"}) {
        for (const auto& [name, definition] : members_of(member(whole.root, key))) {
            const std::string variable = text_at(definition, "environment");
            if (!variable.empty() && whole.around.variable) {
                if (const auto value = whole.around.variable(variable))
                    add_secret(whole, variable, *value);
            }
            if (key != "secrets" || !member(definition, "file")) continue;
            if (const auto content =
                    content_of_secret(whole.around.directory / text_at(definition, "file")))
                add_secret(whole, std::string(name), *content);
        }
    }
}

/// A value that is just that of another variable keeps the name of that.
void add_assignments(project& whole, const std::optional<json_reader>& assignments) {
    // Two shorter values can be equal by chance.
    constexpr std::size_t telling_bytes_min = 4;
    if (!assignments || !is_object(*assignments)) return;
    for (const auto& [name, content] : assignments->members()) {
        const std::string value = content.is_null() ? "" : text_of(content);
        const bool is_known = std::ranges::any_of(
            whole.result.secrets, [&](const auto& it) { return it.second == value; });
        const bool is_telling = value.size() >= telling_bytes_min;
        if (is_secret(whole, name, value) && !(is_known && is_telling))
            add_secret(whole, std::string(name), value);
    }
}

/// Schedules and commands need these words as they are.
std::string ordinary_text_of(const project& whole) {
    std::error_code ignored;
    std::string text = whole.around.source_text + "\n" + whole.around.directory.string() + "\n" +
                       fs::current_path(ignored).string();
    for (const std::string key : {"services", "volumes"}) {
        for (const auto& [name, keys] : members_of(member(whole.root, key)))
            text.append("\n").append(name);
    }
    return text;
}

}  // namespace

void collect_secrets(project& whole) {
    for (const auto& [name, value] : whole.around.variables) add_secret(whole, name, value);
    add_granted_secrets(whole);
    const auto named = whole.own_key ? member(*whole.own_key, "secret") : std::nullopt;
    if (named && !is_object(*named)) named->expected("names with their values");
    secret_values declared;
    for (const auto& [name, value] : members_of(named)) {
        declared.emplace(name, text_of(value));
        add_secret(whole, std::string(name), text_of(value));
    }
    for (const auto& [name, keys] : whole.root["services"].members()) {
        add_assignments(whole, member(keys, "environment"));
        if (const auto build = member(keys, "build"); build && is_object(*build))
            add_assignments(whole, member(*build, "args"));
        const auto hooks = member(keys, "post_start");
        for (const json_reader& each : hooks ? elements_of(*hooks) : std::vector<json_reader>{})
            add_assignments(whole, member(each, "environment"));
    }
    const std::string ordinary = ordinary_text_of(whole);
    for (const auto& [name, value] : whole.result.secrets) {
        const bool is_declared = declared.contains(name) && !whole.around.source_text.empty();
        const std::string_view words = is_declared ? std::string_view() : ordinary;
        if (!whole.masks.add(name, value, words) && value.size() >= secret_masks::value_bytes_min &&
            (whole.around.variables.contains(name) || declared.contains(name)))
            whole.word_masks.add_word(name, value);
        remember_secret(name, value, words);
    }
}

std::string hidden_value(const project& whole, std::string_view name, const std::string& value) {
    const secret_values& all = whole.result.secrets;
    if (!is_secret(whole, name, value)) return value;
    const auto own = all.find(std::string(name));
    if (own != all.end() && own->second == value) return mark_of(name);
    const auto other = std::ranges::find(all, value, &secret_values::value_type::second);
    return other != all.end() ? mark_of(other->first) : value;
}

}  // namespace partita::compose
