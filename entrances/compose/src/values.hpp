#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/text/json.hpp>

/// Reads the values of Compose's JSON. On a wrong type, these throw json_refusal.
namespace partita::compose {

using word_list = std::vector<std::string>;
using member_list = std::vector<std::pair<std::string_view, json_reader>>;

/// Nothing if the key is missing or null, or if the object is null.
[[nodiscard]] std::optional<json_reader> member(const json_reader& object, std::string_view key);
/// None for null.
[[nodiscard]] member_list members_of(const std::optional<json_reader>& object);
[[nodiscard]] bool is_object(const json_reader&);
/// The elements of a list, or else the value itself.
[[nodiscard]] std::vector<json_reader> elements_of(const json_reader&);

/// A text, a number or a Boolean value. Undoes the `$$` that Compose writes for `$`.
[[nodiscard]] std::string text_of(const json_reader&);
/// Empty if the key is missing.
[[nodiscard]] std::string text_at(const json_reader& object, std::string_view key);
/// Of each element.
[[nodiscard]] word_list texts_of(const json_reader&);
[[nodiscard]] bool is_set(const json_reader& object, std::string_view key);

/// From Go's `1m30s` to the form of a cluster file.
[[nodiscard]] std::string duration_of(const json_reader&);
/// A mode of a file in octal digits.
[[nodiscard]] std::string mode_of(const json_reader&);
/// Relative to the directory, unless the two have only the root in common. So a copy of the project
/// has the same cluster file.
[[nodiscard]] std::string portable_path(const std::string& path,
                                        const std::filesystem::path& directory);

}  // namespace partita::compose
