#include "project_secrets.hpp"

#include <algorithm>
#include <cctype>
#include <fstream>
#include <iterator>
#include <set>

#include <partita/text/masks.hpp>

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

bool is_secret(const project& whole, std::string_view name, const std::string& value) {
    if (value.empty()) return false;
    const auto has_value = [&](const auto& it) { return it.second == value; };
    if (!whole.around.source_text.empty())
        return !is_written_in(whole.around.source_text, name, value);
    // JSON does not show where a value has come from, so only its name or its form can tell.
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
    constexpr std::uintmax_t bytes_max = 1 << 20;
    std::error_code error;
    if (!fs::is_regular_file(file, error) || fs::file_size(file, error) > bytes_max)
        return std::nullopt;
    std::ifstream stream(file, std::ios::binary);
    std::string content(std::istreambuf_iterator<char>(stream), {});
    // Programs usually drop the end of the line.
    content.erase(content.find_last_not_of("\r\n") + 1);
    return content;
}

/// Returns the values of `secrets`, which the user has marked as such, unlike those of `configs`.
std::set<std::string> add_granted_secrets(project& whole) {
    std::set<std::string> declared;
    for (const std::string key : {"secrets", "configs"}) {
        for (const auto& [name, definition] : members_of(member(whole.root, key))) {
            const std::string variable = text_at(definition, "environment");
            if (!variable.empty() && whole.around.variable) {
                const auto value = whole.around.variable(variable);
                if (value) add_secret(whole, variable, *value);
                if (value && key == "secrets") declared.insert(*value);
            }
            if (key != "secrets" || !member(definition, "file")) continue;
            if (const auto content =
                    content_of_secret(whole.around.directory / text_at(definition, "file"))) {
                add_secret(whole, std::string(name), *content);
                declared.insert(*content);
            }
        }
    }
    return declared;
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
std::string names_of(const project& whole) {
    std::error_code ignored;
    std::string text = whole.around.directory.string() + "\n" + fs::current_path(ignored).string();
    for (const std::string key : {"services", "volumes"}) {
        for (const auto& [name, keys] : members_of(member(whole.root, key)))
            text.append("\n").append(name);
    }
    return text;
}

}  // namespace

void collect_secrets(project& whole) {
    for (const auto& [name, value] : whole.around.variables) add_secret(whole, name, value);
    std::set<std::string> declared = add_granted_secrets(whole);
    const auto named = whole.own_key ? member(*whole.own_key, "secret") : std::nullopt;
    if (named && !is_object(*named)) named->expected("names with their values");
    std::set<std::string> written;  // names whose values the source may have
    for (const auto& [name, value] : members_of(named)) {
        written.emplace(name);
        declared.insert(text_of(value));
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
    const std::string names = names_of(whole);
    const std::string ordinary = whole.around.source_text + "\n" + names;
    for (const auto& [name, value] : whole.result.secrets) {
        const bool is_written = written.contains(name) && !whole.around.source_text.empty();
        const bool is_declared = declared.contains(value);
        // Only these can have reached the words of the description.
        const bool is_in_words =
            written.contains(name) || (whole.around.variables.contains(name) &&
                                       (is_declared || value.size() >= mask_set::value_bytes_min));
        if (!whole.masks.add(name, value, is_written ? std::string_view() : ordinary) &&
            is_in_words)
            whole.word_masks.add_word(name, value);
        if (is_declared) {
            declare_secret(name, value, is_written ? names : ordinary);
        } else {
            remember_secret(name, value, ordinary);
        }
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
