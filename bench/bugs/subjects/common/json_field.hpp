#pragma once

#include <string>

/// The number or plain word that a flat JSON object has under this key; empty if it has none.
inline std::string json_field(const std::string& object, const std::string& key) {
    const std::string label = '"' + key + "\":";
    const std::size_t position = object.find(label);
    if (position == std::string::npos) return "";
    const std::size_t start = object.find_first_not_of("\" ", position + label.size());
    return object.substr(start, object.find_first_of("\",}", start) - start);
}
