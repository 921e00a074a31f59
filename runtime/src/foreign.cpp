#include <partita/runtime/foreign.hpp>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>

#include <partita/text/shortage.hpp>

#if __has_include(<valgrind/memcheck.h>)
#include <valgrind/memcheck.h>
#else
#define VALGRIND_MAKE_MEM_UNDEFINED(address, size)
#endif

namespace partita {

thread_local foreign_actor* foreign_actor::current_ = nullptr;

foreign_actor::~foreign_actor() {
    while (blocks_.next != &blocks_) release(blocks_.next + 1);
}

void* foreign_actor::allocate_cleared(std::size_t count, std::size_t size) {
    if (size != 0 && count > SIZE_MAX / size) throw std::bad_alloc();
    return std::memset(allocate(count * size), 0, count * size);
}

void* foreign_actor::resize(void* old, std::size_t size) {
    if (size > SIZE_MAX - sizeof(block)) throw std::bad_alloc();
    block* const original = old == nullptr ? nullptr : static_cast<block*>(old) - 1;
    block header{&current_->blocks_, current_->blocks_.previous};
    if (original != nullptr) header = *original;
    auto* const result = static_cast<block*>(std::realloc(original, sizeof(block) + size));
    if (result == nullptr) partita::detail::fail_allocation();
    if (size > header.size) {
        std::byte* const fresh = reinterpret_cast<std::byte*>(result + 1) + header.size;
        std::memset(fresh, 0, size - header.size);
        VALGRIND_MAKE_MEM_UNDEFINED(fresh, size - header.size);
    }
    *result = {header.next, header.previous, size};
    result->next->previous = result->previous->next = result;
    return result + 1;
}

void foreign_actor::release(void* memory) {
    if (memory == nullptr) return;
    block* const header = static_cast<block*>(memory) - 1;
    header->next->previous = header->previous;
    header->previous->next = header->next;
    std::free(header);
}

void foreign_actor::after(duration time, std::function<void()> callback) {
    auto free = std::find(timers_.begin(), timers_.end(), nullptr);
    if (free == timers_.end()) free = timers_.emplace(free);
    *free = std::move(callback);
    self().send_after(time, foreign_timer{static_cast<std::uint32_t>(free - timers_.begin())});
}

void foreign_actor::on_message(context& current, const foreign_timer& timer) {
    enter(current, std::exchange(timers_.at(timer.place), nullptr));
}

void foreign_actor::on_message(context& current, const written& receipt) {
    enter(current, [&, callback = std::move(writes_.extract(receipt.id.value).mapped())] {
        callback(receipt.error);
    });
}

}  // namespace partita
