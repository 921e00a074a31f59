#pragma once

#include <string>

#include "user_memory.hpp"

namespace partita::guest {

/// The buffer of a pipe or a stream socket. It holds no memory while it is empty.
class byte_queue {
   public:
    [[nodiscard]] std::size_t size() const { return bytes_.size() - start_; }
    [[nodiscard]] bool empty() const { return size() == 0; }
    /// Valid until the next change.
    [[nodiscard]] std::string_view view() const { return std::string_view(bytes_).substr(start_); }

    void append(std::string_view bytes) { bytes_.append(bytes); }
    /// Appends at most `limit` bytes of the buffer. Returns their number.
    long append(io_buffer&, std::size_t limit);
    /// Moves bytes into the buffer until it is full. Returns their number.
    long move_to(io_buffer&);
    /// Requires: `count` is at most size().
    void drop(std::size_t count);
    /// The same from the end.
    void drop_last(std::size_t count) { bytes_.resize(bytes_.size() - count); }

   private:
    std::string bytes_;
    std::size_t start_ = 0;
};

}  // namespace partita::guest
