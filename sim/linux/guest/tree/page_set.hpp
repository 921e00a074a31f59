#pragma once

#include <algorithm>
#include <map>

#include "../base/abi.hpp"

namespace partita::guest::tree {

/// The pages of a file that are not holes. All arguments and results are in bytes.
class page_set {
   public:
    page_set() = default;
    page_set(const page_set&) = delete;
    page_set& operator=(const page_set&) = delete;
    ~page_set() { count(-bytes_); }

    /// From the first call on, bytes() is a part of the total, which must outlive this.
    void count_in(long& total) {
        if (total_ != nullptr) return;
        total_ = &total;
        total += bytes_;
    }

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
            count(it->first - it->second);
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
            count(first - last);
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
        count(end - start);
    }
    void count(long change) {
        bytes_ += change;
        if (total_ != nullptr) *total_ += change;
    }

    std::map<long, long> runs_;  // from start to end; no two touch
    long bytes_ = 0;
    long* total_ = nullptr;
};

}  // namespace partita::guest::tree
