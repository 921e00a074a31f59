#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace partita::detail {

/// A FIFO queue in a ring buffer whose capacity is a power of two. It does not allocate until the
/// first push. A removed element is destroyed only when its cell is reused.
template <typename T>
class ring {
   public:
    ring() = default;
    ring(ring&&) noexcept = default;
    ring& operator=(ring&&) noexcept = default;
    /// Copying takes time in proportion to the size, not the capacity.
    ring(const ring& other) { *this = other; }
    ring& operator=(const ring& other) {
        if (this == &other) return *this;
        head_ = tail_ = 0;
        for (std::size_t index = 0; index < other.size(); ++index) push(T(other[index]));
        return *this;
    }

    [[nodiscard]] bool empty() const { return head_ == tail_; }
    [[nodiscard]] std::size_t size() const { return tail_ - head_; }
    [[nodiscard]] const T& operator[](std::size_t index) const {
        return cells_[(head_ + index) & mask()];
    }
    [[nodiscard]] T& front() { return cells_[head_ & mask()]; }
    [[nodiscard]] T& back() { return cells_[(tail_ - 1) & mask()]; }

    void push(T&& item) {
        if (size() == cells_.size()) grow();
        cells_[tail_++ & mask()] = std::move(item);
    }
    void pop() { ++head_; }
    void drop_back() { --tail_; }
    /// Destroys the elements but keeps the capacity.
    void clear() {
        for (; !empty(); pop()) front() = T{};
        head_ = tail_ = 0;
    }

   private:
    [[nodiscard]] std::size_t mask() const { return cells_.size() - 1; }
    [[gnu::noinline]] void grow() {
        std::vector<T> larger(std::max<std::size_t>(cells_.size() * 2, 4));
        for (std::size_t index = 0; index < size(); ++index)
            larger[index] = std::move(cells_[(head_ + index) & mask()]);
        tail_ = size();
        head_ = 0;
        cells_ = std::move(larger);
    }

    std::vector<T> cells_;
    std::size_t head_ = 0;
    std::size_t tail_ = 0;
};

}  // namespace partita::detail
