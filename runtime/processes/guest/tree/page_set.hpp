#pragma once

#include <algorithm>
#include <map>

#include "../base/abi.hpp"

namespace partita::guest::tree {

/// The pages of a file that are not holes. All arguments and results are in bytes.
class page_set {
   public:
    /// Adds the pages that the range touches.
    void add(long start, long end) {
        if (start >= end) return;
        start &= -page_bytes;
        end = whole_pages(end);
        auto it = runs_.upper_bound(start);
        if (it != runs_.begin() && std::prev(it)->second >= start) --it;
        if (it != runs_.end() && it->first <= start && it->second >= end) return;
        for (; it != runs_.end() && it->first <= end; it = runs_.erase(it)) {
            start = std::min(start, it->first);
            end = std::max(end, it->second);
            bytes_ -= it->second - it->first;
        }
        insert(start, end);
    }

    /// Removes the pages that the range covers completely.
    void remove(long start, long end) {
        start = whole_pages(start);
        end &= -page_bytes;
        if (start >= end) return;
        auto it = run_after(start);
        while (it != runs_.end() && it->first < end) {
            const auto [first, last] = *it;
            it = runs_.erase(it);
            bytes_ -= last - first;
            if (first < start) insert(first, start);
            if (last > end) insert(end, last);
        }
    }

    [[nodiscard]] long bytes() const { return bytes_; }
    /// Returns `never` if only a hole follows.
    [[nodiscard]] long next_data(long offset) const {
        const auto it = run_after(offset);
        return it == runs_.end() ? never : std::max(offset, it->first);
    }
    [[nodiscard]] long next_hole(long offset) const {
        const auto it = run_after(offset);
        return it != runs_.end() && it->first <= offset ? it->second : offset;
    }

   private:
    /// The first run that ends after the offset.
    [[nodiscard]] std::map<long, long>::const_iterator run_after(long offset) const {
        const auto it = runs_.upper_bound(offset);
        return it != runs_.begin() && std::prev(it)->second > offset ? std::prev(it) : it;
    }
    void insert(long start, long end) {
        runs_.emplace(start, end);
        bytes_ += end - start;
    }

    std::map<long, long> runs_;  // from start to end; no two touch
    long bytes_ = 0;
};

}  // namespace partita::guest::tree
