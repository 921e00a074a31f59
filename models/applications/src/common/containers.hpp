#pragma once

#include <algorithm>
#include <set>
#include <vector>

namespace partita::common {

template <typename Range, typename Value>
[[nodiscard]] bool contains(const Range& range, const Value& value) {
    return std::find(range.begin(), range.end(), value) != range.end();
}

/// Returns the index of the first element equal to `value`, or the size if there is none.
template <typename Range, typename Value>
[[nodiscard]] std::size_t index_of(const Range& range, const Value& value) {
    return static_cast<std::size_t>(std::find(range.begin(), range.end(), value) - range.begin());
}

/// Returns a copy of a set or vector without `value`.
template <typename Container>
[[nodiscard]] Container without(Container all, const typename Container::value_type& value) {
    std::erase_if(all, [&](const auto& each) { return each == value; });
    return all;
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
