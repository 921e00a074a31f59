#include "uring.hpp"

#include <algorithm>

#include "../files/event_files.hpp"
#include "../host/link.hpp"
#include "uring_request.hpp"

namespace partita::guest::async {
namespace {

/// The start of a ring's memory. The completions follow, then the indices of the submissions, and
/// on a new page the submissions themselves.
struct alignas(sizeof(io_uring_sqe)) uring_header {
    unsigned submission_head = 0;
    unsigned submission_tail = 0;
    unsigned completion_head = 0;
    unsigned completion_tail = 0;
    unsigned submission_mask = 0;
    unsigned completion_mask = 0;
    unsigned submission_entries = 0;
    unsigned completion_entries = 0;
    unsigned dropped_entries = 0;
    unsigned submission_flags = 0;
    unsigned completion_flags = 0;
    unsigned lost_completions = 0;
};

}  // namespace

uring::uring(io_uring_params& parameters)
    : description(own_kind),
      setup_flags(parameters.flags),
      submission_entries(parameters.sq_entries),
      completion_entries(parameters.cq_entries),
      indices_offset_(sizeof(uring_header) + completion_entries * sizeof(io_uring_cqe)),
      entries_offset_(as<std::size_t>(
          whole_pages(as<long>(indices_offset_ + submission_entries * sizeof(unsigned))))),
      memory_(whole_pages(as<long>(entries_offset_ + submission_entries * sizeof(io_uring_sqe)))) {
    memory_.store(0, uring_header{.submission_mask = submission_entries - 1,
                                  .completion_mask = completion_entries - 1,
                                  .submission_entries = submission_entries,
                                  .completion_entries = completion_entries});
    store_flags();
    io_sqring_offsets& in = parameters.sq_off = {};
    in.head = offsetof(uring_header, submission_head);
    in.tail = offsetof(uring_header, submission_tail);
    in.ring_mask = offsetof(uring_header, submission_mask);
    in.ring_entries = offsetof(uring_header, submission_entries);
    in.flags = offsetof(uring_header, submission_flags);
    in.dropped = offsetof(uring_header, dropped_entries);
    in.array = as<unsigned>(indices_offset_);
    io_cqring_offsets& out = parameters.cq_off = {};
    out.head = offsetof(uring_header, completion_head);
    out.tail = offsetof(uring_header, completion_tail);
    out.ring_mask = offsetof(uring_header, completion_mask);
    out.ring_entries = offsetof(uring_header, completion_entries);
    out.overflow = offsetof(uring_header, lost_completions);
    out.cqes = sizeof(uring_header);
    out.flags = offsetof(uring_header, completion_flags);
}

uring::~uring() {
    for (const std::shared_ptr<uring_request>& each : requests()) each->cancel();
}

unsigned uring::events() {
    return (unread_completions() != 0 || has_overflow() ? readable : 0) |
           (unsubmitted_entries() != submission_entries ? writable : 0);
}

long uring::map(map_request request) {
    auto bytes_max = as<long>(entries_offset_);
    if (request.offset == IORING_OFF_SQES) {
        request.offset = bytes_max;
        bytes_max = whole_pages(as<long>(submission_entries * sizeof(io_uring_sqe)));
    } else if (request.offset == IORING_OFF_SQ_RING || request.offset == IORING_OFF_CQ_RING) {
        request.offset = 0;
    } else {
        return -EINVAL;
    }
    if (request.bytes > bytes_max) return -EINVAL;
    // Linux maps the ring's own pages for MAP_PRIVATE too.
    request.flags = (request.flags & ~MAP_TYPE) | MAP_SHARED;
    request.source = memory_.source(link_text(), shared_from_this());
    return this_process().memory->map(request);
}

/// The thread of IORING_SETUP_SQPOLL is always asleep, so a program wakes it for each submission.
void uring::store_flags() {
    memory_.store(offsetof(uring_header, submission_flags),
                  (has(setup_flags, IORING_SETUP_SQPOLL) ? IORING_SQ_NEED_WAKEUP : 0) |
                      (has_overflow() ? IORING_SQ_CQ_OVERFLOW : 0));
}

// ---- submissions ----

unsigned uring::unsubmitted_entries() const {
    const auto tail = memory_.load<unsigned>(offsetof(uring_header, submission_tail));
    return std::min(tail - submission_head_, submission_entries);
}

/// Fails if the program has queued an invalid index, which is dropped.
result<io_uring_sqe> uring::take_entry() {
    const unsigned position = submission_head_++ % submission_entries;
    const auto index = memory_.load<unsigned>(indices_offset_ + position * sizeof(unsigned));
    if (index < submission_entries)
        return memory_.load<io_uring_sqe>(entries_offset_ + index * sizeof(io_uring_sqe));
    memory_.store(offsetof(uring_header, dropped_entries), ++dropped_entries_);
    return -EINVAL;
}

unsigned uring::submit(unsigned count_max) {
    count_max = std::min(count_max, unsubmitted_entries());
    if (count_max == 0) return 0;
    is_submitting_ = true;
    chain linked;
    unsigned count = 0;
    while (count < count_max) {
        result<io_uring_sqe> entry = take_entry();
        if (!entry.ok()) break;
        ++count;
        const std::shared_ptr<uring_request> request = make_request(
            {*this, *entry, next_sequence_++}, linked.empty() ? nullptr : linked.back().get());
        requests_.emplace(request->sequence, request);
        keys_.emplace(entry->user_data, request->sequence);
        linked.push_back(request);
        if (has(entry->flags, IOSQE_IO_LINK | IOSQE_IO_HARDLINK)) continue;
        start_chain(std::exchange(linked, {}));
        if (request->is_malformed() && !has(setup_flags, IORING_SETUP_SUBMIT_ALL)) break;
    }
    if (!linked.empty()) start_chain(linked);
    is_submitting_ = false;
    memory_.store(offsetof(uring_header, submission_head), submission_head_);
    waiters.wake(writable);
    return count;
}

void uring::start_chain(const chain& members) {
    if (std::ranges::any_of(members, &uring_request::is_malformed)) {
        for (const std::shared_ptr<uring_request>& each : members) each->reject();
        return;
    }
    uring_request& first = *members.front();
    first.link(members);
    const deferred_chain next{first.sequence, members.back()->sequence + 1,
                              std::ranges::any_of(members, [](auto& it) {
                                  return has(it->entry.flags, IOSQE_IO_DRAIN);
                              })};
    if (deferred_.empty() && admit(next)) return first.start_now();
    deferred_.push_back(next);
}

bool uring::admit(const deferred_chain& next) {
    if (requests_.begin()->first < (next.drains ? next.first : drain_end_)) return false;
    if (next.drains) drain_end_ = next.end;
    return true;
}

void uring::remove(const uring_request& request) {
    keys_.erase({request.entry.user_data, request.sequence});
    requests_.erase(request.sequence);
    for (; !deferred_.empty(); deferred_.pop_front()) {
        const auto first = requests_.find(deferred_.front().first);
        if (first == requests_.end()) continue;  // its process has ended
        if (!admit(deferred_.front())) return;
        first->second->start_soon();
    }
}

std::vector<std::shared_ptr<uring_request>> uring::requests() const {
    chain all;
    all.reserve(requests_.size());
    for (const auto& [sequence, each] : requests_) all.push_back(each);
    return all;
}

std::vector<std::shared_ptr<uring_request>> uring::find(std::uint64_t user_data) const {
    chain matches;
    for (auto it = keys_.lower_bound({user_data, 0}); it != keys_.end() && it->first == user_data;
         ++it) {
        const std::shared_ptr<uring_request>& request = requests_.find(it->second)->second;
        if (request->has_started()) matches.push_back(request);
    }
    return matches;
}

void uring::set_user_data(uring_request& request, std::uint64_t user_data) {
    keys_.erase({request.entry.user_data, request.sequence});
    request.entry.user_data = user_data;
    keys_.emplace(user_data, request.sequence);
}

// ---- completions ----

unsigned uring::unread_completions() const {
    const auto head = memory_.load<unsigned>(offsetof(uring_header, completion_head));
    return std::min(completion_tail_ - head, completion_entries);
}

bool uring::append(const io_uring_cqe& completion) {
    if (unread_completions() == completion_entries) return false;
    const unsigned position = completion_tail_++ % completion_entries;
    memory_.store(sizeof(uring_header) + position * sizeof completion, completion);
    memory_.store(offsetof(uring_header, completion_tail), completion_tail_);
    return true;
}

void uring::post(const io_uring_cqe& completion) {
    ++completions;
    if (has_overflow() || !append(completion)) {
        constexpr std::size_t overflow_max = 1'000'000;
        if (overflow_.size() == overflow_max)
            reach_limit("ring limit: a program has left 1,000,000 completions unread");
        overflow_.push_back(completion);
        store_flags();
    }
    announce_completions();
}

void uring::flush_overflow() {
    const std::size_t count = overflow_.size();
    while (has_overflow() && append(overflow_.front())) overflow_.pop_front();
    if (overflow_.size() == count) return;
    store_flags();
    announce_completions();
}

void uring::announce_completions() {
    notify(readable);
    if (!counter || (counts_only_late_completions && is_submitting_)) return;
    const auto options = memory_.load<unsigned>(offsetof(uring_header, completion_flags));
    if (!has(options, IORING_CQ_EVENTFD_DISABLED))
        static_cast<event_counter&>(*counter).increment();
}

}  // namespace partita::guest::async
