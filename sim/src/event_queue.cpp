#include "event_queue.hpp"

#include <algorithm>

namespace partita::detail {

std::uint64_t event_queue::push(time_point time, time_point now, pending&& event) {
    const moment due{time.time_since_epoch().count(), ++sequence_};
    ++live_;
    next_.reset();
    const bool is_message = event.kind <= pending_kind::local;
    if (!is_message) return push_cancellable(due, std::move(event));
    if (time == now) {
        now_.push({due, std::move(event)});
    } else if (ordered_.empty() || ordered_.back().due.time_ns <= due.time_ns) {
        ordered_.push({due, std::move(event)});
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
    cell.event = std::move(event);
    cell.used = true;
    heap_push({due, index, cell.generation});
    return std::uint64_t{cell.generation} << 32 | index;
}

pending event_queue::release(slot& cell, std::uint32_t index) {
    cell.used = false;
    ++cell.generation;
    free_.push_back(index);
    --live_;
    return std::move(cell.event);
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

event_queue::container event_queue::find_next_container() {
    while (!heap_.empty() && stale(heap_.front())) {
        heap_pop();
        if (cancelled_ > 0) --cancelled_;
    }
    const moment* minimum = nullptr;
    container source = container::now;
    const auto offer = [&](container candidate, const moment& due) {
        if (minimum != nullptr && !due.before(*minimum)) return;
        minimum = &due;
        source = candidate;
    };
    if (!now_.empty()) offer(container::now, now_.front().due);
    if (!ordered_.empty()) offer(container::ordered, ordered_.front().due);
    if (!heap_.empty()) offer(container::heap, heap_.front().due);
    return source;
}

time_point event_queue::next_time() {
    const container source = next_container();
    const moment& next = source == container::heap  ? heap_.front().due
                         : source == container::now ? now_.front().due
                                                    : ordered_.front().due;
    return time_point(duration(next.time_ns));
}

const pending& event_queue::next() {
    const container source = next_container();
    return source == container::heap ? slots_[heap_.front().slot].event
                                     : (source == container::now ? now_ : ordered_).front().event;
}

pending event_queue::pop(time_point& time) {
    const container source = next_container();
    next_.reset();
    if (source == container::heap) {
        const key next = heap_.front();
        heap_pop();
        time = time_point(duration(next.due.time_ns));
        return release(slots_[next.slot], next.slot);
    }
    ring<entry>& queue = source == container::now ? now_ : ordered_;
    entry& next = queue.front();
    time = time_point(duration(next.due.time_ns));
    queue.pop();
    --live_;
    return std::move(next.event);
}

bool event_queue::only_timers() const {
    return now_.empty() && ordered_.empty() && std::ranges::none_of(slots_, [](const slot& each) {
               return each.used && each.event.kind != pending_kind::timer;
           });
}

std::vector<const envelope*> event_queue::messages_to(std::uint32_t host) const {
    std::vector<std::pair<moment, const envelope*>> all;
    const auto add = [&](const moment& due, const pending& event) {
        const bool is_in_flight =
            event.kind == pending_kind::delivery || event.kind == pending_kind::lane_delivery;
        if (is_in_flight && event.host == host) all.emplace_back(due, event.message.get());
    };
    for (const ring<entry>* const each : {&now_, &ordered_}) {
        for (std::size_t index = 0; index < each->size(); ++index)
            add((*each)[index].due, (*each)[index].event);
    }
    for (const key& each : heap_) {
        if (!stale(each)) add(each.due, slots_[each.slot].event);
    }
    std::sort(all.begin(), all.end(),
              [](const auto& one, const auto& other) { return one.first.before(other.first); });
    std::vector<const envelope*> messages;
    messages.reserve(all.size());
    for (const auto& [due, message] : all) messages.push_back(message);
    return messages;
}

void event_queue::heap_push(const key& item) {
    heap_.push_back(item);
    std::size_t index = heap_.size() - 1;
    while (index > 0) {
        const std::size_t parent = (index - 1) / 4;
        if (!item.due.before(heap_[parent].due)) break;
        heap_[index] = heap_[parent];
        index = parent;
    }
    heap_[index] = item;
}

void event_queue::heap_pop() {
    heap_.front() = heap_.back();
    heap_.pop_back();
    sift_down(0);
}

void event_queue::sift_down(std::size_t index) {
    if (index >= heap_.size()) return;
    const key item = heap_[index];
    for (;;) {
        const std::size_t first = index * 4 + 1;
        if (first >= heap_.size()) break;
        std::size_t minimum = first;
        for (std::size_t child = first + 1; child < first + 4 && child < heap_.size(); ++child) {
            if (heap_[child].due.before(heap_[minimum].due)) minimum = child;
        }
        if (!heap_[minimum].due.before(item.due)) break;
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
