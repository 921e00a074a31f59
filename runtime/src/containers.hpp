#pragma once

#include <algorithm>
#include <functional>
#include <vector>

#include <partita/runtime/ids.hpp>

namespace partita::detail {

/// std::ranges::contains of C++23.
template <typename Range, typename Value, typename Projection = std::identity>
[[nodiscard]] bool contains(const Range& range, const Value& value, Projection projection = {}) {
    return std::ranges::find(range, value, projection) != std::ranges::end(range);
}

/// Inserts the id into a sorted list, or removes it. Returns whether the list has changed.
inline bool set_listed(std::vector<node_id>& ids, node_id id, bool listed) {
    const auto it = std::ranges::lower_bound(ids, id);
    if (listed == (it != ids.end() && *it == id)) return false;
    if (listed) {
        ids.insert(it, id);
    } else {
        ids.erase(it);
    }
    return true;
}

}  // namespace partita::detail
