#include "event_queue.hpp"

#include <algorithm>

namespace partita::detail {

void event_queue::ring::grow() {
    std::vector<entry> larger(entries_.empty() ? 64 : entries_.size() * 2);
    const std::size_t count = tail_ - head_;
    for (std::size_t index = 0; index < count; ++index)
        larger[index] = std::move(entries_[(head_ + index) & mask()]);
    entries_ = std::move(larger);
    head_ = 0;
    tail_ = count;
}

void event_queue::ring::clear() {
    for (; !empty(); pop()) front().what.message.reset();
    head_ = tail_ = 0;
}

std::uint64_t event_queue::push(time_point time, time_point now, pending&& event) {
    const moment due{time.time_since_epoch().count(), ++sequence_};
    ++live_;
    next_.reset();
    if (event.kind > pending_kind::local) return push_cancellable(due, std::move(event));
    if (time == now) {
        now_.push(due, std::move(event));
    } else if (ordered_.empty() || ordered_.back().when.at <= due.at) {
        ordered_.push(due, std::move(event));
    } else {
        return push_cancellable(due, std::move(event));
    }
    return 0;
}

std::uint64_t event_queue::push_cancellable(moment due, pending&& event) {
    if (free_.empty()) {
        free_.push_back(static_cast<std::uint32_t>(slots_.size()));
        slots_.emplace_back();
    }
    const std::uint32_t index = free_.back();
    free_.pop_back();
    slot& cell = slots_[index];
    cell.what = std::move(event);
    cell.used = true;
    heap_push({due, index, cell.generation});
    return std::uint64_t{cell.generation} << 32 | index;
}

pending event_queue::release(slot& cell, std::uint32_t index) {
    cell.used = false;
    ++cell.generation;
    free_.push_back(index);
    --live_;
    return std::move(cell.what);
}

void event_queue::cancel(std::uint64_t ticket) {
    const auto index = static_cast<std::uint32_t>(ticket);
    if (index >= slots_.size()) return;
    slot& cell = slots_[index];
    if (!cell.used || cell.generation != ticket >> 32) return;
    next_.reset();
    (void)release(cell, index);
    // The stale key stays in the heap, identified by its generation, until compaction.
    if (++cancelled_ > 64 && cancelled_ * 2 > heap_.size()) compact();
}

void event_queue::compact() {
    std::erase_if(heap_, [this](const key& item) { return stale(item); });
    for (std::size_t index = heap_.size() / 4 + 1; index-- > 0;) sift_down(index);
    cancelled_ = 0;
}

void event_queue::drop_stale() {
    while (!heap_.empty() && stale(heap_.front())) {
        heap_pop();
        if (cancelled_ > 0) --cancelled_;
    }
}

event_queue::lane event_queue::find_next_lane() {
    drop_stale();
    const moment* minimum = nullptr;
    lane source = lane::now;
    const auto offer = [&](lane candidate, const moment& due) {
        if (minimum != nullptr && !due.before(*minimum)) return;
        minimum = &due;
        source = candidate;
    };
    if (!now_.empty()) offer(lane::now, now_.front().when);
    if (!ordered_.empty()) offer(lane::ordered, ordered_.front().when);
    if (!heap_.empty()) offer(lane::heap, heap_.front().when);
    return source;
}

time_point event_queue::next_time() {
    const lane source = next_lane();
    const moment& next = source == lane::heap  ? heap_.front().when
                         : source == lane::now ? now_.front().when
                                               : ordered_.front().when;
    return time_point(duration(next.at));
}

const pending& event_queue::next() {
    const lane source = next_lane();
    return source == lane::heap ? slots_[heap_.front().slot].what
                                : (source == lane::now ? now_ : ordered_).front().what;
}

pending event_queue::pop(time_point& time) {
    const lane source = next_lane();
    next_.reset();
    if (source == lane::heap) {
        const key next = heap_.front();
        heap_pop();
        time = time_point(duration(next.when.at));
        return release(slots_[next.slot], next.slot);
    }
    ring& queue = source == lane::now ? now_ : ordered_;
    entry& next = queue.front();
    time = time_point(duration(next.when.at));
    queue.pop();
    --live_;
    return std::move(next.what);
}

bool event_queue::only_timers() const {
    return now_.empty() && ordered_.empty() && std::ranges::none_of(slots_, [](const slot& each) {
               return each.used && each.what.kind != pending_kind::timer;
           });
}

std::vector<const envelope*> event_queue::messages_to(std::uint32_t host) const {
    std::vector<std::pair<moment, const envelope*>> all;
    const auto add = [&](const moment& due, const pending& event) {
        const bool travels =
            event.kind == pending_kind::delivery || event.kind == pending_kind::laned;
        if (travels && event.host == host) all.emplace_back(due, event.message.get());
    };
    for (const ring* const each : {&now_, &ordered_}) {
        for (std::size_t index = 0; const entry* const item = each->entry_ahead(index); ++index)
            add(item->when, item->what);
    }
    for (const key& each : heap_) {
        if (!stale(each)) add(each.when, slots_[each.slot].what);
    }
    std::sort(all.begin(), all.end(),
              [](const auto& one, const auto& other) { return one.first.before(other.first); });
    std::vector<const envelope*> messages;
    for (const auto& [due, message] : all) messages.push_back(message);
    return messages;
}

void event_queue::heap_push(const key& item) {
    heap_.push_back(item);
    std::size_t index = heap_.size() - 1;
    while (index > 0) {
        const std::size_t parent = (index - 1) / 4;
        if (!item.when.before(heap_[parent].when)) break;
        heap_[index] = heap_[parent];
        index = parent;
    }
    heap_[index] = item;
}

void event_queue::heap_pop() {
    heap_.front() = heap_.back();
    heap_.pop_back();
    if (!heap_.empty()) sift_down(0);
}

void event_queue::sift_down(std::size_t index) {
    if (index >= heap_.size()) return;
    const key item = heap_[index];
    for (;;) {
        const std::size_t first = index * 4 + 1;
        if (first >= heap_.size()) break;
        std::size_t minimum = first;
        for (std::size_t child = first + 1; child < first + 4 && child < heap_.size(); ++child) {
            if (heap_[child].when.before(heap_[minimum].when)) minimum = child;
        }
        if (!heap_[minimum].when.before(item.when)) break;
        heap_[index] = heap_[minimum];
        index = minimum;
    }
    heap_[index] = item;
}

void event_queue::clear() {
    // Reset the generations: tickets are timer ids, which user code can observe.
    slots_.clear();
    free_.clear();
    now_.clear();
    ordered_.clear();
    heap_.clear();
    next_.reset();
    live_ = 0;
    cancelled_ = 0;
    sequence_ = 0;
}

}  // namespace partita::detail
