#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <partita/runtime/context.hpp>

namespace partita {

/// Sent to a foreign_actor when a callback scheduled with after() is due.
struct foreign_timer {
    std::uint32_t place = 0;
};
PARTITA_MESSAGE(foreign_timer, place)

/// Base class for a handler actor that wraps a C library with opaque state, function-pointer
/// callbacks and its own allocations. The library's memory is freed with the actor, even in a node
/// crash, so nothing needs closing and no callback outlives its node. Each allocation is a separate
/// malloc block, so valgrind and sanitizers detect the library's errors. Memory is zeroed, so
/// trials stay deterministic if the library sends or stores uninitialised bytes. See
/// docs/actors/foreign-code.md.
class foreign_actor {
   public:
    foreign_actor() = default;
    foreign_actor(const foreign_actor&) = delete;
    foreign_actor& operator=(const foreign_actor&) = delete;

    /// malloc, calloc, realloc and free for the library's allocator hooks. Requires: called within
    /// enter() of the actor that owns the block.
    [[nodiscard]] static void* allocate(std::size_t size) { return resize(nullptr, size); }
    [[nodiscard]] static void* allocate_cleared(std::size_t count, std::size_t size);
    [[nodiscard]] static void* resize(void* old, std::size_t size);
    static void release(void*);
    /// The actor currently in enter(). Requires: it is an Actor.
    template <typename Actor>
    [[nodiscard]] static Actor& entered() {
        return static_cast<Actor&>(*current_);
    }

    /// An actor that calls after() must accept this message.
    void on_message(context&, const foreign_timer&);
    /// The same, if it calls write_disk().
    void on_message(context&, const written&);

   protected:
    virtual ~foreign_actor();

    /// Must wrap every call into the library. Runs deferred callbacks afterwards.
    template <typename Call>
    void enter(context& current, Call&& call) {
        const entry_guard guard(*this, current);
        std::forward<Call>(call)();
        for (; !deferred_.empty(); deferred_.pop_front()) deferred_.front()();
        returned();
    }
    /// The context of the current enter(), for callbacks.
    [[nodiscard]] context& self() const { return *self_; }
    /// Defers `callback` until the library has returned, as libraries expect of completion
    /// callbacks. Requires: within enter().
    void put_off(std::function<void()> callback) { deferred_.push_back(std::move(callback)); }
    /// Runs `callback` after a delay, in a new enter(). Requires: within enter().
    void after(duration, std::function<void()> callback);
    /// Writes like context::write(). `callback` receives the result in a new enter(). Requires:
    /// within enter().
    using write_callback = std::function<void(std::optional<disk_error>)>;
    void write_disk(const storage_batch& batch, write_callback callback) {
        writes_[self().write(batch).value] = std::move(callback);
    }
    /// Called at the end of each enter(), for example to note changes of the library's state.
    virtual void returned() {}

   private:
    /// Header of each allocation, padded to malloc's alignment.
    struct alignas(std::max_align_t) block {
        block* next = nullptr;
        block* previous = nullptr;
        std::size_t size = 0;
    };
    class entry_guard {
       public:
        entry_guard(foreign_actor& owner, context& current)
            : owner_(owner),
              context_(std::exchange(owner.self_, &current)),
              actor_(std::exchange(current_, &owner)) {}
        ~entry_guard() {
            current_ = actor_;
            owner_.self_ = context_;
        }
        entry_guard(const entry_guard&) = delete;
        entry_guard& operator=(const entry_guard&) = delete;

       private:
        foreign_actor& owner_;
        context* context_;
        foreign_actor* actor_;
    };

    static thread_local foreign_actor* current_;
    context* self_ = nullptr;
    block blocks_{&blocks_, &blocks_};  // sentinel of a circular list
    std::deque<std::function<void()>> deferred_;
    std::vector<std::function<void()>> timers_;  // by foreign_timer::place; null: free
    std::map<std::uint64_t, write_callback> writes_;
};

namespace detail {

template <auto function>
struct callback_function;
template <typename Actor, typename Result, typename... Arguments,
          Result (Actor::*method)(Arguments...)>
struct callback_function<method> {
    template <typename Handle>
    using pointer = Result (*)(Handle*, Arguments...);
    template <typename Handle>
    // NOLINTNEXTLINE(google-explicit-constructor): assigned to C function pointers
    operator pointer<Handle>() const {
        return [](Handle*, Arguments... arguments) {
            return (foreign_actor::entered<Actor>().*method)(arguments...);
        };
    }
};
template <typename Result, typename... Arguments, Result (*function)(Arguments...)>
struct callback_function<function> {
    using pointer = Result (*)(void*, Arguments...);
    // NOLINTNEXTLINE(google-explicit-constructor): assigned to C function pointers
    operator pointer() const {
        return [](void*, Arguments... arguments) { return function(arguments...); };
    }
};

}  // namespace detail

/// A C callback that calls a static function, or a member function of the actor that entered the
/// library: `io.send = callback<&server::send>;`. The first argument, the library's handle, is
/// dropped.
template <auto function>
inline constexpr detail::callback_function<function> callback{};

}  // namespace partita
