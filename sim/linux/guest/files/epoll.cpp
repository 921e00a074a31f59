#include "epoll.hpp"

#include <algorithm>

namespace partita::guest {
namespace {

constexpr unsigned unmaskable_events = EPOLLERR | EPOLLHUP;

}  // namespace

void epoll_set::interest::on_wake(unsigned changed) {
    if (!is_armed || !has(changed, request.events | unmaskable_events)) return;
    nominate();
    set.notify(readable);
}

void epoll_set::interest::on_close() { set.interests_.erase(interest_key(key)); }

unsigned epoll_set::interest::ready_events() const {
    return is_armed ? target.events() & (request.events | unmaskable_events) : 0;
}

void epoll_set::interest::nominate() {
    if (!candidacy) candidacy = set.candidates_.insert(set.candidates_.end(), this);
}

void epoll_set::interest::withdraw() {
    if (candidacy) set.candidates_.erase(*std::exchange(candidacy, std::nullopt));
}

unsigned epoll_set::events() {
    while (!candidates_.empty() && candidates_.front()->ready_events() == 0)
        candidates_.front()->withdraw();
    return candidates_.empty() ? 0 : readable;
}

bool epoll_set::reaches(const epoll_set& other, int depth) const {
    constexpr int depth_max = 4;
    if (this == &other || depth > depth_max) return true;
    return std::ranges::any_of(interests_, [&](const auto& it) {
        const epoll_set* const inner = as_kind<epoll_set>(it.second.target);
        return inner != nullptr && inner->reaches(other, depth + 1);
    });
}

long epoll_set::add(description& target, int number, const epoll_event& request) {
    constexpr unsigned exclusive_events =
        EPOLLIN | EPOLLOUT | EPOLLERR | EPOLLHUP | EPOLLWAKEUP | EPOLLET | EPOLLEXCLUSIVE;
    if (has(request.events, EPOLLEXCLUSIVE) &&
        (has(request.events, ~exclusive_events) || as_kind<epoll_set>(target) != nullptr))
        return -EINVAL;
    if (const epoll_set* const inner = as_kind<epoll_set>(target);
        inner && inner->reaches(*this, 1))
        return -ELOOP;
    const interest_key key{target.identity, number};
    const auto [it, is_new] = interests_.try_emplace(key, *this, target, key, request);
    if (!is_new) return -EEXIST;
    target.waiters.add(it->second);
    it->second.on_wake(it->second.ready_events());
    return 0;
}

long epoll_set::modify(description& target, int number, const epoll_event& request) {
    const auto it = interests_.find({target.identity, number});
    if (it == interests_.end()) return -ENOENT;
    interest& entry = it->second;
    if (has(entry.request.events | request.events, EPOLLEXCLUSIVE)) return -EINVAL;
    entry.request = request;
    entry.is_armed = true;
    entry.on_wake(entry.ready_events());
    return 0;
}

long epoll_set::remove(description& target, int number) {
    return interests_.erase({target.identity, number}) != 0 ? 0 : -ENOENT;
}

long epoll_set::collect(user<epoll_event> reports, int capacity) {
    long count = 0;
    for (std::size_t left = candidates_.size(); left > 0 && count < capacity; --left) {
        interest& each = *candidates_.front();
        const unsigned bits = each.ready_events();
        if (bits != 0 && (reports + as<std::size_t>(count)).write({bits, each.request.data}) < 0)
            return count != 0 ? count : -EFAULT;
        each.withdraw();
        if (bits == 0) continue;
        ++count;
        each.is_armed = !has(each.request.events, EPOLLONESHOT);
        // A level stays a candidate, at the end of the list so that the others get their turn.
        if (!has(each.request.events, EPOLLET | EPOLLONESHOT)) each.nominate();
    }
    return count;
}

std::vector<description*> epoll_set::targets() const {
    std::vector<description*> all;
    all.reserve(interests_.size());
    for (const auto& [key, each] : interests_) all.push_back(&each.target);
    return all;
}

}  // namespace partita::guest
