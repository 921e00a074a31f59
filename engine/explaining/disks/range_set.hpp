#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include <partita/runtime/file_log.hpp>

namespace partita::engine {

/// A set of bytes of a file.
class range_set {
   public:
    void add(file_range range) {
        if (range.begin >= range.end) return;
        auto it = begins_.lower_bound(range.begin);
        for (; it != begins_.end() && it->second <= range.end; it = begins_.erase(it))
            range = {std::min(range.begin, it->second), std::max(range.end, it->first)};
        begins_.emplace_hint(it, range.end, range.begin);
    }

    /// The parts of the range that are not in the set, in ascending order.
    [[nodiscard]] std::vector<file_range> gaps_in(file_range range) const {
        std::vector<file_range> gaps;
        for (auto it = begins_.upper_bound(range.begin);
             it != begins_.end() && it->second < range.end; ++it) {
            if (range.begin < it->second) gaps.push_back({range.begin, it->second});
            range.begin = it->first;
        }
        if (range.begin < range.end) gaps.push_back(range);
        return gaps;
    }

    [[nodiscard]] bool overlaps(file_range range) const {
        const auto it = begins_.upper_bound(range.begin);
        return range.begin < range.end && it != begins_.end() && it->second < range.end;
    }

    [[nodiscard]] std::vector<file_range> ranges() const {
        std::vector<file_range> all;
        all.reserve(begins_.size());
        for (const auto& [end, begin] : begins_) all.push_back({begin, end});
        return all;
    }

   private:
    std::map<std::uint64_t, std::uint64_t> begins_;  // by end; no two ranges touch
};

[[nodiscard]] inline range_set set_of(const std::vector<file_range>& ranges) {
    range_set set;
    for (const file_range each : ranges) set.add(each);
    return set;
}

/// Requires: the ranges do not overlap.
[[nodiscard]] inline std::uint64_t bytes_in(const std::vector<file_range>& ranges) {
    std::uint64_t count = 0;
    for (const file_range each : ranges) count += each.size();
    return count;
}

}  // namespace partita::engine
