#pragma once

#include <algorithm>

namespace partita::common {

template <typename Range, typename Value>
[[nodiscard]] bool contains(const Range& range, const Value& value) {
    return std::find(range.begin(), range.end(), value) != range.end();
}

/// Returns a pointer to the value of `key`, or null if the map has none.
template <typename Map>
[[nodiscard]] auto* lookup(Map& map, const typename Map::key_type& key) {
    const auto found = map.find(key);
    return found == map.end() ? nullptr : &found->second;
}

/// Returns the value of `key`, or a default value if the map has none.
template <typename Map, typename Key = typename Map::key_type>
[[nodiscard]] const auto& at_or_default(const Map& map, const Key& key) {
    static const typename Map::mapped_type absent{};
    const auto found = map.find(key);
    return found == map.end() ? absent : found->second;
}

}  // namespace partita::common
