#include "byte_queue.hpp"

#include <algorithm>

namespace partita::guest {

long byte_queue::append(io_buffer& source, std::size_t limit) {
    const std::size_t end = bytes_.size();
    bytes_.resize(end + std::min(limit, source.remaining()));
    const long count = source.drain(std::span(bytes_).subspan(end));
    bytes_.resize(end + as<std::size_t>(std::max(count, 0L)));
    return count;
}

long byte_queue::move_to(io_buffer& target) {
    const long count = TRY(target.fill(view()));
    drop(as<std::size_t>(count));
    return count;
}

void byte_queue::drop(std::size_t count) {
    GUEST_ASSERT(count <= size());
    start_ += count;
    // Moving the rest only when it is the smaller half keeps the cost per byte constant.
    if (start_ < size()) return;
    std::string(view()).swap(bytes_);
    start_ = 0;
}

}  // namespace partita::guest
