#include "tcp_buffers.hpp"

#include <algorithm>
#include <utility>

#include <partita/text/assert.hpp>

namespace partita::detail::tcp {

void send_buffer::append(std::string_view bytes, bool is_cut) {
    PARTITA_ASSERT(!bytes.empty());
    bytes_ += bytes;
    pieces_.push_back({end(), is_cut});
}

void send_buffer::discard_before(position limit) {
    PARTITA_ASSERT(start_ <= limit && limit <= end());
    discarded_ += limit - std::exchange(start_, limit);
    while (!pieces_.empty() && pieces_.front().end <= limit) pieces_.pop_front();
    // Moving the rest costs no more than appending the discarded bytes did.
    if (2 * discarded_ < bytes_.size()) return;
    bytes_.erase(0, std::exchange(discarded_, 0));
    if (bytes_.empty() && bytes_.capacity() > segment_bytes) bytes_.shrink_to_fit();
}

void send_buffer::discard_from(position limit) {
    PARTITA_ASSERT(start_ <= limit && limit <= end());
    bytes_.resize(discarded_ + (limit - start_));
    while (!pieces_.empty() && pieces_.back().end >= limit) pieces_.pop_back();
    if (limit > start_) pieces_.push_back({limit, false});
}

std::uint64_t send_buffer::whole_pieces(position from, std::uint64_t bytes_max, bool joins) const {
    PARTITA_ASSERT(start_ <= from && from < end());
    std::uint64_t bytes = 0;
    auto it = std::ranges::upper_bound(pieces_, from, {}, &piece::end);
    for (; it != pieces_.end() && it->end - from <= bytes_max; ++it) {
        bytes = it->end - from;
        if (!joins || it->is_cut) break;
    }
    return bytes;
}

position send_buffer::end_of_write(position limit) const {
    if (limit <= start_) return limit;
    auto it = std::ranges::lower_bound(pieces_, limit, {}, &piece::end);
    while (it != pieces_.end() && it->is_cut) ++it;
    return it == pieces_.end() ? limit : it->end;
}

std::string send_buffer::copy(position from, std::uint64_t bytes) const {
    PARTITA_ASSERT(start_ <= from && from + bytes <= end());
    return bytes_.substr(discarded_ + (from - start_), bytes);
}

void receive_buffer::insert(position from, std::string bytes) {
    const position end = from + bytes.size();
    if (end <= next_ || end > offered_end_ || end > finish_) return;
    std::string& stored = early_[from];
    if (bytes.size() > stored.size()) stored = std::move(bytes);
    append_early_data();
}

void receive_buffer::finish_at(position end) {
    if (finish_ != unknown || end < next_) return;
    finish_ = end;
    append_early_data();
}

void receive_buffer::append_early_data() {
    for (; !early_.empty() && early_.begin()->first <= next_; early_.erase(early_.begin())) {
        auto& [from, bytes] = *early_.begin();
        if (from + bytes.size() <= next_) continue;
        bytes.erase(0, next_ - from);
        next_ += bytes.size();
        ordered_ = ordered_.empty() ? std::move(bytes) : std::move(ordered_) + bytes;
    }
    if (next_ == finish_) ++next_;
}

std::string receive_buffer::take(position limit) {
    const position end = std::min(next_, finish_);
    if (limit >= end) return std::exchange(ordered_, {});
    const std::size_t withheld = std::min<std::size_t>(end - limit, ordered_.size());
    std::string bytes = ordered_.substr(0, ordered_.size() - withheld);
    ordered_.erase(0, bytes.size());
    return bytes;
}

void receive_buffer::consume(std::uint64_t bytes, std::uint64_t capacity) {
    consumed_ += bytes;
    capacity_ = capacity;
}

std::uint64_t receive_buffer::offer_window() {
    offered_end_ = std::max({offered_end_, consumed_ + capacity_, next_});
    return offered_end_ - next_;
}

bool receive_buffer::owes_window() const {
    if (is_finished() || consumed_ + capacity_ <= offered_end_) return false;
    const std::uint64_t offered = offered_end_ - next_;
    const std::uint64_t available = consumed_ + capacity_ - next_;
    // Linux announces a window that has doubled, and none that is smaller than a segment.
    return offered < segment_bytes ? available >= std::min(segment_bytes, capacity_)
                                   : available >= 2 * offered;
}

}  // namespace partita::detail::tcp
